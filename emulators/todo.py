"""`todo`: marks a part of an exercise that is not implemented yet."""

import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from emulators.EmulatorStub import active_emulator

__roles__ = ("validates_program",)

_ignored_texts: list[str] = []


def todo(text: str) -> None:
    """Report that a part of the exercise is not implemented yet.

    The text is reported once per run, and the run continues. Grading then says *not
    implemented yet* rather than *failed*.
    """
    emulator = active_emulator()
    if emulator is not None and text not in _ignored_texts:
        caller = sys._getframe(1)
        emulator.todo(text, caller.f_code.co_filename, caller.f_lineno)


@contextmanager
def ignoring_todos(texts: Iterable[str]) -> Iterator[None]:
    """Within this context, a call of `todo` with one of these texts does nothing."""
    _ignored_texts.extend(texts)
    try:
        yield
    finally:
        _ignored_texts.clear()
