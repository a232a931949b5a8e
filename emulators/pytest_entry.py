"""Entry point for pytest: makes it grade the exercises of a course.

The `conftest.py` of a course calls `register`. An installed framework needs no such file,
because `exercise_runner_pytest.py` calls it in a course. `pytest -p emulators.pytest_entry` calls
it anywhere.
"""

from __future__ import annotations

import pytest

from emulators.bootstrap.required_packages import missing_requirements, requirement_for

_MIN_PYTEST_VERSION = (8, 3)


def register(plugins: pytest.PytestPluginManager) -> None:
    """Add the options and hooks for grading to pytest.

    Call it in the `conftest.py` of a course, with pytest's plugin manager. If a required package is
    missing, the error message explains how to install it.
    """
    missing_packages = missing_requirements("run")
    pytest_version = getattr(pytest, "version_tuple", ())  # an old pytest lacks this attribute
    if pytest_version < _MIN_PYTEST_VERSION:
        missing_packages.append(requirement_for("pytest"))
    if missing_packages:
        from emulators.bootstrap.virtualenv import advice_for_pytest

        raise pytest.UsageError(advice_for_pytest(missing_packages))
    from emulators.grading import pytest_plugin

    pytest_plugin.pytest_addoption(plugins)  # this hook registers all the others


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Turn on grading when this module is named as a plugin."""
    register(pluginmanager)
