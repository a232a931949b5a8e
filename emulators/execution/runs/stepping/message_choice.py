"""Finds the message in transit that the user means by the argument of the command ``pick``."""

from __future__ import annotations

from emulators.engine.simulation.stepping_emulator import PendingMessage
from emulators.execution.runs.stepping.command_syntax import QueuePosition
from emulators.execution.runs.stepping.refusals import NO_MESSAGE_IN_TRANSIT, check_device_index
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.support.base.usage_error import UsageError


def resolve_message_choice(stepper: Stepper, choice: QueuePosition | int | None) -> int:
    """Return the number of the chosen message, by default the first. Raises `UsageError`.

    A number is returned as it is, because the action checks that its message is in transit.
    """
    if choice is None:
        return find_first_message(stepper)
    if not isinstance(choice, QueuePosition):
        return choice

    device, position = choice
    check_device_index(device, len(stepper.emulator.ids))
    messages = list_messages_to(stepper, device)
    if position >= len(messages):
        advice = f"choose from 0 to {len(messages) - 1}" if messages else "none is in transit"
        raise UsageError(f"there is no message {position} to device {device}; {advice}")
    return messages[position].serial


def find_first_message(stepper: Stepper) -> int:
    """Return the number of the first message in transit that its destination can receive."""
    run = stepper.emulator
    messages = [
        message
        for message in stepper.waiting()
        if not run.ports[message.envelope.destination].ended
    ]
    for message in messages:
        if run.explain_obstacle(message) is None:
            return message.serial
    obstacle = run.explain_obstacle(messages[0]) if messages else None
    raise UsageError(obstacle or NO_MESSAGE_IN_TRANSIT)


def list_messages_to(stepper: Stepper, device: int) -> list[PendingMessage]:
    """Return the messages in transit to a device, starting with those that it can receive now."""
    return [message for message in stepper.waiting() if message.envelope.destination == device]
