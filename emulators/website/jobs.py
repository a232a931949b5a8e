"""Jobs of the page: a request is answered with the student's files in place, and watched."""

from __future__ import annotations

import io
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, redirect_stderr, redirect_stdout

import msgspec

from emulators.base.blame import framework_failure
from emulators.base.outcomes import BAD
from emulators.checklists.results import Verdict
from emulators.checklists.wording import sentences
from emulators.runs.signal_handlers import handle_signals
from emulators.simulation.watchdog import strict_watchdog
from emulators.stand_ins import loader
from emulators.website.heartbeat import Heartbeat
from emulators.website.job_cleanup import Imports, put_files
from emulators.website.limits import Breakpoints
from emulators.website.line_tracker import LastLine
from emulators.website.messages import Outcome, Tainted
from emulators.website.requests import as_json, outcome_of

HEARTBEAT = "SIGALRM"
"""The signal that the worker sends a few times a second."""


def work(request: str, files: str, tell: Callable[[str], object]) -> str:
    """Do a job, and return its outcome. Arguments, outcome and what it `tell`s are JSON."""
    try:
        programs = msgspec.json.decode(files, type=dict[str, str])
        return as_json(_watched(request, programs, lambda news: tell(as_json(news))))
    except MemoryError:
        verdict = Verdict(
            "The browser does not have enough memory for this", BAD, "try a smaller run"
        )
    except (KeyboardInterrupt, SystemExit) as error:
        verdict = Verdict(f"The program exited with {type(error).__name__}", BAD)
    except Exception as error:
        failure = framework_failure(error)
        verdict = Verdict(failure.headline, BAD, failure.hint)
    return as_json(Outcome(verdict))


def _watched(request: str, files: dict[str, str], tell: Callable[[object], object]) -> Outcome:
    put_files(files)
    imports, last_line, breakpoints = Imports(), LastLine(files, tell), Breakpoints()
    loader.on_import, loader.on_load, sys.breakpointhook = imports.add, last_line.add, breakpoints
    with ExitStack() as job:
        job.callback(lambda: imports.may_have_changed and tell(Tainted()))
        job.enter_context(_new_streams())
        job.enter_context(last_line.watching())
        job.enter_context(strict_watchdog())  # so that nobody waits twice for one loop
        job.enter_context(handle_signals({HEARTBEAT: Heartbeat(tell, last_line.renew)}))
        outcome = outcome_of(request, tell)
    if breakpoints.remark and (verdict := outcome.verdict):
        verdict.hint = sentences(verdict.hint, breakpoints.remark)
    return outcome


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
