"""Plugin for pytest that grades the submission in ``--exercises DIR``, for ``--lecture N``.

A case needs no pytest, and `exercise_runner.py grade` works without it. Any number of files
`conftest.py` may import this module: the hooks in `pytest_hooks` are registered once.
"""

from __future__ import annotations

import pytest

from emulators.grading.pytest_hooks import collection, options, outcomes, score

__all__ = ["pytest_addoption"]


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Register the hooks, and with them the options."""
    for hooks in (options, collection, outcomes, score):
        if not pluginmanager.is_registered(hooks):
            pluginmanager.register(hooks)


def _placeholder_hook() -> None:
    """Stand in for a hook that a `conftest.py` imports. `pytest_addoption` adds the real one."""


pytest_generate_tests = pytest_ignore_collect = pytest_make_collect_report = _placeholder_hook
pytest_pyfunc_call = pytest_report_header = pytest_report_teststatus = _placeholder_hook
submission = collection.submission
