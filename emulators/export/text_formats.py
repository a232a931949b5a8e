"""A run in the text formats of other programs: Mermaid, ShiViz and CSV.

Texts of the program stay texts in each.
"""

from __future__ import annotations

import csv
import io
import json
from collections.abc import Iterator
from typing import Any

from emulators.base.time_units import seconds
from emulators.export.event_table import UNREAD, unread_messages

_NEITHER = {"send", "duplicate", "delay"}
"""Events that are no line of a sequence diagram: the arrow stands where the message arrives."""
MERMAID_CHARACTERS = 50_000
"""Of the longest diagram that Mermaid draws, unless a site raises its `maxTextSize`."""
SHIVIZ = r"(?<event>.*)\n(?<host>\S*) (?<clock>{.*})"
"""The pattern by which ShiViz reads the lines below it."""


def sentence(data: dict[str, Any], event: list[int]) -> str:
    """Return an event as a sentence."""
    kind, _, device, number, _, text = event
    template = data["sentences"].get(data["kinds"][kind], "{device}: {text}")
    sender, to, label = data["messages"][number] if number >= 0 else (-1, -1, -1)
    texts = data["texts"]
    told = template.format_map(
        {
            "device": f"device {device}",
            "from": f"device {sender}",
            "to": f"device {to}",
            "message": texts[label] if label >= 0 else "",
            "text": texts[text] if text >= 0 else "",
        }
    )
    return f"{told[:1].upper()}{told[1:]}"


def mermaid(data: dict[str, Any]) -> str:
    """Return a sequence diagram for Mermaid, which many wikis and Markdown pages draw."""
    return "\n".join(["sequenceDiagram", *_mermaid(data)]) + "\n"


def _mermaid(data: dict[str, Any]) -> Iterator[str]:
    devices = data["devices"]
    for index in range(devices):
        yield f"    participant d{index} as Device {index}"
    everybody = ",".join(dict.fromkeys(("d0", f"d{devices - 1}")))
    rounds, unread = dict(data["rounds"]), unread_messages(data)
    for place, event in enumerate(data["events"]):
        if place in rounds:
            yield f"    Note over {everybody}: round {rounds[place]}"
        kind, _, device, number, _, _ = event
        name = data["kinds"][kind]
        if name in _NEITHER and place not in unread:
            continue
        if number >= 0:
            sender, to, label = data["messages"][number]
            text = _mermaid_text(data["texts"][label])
            if not 0 <= to < devices:
                yield f"    Note over d{sender}: {text} (no such device)"
            elif place in unread:
                yield f"    d{sender}--)d{to}: {text} ({UNREAD})"
            else:
                yield f"    d{sender}{'->>' if name == 'receive' else '-x'}d{to}: {text}"
        elif device >= 0:
            said = sentence(data, event).removeprefix(f"Device {device}").lstrip(": ")
            yield f"    Note over d{device}: {_mermaid_text(said)}"


def _mermaid_text(text: str) -> str:
    """Return a text in which Mermaid finds no mark of its own, on one line."""
    plain = " ".join(text.split()) or " "
    return "".join(
        sign if sign.isalnum() or sign in " .,()'!?/+*=" else f"#{ord(sign)};" for sign in plain
    )


def shiviz(data: dict[str, Any]) -> str:
    """Return a log with vector clocks; ShiViz takes the pattern from its first line."""
    lines = [SHIVIZ, ""]
    clocks: list[dict[str, int]] = [{} for _ in range(data["devices"])]
    sent: dict[int, dict[str, int]] = {}
    for event in data["events"]:
        kind, _, device, number, _, _ = event
        if device < 0:
            continue
        clock, own = clocks[device], f"device{device}"
        if data["kinds"][kind] == "receive":
            for other, count in sent.get(number, {}).items():
                clock[other] = max(clock.get(other, 0), count)
        clock[own] = clock.get(own, 0) + 1
        if data["kinds"][kind] == "send":
            sent[number] = dict(clock)
        lines += [" ".join(sentence(data, event).split()), f"{own} {json.dumps(clock)}"]
    return "\n".join(lines) + "\n"


def spreadsheet(data: dict[str, Any]) -> str:
    """Return the events as CSV. A cell that a spreadsheet would calculate begins with ``'``."""
    written = io.StringIO()
    written.write("\N{BYTE ORDER MARK}")  # by which a spreadsheet knows UTF-8
    table = csv.writer(written, lineterminator="\r\n")
    table.writerow(["step", "seconds", "kind", "device", "message", "from", "to", "text", "line"])
    for place, event in enumerate(data["events"], start=1):
        kind, time, device, number, line, text = event
        sender, to, label = data["messages"][number] if number >= 0 else ("", "", text)
        table.writerow(
            [
                place,
                seconds(time),
                data["kinds"][kind],
                device if device >= 0 else "",
                number if number >= 0 else "",
                sender,
                to,
                _cell(data["texts"][label] if label >= 0 else ""),
                line or "",
            ]
        )
    return written.getvalue()


def _cell(text: str) -> str:
    is_formula = text.lstrip().startswith(("=", "+", "-", "@")) or text.startswith(("\t", "\r"))
    return f"'{text}" if is_formula else text
