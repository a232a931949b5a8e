"""Data of a run for its page: events, messages, states of the devices, lines of the program."""

from __future__ import annotations

import linecache
import re
import sys
from collections import defaultdict, deque
from collections.abc import Iterable
from pathlib import Path
from types import FrameType
from typing import Any

from emulators.check.judgement import GOOD, HOLDS, NOT_OVER, Judgement, exempt_in_words
from emulators.course.catalog import current_course
from emulators.course.declaration import NO_LECTURE
from emulators.course.layout import Layout
from emulators.errors import Failure, legible, safe_str
from emulators.network.topology import circle
from emulators.runs.config import OWN_CLOCKS
from emulators.runs.run import Result
from emulators.runs.stepper import fields, format_value
from emulators.runs.verdict import Verdict, is_stuck, verdict_of
from emulators.simulation.simulation import Simulation
from emulators.trace.console_and_log_files import groups_as_text
from emulators.trace.events import MESSAGE_KINDS, Observer, RawEvent, open_envelope

MOST_EVENTS = 200_000
"""Later events are left out: a page of 100,000 opens within three seconds."""
_MOST_TEXT = 300
_PLAIN = (int, float, str, bool, type(None))
_LEFT_OUT = frozenset({"round", "pick"})
"""Events that are no step of the page; rounds are lines in its diagram."""


