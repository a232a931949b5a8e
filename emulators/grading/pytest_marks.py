"""Marks and outcomes of pytest in a suite, read so that `grade` and pytest agree."""

from __future__ import annotations

import os
import platform
import sys
from collections.abc import Iterator
from types import ModuleType
from typing import Any

from emulators.base.errors import UsageError, describe
from emulators.base.source_locations import display_path

_LEAVING_OUT = ("skip", "skipif", "xfail")


def mark_that_leaves_out(function: object, suite: ModuleType) -> str:
    """Return in words the mark by which a test does not count, or an empty text if it counts."""
    for mark in (*_marks(function), *_marks(suite)):
        if mark.name in _LEAVING_OUT and _applies(mark, suite):
            reason = mark.kwargs.get("reason") or (mark.name == "skip" and "".join(mark.args[:1]))
            return f"pytest.mark.{mark.name}" + (f" ({reason})" if reason else "")
    return ""


def _marks(owner: object) -> Iterator[Any]:
    marks = getattr(owner, "pytestmark", [])
    for mark in marks if isinstance(marks, (list, tuple)) else [marks]:
        yield getattr(mark, "mark", mark)


def _applies(mark: Any, suite: ModuleType) -> bool:
    """Return whether a mark has no condition, or one that holds. A text is code, as for pytest."""
    conditions = [mark.kwargs["condition"]] if "condition" in mark.kwargs else mark.args
    if mark.name == "skip" or not conditions:
        return True
    names = {"os": os, "sys": sys, "platform": platform, **vars(suite)}
    try:
        return any(eval(holds, names) if isinstance(holds, str) else holds for holds in conditions)
    except Exception as error:  # such as pytest's name `config`, which `grade` does not have
        where = f"your suite, {display_path(str(suite.__file__))}"
        raise UsageError(
            f"{where}: a condition of pytest.mark.{mark.name} cannot be evaluated "
            f"({describe(error)}); write it as an expression, not as a string"
        ) from None


def pytest_outcomes() -> tuple[type[BaseException], ...]:
    """Return what ``pytest.skip`` and ``pytest.fail`` raise, which is no `Exception`."""
    pytest: Any = sys.modules.get("pytest")
    return (pytest.skip.Exception, pytest.fail.Exception) if hasattr(pytest, "skip") else ()
