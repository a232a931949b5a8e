"""Prints the messages in transit, for the command ``queue`` of the stepping terminal."""

from __future__ import annotations

from emulators.base.device_names import Names, device_name
from emulators.base.time_units import seconds
from emulators.events.text_output import byzantine_sender_note
from emulators.events.value_text import format_message
from emulators.runs.stepping.message_choice import list_messages_to
from emulators.runs.stepping.stepper import Stepper
from emulators.simulation.stepping_emulator import PendingMessage, SteppingEmulator

_MAX_LISTED_MESSAGES = 50


def print_messages_in_transit(stepper: Stepper, device: int | None, device_names: Names) -> None:
    """Print the messages in transit to one device, or to all of them if `device` is None."""
    if device is None:
        messages = stepper.waiting()
        scope = ""
    else:
        messages = list_messages_to(stepper, device)
        scope = f" to {device_name(device, device_names)}"
    if not messages:
        print(f"No message is in transit{scope}")
        return

    print(f"Messages in transit{scope}: {len(messages)}")
    for message in messages[:_MAX_LISTED_MESSAGES]:
        print(_format_pending_message(message, stepper.emulator, device_names))
    if len(messages) > _MAX_LISTED_MESSAGES:
        print(f"        and {len(messages) - _MAX_LISTED_MESSAGES} more")


def _format_pending_message(
    message: PendingMessage, emulator: SteppingEmulator, device_names: Names
) -> str:
    """Return a line with the number of a message, its content, its route and its arrival."""
    envelope = message.envelope
    sender = device_name(envelope.sender, device_names)
    destination = device_name(envelope.destination, device_names)
    text = f"{format_message(envelope)} from {sender} to {destination}"
    text += byzantine_sender_note(envelope, emulator.liars)
    return f"{message.serial:6}  {text}  ({_describe_arrival(message, emulator)})"


def _describe_arrival(message: PendingMessage, emulator: SteppingEmulator) -> str:
    """Say when a message arrives, or why it does not."""
    if emulator.ports[message.envelope.destination].ended:
        return "its device has ended"
    if message.is_held:
        return "is held back"
    if message.ready:
        return "has arrived"
    if emulator.synchronous:
        return "arrives with the next round"
    return f"arrives at {seconds(message.envelope.arrives):.6g} virtual seconds"
