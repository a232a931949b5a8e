"""The command-line options that tell pytest what to grade, and the setup of a session."""

from __future__ import annotations

import os
import signal
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from emulators.engine.options.single_value import StoreOnce
from emulators.execution.course.catalog import current_course, using_course
from emulators.execution.course.earlier_templates import TEMPLATE_KINDS
from emulators.execution.course.edited_lectures import using_original_lectures
from emulators.support.base.errors import UsageError
from emulators.support.base.usage_error import missing_folder_error
from emulators.support.bootstrap.file_locations import FRAMEWORK_ROOT
from emulators.support.bootstrap.hashing import fix_hashes
from emulators.support.bootstrap.restart import is_pytest_command
from emulators.teaching.grading.cases.suite_files import parse_lecture_number

_SELECTING_OPTIONS = ("--lecture", "--exercises", "--algorithm")
_SAME_AS_GRADE_HELP = "the same as for `exercise_runner.py grade`"
OPTIONS: dict[str, dict[str, Any]] = {
    "--lecture": {
        "action": "append",
        "metavar": "N",
        "type": int,
        "help": "grade only this lecture, and run no other tests; may be repeated",
    },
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
        "default": None,
        "help": (
            "fail if a required task is not implemented yet; this is the default, except in the "
            "framework's own project when nothing to grade is named"
        ),
    },
    "--no-require-all": {
        "action": "store_false",
        "dest": "require_all",
        "default": None,
        "help": "skip the cases that are not implemented yet",
    },
    "--algorithm": {"action": "append", "metavar": "NAME", "help": _SAME_AS_GRADE_HELP},
    "--template": {"choices": TEMPLATE_KINDS, "help": _SAME_AS_GRADE_HELP},
    "--grading-seeds": {"metavar": "N", "type": int, "help": "the same as `grade --seeds`"},
    "--grading-out": {
        "metavar": "DIR",
        "help": "the folder for recordings of failing runs (default: grading)",
    },
}


def get_option(config: pytest.Config, name: str) -> Any:
    """Return the value of a command-line option, or None if it is not set or not registered."""
    return config.getoption(name, default=None)


def get_exercises_folder(config: pytest.Config) -> Path:
    """Return the folder with the files to grade: that of ``--exercises``, or else the course's."""
    return Path(get_option(config, "--exercises") or current_course().exercises_folder)


def get_named_lectures(config: pytest.Config) -> list[int]:
    """Return the lectures that ``--lecture`` names, in order. Without it, there are none."""
    return sorted(set(get_option(config, "--lecture") or ()))


def requires_all(config: pytest.Config) -> bool:
    """Return whether a required case of the current course fails if it is not implemented yet.

    The framework's own project has only templates. A bare `pytest` skips them there, because a
    newcomer would take the failures for a broken project.
    """
    choice: bool | None = get_option(config, "--require-all")
    if choice is not None:
        return choice
    has_option = any(get_option(config, name) for name in _SELECTING_OPTIONS)
    files = (Path(argument.partition("::")[0]) for argument in config.args)
    names_suite = any(parse_lecture_number(file) is not None for file in files)
    return has_option or names_suite or not is_in_checkout()


def is_in_checkout() -> bool:
    """Return whether the current course is the framework's own project, rather than a handout."""
    has_own_tests = Path(FRAMEWORK_ROOT, "tests", "framework").is_dir()
    return has_own_tests and os.path.samefile(current_course().folder, FRAMEWORK_ROOT)


def is_xdist_worker(config: pytest.Config) -> bool:
    """Return whether this process is one of the workers of pytest-xdist."""
    return hasattr(config, "workerinput")


# -- The hooks, in the order of a session


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options that say which submission and lecture to grade."""
    group = parser.getgroup("grading", "grading of exercise files")
    for name, settings in OPTIONS.items():
        group.addoption(name, **{"action": StoreOnce, **settings})


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> None:
    """Restart pytest with the fixed hashes of `grade`, so that sets have the same order."""
    can_restart = is_pytest_command(config.invocation_params.args) and not is_xdist_worker(config)
    if sys.flags.hash_randomization and can_restart:
        # The new process has to inherit the real streams, not those that capture the output.
        capture_manager = config.pluginmanager.getplugin("capturemanager")
        if capture_manager:
            capture_manager.stop_global_capturing()
        fix_hashes()  # This returns only if it has not restarted the process.
        if capture_manager:
            capture_manager.start_global_capturing()
            capture_manager.suspend_global_capture()

    if sys.platform != "win32":
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})  # A restart blocks it.


def pytest_configure(config: pytest.Config) -> None:
    """Check the options, and switch to the course that ``--course`` names, without its edits."""
    seeds = get_option(config, "--grading-seeds")
    if seeds is not None and seeds < 1:
        raise pytest.UsageError(f"--grading-seeds: {seeds} is not a positive number")
    exercises = get_option(config, "--exercises")
    if exercises is not None and not os.path.exists(exercises):
        raise pytest.UsageError(str(missing_folder_error(Path(exercises))))
    folder = get_option(config, "--course")
    exit_stack = ExitStack()
    config.add_cleanup(exit_stack.close)
    try:
        if folder:
            exit_stack.enter_context(using_course(folder))
        exit_stack.enter_context(using_original_lectures())
    except UsageError as error:
        raise pytest.UsageError(str(error)) from None
    # Collect from that course, unless the user has named paths.
    if folder and config.args_source is not pytest.Config.ArgsSource.ARGS:
        config.args = [current_course().folder]


def pytest_report_header(config: pytest.Config) -> str | None:
    """Return the line that says which submission is graded, if an option has chosen it."""
    lectures = get_named_lectures(config)
    folder = get_option(config, "--exercises")
    if folder is None and not lectures:
        return None
    course = current_course()
    header = f"submission: {folder or course.exercises_folder}"
    titles = {declaration.number: declaration.title for declaration in course.valid_lectures()}
    for lecture in lectures:
        if lecture in titles:
            header += f", lecture {lecture}: {titles[lecture]}"
    return header
