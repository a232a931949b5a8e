"""Lecture 7: the Bully algorithm chooses a new primary. All of it is the bonus task."""

from dataclasses import replace

from emulators.api.lectures import ROUND, Limits, Missing, about, attribute
from emulators.api.suites import Failed, NotAsked, case
from lectures.lecture07_bully import original
from lectures.lecture07_bully.rules import SOON

# The textbook counts on a bound for delays. An election among 9 devices takes 80 messages.
ROUNDS = {"types": ("sync",), "max_rounds": 1000, "max_messages": 5_000}
ASYNC = {"types": ("async",), "max_time": 100, "max_messages": 10_000}
ELECTION_RULES = "election_rules"
ALL_FALL_SILENT = "election_ends"  # only a rule: a leader that sends heartbeats does no harm


def one_has_failed(devices, seed):
    """A scenario: the largest device is not there from the start, or the next largest."""
    return {"crash": [{"device": devices - 1 - seed % 2, "at": "0r"}]}


def two_fail(devices, seed):
    """A scenario: … and the next largest fails when it has answered, and before it leads."""
    late = {"device": devices - 2, "at": f"{2 + (seed + 4) % 12}r"}
    return {"crash": [{"device": devices - 1, "at": "0r"}, late]}


def others_fail(devices, seed):
    """A scenario: the larger half is not there, or the largest is not and the starter follows it.

    The starter fails when it has asked the others, so an election must not depend on it.
    """
    if seed % 2:
        return {"crash": [{"device": devices - 1, "at": "0r"}, {"device": 0, "at": "2r"}]}
    return {"crash": [{"device": device, "at": "0r"} for device in range(devices // 2, devices)]}


def all_alive(submission):
    """Settings: only the suite lets devices fail, whatever `FAILED` says."""
    has_failed = not submission.is_original and submission.constant("FAILED", -1) != -1
    return {"FAILED": -1} if has_failed else {}


def first_starts(submission):
    """Settings: as `all_alive`, and a single starter is device 0."""
    starter = {"STARTER": 0} if submission.constant("STARTER", 0) > 0 else {}
    return all_alive(submission) | starter


def runs(submission, **options):
    return submission.runs(settings=all_alive(submission), **options)


def has_leader(device):
    return hasattr(device, "_leader") or hasattr(device, "leader")


def leader(run, device):
    """Whom a device follows: by its attribute `_leader`, or else by the number that it prints."""
    if any(type(attribute(other, "leader")) is int for other in run.devices):
        known = attribute(run.devices[device], "leader")
        return known if type(known) is int and known >= 0 else None
    return run.number_printed(device)


def announcements(run):
    """The events in which a device announces a leader, each with that leader."""
    if run.config.template == "original":
        return original.announcements(run)
    return [
        (event, event.envelope.required("vote"))
        for event, _ in run.messages(of="Vote")
        if event.envelope.required("decided")
    ]


def unheeded(run, device):
    """Why a device gives way to no larger one: their last word to it, or else its question."""
    received = list(run.trace.of("receive"))
    answers = [event for event in received if event.device == device < event.envelope.sender]
    questions = [event for event in received if event.envelope.sender == device < event.device]
    if answers or questions:
        return about.ignored(answers[-1] if answers else questions[0])
    failed = {event.device for event in run.trace.of("crash")}
    sent = [event for event in run.trace.of("send") if event.device == device]
    for event in sent:
        if device < event.envelope.destination and event.envelope.destination not in failed:
            return about.device(event.envelope.destination)  # it does not listen
    return about.message(sent[0], "destination") if sent else about.missing(device, "Vote")


def unknown_leader(run, device, wanted):
    """Why a device does not follow a leader: it leads itself, is told in vain, or is not told."""
    if leader(run, device) == device:
        return [unheeded(run, device), about.value(device, "leader")]
    told = [event for event, vote in announcements(run) if vote == wanted]
    to_it = [about.ignored(event) for event in told if event.envelope.destination == device]
    if to_it:
        return [to_it[-1], about.value(device, "leader")]
    if told:
        return [about.message(told[-1], "destination"), about.value(device, "leader")]
    return [
        about.missing(wanted, "Vote"),
        *(about.value(one, "leader") for one in (wanted, device)),
    ]


def heard_from(run):
    """For each device, the devices from which a chain of messages leads to it, and itself."""
    heard = [{device} for device in range(run.config.devices)]
    carried = {}
    for event in run.trace.of("send", "receive"):
        if event.kind == "send":
            carried[event.envelope.original] = set(heard[event.device])
        else:
            heard[event.device] |= carried[event.envelope.original]
    return heard


def all_follow(run, living, leaders):
    """What is wrong unless all `living` devices follow one and the same of `leaders`."""
    found = {device: leader(run, device) for device in living}
    if set(found.values()) == {None} and not any(map(has_leader, run.devices)):
        raise Missing(type(run.devices[0]).__name__, "_leader")
    wanted = " or ".join(map(str, sorted(leaders)))
    for event, vote in announcements(run):
        if vote in range(run.config.devices) and vote not in leaders:
            hint = (
                f"which larger device was alive, and why did device {event.device} not wait for it?"
            )
            whom = "itself" if vote == event.device else f"device {vote}"
            announcement = f"device {event.device} announces {whom} as leader"
            reason = f"{announcement}, but the leader must be device {wanted}"
            subjects = about.message(event), unheeded(run, event.device)
            return run.wrong(reason, event, hint=hint * (vote == event.device), about=subjects)
    crashes = list(run.trace.of("crash"))
    for device in living:
        if found[device] not in leaders:
            whom = "knows no leader" if found[device] is None else f"follows device {found[device]}"
            reason = f"device {device} {whom}, but should follow device {wanted}{waiting(run)}"
            subjects = unknown_leader(run, device, min(leaders))
            return run.wrong(reason, *crashes, at_end=True, about=subjects)
    if len(set(found.values())) > 1:
        followers = {known: about.value(device, "leader") for device, known in found.items()}
        reason = f"the devices follow different leaders: {found}"
        return run.wrong(reason, *crashes, at_end=True, about=followers.values())
    heard = heard_from(run)
    for device in living:
        if found[device] not in heard[device]:
            return run.wrong(
                f"device {device} never hears from its leader, device {found[device]}",
                hint="wait for the leader's announcement: the device with the largest index "
                "may have failed",
                about=about.value(device, "leader"),
            )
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
        return (
            f"; device {max(heard & asked)} has answered and then failed, and no new election "
            "follows"
        )
    return f", which waits forever for an answer from device {max(asked)}, which has failed"


def living_devices(run):
    """The devices that have not failed, in the order of their indices."""
    failed = {event.device for event in run.trace.of("crash")}
    for device in original.switched_off(run) - failed if run.config.template == "original" else ():
        if leader(run, device) is None:
            run.exempt(device, "it never sends a message, so it counts as failed")
            failed.add(device)
    return [device for device in range(run.config.devices) if device not in failed]


def the_largest_alive_wins(run):
    """All devices that are alive follow the largest index that is alive."""
    living = living_devices(run)
    if not living:
        return run.wrong("no device sends anything", about=about.missing(None, "Vote"))
    return all_follow(run, living, {living[-1]})


def somebody_else_starts(run):
    """A device that hears of no leader for a long time starts an election."""
    if any(run.trace.of("send")):
        return the_largest_alive_wins(run)
    return run.wrong(
        "device 0, the starter, has failed, and nobody else starts an election",
        *run.trace.of("crash"),
        hint="after a long silence, a device starts an election, even if it has not held one "
        "before (rule 6)",
        about=about.missing(None, "Vote"),
    )


def the_living_agree(run):
    """All devices that are alive follow one leader: the next, or the failed one if it had won."""
    late = run.config.devices - 2
    has_won = leader(run, late) == late or late in (vote for _, vote in announcements(run))
    can_tell = has_leader(run.devices[late])
    return all_follow(run, range(late), {late - 1, *[late] * (has_won or not can_tell)})


def all_know_a_leader(run):
    """All devices that are alive know a leader, whether or not it is the right one."""
    if all(leader(run, device) is not None for device in living_devices(run)):
        return None
    return the_largest_alive_wins(run)


def followers_fall_silent(run):
    """Once the leader is known, the other devices stop sending."""
    if not run.stopped_by:  # all devices have ended, or wait for a message that never comes
        return None
    for event in run.trace.of("send"):
        is_late = 2 * event.time > run.statistics.time
        is_follower = leader(run, event.device) != event.device
        if is_late and is_follower and event.envelope.destination != event.device:
            reason = "the devices are still holding an election when the run ends"
            return run.wrong(reason, event, about=about.message(event))
    return None


def sent_to_smaller_devices(run, device):
    sends = (event for event in run.trace.of("send") if event.device == device)
    return [event for event in sends if event.envelope.destination in range(device)]


def failures_are_found_by_asking(run):
    """A device leads only after a larger one, which has failed, was asked and stayed silent."""
    winner = max(living_devices(run), default=0)
    sends = list(run.trace.of("send"))
    last_words = sent_to_smaller_devices(run, winner)[-1:]
    if leader(run, winner) != winner or not last_words:
        return None
    announced = {event.envelope.original for event, _ in announcements(run)}
    asked = {
        event.envelope.destination
        for event in sends
        if event.envelope.original not in announced and event.time < last_words[0].time
    }
    for crash in run.trace.of("crash"):
        if crash.device > winner and crash.time < ROUND and crash.device not in asked:
            return run.wrong(
                f"device {winner} becomes the leader although nobody has asked device "
                f"{crash.device}",
                *last_words,
                hint="silence means failure only if the silent device was asked",
                about=about.missing(winner, "Vote"),
            )
    return None


def the_winner_answers(run):
    """If smaller devices ask the device that is going to win, it answers at least one of them."""
    winner = max(living_devices(run), default=0)
    questions = [
        event
        for event, _ in run.messages("receive", of="Vote")
        if event.envelope.sender < event.device == winner and not event.envelope.field("decided")
    ]
    if not questions or leader(run, winner) != winner:
        return None
    deadline = questions[0].time + SOON
    if any(reply.time <= deadline for reply in sent_to_smaller_devices(run, winner)):
        return None
    return run.wrong(
        f"device {winner} is asked, but does not answer any smaller device",
        questions[0],
        hint="only an answer keeps a smaller device from becoming the leader",
        about=about.ignored(questions[0]),
    )


def signs_of_an_election(submission):
    """Checks that the devices hold an election, instead of taking turns by the clock."""
    if submission.is_original:  # which does not say what a Vote means
        return [failures_are_found_by_asking]
    return [failures_are_found_by_asking, the_winner_answers]


def timetable_of_the_starter(run):
    """When device 0 sends, and when it ends."""
    events = run.trace.of("send", "end")
    return [(event.kind, event.time) for event in events if event.device == 0]


def require_that_answers_count(submission):
    """Fail a program whose starter wins at the same time, whether or not it gets an answer."""
    if submission.is_original:
        return

    def with_crash_at(time):
        crashes = [{"device": 2, "at": "0r"}, {"device": 1, "at": time}]
        options = {"network": {"crash": crashes}, "settings": first_starts(submission), **ROUNDS}
        return submission.runs(devices=(3,), seeds=1, mix=(), **options)

    answered = with_crash_at("5r")
    run = next(iter(answered))
    received = run.messages("receive", of="Vote")
    answers = [event for event, _ in received if (event.envelope.sender, event.device) == (1, 0)]
    # The last device alive has nobody to tell, so only its end shows when it has won.
    if not answers or leader(run, 0) != 0 or run.ended != "done":
        return
    unanswered = next(iter(with_crash_at("0r")))
    if timetable_of_the_starter(run) == timetable_of_the_starter(unanswered):
        ignored = run.wrong(
            "device 1 has answered, but device 0 acts exactly as it does without that answer",
            answers[0],
            hint="after an answer, a device waits for an announcement (rule 3)",
            about=about.ignored(answers[0]),
        )
        raise answered.blame(run, violation=ignored)


def judge_failures(submission, seeds, **limits):
    """Judge elections in which devices have failed, and that the result comes from messages."""
    guarantees = the_largest_alive_wins, *signs_of_an_election(submission)
    made = runs(submission, devices=(3, 5, 8), seeds=seeds, network=one_has_failed, **limits)
    made.satisfy(*guarantees, rules=[ELECTION_RULES])
    if not submission.is_original:
        options = {"network": others_fail, "settings": first_starts(submission), **limits}
        made = submission.runs(devices=(7,), seeds=2, **options)
        made.satisfy(*guarantees, rules=[ELECTION_RULES])
    require_that_answers_count(submission)


@case("Bully", bonus=True, task="3", hint="who is asked, who answers, and who announces itself?")
def test_the_largest_becomes_the_leader(submission):
    """All devices follow the one with the largest index."""
    # An election for each question is wasteful, but right: each device doubles the messages.
    limits = ROUNDS | {"max_messages": 20_000}
    runs(submission, devices=(2, 3, 5, 11), seeds=3, **limits).satisfy(the_largest_alive_wins)


@case(
    "Bully",
    bonus=True,
    task="3",
    after=[test_the_largest_becomes_the_leader],
    hint="why does a device keep sending once it knows its leader?",
)
def test_every_election_ends(submission):
    """The election ends once all devices know their leader."""
    runs(submission, devices=(2, 5, 8), seeds=2, **ROUNDS).satisfy(
        all_know_a_leader, followers_fall_silent, rules=[ALL_FALL_SILENT]
    )


@case(
    "Bully",
    bonus=True,
    task="3",
    after=[test_the_largest_becomes_the_leader],
    hint="how long must silence last before it means “failed”, and what should happen then?",
)
def test_the_largest_alive_becomes_the_leader(submission):
    """When a device with a large index has failed, the others follow the largest live one."""
    judge_failures(submission, seeds=3, **ROUNDS)


@case(
    "Bully",
    bonus=True,
    task="3",
    after=[test_the_largest_alive_becomes_the_leader],
    hint="a larger device answered, and then nothing else arrived: what may have happened?",
)
def test_a_leader_that_fails_in_the_election(submission):
    """If a device fails just before it leads or starts the election, the others elect a leader."""
    runs(submission, devices=(3, 5), seeds=12, network=two_fail, **ROUNDS).satisfy(
        the_living_agree, *signs_of_an_election(submission), rules=[ELECTION_RULES]
    )
    require_that_answers_count(submission)
    if submission.is_original:
        return
    no_starter = {"crash": [{"device": 0, "at": "0r"}]}
    late = submission.runs(
        devices=(4,),
        seeds=1,
        network=no_starter,
        settings=first_starts(submission),
        mix=(),
        **ROUNDS,
    )
    replace(late, case=None).satisfy(somebody_else_starts)  # silence has a reason of its own
    long = Limits(ROUNDS["max_rounds"], messages=ROUNDS["max_messages"])
    submission.stress(
        runs=20, types=("sync",), devices=(3, 4), limits=long, settings=all_alive(submission)
    ).satisfy(rules=[ELECTION_RULES, ALL_FALL_SILENT])


@case(
    "Bully",
    bonus=True,
    task="3",
    after=[test_every_election_ends, test_the_largest_alive_becomes_the_leader],
    hint="how long does a device wait for an answer? In async it may take more than two rounds",
)
def test_in_an_async_network(submission):
    """In an async network, too, the largest live device leads, and the election ends."""
    try:
        runs(submission, devices=(2, 3, 5, 9), seeds=4, **ASYNC).satisfy(
            the_largest_alive_wins, followers_fall_silent, rules=[ELECTION_RULES, ALL_FALL_SILENT]
        )
        judge_failures(submission, seeds=3, **ASYNC)
    except Failed as failed:
        if submission.is_original:
            raise NotAsked(f"{original.ROUNDS_ONLY}; in async {failed.happened}") from None
        raise
