"""Terminal of a run: folded output, progress bars, Ctrl-C, and the last words of a stuck run.

A run whose code cannot be interrupted is ended by the watchdog. It calls `say`, or what `speaking`
prepares, from its own thread, and ends the process.
"""

from __future__ import annotations

import contextlib
import io
import os
import re
import signal
import sys
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import AbstractContextManager
from importlib.util import find_spec
from threading import get_ident
from typing import TYPE_CHECKING, Any, Protocol, TextIO

from emulators.errors import Failure, SourceLocation, Unresponsive, UsageError
from emulators.simulation import watchdog

if TYPE_CHECKING:
    from emulators.runs.run import Result
    from emulators.simulation.simulation import Simulation

_TRY = "import sys; del sys.path[0]; from PyQt6.QtWidgets import QApplication; QApplication([])"
_PATIENCE = 20


class Table:
    """Table of texts and widgets in a window, as `emulators.table` has it: a list for each row."""

    def __new__(cls, content: Iterable[Iterable[Any]], title: str = "table") -> Any:
        """Return the widget; Qt is needed from now on only."""
        from emulators.window.widgets import table_of

        return table_of(content, title)


class Window:
    """Name that `emulators.exercise_overlay` has for the window in which one steps through a run.

    The runner opens that window, so a program that only imports the name runs as it is.
    """

    def __init__(self, *_: Any) -> None:
        raise UsageError(
            "This window is opened by the runner; try: python3 exercise_runner.py --type stepping "
            "with --lecture, --algorithm and --devices"
        )


def no_display(platform: str = sys.platform, environment: Mapping[str, str] = os.environ) -> str:
    """Return in words why this machine has no display, or an empty text."""
    if environment.get("QT_QPA_PLATFORM", "").partition(":")[0] in ("offscreen", "minimal"):
        return f"QT_QPA_PLATFORM is {environment['QT_QPA_PLATFORM']}"
    on_x = platform.startswith(("linux", "freebsd"))
    if on_x and not environment.get("DISPLAY") and not environment.get("WAYLAND_DISPLAY"):
        return "there is no display (DISPLAY and WAYLAND_DISPLAY are not set)"
    return ""


def no_window() -> str:
    """Return in words why Qt cannot open a window, or an empty text.

    It is tried in a process of its own: where a display does not answer or a library of the system
    is missing, Qt ends the process that asked.
    """
    import subprocess

    if find_spec("PyQt6") is None:
        return "PyQt6 is not installed"
    try:
        tried = subprocess.run(
            [sys.executable, "-c", _TRY],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
            errors="replace",
            timeout=_PATIENCE,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired):
        return "the display does not answer"
    if tried.returncode == 0:
        return ""
    return _reason(tried.stderr)


def _reason(output: str) -> str:
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    for line in lines:
        if "could not connect to display" in line:
            return "the display cannot be connected to"
        if "Error" in line or "is needed" in line:
            return line[:200]
    return "PyQt6 cannot open a window"


class _NoBar:
    """Replaces a progress bar where none can be shown: does nothing."""

    n = 0

    def __enter__(self) -> _NoBar:  # noqa: PYI034  (Self is younger than Python 3.10)
        return self

    def __exit__(self, *problem: object) -> None:
        pass

    def update(self, count: float = 1) -> None:
        """Ignore the progress."""

    def set_postfix(self, **values: object) -> None:
        """Ignore the values to show behind the bar."""

    def close(self) -> None:
        """Do nothing."""


def progress_bar(shown: bool = True, **options: Any) -> Any:
    """Return a progress bar for a terminal, or an object that shows nothing."""
    if shown and sys.stderr.isatty():
        with contextlib.suppress(ImportError):
            from tqdm import tqdm

            return tqdm(file=sys.stderr, **options)
    return _NoBar()


_ROUND = re.compile(r"## ROUND (\d+) ##")
_SAME = 3
_FEW = 5
_FIRST = 100
_LAST = 20


