"""Controls a window's run: besides navigating, the user can act on it, save it, or open another."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from msgspec import structs

from emulators.base.device_names import with_names
from emulators.base.errors import UsageError
from emulators.export.formats import FORMATS, SLIDE_FORMATS, TEXT_FORMATS, check_path, write_export
from emulators.export.repeated_run import run_again
from emulators.export.run_data import story_to_data
from emulators.export.saved_run import build_branch_story, describe_unplayed_bookmarks, save_run
from emulators.runs.default_checks import with_default_checks
from emulators.runs.hidden_code import runs_reference_solution
from emulators.runs.load_errors import UnknownAlgorithm
from emulators.runs.recording_header import UnnamedFile
from emulators.runs.recording_reader import locate_recorded_program
from emulators.runs.run import in_steps, open_recording
from emulators.runs.stepping.action_syntax import describe_action
from emulators.runs.stepping.run_in_steps import OtherProgram, config_of_branch
from emulators.runs.stepping.stepper import check_message_class
from emulators.runs.stepping.undo_history import Edit, RunEdit, UndoHistory
from emulators.runs.untolerated_faults import describe_untolerated_action
from emulators.scenarios.actions import LINK_BASE
from emulators.stand_ins.output_capture import listening_to_output
from emulators.visualization.sentences import collect_device_names
from emulators.visualization.step_filter import StepFilter
from emulators.window.model.captured_output import CapturedOutput
from emulators.window.model.navigation import Goal, Navigation

_APPROACH_SPEED = 5.0
"""Steps per second at which the run begins to approach a timeout."""
_BY_HAND = "The run is live: press Play, and right-click a device whenever you like"


class Walk(Navigation):
    """All that the window can ask of a run, in the thread of that run."""

    # -- acting

    def act(self, kind: str, subject: int = 0) -> None:
        """Carry out an action on a message, a device or the network."""
        if kind == "swap":
            self._do(kind)
        elif kind == "cut":
            sender, receiver = divmod(subject, LINK_BASE)
            self._do(f"cut {sender} {receiver}")
        else:
            self._do(f"{kind} {subject}")

    def deliver(self, serial: int) -> None:
        """Let a message be the next that is received, and run until it is."""
        self.act("pick", serial)
        if not self.is_playing:
            self._set_goal(Goal(message=serial))

    def act_as_typed(self, line: str) -> None:
        """Carry out an action as it is typed in the terminal; confirm one that is no event."""
        self._do(line, confirms=True)

    def act_for_form(self, line: str) -> None:
        """Carry out a typed action; why that cannot be done is reported as `refused`."""
        try:
            self.act_as_typed(line)
        except UsageError as error:
            self.report("refused", str(error))

    def _do(self, line: str, confirms: bool = False) -> None:
        """Carry out an action, go to the step that shows it, and say what else has to be known."""
        self.rebuild_if_closed()
        stepper = self.stepper
        position, events = stepper.position, len(stepper.trace)
        with self.output.capture(), self.edits.editing_run():
            try:
                action = stepper.do(line)
            finally:
                if stepper.position < position:
                    self._reported = False
                    self.output.truncate(stepper.emulator.steps)
            remarks = [stepper.action_note, describe_untolerated_action(self.config, action)]
            if action.kind == "timeout" and not self.is_playing:
                remarks.append(self._approach_timeout(action.subject))
            else:
                stepper.follow()
        self._report_end()
        if stepper.ended:
            self.goal = None
        self.use_filter(self.stops)  # the next stop may be another one now
        self.report("acted", action.kind)
        if action.kind == "live":
            remarks.append(_BY_HAND)
        elif confirms and (stepper.position, len(stepper.trace)) == (position, events):
            remarks.insert(0, f"Done: {self._with_names(describe_action(action))}")
        if any(remarks):
            self.report("noted", ". ".join(filter(None, remarks)))

    def _approach_timeout(self, device: int) -> str:
        """Go to the step in which a device times out. Return a note if others come before it.

        The devices that are ready have their turns first, which may be a whole round. Those steps
        are played, because nobody could follow a jump over them.
        """
        self.stepper.step()
        if self.has_timed_out(device):
            return ""
        self.goal = Goal(speed=_APPROACH_SPEED, timeout_of=device)
        return self._with_names(f"Device {device} times out once the steps that are due are done")

    def undo(self) -> None:
        """Take back the last thing done. A run that is left this way stays in the history."""
        self.rebuild_if_closed()
        left = self.stepper.branch
        with self._replaying(self.edits.next_undo):
            edit = self.edits.undo()
        self.maker.undone = (self.maker.undone | {left.number}) - {self.stepper.branch.number}
        self.report("noted", f"Undone: {self._with_names(edit.description)}")

    def redo(self) -> None:
        """Restore what was undone last."""
        self.rebuild_if_closed()
        left = self.stepper.branch
        with self._replaying(self.edits.next_redo):
            edit = self.edits.redo()
        if left.parent is not None and left.steps == left.fork_step:  # only Undo has been there
            self.maker.undone.add(left.number)
        self.maker.undone.discard(self.stepper.branch.number)
        self.report("noted", f"Redone: {self._with_names(edit.description)}")

    @contextmanager
    def _replaying(self, edit: Edit | None) -> Iterator[None]:
        """Context manager: stop, and collect the output anew, if an edit is one of the run."""
        if isinstance(edit, RunEdit):
            self._leave()
            self.output.clear()
        with self.output.capture():
            yield
        self._report_end()

    def _with_names(self, text: str) -> str:
        return with_names(text, collect_device_names(self.step_at(self.stepper.position).devices))

    def inspect(self, index: int) -> None:
        """Choose the device whose attributes are updated at each step."""
        self.maker.lookahead.select(self.config, index)

    def check_filter(self, stops: StepFilter) -> None:
        """Confirm a typed filter. Raises `UsageError` if the program has no such message class."""
        check_message_class(stops.type, self.stepper.emulator)
        self.report("filter_checked", stops)

    def show_code(self, on: bool) -> None:
        """Choose whether reports of failures and exported pages quote the program."""
        self.maker.shows_code = on

    # -- files

    def save(self, path: str) -> None:
        """Write the present branch as a recording, with the bookmarks."""
        self.rebuild_if_closed()
        save_run(self.config, self.stepper, path)
        self.report("saved", path)
        self.report(
            "noted",
            "; ".join(
                filter(None, [f"Saved as {path}", describe_unplayed_bookmarks(self.stepper)])
            ),
        )

    def export(self, path: str) -> None:
        """Write the present branch as a page, as slides, or in the format of another program."""
        self.rebuild_if_closed()
        check_path(Path(path), *FORMATS, *SLIDE_FORMATS)
        ending, stepper = Path(path).suffix.lower(), self.stepper
        if ending in SLIDE_FORMATS:
            self.report("slides_wanted", (build_branch_story(self.config, stepper), Path(path)))
            return
        if ending == ".html" and stepper.bookmarks.on_branch(stepper.branch):
            story = build_branch_story(self.config, stepper)
            data = story_to_data(
                story if self.maker.shows_code else structs.replace(story, sources=())
            )
        else:
            data, _ = run_again(
                config_of_branch(self.config, stepper),
                for_text=ending in TEXT_FORMATS,
                with_code=self.maker.shows_code,
            )
        self.report("noted", export_run(data, Path(path)))

    def open(self, path: str | Path | None, program: str = "", step: int | None = None) -> None:
        """Begin the run, or open a recorded one at a `step`, its failure, or before bookmarks.

        If that cannot be done, the present run stays. A recording whose `program` is not named, and
        cannot be found, is reported as `program_missing`.
        """
        config = replace(self.config, finding=None)
        if config.records_checks and path is not None:  # they belong to one recording
            config = replace(config, checks=())
        config = with_default_checks(config)
        replayed_output = CapturedOutput()
        try:
            with listening_to_output(replayed_output.on_output), self.output.capture():
                if path is None:
                    config, stepper = in_steps(config, source_lines=False, operations=True)
                    stepper.skip_set_up()
                else:
                    found = (
                        Path(program)
                        if program
                        else locate_recorded_program(Path(path), config.exercises)
                    )
                    config, stepper = open_recording(
                        Path(path), found, checks=config.checks, source_lines=False, operations=True
                    )
        except (OtherProgram, UnknownAlgorithm, UnnamedFile) as error:
            if path is None:
                raise
            self.report("failed", getattr(error, "problem", str(error)))
            self.report("program_missing", str(path))
            return
        self._leave()
        if self.is_loaded:
            self.stepper.close()
            self.output.clear()
        self.output.extend(replayed_output)
        self.config, self.stepper, self.is_loaded = config, stepper, True
        self.edits = UndoHistory(stepper)
        self.maker.ends = {stepper.branch.number: stepper.position} if stepper.ended else {}
        self.maker.undone = set()
        self.maker.shows_code = not runs_reference_solution(config)
        self.report("config", config)
        failure = None
        if path is not None:
            # This describes the last few steps too, so that a failure among them needs no new copy.
            failure = self.maker.lookahead.describe_step(config, stepper, stepper.position).failure
        if step is not None:
            self.go_to(step)
        elif stepper.bookmarks.on_branch(stepper.branch):
            self.go_to(0)
        elif failure is not None:
            self.go_to(failure.step)
        self._report_end()


def export_run(data: dict[str, Any], path: Path) -> str:
    """Write the data of a run in the format of a file; return what to tell of that."""
    try:
        warning = write_export(data, path)
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None
    return f"Saved, but {warning}" if warning else f"Saved as {path}"
