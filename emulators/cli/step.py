"""Steps through a run: in a window if there is a display, else in the terminal."""

from __future__ import annotations

import argparse
import contextlib
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from queue import Empty, SimpleQueue
from types import ModuleType
from typing import Protocol, TextIO

from emulators.cli import run_summary
from emulators.cli import terminal_output as terminal
from emulators.cli.options_to_config import config_from, prepare_data
from emulators.cli.parser import warn_of_ignored
from emulators.cli.step_commands import Walk, do, print_keys
from emulators.cli.terminal_output import no_display, no_window
from emulators.errors import UsageError
from emulators.input_limits import ARGUMENT_CHARACTERS
from emulators.kernel.decisions import draw_seed
from emulators.runs.prepared_run import open_for_writing, report_unrecorded
from emulators.runs.recording_reader import check_damage, read_recording
from emulators.runs.replay import Replay, ReplayDivergence
from emulators.runs.run import (
    EXERCISES,
    Result,
    Run,
    RunConfig,
    check,
    config_of,
    in_steps,
    open_recording,
    save_recording,
)
from emulators.runs.stepper import Stepper
from emulators.simulation.simulation import Simulation
from emulators.trace.recording import Recorded
from emulators.window.presenter_remote import DuplicateKeys, PresenterRemote


def is_stepped(options: argparse.Namespace) -> bool:
    """Return whether the options ask for a run in single steps."""
    return not options.check_determinism and bool(options.type == "stepping" or options.gui)


def run_stepped(options: argparse.Namespace) -> int:
    """Let the user step through a run, in a window or the terminal; return the exit status."""
    if _in_window(options):
        status = _run_in_window(options)
        if status is not None:
            return status
    return _run_in_terminal(options)


def _config(options: argparse.Namespace) -> RunConfig:
    """Return the configuration of the run to step through, from the options or a recording."""
    if not options.replay:
        config = config_from(options, None)
    else:
        recorded = read_recording(options.replay, options.exercises or EXERCISES)
        with contextlib.closing(recorded):
            given = argparse.Namespace(**{**vars(options), "type": None})
            config = config_from(given, recorded)
    prepare_data(config)
    check(config)
    return replace(config, seed=draw_seed() if config.seed is None else config.seed)


# -- the window


def _in_window(options: argparse.Namespace) -> bool:
    """Return whether to open a window; print the reason if that is impossible."""
    if options.gui is False or options.json or options.json_file:
        return False
    reason = "" if options.gui else no_display()
    reason = reason or no_window()
    if reason:
        print(f"No window, stepping in the terminal: {reason}", file=sys.stderr)
    return not reason


def _run_in_window(options: argparse.Namespace) -> int | None:
    """Open a window to step through the run; return None if that fails."""
    try:
        from emulators.window.app import run_stepping
    except ImportError as error:
        print(f"No window, stepping in the terminal: {error}", file=sys.stderr)
        return None
    config = _config(options)
    if not options.replay:
        run_summary.announce(config, None)
    warn_of_ignored(options, ("record",), "in the window, where Save writes the run to a file")
    warn_of_ignored(options, ("remote",), "in the window, where F9 switches the remote on")
    warn_of_ignored(options, ("pace", "show_all"), "in the window")
    return run_stepping(config, options.replay)


# -- the terminal


