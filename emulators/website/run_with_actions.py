"""A run with a student's actions, done ahead of the student for its page and its verdict.

A live run has no end to run to. Its page goes a little beyond the step at hand, and the player asks
for the next page when it gets there.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from emulators.base.device_names import Names, with_names
from emulators.base.errors import DEADLOCK_PROBLEM
from emulators.base.outcomes import BAD, GOOD
from emulators.checklists.verdicts import Ending, ending_of
from emulators.cli.handlers.run_summary import print_report
from emulators.cli.terminal.presenter import print_last
from emulators.commands.run_result import RunResult
from emulators.course.declaration import Score
from emulators.events.model import Trace, is_step_event
from emulators.explanation.answer import Why
from emulators.explanation.queries import explain
from emulators.export.run_data import RunRecorder, describe_run_setup
from emulators.runs.advice import find_hint_and_location
from emulators.runs.config import exercise_file
from emulators.runs.prepared_run import Result, Run, prepared
from emulators.runs.stepping.action_syntax import describe_action
from emulators.runs.untolerated_faults import describe_untolerated_action
from emulators.runs.verdict import RunVerdict, verdict_of
from emulators.scenarios.actions import Action
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.visualization.description import EventRow, Step
from emulators.visualization.failure.indicators import list_indicator_labels
from emulators.visualization.lookahead import build_current_result
from emulators.visualization.sentences import collect_device_names
from emulators.website.continuation import Continuation
from emulators.website.handles import MOST_SHOWN, Change, Handle
from emulators.website.site_page import site_page

AHEAD = 150
"""Steps of a live run that its page has after the one at hand."""
BEHIND, BEHIND_IF_LIVE = 2_000, 150
"""Steps that a page has before the one at hand. A live run gets a new page much more often."""


class ActedRun:
    """Does the run of a handle, for a page that opens at about a `step`. `past` has its events.

    `effects` are the rows from its last action on, and `ending` is what its verdict says.
    """

    def __init__(self, handle: Handle, step: int, past: Trace) -> None:
        self._handle, self._config = handle, handle.config()
        self._skipped = _events_before(past, step - (BEHIND_IF_LIVE if handle.is_live else BEHIND))
        self._recorder = recorder = RunRecorder(self._skipped, MOST_SHOWN, explains=True)
        self._first_row, self._has_later = 0, False
        self._continuation: Continuation | None = None
        self._ended: RunResult | None = None
        self.score: Score | None = None
        recorder.show_only(exercise_file(self._config))
        with prepared(self._config, observers=[recorder], quiet=True) as run:
            emulator = run.emulator
            assert isinstance(emulator, SteppingEmulator)
            self._emulator, emulator.before_planned = emulator, self._before
            self._about = describe_run_setup(handle.original(), emulator.seed)
            recorder.watch(emulator, self._config.declared_lecture.picture)
            if handle.is_live:
                self._look_ahead(run, step)
            else:
                self._go_to_end(run)
        self.effects: Sequence[EventRow] = self._story.rows[self._first_row :]

    def _before(self, action: Action) -> None:
        if action is self._config.actions[-1]:
            self._first_row = len(self._recorder.rows)
            if not self._handle.is_live:
                self._continuation = Continuation(self._emulator, self._config.is_live)

    def _go_to_end(self, run: Run) -> None:
        if not self._config.actions:
            self._continuation = Continuation(self._emulator)
        self._conclude(run.go())

    def _conclude(self, result: Result) -> None:
        verdict = self._continuation.verdict(result) if self._continuation else verdict_of(result)
        self._story = self._recorder.build_story(result, verdict, self._about)
        self._ended = RunResult(result, verdict)
        self.score = None if result.ended == "interrupted" else self._ended.score
        self.ending = _excused(ending_of(self._ended), result, verdict)

    def _look_ahead(self, run: Run, step: int) -> None:
        """Run beyond a step, until the run is idle or `AHEAD` steps are made."""
        emulator = self._emulator
        # Step 0 must show the run as a live one, or its menus refuse the request that starts it.
        self._recorder.begin_with(lambda: emulator.advance(0, once=True))
        emulator.advance(step)
        emulator.stop_condition = lambda: emulator.is_idle
        emulator.advance(step + AHEAD)
        if emulator.ended:  # a device has failed
            emulator.close()
            self._conclude(run.result())
            return
        self._handle.steps, self._has_later = emulator.steps, not emulator.is_waiting
        done = tuple(action for action in self._config.actions if action.step <= emulator.steps)
        self._config = replace(self._config, actions=done, steps=emulator.steps)
        result = build_current_result(self._config, emulator)
        with emulator.watchdog:
            self._story = self._recorder.build_partial_story(result, emulator.is_idle, self._about)
            verdict = _so_far(verdict_of(result), self._story.steps[-1])
        hint, place = (
            find_hint_and_location(emulator) if verdict.tone == BAD or result.todos else ("", None)
        )
        self.ending = _excused(Ending(str(verdict), verdict.tone, hint, place), result, verdict)
        emulator.close()

    @property
    def names(self) -> Names:
        """What the devices are called at the last step that is shown."""
        return collect_device_names(self._story.steps[-1].devices)

    @property
    def is_over(self) -> bool:
        """Whether the run has come to an end."""
        return self._ended is not None

    def page(self) -> str:
        """Print the report of a run that is over; return the page. A failure is traced for both."""
        deeds = [
            (deed.shown, deed.action.kind, with_names(describe_action(deed.action), self.names))
            for deed in self._handle.deeds
        ]
        return site_page(
            self._story,
            self._why(),
            deeds,
            has_earlier=self._skipped > 0,
            has_later=self._has_later,
            undo=self._describe_last(self._handle.done),
            redo=self._describe_last(self._handle.undone),
        )

    def _describe_last(self, changes: Sequence[Change]) -> str:
        return with_names(changes[-1].description, self.names) if changes else ""

    def _why(self) -> Why | None:
        if (ended := self._ended) is None:
            violation = self._recorder.violation
            return None if violation is None else explain(self._config, violation)
        ended.explain = partial(explain, self._config)
        print_report(ended)
        print_last(ended.summary, ended.tone)
        return ended.why


def _events_before(trace: Trace, step: int) -> int:
    """Return how many events come before a step of a run."""
    starts = (at for at, event in enumerate(trace) if is_step_event(event))
    return next((at for number, at in enumerate(starts, 1) if number == step), 0) if step > 1 else 0


def _so_far(verdict: RunVerdict, step: Step) -> RunVerdict:
    """Return the verdict of a run that was cut off as that of a live one, known up to a step."""
    if not verdict.outcome_text or not verdict.headline.startswith(verdict.outcome_text):
        return verdict
    if verdict.tone == BAD:
        rest = verdict.headline.removeprefix(verdict.outcome_text)
        return replace(verdict, headline=f"The run is live{rest}")
    headline = "The run is live"
    if verdict.judgements:
        headline += f", and no property is violated up to step {step.number:,}"
    notes = [note for note in verdict.notes if note not in verdict.property_notes]
    # The verdict stands directly above the indicator, so it has that color unless a note warns.
    indicator = list_indicator_labels(step.lights, has_ended=False)
    is_good = not notes and any(label.tone == GOOD for label in indicator)
    tone = GOOD if is_good else verdict.tone
    return replace(verdict, tone=tone, headline=headline, notes=notes, property_notes=())


def _excused(ending: Ending, result: Result, verdict: RunVerdict) -> Ending:
    """Return the ending of a run; a bad one says so if the program need not be wrong."""
    config = result.config
    is_unforeseen = any(describe_untolerated_action(config, action) for action in config.actions)
    if ending.tone != BAD or not (verdict.assumption_note or is_unforeseen):
        return ending
    who = "your action" if config.latest_plan is None or is_unforeseen else "this run"
    excuse = f"{who} violated an assumption of {config.algorithm}: the program may still be correct"
    has_raised = any(failure.problem != DEADLOCK_PROBLEM for failure in result.failures)
    return ending._replace(
        hint=f"{excuse}; {ending.hint}" if has_raised and ending.hint else excuse
    )