class FoldedOutput:
    """Output stream that makes a long run short: it folds rounds in which nothing happens and
    lines that are repeated, and shows the first and the last of many lines.
    """

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._begun = ""
        self._rounds: list[str] = []
        self._line = ""
        self._same = 0
        self._shown = 0
        self._later: deque[str] = deque(maxlen=_LAST)
        self._left_out = 0
        self._ended = False

    def __getattr__(self, name: str) -> Any:
        if name == "buffer":
            self.flush()
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        """Print complete lines, or keep them; keep the beginning of a line."""
        if self._ended:
            return self._stream.write(text)
        *lines, self._begun = (self._begun + text).split("\n")
        for line in lines:
            self._take(line)
        return len(text)

    def flush(self) -> None:
        """Show what belongs before an error message or a question."""
        self._show_round()
        if self._begun and not self._later:
            self._stream.write(self._begun)
            self._begun = ""
        self._stream.flush()

    def end(self) -> None:
        """Print the lines that were held back, and stop shortening the output."""
        if self._ended:
            return
        self._show_round(over=True)
        self._show_repetition()
        if self._begun:
            self._put(self._begun)
        self._ended = True
        if self._left_out:
            lines = "1 more line" if self._left_out == 1 else f"{self._left_out:,} more lines"
            self._stream.write(f"\t… {lines} (--show-all shows everything)\n")
        self._stream.writelines(f"{line}\n" for line in self._later)

    def _take(self, line: str) -> None:
        if _ROUND.search(line):
            self._show_repetition()
            self._rounds = [*self._rounds[:1], line]
            return
        self._show_round()
        if line and line == self._line:
            self._same += 1
            if self._same < _SAME:
                self._put(line)
            return
        self._show_repetition()
        self._line = line
        self._put(line)

    def _show_round(self, over: bool = False) -> None:
        """Print the pending headings of rounds, with several empty rounds joined in one line."""
        if not self._rounds:
            return
        first, last = (int(_ROUND.findall(line)[0]) for line in (self._rounds[0], self._rounds[-1]))
        empty = range(first, last + over)
        if len(empty) > 1:
            self._put(
                self._rounds[0].replace(
                    f"ROUND {first}", f"ROUNDS {first} to {empty[-1]}: nothing happens"
                )
            )
        elif len(empty) == 1:
            self._put(self._rounds[0])
        if not over:
            self._put(self._rounds[-1])
        self._rounds = []

    def _show_repetition(self) -> None:
        more, self._same, line, self._line = self._same - _SAME + 1, 0, self._line, ""
        if more > _FEW:
            self._put(f"\t… the same {more:,} times more")
        else:
            for _ in range(more):
                self._put(line)

    def _put(self, line: str) -> None:
        if self._shown < _FIRST or sys.gettrace() is not None:  # a debugger is to be seen
            self._shown += 1
            self._stream.write(f"{line}\n")
            return
        self._left_out += len(self._later) == _LAST
        self._later.append(line)


class Made(Protocol):
    """Interface of a run that may have to be ended: an ordinary or a stepped one."""

    @property
    def emulator(self) -> Simulation:
        """The emulator of the run."""

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Return the result of the run so far."""


class _OutputOfOneThread(io.TextIOBase):
    """Output stream that accepts text of one thread and discards that of all others."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._thread = get_ident()

    def write(self, text: str) -> int:
        """Write the text if this is the right thread."""
        return self._stream.write(text) if get_ident() == self._thread else len(text)

    def isatty(self) -> bool:
        """Return whether the stream is a terminal."""
        return self._stream.isatty()

    def flush(self) -> None:
        """Flush the stream."""
        self._stream.flush()


def _hopeless(made: Made, place: SourceLocation) -> Failure:
    task = made.emulator.scheduler.current
    return Failure(
        device=getattr(getattr(task, "owner", None), "index", None),
        when=made.emulator.when(),
        problem=f"{Unresponsive()}, and it cannot be interrupted",
        place=place,
        hint=_ENDLESS,
    )


_ENDLESS = "let the loop end, and do not catch every exception in it"


def say(place: SourceLocation) -> None:
    """Print that a constructor or `print_result` does not end, and in which line."""
    print(
        f"The run cannot go on: the code at {place} does not end and cannot be interrupted\n"
        f"      {place.source}\n  try: {_ENDLESS}",
        file=sys.stderr,
    )


@contextlib.contextmanager
def last_words(say: Callable[[SourceLocation], object]) -> Iterator[None]:
    """Context manager: call `say` if the watchdog cannot interrupt student code."""
    before, watchdog.on_unresponsive = watchdog.on_unresponsive, say
    try:
        yield
    finally:
        watchdog.on_unresponsive = before


def speaking(made: Made, finish: Callable[[Result], None]) -> AbstractContextManager[None]:
    """Context manager: if student code cannot be interrupted, print the results so far."""

    def speak(place: SourceLocation) -> None:
        if isinstance(sys.stdout, FoldedOutput):
            sys.stdout.end()
        sys.stdout = _OutputOfOneThread(sys.stdout)
        made.emulator.findings.report(_hopeless(made, place))
        finish(made.result())

    return last_words(speak)


@contextlib.contextmanager
def interruptible(made: Made) -> Iterator[None]:
    """Context manager: Ctrl-C ends the run, even if student code catches all exceptions."""

    def interrupt(number: int, frame: Any) -> None:
        made.emulator.scheduler.stop("interrupted")
        recorder = getattr(made, "recorder", None)
        if recorder is None or recorder.interrupt():
            raise KeyboardInterrupt

    with handling({**dict.fromkeys(ENDINGS, interrupt), "SIGTSTP": _stop}):
        yield


ENDINGS = ("SIGINT", "SIGTERM", "SIGHUP")
"""Signals that end a run in good order: Ctrl-C, `kill`, a terminal that is closed."""


@contextlib.contextmanager
def handling(handlers: Mapping[str, Callable[[int, Any], Any]]) -> Iterator[None]:
    """Context manager: call functions for signals such as SIGINT; keep those that `nohup`
    ignores.
    """
    before: dict[int, Any] = {}
    with contextlib.suppress(ValueError):  # not in the main thread
        for name, handler in handlers.items():
            if (number := getattr(signal, name, None)) is None:
                continue
            is_nohup = name == "SIGHUP" and signal.getsignal(number) == signal.SIG_IGN
            if not is_nohup:
                before[number] = signal.signal(number, handler)
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def _stop(number: int, frame: Any) -> None:
    """Suspend this process, as Ctrl-Z does, and tell the watchdog."""
    watchdog.suspend_alarm()
    os.kill(os.getpid(), signal.SIGSTOP)
