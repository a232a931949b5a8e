"""Task 7: reads the student's `STEPS`, and tells them as a story to `Hasty` and to `Careful`."""

import reprlib
from dataclasses import replace
from functools import partial

from emulators.api.lectures import about, peek, words
from emulators.api.suites import Failed, NotYetImplemented
from tests.lectures.lecture04.runs import ASYNC

DEVICES = 3
MAX_STEPS = 30
PAUSE = 2
"""The seconds after each step. Everything that the step sets off is over by then."""
FORMS = {
    "ask": ("device",),
    "hold": ("sender", "receiver"),
    "release": ("sender", "receiver"),
}


# -- reading the steps


def read_steps(submission):
    """Return the student's steps, each of which is well formed."""
    # If the file does not load, this case is not tested either, whatever the file lacks.
    first_moment = partial(submission.aside().runs, types=ASYNC, devices=(DEVICES,), max_time=0.1)
    first_moment().pilot()
    for name in ("Careful", "Hasty"):
        if not submission.has(name):
            advice = "copy Careful, Hasty and STEPS from the end of the current template"
            raise NotYetImplemented(f"{submission.file.name} has no class {name}: {advice}")

    steps = getattr(first_moment("Careful").first_run().module, "STEPS", None)
    if steps is not None and not isinstance(steps, (list, tuple)):
        raise Failed(f"STEPS has to be a list, but its type is {type(steps).__name__}")
    if not steps:
        raise NotYetImplemented("list your steps in STEPS")
    if len(steps) > MAX_STEPS:
        raise Failed(f"step {MAX_STEPS + 1} is one too many: STEPS has {len(steps):,} steps")
    for number, step in enumerate(steps, start=1):
        if problem := explain_malformed_step(step):
            raise Failed(f"{name_step(number, step)} cannot be read: {problem}")
    return steps


def explain_malformed_step(step):
    """Return why a value is not a step, or None if it is one."""
    if not isinstance(step, (list, tuple)) or not step:
        return 'STEPS is a list of tuples, as in [("ask", 2), ("hold", 2, 0)]'
    verb, *devices = step
    if not isinstance(verb, str) or verb not in FORMS:
        return 'a step begins with "ask", "hold" or "release"'
    if len(devices) != len(FORMS[verb]):
        return f'write it as ("{verb}", {", ".join(FORMS[verb])})'
    for device in devices:
        if type(device) is not int or device not in range(DEVICES):
            return f"a device is one of the numbers 0, 1 and 2, not {reprlib.repr(device)}"
    if len(set(devices)) < len(devices):
        return "a device sends no messages to itself"
    return None


def name_step(number, step):
    """Return the subject of a sentence about a step."""
    return f"your step {number}, {reprlib.repr(step)},"


# -- following them


def require_starvation(submission, steps):
    """Require that the steps are possible, and starve a device of `Hasty` but none of `Careful`."""

    def starves_a_device(story):
        follow(story, steps, "Hasty")
        starved = list_waiting(story.devices)
        story.expect(
            starved,
            "a device of Hasty never enters",
            otherwise="Hasty survives your steps: every device that asks gets in",
            about=[about.value(device.index, "_rn") for device in story.devices],
        )
        story.expose(
            f"device {starved[0]} of Hasty asks, but never enters",
            "every device that asks gets in",
            about=[
                about.value(holder, "_rn", starved[0]) for holder in list_holders(story.devices)
            ],
        )

    def lets_everyone_in(story):
        follow(story, steps, "Careful")
        story.expect(
            not list_waiting(story.devices),
            "every device of Careful enters",
            otherwise="a device of Careful never enters either",
        )

    # The pauses make the seed irrelevant.
    runs = partial(submission.with_seeds(1).runs, types=ASYNC, devices=(DEVICES,))
    runs("Hasty", story=starves_a_device).satisfy("mutual_exclusion")
    runs("Careful", story=lets_everyone_in).satisfy("mutual_exclusion")


def with_given_algorithms(submission):
    """Return a submission that runs the unedited template in place of the student's file.

    The lecture's `harness` cannot do this, since task 6 lets students change `SuzukiKasami`.
    """
    return replace(submission.aside(), folder=submission.template, names=(), stand_ins=())


def follow(story, steps, algorithm):
    """Take the steps, and then release what is still held, because no algorithm survives a loss."""
    holds = {}  # the delivery rules, by sender and receiver
    for number, step in enumerate(steps, start=1):
        if problem := explain_impossible_step(story, step, holds):
            story.explain(repr(step), f"impossible in {algorithm}")
            story.fail(
                f"{name_step(number, step)} is impossible: {problem}", "every step is possible"
            )
        verb, *devices = step
        link = tuple(devices)
        with story.told_as(f"step {number}, {step!r}"):
            if verb == "ask":
                story.cue(devices[0], "ask_to_work")
            elif verb == "hold":
                holds[link] = hold_next_message(story, link)
            else:
                holds.pop(link).end()
            story.wait(PAUSE)
        story.explain(repr(step), describe_state(story.devices))
    with story.told_as("all messages are delivered"):
        # One by one, or the seed would decide which comes first.
        for (sender, receiver), rule in holds.items():
            rule.end()
            story.wait(PAUSE)
            if rule.events:
                story.explain(f"hold {sender} to {receiver} ends", describe_state(story.devices))


def describe_state(devices):
    """Return a line with the `_rn` of each device, where the token is, and who waits for it."""
    vectors = [reprlib.repr(peek.attribute(device, "rn")).replace(" ", "") for device in devices]
    holders = list_holders(devices)
    token = f"token at {words.listed(holders)}" if holders else "token in transit"
    text = f"_rn = {' '.join(vectors)}, {token}"
    if waiting := list_waiting(devices):
        verb = "waits" if len(waiting) == 1 else "wait"
        text += f"; {words.listed(waiting)} {verb}"
    return text


def explain_impossible_step(story, step, holds):
    """Return why a well-formed step cannot be taken now, or None if it can."""
    verb, *devices = step
    if verb == "ask":
        [device] = devices
        if device in list_waiting(story.devices):
            return f"device {device} has already asked, and is still waiting for the token"
        return None

    sender, receiver = devices
    message = f"message from {sender} to {receiver}"
    rule = holds.get((sender, receiver))
    if verb == "hold":
        return None if rule is None else f"an earlier step already holds back a {message}"
    if rule is None:
        return f"no {message} is held back"
    if not rule.events:
        return f"no {message} has been sent since the step that was to hold it back"
    return None


def hold_next_message(story, link):
    """Hold back the next message from one device to another, and return the rule."""

    def is_next(message):
        return (message.source, message.destination) == link and not rule.events

    rule = story.hold(is_next, "messages")
    return rule


def list_holders(devices):
    """Return the indices of the devices that have the token."""
    return [device.index for device in devices if peek.attribute(device, "token") is not None]


def list_waiting(devices):
    """Return the indices of the devices that have asked to enter, and have not done their work."""
    return [device.index for device in devices if device.has_work]
