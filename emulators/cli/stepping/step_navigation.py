"""Carries out the commands of the stepping terminal, such as step, back, goto, act and inspect.

A method raises `UsageError` if it cannot be carried out. The run prints messages, rounds and
actions itself, as they happen.
"""

from __future__ import annotations

import contextlib
import signal
import sys
from collections.abc import Iterator
from pathlib import Path

from emulators.base.device_names import Names, device_name, with_names
from emulators.base.errors import UsageError
from emulators.base.time_units import seconds
from emulators.bootstrap.progress import Progress
from emulators.cli.stepping.step_printer import Teller
from emulators.cli.stepping.step_why import Answers
from emulators.cli.terminal.folded_output import FoldedOutput
from emulators.events.event_text import EventDescriber
from emulators.events.model import RawEvent
from emulators.events.text_output import byzantine_sender_note
from emulators.events.value_text import format_message
from emulators.export.saved_run import describe_unplayed_bookmarks, save_run
from emulators.runs.device_names import read_device_names
from emulators.runs.run import RunConfig
from emulators.runs.signal_handlers import handle_signals
from emulators.runs.stepping.action_syntax import describe_action
from emulators.runs.stepping.breakpoints import parse_condition, parse_mark_name
from emulators.runs.stepping.stepper import Stepper, check_message_class
from emulators.runs.stepping.undo_history import Edit, RunEdit, UndoHistory
from emulators.runs.untolerated_faults import describe_untolerated_action
from emulators.simulation.stepping_emulator import PendingMessage
from emulators.stand_ins.output_capture import suppress_output
from emulators.visualization.description import NOBODY
from emulators.visualization.device_menu import list_offers
from emulators.visualization.mark_search import seek_mark
from emulators.visualization.step_filter import StepFilter

_MOST_SHOWN = 50
OVER = "The run is over"
WAITS = "The run is waiting for you: menu lists what a device can do, exit (c) lets the run end"


