"""Describes a violation, an error or a deadlock as a `Failure`.

That takes its step, one sentence, the devices to blame, and the events for its diagram.
"""

from __future__ import annotations

import os
import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Sequence

from emulators.engine.events.event_text import shorten
from emulators.engine.events.model import CALL, RawEvent
from emulators.engine.events.value_text import format_value
from emulators.engine.events.wording import WORDINGS, wording_of
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.execution.properties.describe_violations import devices_mentioned_in
from emulators.execution.properties.fault_log import FaultSummary
from emulators.execution.properties.textbook.invariant import IS_FALSE_PREFIX
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.prepared_run import Result
from emulators.execution.runs.verdict import setbacks_of
from emulators.support.base import errors
from emulators.support.base.device_names import Names
from emulators.support.base.phrases import BYZANTINE_LABEL, devices, listed, wait_or_waits
from emulators.views.visualization.description import ERROR, NO_ROW, Failure, Focus, Sentence
from emulators.views.visualization.failure.focus import Clue, build_focus, find_last_events
from emulators.views.visualization.failure.past_events import PastEvents
from emulators.views.visualization.failure.waits import RequestLog, Wait, select_waits_hit_by
from emulators.views.visualization.narration.narrator import Narrator
from emulators.views.visualization.narration.rows import find_event_row
from emulators.views.visualization.partitions import parse_split
from emulators.views.visualization.sentences import highlight_devices

DEADLOCK = "deadlock"
NO_FAILURE = "no_failure"
"""The name of the property that an exception violates."""

_NUMBERED_NAME = re.compile(r"\b\w+ \d+\b")
_MAX_EVENTS_PER_FAULT = 4
_MAX_SHOWN_WAITS = 12
_MAX_ERROR_LENGTH = 120
_MAX_HEADLINE_LENGTH = 110
"""About this many characters of a failure fit into two lines in a lecture hall."""


def format_property_title(name: str) -> str:
    """Turn the name of a property, such as ``checks.py:one_leader``, into "one leader"."""
    _, _, bare_name = name.rpartition(".py:")
    return bare_name.replace("_", " ")


