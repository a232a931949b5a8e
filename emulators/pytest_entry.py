"""Entry point for pytest: makes it grade the exercises of a course.

The `conftest.py` of a course calls `register`. An installed framework needs no such file,
because `exercise_runner_pytest.py` calls it in a course. `pytest -p emulators.pytest_entry` calls
it anywhere.
"""

from __future__ import annotations

from typing import NoReturn

import pytest

from emulators.support.bootstrap.file_locations import IS_INSTALLED
from emulators.support.bootstrap.required_packages import (
    SetupError,
    missing_requirements,
    requirement_for,
)
from emulators.support.bootstrap.restart import is_pytest_command

_MIN_PYTEST_VERSION = (8, 3)


def register(plugins: pytest.PytestPluginManager) -> None:
    """Add the options and hooks for grading to pytest.

    Call it in the `conftest.py` of a course, with pytest's plugin manager. If a required package is
    missing, pytest continues in `.venv`, or else says how to install it.
    """
    _refuse_submission_as_path(plugins)
    missing_packages = missing_requirements("run")
    pytest_version = getattr(pytest, "version_tuple", ())  # an old pytest lacks this attribute
    if pytest_version < _MIN_PYTEST_VERSION:
        missing_packages.append(requirement_for("pytest"))
    if missing_packages:
        _restart_or_advise(plugins, missing_packages)
    from emulators.teaching.grading.pytest_hooks import collection, options, outcomes, score

    for hooks in (options, collection, outcomes, score):
        if not plugins.is_registered(hooks):  # Several files may call this function.
            plugins.register(hooks)


def _refuse_submission_as_path(plugins: pytest.PytestPluginManager) -> None:
    """Refuse ``--exercises DIR`` without an equals sign, if that would run a `conftest.py`.

    pytest does not know the option yet, so it takes DIR for a folder of tests. It would go on to
    run a student's file in or above that folder, outside the sandbox.
    """
    config = plugins.get_plugin("pytestconfig")
    if config is None:
        return
    arguments = config.invocation_params.args
    start = config.invocation_params.dir.resolve()
    for index, argument in enumerate(arguments[1:]):
        if arguments[index] != "--exercises":
            continue
        folder = (start / argument).resolve()
        for path in (*folder.glob("test*"), folder, *folder.parents):
            if (path / "conftest.py").exists() and not start.is_relative_to(path):
                raise pytest.UsageError(
                    f"write --exercises=DIR with the equals sign, or pytest would run "
                    f"{path / 'conftest.py'}"
                )


def _restart_or_advise(
    plugins: pytest.PytestPluginManager, missing_packages: list[str]
) -> NoReturn:
    from emulators.support.bootstrap import virtualenv

    config = plugins.get_plugin("pytestconfig")
    can_restart = config is not None and is_pytest_command(config.invocation_params.args)
    if IS_INSTALLED or virtualenv.is_in_venv() or not can_restart:
        raise pytest.UsageError(virtualenv.advice_for_pytest(missing_packages))

    # The new process has to inherit the real streams, not those that capture the output.
    if capture_manager := plugins.get_plugin("capturemanager"):
        capture_manager.suspend_global_capture(in_=True)
    try:
        virtualenv.restart_pytest_in_venv()
    except SetupError as error:
        raise pytest.UsageError(str(error)) from None


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Turn on grading when this module is named as a plugin."""
    register(pluginmanager)
