"""Events as text: the observer that prints a run to the terminal, and its colors."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Callable, Collection
from typing import TYPE_CHECKING, TextIO

from emulators.engine.events.envelopes import (
    CLASS,
    DESTINATION,
    LOST_IN_TRANSIT,
    SENDER,
    RawEnvelope,
    open_envelope,
)
from emulators.engine.events.log_files import format_log_line
from emulators.engine.events.model import CHANNEL_FAULT_KINDS, OPERATION_KINDS, Observer, RawEvent
from emulators.engine.events.value_text import format_message
from emulators.engine.events.wording import WORDINGS
from emulators.engine.inspection.attributes import LABEL_BY_CLASS
from emulators.engine.inspection.read_only import beside_printed_run
from emulators.engine.scenarios.fault_kinds import DEVICE_FAULT_EVENTS, NETWORK_FAULT_EVENTS
from emulators.support.base.errors import safe_str
from emulators.support.base.outcomes import format_not_implemented

if TYPE_CHECKING:  # Many runs print nothing but messages, and start faster without it.
    from emulators.engine.events.event_text import EventDescriber

_ANSI_CODES = {"red": "31", "green": "32", "yellow": "33", "bold": "1", "dim": "2"}
_DEVICE_COLORS = (32, 163, 37, 132, 67)
"""The colors of the devices in the 256-color palette. They match the hues of the window and the web
page, and are legible in both light and dark terminals.
"""

_MESSAGE_KINDS = CHANNEL_FAULT_KINDS | {"send", "receive"}
_MESSAGE_LABELS = {kind: WORDINGS[kind].label.capitalize() for kind in _MESSAGE_KINDS}
_DEVICE_KINDS = DEVICE_FAULT_EVENTS | {"enter", "leave", "cut", "request"}
_HEADING_KINDS = NETWORK_FAULT_EVENTS | {"swap", "live"}
_FIRST_WORD = re.compile(r"[^\W\d]\w*")


def supports_color(stream: TextIO) -> bool:
    """Return whether a stream is a terminal that shows colors, and ``NO_COLOR`` is not set."""
    isatty = getattr(stream, "isatty", None)
    if not isatty or not isatty():
        return False
    if "idlelib.run" in sys.modules:  # IDLE's shell claims to be a terminal, but prints the codes
        return False
    return not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"


def colorize(text: str, color: str, stream: TextIO) -> str:
    """Wrap `text` in the escape codes for a color, if `stream` supports colors."""
    if not supports_color(stream):
        return text
    return f"\x1b[{_ANSI_CODES[color]}m{text}\x1b[0m"


def colorize_for_device(text: str, device: int, stream: TextIO) -> str:
    """Wrap `text` in the escape codes for a device's color, if `stream` supports colors."""
    return add_device_color(text, device) if supports_color(stream) else text


def add_device_color(text: str, device: int) -> str:
    """Wrap `text` in the escape codes for a device's color."""
    color = _DEVICE_COLORS[device % len(_DEVICE_COLORS)]
    return f"\x1b[38;5;{color}m{text}\x1b[0m"


def format_fault_reason(envelope: object) -> str:
    """Return why a message was lost or delayed as `` (reason)``, or else an empty string."""
    reason = getattr(envelope, "reason", "")
    if reason == LOST_IN_TRANSIT:
        reason = "in transit"
    return f" ({reason})" if reason else ""


def byzantine_sender_note(envelope: RawEnvelope, liars: Collection[int]) -> str:
    """Return a note such as " (device 2 is byzantine)" if a message's sender is Byzantine.

    `liars` are the indices of the Byzantine devices. For any other sender, the note is empty.
    """
    sender = envelope[SENDER]
    return f" (device {sender} is byzantine)" if sender in liars else ""


def call_str_of_message(envelope: RawEnvelope) -> str:
    """Return `str` of the message in an envelope, without letting that change the run."""
    with beside_printed_run():
        return safe_str(open_envelope(envelope))


