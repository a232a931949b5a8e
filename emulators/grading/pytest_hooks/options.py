"""Options of pytest that say what to grade, and the start of a session."""

from __future__ import annotations

import signal
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from emulators.base.errors import UsageError
from emulators.bootstrap.hashing import fix_hashes
from emulators.course.catalog import current_course, using_course
from emulators.course.earlier_templates import TEMPLATE_KINDS

_AS_FOR_GRADE = "the same as for `exercise_runner.py grade`"
OPTIONS: dict[str, dict[str, Any]] = {
    "--lecture": {"metavar": "N", "type": int, "help": "grade only this lecture"},
    "--exercises": {
        "metavar": "DIR",
        "help": "the folder that contains the exercise files to grade",
    },
    "--course": {
        "metavar": "DIR",
        "help": "the course folder (default: the current folder)",
    },
    "--require-all": {
        "action": "store_true",
        "help": "fail if a required task is not implemented yet (bonus tasks do not count)",
    },
    "--algorithm": {"action": "append", "metavar": "NAME", "help": _AS_FOR_GRADE},
    "--template": {"choices": TEMPLATE_KINDS, "help": _AS_FOR_GRADE},
    "--grading-seeds": {"metavar": "N", "type": int, "help": "the number of runs per test case"},
    "--grading-out": {
        "metavar": "DIR",
        "default": "grading",
        "help": "the folder for recordings of failing runs (default: grading)",
    },
}


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options that say which submission and lecture to grade."""
    group = parser.getgroup("grading", "grading of exercise files")
    for name, how in OPTIONS.items():
        group.addoption(name, **how)


def option(config: pytest.Config, name: str) -> Any:
    """Return the value of an option."""
    return config.getoption(name, None)


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> None:
    """Restart pytest with the fixed hashes of `grade`, so that sets have the same order."""
    if sys.flags.hash_randomization and _is_the_program(config):
        if capture := config.pluginmanager.getplugin("capturemanager"):
            capture.stop_global_capturing()
        fix_hashes()
        if capture:
            capture.start_global_capturing()
            capture.suspend_global_capture()
    if sys.platform != "win32":
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})  # the restart has blocked it


def _is_the_program(config: pytest.Config) -> bool:
    """Return whether this process was started as pytest, and not as a script that calls it."""
    program = Path(sys.argv[0])
    name = program.parent.name if program.stem == "__main__" else program.name.removesuffix(".exe")
    is_typed = config.invocation_params.args == tuple(sys.argv[1:])
    return name in ("pytest", "py.test") and is_typed and not hasattr(config, "workerinput")


def pytest_configure(config: pytest.Config) -> None:
    """Check the options, and change to the course of ``--course``."""
    if (seeds := option(config, "--grading-seeds")) is not None and seeds < 1:
        raise pytest.UsageError(f"--grading-seeds: {seeds} is not a positive number")
    if folder := option(config, "--course"):
        stack = ExitStack()
        config.add_cleanup(stack.close)
        try:
            stack.enter_context(using_course(folder))
        except UsageError as error:
            raise pytest.UsageError(str(error)) from None
        if config.args_source is not pytest.Config.ArgsSource.ARGS:
            config.args = [current_course().folder]


def pytest_report_header(config: pytest.Config) -> str | None:
    """Return the line that says which submission is graded."""
    lecture, folder = option(config, "--lecture"), option(config, "--exercises")
    if folder is None and lecture is None:
        return None
    titles = {known.number: known.title for known in current_course().valid_lectures()}
    title = f", lecture {lecture}: {titles[lecture]}" if lecture in titles else ""
    return f"submission: {folder or current_course().exercises_folder}{title}"
