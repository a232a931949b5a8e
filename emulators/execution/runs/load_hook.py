"""The hook through which `shared_memory` watches runs that some other code starts."""

from collections.abc import Callable
from contextvars import ContextVar

from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.loader import Loader
from emulators.execution.runs.config import RunConfig

AttachHook = Callable[[Simulation], None]
"""A function to call with the emulator of a run, once its devices have been constructed."""
on_load: ContextVar[Callable[[Loader, RunConfig], AttachHook | None] | None] = ContextVar(
    "on_load", default=None
)
"""If set, a function to call for each loaded run, before any device is constructed."""
