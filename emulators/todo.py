"""`todo`: marks a part of an exercise that is not implemented yet."""

import sys

from emulators.EmulatorStub import active_emulator


def todo(text: str) -> None:
    """Report that a part of the exercise is not implemented yet.

    The text is reported once per run, and the run continues. Grading then says *not
    implemented yet* rather than *failed*.
    """
    emulator = active_emulator()
    if emulator is not None:
        caller = sys._getframe(1)
        emulator.todo(text, caller.f_code.co_filename, caller.f_lineno)