class FailureDescriber:
    """Describes the ways in which a run has failed so far."""

    def __init__(self, result: Result, narrator: Narrator) -> None:
        self.end_step = narrator.step_count + 1
        """The number of the step that stands for the end of the run."""
        self._result = result
        self._run = result.emulator
        self._rows = narrator.rows
        self._step_observer = narrator.step_observer
        self._names = narrator.scene.names

    # -- a violation

    def find_violation_step(self, violation: Violation) -> int:
        """Return the step that completes a violation. If something never happens, it is the end."""
        if violation.at_end:
            return self.end_step
        position = self._step_observer.find_violation(violation)
        if position is not None:
            return position.step
        last_step = max((self._find_event_step(event) for event in violation.events), default=0)
        return last_step if last_step > 0 else self.end_step

    def _find_event_step(self, event: RawEvent) -> int:
        """Return the step of an event, or else the last step that had begun by its time."""
        kind, time, _, _ = event
        if kind == CALL:
            if position := self._step_observer.find_call(event):
                return position.step
        elif row := find_event_row(self._rows, event):
            return row.step
        row_count = self._count_rows_until(time)
        return self._rows[row_count - 1].step if row_count > 0 else 0

    def _count_rows_until(self, time: int) -> int:
        return bisect_right(self._rows, time, key=lambda row: row.time)

    def describe_violation(self, title: str, violation: Violation, step: int) -> Failure:
        """Describe the violation, at a step, of the property with this title."""
        past = self._index_events(step)
        reason, _, _ = violation.reason.partition("\n")
        text = _word_reason(reason, violation, self._names)
        mentioned_devices = devices_mentioned_in(text)
        blamed_devices = self._select_devices(_choose_blamed(violation, mentioned_devices))
        named_devices = self._select_devices([*blamed_devices, *mentioned_devices])

        # The diagram blames the offending events, and shows the context without blame.
        offending = self._find_offending_events(past, violation)
        if not offending and (clue := self._find_cause_of_change(past, violation, step)):
            offending = [clue]
        context = [] if offending else find_last_events(past, blamed_devices)

        # A violation at the end means that something never happened, which a fault may explain.
        if violation.at_end:
            faults = setbacks_of(self._result, devices_mentioned_in(reason))
            offending += self._find_fault_events(past, faults)
            if past.has_user_fault:  # The last events may come hundreds of rounds after the fault.
                context = []
            focus = build_focus(past, offending, context, named_devices, is_missing=True)
            text = self._append_faults(text, past, faults)
        else:
            focus = build_focus(past, offending, context, named_devices)
            if focus is not None:
                text = self._append_faults(text, past, self._find_decisive_loss(focus))
        sentence = self._make_sentence(text)
        return Failure(
            title,
            sentence,
            step,
            blamed_devices,
            focus,
            follows_user_fault=past.has_user_fault,
        )

    def _find_offending_events(self, past: PastEvents, violation: Violation) -> list[Clue]:
        """Return the events that a violation names, in the order of the run, with its notes."""
        clues = []
        for index, event in enumerate(violation.events):
            note = violation.notes[index] if index < len(violation.notes) else ""
            clue = self._make_clue(past, event, note)
            if clue is not None:
                clues.append(clue)
        return sorted(clues, key=lambda clue: clue.row.row)

    def _find_cause_of_change(
        self, past: PastEvents, violation: Violation, step: int
    ) -> Clue | None:
        """If a change in a device's attributes has violated a property, return the event for it."""
        device = violation.changed
        position = self._step_observer.find_violation(violation)
        if device is None or position is None:
            return None
        last_event = next(past.iter_before(device, position.row_count), None)
        if last_event is not None and (last_event.step == step or not last_event.message):
            return Clue(last_event, "goes wrong here", is_stand_in=True)
        # The device has acted on a timeout, perhaps because a message never came.
        loss = past.find_missed_message(device, position.row_count)
        return None if loss is None else Clue(loss, WORDINGS["lose"].note)

    def _find_decisive_loss(self, focus: Focus) -> list[FaultSummary]:
        if focus.decisive == NO_ROW or self._rows[focus.decisive].kind != "lose":
            return []
        loss = self._rows[focus.decisive]
        return [FaultSummary(f"{loss.text} from device {loss.source} {WORDINGS['lose'].past}", ())]

    # -- an error

    def find_error_step(self, error: errors.Failure) -> int:
        """Return the step at which the device of an error, or the run itself, has first failed."""
        position = self._step_observer.first_errors.get(error.device)
        return self.end_step if position is None else position.step

    def describe_error(self, error: errors.Failure, step: int) -> Failure:
        """Describe an exception in a device, or an error of the whole run, at a step."""
        past = self._index_events(step)
        blamed_devices = self._select_devices([error.device])
        fail_event = next((row for row in past.lanes[error.device] if row.kind == "fail"), None)
        if blamed_devices and fail_event is not None:
            focus = build_focus(past, guilty=[Clue(fail_event, WORDINGS["fail"].note)])
        else:
            focus = build_focus(past, guilty=[], beside=find_last_events(past, blamed_devices))
        sentence = self._make_sentence(_word_error(error))
        return Failure(
            ERROR, sentence, step, blamed_devices, focus, follows_user_fault=past.has_user_fault
        )

    # -- a deadlock

    def describe_deadlock(self) -> Failure:
        """Describe the end of a run in which devices wait forever."""
        past = self._index_events(self.end_step)
        pending = self._run.critical_section.requests
        requests = RequestLog(pending.waiting_devices if pending else (), self._rows)
        waiting_devices = self._select_devices(requests.waiting_devices or self._run.standing)
        faults = setbacks_of(self._result, self._run.standing)
        cycle = [] if faults else requests.find_cycle()

        # The picture marks exactly the devices that the sentence names.
        if cycle:
            waits = [wait for wait, _ in cycle]
            blamed_devices = self._select_devices(device for device, _ in waits)
            context = []
            blocker = "the other" if len(waits) == 2 else "the next, in a cycle"
            text = f"devices {listed(device for device, _ in waits)} each wait for {blocker}"
        else:
            waits = requests.list_waits()
            blamed_devices = waiting_devices
            hit_waits = select_waits_hit_by(faults, waits)
            hit_devices = self._select_devices(device for device, _ in hit_waits)
            context = find_last_events(past, hit_devices or waiting_devices, "waits")
            waits = _limit_waits(waits, hit_devices)
            text = _word_waiting(waiting_devices, past.device_count)
            if not faults:
                text += ", and no message can arrive"
        sentence = self._make_sentence(self._append_faults(text, past, faults))

        offending = [Clue(event) for _, event in cycle] + self._find_fault_events(past, faults)
        focus = build_focus(past, offending, context, is_missing=True)
        return Failure(
            DEADLOCK,
            sentence,
            self.end_step,
            blamed_devices,
            focus,
            tuple(waits),
            follows_user_fault=past.has_user_fault,
        )

    # -- for all of them

    def _index_events(self, last_step: int) -> PastEvents:
        return PastEvents(self._rows, last_step, len(self._run.ids))

    def _select_devices(self, values: Iterable[object]) -> tuple[int, ...]:
        """Return those of some values that are indices of the run's devices, in the run's order."""
        candidates = set(values)
        return tuple(index for index in self._run.ids if index in candidates)

    def _make_clue(self, past: PastEvents, event: RawEvent, note: str = "") -> Clue | None:
        """Pair the row of an event with a note for the diagram. Return None if it has no row.

        An empty `note` is replaced by the usual wording for the event. A call of a method has no
        row, so it borrows the row of a neighboring event.
        """
        kind, time, device, subject = event
        if kind == CALL:
            position = self._step_observer.find_call(event)
            row_count = self._count_rows_until(time) if position is None else position.row_count
            row = past.find_nearest(device, row_count, time)
            if not note:
                method_name, value = subject
                note = f"{method_name} {format_value(value, exact=True)}"
        else:
            row = find_event_row(past.rows, event)
        if row is None:
            return None
        return Clue(row, shorten(note or wording_of(kind).note), is_stand_in=kind == CALL)

    def _find_fault_events(self, past: PastEvents, faults: Iterable[FaultSummary]) -> list[Clue]:
        """Return the faults to blame. What the user has done has a label, and needs no note."""
        if past.has_only_user_faults:
            return [Clue(fault) for fault in past.user_faults if fault.kind == "lose"]
        clues = []
        for fault in faults:
            for event in fault.events[:_MAX_EVENTS_PER_FAULT]:
                clue = self._make_clue(past, event)
                if clue is not None:
                    clues.append(clue)
        return clues

    def _append_faults(self, text: str, past: PastEvents, faults: Sequence[FaultSummary]) -> str:
        """Add to a text the faults of the user or else the given ones, and Byzantine devices."""
        if past.has_only_user_faults:
            text += _word_user_faults(past, room=_MAX_HEADLINE_LENGTH - len(text))
        elif faults:
            text += f", after {' and '.join(fault.text for fault in faults)}"
        unmentioned_devices = self._run.liars.difference(devices_mentioned_in(text))
        if not unmentioned_devices:
            return text
        return f"{text}, with {devices(unmentioned_devices)} {BYZANTINE_LABEL} in the run"

    def _make_sentence(self, text: str) -> Sentence:
        return highlight_devices(shorten(text), self._names)


