"""Remembered answers about a program's files, for many runs that follow each other.

Each run asks where its files are and what they declare, which takes longer than a short run.
Outside such a series nothing is kept, because somebody may edit or move a file at any time.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import wraps
from typing import Any, ParamSpec, TypeVar

_Arguments = ParamSpec("_Arguments")
_Answer = TypeVar("_Answer")


class _Kept(threading.local):
    """The `answers` by function and arguments; None while nothing is kept."""

    answers: dict[tuple[object, ...], Any] | None = None


_kept = _Kept()


@contextmanager
def assume_files_unchanged() -> Iterator[None]:
    """Context manager: in this thread, each `cached_while_files_unchanged` function answers a question only once."""
    before, _kept.answers = _kept.answers, {}
    try:
        yield
    finally:
        _kept.answers = before


def cached_while_files_unchanged(
    function: Callable[_Arguments, _Answer],
) -> Callable[_Arguments, _Answer]:
    """Decorator: within `assume_files_unchanged`, answers are kept. Nobody may change them."""

    @wraps(function)
    def asking(*arguments: _Arguments.args, **named: _Arguments.kwargs) -> _Answer:
        answers: dict[tuple[object, ...], _Answer] | None = _kept.answers
        if answers is None or named:
            return function(*arguments, **named)
        question = function, *arguments
        try:
            return answers[question]
        except KeyError:
            pass
        answer = answers[question] = function(*arguments, **named)
        return answer

    return asking