class RunRecorder(Observer):
    """Observer that collects what the page of a run shows.

    It is one of the observers of a run; `watch` gets the emulator before the run begins, and `data`
    the result afterwards. What a device's attributes have become belongs to the step before.
    The page begins after `skipped` events of the run, and has the next `most` of them.
    """

    def __init__(self, skipped: int = 0, most: int = MOST_EVENTS) -> None:
        self._skipped, self._room = skipped, most
        self._emulator: Simulation | None = None
        self._events: list[list[int]] = []
        self._messages: list[list[int]] = []
        self._rounds: list[tuple[int, int]] = []
        self._texts: dict[str, int] = {}
        self._kinds: dict[str, int] = {}
        self._copies: defaultdict[int, deque[int]] = defaultdict(deque)
        self._changes: list[tuple[int, int, int, int]] = []
        self._start: list[list[tuple[int, int]]] = []
        self._known: list[dict[str, _Shown]] = []
        self._last: dict[int, int] = {}
        self._file = ""
        self._dropped = 0

    def watch(self, emulator: Simulation) -> None:
        """Take note of the devices before they begin."""
        self._emulator = emulator
        self._file = _file_of(emulator.devices)
        if not self._skipped:
            self._begin()

    def _begin(self) -> None:
        assert self._emulator is not None
        self._known = [{} for _ in self._emulator.ids]
        for index in self._emulator.ids:
            self._compare(index)
        self._start = [[] for _ in self._known]
        for _, index, name, value in self._changes:
            self._start[index].append((name, value))
        self._changes.clear()

    def on_event(self, event: RawEvent) -> None:
        """Add an event to the data of the page, with the changes of its device's attributes."""
        kind, time, device, subject = event
        if self._skipped:
            self._skipped -= 1
            if kind == "round":
                self._rounds = [(0, subject)]
            if not self._skipped:
                self._begin()
            return
        if self._room == 0:
            self._dropped += kind not in _LEFT_OUT
            return
        self._room -= 1
        if kind == "round":
            if self._rounds and self._rounds[-1][0] == len(self._events):
                self._rounds.pop()  # nothing happened in it
            self._rounds.append((len(self._events), subject))
        if kind in _LEFT_OUT:
            return
        message = self._message(kind, subject) if kind in MESSAGE_KINDS else -1
        text = -1 if message >= 0 else self._text(event_text(kind, subject))
        line = self._line()
        index = device if type(device) is int else -1
        if index >= 0:
            self._compare(index)
            self._last[index] = len(self._events)
        if kind == "fail" and index < 0:
            kind = "failure"
        number = self._kinds.setdefault(kind, len(self._kinds))
        self._events.append([number, time, index, message, line, text])

    def _line(self) -> int:
        """Return the line of the program's file at which it stands; 0 outside of that."""
        frame: FrameType | None = sys._getframe(2)
        while frame is not None:
            if frame.f_code.co_filename == self._file:
                return frame.f_lineno
            frame = frame.f_back
        return 0

    def _text(self, text: str) -> int:
        return self._texts.setdefault(shown(text), len(self._texts))

    def _message(self, kind: str, envelope: Any) -> int:
        """Return the number of a message on the page; a duplicate gets a number of its own."""
        serial = envelope[1]
        copies = self._copies[serial]
        if kind in ("send", "duplicate") or not copies:
            to = envelope[3] if type(envelope[3]) is int else -1
            text = self._messages[copies[0]][2] if copies else self._text(message_label(envelope))
            copies.append(len(self._messages))
            self._messages.append([envelope[2], to, text])
            return copies[-1]
        if kind in ("receive", "lose", "undeliverable"):
            return copies.popleft()
        return copies[0]

    # -- states

    def _compare(self, index: int) -> None:
        """Record the changed attributes of a device as the effect of its previous event."""
        port = None if self._emulator is None else self._emulator.ports.get(index)
        if port is None or index >= len(self._known):
            return
        known, step = self._known[index], self._last.get(index, 0)
        for name, value in fields(port.device).items():
            before = known.get(name)
            if before is None:
                before = known[name] = _Shown()
            if before.update(value):
                self._changes.append((step, index, self._text(name), self._text(before.text)))

    # -- the end

    def data(self, result: Result) -> dict[str, Any]:
        """Return the run as JSON values for its page; player/src/run.ts describes them."""
        config, emulator = result.config, result.emulator
        for index in emulator.ids:
            self._compare(index)
        verdict, waits = verdict_of(result), self._waits(result)
        network = emulator.graph
        places = network.places if network is not None and network.places else None
        lecture = current_course().get(config.lecture)
        if places is None and lecture is not None and lecture.picture.places is not None:
            places = Layout(lecture.picture).declared_places(emulator.devices)
        is_script = config.lecture == NO_LECTURE and not config.exercises.is_file()
        title = "" if is_script else f"{config.declaration.title}, "
        kind = OWN_CLOCKS if config.has_own_clocks else f"{config.type} network"
        return {
            "title": config.algorithm,
            "about": f"{title}{config.devices} devices, {kind}, seed {result.seed}",
            "devices": config.devices,
            "places": [(round(x, 4), round(y, 4)) for x, y in places or circle(config.devices)],
            "edges": None if network is None else [tuple(edge) for edge in network.edges],
            "kinds": list(self._kinds),
            "sentences": {kind: SENTENCES[kind] for kind in self._kinds if kind in SENTENCES},
            "events": self._events,
            "messages": self._messages,
            "rounds": self._rounds if config.type == "sync" else [],
            "texts": list(self._texts),
            "state": self._start,
            "changes": self._changes,
            "source": _source(self._file, {event[4] for event in self._events}),
            "properties": self._properties(verdict),
            "liars": sorted(emulator.liars),
            "waits": waits,
            "end": self._end(verdict, waits),
        }

    def _properties(self, verdict: Verdict) -> list[dict[str, Any]]:
        return [
            {
                "name": name,
                "holds": holds,
                "text": shown(text),
                "event": self.place(events) if holds is False else -1,
            }
            for name, holds, text, events in map(light, verdict.judgements)
        ]

    def place(self, guilty: tuple[RawEvent, ...]) -> int:
        """Return the event that completes a violation; the last one, where it has none."""
        if guilty:
            kind, time, device, _ = guilty[-1]
            number = self._kinds.get(kind, -1)
            for place, event in enumerate(self._events):
                if event[0] == number and event[1] == time and event[2] == device:
                    return place
        return len(self._events) - 1

    def _waits(self, result: Result) -> list[tuple[int, int]]:
        kinds = list(self._kinds)
        messages = (
            (kinds[kind], self._messages[message][0], self._messages[message][1])
            for kind, _, _, message, _, _ in self._events
            if message >= 0
        )
        return waits_for(result, messages) if is_stuck(result) else []

    def _end(self, verdict: Verdict, waits: list[tuple[int, int]]) -> dict[str, Any]:
        tone, text, detail = ending(verdict)
        named = [f"{waiter} waits for {other}" for waiter, other in sorted(waits)]
        parts = [
            f"{', '.join(named[:4])}{' …' if named[4:] else ''}",
            shown(detail),
            f"{self._dropped} later events are left out" if self._dropped else "",
        ]
        detail = "; ".join(filter(None, parts))
        return {"good": tone == GOOD, "tone": tone, "text": shown(text), "detail": detail}