def _choose_blamed(violation: Violation, mentioned_devices: Iterable[int]) -> set[int | None]:
    """Return the devices to blame for a violation, given those that its text mentions.

    The suspects are the mentioned devices, and the device whose attribute has changed. For a
    violation during the run, suspects that take part in its events are blamed alone, if there are
    any. If there is no suspect at all, the devices of the events are blamed.
    """
    involved_devices: set[int | None] = {device for _, _, device, _ in violation.events}
    suspects: set[int | None] = set(mentioned_devices)
    if violation.changed is not None:
        suspects.add(violation.changed)
    if not violation.at_end and suspects & involved_devices:
        return suspects & involved_devices
    return suspects or involved_devices


def _limit_waits(waits: Sequence[Wait], first_devices: Sequence[int]) -> list[Wait]:
    """Return the waits of as many devices as fit. A part of one device's waits would mislead."""
    shown_waits: list[Wait] = []
    for waiter in dict.fromkeys([*first_devices, *(device for device, _ in waits)]):
        own_waits = [(device, other) for device, other in waits if device == waiter]
        if shown_waits and len(shown_waits) + len(own_waits) > _MAX_SHOWN_WAITS:
            break
        shown_waits += own_waits
    return sorted(shown_waits)


def _word_reason(reason: str, violation: Violation, names: Names) -> str:
    text = _replace_names_with_indices(reason, names)
    if text.startswith(IS_FALSE_PREFIX) and violation.sentence:
        # In "it is false …", quote the invariant in place of "it".
        return f"“{violation.sentence.removesuffix('.')}”{text.removeprefix('it')}"
    return text


