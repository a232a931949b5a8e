"""Carries out the commands of the stepping terminal, and prints what they have done.

The run prints its messages, rounds and actions itself, as they happen. While a filter is on, that
output is suppressed, and the steps that pass the filter are printed instead.
"""

from __future__ import annotations

import contextlib
import signal
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

from emulators.engine.events.event_text import EventDescriber
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.device_names import read_device_names
from emulators.execution.runs.run import RunConfig
from emulators.execution.runs.signal_handlers import handle_signals
from emulators.execution.runs.stepping.bookmarks import Bookmark, BookmarksView
from emulators.execution.runs.stepping.breakpoints import BreakCondition, check_message_class
from emulators.execution.runs.stepping.command_syntax import QueuePosition, parse_message_selection
from emulators.execution.runs.stepping.live_offer import find_reason_to_go_live
from emulators.execution.runs.stepping.message_choice import (
    find_first_message,
    resolve_message_choice,
)
from emulators.execution.runs.stepping.refusals import NO_BOOKMARKS, check_device_index
from emulators.execution.runs.stepping.shown_names import ShownDevices, ShownNames, SoughtWords
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.execution.runs.stepping.undo_history import Edit, RunEdit, UndoHistory
from emulators.support.base.device_names import Names, device_name, with_names
from emulators.support.base.errors import UsageError
from emulators.support.base.user_paths import anchor_path
from emulators.support.bootstrap.progress import Progress
from emulators.ui.cli.stepping.step_printer import StepPrinter, print_messages_in_transit
from emulators.ui.cli.stepping.step_why import WhyCommand
from emulators.ui.cli.terminal.folded_output import FoldedOutput
from emulators.views.export.saved_run import describe_unplayed_bookmarks, save_run
from emulators.views.visualization.annotation_search import seek_annotation, seek_key_moment
from emulators.views.visualization.device_menu import list_offers
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.typed_actions import perform_action

RUN_IS_OVER = "The run is over"


