"""Divides a run into turns, asks the lecture for their key moments, and adds those to the steps.

A turn is all that one device does between two waits.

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

from emulators.base.errors import Unresponsive
from emulators.course.key_moments import KeyMoments, Turn
from emulators.course.layout import LectureLayout
from emulators.events.event_text import shorten
from emulators.events.model import Event, RawEvent, as_event, is_caused_by_user
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.visualization.description import EventRow, KeyMoment, Step
from emulators.visualization.narration.guarded_calls import StudentCallGuard
from emulators.visualization.narration.headline import (
    ACTION_KINDS,
    compose_key_moment_aside,
    mark_as_earlier,
)
from emulators.visualization.narration.receive_batch import MAX_BATCH_STEPS
from emulators.visualization.sentences import collect_device_names, highlight_devices

_Result = TypeVar("_Result")

_NEW_SITUATION_KINDS = frozenset({"request", "crash", "restart", "partition", "heal"})
"""After these events, a class wants to hear again about a topic that it has had enough of."""


class _Moment(NamedTuple):
    """A sentence of the lecture, and the steps of the turn that it is about."""

    text: str
    turn: range


class _OpenTurn:
    """The events of a turn that has not ended yet, and the step of each."""

    def __init__(self) -> None:
        self.events: list[Event] = []
        self.steps: list[int] = []
        self.is_suspended = False
        """Whether the device was stopped in the middle of the turn, and will go on with it."""

    def find_step(self, event: Event) -> int:
        """Return the step of one of the turn's events."""
        # Two events can be equal, such as two lines of a log, so identity decides.
        for turn_event, step in zip(self.events, self.steps, strict=True):
            if turn_event is event:
                return step
        raise ValueError("a key moment must be at one of turn.events")


class KeyMomentTracker:
    """Finds the key moments of one run. Before `watch`, or if none are declared, it is inactive."""

    def __init__(
        self,
        layout: LectureLayout,
        student_calls: StudentCallGuard,
        rows: Sequence[EventRow],
        has_violation_at: Callable[[int], bool],
    ) -> None:
        self.steps: list[int] = []
        """The steps that have a key moment so far, in ascending order."""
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
        self._steps_led_by_action: set[int] = set()
        """The steps whose headline is such an action, since the lecture has no sentence for it."""

    def watch(self, run: Simulation) -> None:
        """Begin to follow a run whose devices are constructed."""
        self._run = run
        create_finder = self._layout.picture.key_moments
        if create_finder is not None:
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

    def has_open_turn(self, device: int) -> bool:
        """Return whether a device has had an event since its last turn ended."""
        return device in self._open_turns

    def note_event(self, raw_event: RawEvent, step: int) -> None:
        """Add an event of a step to the turn of its device."""
        kind, _, device, _ = raw_event
        if kind == "idle":  # A device that was paused in the middle of its turn may never go on.
            self.end_all_turns()
        if self._finder is None:
            return
        event = as_event(raw_event)
        is_action = kind in ACTION_KINDS and is_caused_by_user(raw_event, self._run.is_user_acting)
        if is_action:
            if kind == "crash" and device in self._open_turns:
                self._end_turn(device)  # A restart would replace the device that has worked.
            self._action_by_step[step] = event
            self._steps_led_by_action.add(step)
        if is_action or kind in _NEW_SITUATION_KINDS:
            self._new_situation_steps.append(step)
        if kind in _NEW_SITUATION_KINDS or self._run.is_user_acting:
            self._reopen_topics(is_request=kind == "request")
        if type(device) is not int:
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

    def _reopen_topics(self, is_request: bool) -> None:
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
            step = turn.find_step(event)
            steps = range(turn.steps[0], turn.steps[-1] + 1)
            self._moment_by_step[step] = _Moment(shorten(text), steps)
            action = self._action_by_step.get(step)
            if action is event or action is turn.events[0]:
                self._steps_led_by_action.discard(step)
            self._count_by_topic.update(topics)
            is_repeat = any(self._count_by_topic[topic] > limit for topic in topics)
            if not is_repeat and self._find_latest_key_step(step) != step:
                insort(self.steps, step)

    def _find_latest_key_step(self, step: int) -> int | None:
        count_so_far = bisect_right(self.steps, step)
        return self.steps[count_so_far - 1] if count_so_far else None

    def _call_lecture(self, call: Callable[[], _Result]) -> _Result | None:
        """Call code of the lecture, which may call a student's. Return None if it fails."""
        call_or_warn = partial(self._layout.call_or_warn, "key_moments", call)
        with contextlib.suppress(Unresponsive), beside_run(self._run.scheduler):
            return self._student_calls.call(KeyMoments, "describe", call_or_warn)
        return None

    def add_to(self, step: Step) -> Step:
        """Return a step with the latest key moment, and the lecture's headline if it has one."""
        key_step = self._find_latest_key_step(step.number)
        if key_step is None:
            return step
        names = collect_device_names(step.devices)
        if not self._is_outdated(key_step, step.number):
            key_sentence = highlight_devices(self._moment_by_step[key_step].text, names)
            step = replace(step, key_moment=KeyMoment(key_sentence, key_step))
        moment = self._moment_by_step.get(step.number)
        if moment is None:
            return step
        if key_step != step.number and self._has_violation_at(step.number):
            return step  # Beside the failure, a repeat would read as if the algorithm had worked.

        sentence = highlight_devices(moment.text, names)
        step = replace(step, changes_mark=True, is_inner=False)
        if step.number in self._steps_led_by_action:
            return replace(step, above=mark_as_earlier(sentence, names))
        if step.number not in self._action_by_step:
            step = replace(step, above=compose_key_moment_aside(step, self._rows, moment.turn))
        if step.broadcast is not None:
            step = replace(step, broadcast=replace(step.broadcast, sentence=sentence))
        return replace(step, sentence=sentence)

    def _is_outdated(self, key_step: int, step: int) -> bool:
        """Return whether an action or a fault up to `step` may have made a key moment false."""
        if step > key_step and key_step in self._steps_led_by_action:
            return True
        changes = self._new_situation_steps
        return bisect_right(changes, key_step) < bisect_right(changes, step)
