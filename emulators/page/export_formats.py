"""Export of a run to a file; the ending of its name selects the format, such as .html or .csv."""

from __future__ import annotations

import csv
import html
import io
import json
import math
import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from html import escape
from pathlib import Path
from types import ModuleType
from typing import Any
from weakref import WeakKeyDictionary

import msgspec

from emulators.files import write_whole
from emulators.kernel.time_units import seconds
from emulators.page.run_data import MOST_EVENTS, RunRecorder
from emulators.runs.config import EXERCISES, RunConfig
from emulators.runs.recording_reader import check_damage, read_recording
from emulators.runs.run import Run, config_of, prepared
from emulators.runs.stepper import without_output
from emulators.simulation.simulation import Simulation
from emulators.trace.recording import Recorded
from emulators.usage_error import UsageError, closest_match

# -- formats of other programs; texts of the program stay texts in each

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


_UNREAD = "not received"


def _unread(data: dict[str, Any]) -> set[int]:
    """Return the places of the events that send a message which is neither received nor lost."""
    sent: dict[int, int] = {}
    for place, (kind, _, _, message, _, _) in enumerate(data["events"]):
        if data["kinds"][kind] in ("send", "duplicate"):
            sent[message] = place
        elif data["kinds"][kind] in ("receive", "lose"):
            sent.pop(message, None)
    return set(sent.values())


def mermaid(data: dict[str, Any]) -> str:
    """Return a sequence diagram for Mermaid, which many wikis and Markdown pages draw."""
    return "\n".join(["sequenceDiagram", *_mermaid(data)]) + "\n"


def _mermaid(data: dict[str, Any]) -> Iterator[str]:
    devices = data["devices"]
    for index in range(devices):
        yield f"    participant d{index} as Device {index}"
    everybody = ",".join(dict.fromkeys(("d0", f"d{devices - 1}")))
    rounds, unread = dict(data["rounds"]), _unread(data)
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
                yield f"    d{sender}--)d{to}: {text} ({_UNREAD})"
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


_LANE, _LEFT, _TOP = 56, 64, 64
_WIDEST, _NARROWEST = 40, 9
_MOST = 2000
"""Of longer runs, the last events are drawn."""
_COLOURS = ("#05498e", "#894d08", "#067658", "#b3417f", "#4d515a", "#493b01", "#06394f", "#683438")
_BAD, _INSIDE, _INK, _SOFT = "#bd2d19", "#7b3fe4", "#1d232b", "#5f6873"
_FONT = "system-ui, 'DejaVu Sans', Verdana, sans-serif"
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\ufffe\uffff\ud800-\udfff]")


def svg(data: dict[str, Any]) -> str:
    """Return the diagram: a lane for each device, an arrow for each message, a column a step."""
    events = data["events"]
    first = max(0, len(events) - _MOST)
    step = max(_NARROWEST, min(_WIDEST, 2400 / max(1, len(events) - first)))
    title = escape(f"{data['title']}: {data['about']}")
    unread = any(place >= first for place in _unread(data))
    room = 100 if unread else 0  # for the arrows of messages that nobody receives
    width = math.ceil(max(_LEFT + (len(events) - first + 1) * step + room, 40 + 10 * len(title)))
    height = _TOP + data["devices"] * _LANE
    size = f'viewBox="0 0 {width} {height}" width="{width}" height="{height}"'
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="{_FONT}" fill="{_INK}">',
        f'<title>{title}</title><rect width="{width}" height="{height}" fill="#ffffff"/>',
        _text(20, 26, title, 'font-size="16" font-weight="700"'),
        *_drawn(data, first, step, width),
    ]
    if unread:
        legend = f"dashed: sent, and {_UNREAD}"
        parts.append(_text(20, height - 6, legend, f'font-size="11" fill="{_SOFT}"'))
    return "\n".join([*parts, "</svg>"]) + "\n"