class TerminalStepper:
    """The commands with which the user steps through a run in the terminal.

    A method raises `UsageError` if it cannot be carried out. Repetitive output is folded, unless
    `show_all` is set.
    """

    def __init__(self, config: RunConfig, stepper: Stepper, show_all: bool = False) -> None:
        self.config = config
        self.stepper = stepper
        self.printer = StepPrinter(config, stepper)
        self.edits = UndoHistory(stepper, ShownNames(config, stepper).describe_action)
        self.has_user_left = False
        self._why_command = WhyCommand(stepper, self.printer)
        self._show_all = show_all

    def close(self) -> None:
        """End the run, and the lookahead copy of it from which its steps are described."""
        self.printer.close()
        self.stepper.close()

    # -- moving

    def step(self, to_change: bool = False) -> bool:
        """Go to the next step that passes the filter. Return whether the run can go on from there.

        With `to_change`, the step must also change a mark of a device.
        """
        if self.stepper.ended:
            print(f"{RUN_IS_OVER}; back (b) goes back, exit (c) shows the results")
            return False
        if self.stepper.is_waiting:
            print(self._describe_wait())
            print(
                "The run is waiting for you: menu lists what a device can do, exit (c) lets the "
                "run end"
            )
            return False
        self._take_step(to_change)
        return not self.stepper.ended

    def _take_step(self, to_change: bool) -> None:
        """Move on as `step` describes and print the step. Say so if the run ends there."""
        if to_change or self.printer.filter.skips_steps:
            later_steps = range(self.stepper.position + 1, sys.maxsize)
            stop = self._go_to_first_stop(later_steps, to_change=to_change)
            self.printer.print_step(stop)
        else:
            with self._folding_output():
                self.stepper.step()
            if self.stepper.is_idle:
                print(self._describe_wait())
        if self.stepper.ended:
            print(RUN_IS_OVER)

    def back(self) -> None:
        """Go back to the previous step that passes the filter."""
        if self.stepper.position == 0:
            raise UsageError("this is the beginning")
        if self.printer.filter.skips_steps:
            earlier_steps = range(self.stepper.position - 1, -1, -1)
            stop = self._go_to_first_stop(earlier_steps)
            print("Back: ", end="")
            self.printer.print_step(stop)
        else:
            with self._showing_progress():
                self.stepper.back()
            print(f"Back to {self._describe_position()}")

    def _go_to_first_stop(self, steps: range, to_change: bool = False) -> int:
        """Go silently to the first of these steps that passes the filter, and return its number."""
        with self._showing_progress():
            # There is always one, because the beginning and the end pass every filter.
            stop = next(self.printer.iter_stops(steps, changes=to_change))
            with suppress_output():
                self.stepper.go_to(stop)
        return stop

    def skip_set_up(self) -> None:
        """Go to the end of the set-up of a live run, and say so if it has one."""
        with self._showing_progress():
            self.stepper.skip_set_up()
        if self.stepper.position > 0:
            print(f"The set-up is over at step {self.stepper.position}; back (b) goes into it")

    def go_to_failure(self) -> bool:
        """Go back to the first failure so far, and print it. Return False if there is none."""
        with self._showing_progress():
            failure = self.printer.describe_step().failure
            if failure is None:
                return False
            self.stepper.go_to(min(failure.step, self.stepper.position))
        self.printer.print_step(failure.step)
        with self._showing_progress():
            lines = self._why_command.explain_failure_if_it_prints()
        for line in lines:
            print(line)
        return True

    def go_to(self, step: int) -> None:
        """Go to a step of the current branch, or to its end if it has fewer steps."""
        is_backward = step < self.stepper.position
        with self._printing_steps():
            self.stepper.go_to(step)
        if is_backward or self.stepper.position != step:
            print(f"Now at {self._describe_position()}")

    def go_to_key_moment(self) -> None:
        """Go to the next key moment or the end. In a run without key moments, go to a change."""
        if self.stepper.ended or self.stepper.is_waiting:
            self.step()  # This says why the run cannot go on.
            return
        later_steps = range(self.stepper.position + 1, sys.maxsize)
        changes = self.printer.iter_stops(later_steps, changes=True)
        target = _complete_search(seek_key_moment(self.config, self.stepper, changes))
        with suppress_output():
            self.stepper.go_to(target)
        self.printer.print_step(target)

    def run_until(self, condition: str) -> None:
        """Run until a typed condition holds, or until the mark that it names changes."""
        target = ShownNames(self.config, self.stepper).parse_condition(condition)
        if not isinstance(target, SoughtWords):
            self._run_to_condition(target)
            return

        step = _complete_search(seek_annotation(self.config, self.stepper, *target))
        with self._printing_steps():
            self.stepper.go_to(step)
        print(f"Stopped at {self._describe_position()} ({target.text})")

    def _run_to_condition(self, condition: BreakCondition) -> None:
        stepper = self.stepper
        emulator = stepper.emulator
        with self._printing_steps():
            is_met = stepper.run_until(lambda event: condition(emulator, event))

        error = condition.describe_error(emulator)
        if condition.is_broken:
            raise UsageError(f"{condition.text} cannot be evaluated: {error}")
        if is_met:
            print(f"Stopped at {self._describe_position()} ({condition.text})")
            return
        location = RUN_IS_OVER if stepper.ended else f"Step {stepper.position}"
        line = f"{location}: {condition.text} never held"
        print(f"{line}; {error}" if error else line)

    def leave(self) -> None:
        """Stop reading commands, so that the run goes on to its end."""
        self.has_user_left = True

    def quit(self) -> None:
        """End the run where it is, as Ctrl-C does."""
        if self.stepper.ended:
            self.finish()  # gives the properties their verdicts
        raise KeyboardInterrupt

    def finish(self) -> None:
        """Let the run go on to its end."""
        with self._printing_steps():
            self.stepper.finish()

    # -- output

    def _showing_progress(self) -> Progress:
        return Progress("Running", details=lambda: f"step {self.stepper.position:,}")

    @contextlib.contextmanager
    def _printing_steps(self) -> Iterator[None]:
        """Context manager: of the steps that the block takes, print those that pass the filter."""
        first_step = self.stepper.position + 1
        with self._folding_output():
            if not self.printer.filter.skips_steps:
                yield  # The run prints all its steps itself.
                return
            with suppress_output():
                yield
            for stop in self.printer.iter_stops(range(first_step, self.stepper.position + 1)):
                self.printer.print_step(stop)

    @contextlib.contextmanager
    def _folding_output(self) -> Iterator[None]:
        """Context manager: shorten repetitive output, such as many rounds without a message."""
        with self._showing_progress():
            if self._show_all:
                yield
                return
            with contextlib.redirect_stdout(FoldedOutput(sys.stdout)) as output:
                try:
                    yield
                finally:
                    if not self.stepper.ended:
                        output.flush()  # The current round is not over, so it is not folded.
                    output.end()

    def _describe_position(self) -> str:
        stepper = self.stepper
        if stepper.position == 0:
            return "the beginning"
        if stepper.ended:
            return f"step {stepper.position}, {RUN_IS_OVER}"
        text = f"step {stepper.position}, {stepper.emulator.describe_time()}"
        event = stepper.last
        if event is None:
            return text
        if stepper.is_idle:
            return f"{text}: {self._describe_wait()}"

        sentences = self.config.declared_lecture.picture.sentences
        describer = EventDescriber(self._read_device_names(), sentences)
        # The response to an operation is described in terms of its invocation.
        for invocation in stepper.trace.of("invoke"):
            describer.note(invocation)
        return f"{text}: {describer.clause(event)}"

    def _describe_wait(self) -> str:
        return to_plain_text(self.printer.describe_step().sentence)

    @property
    def shown_devices(self) -> ShownDevices:
        """Translates between the devices' indices and what the user sees and types."""
        return ShownNames(self.config, self.stepper).devices

    def _read_device_names(self) -> Names:
        return read_device_names(self.stepper.emulator, self.config.declared_lecture.picture)

    # -- filtering steps

    def toggle_broadcasts(self) -> None:
        """Switch between one step for a whole broadcast, and one for each of its messages."""
        joins_broadcasts = not self.printer.filter.broadcasts
        self.printer.filter = self.printer.filter._replace(broadcasts=joins_broadcasts)
        print("A broadcast is one step" if joins_broadcasts else "Each message is a step again")

    def filter_messages(self, words: list[str]) -> None:
        """Stop only at the messages that the words after ``only`` select. No words select all."""
        selection = parse_message_selection(words)
        if selection.device is not None:
            self._check_device(selection.device)
        check_message_class(selection.class_name)
        self.printer.filter = self.printer.filter.with_selection(selection)

        if selection.device is None and not selection.class_name:
            print("All messages")
            return
        label = ShownNames(self.config, self.stepper).describe_selector(selection.class_name)
        messages = f"{label} messages" if label else "messages"
        if selection.device is not None:
            messages += f" from and to {device_name(selection.device, self._read_device_names())}"
        print(f"Only {messages}; type only by itself to show all again")

    # -- messages in transit

    def print_queue(self, device: int | None = None) -> None:
        """Print the messages in transit, to all devices or to one."""
        if device is not None:
            self._check_device(device)
        print_messages_in_transit(self.stepper, device, self._read_device_names())

    def find_first_message(self) -> int:
        """Return the number of the message that `pick` takes by default."""
        return find_first_message(self.stepper)

    def pick(self, message: QueuePosition | int | None = None) -> None:
        """Make a message the next to be received. By default, it is the first one in transit."""
        self.act("pick", resolve_message_choice(self.stepper, message))

    # -- acting

    def act(self, kind: str, subject: int = 0) -> None:
        """Carry out an action as `Stepper.act` does, in a way that can be undone."""
        with self.edits.editing_run():
            self.stepper.act(kind, subject)

    def act_as_typed(self, line: str) -> None:
        """Carry out a typed action. The run prints its events. If it has none, it is confirmed."""
        old_event_count = len(self.stepper.trace)
        with self.edits.editing_run():
            outcome = perform_action(self.config, self.stepper, line)
            for note in outcome.notes:
                print(note)
            with self._folding_output():
                self.stepper.follow()
        if len(self.stepper.trace) == old_event_count:
            print(outcome.format_confirmation(self._read_device_names()))
        if reason := find_reason_to_go_live(self.stepper):
            print(f"{with_names(reason, self._read_device_names())}. To go on, type live")

    def undo(self) -> None:
        """Undo the last edit of the run or of its bookmarks."""
        with self._showing_progress(), suppress_output():
            edit = self.edits.undo()
        print(f"Undone: {self._describe_edit(edit)}")

    def redo(self) -> None:
        """Restore the edit that was undone last."""
        with self._showing_progress(), suppress_output():
            edit = self.edits.redo()
        print(f"Redone: {self._describe_edit(edit)}")

    def _describe_edit(self, edit: Edit) -> str:
        """Describe an edit that has just been undone or redone, and where that has left the run."""
        description = with_names(edit.description, self._read_device_names())
        if isinstance(edit, RunEdit):
            return f"{description}. Now at {self._describe_position()}"
        return description

    # -- inspecting

    def print_menu(self, device: int | None) -> None:
        """Print the actions on a device, or on the acting device for None, as they are typed."""
        index = self._resolve_device(device)
        with self._showing_progress():
            offers = list_offers(self.printer.describe_step(), index)
        devices = self.shown_devices
        lines = [devices.spell_action(offer.line) for offer in offers]
        width = max(map(len, lines))
        for line, offer in zip(lines, offers, strict=True):
            print(f"  {line:{width}}  {offer.title}")

    def print_state(self, device: int | None) -> None:
        """Print the line, marks and variables of a device, or of the acting device for None."""
        index = self._resolve_device(device)
        with self._showing_progress():
            self.printer.print_state(index)

    def toggle_code(self) -> None:
        """Show the lines of the program from now on, or hide them."""
        self.printer.shows_code = not self.printer.shows_code
        print("The code is shown" if self.printer.shows_code else "The code is hidden")

    def ask_why(self, question: str) -> None:
        """Go to the step that answers a typed question, and print the explanation."""
        with self._showing_progress():
            lines = self._why_command.answer(question)
        print("\n".join(lines))

    def explore(self, check: str) -> None:
        """Search from the current step, and go to the failure of a run that goes wrong.

        `check` is an argument of ``explore --check``, or empty for the usual properties.
        """
        from emulators.commands import branch_search  # The model checker is slow to import.

        progress = Progress("Searching", unit="states", budget=branch_search.SEARCH_SECONDS)

        def show_progress(states: int, depth: int, frontier: int) -> None:
            progress.n = states

        # Ctrl-C ends only the search, and not the run.
        with handle_signals({"SIGINT": signal.default_int_handler}), progress:
            result = branch_search.search_from_here(self.config, self.stepper, show_progress, check)
        print("\n".join(result.format_lines()))
        counterexample = result.answer.counterexample
        if counterexample is None:
            return
        with self.edits.editing_run():
            branch_search.open_counterexample(self.config, self.stepper, counterexample)
        self.go_to_failure()
        print(f"(why explains it; goto {result.step} shows how it begins; undo leaves the branch)")

    def get_acting_device(self) -> int:
        """Return the index of the device that has taken the current step, or 0 if none has."""
        event = self.stepper.last
        if event is None or event.device is None:
            return 0
        return event.device

    def _resolve_device(self, index: int | None) -> int:
        if index is None:
            return self.get_acting_device()
        self._check_device(index)
        return index

    def _check_device(self, index: int) -> None:
        check_device_index(index, len(self.stepper.emulator.ids))

    # -- bookmarks and files

    def set_caption(self, text: str) -> None:
        """Bookmark the current step with this caption, or change the caption of its bookmark."""
        bookmark = self._view_bookmarks().make_captioned_bookmark(text)
        self.edits.put_bookmark(bookmark)
        print(_format_bookmark(bookmark))

    def set_answer(self, answer: str) -> None:
        """Turn the caption of the current step into a question with this answer."""
        bookmark = self._view_bookmarks().make_answered_bookmark(answer)
        self.edits.put_bookmark(bookmark)
        print(_format_bookmark(bookmark))

    def remove_bookmark(self) -> None:
        """Remove the bookmark of the current step."""
        bookmark = self._view_bookmarks().require_bookmark()
        self.edits.remove_bookmark(bookmark)
        print(f"Removed the bookmark at step {bookmark.step}")

    def print_bookmarks(self) -> None:
        """Print the bookmarks of all branches."""
        if not self.stepper.bookmarks:
            print(NO_BOOKMARKS)
        for bookmark in self.stepper.bookmarks:
            is_on_other_branch = not bookmark.is_on(self.stepper.branch)
            print(_format_bookmark(bookmark, is_on_other_branch))

    def _view_bookmarks(self) -> BookmarksView:
        stepper = self.stepper
        return BookmarksView.from_step(stepper.bookmarks, stepper.branch, stepper.position)

    def save(self, file: str) -> None:
        """Write the run so far as a recording, with its bookmarks, and say how to open it."""
        path = anchor_path(Path(file).expanduser())
        save_run(self.config, self.stepper, path)
        print(f"Saved {path}; --replay {path} replays it; add --type stepping to step through it")
        if self.stepper.bookmarks.on_branch(self.stepper.branch):
            print(f"watch {path} plays it from bookmark to bookmark")
        if unplayed_note := describe_unplayed_bookmarks(self.stepper):
            print(unplayed_note)


def _format_bookmark(bookmark: Bookmark, is_on_other_branch: bool = False) -> str:
    """Return a line such as "Bookmark at step 5: Who wins? (answer: Nobody)"."""
    line = f"Bookmark at step {bookmark.step}"
    if is_on_other_branch:
        line += " of another branch"
    if bookmark.text or bookmark.answer:
        line += f": {bookmark.text}"
    if bookmark.answer:
        line += f" (answer: {bookmark.answer})"
    return line


def _complete_search(search: Iterator[int | None]) -> int:
    """Return the step that a search finds. Ctrl-C ends only the search, with a `UsageError`."""
    canceled = threading.Event()
    progress = Progress("Searching", unit="steps", details=lambda: "Ctrl-C cancels")
    with handle_signals({"SIGINT": lambda *_: canceled.set()}), progress:
        while not canceled.is_set():
            step = next(search)
            if step is not None:
                return step
            progress.update()
    raise UsageError("the search was stopped")
