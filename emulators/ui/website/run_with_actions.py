"""Does a run with a student's actions ahead of the student, for its page and its verdict.

An ordinary run is done to its end, and a `ContinuationGuard` sees to it that it has one. A live run
has none, nor has one with a paused device or a held message. So its page goes only a little beyond
the step at which it opens, and the player asks for the next page when it gets there.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import replace

from emulators.commands.run_result import RunResult
from emulators.engine.events.model import Trace, is_step_event
from emulators.engine.scenarios.actions import Action, begins_with_fault
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.simulation.timing.untimed import UntimedTiming
from emulators.engine.simulation.timing.untimed_standstill import StandstillDetector
from emulators.execution.course.declaration import Score
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.advice import find_hint_and_location
from emulators.execution.runs.config import exercise_file
from emulators.execution.runs.fingerprint import take_fingerprint
from emulators.execution.runs.prepared_run import Result, Run, prepared
from emulators.execution.runs.stepping.action_syntax import describe_action
from emulators.execution.runs.verdict import Completion, HeadlineForm, RunVerdict, verdict_of
from emulators.support.base.deadlock_rules import QUIET_PERIOD
from emulators.support.base.device_names import Names, with_names
from emulators.support.base.outcomes import BAD, GOOD, NOT_FINISHED, OPEN
from emulators.ui.checklists.verdicts import CommandSummary, summarize_command
from emulators.ui.cli.terminal.presenter import print_verdict
from emulators.ui.cli.terminal.run_summary import print_report
from emulators.ui.website.handles import MAX_SHOWN_EVENTS, HandleEdit, RunHandle
from emulators.ui.website.player_data import encode_story_with_menus
from emulators.views.explanation.answer import Why
from emulators.views.explanation.queries import explain
from emulators.views.export.run_data import RunRecorder, describe_run_setup
from emulators.views.visualization.description import EventRow, Step
from emulators.views.visualization.failure.indicators import list_indicator_labels
from emulators.views.visualization.lookahead import build_current_result
from emulators.views.visualization.sentences import collect_device_names, to_plain_text
from emulators.views.visualization.story import Story

STEPS_BEHIND = 2_000
"""How many steps a page has before the one at which it opens."""
LIVE_STEPS_BEHIND = 150
"""The same for a live run, which gets a new page much more often."""
LIVE_STEPS_AHEAD = 150
"""How many steps the page of a live run has after the one at which it opens."""
BUDGET_SECONDS = 30.0
"""The real time that a run may take after the last action."""


class RunWithActions:
    """The run of a handle, which is done when this object is created.

    Its page is to open at about `step`. `trace` has the events of the same run up to there.
    """

    ending: CommandSummary
    """What the verdict says about the run, or about a live run so far."""
    _story: Story

    def __init__(self, handle: RunHandle, step: int, trace: Trace) -> None:
        self.handle = handle
        self.score: Score | None = None
        self._config = handle.build_config()
        self._guard: ContinuationGuard | None = None
        self._final_result: RunResult | None = None
        self._has_later_steps = False
        self._first_effect_row = 0

        steps_behind = LIVE_STEPS_BEHIND if handle.is_live else STEPS_BEHIND
        self._skipped_event_count = _count_events_before(trace, step - steps_behind)
        self._recorder = RunRecorder(self._skipped_event_count, MAX_SHOWN_EVENTS, explains=True)
        self._recorder.show_only(exercise_file(self._config))
        with prepared(self._config, observers=[self._recorder], quiet=True) as run:
            assert isinstance(run.emulator, SteppingEmulator)
            self._emulator = run.emulator
            self._emulator.before_planned = self._before_action
            self._subtitle = describe_run_setup(handle.build_recorded_config(), self._emulator.seed)
            self._recorder.watch(self._emulator, self._config.declared_lecture.picture)
            if handle.is_live or begins_with_fault(self._config.actions):
                # Step 0 must show the run as a live one, or its menus refuse the first request.
                self._recorder.begin_with(lambda: self._emulator.advance(0, once=True))
            if not handle.is_live and self._config.actions:
                self._emulator.advance(self._config.actions[-1].step)
            # A rule to hold messages opens the run as soon as it catches one.
            if handle.is_live or self._emulator.is_open or self._emulator.holds_messages:
                self._run_beyond_step(run, step)
            else:
                self._run_to_end(run)

    # -- doing the run

    def _run_to_end(self, run: Run) -> None:
        if not self._config.actions:  # Otherwise, the last action sets up the guard.
            self._guard = ContinuationGuard(self._emulator)
        self._conclude_ended_run(run.go())

    def _run_beyond_step(self, run: Run, step: int) -> None:
        """Run an open run to a step, and on until it is idle or `LIVE_STEPS_AHEAD` further."""
        emulator = self._emulator
        emulator.stop_condition = None  # The guard's would stop at each idle step.
        emulator.advance(step)
        emulator.stop_condition = lambda: emulator.is_idle
        emulator.advance(step + LIVE_STEPS_AHEAD)
        if emulator.ended:  # A device has failed, or a fault has ended by itself.
            emulator.close()
            self._conclude_ended_run(run.result())
        else:
            self._conclude_open_run()
            emulator.close()

    def _before_action(self, action: Action) -> None:
        """At the last action, note where its effects begin, and see to it that the run will end."""
        if action is not self._config.actions[-1]:
            return
        self._first_effect_row = len(self._recorder.rows)
        if not self.handle.is_live:
            self._guard = ContinuationGuard(self._emulator, was_live=self._config.is_live)

    def _conclude_ended_run(self, result: Result) -> None:
        """Set the story, the score and the ending of a run that is over."""
        verdict = verdict_of(result) if self._guard is None else self._guard.build_verdict(result)
        self._story = self._recorder.build_story(result, verdict, self._subtitle)
        self._final_result = RunResult(result, verdict)
        if result.outcome != "interrupted":
            self.score = self._final_result.score
        self.ending = _add_assumption_hint(summarize_command(self._final_result), result, verdict)

    def _conclude_open_run(self) -> None:
        """Set the story and the ending of an open run, as far as it has come."""
        emulator = self._emulator
        step_count = emulator.steps
        self.handle.steps = step_count
        self._has_later_steps = not emulator.is_waiting
        actions = tuple(action for action in self._config.actions if action.step <= step_count)
        self._config = replace(self._config, actions=actions, steps=step_count)

        result = build_current_result(self._config, emulator)
        with emulator.watchdog:
            self._story = self._recorder.build_partial_story(
                result, emulator.is_idle, self._subtitle
            )
            status = "The run is live" if emulator.is_live else "The run is not over"
            last_step = self._story.steps[-1]
            verdict = _reword_for_open_run(verdict_of(result), last_step, status)
        if emulator.missing_repairs and verdict.tone != BAD and not result.todos:
            # In the middle of a fault, it is too early to say that all is well.
            if emulator.is_idle:
                status += f". At step {last_step.number:,}: {to_plain_text(last_step.sentence)}"
            self.ending = CommandSummary(status, OPEN)
            return
        ending = CommandSummary(str(verdict.without_property_names()), verdict.shown_tone)
        if verdict.tone == BAD or result.todos:
            hint, location = find_hint_and_location(emulator)
            ending = ending._replace(hint=hint, place=location)
        self.ending = _add_assumption_hint(ending, result, verdict)

    # -- what the page gets

    @property
    def effects(self) -> Sequence[EventRow]:
        """The events from the last action on."""
        return self._story.rows[self._first_effect_row :]

    @property
    def device_names(self) -> Names:
        """What the devices are called at the last step of the page."""
        return collect_device_names(self._story.steps[-1].devices)

    @property
    def is_over(self) -> bool:
        """Whether the run has come to an end."""
        return self._final_result is not None

    def encode_page(self) -> str:
        """Return the page, with any failure explained. If the run is over, print its report."""
        device_names = self.device_names
        action_labels = []
        for entry in self.handle.actions:
            description = with_names(describe_action(entry.action), device_names)
            action_labels.append((entry.first_shown_step, entry.action.kind, description))
        return encode_story_with_menus(
            self._story,
            self._explain_and_report(),
            action_labels,
            has_earlier=self._skipped_event_count > 0,
            has_later=self._has_later_steps,
            undo=self._describe_last_edit(self.handle.done),
            redo=self._describe_last_edit(self.handle.undone),
        )

    def _describe_last_edit(self, edits: Sequence[HandleEdit]) -> str:
        return with_names(edits[-1].description, self.device_names) if edits else ""

    def _explain_and_report(self) -> Why | None:
        """Return why the run has failed, if it has. For a run that is over, print the report too.

        The report and the page share the explanation, which is slow to compute.
        """
        result = self._final_result
        if result is None:
            violation = self._recorder.violation
            return None if violation is None else self._explain(violation)
        result.explain = self._explain
        print_report(result)
        print_verdict(result.summary, result.shown_tone)
        return result.why

    def _explain(self, violation: Violation) -> Why:
        original = take_fingerprint(self._emulator, self.is_over)
        return explain(self._config, violation, original=original)


def _count_events_before(trace: Trace, step: int) -> int:
    """Return how many events come before a step. It is 0 for the first step, or a missing one."""
    if step <= 1:
        return 0
    step_count = 0
    for index, event in enumerate(trace):
        if is_step_event(event):
            step_count += 1
            if step_count == step:
                return index
    return 0


def _reword_for_open_run(verdict: RunVerdict, last_step: Step, status: str) -> RunVerdict:
    """Reword a verdict so that it gives the run's `status`, rather than that it was cut off.

    An open run has only been computed up to `last_step`, so the verdict claims nothing beyond that
    step. A verdict whose headline does not begin with how the run has ended is returned unchanged.
    """
    if verdict.headline_form is HeadlineForm.OTHER:
        return verdict
    if verdict.tone == BAD:
        return replace(verdict.reword_outcome(status), headline_form=HeadlineForm.OTHER)

    headline = status
    if verdict.judgements:
        headline += f", and no property is violated up to step {last_step.number:,}"
    notes = [note for note in verdict.notes if note not in verdict.property_notes]
    # The verdict is directly above the indicator, so it has the same color unless a note warns.
    indicator_labels = list_indicator_labels(last_step.lights, has_ended=False)
    is_good = not notes and any(label.tone == GOOD for label in indicator_labels)
    tone = GOOD if is_good else verdict.tone
    return replace(
        verdict,
        tone=tone,
        headline=headline,
        notes=notes,
        property_notes=(),
        headline_form=HeadlineForm.OTHER,
    )


def _add_assumption_hint(
    ending: CommandSummary, result: Result, verdict: RunVerdict
) -> CommandSummary:
    """If the student's actions have led beyond what the checks assume, say so in the hint."""
    if ending.tone != BAD or not verdict.excuse or not result.config.user_actions:
        return ending
    hint = "this run goes beyond what the checks assume: the program may still be correct"
    has_exception = any(failure.kind != "deadlock" for failure in result.failures)
    if has_exception and ending.hint:
        hint += f"; {ending.hint}"
    return ending._replace(hint=hint)


