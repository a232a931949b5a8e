"""Commands of the stepping terminal: step, back, goto, inspect, and what they print.

Each command is a method, which raises `UsageError` if it cannot be carried out. The run prints
messages, rounds and actions itself, as they happen.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import takewhile
from pathlib import Path

from emulators.base.errors import UsageError, safe_str
from emulators.base.usage_error import closest_match
from emulators.check.describe_violations import describe_event
from emulators.cli.stepping import step_bookmarks
from emulators.cli.stepping.step_teller import Teller
from emulators.cli.stepping.step_why import Answers
from emulators.cli.terminal.folded_output import FoldedOutput
from emulators.kernel.time_units import seconds
from emulators.page.saved_run import save_run
from emulators.picture.asking.questions import device_in, names_in
from emulators.picture.description import NOBODY
from emulators.picture.offers import offers
from emulators.picture.step_filter import StepFilter
from emulators.runs.run import RunConfig
from emulators.runs.stepping.action_syntax import SYNTAX, Syntax, describe_action
from emulators.runs.stepping.breakpoints import parse_condition
from emulators.runs.stepping.stepper import Stepper, check_message_class
from emulators.runs.unpromised import beyond_model
from emulators.simulation.stepping_emulator import PendingMessage
from emulators.start.progress import Progress
from emulators.stdlib.output_capture import without_output
from emulators.trace.console_and_log_files import from_liar

_MOST_SHOWN = 50
OVER = "The run is over"
WAITS = "The run waits for you: menu lists what a device can do, exit (c) lets the run end"


class Walk:
    """Commands with which a user steps through a run in the terminal. `left` is set when the
    person leaves it. Long output is folded, unless `show_all`.
    """

    def __init__(self, config: RunConfig, stepper: Stepper, show_all: bool = False) -> None:
        self.config = config
        self.stepper = stepper
        self.teller = Teller(config, stepper)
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
            with without_output():
                self.stepper.go_to(stop)
        print(end=how)
        self.teller.tell(stop)

    def open_at_failure(self) -> bool:
        """Go back to the first failure so far, and print it; return False if there is none."""
        with self._progress():
            failure = self.teller.step().failure
            if failure is None:
                return False
            self.stepper.go_to(min(failure.step, self.stepper.position))
        self.teller.tell(failure.step)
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
        predicate = parse_condition(condition)
        emulator = self.stepper.emulator
        predicate.check(emulator)
        with self._told():
            held = self.stepper.run_until(lambda event: predicate(emulator, event))
        trouble = predicate.trouble(emulator)
        if held and not predicate.broken:
            self._say_where("Stopped at", f" ({predicate.text})")
        elif predicate.broken:
            raise UsageError(f"{predicate.text} cannot be worked out: {trouble}")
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
            with without_output():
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
        what = OVER if stepper.ended else stepper.emulator.when()
        if last is not None and last.envelope is None and not stepper.ended:
            what += f": {describe_event(last)}"
        elif last is not None and not stepper.ended:
            what += f": {last.kind.capitalize()} {safe_str(last.message)}"
            what += from_liar(last.subject, stepper.emulator.liars)
        print(f"{how} {at}, {what}{why}" if stepper.position else f"{how} {at}{why}")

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
            raise UsageError("only takes one device, one class of messages, or both: only 2 Vote")
        for device in devices:
            self._check_device(device)
        for name in classes:
            check_message_class(name, self.stepper.emulator)
        self.teller.filter = self.teller.filter._replace(
            device=devices[0] if devices else NOBODY, type="".join(classes)
        )
        whose = "".join(f" from and to device {device}" for device in devices)
        which = " ".join([*classes, f"messages{whose}"])
        print(f"Only {which}; only alone shows all" if devices or classes else "All messages")

    # -- messages in transit

    def queue(self, device: int | None = None) -> None:
        """Print the messages in transit, to all devices or to one."""
        if device is not None:
            self._check_device(device)
        waiting = [
            one for one in self.stepper.waiting() if device in (None, one.envelope.destination)
        ]
        whose = "" if device is None else f" to device {device}"
        if not waiting:
            print(f"No message is in transit{whose}")
            return
        print(f"Messages in transit{whose}: {len(waiting)}")
        for one in waiting[:_MOST_SHOWN]:
            origin = from_liar(one.envelope, self.stepper.emulator.liars)
            print(f"{one.serial:6}  {safe_str(one.envelope.open())}{origin}  ({self._fate(one)})")
        if len(waiting) > _MOST_SHOWN:
            print(f"        and {len(waiting) - _MOST_SHOWN} more")

    def _fate(self, one: PendingMessage) -> str:
        emulator = self.stepper.emulator
        if emulator.ports[one.envelope.destination].ended:
            return "its device has ended"
        if one.is_held:
            return "is held back"
        if one.ready:
            return "has arrived"
        if emulator.synchronous:
            return "arrives with the next round"
        return f"arrives at {seconds(one.envelope.arrives):.6g} virtual seconds"

    def first_waiting(self) -> int:
        """Return the number of the first message that can be received now."""
        living = [
            one.serial
            for one in self.stepper.waiting()
            if not self.stepper.emulator.ports[one.envelope.destination].ended
        ]
        if not living:
            raise UsageError("no message is in transit")
        return living[0]

    def pick(self, message: int | None = None) -> None:
        """Choose the message that is received next, by default the first."""
        self.stepper.act("pick", self.first_waiting() if message is None else message)

    def pick_for(self, device: int, place: int) -> None:
        """Choose a message to a device by its place in the queue, which begins with 0."""
        self._check_device(device)
        waiting = [
            one.serial for one in self.stepper.waiting() if one.envelope.destination == device
        ]
        if place >= len(waiting):
            there = f"there are 0 to {len(waiting) - 1}" if waiting else "none is in transit"
            raise UsageError(f"there is no message {place} to device {device}; {there}")
        self.pick(waiting[place])

    def act(self, kind: str, subject: int = 0) -> None:
        """Carry out an action, such as to drop a message or crash a device."""
        self.stepper.act(kind, subject)

    def act_as_typed(self, line: str) -> None:
        """Carry out a typed action. The run prints its events; without any, it is confirmed."""
        events = len(self.stepper.trace)
        action = self.stepper.do(line)
        for remark in filter(None, (self.stepper.remark, beyond_model(self.config, action))):
            print(remark)
        with self._folded():
            self.stepper.follow()
        if len(self.stepper.trace) == events:
            print(f"Done: {describe_action(action)}")

    def undo(self) -> None:
        """Take back the last action."""
        with self._progress():
            action = self.stepper.undo()
        self._say_where(f"Undone: {describe_action(action)}. Now at")

    def menu(self, device: int) -> None:
        """Print what can be done to a device, and how to type it."""
        self._check_device(device)
        with self._progress():
            found = offers(self.teller.step(), device)
        width = max(len(offer.line) for offer in found)
        for offer in found:
            print(f"  {offer.line:{width}}  {offer.title}")

    # -- devices

    def state(self, device: int) -> None:
        """Print the line at which a device stands, its marks, attributes and local variables."""
        self._check_device(device)
        with self._progress():
            self.teller.tell_state(device)

    def why(self, question: str) -> None:
        """Go to the step that has made something so, and print the lines that have done it."""
        with self._progress():
            lines = self._answers.answer(question)
        print("\n".join(lines))

    def acting_device(self) -> int:
        """Return the device that sent or received the last message."""
        last = self.stepper.last
        return last.device if last is not None and last.device is not None else 0

    def _check_device(self, device: int) -> None:
        ids = self.stepper.emulator.ids
        if device not in ids:
            raise UsageError(f"there is no device {device}; there are 0 to {len(ids) - 1}")

    # -- files

    def save(self, file: str) -> None:
        """Write the run so far as a recording for ``--replay``, with its bookmarks."""
        path = Path(file).expanduser()
        save_run(self.config, self.stepper, path)
        print(f"Saved {path}; --replay {path} runs it again, with --type stepping in steps")
        if self.stepper.bookmarks:
            print(f"watch {path} plays it from bookmark to bookmark")


@dataclass(frozen=True)
class Command:
    """A command of the stepping terminal: its function, argument and help text. `takes` names
    its argument, in brackets where it may be left out.
    """

    word: str
    takes: str
    does: str
    do: Callable[[Walk, str], object]
    as_in: str = ""


def _number(text: str) -> int:
    if not text.isdecimal():
        raise ValueError(text)
    return int(text)


def _pick(walk: Walk, text: str) -> None:
    numbers = [_number(word) for word in text.split()]
    if len(numbers) == 2:
        walk.pick_for(*numbers)
    else:
        walk.pick(_number(text) if text else None)


def _action(syntax: Syntax) -> Command:
    def act(walk: Walk, text: str) -> None:
        walk.act_as_typed(f"{syntax.word} {text}")

    return Command(syntax.word, syntax.takes, syntax.does, act, syntax.example)


def _help(walk: Walk, text: str) -> None:
    print("An empty line makes one step. Commands:")
    for command in COMMANDS.values():
        does = command.does.replace("\n", "\n" + " " * 25)
        print(f"  {f'{command.word} {command.takes} ':23}{does}")


COMMANDS = {
    command.word: command
    for command in (
        Command("back", "", "one step back", lambda walk, text: walk.back()),
        Command("goto", "N", "to step N", lambda walk, text: walk.go_to(_number(text)), "goto 12"),
        Command(
            "until",
            "CONDITION",
            "on until it holds: a message type, round 5, device[2].leader == 2",
            lambda walk, text: walk.until(text),
            "until round 5",
        ),
        Command(
            "next",
            "",
            "on to the next step that changes what a device shows",
            lambda walk, text: walk.step(to_change=True),
        ),
        Command(
            "together",
            "",
            "a broadcast as one step, on or off",
            lambda walk, text: walk.switch_broadcasts(),
        ),
        Command(
            "only",
            "[D] [CLASS]",
            "only the messages of device D, of a class, or both; alone: all again",
            lambda walk, text: walk.only(text.split()),
            "only 2",
        ),
        Command("exit", "", "leave stepping and finish", lambda walk, text: walk.leave()),
        Command("quit", "", "end the run here", lambda walk, text: walk.quit()),
        Command(
            "queue",
            "[D]",
            "messages in transit (to device D)",
            lambda walk, text: walk.queue(_number(text) if text else None),
            "queue 2",
        ),
        Command(
            "pick",
            "[N]",
            "message N, or the first, is received next; pick D 0: the first to device D",
            _pick,
            "pick 5",
        ),
        *(_action(syntax) for syntax in SYNTAX.values() if syntax.word != "pick"),
        Command("undo", "", "take back your last action", lambda walk, text: walk.undo()),
        Command(
            "menu",
            "[D]",
            "the requests of device D, and what else you can do to it",
            lambda walk, text: walk.menu(_number(text) if text else walk.acting_device()),
            "menu 2",
        ),
        Command(
            "state",
            "[D]",
            "line, marks and variables of device D (or who acted last)",
            lambda walk, text: walk.state(_number(text) if text else walk.acting_device()),
            "state 2",
        ),
        Command(
            "why",
            "[QUESTION]",
            "to the step that made it so: why 1 table[5], why message 7, why not 7 (it had\n"
            "no effect), why 1 (it waits); alone: this step or failure, then its message",
            lambda walk, text: walk.why(text),
            "why 1 routing_table[5]",
        ),
        *(
            Command(word, takes, does, lambda walk, text, do=do: do(walk.stepper, text), as_in)  # type: ignore[misc]
            for word, takes, does, do, as_in in step_bookmarks.COMMANDS
        ),
        Command(
            "save",
            "FILE",
            "write the run so far to a file, for --replay and watch",
            lambda walk, text: walk.save(text),
            "save run.jsonl",
        ),
        Command("help", "", "this list", _help),
    )
}
_ALSO = {
    "?": "help",
    "why?": "why",
    "q": "quit",
    "b": "back",
    "n": "next",
    "c": "exit",
    "step": "",
    "state": "state",
}


def do(walk: Walk, line: str) -> None:
    """Carry out the command in a typed line. Raises `UsageError` for an unknown one."""
    word, _, text = line.strip().partition(" ")
    text = text.strip()
    word = _ALSO.get(word.lower(), word.lower())
    if not word:
        walk.step()
        return
    command = COMMANDS.get(word)
    if command is None:
        hint = closest_match(word, COMMANDS)
        meant = f"did you mean {hint}?" if hint else "help shows all"
        raise UsageError(f"there is no command {word!r}; {meant}")
    if text and not command.takes:
        raise UsageError(f"{word} takes no argument: {text!r}")
    if not text and command.takes and not command.takes.startswith("["):
        raise UsageError(f"{word} needs more, as in: {command.as_in}")
    try:
        command.do(walk, text)
    except ValueError:
        raise UsageError(f"{word} takes a number, as in: {command.as_in}") from None


def completed(walk: Walk, line: str) -> str:
    """Return what certainly follows a typed line: the rest of a command, or of a name after why."""
    *words, start = line.split(" ")
    known: list[str] = [] if words else [f"{word} " for word in COMMANDS]
    if words == ["why"]:
        known = ["message ", "not "]
    elif words[:1] == ["why"] and (device := device_in(" ".join(words[1:]))) is not None:
        views = walk.teller.step().devices[device : device + 1]
        known, start = (
            [name for view in views for name in names_in(view)],
            start.removeprefix("self."),
        )
    letters = zip(*(name[len(start) :] for name in known if name.startswith(start)), strict=False)
    return "".join(same[0] for same in takewhile(lambda same: len({*same}) == 1, letters))


KEYS = (
    ("space", "one step (also: right, page down)"),
    ("n", "next change: on to the next step that changes what a device shows"),
    ("t", "together: a broadcast as one step, on or off"),
    ("o", "only the messages of one device, or of one class"),
    ("f", "fast-forward while held; after a short press, until the next key"),
    ("enter", "leave stepping: the run continues to its end, and its results follow (also: c)"),
    ("q", "quit: the run ends here"),
    ("tab", "messages in transit"),
    ("s", "pick the message that is received next"),
    ("e", "swap sync and async"),
    ("b", "one step back (also: left, page up)"),
    ("p", "state of a device, and the line at which it stands"),
    ("w", "why: the step and the lines behind a value, a message or a failure"),
    (":", "type a command; tab completes a word, :help shows all"),
    ("?", "this list"),
)


def say(problem: object) -> None:
    """Print an error in one line."""
    print(f"{problem}", flush=True)


def print_keys() -> None:
    """Print what each key does."""
    for key, does in KEYS:
        print(f"  {key:8}{does}")
