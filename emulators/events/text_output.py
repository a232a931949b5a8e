"""Observers that write a run as text: to the terminal, and to one log file for each device."""

from __future__ import annotations

import os
import sys
from collections.abc import Collection
from typing import TextIO

from emulators.base.errors import safe_str
from emulators.base.phrases import replace_unprintable
from emulators.events.envelopes import RawEnvelope, open_envelope
from emulators.events.model import Observer, RawEvent

_COLORS = {"red": "31", "green": "32", "yellow": "33", "bold": "1", "dim": "2"}
_OF_DEVICES = (32, 166, 29, 168, 244, 136, 30, 131)
"""Colors of the devices: the hues of window and page, legible in a light and a dark terminal."""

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
"""What a device does at events that concern no message."""


def supports_color(stream: TextIO) -> bool:
    """Return whether to print colors: only on a terminal, and only without ``NO_COLOR``."""
    isatty = getattr(stream, "isatty", None)
    if not isatty or not isatty():
        return False
    return not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"


def colorize(text: str, color: str, stream: TextIO) -> str:
    """Return `text` with the control codes of a color if `stream` is a terminal."""
    return f"\x1b[{_COLORS[color]}m{text}\x1b[0m" if supports_color(stream) else text


def colorize_for_device(text: str, device: int, stream: TextIO) -> str:
    """Return `text` in the color of a device if `stream` is a terminal."""
    code = _OF_DEVICES[device % len(_OF_DEVICES)]
    return f"\x1b[38;5;{code}m{text}\x1b[0m" if supports_color(stream) else text


def format_refusal(reason: str | None) -> str:
    """Return what happens to a client, or an operation, that is refused for a reason."""
    return f"is refused: {replace_unprintable(reason)}" if reason else "is refused"


def format_fault_reason(envelope: object) -> str:
    """Return why a message is lost or delayed, in parentheses after a space, or nothing."""
    reason = getattr(envelope, "reason", "")
    if reason == "on its way":  # recordings store these words, and a replay compares them
        reason = "in transit"
    return f" ({reason})" if reason else ""


def format_groups(groups: list[list[int]]) -> str:
    """Return the groups of a partition as text: ``0 1 | 2``."""
    return " | ".join(" ".join(map(str, group)) for group in groups)


BYZANTINE_LABEL = "(byzantine)"
"""The mark of a device that the scenario lets lie."""


def format_device_index(device: int, liars: Collection[int]) -> str:
    """Return the index of a device, with a mark if it lies."""
    return f"{device} {BYZANTINE_LABEL}" if device in liars else str(device)


def byzantine_sender_note(envelope: RawEnvelope, liars: Collection[int]) -> str:
    """Return the mark to put behind a message if its sender lies, or else an empty text."""
    return f" (device {envelope[2]} is byzantine)" if envelope[2] in liars else ""


class ConsolePrinter(Observer):
    """Prints the events of a run to the terminal while it runs.

    Without `messages` only log lines, missing parts and failures are printed, without `logs` no log
    lines. Without `reports` a failure of a device is one line, for programs that print the reports
    at the end. The `liars` are marked. With `operations`, those of clients are printed too.
    """

    byzantine_devices: Collection[int] = ()

    def __init__(
        self,
        messages: bool = True,
        reports: bool = True,
        logs: bool = True,
        operations: bool = False,
    ) -> None:
        self._reports = reports
        if messages and operations:
            self.on_invoke = self.on_respond = self._on_operation
            self.on_refuse = self._on_refuse
        if logs:
            self.on_log = self._on_log
        if messages:
            self.on_send = self.on_receive = self.on_pick = self.on_delay = self._on_message
            self.on_lose = self.on_duplicate = self.on_corrupt = self._on_message
            self.on_enter = self.on_leave = self.on_crash = self.on_restart = self._on_device
            self.on_pause = self.on_resume = self.on_timeout = self._on_device
            self.on_request, self.on_idle = self._on_request, self._on_idle
            self.on_live = self._on_live
            self.on_round = self._on_round
            self.on_partition = self.on_heal = self._on_groups
            self.on_swap = self._on_swap
            self.on_cut, self.on_switch = self._on_cut, self._on_switch

    def _who(self, device: int) -> str:
        return f"Device {format_device_index(device, self.byzantine_devices)}"

    def _on_message(self, event: RawEvent) -> None:
        kind, _, device, envelope = event
        text, why = safe_str(open_envelope(envelope)), format_fault_reason(envelope)
        _say(
            device,
            f"{kind.capitalize()} {text}{why}{byzantine_sender_note(envelope, self.byzantine_devices)}",
        )

    def _on_device(self, event: RawEvent) -> None:
        kind, _, device, how = event
        deed = f"is {how}" if how and kind != "timeout" else DEVICE_EVENT_PHRASES[kind]
        _say(device, f"{self._who(device)} {deed}")

    def _on_operation(self, event: RawEvent) -> None:
        kind, _, device, subject = event
        result = "is done" if subject is None else f"gets the result {safe_str(subject)}"
        deed = f"invokes {safe_str(subject)}" if kind == "invoke" else result
        _say(device, f"{self._who(device)} {deed}")

    def _on_refuse(self, event: RawEvent) -> None:
        _say(event[2], f"{self._who(event[2])} {format_refusal(event[3])}")

    def _on_request(self, event: RawEvent) -> None:
        _say(event[2], f"{self._who(event[2])} is asked to {replace_unprintable(event[3])}")

    def _on_idle(self, event: RawEvent) -> None:
        print(f"\t{event[3][:1].upper()}{event[3][1:]}")

    def _on_live(self, event: RawEvent) -> None:
        print(colorize("## LIVE ##" if event[3] else "## ON TO THE END ##", "bold", sys.stdout))

    def _on_cut(self, event: RawEvent) -> None:
        _say(event[2], f"{self._who(event[2])} records its state for snapshot {event[3]}")

    def _on_switch(self, event: RawEvent) -> None:
        _say(event[2], f"{self._who(event[2])} switches threads: {event[3]}")

    def _on_round(self, event: RawEvent) -> None:
        print(colorize(f"## ROUND {event[3]} ##", "bold", sys.stdout))

    def _on_groups(self, event: RawEvent) -> None:
        what = "PARTITION" if event[0] == "partition" else "HEALED"
        print(colorize(f"## {what} {format_groups(event[3])} ##", "bold", sys.stdout))

    def _on_swap(self, event: RawEvent) -> None:
        print(colorize(f"## NOW {event[3].upper()} ##", "bold", sys.stdout))

    def _on_log(self, event: RawEvent) -> None:
        name = getattr(event[3], "name", "")
        _say(event[2], f"{self._who(event[2])}{f' [{name}]' if name else ''}: {event[3]}")

    def on_todo(self, event: RawEvent) -> None:
        """Print which part of an exercise is not implemented yet."""
        text, file, line = event[3]
        print(colorize(f"Not implemented yet: {text} ({file}, line {line})", "yellow", sys.stdout))

    def on_fail(self, event: RawEvent) -> None:
        """Print why a device failed, to the standard error."""
        if not self._reports and event[2] is None:
            return
        sys.stdout.flush()
        text = event[3].text if self._reports else event[3].headline
        print(colorize(text, "red", sys.stderr), file=sys.stderr)

    on_fault = on_fail


def _say(device: int, text: str) -> None:
    print(f"\t{colorize_for_device(text, device, sys.stdout)}")
