"""The controller of a window's run.

To the moves of `navigation`, it adds the user's actions with Undo and Redo, the choice of what a
snapshot shows, and the saving, exporting and opening of files.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from msgspec import structs

from emulators.engine.scenarios.actions import Action
from emulators.engine.stand_ins.output_capture import listening_to_output
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.hidden_code import runs_reference_solution
from emulators.execution.runs.load_errors import UnknownAlgorithm
from emulators.execution.runs.recording_header import UnnamedFile
from emulators.execution.runs.recording_reader import locate_recorded_program
from emulators.execution.runs.run import RunConfig, in_steps, open_recording
from emulators.execution.runs.run_in_steps import OtherProgram, config_of_branch
from emulators.execution.runs.stepping.breakpoints import check_message_class
from emulators.execution.runs.stepping.command_syntax import (
    ACTION_KEYWORDS,
    QueuePosition,
    dispatch_command,
    parse_message_selection,
    split_command,
)
from emulators.execution.runs.stepping.message_choice import resolve_message_choice
from emulators.execution.runs.stepping.refusals import check_device_index
from emulators.execution.runs.stepping.shown_names import ShownNames
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.execution.runs.stepping.undo_history import Edit, RunEdit, UndoHistory
from emulators.support.base.device_names import Names, with_names
from emulators.support.base.errors import UsageError
from emulators.support.base.usage_error import reporting_write_errors
from emulators.support.base.user_paths import anchor_path
from emulators.ui.window.model.captured_output import CapturedOutput
from emulators.ui.window.model.goals import RunGoal
from emulators.ui.window.model.navigation import RunNavigator
from emulators.ui.window.model.run_reports import RunReport
from emulators.ui.window.model.snapshot import Snapshot
from emulators.views.export.formats import (
    FORMATS,
    SLIDE_FORMATS,
    TEXT_FORMATS,
    check_path,
    write_export,
)
from emulators.views.export.repeated_run import run_again
from emulators.views.export.run_data import story_to_data
from emulators.views.export.saved_run import (
    build_branch_story,
    describe_unplayed_bookmarks,
    save_run,
)
from emulators.views.visualization.sentences import collect_device_names
from emulators.views.visualization.story import Story
from emulators.views.visualization.typed_actions import PerformedAction, perform_action

_APPROACH_SPEED = 5.0
"""The steps per second at which the run begins to approach a timeout."""


class RunController(RunNavigator):
    """Carries out the window's requests in the thread of the run. A request names a method."""

    # -- acting

    def act(self, kind: str, subject: int = 0) -> None:
        """Carry out an action such as "drop" or "crash", by building its typed command.

        `subject` is a message's number or a device's index.
        """
        line = kind if kind == "swap" else f"{kind} {subject}"
        self._act(line, should_confirm=False)

    def deliver(self, serial: int) -> None:
        """Make the message with this number the next to be received, and run until it is."""
        self.act("pick", serial)
        if not self.is_playing:
            self._set_goal(RunGoal(awaited_message=serial))

    def pick(self, choice: QueuePosition | int | None) -> None:
        """Carry out the typed command ``pick``, which need not name its message by number."""
        self.rebuild_if_closed()
        serial = resolve_message_choice(self.stepper, choice)
        self.act_as_typed(f"pick {serial}")

    def act_as_typed(self, line: str) -> None:
        """Carry out an action such as ``crash 2``, in which devices are given by their indices."""
        self._act(line, should_confirm=True)

    def execute_typed(self, line: str) -> None:
        """Carry out an action, ``pick`` or ``only``, typed with the names on the screen."""
        self.rebuild_if_closed()
        names = ShownNames(self.config, self.stepper)
        line = names.translate_command(line)
        keyword, argument = split_command(line)
        if keyword in ACTION_KEYWORDS:
            self.act_as_typed(line)
        else:
            dispatch_command(keyword, argument, {"pick": self.pick, "only": self._filter_messages})
        if names.warning is not None:
            self.show_note(f"Done. {names.warning}")

    def _filter_messages(self, words: list[str]) -> None:
        selection = parse_message_selection(words)
        if selection.device is not None:
            check_device_index(selection.device, len(self.stepper.emulator.ids))
        check_message_class(selection.class_name)
        self.report(RunReport.FILTER_CHECKED, self.step_filter.with_selection(selection))

    def act_for_form(self, line: str) -> None:
        """Carry out the action of a form. An error is reported as `refused`, for the form."""
        try:
            self.act_as_typed(line)
        except UsageError as error:
            self.report(RunReport.REFUSED, str(error))

    def set_live(self, on: bool, may_restart: bool) -> None:
        """Make the run live, or an ordinary one again. If the run has to start over, ask first."""
        stepper = self.stepper
        if on == stepper.has_been_live:
            return
        can_go_on = stepper.can_resume or not stepper.emulator.workload().needs_restart
        needs_restart = not on or not can_go_on
        if needs_restart and stepper.position > 0 and not may_restart:
            self.report(RunReport.RESTART_NEEDED, on)
        elif on:
            self.act_as_typed("live")
        else:
            self.restart(live=False)
            self.show_note("The run has restarted and is no longer live")

    def _act(self, line: str, should_confirm: bool) -> None:
        """Carry out an action, go to the step that shows it, and report any notes on it.

        With `should_confirm`, an action that has no visible effect is confirmed in a note.
        """
        self.rebuild_if_closed()
        stepper = self.stepper
        old_position = stepper.position
        old_event_count = len(stepper.trace)
        with self.output.capture(), self.edits.editing_run():
            outcome = self._perform(line)
            if outcome.action.kind == "timeout" and not self.is_playing:
                notes = outcome.notes + self._approach_timeout(outcome.action.subject)
            else:
                notes = outcome.notes + self._follow_action(outcome.action)
        self._print_results_if_ended()
        if stepper.ended:
            self.goal = None
        self._forget_next_stop()
        self.report(RunReport.ACTED, outcome.action.kind)

        is_visible = stepper.position != old_position or len(stepper.trace) != old_event_count
        if outcome.action.kind == "live":
            if not notes:  # Two notes would need a line of their own, and move the pictures.
                notes.append("The run is live: go on, and right-click a device whenever you like")
        elif should_confirm and not is_visible:
            notes.insert(0, outcome.format_confirmation(self._read_device_names()))
        if notes:
            self.show_note(". ".join(notes))

    def _perform(self, line: str) -> PerformedAction:
        """Carry out a typed action. If the stepper goes back for it, remove the later output."""
        old_position = self.stepper.position
        try:
            return perform_action(self.config, self.stepper, line, requests_go_live=True)
        except UsageError as error:
            raise UsageError(self._with_names(str(error))) from None
        finally:
            if self.stepper.position < old_position:
                self._has_printed_results = False
                self.output.truncate(self.stepper.emulator.steps)

    def _approach_timeout(self, device: int) -> list[str]:
        """Set off for the timeout of a device. Return any notes for the user.

        Before a timeout, the devices that are ready have their turns, which may be a whole round.
        Those steps are played one by one, because nobody could follow a jump over them.
        """
        self.stepper.step()
        if self.has_timed_out(device):
            return []
        self.goal = RunGoal(speed=_APPROACH_SPEED, awaited_timeout=device)
        return [self._with_names(f"Device {device} times out once the steps that are due are done")]

    def _follow_action(self, action: Action) -> list[str]:
        """Go to the step that shows the effect of an action. Return any notes for the user."""
        old_event_count = len(self.stepper.trace)
        self.stepper.follow()
        trace = self.stepper.trace
        passed_events = (trace[number] for number in range(old_event_count, len(trace)))
        has_moved_on = any(event.kind == "receive" for event in passed_events)
        if action.kind == "request" and has_moved_on and not self.is_playing:
            note = f"The run has gone on until it was device {action.subject}'s turn"
            return [self._with_names(note)]
        return []

    def _with_names(self, text: str) -> str:
        return with_names(text, self._read_device_names())

    def _read_device_names(self) -> Names:
        return collect_device_names(self.describe_step(self.stepper.position).devices)

    # -- undoing

    def undo(self) -> None:
        """Undo the last edit. A branch that is left in this way stays in the tree, as undone."""
        self.rebuild_if_closed()
        old_branch = self.stepper.branch
        with self._replaying(self.edits.next_undo):
            edit = self.edits.undo()
        undone_branches = self.snapshot_maker.undone_branches
        undone_branches.add(old_branch.number)
        undone_branches.discard(self.stepper.branch.number)
        self.show_note(f"Undone: {self._with_names(edit.description)}")

    def redo(self) -> None:
        """Restore the edit that was undone last."""
        self.rebuild_if_closed()
        old_branch = self.stepper.branch
        with self._replaying(self.edits.next_redo):
            edit = self.edits.redo()
        undone_branches = self.snapshot_maker.undone_branches
        # Undo creates a branch to return to. Unless the user has taken steps on that branch, it is
        # left over now, and counts as undone.
        has_own_steps = old_branch.steps != old_branch.fork_step
        if old_branch.parent is not None and not has_own_steps:
            undone_branches.add(old_branch.number)
        undone_branches.discard(self.stepper.branch.number)
        self.show_note(f"Redone: {self._with_names(edit.description)}")

    @contextmanager
    def _replaying(self, edit: Edit | None) -> Iterator[None]:
        """Context manager: capture the output while the block undoes or redoes `edit`.

        Undoing or redoing a change to the run replays it from the start, so the old output is
        cleared first. A change to a bookmark leaves the output as it is.
        """
        if isinstance(edit, RunEdit):
            self._prepare_replay()
            self.output.clear()
        with self.output.capture():
            yield
        self._print_results_if_ended()

    # -- what is shown

    def take_snapshot(self, is_slow: bool) -> Snapshot:
        """Return a snapshot of the current position, still without its bookmarks."""
        with self.output.capture():
            snapshot = self.snapshot_maker.take_snapshot(
                self.config, self.stepper, self.output.text, slow=is_slow
            )
            next_time = self._find_next_step_time()
        device_names = collect_device_names(snapshot.devices)

        def describe_edit(edit: Edit | None) -> str:
            return "" if edit is None else with_names(edit.description, device_names)

        return replace(
            snapshot,
            next_time=next_time,
            undo_description=describe_edit(self.edits.next_undo),
            redo_description=describe_edit(self.edits.next_redo),
        )

    def _find_next_step_time(self) -> int | None:
        if self.goal is None or not self.goal.follows_clock:
            return None
        position = self.stepper.position
        next_position = position if self.stepper.is_waiting else position + 1
        return self.describe_step(next_position).time

    def inspect(self, index: int) -> None:
        """Choose the device whose attributes are updated at each step."""
        self.lookahead.select(self.config, index)

    def show_code(self, on: bool) -> None:
        """Choose whether reports of failures and exported pages quote the program."""
        self.snapshot_maker.shows_code = on

    # -- files

    def save(self, path: str) -> None:
        """Write the current branch as a recording, with the bookmarks."""
        self.rebuild_if_closed()
        save_run(self.config, self.stepper, path)
        self.report(RunReport.SAVED, path)
        note = f"Saved as {path}"
        if unplayed_note := describe_unplayed_bookmarks(self.stepper):
            note += f"; {unplayed_note}"
        self.show_note(note)

    def export(self, path: str) -> None:
        """Export the current branch in the format that the suffix of the path selects."""
        self.rebuild_if_closed()
        file = anchor_path(path)
        check_path(file, *FORMATS, *SLIDE_FORMATS)
        suffix = file.suffix.lower()
        stepper = self.stepper
        shows_code = self.snapshot_maker.shows_code
        is_captioned_page = suffix == ".html" and stepper.bookmarks.on_branch(stepper.branch)
        if suffix in SLIDE_FORMATS or is_captioned_page:
            export_story(build_branch_story(self.config, stepper), file, shows_code, self.report)
        else:
            config = config_of_branch(self.config, stepper)
            data, _ = run_again(config, for_text=suffix in TEXT_FORMATS, with_code=shows_code)
            self.show_note(export_run(data, file))

    def open(self, path: str | Path | None, program: str = "", step: int | None = None) -> None:
        """Open the recording at `path`, or start the configured run if that is None.

        `program` is the file or folder of a recording's program, if the user has named it. `step`
        is where to open the run. If it cannot be opened, the current run stays.
        """
        config = replace(self.config, finding=None)
        if config.records_checks and path is not None:  # They belong to the previous recording.
            config = replace(config, checks=())
        config = with_default_checks(config)

        replayed_output = CapturedOutput()
        try:
            with listening_to_output(replayed_output.on_output), self.output.capture():
                config, stepper = _create_stepper(config, path, program)
        except (OtherProgram, UnknownAlgorithm, UnnamedFile) as error:
            if path is None:
                raise
            # The window asks for the program, so leave out the advice about the command line.
            self.report(RunReport.FAILED, getattr(error, "problem", str(error)))
            self.report(RunReport.PROGRAM_MISSING, str(path))
            return

        self._replace_run(config, stepper, replayed_output)
        self._go_to_opening_step(step, is_recording=path is not None)
        self._print_results_if_ended()

    def _replace_run(self, config: RunConfig, stepper: Stepper, output: CapturedOutput) -> None:
        """Close the current run, if there is one, and take over a new one with its output."""
        self._prepare_replay()
        if self.is_loaded:
            self.stepper.close()
            self.output.clear()
        self.output.extend(output)
        self.config = config
        self.stepper = stepper
        self.edits = UndoHistory(stepper, ShownNames(config, stepper).describe_action)
        self.is_loaded = True  # From here on, the window's thread may interrupt the stepper.
        self.snapshot_maker.start_run(stepper)
        self.snapshot_maker.remember_program(config, stepper.branch)
        self.snapshot_maker.shows_code = not runs_reference_solution(config)
        self.report(RunReport.CONFIG, config)

    def _go_to_opening_step(self, step: int | None, is_recording: bool) -> None:
        """Move a newly opened run to `step`, or to a default step if that is None.

        The default is the start if the run has bookmarks, and otherwise a recording's first
        failure. With neither, the run stays where it is.
        """
        failure = self._find_failure() if is_recording else None
        if step is not None:
            self.go_to(step)
        elif self.stepper.bookmarks.on_branch(self.stepper.branch):
            self.go_to(0)
        elif failure is not None:
            self.go_to(failure.step)


