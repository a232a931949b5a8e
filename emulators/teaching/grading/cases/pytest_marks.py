"""Reads pytest's marks and exceptions in a suite, so that `grade` and pytest agree on its cases.

Grading must work without pytest, so this module does not import it.
"""

from __future__ import annotations

import os
import platform
import sys
from types import ModuleType
from typing import Any

from emulators.support.base.errors import UsageError, describe
from emulators.support.base.source_locations import display_path


def describe_skip_mark(function: object, suite: ModuleType) -> str | None:
    """Return the mark that takes a test function out of the grade, as text, if there is one.

    The mark may be on the function or on its whole suite.
    """
    for mark in _list_marks(function) + _list_marks(suite):
        if mark.name in ("skip", "skipif", "xfail") and _is_active(mark, suite):
            return _format_mark(mark)
    return None


def _list_marks(function_or_module: object) -> list[Any]:
    marks = getattr(function_or_module, "pytestmark", [])
    if not isinstance(marks, (list, tuple)):
        marks = [marks]
    # A module has decorators instead of marks, and each of them wraps its mark.
    return [getattr(mark, "mark", mark) for mark in marks]


def _is_active(mark: Any, suite: ModuleType) -> bool:
    """Return whether a pytest mark is unconditional, or has a condition that is true.

    As in pytest, a condition that is a string is evaluated as code. Raises `UsageError` if that
    fails.
    """
    conditions = [mark.kwargs["condition"]] if "condition" in mark.kwargs else mark.args
    if mark.name == "skip" or not conditions:
        return True
    namespace = {"os": os, "sys": sys, "platform": platform, **vars(suite)}
    try:
        for condition in conditions:
            value = eval(condition, namespace) if isinstance(condition, str) else condition
            if value:
                return True
    except Exception as error:  # It may use pytest's `config`, which `grade` does not have.
        raise UsageError(
            f"your suite, {display_path(str(suite.__file__))}: a condition of "
            f"pytest.mark.{mark.name} cannot be evaluated ({describe(error)}); "
            "write it as an expression, not as a string"
        ) from None
    return False


def _format_mark(mark: Any) -> str:
    """Return a text such as ``pytest.mark.skip (too slow)``."""
    reason = mark.kwargs.get("reason")
    if not reason and mark.name == "skip" and mark.args:
        reason = mark.args[0]  # The arguments of the other marks are conditions.
    if reason:
        return f"pytest.mark.{mark.name} ({reason})"
    return f"pytest.mark.{mark.name}"


def get_pytest_exceptions() -> tuple[type[BaseException], ...]:
    """Return what ``pytest.skip`` and ``pytest.fail`` raise, which ``except Exception`` misses.

    The result is empty unless somebody has imported pytest.
    """
    pytest: Any = sys.modules.get("pytest")
    if not hasattr(pytest, "skip"):
        return ()
    return pytest.skip.Exception, pytest.fail.Exception
