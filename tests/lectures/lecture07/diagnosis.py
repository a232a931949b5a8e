"""Works out why an election went wrong.

The `locate_` functions return subjects: the messages and values that a report traces back to the
student's program.
"""

from emulators.api.lectures import about
from tests.lectures.lecture07.observations import (
    find_crashed_devices,
    find_leader,
    list_announcements,
    list_sends,
)


def locate_refusal_to_yield(run, device):
    """Return what a report should point at to show why `device` ignored larger devices.

    The possible causes are tried in this order: it has ignored an answer, a larger device has not
    answered or not read its question, it has asked the wrong devices, or it has not asked at all.
    """
    receipts = list(run.trace.of("receive"))
    answers = [
        event for event in receipts if event.device == device and event.envelope.sender > device
    ]
    if answers:
        return about.ignored(answers[-1])
    questions = [
        event for event in receipts if event.envelope.sender == device and event.device > device
    ]
    if questions:  # A larger device was asked, and has not answered.
        return about.ignored(questions[0])

    crashed_devices = find_crashed_devices(run)
    sends = list_sends(run, device)
    for event in sends:
        addressee = event.envelope.destination
        if addressee > device and addressee not in crashed_devices:
            return about.device(addressee)  # It has never read the question.
    if sends:
        return about.message(sends[0], "destination")
    return about.missing(device, "Vote")


def locate_wrong_leader(run, device, rightful_leader):
    """Return the subjects that show why a device does not follow the rightful leader.

    It may have made itself the leader, have ignored an announcement, or not have been sent one.
    """
    leader_attribute = about.value(device, "leader")
    if find_leader(run, device) == device:
        return [locate_refusal_to_yield(run, device), leader_attribute]
    announcements = [event for event, vote in list_announcements(run) if vote == rightful_leader]
    sends_to_device = [event for event in announcements if event.envelope.destination == device]
    if sends_to_device:
        return [about.ignored(sends_to_device[-1]), leader_attribute]
    if announcements:
        return [about.message(announcements[-1], "destination"), leader_attribute]
    missing_announcement = about.missing(rightful_leader, "Vote")
    return [missing_announcement, about.value(rightful_leader, "leader"), leader_attribute]


def describe_endless_wait(run):
    """Return a clause that says why the largest live device does not take over after a crash.

    The caller appends the clause to "…, but should follow device N", where N is that live device.
    The clause is empty if the device knows a leader, or has not asked any crashed device.
    """
    crashed_devices = find_crashed_devices(run)
    candidate = max(set(range(run.config.devices)) - crashed_devices)
    addressees = {
        message.destination for event, message in run.messages() if event.device == candidate
    }
    crashed_addressees = addressees & crashed_devices
    if not crashed_addressees or find_leader(run, candidate) is not None:
        return ""
    receipts = [event for event in run.trace.of("receive") if event.device == candidate]
    answers = [event for event in receipts if event.envelope.sender in crashed_addressees]
    questions = [
        event for event in list_sends(run, candidate) if event.envelope.destination > candidate
    ]
    if any(vote == candidate for _, vote in list_announcements(run)):
        return ", which announces itself but does not store that it leads"
    if answers:
        failure = f"; device {answers[-1].envelope.sender} has answered and then failed"
        if any(question.time > answers[-1].time for question in questions):
            return f"{failure}; device {candidate} restarts the election but never announces itself"
        return f"{failure}, and no new election follows"
    if len(questions) > len({question.envelope.destination for question in questions}):
        return ", which restarts the election but never announces itself"
    return (
        f", which waits forever for an answer from device {max(crashed_addressees)}, "
        "which has failed"
    )
