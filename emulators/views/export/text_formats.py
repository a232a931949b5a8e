"""Renders a run in the text formats of other programs: Mermaid, ShiViz and CSV.

Each function takes the data of a run, and reads its `event_table`. Texts that come from the
student's program are escaped, so that the other program never interprets them.

Other programs read these formats, so a message appears in the wording of `frozen_text` and not as
its lecture's label, except in an export from the window of `watch`. That is its `str()` without the
addresses. A class name that ends in ``Message`` is usually left out too, if other text remains.
"""

from __future__ import annotations

import csv
import io
import json
from typing import Any

from emulators.engine.scenarios.fault_kinds import MESSAGE_FAULT_EVENTS
from emulators.support.base.device_names import capitalize_first
from emulators.support.base.time_units import seconds
from emulators.views.export.event_table import (
    ABSENT,
    NOT_RECEIVED_LABEL,
    TableEvent,
    TableMessage,
    decode_event,
    find_unreceived_sends,
    iter_events,
)

MAX_MERMAID_LENGTH = 50_000
"""The most characters that Mermaid draws, unless a site raises its `maxTextSize`."""
SHIVIZ_PATTERN = r"(?<event>.*)\n(?<host>\S*) (?<clock>{.*})"
"""The regular expression with which ShiViz parses a log."""

_KINDS_WITHOUT_STATEMENT = (MESSAGE_FAULT_EVENTS - {"lose", "corrupt"}) | {"send"}
"""A sequence diagram has no line for these, because an arrow is drawn where its message ends."""
_CSV_COLUMNS = ("step", "seconds", "kind", "device", "message", "from", "to", "text", "line")
_NO_MESSAGE = TableMessage(number=ABSENT, sender=ABSENT, destination=ABSENT, text="")


def format_table_event(data: dict[str, Any], event: list[int]) -> str:
    """Return the sentence for one of the encoded "events" in the data of a run."""
    return _format_event(decode_event(data, event), data["sentences"])


def _format_event(event: TableEvent, template_by_kind: dict[str, str]) -> str:
    template = template_by_kind.get(event.kind, "{device}: {text}")
    message = _NO_MESSAGE if event.message is None else event.message
    values = {
        "device": f"device {event.device}",
        "from": f"device {message.sender}",
        "to": f"device {message.destination}",
        "message": message.text,
        "text": event.text,
    }
    return capitalize_first(template.format_map(values))


# -- Mermaid


def render_mermaid(data: dict[str, Any]) -> str:
    """Return a sequence diagram for Mermaid, which many wikis and Markdown pages can draw."""
    device_count = data["devices"]
    statements = [f"participant d{index} as Device {index}" for index in range(device_count)]
    all_devices = "d0" if device_count == 1 else f"d0,d{device_count - 1}"
    round_by_first_event = dict(data["rounds"])
    unreceived_sends = find_unreceived_sends(data)

    for index, event in enumerate(iter_events(data)):
        if index in round_by_first_event:
            statements.append(f"Note over {all_devices}: round {round_by_first_event[index]}")
        is_unreceived = index in unreceived_sends
        if event.kind in _KINDS_WITHOUT_STATEMENT and not is_unreceived:
            continue
        if event.message is not None:
            arrow = _format_mermaid_arrow(event.message, event.kind, device_count, is_unreceived)
            statements.append(arrow)
        elif event.device != ABSENT:
            statements.append(_format_mermaid_note(event, data["sentences"]))
    return "sequenceDiagram\n" + "".join(f"    {statement}\n" for statement in statements)


def _format_mermaid_arrow(
    message: TableMessage, event_kind: str, device_count: int, is_unreceived: bool
) -> str:
    sender = f"d{message.sender}"
    receiver = f"d{message.destination}"
    text = _escape_mermaid(message.text)
    if not 0 <= message.destination < device_count:
        return f"Note over {sender}: {text} (no such device)"
    if is_unreceived:
        return f"{sender}--){receiver}: {text} ({NOT_RECEIVED_LABEL})"
    if event_kind == "receive":
        return f"{sender}->>{receiver}: {text}"
    return f"{sender}-x{receiver}: {text}"


def _format_mermaid_note(event: TableEvent, template_by_kind: dict[str, str]) -> str:
    """Return a note over the device of an event. The note does not repeat the device's name."""
    sentence = _format_event(event, template_by_kind)
    text = sentence.removeprefix(f"Device {event.device}").lstrip(": ")
    return f"Note over d{event.device}: {_escape_mermaid(text)}"


def _escape_mermaid(text: str) -> str:
    """Put a text on one line, and write each character that might be syntax as an entity code."""
    single_line = " ".join(text.split())
    if not single_line:
        return " "
    pieces = []
    for character in single_line:
        is_safe = character.isalnum() or character in " .,()'!?/+*="
        pieces.append(character if is_safe else f"#{ord(character)};")
    return "".join(pieces)


# -- ShiViz


def render_shiviz(data: dict[str, Any]) -> str:
    """Return a log with vector clocks. Its first line tells ShiViz how to parse the rest."""
    lines = [SHIVIZ_PATTERN, ""]
    clocks: list[dict[str, int]] = [{} for _ in range(data["devices"])]
    clock_at_send: dict[TableMessage | None, dict[str, int]] = {}
    for event in iter_events(data):
        if event.device == ABSENT:
            continue
        host = f"device{event.device}"
        clock = clocks[event.device]
        # The receiver merges the sender's vector clock, as it was at the send, into its own.
        if event.kind == "receive":
            for other_host, count in clock_at_send.get(event.message, {}).items():
                clock[other_host] = max(clock.get(other_host, 0), count)
        clock[host] = clock.get(host, 0) + 1
        if event.kind == "send":
            clock_at_send[event.message] = dict(clock)

        sentence = _format_event(event, data["sentences"])
        lines.append(" ".join(sentence.split()))
        lines.append(f"{host} {json.dumps(clock)}")
    return "\n".join(lines) + "\n"


# -- CSV


def render_csv(data: dict[str, Any]) -> str:
    """Return the events of a run as a table for spreadsheets."""
    output = io.StringIO()
    output.write("\N{BYTE ORDER MARK}")  # This tells a spreadsheet that the file is UTF-8.
    writer = csv.DictWriter(output, _CSV_COLUMNS, lineterminator="\r\n")
    writer.writeheader()
    for number, event in enumerate(iter_events(data), start=1):
        writer.writerow(_build_csv_row(number, event))
    return output.getvalue()


def _build_csv_row(number: int, event: TableEvent) -> dict[str, object]:
    """Return the cells for an event by column, leaving out those that do not apply to it."""
    cells: dict[str, object] = {"step": number, "seconds": seconds(event.time), "kind": event.kind}
    if event.device != ABSENT:
        cells["device"] = event.device
    if event.line:
        cells["line"] = event.line
    if event.message is None:
        cells["text"] = _escape_formula(event.text)
    else:
        cells["message"] = event.message.number
        cells["from"] = event.message.sender
        cells["to"] = event.message.destination
        cells["text"] = _escape_formula(event.message.text)
    return cells


def _escape_formula(text: str) -> str:
    """Put an apostrophe before a text that a spreadsheet would otherwise evaluate."""
    is_formula = text.lstrip().startswith(("=", "+", "-", "@")) or text.startswith(("\t", "\r"))
    return f"'{text}" if is_formula else text
