"""The commands as functions, and the emulators themselves, for scripts, tests and notebooks.

Each command function takes a program and the options of the command, and returns a `CommandResult`.
Invalid input raises `UsageError`, with the same message as on the command line.

The **program** is a device class, a class name together with `lecture=` or `file=`, or the number
of a lecture. A number stands for the first algorithm of the lecture, except that `grade` grades the
whole lecture. A class from an exercise file, or a subclass of one, is checked against the
properties that its lecture promises.

The **options** are keyword arguments named after the flags, as in `max_rounds=50`,
`latency=(0.1, 0.5)`, `checks=["fifo"]`, `crashes=["2@5"]` or `settings={"TIMEOUT": 3}`.

**Each run reloads the program**, so no variable keeps its value from the previous run, and the
`random` and `time` modules are simulated.

Reloading has several consequences:

- A class from another file runs as that file defines it, so change its constants with `settings=`.
  If it belongs to a course in another folder, name that folder with `course=`.
- A class from the script, test or notebook itself is copied, together with the definitions that it
  uses and the current values of its constants. A device therefore cannot append to a list in your
  script. Read the device's attributes instead. If the copy might differ from your class, for
  example because it uses `globals()` or a table that a function fills in, the class is rejected. In
  that case, move it to a separate file.
- A copy is not the same object as your class, so `isinstance` and `==` are false between them.
  `run` and `explore` do not copy the script's enums and plain message classes. For any other class,
  compare names, as in `event.envelope.is_a("Vote")` or `device.role.name == "LEADER"`. An observer,
  property or invariant that uses a copied class is rejected.
- The commands cannot load code from the `>>>` prompt or from `python3 -c`.

**A notebook** cannot fix the order of a set of strings, so `grade` runs in other processes there,
unless `jobs=1`. It records every step of an emulator that you build by hand, so use `run` or
`sweep` for large runs.
"""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.AsyncEmulator import AsyncEmulator
    from emulators.commands.explore import ExploreResult
    from emulators.commands.grade import GradeResult
    from emulators.commands.grade_class import ClassResult
    from emulators.commands.result import CommandResult
    from emulators.commands.run_result import RunResult
    from emulators.commands.script_functions import explore, grade, grade_class, run, stress, sweep
    from emulators.commands.stress import StressResult
    from emulators.commands.sweep import SweepResult
    from emulators.engine.events.causality import concurrent, happened_before, vector_clocks
    from emulators.engine.events.model import Trace
    from emulators.engine.kernel.scheduler import Scheduler
    from emulators.engine.scenarios.network import Network
    from emulators.engine.simulation.faults.adversary import Adversary
    from emulators.execution.runs.config import RunConfig
    from emulators.execution.runs.run_in_steps import in_steps
    from emulators.support.base.time_units import Limits, seconds
    from emulators.support.base.usage_error import UsageError
    from emulators.support.bootstrap.dependencies import ensure
    from emulators.support.bootstrap.hashing import fix_hashes
    from emulators.SyncEmulator import SyncEmulator
    from emulators.views.export.saved_run import save_run
    from emulators.views.visualization.why_questions.inquiry import ask_why
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    # Commands
    "run",
    "explore",
    "stress",
    "sweep",
    "grade",
    "grade_class",
    # Results
    "CommandResult",
    "RunResult",
    "ExploreResult",
    "StressResult",
    "SweepResult",
    "GradeResult",
    "ClassResult",
    "UsageError",
    # Starting a script
    "ensure",
    "fix_hashes",
    # Emulators and faults
    "SyncEmulator",
    "AsyncEmulator",
    "Limits",
    "Network",
    "Adversary",
    "Scheduler",
    # Events and logical clocks
    "Trace",
    "seconds",
    "vector_clocks",
    "happened_before",
    "concurrent",
    # Stepping
    "in_steps",
    "RunConfig",
    "ask_why",
    "save_run",
]