def shown(text: str) -> str:
    """Return a text as the page has it: not too long, and without what cannot be seen."""
    return legible(text if len(text) <= _MOST_TEXT else f"{text[: _MOST_TEXT - 1]}…")


class _Shown:
    """An attribute of a device as the page shows it, looked at again only where it may differ."""

    def __init__(self) -> None:
        self.text = ""
        self._value: Any = _Shown  # which nobody has
        self._pause = 0

    def update(self, value: Any) -> bool:
        """Return whether the text of the attribute has changed."""
        kind = type(value)
        if value is self._value and kind in _PLAIN:
            return False
        if self._pause and kind is type(self._value):
            self._pause -= 1
            return False
        is_new, self._value = self._value is _Shown, value
        text = format_value(value, _MOST_TEXT)
        self._pause = max(0, len(text) - 3000) // 30  # what takes long is looked at less often
        before, self.text = self.text, shown(text)
        return is_new or self.text != before


# -- verdicts: the page and the window say the same


def light(judgement: Judgement) -> tuple[str, bool | None, str, tuple[RawEvent, ...]]:
    """Return of a property its name, whether it holds, a text, and the events that violate it."""
    name = judgement.name if ".py" in judgement.name else judgement.name.replace("_", " ")
    if judgement.violation is not None:
        return name, False, judgement.detail, judgement.violation.events
    if judgement.detail == NOT_OVER:
        return name, None, judgement.sentence, ()
    if judgement.outcome != HOLDS:
        return name, None, f"{judgement.outcome}: {judgement.detail}", ()
    of_what = "; ".join(filter(None, [judgement.detail, exempt_in_words(judgement)]))
    return name, True, judgement.sentence + (f" ({of_what})" if of_what else ""), ()


def waits_for(result: Result, messages: Iterable[tuple[str, int, int]]) -> list[tuple[int, int]]:
    """Return the edges of the wait-for graph of the devices at the end of a deadlocked run.

    A device waits for each that has received a message of it and sent nothing back since.
    `messages` are kind of event, sender and destination.
    """
    asked: dict[tuple[int, int], bool] = {}
    for kind, sender, to in messages:
        if kind == "receive":
            asked[sender, to] = True
        elif kind == "send":
            asked.pop((to, sender), None)
    waiting = set(result.emulator.standing)
    return [(a, b) for a, b in asked if a != b and a in waiting and b in waiting]


def ending(verdict: Verdict) -> tuple[str, str, str]:
    """Return the tone of a verdict, its headline, and what stands beside that in small type."""
    return verdict.tone, verdict.headline, "; ".join(verdict.notes)


def _file_of(devices: Iterable[object]) -> str:
    """Return the file in which the class of the devices is written."""
    kinds = (kind for device in devices for kind in type(device).__mro__)
    codes = (getattr(one, "__code__", None) for kind in kinds for one in vars(kind).values())
    return next((code.co_filename for code in codes if code is not None), "")