def _text(x: float, y: float, escaped: str, more: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" {more}>{_CONTROL.sub(" ", escaped)}</text>'


def _lane(device: int) -> float:
    return _TOP + _LANE * (device + 0.4)


def _drawn(data: dict[str, Any], first: int, step: float, width: int) -> Iterator[str]:
    def column(event: int) -> float:
        return _LEFT + (event - first + 0.5) * step

    kinds = data["kinds"]
    for event, number in data["rounds"]:
        if event >= first:
            x = column(event) - step / 2
            yield f'<path d="M{x:.1f} 44V{_lane(data["devices"] - 1) + 20}" stroke="#e1e4e0"/>'
            yield _text(x + 3, 54, str(number), f'font-size="11" fill="{_SOFT}"')
    for device in range(data["devices"]):
        y, fill = _lane(device), _COLOURS[device % len(_COLOURS)]
        yield f'<path d="M{_LEFT - 20} {y}H{width}" stroke="#d3d7d2" stroke-width="2"/>'
        yield _text(20, y + 7, str(device), f'font-size="19" font-weight="700" fill="{fill}"')
    yield from _critical_sections(data, first, column)
    sent: dict[int, int] = {}
    labels, unread = _Labels(), _unread(data)
    for place, (kind, _, device, message, _, _) in enumerate(data["events"]):
        name = kinds[kind]
        if message >= 0 and name in ("send", "duplicate"):
            sent[message] = place
        if message in sent and place >= first and (name in ("receive", "lose") or place in unread):
            end = width - 4 if place in unread else column(place)
            yield from _arrow(data, message, (column(sent[message]), end), name, labels)
        if device >= 0 and place >= first:
            if name == "cut":
                bar = f"M{column(place):.1f} {_lane(device) - 20}v40"
                yield f'<path d="{bar}" stroke="{_INSIDE}" stroke-width="4"/>'
            fill = _BAD if name in ("fail", "crash") else _COLOURS[device % len(_COLOURS)]
            yield f'<circle cx="{column(place):.1f}" cy="{_lane(device)}" r="4" fill="{fill}"/>'
    yield from labels.written


def _critical_sections(data: dict[str, Any], first: int, column: Any) -> Iterator[str]:
    began: dict[int, int] = {}
    kinds, events = data["kinds"], data["events"]
    seen = [(place, event[2], kinds[event[0]]) for place, event in enumerate(events)]
    seen += [(len(events) - 1, device, "leave") for device in range(data["devices"])]
    for place, device, kind in seen:
        if kind == "enter":
            began[device] = place
        elif kind in ("leave", "crash") and device in began and place >= first:
            x = column(max(first, began.pop(device)))
            yield (
                f'<rect x="{x:.1f}" y="{_lane(device) - 9}" width="{column(place) - x:.1f}" '
                f'height="18" rx="9" fill="{_INSIDE}" opacity="0.4"/>'
            )


class _Labels:
    """Texts of messages beside their arrows; one that finds no free place is left out."""

    def __init__(self) -> None:
        self.written: list[str] = []
        self._taken: list[tuple[float, float, float]] = []

    def add(self, text: str, x1: float, y1: float, x2: float, y2: float) -> None:
        """Add a label to an arrow, cut to the arrow's length, unless it covers other labels."""
        most = int(math.hypot(x2 - x1, y2 - y1) / 7)
        if most < 3:
            return
        text = text if len(text) <= most else f"{text[: most - 1]}…"
        half = 3.4 * len(text) + 2
        for part in (0.5, 0.35, 0.65, 0.22, 0.78):
            x, y = x1 + (x2 - x1) * part, y1 + (y2 - y1) * part - 5
            if all(abs(x - a) > half + b or abs(y - c) > 13 for a, b, c in self._taken):
                self._taken.append((x, half, y))
                style = 'font-size="11" text-anchor="middle"'
                halo = f'{style} fill="#fff" stroke="#fff" stroke-width="4" aria-hidden="true"'
                self.written.append(_text(x, y, escape(text), halo))
                self.written.append(_text(x, y, escape(text), style))
                return


_HEADS = {"receive": "M-3 0L-13 -4.5V4.5Z", "lose": "M-5 -5L5 5M-5 5L5 -5"}
_OPEN_HEAD = "M-10 -5L0 0L-10 5"


def _arrow(
    data: dict[str, Any], message: int, ends: tuple[float, float], kind: str, labels: _Labels
) -> Iterator[str]:
    """Return the arrow of a message by the `kind` of its last event; one that is not received is
    dashed, and ends before the lane of its destination.
    """
    sender, to, label = data["messages"][message]
    is_unread = kind not in _HEADS
    if (sender == to and not is_unread) or not 0 <= to < data["devices"]:
        return
    (x1, x2), y1, y2 = ends, _lane(sender), _lane(to)
    if kind == "lose":
        x2, y2 = (x1 + x2) / 2, (y1 + y2) / 2
    elif is_unread:
        x2, y2 = min(x2, x1 + 120), y2 + math.copysign(14, y1 - y2)
    fill = _BAD if kind == "lose" else _COLOURS[sender % len(_COLOURS)]
    turn = math.degrees(math.atan2(y2 - y1, x2 - x1))
    dashes = ' stroke-dasharray="5 4"' if is_unread else ""
    paint = f'fill="{fill}"' if kind == "receive" else f'fill="none" stroke="{fill}"'
    yield f'<path d="M{x1:.1f} {y1}L{x2:.1f} {y2}" stroke="{fill}" stroke-width="1.6"{dashes}/>'
    yield (
        f'<path d="{_HEADS.get(kind, _OPEN_HEAD)}" {paint} stroke-width="2" '
        f'transform="translate({x2:.1f} {y2}) rotate({turn:.1f})"/>'
    )
    labels.add(data["texts"][label], x1, y1, x2, y2)


# -- pages and files

PLAYER = Path(__file__).with_name("player.html")
"""The page without a run, built from `player/`."""


def page(data: dict[str, Any]) -> str:
    """Return the HTML page of a run. Texts of the program stay texts, whatever they contain."""
    title = html.escape(f"{data['title']}: {data['about']}")
    before, _, after = PLAYER.read_text(encoding="utf-8").partition(">DATA<")
    return (
        before.replace("<title>A run</title>", f"<title>{title}</title>")
        + f">{in_html(data)}<"
        + after
    )


def in_html(value: Any) -> str:
    """Return a value as JSON that stays text within a page, even in a script."""
    json = msgspec.json.encode(value).decode()
    for sign, code in (("<", "\\u003c"), (">", "\\u003e"), ("&", "\\u0026")):
        json = json.replace(sign, code)
    return json


FORMATS: dict[str, tuple[str, Callable[[dict[str, Any]], str]]] = {
    ".html": ("a page that plays the run", page),
    ".svg": ("the space-time diagram", svg),
    ".mmd": ("a sequence diagram for Mermaid", mermaid),
    ".log": ("a log for ShiViz", shiviz),
    ".csv": ("a table for spreadsheets", spreadsheet),
}


def check_path(path: Path, *endings: str) -> None:
    """Raise `UsageError` for a file with another ending than these, or without a folder."""
    if path.suffix.lower() not in endings:
        hint = closest_match(path.suffix, endings)
        named = f"did you mean {path.stem}{hint}?" if hint else f"try: {path.stem}.html"
        raise UsageError(f"{path} does not end in {', '.join(endings)}; {named}")
    if not path.parent.is_dir():
        raise UsageError(f"cannot write {path}: there is no folder {path.parent}")


def write(data: dict[str, Any], path: Path) -> str:
    """Write the data of a run in the format of a file; return a warning, or an empty text.

    Raises `OSError`.
    """
    text = FORMATS[path.suffix.lower()][1](data)
    write_whole(path, text.encode())
    if path.suffix.lower() == ".mmd" and len(text) > MERMAID_CHARACTERS:
        return (
            f"{path} has {len(text):,} characters, and Mermaid draws at most "
            f"{MERMAID_CHARACTERS:,}; record a shorter run (--max-messages), or export to .html"
        )
    return left_out(data, path)


def left_out(data: dict[str, Any], path: Path) -> str:
    """Return a warning if the file does not show all events of a run, or an empty text."""
    events = len(data["events"])
    if path.suffix.lower() in (".svg", ".png") and events > _MOST:
        return f"{path} shows {_MOST:,} of {events:,} events, the last ones; .html shows more"
    if events >= MOST_EVENTS:
        return f"{path} has only the first {MOST_EVENTS:,} events of the run"
    return ""


def run_again(config: RunConfig, recorded: Recorded | None = None) -> tuple[dict[str, Any], str]:
    """Repeat a run; return its data, and where the program diverges from its recording."""
    recorder = RunRecorder()
    with (
        without_output(),
        prepared(config, replay=recorded, observers=[recorder], quiet=True) as run,
    ):
        recorder.watch(run.emulator)
        result = run.go()
        return recorder.data(result), result.departure


def recorded_data(
    recording: Path, exercises: Path | None = None, checks: tuple[str, ...] = ()
) -> tuple[dict[str, Any], str]:
    """Return the data of a recorded run, and where the program diverges from the recording."""
    recorded = read_recording(recording, exercises or EXERCISES)
    try:
        config = config_of(recorded.header, exercises or EXERCISES)
        data, divergence = run_again(replace(config, checks=checks), recorded)
        if divergence:
            check_damage(config, recorded)
        return data, divergence
    finally:
        recorded.close()


# -- notebooks

_MOST_IN_NOTEBOOK = 20_000
"""A notebook keeps what it shows."""
_recorders: WeakKeyDictionary[Simulation, RunRecorder] = WeakKeyDictionary()


def record_for_notebook(emulator: Simulation) -> None:
    """Record the run of an emulator, which is about to begin."""
    recorder = _recorders[emulator] = RunRecorder(most=_MOST_IN_NOTEBOOK)
    emulator.observe(recorder)
    recorder.watch(emulator)


def notebook_html(emulator: Simulation) -> str:
    """Return the run of an emulator as HTML for a cell. Nothing in it can reach the notebook."""
    recorder = _recorders.get(emulator)
    if recorder is None:
        return _statistics(emulator)
    name, devices = _name(emulator), len(emulator.ids)
    config = RunConfig(0, name, emulator.name, devices, emulator.seed)
    data = recorder.data(Run(config, emulator, ModuleType(name)).result())
    data["about"] = f"{devices} devices, {emulator.name} network, seed {emulator.seed}"
    style = "width: 100%; height: 640px; border: 0"
    return (
        f'<iframe sandbox="allow-scripts" name="alone" title="The run, step by step" '
        f'style="{style}" srcdoc="{html.escape(page(data))}"></iframe>'
    )


def _name(emulator: Simulation) -> str:
    return type(emulator.devices[0]).__name__ if emulator.devices else "Run"


def _statistics(emulator: Simulation) -> str:
    sent, received = emulator.statistics.sent_by, emulator.statistics.received_by
    rows = "".join(
        f"<tr><td>{index}</td><td>{sent[index]}</td><td>{received[index]}</td></tr>"
        for index in emulator.ids
    )
    lines = html.escape("\n".join(emulator.statistics.lines()))
    head = "<tr><th>device</th><th>sent</th><th>received</th></tr>"
    return f"<b>{html.escape(_name(emulator))}</b><table>{head}{rows}</table><pre>{lines}</pre>"
