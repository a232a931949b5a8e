"""For scripts, tests and notebooks: each command as a function, and the emulators by themselves."""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.AsyncEmulator import AsyncEmulator
    from emulators.base.usage_error import UsageError
    from emulators.commands.explore import ExploreResult
    from emulators.commands.functions import explore, grade, grade_class, run, stress, sweep
    from emulators.commands.grade import GradeResult
    from emulators.commands.grade_class import ClassResult
    from emulators.commands.result import CommandResult
    from emulators.commands.run_result import RunResult
    from emulators.commands.stress import StressResult
    from emulators.commands.sweep import SweepResult
    from emulators.kernel.scheduler import Scheduler
    from emulators.kernel.time_units import Limits, seconds
    from emulators.network.scenario import Network
    from emulators.page.saved_run import save_run
    from emulators.picture.asking.inquiry import ask_why
    from emulators.runs.config import RunConfig
    from emulators.runs.stepping.run_in_steps import in_steps
    from emulators.simulation.faults.adversary import Adversary
    from emulators.start.bootstrap import ensure
    from emulators.start.hashing import fix_hashes
    from emulators.SyncEmulator import SyncEmulator
    from emulators.trace.causality import concurrent, happened_before, vector_clocks
    from emulators.trace.events import Trace
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    "Adversary",
    "AsyncEmulator",
    "ClassResult",
    "CommandResult",
    "ExploreResult",
    "GradeResult",
    "Limits",
    "Network",
    "RunConfig",
    "RunResult",
    "Scheduler",
    "StressResult",
    "SweepResult",
    "SyncEmulator",
    "Trace",
    "UsageError",
    "ask_why",
    "concurrent",
    "ensure",
    "explore",
    "fix_hashes",
    "grade",
    "grade_class",
    "happened_before",
    "in_steps",
    "run",
    "save_run",
    "seconds",
    "stress",
    "sweep",
    "vector_clocks",
]
