"""Failure of a run for its picture: what has gone wrong first, at which step, and who is guilty."""

from __future__ import annotations

import os
import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise, zip_longest

from emulators.base import errors
from emulators.base.device_names import Names, list_devices
from emulators.base.phrases import BYZANTINE_LABEL, devices, listed, wait_or_waits
from emulators.events.event_text import shorten
from emulators.events.model import CALL, RawEvent
from emulators.events.value_text import format_value
from emulators.events.wording import WORDINGS, wording_of
from emulators.properties import subjects
from emulators.properties.describe_violations import devices_mentioned_in
from emulators.properties.fault_log import FaultSummary
from emulators.properties.textbook.invariant import IS_FALSE_PREFIX
from emulators.properties.violation import Violation
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import setbacks_of
from emulators.visualization.description import ERROR, Failure, Focus, Sentence
from emulators.visualization.failure.answers import sources_of
from emulators.visualization.failure.focus import Clue, Past, focus_on
from emulators.visualization.failure.waits import Wait, circle_in, waits_of
from emulators.visualization.narration.narrator import Narrator
from emulators.visualization.narration.rows import row_of
from emulators.visualization.sentences import highlight_devices

DEADLOCK = "deadlock"
NO_FAILURE = "no_failure"
"""The name of the property that an exception violates."""
_LOST = "{0.text} from device {0.source} " + WORDINGS["lose"].past
_NUMBERED = re.compile(r"\b\w+ \d+\b")
_MOST_FOLLOWED = 4
"""Guilty devices whose last events are shown, where a failure has no events of its own."""
_MOST_BY_NAME = 3
_MOST_WAITS = 6
_MOST_OF_ERROR = 120


def title_of(name: str) -> str:
    """Return the name of a property as a picture has it: in words, and without its file."""
    return name.rpartition(".py:")[2].replace("_", " ")


