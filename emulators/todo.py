"""`todo`: marks a part of an exercise that is not implemented yet."""

import sys
from collections.abc import Collection
from types import ModuleType

from emulators.EmulatorStub import active_emulator

__roles__ = ("validates_program",)

ANY_TEXT = "*"
"""Among the texts to skip, this stands for all."""
_SKIPPED_TEXTS = "__skipped_todos__"
"""A name among the built-ins of a loaded program, which all of its files share."""


def todo(text: str) -> None:
    """Report that a part of the exercise is not implemented yet.

    The text is reported once per run, and the run continues. Grading then says *not
    implemented yet* rather than *failed*, unless the whole task passes without the call.
    """
    emulator = active_emulator()
    caller = sys._getframe(1)
    skipped_texts = caller.f_builtins.get(_SKIPPED_TEXTS, ())
    if emulator is not None and ANY_TEXT not in skipped_texts and str(text) not in skipped_texts:
        emulator.todo(text, caller.f_code.co_filename, caller.f_lineno)


def skip_todos_in(program: ModuleType, texts: Collection[str]) -> None:
    """Let a program's calls of `todo` with one of these texts do nothing."""
    vars(program)["__builtins__"][_SKIPPED_TEXTS] = texts