class _Stepped:
    """Adapter that gives a stepped run the interface of an ordinary one."""

    def __init__(self, config: RunConfig, stepper: Stepper) -> None:
        self._config = config
        self.stepper = stepper

    @property
    def emulator(self) -> Simulation:
        """The present emulator of the run; every step back creates a new one."""
        return self.stepper.emulator

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Return the result of the run so far."""
        branch = self.stepper.branch
        config = replace(self._config, seed=branch.seed, actions=tuple(branch.actions))
        made = Run(config, self.emulator, ModuleType(config.algorithm))
        return made.result(interrupted, departure)


def _run_in_terminal(options: argparse.Namespace) -> int:
    stdout = sys.stdout
    with contextlib.ExitStack() as stack:
        if options.json:
            stack.enter_context(contextlib.redirect_stdout(sys.stderr))
        config, stepper = _begun(options)
        stack.callback(stepper.close)
        if options.record:
            _begin_record(options, config, stepper)
        stepped = _Stepped(config, stepper)
        keyboard = stack.enter_context(_keyboard())

        def finish(result: Result) -> None:
            if keyboard is not None:
                keyboard.release()
            if options.json:
                run_summary.print_json(result, stdout)
            else:
                run_summary.print_all(result, options)

        with terminal.interruptible(stepped), terminal.speaking(stepped, finish):
            interrupted = _interrupted(options, Walk(config, stepper, options.show_all), keyboard)
        if options.record:
            _end_record(options.record, config, stepper)
        stepper.close()
        result = stepped.result(interrupted)
        finish(result)
    return run_summary.status(result)


def _begin_record(options: argparse.Namespace, config: RunConfig, stepper: Stepper) -> None:
    """Try to write the recording at the start, so that errors of the file are found at once."""
    record, replay = options.record, options.replay
    if replay and record.exists() and record.samefile(replay):
        raise UsageError(f"{record} cannot be read and written at the same time")
    if record.is_file():
        with open_for_writing(record):  # the old one stays until the new one is whole
            return
    save_recording(config, stepper, record)


def _end_record(record: Path, config: RunConfig, stepper: Stepper) -> None:
    """Write the complete recording; report an error with the results of the run."""
    try:
        save_recording(config, stepper, record)
    except UsageError as error:
        report_unrecorded(stepper.emulator, str(error))


def _begun(options: argparse.Namespace) -> tuple[RunConfig, Stepper]:
    """Return the configuration and the stepper of a run, at its beginning or the recorded
    position.
    """
    config = _config(options)
    if not options.replay:
        run_summary.announce(config, None)
        return in_steps(config, quiet=options.quiet)
    config, stepper = open_recording(
        options.replay,
        options.exercises or EXERCISES,
        quiet=options.quiet,
        checks=config.checks,
    )
    with contextlib.closing(read_recording(options.replay)) as recorded:
        run_summary.announce(config, recorded)
        departure = _departure(stepper, recorded)
        if departure:
            check_damage(config_of(recorded.header, config.exercises), recorded)
    if departure:
        print(departure, file=sys.stderr)
    print(
        f"Standing at {'the end, ' if stepper.ended else ''}step {stepper.position}; "
        "b or back goes back"
    )
    return config, stepper


def _departure(stepper: Stepper, recorded: Recorded) -> str:
    """Return in words where a run differs from its recording, or an empty text."""
    replay = Replay(recorded)
    try:
        for event in stepper.trace:
            replay.on_event(event)
    except ReplayDivergence as departure:
        return str(departure)
    return ""


@contextlib.contextmanager
def _keyboard() -> Iterator[Keys | None]:
    """Context manager: return the keyboard of the terminal, or None if input comes from a pipe."""
    stream = terminal_stream()
    if stream is None:
        yield None
        return
    try:
        keys = Keys(stream)
    except UsageError as error:
        say(error)
        yield None
        return
    with keys:
        yield keys


def _interrupted(options: argparse.Namespace, walk: Walk, keyboard: Keys | None) -> bool:
    """Let the user step, then finish the run; return whether Ctrl-C interrupted it."""
    try:
        if keyboard is None:
            if options.remote:
                say("--remote: a remote works where keys do, in a terminal or a window")
            by_lines(walk, sys.stdin)
        else:
            _by_keys(options, walk, keyboard)
        walk.finish()
    except KeyboardInterrupt:
        return True
    return walk.stepper.emulator.stopped_by == "interrupted"


def _by_keys(options: argparse.Namespace, walk: Walk, keyboard: Keys) -> None:
    control = ByKeys(walk, keyboard, PAUSE if options.pace is None else options.pace)
    if not options.remote:
        control.run()
        return
    asked: SimpleQueue[str] = SimpleQueue()
    remote = PresenterRemote(step=lambda: asked.put("step"), back=lambda: asked.put("back"))
    try:
        remote.start()
    except UsageError as error:
        say(error)
    else:
        control.remote = asked
        say("Remote on: page down, right and space step, page up and left go back, in any window")
    try:
        control.run()
    finally:
        remote.stop()


# -- input: single keys in a terminal, or lines from a pipe

_LOOK = 0.05
"""Seconds between two looks for what came from elsewhere than the keyboard."""
PAUSE = 0.03
"""Seconds between two steps of a fast-forward."""
_FIRST_REPEAT = 0.8
"""Seconds after which a key that is held has surely repeated itself."""
_GAP = 0.25
"""Seconds between two repetitions of a key that is held, at most."""

_SHORT = "Keys: space or enter step, b back, c go on to the end, q quit, tab messages, ? all keys"


class Keyboard(Protocol):
    """Interface of an input device that returns single keys."""

    def read(self, timeout: float | None = None) -> str:
        """Wait for a key and return its name, or an empty text after `timeout` seconds."""


def say(problem: object) -> None:
    """Print an error in one line."""
    print(f"{problem}", flush=True)


# -- lines


def by_lines(walk: Walk, stream: TextIO | None) -> None:
    """Read commands line by line, and carry them out, until the user leaves."""
    if stream is None:
        return
    if hasattr(stream, "reconfigure"):
        stream.reconfigure(errors="replace")
    interactive = not stream.closed and stream.isatty()
    if interactive:
        print("An empty line makes one step; help shows the commands")
    while not walk.left:
        if interactive:
            print("> ", end="", flush=True)
        try:
            line = stream.readline(ARGUMENT_CHARACTERS)
        except (OSError, ValueError):
            line = ""
        if not line:
            return
        if not line.strip() and walk.stepper.ended:
            return  # so that a stream of empty lines comes to an end
        try:
            do(walk, line)
        except UsageError as error:
            say(error)
        sys.stdout.flush()


# -- keys


class ByKeys:
    """Reads single keys, and carries out their commands. `remote` holds what a presenter remote
    asks for, where one is on.
    """

    def __init__(
        self,
        walk: Walk,
        keys: Keyboard,
        pause: float = PAUSE,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.remote: SimpleQueue[str] | None = None
        self._walk = walk
        self._over = False
        self._keys = keys
        self._pause = pause
        self._clock = clock
        self._doubles = DuplicateKeys(clock)
        step, back = self._step, walk.back
        self._actions: dict[str, Callable[[], object]] = {
            **dict.fromkeys(("space", "enter", "right", "page down"), step),
            **dict.fromkeys(("b", "left", "page up"), back),
            "f": self._fast_forward,
            **dict.fromkeys(("c", "end"), walk.leave),
            "q": walk.quit,
            "tab": walk.queue,
            "s": self._pick,
            "e": lambda: walk.act("swap"),
            "p": self._state,
            ":": self._command,
            "?": print_keys,
        }

    def run(self) -> None:
        """Read keys and carry out their commands, until the user leaves."""
        print(_SHORT, flush=True)
        try:
            while not self._walk.left:
                self._do(self._next())
        except EOFError:
            return

    def _do(self, key: str) -> None:
        action = self._actions.get(key)
        try:
            if action is not None:
                action()
            elif key not in ("other", "escape"):
                say(f"{key} does nothing; ? shows the keys")
        except UsageError as error:
            say(error)
        sys.stdout.flush()

    def _next(self) -> str:
        """Return the next key, from the keyboard or a presenter remote."""
        if self.remote is None:
            return self._keys.read()
        while True:
            with contextlib.suppress(Empty):
                asked = self.remote.get_nowait()
                if self._doubles.is_new("remote", asked):
                    return "space" if asked == "step" else "b"
                continue
            key = self._keys.read(_LOOK)
            if key and self._doubles.is_new("keyboard", _MEANING.get(key, key)):
                return key

    def _step(self) -> bool:
        """Make one step; at the end of the run, say so only once."""
        if not self._walk.stepper.ended:
            self._over = False
        elif self._over:
            return False
        else:
            self._over = True
        return self._walk.step()

    def _fast_forward(self) -> None:
        """Step through the run while ``f`` is held, or until another key is pressed."""
        began = last = self._clock()
        repeats = False
        while self._step():
            sys.stdout.flush()
            key = self._keys.read(self._pause)
            now = self._clock()
            if key == "f" and (repeats or now - began < _FIRST_REPEAT):
                repeats, last = True, now
                while key == "f":
                    key = self._keys.read(0)
            if key or (repeats and now - last > _GAP):
                return

    def _pick(self) -> None:
        self._walk.queue()
        first = self._walk.first_waiting()
        answer = self._ask(f"Pick which message? (enter: {first}) ")
        if answer is not None:
            do(self._walk, f"pick {answer or first}")

    def _state(self) -> None:
        device = self._walk.acting_device()
        few = len(self._walk.stepper.emulator.ids) <= 10
        answer = self._ask(f"State of which device? (enter: {device}) ", most=1 if few else 9)
        if answer is not None:
            do(self._walk, f"state {answer or device}")

    def _command(self) -> None:
        answer = self._ask(":")
        if answer:
            do(self._walk, answer)

    def _ask(self, question: str, most: int = 1000) -> str | None:
        """Print a question, and return the text that the user types; None after escape."""
        print(question, end="", flush=True)
        answer = ""
        while len(answer) < most:
            key = self._keys.read()
            if key in ("enter", "escape", "end"):
                break
            if key == "backspace":
                if answer:
                    answer = answer[:-1]
                    print("\b \b", end="", flush=True)
            elif key == "space" or len(key) == 1:
                answer += " " if key == "space" else key
                print(answer[-1], end="", flush=True)
        else:
            key = ""
        print(flush=True)
        return None if key in ("escape", "end") else answer


_MEANING = {
    **dict.fromkeys(("space", "enter", "right", "page down"), "step"),
    **dict.fromkeys(("left", "page up"), "back"),
}


_NAMES = {
    "KEY_ENTER": "enter",
    "KEY_TAB": "tab",
    "KEY_ESCAPE": "escape",
    "KEY_BACKSPACE": "backspace",
    "KEY_DELETE": "backspace",
    "KEY_LEFT": "left",
    "KEY_RIGHT": "right",
    "KEY_PGUP": "page up",
    "KEY_PGDOWN": "page down",
}
_CHARACTERS = {
    " ": "space",
    "\n": "enter",
    "\r": "enter",
    "\t": "tab",
    "\x1b": "escape",
    "\x7f": "backspace",
    "\b": "backspace",
    "\x04": "end",
}


def terminal_stream() -> TextIO | None:
    """Return the stream to write to if keys can be read from a terminal, else None."""
    if sys.stdin is None or not sys.stdin.isatty() or sys.stdin is not sys.__stdin__:
        return None
    for stream in (sys.__stdout__, sys.__stderr__):
        if stream is not None and stream.isatty():
            return stream
    return None


class Keys:
    """Keyboard of a terminal, which returns keys at once and does not show them. Keys act at
    once while the block lasts, and are not shown.
    """

    def __init__(self, stream: TextIO) -> None:
        try:
            from blessed import Terminal
        except ImportError:
            raise UsageError(
                "keys act at once with the package blessed, which is missing: type commands instead"
            ) from None
        # None: else it asks the terminal for its abilities, and swallows what is typed meanwhile.
        self._terminal = Terminal(stream=stream, force_styling=None)
        self._stack = contextlib.ExitStack()

    def __enter__(self) -> Keys:  # noqa: PYI034  (Self is younger than Python 3.10)
        self._stack.enter_context(self._terminal.cbreak())
        return self

    def __exit__(self, *problem: object) -> None:
        self.release()

    def release(self) -> None:
        """Restore the usual mode of the terminal."""
        self._stack.close()

    def read(self, timeout: float | None = None) -> str:
        """Wait for a key and return its name, or an empty text after `timeout` seconds.

        Keys without a name are called by their character; raises EOFError when there is no more.
        """
        stroke = self._terminal.inkey(timeout=timeout)
        text = str(stroke)
        if stroke.is_sequence:
            return _NAMES.get(stroke.name or "", _CHARACTERS.get(text, "other"))
        return _CHARACTERS.get(text, text)
