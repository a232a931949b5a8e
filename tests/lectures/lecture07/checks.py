"""The checks of the suite of lecture 7: who leads, that the election ends, and that it is real.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from inspect import ismethod

from emulators.api.lectures import ROUND, Missing, about, attribute
from lectures.lecture07_bully.rules import GRACE_PERIOD
from tests.lectures.lecture07.diagnosis import (
    describe_endless_wait,
    locate_refusal_to_yield,
    locate_wrong_leader,
)
from tests.lectures.lecture07.observations import (
    find_leader,
    has_leader_attribute,
    list_announcements,
    list_living_devices,
    list_received_votes,
    list_sends_to_smaller_devices,
    trace_informants,
)

# -- who leads


def the_largest_alive_wins(run):
    """All devices that are alive follow the largest index that is alive."""
    living_devices = list_living_devices(run)
    if not living_devices:
        return run.wrong("no device sends anything", about=about.missing(None, "Vote"))
    return check_outcome(run, living_devices, allowed_leaders={max(living_devices)})


def the_leader_is_an_index(run):
    """A device stores the index of its leader."""
    if run.is_original:  # The original course does not say what a device stores.
        return None
    for index, device in enumerate(run.devices):
        leader = attribute(device, "leader")
        if ismethod(leader):
            reason = (
                f"the leader of device {index} is the method {leader.__name__}, not an index: "
                f"call it, as in {leader.__name__}()"
            )
            return run.wrong(reason, at_end=True, about=about.value(index, "leader"))
    return None


def the_living_agree(run):
    """All devices that are alive follow one leader: the next, or the failed one if it had won."""
    # The largest device has crashed at the start, and the second largest during the election.
    second_largest = run.config.devices - 2
    living_devices = range(second_largest)
    allowed_leaders = {second_largest - 1}
    if may_have_won(run, second_largest):
        allowed_leaders.add(second_largest)
    return check_outcome(run, living_devices, allowed_leaders)


def may_have_won(run, device):
    """Return whether a crashed device had won the election, or whether there is no way to tell."""
    if find_leader(run, device) == device:
        return True
    was_announced = any(leader == device for _, leader in list_announcements(run))
    return was_announced or not has_leader_attribute(run.devices[device])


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


def check_outcome(run, living_devices, allowed_leaders):
    """Return a violation unless all living devices have learned of the same allowed leader."""
    leader_by_device = {device: find_leader(run, device) for device in living_devices}
    knows_no_leader = set(leader_by_device.values()) == {None}
    if knows_no_leader and not any(has_leader_attribute(device) for device in run.devices):
        raise Missing(type(run.devices[0]).__name__, "_leader")
    if violation := check_announcements(run, allowed_leaders):
        return violation
    if violation := check_agreement(run, leader_by_device, allowed_leaders):
        return violation
    return check_leader_is_heard(run, leader_by_device)


def format_alternatives(devices):
    """Return indices in the form `3 or 4`."""
    return " or ".join(str(device) for device in sorted(devices))


def check_announcements(run, allowed_leaders):
    """Return a violation for the first announcement of a device that must not be the leader."""
    for event, leader in list_announcements(run):
        if leader not in range(run.config.devices) or leader in allowed_leaders:
            continue
        sender = event.device
        if leader == sender:
            nominee = "itself"
            hint = (
                "a device becomes the leader only if no larger one answers within PATIENCE "
                "rounds (rule 4)"
            )
        else:
            nominee = f"device {leader}"
            hint = ""
        return run.wrong(
            f"device {sender} announces {nominee} as leader, "
            f"but the leader must be device {format_alternatives(allowed_leaders)}",
            event,
            hint=hint,
            about=[about.message(event), locate_refusal_to_yield(run, sender)],
        )
    return None


def check_agreement(run, leader_by_device, allowed_leaders):
    """Return a violation unless all devices in `leader_by_device` follow one allowed leader."""
    crashes = list(run.trace.of("crash"))
    for device, leader in leader_by_device.items():
        if leader not in allowed_leaders:
            status = "knows no leader" if leader is None else f"follows device {leader}"
            reason = (
                f"device {device} {status}, but should follow device "
                f"{format_alternatives(allowed_leaders)}{describe_endless_wait(run)}"
            )
            subjects = locate_wrong_leader(run, device, min(allowed_leaders))
            return run.wrong(reason, *crashes, at_end=True, about=subjects)

    follower_by_leader = {leader: device for device, leader in leader_by_device.items()}
    if len(follower_by_leader) > 1:
        reason = f"the devices follow different leaders: {leader_by_device}"
        subjects = [about.value(device, "leader") for device in follower_by_leader.values()]
        return run.wrong(reason, *crashes, at_end=True, about=subjects)
    return None


def check_leader_is_heard(run, leader_by_device):
    """Return a violation for a device that has guessed its leader instead of hearing from it.

    A device has heard from its leader if a chain of messages leads from the leader to the device.
    """
    informants = trace_informants(run)
    for device, leader in leader_by_device.items():
        if leader not in informants[device]:
            return run.wrong(
                f"device {device} never hears from its leader, device {leader}",
                hint="wait for the leader's announcement: the device with the largest index "
                "may have failed",
                about=about.value(device, "leader"),
            )
    return None


# -- the election ends


def all_know_a_leader(run):
    """All devices that are alive know a leader, whether or not it is the right one."""
    if all(find_leader(run, device) is not None for device in list_living_devices(run)):
        return None
    # Some device knows no leader. The stricter check then fails too, and explains the cause.
    return the_largest_alive_wins(run)


def followers_fall_silent(run):
    """Once the leader is known, the other devices stop sending."""
    if not run.stopped_by:  # All devices have ended, or wait for a message that never comes.
        return None
    for event in run.trace.of("send"):
        is_in_second_half = 2 * event.time > run.statistics.time
        is_follower = find_leader(run, event.device) != event.device
        if is_in_second_half and is_follower and event.envelope.destination != event.device:
            reason = "the devices are still holding an election when the run ends"
            return run.wrong(reason, event, about=about.message(event))
    return None


# -- the election is real


def list_election_checks(submission):
    """Return the checks that the devices hold an election, instead of taking turns by the clock."""
    if submission.is_original:  # The original course does not say which votes are answers.
        return [failures_are_found_by_asking, the_winner_announces_itself]
    return [failures_are_found_by_asking, the_winner_answers, a_leader_is_announced]


def a_leader_is_announced(run):
    """Devices learn their leader from an announcement."""
    # A message of the student's own class may be an announcement too.
    has_own_messages = any(not event.envelope.is_a("Vote") for event in run.trace.of("send"))
    if has_own_messages or list_announcements(run):
        return None
    for device in list_living_devices(run):
        leader = find_leader(run, device)
        if leader not in (None, device):
            return run.wrong(
                f"device {device} follows device {leader}, but nobody has announced a leader",
                hint="a device that was heard from may have failed since (rules 4 and 5)",
                about=about.value(device, "leader"),
            )
    return None


def the_winner_announces_itself(run):
    """The device that wins the election announces that itself."""
    living_devices = list_living_devices(run)
    if len(living_devices) < 2:  # There is nobody to tell.
        return None
    winner = max(living_devices)
    if find_leader(run, winner) != winner:
        return None
    announcements = [event for event, leader in list_announcements(run) if leader == winner]
    if announcements:
        first = announcements[0]
        if first.device == winner:
            return None
        reason = f"device {first.device} appoints device {winner}, which has not announced itself"
        return run.wrong(reason, first, about=about.message(first))

    # The original course does not say what an announcement looks like. It may have a class of its
    # own, or be the vote with which the winner has the last word.
    sends = list(run.trace.of("send"))
    if not sends or any(event.envelope.cls.__name__ != "Vote" for event in sends):
        return None
    if {event.device for event in sends if event.time == sends[-1].time} == {winner}:
        return None
    return run.wrong(
        f"device {winner} leads, but never announces that",
        hint="a device that was heard from may have failed since",
        at_end=True,
        about=about.missing(winner, "Vote"),
    )


def failures_are_found_by_asking(run):
    """A device leads only after a larger one, which has failed, was asked and stayed silent."""
    winner = max(list_living_devices(run), default=0)
    winner_sends = list_sends_to_smaller_devices(run, winner)
    if find_leader(run, winner) != winner or not winner_sends:
        return None
    # The winner's last message to a smaller device is taken as its announcement. Every larger
    # device that was down from the start must have been asked before then, by any device.
    last_send = winner_sends[-1]
    announcement_ids = {event.envelope.original for event, _ in list_announcements(run)}
    asked_devices = {
        event.envelope.destination
        for event in run.trace.of("send")
        if event.envelope.original not in announcement_ids and event.time < last_send.time
    }
    for crash in run.trace.of("crash"):
        is_in_first_round = crash.time < ROUND
        if crash.device > winner and is_in_first_round and crash.device not in asked_devices:
            return run.wrong(
                f"device {winner} becomes the leader although nobody has asked device "
                f"{crash.device}",
                last_send,
                hint="silence means failure only if the silent device was asked",
                about=about.missing(winner, "Vote"),
            )
    return None


def the_winner_answers(run):
    """If smaller devices ask the device that is going to win, it answers at least one of them."""
    winner = max(list_living_devices(run), default=0)
    questions = [
        event
        for event in list_received_votes(run, winner)
        if event.envelope.sender < winner and not event.envelope.field("decided")
    ]
    if not questions or find_leader(run, winner) != winner:
        return None
    first_question = questions[0]
    deadline = first_question.time + GRACE_PERIOD
    if any(reply.time <= deadline for reply in list_sends_to_smaller_devices(run, winner)):
        return None
    return run.wrong(
        f"device {winner} is asked, but does not answer any smaller device",
        first_question,
        hint="only an answer keeps a smaller device from becoming the leader",
        about=about.ignored(first_question),
    )
