"""Events as text: the observer that prints a run to the terminal, its phrases and its colors."""

from __future__ import annotations

import os
import sys
from collections.abc import Collection
from typing import TextIO

from emulators.base.errors import safe_str
from emulators.base.phrases import replace_unprintable
from emulators.events.envelopes import SENDER, RawEnvelope, open_envelope
from emulators.events.model import Observer, RawEvent

_ANSI_CODES = {"red": "31", "green": "32", "yellow": "33", "bold": "1", "dim": "2"}
_DEVICE_COLORS = (32, 166, 29, 168, 244, 136, 30, 131)
"""The colors of the devices in the 256-color palette. They match the hues of the window and the web
page, and are legible in both light and dark terminals.
"""

DEVICE_EVENT_PHRASES = {
    "ask": "wants to enter the critical section",
    "enter": "enters the critical section",
    "leave": "leaves the critical section",
    "crash": "crashes",
    "restart": "restarts",
    "pause": "pauses",
    "resume": "resumes",
    "timeout": "times out early",
}
"""What a device does, for the kinds of events that involve no message."""


def supports_color(stream: TextIO) -> bool:
    """Return whether a stream is a terminal that shows colors, and ``NO_COLOR`` is not set."""
    isatty = getattr(stream, "isatty", None)
    if not isatty or not isatty():
        return False
    return not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"


def colorize(text: str, color: str, stream: TextIO) -> str:
    """Wrap `text` in the escape codes for a color, if `stream` supports colors."""
    if not supports_color(stream):
        return text
    return f"\x1b[{_ANSI_CODES[color]}m{text}\x1b[0m"


def colorize_for_device(text: str, device: int, stream: TextIO) -> str:
    """Wrap `text` in the escape codes for a device's color, if `stream` supports colors."""
    color = _DEVICE_COLORS[device % len(_DEVICE_COLORS)]
    if not supports_color(stream):
        return text
    return f"\x1b[38;5;{color}m{text}\x1b[0m"


def format_refusal(reason: str | None) -> str:
    """Return the phrase for a refused client or operation, with the reason if there is one."""
    return f"is refused: {replace_unprintable(reason)}" if reason else "is refused"


def format_fault_reason(envelope: object) -> str:
    """Return why a message was lost or delayed as `` (reason)``, or else an empty string."""
    reason = getattr(envelope, "reason", "")
    # Recordings store this wording and a replay compares it, so it is reworded only for display.
    if reason == "on its way":
        reason = "in transit"
    return f" ({reason})" if reason else ""


def format_groups(groups: list[list[int]]) -> str:
    """Return the groups of a partition as text, such as ``0 1 | 2``."""
    return " | ".join(" ".join(map(str, group)) for group in groups)


BYZANTINE_LABEL = "(byzantine)"
"""The label that follows the index of a Byzantine device."""


def format_device_index(device: int, liars: Collection[int]) -> str:
    """Return the index of a device, labeled if it is one of the Byzantine devices in `liars`."""
    return f"{device} {BYZANTINE_LABEL}" if device in liars else str(device)