def _create_stepper(
    config: RunConfig, recording: str | Path | None, program: str
) -> tuple[RunConfig, Stepper]:
    """Create the stepper for a run, and return the final configuration and the stepper.

    With a `recording`, the stepper is at its end. `program` is then the path of the recorded
    program, or empty to search for the program. Without a recording, a new run is started, and the
    stepper is just past its set-up.
    """
    if recording is None:
        config, stepper = in_steps(config, source_lines=False, operations=True)
        stepper.skip_set_up()
        return config, stepper
    path = Path(recording)
    exercises = Path(program) if program else locate_recorded_program(path, config.exercises)
    return open_recording(
        path, exercises, checks=config.checks, source_lines=False, operations=True
    )


def export_story(
    story: Story, path: Path, shows_code: bool, report: Callable[[RunReport, object], None]
) -> None:
    """Export a stored story, or one that was made from a branch, and `report` to the window."""
    if path.suffix.lower() in SLIDE_FORMATS:  # Only the window's thread can paint slides.
        report(RunReport.SLIDES_WANTED, (story, path))
        return
    if not shows_code:
        story = structs.replace(story, sources=())
    report(RunReport.NOTED, export_run(story_to_data(story), path))


def export_run(data: dict[str, Any], path: Path) -> str:
    """Write the data of a run in the format that the path selects. Return a note for the user."""
    with reporting_write_errors(path):
        warning = write_export(data, path)
    return f"Saved, but {warning}" if warning else f"Saved as {path}"
