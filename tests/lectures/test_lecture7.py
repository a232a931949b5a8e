"""Lecture 7: the Bully algorithm chooses a new primary. All of it is the bonus task."""

import re

from emulators.check.property import attribute
from emulators.grading import case
from emulators.grading.verdict import Failed, NotYetImplemented

ROUNDS = {"types": ("sync",), "max_rounds": 1000}  # the textbook counts on a bound for delays
ASYNC = {"types": ("async",), "max_time": 100}


def one_has_failed(devices, seed):
    """A scenario: the largest device is not there from the start, or the next largest."""
    return {"crash": [{"device": devices - 1 - seed % 2, "at": "0r"}]}


def two_fail(devices, seed):
    """A scenario: … and the next largest fails when it has answered, and before it leads."""
    late = {"device": devices - 2, "at": f"{2 + (seed + 4) % 12}r"}
    return {"crash": [{"device": devices - 1, "at": "0r"}, late]}


def leader(run, device):
    """Whom a device follows: by its attribute `_leader`, or else by what it prints."""
    known = attribute(run.devices[device], "leader")
    if type(known) is int:
        return known if known >= 0 else None
    return run.number_printed(device)


def all_follow(run, living, leaders):
    """What is wrong unless all `living` devices follow one and the same of `leaders`."""
    for event, message in run.messages(of="Vote"):
        vote = attribute(message, "vote")
        announces = attribute(message, "decided") is True and vote in range(run.config.devices)
        if announces and vote not in leaders:
            return run.wrong(f"device {event.device} announces device {vote} as leader", event)
    found = {device: leader(run, device) for device in living}
    wrong = [device for device in living if found[device] not in leaders]
    if wrong:
        text = run.results[wrong[0]].strip()
        wanted = " or ".join(map(str, sorted(leaders)))
        return f"device {wrong[0]} prints “{text}”; the leader is device {wanted}{waiting(run)}"
    if len(set(found.values())) > 1:
        return f"the devices follow different leaders: {found}"
    heard = {(event.device, event.envelope.sender) for event in run.trace.of("receive")}
    for device in living:
        if found[device] != device and (device, found[device]) not in heard:
            return f"device {device} never hears from its leader, device {found[device]}"
    return None


def waiting(run):
    """In words, whose answer the largest alive waits for without a time-out, or an empty text."""
    failed = {event.device for event in run.trace.of("crash")}
    alive = max({*range(run.config.devices)} - failed)
    asked = {m.destination for event, m in run.messages() if event.device == alive} & failed
    if not asked or leader(run, alive) is not None:
        return ""
    heard = {event.envelope.sender for event in run.trace.of("receive") if event.device == alive}
    if heard & asked:
        return f"; device {max(heard & asked)} has answered and failed, and no new election follows"
    return f", which waits for ever for an answer of device {max(asked)}, and that has failed"


def the_election_ends(run):
    """Devices end, or stay to serve others: but nobody goes on with the election."""
    standing = run.config.devices - len({event.device for event in run.trace.of("end")})
    last = [event for event in run.trace.of("send") if event.time > run.statistics.time / 2]
    if standing and last:
        return run.wrong("the devices still hold an election when the run is over", last[-1])
    return None


def absent(run):
    """The devices that the file itself lets fail: they say nothing at all, and know no leader."""
    said = {event.device for event in run.trace.of("send")}
    returned = {event.device for event in run.trace.of("end")}
    asked = {message.destination for _, message in run.messages()} & {*range(run.config.devices)}
    deaf = asked - {event.device for event in run.trace.of("receive")}
    return {device for device in (returned | deaf) - said if leader(run, device) is None}


def the_largest_alive_wins(run):
    """All devices that are alive follow the largest index that is alive."""
    failed = {event.device for event in run.trace.of("crash")} | absent(run)
    living = [device for device in range(run.config.devices) if device not in failed]
    return all_follow(run, living, {living[-1]}) if living else "no device says anything"


def the_living_agree(run):
    """All devices that are alive follow one leader: the one that failed late, or the next."""
    devices = run.config.devices
    return all_follow(run, range(devices - 2), {devices - 2, devices - 3})


@case("Bully", bonus=True, task="3", hint="who is asked, who answers, and who announces itself?")
def test_the_largest_becomes_the_leader(submission):
    """All devices follow the one with the largest index."""
    submission.runs(devices=(2, 3, 5, 9), seeds=8, **ROUNDS).satisfy(the_largest_alive_wins)


@case(
    "Bully",
    bonus=True,
    task="3",
    needs=[test_the_largest_becomes_the_leader],
    hint="what does a device still ask when it knows its leader?",
)
def test_every_election_ends(submission):
    """The election comes to an end when all know their leader."""
    submission.runs(devices=(2, 5, 8), seeds=5, **ROUNDS).satisfy(the_election_ends)


@case(
    "Bully",
    bonus=True,
    task="3",
    needs=[test_the_largest_becomes_the_leader],
    hint="how long is silence to last until it means “failed”?",
)
def test_the_largest_alive_becomes_the_leader(submission):
    """When a large device has failed, all others follow the largest that is alive."""
    submission.runs(devices=(3, 5, 8), seeds=4, network=one_has_failed, **ROUNDS).satisfy(
        the_largest_alive_wins
    )


@case(
    "Bully",
    bonus=True,
    task="3",
    needs=[test_the_largest_alive_becomes_the_leader],
    hint="a larger device has answered, and then nothing comes: what may have happened?",
)
def test_a_leader_that_fails_in_the_election(submission):
    """When a device fails that was about to lead, the others elect the next."""
    submission.runs(devices=(3, 4, 6), seeds=12, network=two_fail, **ROUNDS).satisfy(
        the_living_agree
    )


@case(
    "Bully",
    bonus=True,
    task="3",
    needs=[test_the_largest_becomes_the_leader],
    hint="in async an answer may take more than two rounds: how long does a device wait for it?",
)
def test_in_an_async_network(submission):
    """In an async network, too, the largest that is alive leads, and the election ends."""
    try:
        elects_in_async(submission)
    except Failed as failed:
        if re.search(r"^STARTER\b|exercises\.exercise7", submission.text, re.MULTILINE):
            raise
        raise NotYetImplemented(
            f"the original course and the textbook ask for sync only; in async {failed.happened}"
        ) from None


def elects_in_async(submission):
    submission.runs(devices=(2, 3, 5, 9), seeds=8, **ASYNC).satisfy(
        the_largest_alive_wins, the_election_ends
    )
    try:
        submission.runs(devices=(3,), seeds=4, network=one_has_failed, **ROUNDS).satisfy(
            the_largest_alive_wins
        )
    except Failed:
        return  # in rounds, too: there it has lost its point
    submission.runs(devices=(3, 5, 8), seeds=4, network=one_has_failed, **ASYNC).satisfy(
        the_largest_alive_wins
    )
