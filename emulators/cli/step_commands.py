"""Commands of the stepping terminal: step, back, goto, inspect, and what they print.

Each command is a method, which raises `UsageError` if it cannot be carried out. The run prints
messages, rounds and actions itself, as they happen.
"""

from __future__ import annotations

import contextlib
import linecache
import os
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from emulators.cli.folded_output import FoldedOutput
from emulators.errors import SourceLocation, UsageError, safe_str
from emulators.kernel.time_units import seconds
from emulators.runs.breakpoints import parse_condition
from emulators.runs.run import RunConfig, save_recording
from emulators.runs.stepper import Stepper
from emulators.simulation.stepping_emulator import LINK, PendingMessage
from emulators.start.progress import Progress
from emulators.trace.console_and_log_files import from_liar, marked
from emulators.usage_error import closest_match

_CONTEXT = 2
_MOST_SHOWN = 50
OVER = "The run is over"


class Walk:
    """Commands with which a user steps through a run in the terminal. `left` is set when the
    person leaves it. Long output is folded, unless `show_all`.
    """

    def __init__(self, config: RunConfig, stepper: Stepper, show_all: bool = False) -> None:
        self.config = config
        self.stepper = stepper
        self.left = False
        self._show_all = show_all

    # -- moving

    def step(self) -> bool:
        """Make one step; return False at the end of the run."""
        with self._folded():
            moved = self.stepper.step()
        if not moved:
            print(f"{OVER}; back (b) goes back, exit (c) shows the results")
        elif self.stepper.ended:
            print(OVER)
        return moved and not self.stepper.ended

    def back(self) -> None:
        """Go one step back."""
        with self._progress():
            if not self.stepper.back():
                raise UsageError("this is the beginning")
        self._say_where("Back to")

    def go_to(self, step: int) -> None:
        """Move to a step of the present branch, or to its end."""
        backwards = step < self.stepper.position
        with self._folded():
            self.stepper.go_to(step)
        if backwards or self.stepper.position != step:
            self._say_where("Now at")

    def until(self, condition: str) -> None:
        """Run until a condition that the user typed is true."""
        predicate = parse_condition(condition)
        emulator = self.stepper.emulator
        predicate.check(emulator)
        with self._folded():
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
        with self._folded():
            self.stepper.finish()

    def _progress(self) -> Progress:
        return Progress("Running", details=lambda: f"step {self.stepper.position:,}")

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
        if last is not None and not stepper.ended:
            what += f": {last.kind.capitalize()} {safe_str(last.message)}"
            what += from_liar(last.subject, stepper.emulator.liars)
        print(f"{how} {at}, {what}{why}" if stepper.position else f"{how} {at}{why}")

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

    # -- devices

    def state(self, device: int) -> None:
        """Print the attributes of a device, and the line at which it waits."""
        self._check_device(device)
        stepper = self.stepper
        place = None if stepper.emulator.ports[device].ended else stepper.place(device)
        who = f"Device {marked(device, stepper.emulator.liars)}"
        if stepper.emulator.ports[device].ended:
            print(f"{who} has ended")
        elif place is None:
            print(f"{who} has not begun")
        else:
            print(f"{who} stands at {place}")
            for line in source_in_context(place):
                print(line)
        for name, value in stepper.state(device).items():
            print(f"  {name} = {value}")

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
        """Write the run so far as a recording for ``--replay``."""
        path = Path(file).expanduser()
        save_recording(self.config, self.stepper, path)
        print(f"Saved {path}; --replay {path} runs it again, with --type stepping in steps")


def source_in_context(place: SourceLocation) -> list[str]:
    """Return a line of source code with the lines around it, all with their numbers."""
    lines = linecache.getlines(os.path.abspath(place.file))
    first = max(1, place.line - _CONTEXT)
    return [
        f"  {'>' if number == place.line else ' '} {number:4}  {lines[number - 1].rstrip()}"
        for number in range(first, min(len(lines), place.line + _CONTEXT) + 1)
    ]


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


def _act(kind: str) -> Callable[[Walk, str], object]:
    return lambda walk, text: walk.act(kind, _number(text))


def _cut(walk: Walk, text: str) -> None:
    one, _, other = text.partition(" ")
    walk.act("cut", _number(one) * LINK + _number(other))


def _help(walk: Walk, text: str) -> None:
    print("An empty line makes one step. Commands:")
    for command in COMMANDS.values():
        print(f"  {f'{command.word} {command.takes}':20}{command.does}")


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
        Command("drop", "N", "lose message N", _act("drop"), "drop 5"),
        Command("duplicate", "N", "a second copy of message N", _act("duplicate"), "duplicate 5"),
        Command("delay", "N", "message N arrives later", _act("delay"), "delay 5"),
        Command("crash", "D", "device D stops", _act("crash"), "crash 2"),
        Command("restart", "D", "device D begins anew", _act("restart"), "restart 2"),
        Command("cut", "A B", "the link of devices A and B is cut, or mended", _cut, "cut 0 2"),
        Command("swap", "", "from sync to async, or back", lambda walk, text: walk.act("swap")),
        Command(
            "state",
            "[D]",
            "attributes of device D (or who acted last), and the line at which it stands",
            lambda walk, text: walk.state(_number(text) if text else walk.acting_device()),
            "state 2",
        ),
        Command(
            "save",
            "FILE",
            "write the run so far to a file, for --replay",
            lambda walk, text: walk.save(text),
            "save run.jsonl",
        ),
        Command("help", "", "this list", _help),
    )
}
_ALSO = {"?": "help", "q": "quit", "b": "back", "c": "exit", "step": "", "state": "state"}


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


KEYS = (
    ("space", "one step (also: enter, right, page down)"),
    ("f", "fast-forward while held; after a short press, until the next key"),
    ("c", "leave stepping: the run continues to its end, and its results follow"),
    ("q", "quit: the run ends here"),
    ("tab", "messages in transit"),
    ("s", "pick the message that is received next"),
    ("e", "swap sync and async"),
    ("b", "one step back (also: left, page up)"),
    ("p", "state of a device, and the line at which it stands"),
    (":", "type a command; :help shows all"),
    ("?", "this list"),
)


def say(problem: object) -> None:
    """Print an error in one line."""
    print(f"{problem}", flush=True)


def print_keys() -> None:
    """Print what each key does."""
    for key, does in KEYS:
        print(f"  {key:8}{does}")