class ConsolePrinter(Observer):
    """An observer that prints the events of a run to the terminal as they happen.

    Unfinished parts of an exercise and failures of devices are always printed. The arguments select
    the rest:

    - `messages`: print messages, rounds, faults and the other events of the run.
    - `reports`: print the full report of each failure. Otherwise a device's failure gets only its
      headline and any other failure nothing, for programs that print the reports at the end.
    - `logs`: print the lines that devices log.
    - `operations`: along with `messages`, print the operations of clients.
    """

    byzantine_devices: Collection[int] = ()
    """The devices to label as Byzantine."""
    get_describer: Callable[[], EventDescriber] | None = None
    """Returns a describer with the present names of the devices. Without it, they have none."""
    may_have_names: Callable[[], bool] = staticmethod(lambda: False)
    """Returns whether it is worth loading the describer for the two ends of a message."""

    def __init__(
        self,
        messages: bool = True,
        reports: bool = True,
        logs: bool = True,
        operations: bool = False,
    ) -> None:
        """Choose what to print. `reports` means the full reports of failures."""
        self._prints_reports = reports
        self._last_mistake: tuple[str, object] | None = None
        self._nameless_describer: EventDescriber | None = None
        # An observer gets only the events for which it has a method, so the options decide which
        # methods exist.
        if logs:
            self.on_log = self._on_log
        if messages and operations:
            self._listen(OPERATION_KINDS, self._on_device_event)
        if messages:
            self._listen(_MESSAGE_KINDS, self._on_message)
            self._listen(_DEVICE_KINDS, self._on_device_event)
            self._listen(_HEADING_KINDS, self._on_network_event)
            self.on_idle = self._on_idle
            self.on_round = self._on_round

    def _listen(self, kinds: Collection[str], listener: Callable[[RawEvent], None]) -> None:
        for kind in kinds:
            setattr(self, f"on_{kind}", listener)

    def _describer(self) -> EventDescriber:
        """Return the describer from `get_describer`, or else one that calls devices by index.

        The latter is imported and created on first use, because many runs never need it.
        """
        if self.get_describer is not None:
            return self.get_describer()
        if self._nameless_describer is None:
            from emulators.engine.events.event_text import EventDescriber
            from emulators.support.base.device_names import label_byzantine

            self._nameless_describer = EventDescriber(label_byzantine({}, self.byzantine_devices))
        return self._nameless_describer

    def _on_message(self, event: RawEvent) -> None:
        _, _, device, _ = event
        _print_in_device_color(device, self._describe_message(event))

    def _describe_message(self, event: RawEvent, message: str | None = None) -> str:
        """Return what happens to a message, such as ``Send Ping 0 -> 1``.

        `message` is what its `__str__` returns, if that has been called already.
        """
        kind, _, _, envelope = event
        label = _MESSAGE_LABELS[kind]
        if message is None:
            message = call_str_of_message(envelope)
        if kind == "send":
            message += _format_label_note(envelope, message)
        if self.may_have_names():
            message += self._describer().route_note(envelope[SENDER], envelope[DESTINATION])
        if type(envelope) is tuple and not self.byzantine_devices:  # the usual case, without notes
            return f"{label} {message}"
        reason = format_fault_reason(envelope)
        if reason:
            reason = self._describer().name_devices_in(reason)
        note = byzantine_sender_note(envelope, self.byzantine_devices)
        if note:
            note = self._describer().name_devices_in(note)
        return f"{label} {message}{reason}{note}"

    def _on_device_event(self, event: RawEvent) -> None:
        _, _, device, _ = event
        _print_in_device_color(device, self._describer().sentence(event))

    def _on_network_event(self, event: RawEvent) -> None:
        _print_heading(self._describer().sentence(event))

    def _on_idle(self, event: RawEvent) -> None:
        """Print why a live run, in which all work comes from the user, is waiting."""
        print(f"\t{self._describer().sentence(event)}")

    def _on_round(self, event: RawEvent) -> None:
        _, _, _, round_number = event
        _print_heading(f"{WORDINGS['round'].label.upper()} {round_number}")

    def _on_log(self, event: RawEvent) -> None:
        _, _, device, line = event
        prefix = self._describer().subject(device)
        log_name = getattr(line, "name", "")  # only a `LogLine` has one
        if log_name:
            prefix += f" [{log_name}]"
        _print_in_device_color(device, f"{prefix}: {format_log_line(line)}")

    def print_action(self, device: int, action: str) -> None:
        """Print what a device does apart from any event, such as "becomes leader"."""
        _print_in_device_color(device, f"{self._describer().subject(device)} {action}")

    def print_heading(self, text: str) -> None:
        """Print a heading that belongs to no event."""
        _print_heading(text)

    def on_todo(self, event: RawEvent) -> None:
        """Print which part of an exercise is not implemented yet."""
        _, _, _, (text, file, line) = event
        notice = format_not_implemented(f"{text} ({file}, line {line})")
        print(colorize(notice, "yellow", sys.stdout))

    def on_fail(self, event: RawEvent) -> None:
        """Print a failure to standard error.

        If full reports are off, print only the headline of a device's failure, and nothing for a
        failure that belongs to no device.
        """
        _, _, device, failure = event
        if not self._prints_reports and device is None:
            return
        sys.stdout.flush()  # so that the failure appears after the events that led to it
        text = failure.text if self._prints_reports else failure.headline
        mistake = (failure.problem, failure.place)
        if mistake == self._last_mistake and not self._prints_reports:
            text = text.replace(failure.problem, "the same error")
        self._last_mistake = mistake
        if self.get_describer is not None:
            from emulators.support.base.device_names import report_with_names

            text = report_with_names(text, self.get_describer().names)
        print(colorize(text, "red", sys.stderr), file=sys.stderr)

    on_fault = on_fail


def _format_label_note(envelope: RawEnvelope, text: str) -> str:
    """Return a note such as " (Marker)" if a message's text lacks the first word of its label."""
    label = LABEL_BY_CLASS.get(envelope[CLASS])
    if label is None:
        return ""
    # Formatting takes longer than the rest of the line, and most templates begin with their word.
    word = _FIRST_WORD.match(label) if isinstance(label, str) else None
    word = word or _FIRST_WORD.match(format_message(envelope))
    if word is None or word[0].lower() in text.lower():
        return ""
    return f" ({word[0]})"


def _print_in_device_color(device: int, text: str) -> None:
    print(f"\t{colorize_for_device(text, device, sys.stdout)}")


def _print_heading(text: str) -> None:
    print(colorize(f"## {text} ##", "bold", sys.stdout))