def _replace_names_with_indices(text: str, names: Names) -> str:
    """Replace each device name such as "client 1" with "device 4", which later steps recognize."""
    index_by_name = {}
    for index, name in names.items():
        plain_name = name.removesuffix(f" {BYZANTINE_LABEL}").lower()
        index_by_name[plain_name] = index

    def replace_name(match: re.Match[str]) -> str:
        phrase = match.group()
        return f"device {index_by_name[phrase]}" if phrase in index_by_name else phrase

    return _NUMBERED_NAME.sub(replace_name, text)


def _word_user_faults(past: PastEvents, room: int) -> str:
    """Return a suffix such as ", after device 2 crashed", or " (after a partition)".

    A single fault is named if that takes at most `room` characters. Otherwise they are counted.
    """
    first, *others = past.user_faults
    first_kind = FAULT_BY_EVENT[first.kind]
    predicate = wording_of(first.kind).past
    if not others and predicate:
        subject = f"device {first.device}"
        if first.message:
            subject = f"{first.text} from device {first.source} to device {first.destination}"
        phrase = f", after {subject} {predicate}"
        if len(phrase) <= room:
            return phrase

    counts: Counter[tuple[str, str]] = Counter()
    for fault in past.user_faults:
        kind = FAULT_BY_EVENT[fault.kind]
        if fault.kind == "partition" and list(map(len, parse_split(fault.text))) == [1, 1]:
            counts["a cut link", "cut links"] += 1
        elif fault.kind == "delay":  # It may never arrive, so it is not called late.
            adjective = "held" if fault.action else "delayed"
            counts[f"a {adjective} message", f"{adjective} messages"] += 1
        elif fault.kind == kind.events[0]:  # The other event is the repair.
            counts[kind.singular, kind.plural] += 1
    phrases = [
        singular if count == 1 else f"{count} {plural}"
        for (singular, plural), count in counts.items()
    ]
    if len(others) == 1 and (first.kind, others[0].kind) == first_kind.events:
        # The diagram may not reach as far as the repair.
        return f" (after {listed(phrases)} that ended at step {others[0].step})"
    return f" (after {listed(phrases)})"


def _word_error(error: errors.Failure) -> str:
    """Return a text such as "device 1 fails in line 7 of program.py: KeyError: 3"."""
    subject = "the run" if error.device is None else f"device {error.device}"
    location = ""
    if error.place:
        location = f" in line {error.place.line} of {os.path.basename(error.place.file)}"
    problem = " ".join(error.problem.split())
    if len(problem) > _MAX_ERROR_LENGTH:
        problem = f"{problem[:_MAX_ERROR_LENGTH]}…"
    return f"{subject} fails{location}: {problem}"


def _word_waiting(waiting_devices: Sequence[int], device_count: int) -> str:
    """Return a text such as "devices 0 and 2 wait forever"."""
    if not waiting_devices:
        subject = "all"
    elif len(waiting_devices) == device_count and device_count > 2:
        subject = f"all {device_count} devices"
    else:
        subject = devices(waiting_devices)
    return f"{subject} {wait_or_waits(waiting_devices)} forever"
