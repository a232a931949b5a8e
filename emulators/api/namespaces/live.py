"""Helpers for a `Workload`, which access a student's running program without changing its source
code.
"""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.engine.simulation.live.program_access import (
        await_answer,
        defined,
        defines,
        end_threads,
        has_begun,
        has_crashed_before,
        make_server,
        mute,
        not_another,
        others,
        set_constant,
        was_made_server,
    )
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "defined",
    "defines",
    "set_constant",
    "has_begun",
    "has_crashed_before",
    "was_made_server",
    "make_server",
    "mute",
    "end_threads",
    "await_answer",
    "others",
    "not_another",
]
