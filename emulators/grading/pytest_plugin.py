"""Plugin for pytest that grades the submission in ``--exercises DIR``, for ``--lecture N``.

A case needs no pytest, and `exercise_runner.py grade` works without it. Any number of files
`conftest.py` may import this module: the hooks in `pytest_hooks` are registered once.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from emulators.former_names import moved_names
from emulators.grading.pytest_hooks import collection, options, outcomes, score

__all__ = ["pytest_addoption"]


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Register the hooks, and with them the options."""
    for hooks in (options, collection, outcomes, score):
        if not pluginmanager.is_registered(hooks):
            pluginmanager.register(hooks)


if not TYPE_CHECKING:  # new code imports them from where they are
    __getattr__ = moved_names(__name__)