class ContinuationGuard:
    """Watches a run from the student's last action on, and ends it in time.

    The site runs to the end before it shows anything, and an action may keep a program from ever
    finishing. Devices that wait forever are detected as in any run, and anything else is cut off.
    A run that `was_live` already detects by itself that its devices are stuck.
    """

    def __init__(self, run: SteppingEmulator, was_live: bool = False) -> None:
        self._emulator = run
        self._was_live = was_live
        self._deadline = time.monotonic() + BUDGET_SECONDS
        run.stop_condition = self._stop_if_late
        run.scheduler.after_step.append(self._after_task)
        if was_live:
            return
        if isinstance(run.timing, UntimedTiming):
            detector = StandstillDetector(run.timing)
            run.timing.on_quiescent = lambda devices: detector.check()
        else:
            run.deadlock_detector.next_check_time = run.scheduler.now + QUIET_PERIOD

    def build_verdict(self, result: Result) -> RunVerdict:
        """Return the verdict on the run. If the run was cut off, the verdict says after what."""
        verdict = verdict_of(result)
        if result.outcome == "interrupted":
            return replace(verdict, headline=f"{NOT_FINISHED}: stopped after {BUDGET_SECONDS:g} s")
        starts_with_outcome = verdict.headline_form is not HeadlineForm.OTHER
        if self._emulator.stopped_by == "moves" and starts_with_outcome:
            outcome = f"{NOT_FINISHED}: stopped after {self._emulator.steps:,} steps"
            return replace(verdict.reword_outcome(outcome), completion=Completion.UNFINISHED)
        return verdict

    def _stop_if_late(self) -> bool:
        """Stop the run if its time is up, and return whether it is."""
        is_late = time.monotonic() >= self._deadline
        if is_late:
            self._emulator.scheduler.stop("interrupted")
        return is_late

    def _after_task(self, task: object) -> None:
        """Look for deadlocks once no schedule leads the run, and check the deadline."""
        run = self._emulator
        if not self._was_live:
            run.detects_deadlock = not run.timing.is_scheduled and not run.is_open
        self._stop_if_late()