def _source(file: str, lines: set[int]) -> dict[str, Any]:
    """Return the excerpt of a source file or notebook cell that covers the given line numbers."""
    name = "" if file.startswith("<") or "ipykernel" in file else Path(file).name
    seen = sorted(lines - {0})
    if not seen:
        return {"file": name, "first": 1, "lines": []}
    linecache.checkcache(file)
    text = [line.rstrip("\n") for line in linecache.getlines(file)]
    first = max(1, seen[0] - 6)
    part = text[first - 1 : seen[-1] + 6]
    return {"file": name, "first": first, "lines": list(map(shown, part))}


SENTENCES = {
    "send": "{device} sends {message} to {to}",
    "receive": "{device} gets {message} from {from}",
    "undeliverable": "{message} of {from} is addressed to nobody",
    "lose": "{message} from {from} to {to} is lost",
    "duplicate": "{message} from {from} to {to} is on its way twice",
    "delay": "{message} from {from} to {to} is delayed",
    "corrupt": "{message} from {from} to {to} is changed on its way",
    "ask": "{device} wants to enter the critical section",
    "enter": "{device} enters the critical section",
    "leave": "{device} leaves the critical section",
    "cut": "{device} records its state for snapshot {text}",
    "log": "{device}: {text}",
    "invoke": "{device} asks: {text}",
    "respond": "{device} is answered: {text}",
    "todo": "not implemented yet: {text}",
    "end": "{device} has finished",
    "fail": "{device} fails: {text}",
    "failure": "{text}",
    "crash": "{device} crashes",
    "restart": "{device} starts again",
    "pause": "{device} stands still",
    "resume": "{device} goes on",
    "partition": "the network is cut: {text}",
    "heal": "the network is mended: {text}",
    "swap": "the network is {text} from here on",
}
"""By kind of event. A `{device}` is the one at which it happens; a failure is that of all."""

_MOST = 300
_ROUTE = re.compile(
    r"^(?P<type>[^:]*?)\W*\b\d+\s*(?:->|→|to)\s*\d+\b[\s:,;]*(?P<content>.*)$", re.DOTALL
)

_ONE_FIELD = re.compile(r"^\w+=([^\s,]*)$")


def message_label(envelope: Any) -> str:
    """Return a short label for a message: its text without sender and destination."""
    text = safe_str(open_envelope(envelope))
    route = _ROUTE.match(text)
    if route is not None:
        content, name = route["content"].strip(), route["type"].strip()
        content = _ONE_FIELD.sub(r"\1", content)
        if not content:
            text = name.removesuffix("Message")
        else:
            says = name.endswith("Message") and not content.startswith("(")
            text = content if says else f"{name.removesuffix('Message')} {content}"
    text = text.strip() or envelope[4].__name__
    return text if len(text) <= _MOST else f"{text[: _MOST - 1]}…"


def event_text(kind: str, subject: Any) -> str:
    """Return the detail of an event as text, such as an error or the groups of a partition.

    It fills the placeholder `{text}` in `SENTENCES`.
    """
    if subject is None:
        return ""
    if isinstance(subject, Failure):
        return safe_str(subject.problem)
    if kind in ("partition", "heal"):
        return groups_as_text(subject)
    if kind == "todo":
        return safe_str(subject[0])
    if kind == "invoke":
        name, argument, key = subject
        return safe_str(" ".join(str(part) for part in (name, key, argument) if part is not None))
    return safe_str(subject)


UNREAD = "not received"


def unread_messages(data: dict[str, Any]) -> set[int]:
    """Return the places of the events that send a message which is neither received nor lost."""
    sent: dict[int, int] = {}
    for place, (kind, _, _, message, _, _) in enumerate(data["events"]):
        if data["kinds"][kind] in ("send", "duplicate"):
            sent[message] = place
        elif data["kinds"][kind] in ("receive", "lose"):
            sent.pop(message, None)
    return set(sent.values())
