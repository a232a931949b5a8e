"""Divides a run into turns, asks the lecture for their key moments, and adds those to the steps.

A turn is all that one device does between two waits. The key moments of faults, which every lecture
has, come from `fault_moments`.

The tracker sees every turn of the run, including those that a jump passes without describing them,
and it does not use the tracer. That is why a key moment does not depend on how a step was reached.
"""

from __future__ import annotations

import contextlib
import sys
from bisect import bisect_right, insort
from collections import Counter
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any, NamedTuple, TypeVar

from msgspec.structs import replace

from emulators.engine.events.event_text import shorten
from emulators.engine.events.model import FAULT_NOTICE, Event, RawEvent, as_event, is_caused_by_user
from emulators.engine.inspection.read_only import beside_run
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.course.key_moments import KeyMoments, Turn
from emulators.execution.course.layout import LectureLayout
from emulators.support.base.errors import Unresponsive
from emulators.views.visualization.description import (
    NO_ROW,
    EventRow,
    KeyMoment,
    Part,
    Sentence,
    Step,
)
from emulators.views.visualization.narration.event_sentences import join_sentences
from emulators.views.visualization.narration.fault_moments import FaultMoment, FaultTracker, Rank
from emulators.views.visualization.narration.guarded_calls import StudentCallGuard
from emulators.views.visualization.narration.headline import (
    ACTION_KINDS,
    SENDER_NOTE,
    compose_fault_aside,
    compose_key_moment_aside,
    join_notes,
    mark_as_earlier,
    replace_earlier_note,
    split_notes,
)
from emulators.views.visualization.narration.receive_batch import MAX_BATCH_STEPS
from emulators.views.visualization.sentences import (
    build_event_sentence,
    collect_device_names,
    highlight_devices,
)

_Result = TypeVar("_Result")

_NEW_SITUATION_KINDS = frozenset({"request", "crash", "restart", "partition", "heal"})
"""After these events, a class wants to hear again about a topic that it has had enough of."""
_FULL_STOP = Part(". ")


class _Moment(NamedTuple):
    """A sentence of the lecture, and the steps of the turn that it is about."""

    text: str
    event: Event
    turn: range
    follows_action: bool
    """Whether the user has acted in its step, and it is about that action or what comes after."""


class _OpenTurn:
    """The events of a turn that has not ended yet, and the step of each."""

    def __init__(self) -> None:
        self.events: list[Event] = []
        self.steps: list[int] = []
        self.is_suspended = False
        """Whether the device was stopped in the middle of the turn, and will go on with it."""

    def find_index(self, event: Event) -> int:
        """Return the index of one of the turn's events."""
        # Two events can be equal, such as two lines of a log, so identity decides.
        for index, turn_event in enumerate(self.events):
            if turn_event is event:
                return index
        raise ValueError("a key moment must be at one of turn.events")