class Failures:
    """Describes the ways in which a run has failed so far; its end is the step `last`."""

    def __init__(self, result: Result, narrator: Narrator) -> None:
        self.last = narrator.step_count + 1
        self._result, self._run = result, result.emulator
        self._rows, self._sightings = narrator.rows, narrator.sightings
        self._names = narrator.scene.names

    # -- a violation

    def step_of(self, violation: Violation) -> int:
        """Return the step that completes a violation. What is missing, only the end shows."""
        if violation.at_end:
            return self.last
        if sighting := self._sightings.of_violation(violation):
            return sighting.step
        return max(map(self._step_of_event, violation.events), default=0) or self.last

    def _step_of_event(self, event: RawEvent) -> int:
        found = self._sightings.of_call(event) if event[0] == CALL else row_of(self._rows, event)
        if found is not None:
            return found.step
        until = self._rows_until(event[1])
        return self._rows[until - 1].step if until else 0

    def _rows_until(self, time: int) -> int:
        return bisect_right(self._rows, time, key=lambda row: row.time)

    def of_violation(self, title: str, violation: Violation, step: int) -> Failure:
        """Return the failure of a property. The events that it names are guilty."""
        past, line = self._past(step), violation.reason.partition("\n")[0]
        text = _by_numbers(line, self._names)
        if text.startswith(IS_FALSE_PREFIX) and violation.sentence:
            text = f"“{violation.sentence.removesuffix('.')}”{text.removeprefix('it')}"
        pairs = zip_longest(violation.events, violation.notes[: len(violation.events)])
        guilty = [clue for event, note in pairs if (clue := self._clue(past, event, note))]
        guilty.sort(key=lambda clue: clue.row.row)
        sighting = self._sightings.of_violation(violation)
        if violation.changed is not None and sighting and not guilty:
            last = next(past.before(violation.changed, sighting.rows), None)
            if last is not None and (last.step == step or not last.message):
                guilty = [Clue(last, f"violates {title}")]
            elif lost := past.missed(violation.changed, sighting.rows):  # it acts on a timeout
                guilty = [Clue(lost, WORDINGS["lose"].note)]
        blamed = self._among(_blamed(violation, devices_mentioned_in(text)))
        named = self._among([*blamed, *devices_mentioned_in(text)])
        beside = self._sources(past, guilty) if guilty else self._about(past, violation, blamed)
        if violation.at_end:
            setbacks = setbacks_of(self._result, devices_mentioned_in(line))
            text = self._after(text, setbacks)
            focus = self._focus_on_end(past, setbacks, guilty, beside, named)
        else:
            focus = focus_on(past, guilty, beside, named)
            heard = (self._rows[row] for row in (focus.rows if focus else ()))
            if focus and focus.decisive >= 0 and self._rows[focus.decisive].kind == "lose":
                text += f", after {_LOST.format(self._rows[focus.decisive])}"
            text = self._with_liars(text, (row.source for row in heard if row.kind == "receive"))
        return Failure(title, self._sentence(text), step, blamed, focus, (), f"“{title}” fails")

    def _about(self, past: Past, violation: Violation, blamed: Sequence[int]) -> list[Clue]:
        """Return the messages that a violation is about. The last events of devices are shown only
        if it is about no more than those.
        """
        about = violation.about
        if all(subject.kind == subjects.DEVICE for subject in about):
            return self._last_events(past, blamed)
        kinds = subjects.MESSAGE, subjects.IGNORED
        serials = {subject.path[0] for subject in about if subject.kind in kinds}
        return [Clue(row) for row in past.rows if row.kind == "send" and row.message in serials]

    def _clue(self, past: Past, event: RawEvent, note: str | None = None) -> Clue | None:
        """Return the row of an event; a call has that of an event beside it."""
        kind, time, device, subject = event
        if kind == CALL:
            sighting = self._sightings.of_call(event)
            row = past.near(device, sighting.rows if sighting else self._rows_until(time), time)
            note = note or f"{subject[0]} {format_value(subject[1], exact=True)}"
        else:
            row = row_of(past.rows, event)
        return None if row is None else Clue(row, shorten(note or wording_of(kind).note))

    def _sources(self, past: Past, guilty: Iterable[Clue]) -> list[Clue]:
        """Return the calls of the guilty operations with a result, and from whom that has come."""
        clues = []
        for answer in (row for row, _ in guilty if row.kind == "respond" and row.text):
            calls = (row for row in past.before(answer.device, answer.row) if row.kind == "invoke")
            if (call := next(calls, None)) and (sources := sources_of(past, call, answer)):
                clues.append(Clue(call, f"from {_together(sorted(sources), self._names)}"))
        return clues

    # -- an error

    def step_of_error(self, error: errors.Failure) -> int:
        """Return the step at which a device, or the run, has failed first."""
        sighting = self._sightings.errors.get(error.device)
        return self.last if sighting is None else sighting.step

    def of_error(self, error: errors.Failure, step: int) -> Failure:
        """Return the failure of a device that has raised an exception, or of the whole run."""
        past, place = self._past(step), error.place
        row = next((row for row in past.lanes[error.device] if row.kind == "fail"), None)
        who = "the run" if error.device is None else f"device {error.device}"
        where = f" in line {place.line} of {os.path.basename(place.file)}" if place else ""
        problem = " ".join(error.problem.split())
        problem = problem if len(problem) <= _MOST_OF_ERROR else f"{problem[:_MOST_OF_ERROR]}…"
        blamed = self._among([error.device])
        guilty = [Clue(row, WORDINGS["fail"].note)] if row else []
        focus = focus_on(past, guilty) if blamed and row else None
        focus = focus or focus_on(past, [], self._last_events(past, blamed))
        sentence = self._sentence(f"{who} fails{where}: {problem}")
        return Failure(ERROR, sentence, step, blamed, focus)

    # -- a deadlock

    def of_deadlock(self) -> Failure:
        """Return the failure of devices that wait for ever."""
        past, unanswered = self._past(self.last), waits_of(self._run, self._rows)
        waiting = self._among(unanswered or self._run.standing)
        waits = [(device, other) for device in unanswered for other in unanswered[device]]
        setbacks = setbacks_of(self._result, self._run.standing)
        are_all = len(waiting) == past.devices > 2
        who = f"all {len(waiting)} devices" if are_all else devices(waiting) if waiting else "all"
        text = f"{who} {wait_or_waits(waiting)} forever"
        chief = [*_hit(waits, setbacks)] if setbacks else circle_in(unanswered)
        blamed = self._among(device for device, _ in chief) or waiting
        if chief and not setbacks:
            whom = "the other" if len(chief) == 2 else "the next, in a cycle"
            text = f"devices {listed(device for device, _ in chief)} each wait for {whom}"
        elif not setbacks:
            text += ", and no message can arrive"
        followed = blamed[:_MOST_FOLLOWED]
        asked = [clue for device in followed for clue in _requests(past, device, chief or waits)]
        guilty = [clue for clue in asked if clue.row.kind == "ask"]
        last = [clue for device in followed for clue in _last_answer(past, device)]
        if not guilty:
            last = self._last_events(past, followed, "waits from here on")
        elif setbacks:
            last = []
        focus = self._focus_on_end(past, setbacks, guilty, [*asked, *last])
        waits = waits if len(waits) <= _MOST_WAITS else (chief or waits)[:_MOST_WAITS]
        sentence = self._sentence(self._after(text, setbacks))
        return Failure(DEADLOCK, sentence, self.last, blamed, focus, tuple(waits))

    # -- for all of them

    def _past(self, step: int) -> Past:
        return Past(self._rows, step, len(self._run.ids))

    def _among(self, indices: Iterable[object]) -> tuple[int, ...]:
        """Return those of some values that are devices of the run, in their order."""
        named = set(indices)
        return tuple(index for index in self._run.ids if index in named)

    def _last_events(self, past: Past, indices: Sequence[int], note: str = "") -> list[Clue]:
        """Return the last events of a few devices; by default of those that have acted last."""
        lanes = [lane for device, lane in past.lanes.items() if lane and device is not None]
        rows = [lane[-1] for lane in lanes if not indices or lane[-1].device in indices]
        rows.sort(key=lambda row: -row.row)
        return [
            Clue(row, WORDINGS["end"].note if row.kind == "end" else note)
            for row in rows[:_MOST_FOLLOWED]
        ]

    def _focus_on_end(
        self,
        past: Past,
        setbacks: Sequence[FaultSummary],
        guilty: list[Clue],
        beside: list[Clue],
        named: Sequence[int] = (),
    ) -> Focus | None:
        """Return the focus on something that is missing, with what has happened to the run."""
        events = [event for setback in setbacks for event in setback.events[:_MOST_FOLLOWED]]
        hit = [clue for event in events if (clue := self._clue(past, event))]
        return focus_on(past, [*guilty, *hit], beside, named, is_missing=True)

    def _after(self, text: str, setbacks: Sequence[FaultSummary]) -> str:
        """Return what is missing at the end, with the losses, crashes and liars of the run."""
        if setbacks:
            text += f", after {' and '.join(setback.text for setback in setbacks)}"
        return self._with_liars(text, self._run.liars)

    def _with_liars(self, text: str, senders: Iterable[int | None]) -> str:
        liars = self._run.liars.intersection(senders).difference(devices_mentioned_in(text))
        return f"{text}, with {devices(liars)} {BYZANTINE_LABEL} in the run" if liars else text

    def _sentence(self, text: str) -> Sentence:
        return highlight_devices(shorten(text), self._names)