class Walk:
    """Commands with which a user steps through a run in the terminal. `left` is set when the
    person leaves it. Long output is folded, unless `show_all`.
    """

    def __init__(self, config: RunConfig, stepper: Stepper, show_all: bool = False) -> None:
        self.config = config
        self.stepper = stepper
        self.teller = Teller(config, stepper)
        self.edits = UndoHistory(stepper)
        self.left = False
        self._answers = Answers(stepper, self.teller)
        self._show_all = show_all

    def close(self) -> None:
        """End the run and its copy."""
        self.teller.close()
        self.stepper.close()

    # -- moving

    def step(self, to_change: bool = False) -> bool:
        """Go to the next step that is told, or `to_change`; return False at the end of the run."""
        stepper = self.stepper
        if self.stepper.ended:
            print(f"{OVER}; back (b) goes back, exit (c) shows the results")
            return False
        if stepper.is_waiting:
            print(WAITS)
            return False
        if to_change or self._is_filtered:
            self._jump(range(stepper.position + 1, sys.maxsize), to_change)
        else:
            with self._folded():
                stepper.step()
        if stepper.ended:
            print(OVER)
        return not stepper.ended

    def back(self) -> None:
        """Go back to the step before that is told."""
        if self.stepper.position == 0:
            raise UsageError("this is the beginning")
        if self._is_filtered:
            self._jump(range(self.stepper.position - 1, -1, -1), how="Back: ")
            return
        with self._progress():
            self.stepper.back()
        self._say_where("Back to")

    def _jump(self, steps: range, to_change: bool = False, how: str = "") -> None:
        """Go to the first of some steps that is told, and print only that one."""
        with self._progress():
            stop = next(self.teller.stops(steps, to_change))  # beginning and end are always told
            with suppress_output():
                self.stepper.go_to(stop)
        print(end=how)
        self.teller.tell(stop)

    def skip_set_up(self) -> None:
        """Go to the end of the set-up of a live run, and say so if it has one."""
        with self._progress():
            self.stepper.skip_set_up()
        if self.stepper.position > 0:
            print(f"The set-up is over at step {self.stepper.position}; back (b) goes into it")

    def open_at_failure(self) -> bool:
        """Go back to the first failure so far, and print it; return False if there is none."""
        with self._progress():
            failure = self.teller.step().failure
            if failure is None:
                return False
            self.stepper.go_to(min(failure.step, self.stepper.position))
        self.teller.tell(failure.step)
        with self._progress():
            lines = self._answers.failure_with_output()
        for line in lines:
            print(line)
        return True

    def go_to(self, step: int) -> None:
        """Move to a step of the present branch, or to its end."""
        backwards = step < self.stepper.position
        with self._told():
            self.stepper.go_to(step)
        if backwards or self.stepper.position != step:
            self._say_where("Now at")

    def until(self, condition: str) -> None:
        """Run until a condition that the user typed is true."""
        if word := parse_mark_name(condition):
            with self._progress():
                found = next(filter(None, seek_mark(self.config, self.stepper, word)))
            with self._told():
                self.stepper.go_to(found)
            self._say_where("Stopped at", f" ({word})")
            return
        predicate = parse_condition(condition)
        emulator = self.stepper.emulator
        predicate.validate(emulator)
        with self._told():
            held = self.stepper.run_until(lambda event: predicate(emulator, event))
        trouble = predicate.describe_error(emulator)
        if held and not predicate.is_broken:
            self._say_where("Stopped at", f" ({predicate.text})")
        elif predicate.is_broken:
            raise UsageError(f"{predicate.text} cannot be evaluated: {trouble}")
        else:
            where = OVER if self.stepper.ended else f"Step {self.stepper.position}"
            print(f"{where}: {predicate.text} never held" + (f"; {trouble}" if trouble else ""))

    def leave(self) -> None:
        """Stop stepping, and let the run continue to its end."""
        self.left = True

    def quit(self) -> None:
        """End the run where it is, as Ctrl-C does."""
        raise KeyboardInterrupt

    def finish(self) -> None:
        """Let the run continue to its end."""
        with self._told():
            self.stepper.finish()

    def _progress(self) -> Progress:
        return Progress("Running", details=lambda: f"step {self.stepper.position:,}")

    @contextlib.contextmanager
    def _told(self) -> Iterator[None]:
        """Context manager: of the steps that are made, print those that are told."""
        first = self.stepper.position + 1
        with self._folded():
            if not self._is_filtered:
                yield
                return
            with suppress_output():
                yield
            for stop in self.teller.stops(range(first, self.stepper.position + 1)):
                self.teller.tell(stop)

    @contextlib.contextmanager
    def _folded(self) -> Iterator[None]:
        """Context manager: shorten repetitive output, such as many rounds without a message."""
        if self._show_all:
            with self._progress():
                yield
            return
        with self._progress(), contextlib.redirect_stdout(FoldedOutput(sys.stdout)) as output:
            try:
                yield
            finally:
                if not self.stepper.ended:
                    output.flush()  # the present round is not over
                output.end()

    def _say_where(self, how: str, why: str = "") -> None:
        stepper = self.stepper
        last = stepper.last
        at = f"step {stepper.position}" if stepper.position else "the beginning"
        what = OVER if stepper.ended else stepper.emulator.describe_time()
        if last is not None and not stepper.ended:
            what += f": {self._describe(last)}"
        print(f"{how} {at}, {what}{why}" if stepper.position else f"{how} {at}{why}")

    def _describe(self, event: RawEvent) -> str:
        describer = EventDescriber(self._names(), self.config.declared_lecture.picture.sentences)
        for invocation in self.stepper.trace.of("invoke"):
            describer.note(invocation)
        return describer.clause(event)

    def _names(self) -> Names:
        return read_device_names(self.stepper.emulator, self.config.declared_lecture.picture)

    # -- fewer steps

    @property
    def _is_filtered(self) -> bool:
        return self.teller.filter != StepFilter()

    def switch_broadcasts(self) -> None:
        """Let a broadcast be one step, or again one for each of its messages."""
        chosen = self.teller.filter
        self.teller.filter = chosen._replace(broadcasts=not chosen.broadcasts)
        print("Each message is a step again" if chosen.broadcasts else "A broadcast is one step")

    def only(self, words: list[str]) -> None:
        """Tell only the steps of a device, of a class of messages, or of both; without, all."""
        devices = [int(word) for word in words if word.isdecimal()]
        classes = [word for word in words if not word.isdecimal() and word != "device"]
        if devices[1:] or classes[1:]:
            raise UsageError("only takes a device, a message class, or both, as in: only 2 Vote")
        for device in devices:
            self._check_device(device)
        for name in classes:
            check_message_class(name, self.stepper.emulator)
        self.teller.filter = self.teller.filter._replace(
            device=devices[0] if devices else NOBODY, type="".join(classes)
        )
        whose = "".join(f" from and to {device_name(device, self._names())}" for device in devices)
        which = " ".join([*classes, f"messages{whose}"])
        print(
            f"Only {which}; type only by itself to show all again"
            if devices or classes
            else "All messages"
        )

    # -- messages in transit

    def queue(self, device: int | None = None) -> None:
        """Print the messages in transit, to all devices or to one."""
        if device is not None:
            self._check_device(device)
        waiting = [
            pending
            for pending in self.stepper.waiting()
            if device in (None, pending.envelope.destination)
        ]
        whose = "" if device is None else f" to {device_name(device, self._names())}"
        if not waiting:
            print(f"No message is in transit{whose}")
            return
        print(f"Messages in transit{whose}: {len(waiting)}")
        names = self._names()
        for pending in waiting[:_MOST_SHOWN]:
            envelope = pending.envelope
            sender = device_name(envelope.sender, names)
            destination = device_name(envelope.destination, names)
            text = f"{format_message(envelope)} from {sender} to {destination}"
            origin = byzantine_sender_note(envelope, self.stepper.emulator.liars)
            print(f"{pending.serial:6}  {text}{origin}  ({self._fate(pending)})")
        if len(waiting) > _MOST_SHOWN:
            print(f"        and {len(waiting) - _MOST_SHOWN} more")

    def _fate(self, pending: PendingMessage) -> str:
        emulator = self.stepper.emulator
        if emulator.ports[pending.envelope.destination].ended:
            return "its device has ended"
        if pending.is_held:
            return "is held back"
        if pending.ready:
            return "has arrived"
        if emulator.synchronous:
            return "arrives with the next round"
        return f"arrives at {seconds(pending.envelope.arrives):.6g} virtual seconds"

    def first_waiting(self) -> int:
        """Return the number of the first message that can be received now."""
        living = [
            pending.serial
            for pending in self.stepper.waiting()
            if not self.stepper.emulator.ports[pending.envelope.destination].ended
        ]
        if not living:
            raise UsageError("no message is in transit")
        return living[0]

    def pick(self, message: int | None = None) -> None:
        """Choose the message that is received next, by default the first."""
        self.act("pick", self.first_waiting() if message is None else message)

    def pick_for(self, device: int, place: int) -> None:
        """Choose a message to a device by its place in the queue, which begins with 0."""
        self._check_device(device)
        waiting = [
            pending.serial
            for pending in self.stepper.waiting()
            if pending.envelope.destination == device
        ]
        if place >= len(waiting):
            there = f"choose from 0 to {len(waiting) - 1}" if waiting else "none is in transit"
            raise UsageError(f"there is no message {place} to device {device}; {there}")
        self.pick(waiting[place])

    def act(self, kind: str, subject: int = 0) -> None:
        """Carry out an action, such as to drop a message or crash a device."""
        with self.edits.editing_run():
            self.stepper.act(kind, subject)

    def act_as_typed(self, line: str) -> None:
        """Carry out a typed action. The run prints its events; without any, it is confirmed."""
        events = len(self.stepper.trace)
        with self.edits.editing_run():
            action = self.stepper.do(line)
            remarks = (self.stepper.action_note, describe_untolerated_action(self.config, action))
            for remark in filter(None, remarks):
                print(remark)
            with self._folded():
                self.stepper.follow()
        if len(self.stepper.trace) == events:
            print(f"Done: {with_names(describe_action(action), self._names())}")

    def undo(self) -> None:
        """Take back the last thing done to the run or to its bookmarks."""
        with self._progress(), suppress_output():
            edit = self.edits.undo()
        self._say_edit("Undone", edit)

    def redo(self) -> None:
        """Restore what was undone last."""
        with self._progress(), suppress_output():
            edit = self.edits.redo()
        self._say_edit("Redone", edit)

    def _say_edit(self, verb: str, edit: Edit) -> None:
        text = f"{verb}: {with_names(edit.description, self._names())}"
        if isinstance(edit, RunEdit):
            self._say_where(f"{text}. Now at")
        else:
            print(text)

    def menu(self, device: int) -> None:
        """Print what can be done to a device, and how to type it."""
        self._check_device(device)
        with self._progress():
            found = list_offers(self.teller.step(), device)
        width = max(len(offer.line) for offer in found)
        for offer in found:
            reason = f" (not now: {offer.refusal})" if offer.refusal else ""
            print(f"  {offer.line:{width}}  {offer.title}{reason}")

    # -- devices

    def state(self, device: int) -> None:
        """Print the line at which a device stands, its marks, attributes and local variables."""
        self._check_device(device)
        with self._progress():
            self.teller.tell_state(device)

    def switch_code(self) -> None:
        """Show the lines of the program from now on, or hide them."""
        self.teller.shows_code = not self.teller.shows_code
        print("The code is shown" if self.teller.shows_code else "The code is hidden")

    def why(self, question: str) -> None:
        """Go to the step that has made something so, and print the lines that have done it."""
        with self._progress():
            lines = self._answers.answer(question)
        print("\n".join(lines))

    def explore(self, check: str) -> None:
        """Search from the current step, and go to the failure of a run that goes wrong."""
        from emulators.commands import branch_search  # The model checker is slow to import.

        progress = Progress("Searching", unit="states", budget=branch_search.SEARCH_SECONDS)

        def count(states: int, depth: int, frontier: int) -> None:
            progress.n = states

        # Ctrl-C ends only the search, and not the run.
        with handle_signals({"SIGINT": signal.default_int_handler}), progress:
            result = branch_search.search_from_here(self.config, self.stepper, count, check)
        print("\n".join(result.lines()))
        example = result.answer.counterexample
        if example is None:
            return
        with self.edits.editing_run():
            branch_search.open_counterexample(self.config, self.stepper, example)
        self.open_at_failure()
        print(f"(why explains it; goto {result.step} shows how it begins; undo leaves the branch)")

    def acting_device(self) -> int:
        """Return the device that sent or received the last message."""
        last = self.stepper.last
        return last.device if last is not None and last.device is not None else 0

    def _check_device(self, device: int) -> None:
        ids = self.stepper.emulator.ids
        if device not in ids:
            raise UsageError(f"there is no device {device}; the devices are 0 to {len(ids) - 1}")

    # -- files

    def save(self, file: str) -> None:
        """Write the run so far as a recording for ``--replay``, with its bookmarks."""
        path = Path(file).expanduser()
        save_run(self.config, self.stepper, path)
        print(f"Saved {path}; --replay {path} replays it; add --type stepping to step through it")
        if self.stepper.bookmarks.on_branch(self.stepper.branch):
            print(f"watch {path} plays it from bookmark to bookmark")
        if left_out := describe_unplayed_bookmarks(self.stepper):
            print(left_out)
