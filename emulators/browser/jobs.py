"""Jobs of the page: a request is answered with the student's files in place, and watched."""

from __future__ import annotations

import io
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout

import msgspec

from emulators.blame import fault
from emulators.browser.leftovers import put_files, tidied_up
from emulators.browser.messages import Outcome, Verdict
from emulators.browser.pulse import Pulse
from emulators.browser.requests import answer
from emulators.check.judgement import BAD
from emulators.cli.signal_handlers import handling
from emulators.simulation.watchdog import strictly

PULSE = "SIGALRM"
"""The signal that the worker sends a few times a second."""


def work(request: str, files: str, tell: Callable[[str], object]) -> str:
    """Do a job, and return its outcome. Arguments, outcome and what it `tell`s are JSON."""
    try:
        put_files(msgspec.json.decode(files, type=dict[str, str]))
        pulse = Pulse(lambda news: tell(_json(news)))
        # Strictly, so that nobody waits twice for one loop: in the next device, or for the picture.
        with _new_streams(), tidied_up(), strictly(), handling({PULSE: pulse}):
            return answer(request, tell)
    except MemoryError:
        verdict = Verdict("The browser has not enough memory for this", BAD, "try a smaller run")
    except (KeyboardInterrupt, SystemExit) as error:
        verdict = Verdict(f"The program has ended everything with {type(error).__name__}", BAD)
    except Exception as error:
        failure = fault(error)
        verdict = Verdict(failure.headline, BAD, failure.hint)
    return _json(Outcome(verdict))


def _json(value: object) -> str:
    return msgspec.json.encode(value).decode()


@contextmanager
def _new_streams() -> Iterator[None]:
    """Context manager: nobody types, and nothing printed waits in a buffer for Stop to lose it."""
    output, errors = (
        io.TextIOWrapper(
            io.FileIO(number, "w", closefd=False), "utf-8", "backslashreplace", write_through=True
        )
        for number in (1, 2)
    )
    before, sys.stdin = sys.stdin, io.TextIOWrapper(io.BytesIO(), "utf-8")
    try:
        with redirect_stdout(output), redirect_stderr(errors):
            yield
    finally:
        sys.stdin = before