def _blamed(violation: Violation, named: Iterable[int]) -> set[int | None]:
    """Return the guilty devices: those that are `named`, as far as the events are theirs, too."""
    acting = {event[2] for event in violation.events}
    said = {*named, violation.changed} - {None}
    return (said if violation.at_end else said & acting) or said or acting


def _hit(waits: Iterable[Wait], setbacks: Iterable[FaultSummary]) -> Iterator[Wait]:
    """Return who waits for a device that has crashed, or over a channel that has lost a message."""
    events = [event for setback in setbacks for event in setback.events]
    crashed = {event[2] for event in events if event[0] == "crash"}
    channels = [{event[2], event[3][2]} for event in events if event[0] == "lose"]
    return (pair for pair in waits if pair[1] in crashed or set(pair) in channels)


def _requests(past: Past, device: int, waits: Iterable[Wait]) -> list[Clue]:
    """Return where a device has last asked for the critical section, and its open requests."""
    others = [other for waiter, other in waits if waiter == device]
    sends: dict[int | None, Clue] = {}
    for row in past.before(device, len(past.rows)):
        if row.kind == "ask":
            note = f"waits for {listed(others)}" if 0 < len(others) <= _MOST_BY_NAME else "waits"
            return [Clue(row, note), *sends.values()]
        if row.kind == "enter":
            break
        if row.kind == "send" and row.destination in others:
            sends[row.destination] = Clue(row)
    return []


def _last_answer(past: Past, device: int) -> list[Clue]:
    """Return the last message that a device has sent on a receipt: its vote, if it has one."""
    for row, earlier in pairwise(past.before(device, len(past.rows))):
        if (row.kind, earlier.kind) == ("send", "receive"):
            whom = "itself" if row.destination == device else row.destination
            return [Clue(row, f"last reply: to {whom}")]
    return []


def _together(indices: Sequence[int], names: Names) -> str:
    """Return some devices in a few words; those of one kind as in ``nodes 4 and 5``."""
    return f"{len(indices)} devices" if len(indices) > _MOST_WAITS else list_devices(indices, names)


def _by_numbers(text: str, names: Names) -> str:
    """Return a text in which a device with a name such as ``client 1`` is called by its index."""
    indices = {
        name.removesuffix(f" {BYZANTINE_LABEL}").lower(): index for index, name in names.items()
    }
    return _NUMBERED.sub(
        lambda found: f"device {indices[found[0]]}" if found[0] in indices else found[0], text
    )
