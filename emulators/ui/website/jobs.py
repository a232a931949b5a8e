"""Answers the requests of the page.

`work` does a whole job: it puts the student's files in place, and watches the program while
`dispatch_request` passes the request to its handler. `answer` does only that last part.
"""

from __future__ import annotations

import io
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from pathlib import Path
from types import CodeType

import msgspec

from emulators.engine.simulation.watchdog import strict_watchdog
from emulators.engine.stand_ins import loader
from emulators.execution.course.catalog import current_course
from emulators.execution.runs.signal_handlers import handle_signals
from emulators.support.base.blame import framework_failure
from emulators.support.base.outcomes import BAD
from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.checklists.results import Verdict
from emulators.ui.checklists.wording import to_sentences
from emulators.ui.website.heartbeat import Heartbeat
from emulators.ui.website.job_cleanup import ImportTracker, install_files
from emulators.ui.website.limits import BreakpointHook
from emulators.ui.website.line_tracker import LineTracker
from emulators.ui.website.messages import (
    Act,
    Ask,
    Check,
    Command,
    Imports,
    Locate,
    Options,
    Outcome,
    Request,
    Tainted,
    UpdateCallback,
)

HEARTBEAT = "SIGALRM"
"""The signal that the page's worker sends a few times a second."""


def work(request: str, files: str, tell: Callable[[str], object]) -> str:
    """Answer a request of the page, and return the outcome. Even a crash has an outcome.

    `files` maps the paths of the student's files to their contents, and `tell` sends updates to
    the page while the job runs. All of these are JSON.
    """

    def send_update(update: object) -> None:
        tell(encode_message(update))

    try:
        student_files = msgspec.json.decode(files, type=dict[str, str])
        install_files(student_files)
        return encode_message(_run_watched(request, student_files, send_update))
    except MemoryError:
        text = "The browser does not have enough memory for this"
        verdict = Verdict(text, BAD, hint="try a smaller run")
    except (KeyboardInterrupt, SystemExit) as error:
        verdict = Verdict(f"The program exited with {type(error).__name__}", BAD)
    except Exception as error:
        failure = framework_failure(error)
        verdict = Verdict(failure.headline, BAD, failure.hint)
    return encode_message(Outcome(verdict))


def _run_watched(
    request: str, student_paths: Iterable[str], send_update: Callable[[object], object]
) -> Outcome:
    """Answer a request, and watch the student's program for loops, imports and breakpoints."""
    import_tracker = ImportTracker()
    line_tracker = LineTracker(student_paths, send_update)
    breakpoint_hook = BreakpointHook()
    loaded_files: set[Path] = set()

    def on_load(code: CodeType) -> None:
        line_tracker.add(code)
        loaded_files.add(Path(code.co_filename))

    loader.on_import = import_tracker.add
    loader.on_load = on_load
    sys.breakpointhook = breakpoint_hook
    decoded_request = msgspec.json.decode(request, type=Request)
    course = current_course()
    if isinstance(decoded_request, Check) and decoded_request.lecture in course:
        program = course.exercise_file(course[decoded_request.lecture], course.exercises_folder)
        _report_imports([program], send_update)
    try:
        with _replace_standard_streams(), line_tracker.watching():
            heartbeat = Heartbeat(send_update, line_tracker.renew)  # It keeps the new `sys.stdout`.
            # With the strict watchdog, the student does not wait twice for the same endless loop.
            with strict_watchdog(), handle_signals({HEARTBEAT: heartbeat}):
                outcome = dispatch_request(request, send_update)
    finally:
        if import_tracker.may_have_changed:
            send_update(Tainted())
    if isinstance(decoded_request, Command | Options):  # It may run the programs of any lecture.
        programs = [file for file in loaded_files if file.is_relative_to(course.exercises_folder)]
        _report_imports(programs, send_update)
    if breakpoint_hook.note and outcome.verdict is not None:
        outcome.verdict.hint = to_sentences(outcome.verdict.hint, breakpoint_hook.note)
    return outcome


def _report_imports(programs: Iterable[Path], send_update: Callable[[object], object]) -> None:
    """Tell the page which files a job uses, so that its results outlast edits of others."""
    names = {file.name for program in programs for file in ProgramVersion.read(program).contents}
    if names:  # A job that has loaded nothing may have failed because of any file.
        send_update(Imports(sorted(names)))


@contextmanager
def _replace_standard_streams() -> Iterator[None]:
    """Context manager: make the input empty, and the output unbuffered so that Stop loses none."""
    stdout = _open_unbuffered(descriptor=1)
    stderr = _open_unbuffered(descriptor=2)
    original_stdin = sys.stdin
    sys.stdin = io.TextIOWrapper(io.BytesIO(), encoding="utf-8")
    try:
        with redirect_stdout(stdout), redirect_stderr(stderr):
            yield
    finally:
        sys.stdin = original_stdin


def _open_unbuffered(descriptor: int) -> io.TextIOWrapper:
    """Return a text stream that writes to a file descriptor at once, and never closes it."""
    file = io.FileIO(descriptor, "w", closefd=False)
    return io.TextIOWrapper(file, encoding="utf-8", errors="backslashreplace", write_through=True)


# -- passing a request to its handler


def answer(request: str, tell: Callable[[str], object]) -> str:
    """Answer a request with the files that are there, and return the outcome.

    `tell` gets updates in the meantime. The request, the updates and the outcome are all JSON.
    """
    outcome = dispatch_request(request, lambda update: tell(encode_message(update)))
    return encode_message(outcome)


def dispatch_request(asked: str, tell: UpdateCallback) -> Outcome:
    """Decode the JSON request `asked`, and return what its handler answers.

    Each handler is imported only when it is needed, because imports are slow in a browser.
    """
    request = msgspec.json.decode(asked, type=Request)
    if isinstance(request, Check):
        from emulators.ui.website.checklist import check_cases

        return check_cases(request, tell)
    if isinstance(request, Locate):
        from emulators.ui.website.checklist import locate_faulty_line

        return locate_faulty_line(request)
    if isinstance(request, Act):
        from emulators.ui.website.interactive_runs import act_in_run

        return act_in_run(request, tell)
    if isinstance(request, Ask):
        from emulators.ui.website.why_requests import answer_why

        return answer_why(request)
    from emulators.ui.website.commands import run_command

    return run_command(request, tell)


def encode_message(message: object) -> str:
    """Return an update or an outcome as the JSON that the page reads."""
    return msgspec.json.encode(message).decode()