def byzantine_sender_note(envelope: RawEnvelope, liars: Collection[int]) -> str:
    """Return a note to append to a message if its sender is in `liars`, or else an empty string."""
    sender = envelope[SENDER]
    return f" (device {sender} is byzantine)" if sender in liars else ""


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

    def __init__(
        self,
        messages: bool = True,
        reports: bool = True,
        logs: bool = True,
        operations: bool = False,
    ) -> None:
        """Choose what to print. `reports` means the full reports of failures."""
        self._prints_reports = reports
        # An observer gets only the events for which it has a method, so the options decide which
        # methods exist.
        if logs:
            self.on_log = self._on_log
        if messages and operations:
            self.on_invoke = self._on_invoke
            self.on_respond = self._on_respond
            self.on_refuse = self._on_refuse
        if messages:
            self.on_send = self._on_message
            self.on_receive = self._on_message
            self.on_pick = self._on_message
            self.on_delay = self._on_message
            self.on_lose = self._on_message
            self.on_duplicate = self._on_message
            self.on_corrupt = self._on_message
            self.on_enter = self._on_device_event
            self.on_leave = self._on_device_event
            self.on_crash = self._on_device_event
            self.on_restart = self._on_device_event
            self.on_pause = self._on_device_event
            self.on_resume = self._on_device_event
            self.on_timeout = self._on_device_event
            self.on_partition = self._on_partition_or_heal
            self.on_heal = self._on_partition_or_heal
            self.on_request = self._on_request
            self.on_idle = self._on_idle
            self.on_live = self._on_live
            self.on_round = self._on_round
            self.on_swap = self._on_swap
            self.on_cut = self._on_cut
            self.on_switch = self._on_switch

    def _device_name(self, device: int) -> str:
        return f"Device {format_device_index(device, self.byzantine_devices)}"

    def _print_action(self, device: int, action: str) -> None:
        """Print what a device does, such as ``Device 2 crashes``."""
        _print_in_device_color(device, f"{self._device_name(device)} {action}")

    def _on_message(self, event: RawEvent) -> None:
        """Print what happens to a message, such as ``Send Ping 0 -> 1``."""
        kind, _, device, envelope = event
        message = safe_str(open_envelope(envelope))
        reason = format_fault_reason(envelope)
        note = byzantine_sender_note(envelope, self.byzantine_devices)
        _print_in_device_color(device, f"{kind.capitalize()} {message}{reason}{note}")

    def _on_device_event(self, event: RawEvent) -> None:
        """Print an event that involves one device and no message, such as a crash."""
        kind, _, device, detail = event
        # The detail, such as "3 times slower", replaces the usual phrase. For a timeout it only
        # says who caused it, and is not printed.
        if detail and kind != "timeout":
            self._print_action(device, f"is {detail}")
        else:
            self._print_action(device, DEVICE_EVENT_PHRASES[kind])

    def _on_invoke(self, event: RawEvent) -> None:
        _, _, device, invocation = event
        self._print_action(device, f"invokes {safe_str(invocation)}")

    def _on_respond(self, event: RawEvent) -> None:
        _, _, device, result = event
        if result is None:
            self._print_action(device, "is done")
        else:
            self._print_action(device, f"gets the result {safe_str(result)}")

    def _on_refuse(self, event: RawEvent) -> None:
        _, _, device, reason = event
        self._print_action(device, format_refusal(reason))

    def _on_request(self, event: RawEvent) -> None:
        _, _, device, request = event
        self._print_action(device, f"is asked to {replace_unprintable(request)}")

    def _on_idle(self, event: RawEvent) -> None:
        """Print why a live run, in which all work comes from the user, is waiting."""
        _, _, _, reason = event
        sentence = reason[:1].upper() + reason[1:]  # `capitalize` would lowercase the rest
        print(f"\t{sentence}")

    def _on_live(self, event: RawEvent) -> None:
        """Print that a live run, in which all work comes from the user, begins or ends."""
        _, _, _, is_live = event
        _print_heading("LIVE" if is_live else "ON TO THE END")

    def _on_cut(self, event: RawEvent) -> None:
        _, _, device, snapshot_number = event
        self._print_action(device, f"records its state for snapshot {snapshot_number}")

    def _on_switch(self, event: RawEvent) -> None:
        _, _, device, description = event
        self._print_action(device, f"switches threads: {description}")

    def _on_round(self, event: RawEvent) -> None:
        _, _, _, round_number = event
        _print_heading(f"ROUND {round_number}")

    def _on_partition_or_heal(self, event: RawEvent) -> None:
        kind, _, _, groups = event
        label = "PARTITION" if kind == "partition" else "HEALED"
        _print_heading(f"{label} {format_groups(groups)}")

    def _on_swap(self, event: RawEvent) -> None:
        """Print that the run has changed between sync and async."""
        _, _, _, timing_model = event
        _print_heading(f"NOW {timing_model.upper()}")

    def _on_log(self, event: RawEvent) -> None:
        """Print a line that a device logs, with the name of its log file if it has one."""
        _, _, device, line = event
        prefix = self._device_name(device)
        log_name = getattr(line, "name", "")  # only a `LogLine` has one
        if log_name:
            prefix += f" [{log_name}]"
        _print_in_device_color(device, f"{prefix}: {line}")

    def on_todo(self, event: RawEvent) -> None:
        """Print which part of an exercise is not implemented yet."""
        _, _, _, (text, file, line) = event
        print(colorize(f"Not implemented yet: {text} ({file}, line {line})", "yellow", sys.stdout))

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
        print(colorize(text, "red", sys.stderr), file=sys.stderr)

    on_fault = on_fail


def _print_in_device_color(device: int, text: str) -> None:
    print(f"\t{colorize_for_device(text, device, sys.stdout)}")


def _print_heading(text: str) -> None:
    print(colorize(f"## {text} ##", "bold", sys.stdout))