class KeyMomentTracker:
    """Finds the key moments of one run. Call `watch` before the first event."""

    def __init__(
        self,
        layout: LectureLayout,
        student_calls: StudentCallGuard,
        rows: Sequence[EventRow],
        has_violation_at: Callable[[int], bool],
    ) -> None:
        self._lecture_steps: list[int] = []
        """The steps at which the lecture has a key moment so far, in ascending order."""
        self._faults = FaultTracker()
        self._rows = rows
        self._layout = layout
        self._has_violation_at = has_violation_at
        self._student_calls = student_calls
        self._finder: KeyMoments | None = None
        self._open_turns: dict[int, _OpenTurn] = {}  # by device, the oldest first
        self._state_by_device: dict[int, Any] = {}
        """What the lecture has read from each device at the end of its last turn."""
        self._crashed_devices: frozenset[int] = frozenset()
        self._moment_by_step: dict[int, _Moment] = {}
        """The lecture's sentences, including the repeats that are no key moments."""
        self._count_by_topic: Counter[str] = Counter()
        self._requests_in_a_row = 0
        self._new_situation_steps: list[int] = []
        """The steps with an event that may make an earlier key moment false, in ascending order."""
        self._action_by_step: dict[int, Event] = {}
        """The latest action that the user has added to each step."""

    def watch(self, run: Simulation, asks_lecture: bool) -> None:
        """Begin to follow a run whose devices are constructed."""
        self._run = run
        create_finder = self._layout.picture.key_moments
        if asks_lecture and create_finder is not None:
            self._finder = self._call_lecture(partial(self._start_finder, create_finder))

    def _start_finder(self, create_finder: Callable[[], KeyMoments]) -> KeyMoments:
        finder = create_finder()
        for index, port in self._run.ports.items():
            self._state_by_device[index] = finder.read(port.device)
        return finder

    @property
    def first_open_step(self) -> int:
        """The first step that may still turn out to be a key moment, or else `sys.maxsize`."""
        if not self._open_turns:
            return sys.maxsize
        oldest_turn = next(iter(self._open_turns.values()))
        return oldest_turn.steps[0]

    @property
    def is_empty(self) -> bool:
        """Whether the run has had no key moment so far."""
        return not self._lecture_steps and not self._faults.steps

    def find_next_step(self, step: int) -> int | None:
        """Return the first key moment so far that comes after a step, or None."""
        candidates = []
        for steps in (self._lecture_steps, self._faults.steps):
            index = bisect_right(steps, step)
            if index < len(steps):
                candidates.append(steps[index])
        return min(candidates, default=None)

    def has_open_turn(self, device: int) -> bool:
        """Return whether a device has had an event since its last turn ended."""
        return device in self._open_turns

    def note_event(self, raw_event: RawEvent, row: EventRow | None, step: int) -> None:
        """Add an event of a step to the turn of its device. Its `row` is None if it has none."""
        kind, _, device, _ = raw_event
        is_user_acting = self._run.is_user_acting
        by_user = is_caused_by_user(raw_event, is_user_acting)
        if kind in _NEW_SITUATION_KINDS or is_user_acting:
            self._reopen_topics(is_request=kind == "request")
        self._faults.note_event(raw_event, row, step, by_user)
        is_action = by_user and kind in ACTION_KINDS
        if is_action or kind in _NEW_SITUATION_KINDS:
            self._new_situation_steps.append(step)
        if kind == "idle":  # A device that was paused in the middle of its turn may never go on.
            self.end_all_turns()
        if self._finder is None and not is_action:
            return
        event = as_event(raw_event)
        if is_action:
            if kind == "crash" and device in self._open_turns:
                self._end_turn(device)  # A restart would replace the device that has worked.
            self._action_by_step[step] = event
            self._retract_follows_action(step)
        if self._finder is None or type(device) is not int:
            return
        if step - self.first_open_step > MAX_BATCH_STEPS:  # A device may never wait.
            self.end_all_turns()

        if device not in self._open_turns:
            self._open_turns[device] = _OpenTurn()
        turn = self._open_turns[device]
        turn.events.append(event)
        turn.steps.append(step)
        if kind == "crash":
            self._crashed_devices |= {device}
            turn.is_suspended = False
        elif kind == "restart":
            self._crashed_devices -= {device}
            # What the device has forgotten must not count as the effect of its next messages.
            self._end_turn(device)

    def note_notice(self, notice: RawEvent, row: EventRow | None, step: int) -> None:
        """Add a `FAULT_NOTICE` to a step. `row` is one of its message, if that has any."""
        _, _, _, (kind, _) = notice
        if kind == "hold":
            self._faults.note_hold(notice, row, step)
        elif kind == "release":
            self._faults.note_release(notice, row, step, self._run.is_user_acting)
        else:
            self._faults.note_lie(notice, step)
        fault = self._faults.moments.get(step)
        if fault is not None and fault.event is notice and fault.rank == Rank.ACTION:
            self._action_by_step[step] = as_event(notice)
            self._retract_follows_action(step)

    def _retract_follows_action(self, step: int) -> None:
        """Note that a new action comes after whatever the lecture has said about a step."""
        if moment := self._moment_by_step.get(step):
            self._moment_by_step[step] = moment._replace(follows_action=False)

    def _reopen_topics(self, is_request: bool) -> None:
        self._faults.reopen_topics()
        if self._count_by_topic:
            self._count_by_topic.clear()
            self._requests_in_a_row = 0
        if is_request:
            self._requests_in_a_row += 1

    def set_suspended(self, device: int, is_suspended: bool) -> None:
        """Note whether a device with an open turn has stopped in the middle of it."""
        self._open_turns[device].is_suspended = is_suspended

    def end_finished_turns(self) -> None:
        """End the turns of all devices that are not suspended in the middle of one."""
        for device, turn in list(self._open_turns.items()):
            if not turn.is_suspended:
                self._end_turn(device)

    def end_all_turns(self) -> None:
        """End all turns, because the run is over or waits for the user."""
        for device in list(self._open_turns):
            self._end_turn(device)

    def _end_turn(self, device: int) -> None:
        turn = self._open_turns.pop(device)
        self._call_lecture(partial(self._record_key_moments, device, turn))

    def _record_key_moments(self, index: int, turn: _OpenTurn) -> None:
        assert self._finder is not None
        device = self._run.ports[index].device
        before = self._state_by_device[index]
        after = self._finder.read(device)
        self._state_by_device[index] = after
        finished_turn = Turn(
            device, turn.events, before, after, self._run.devices, self._crashed_devices
        )
        limit = max(self._finder.max_per_topic, self._requests_in_a_row)
        for event, text, *topics in self._finder.describe(finished_turn):
            event_index = turn.find_index(event)
            step = turn.steps[event_index]
            steps = range(turn.steps[0], turn.steps[-1] + 1)
            action = self._action_by_step.get(step)
            follows_action = any(earlier is action for earlier in turn.events[: event_index + 1])
            self._moment_by_step[step] = _Moment(shorten(text), event, steps, follows_action)
            self._count_by_topic.update(topics)
            is_repeat = any(self._count_by_topic[topic] > limit for topic in topics)
            if not is_repeat and _find_latest(self._lecture_steps, step) != step:
                insort(self._lecture_steps, step)

    def find_latest_step(self, step: int) -> int | None:
        """Return the last key moment up to a step, or None."""
        candidates = (
            _find_latest(self._lecture_steps, step),
            _find_latest(self._faults.steps, step),
        )
        return max((number for number in candidates if number is not None), default=None)

    def _call_lecture(self, call: Callable[[], _Result]) -> _Result | None:
        """Call code of the lecture, which may call a student's. Return None if it fails."""
        call_or_warn = partial(self._layout.call_or_warn, "key_moments", call)
        with contextlib.suppress(Unresponsive), beside_run(self._run.scheduler):
            return self._student_calls.call(KeyMoments, "describe", call_or_warn)
        return None

    def add_to(self, step: Step) -> Step:
        """Return a step with the latest key moment, and with the headline of its own one."""
        key_step = self.find_latest_step(step.number)
        if key_step is None:
            return step
        if not self._is_outdated(key_step, step.number):
            step = replace(step, key_moment=self._build_key_moment(key_step, step))
        fault = self._faults.moments.get(step.number)
        moment = self._moment_by_step.get(step.number)
        if fault is None and moment is None:
            return step
        if key_step != step.number and self._has_violation_at(step.number):
            return step  # Beside the failure, a repeat would read as if the algorithm had worked.

        if step.number in self._action_by_step:
            sentence, above = self._compose_at_action(step, moment)
        elif moment is not None:
            sentence = self._describe(step.number, step)
            notes = split_notes(compose_key_moment_aside(step, self._rows, moment.turn))
            # The sentence may begin with a fault, which then needs no note.
            above = join_notes(note for note in notes if note != sentence[: len(note)])
        else:
            sentence, above = self._compose_at_fault(step, self._faults.moments[step.number])
        if step.broadcast is not None:
            step = replace(step, broadcast=replace(step.broadcast, sentence=sentence))
        return replace(step, sentence=sentence, above=above, changes_mark=True, is_inner=False)

    def _compose_at_action(self, step: Step, moment: _Moment | None) -> tuple[Sentence, Sentence]:
        """Return the headline and the aside of a step to which the user has added an action."""
        if moment is not None and moment.follows_action:
            return self._describe(step.number, step), step.above

        names = collect_device_names(step.devices)
        sentence = step.sentence  # An action with an event leads it already.
        above = step.above
        if self._action_by_step[step.number].kind == FAULT_NOTICE:
            sentence = self._describe(step.number, step)
            above = () if self._is_idle(step) else mark_as_earlier(step.sentence, names)
        if moment is not None:
            above = replace_earlier_note(above, highlight_devices(moment.text, names), names)
        return sentence, above

    def _compose_at_fault(self, step: Step, fault: FaultMoment) -> tuple[Sentence, Sentence]:
        """Return the headline and the aside of a step about which the lecture says nothing."""
        sentence = self._describe(step.number, step)
        names = collect_device_names(step.devices)
        told = self._list_sentences(fault, step)
        told.append(build_event_sentence(self._get_current_row(fault), names))
        if self._is_idle(step):  # The class also has to learn what the run waits for.
            notes = [note for note in split_notes(step.above) if note not in told]
            return join_sentences([sentence, step.sentence], _FULL_STOP), join_notes(notes)

        if step.event != NO_ROW and self._rows[step.event].message == fault.row.message != 0:
            told.append(build_event_sentence(self._rows[step.event], names))
            told.append(build_event_sentence(self._rows[step.event], names, SENDER_NOTE))
        is_later = fault.rank > Rank.EFFECT and NO_ROW < fault.row.row < step.event
        return sentence, compose_fault_aside(step, told, is_later)

    def _is_idle(self, step: Step) -> bool:
        return step.event != NO_ROW and self._rows[step.event].kind == "idle"

    def _build_key_moment(self, key_step: int, step: Step) -> KeyMoment:
        """Return a key moment as it is worded at its own step or at a later one."""
        sentence = self._describe(key_step, step)
        if key_step not in self._faults.moments:
            return KeyMoment(sentence, key_step)
        lecture_sentence: Sentence = ()
        if _find_latest(self._lecture_steps, key_step) == key_step:
            text = self._moment_by_step[key_step].text
            lecture_sentence = highlight_devices(text, collect_device_names(step.devices))
        return KeyMoment(sentence, key_step, is_fault=True, beside_fault=lecture_sentence)

    def _describe(self, number: int, step: Step) -> Sentence:
        """Return the sentence for the step `number`, with the names that devices have at `step`.

        A fault comes first, and the lecture's sentence after it. But a sentence that the lecture
        has placed at the fault itself stands alone, since it tells of that fault.
        """
        names = collect_device_names(step.devices)
        fault = self._faults.moments.get(number)
        moment = self._moment_by_step.get(number)
        lecture_sentence = () if moment is None else highlight_devices(moment.text, names)
        if fault is None:
            return lecture_sentence
        if moment is None or (number in self._action_by_step and not moment.follows_action):
            return join_sentences(self._list_sentences(fault, step), _FULL_STOP)
        lead_in = fault._replace(template=fault.lead_in or fault.template)
        sentences = self._list_sentences(lead_in, step)
        if fault.rank > Rank.EFFECT and moment.event == fault.event:
            sentences.pop()
        return join_sentences([*sentences, lecture_sentence], _FULL_STOP)

    def _list_sentences(self, fault: FaultMoment, step: Step) -> list[Sentence]:
        """Return the sentences for a fault and for those that it tells first."""
        names = collect_device_names(step.devices)
        fault = fault._replace(row=self._get_current_row(fault))
        return [
            moment.describe(names, len(step.devices), step.spare_clients)
            for moment in (*fault.earlier, fault)
        ]

    def _get_current_row(self, fault: FaultMoment) -> EventRow:
        """Return the row of a fault, which may have been reworded since its event."""
        return fault.row if fault.row.row == NO_ROW else self._rows[fault.row.row]

    def _is_outdated(self, key_step: int, step: int) -> bool:
        """Return whether an action or a fault up to `step` may have made a key moment false."""
        is_displaced = key_step in self._action_by_step and key_step not in self._faults.moments
        if step > key_step and is_displaced:
            return True
        changes = self._new_situation_steps
        return bisect_right(changes, key_step) < bisect_right(changes, step)


def _find_latest(steps: Sequence[int], step: int) -> int | None:
    """Return the last of some ascending steps that is not after `step`, or None."""
    count_so_far = bisect_right(steps, step)
    return steps[count_so_far - 1] if count_so_far else None
