"""Exercise Runner, a framework for distributed algorithms: a run is a program and a schedule.

Each folder uses only those below it:

api              the public API: all that students, scripts, lectures and suites import
cli, window      ways in for people; `browser` answers the web site
commands         run, grade, explore, stress, sweep: each from a request to a result
grading          judges submissions
stress           an adversary for every algorithm; makes failing runs short
explore, page    model checker: searches all schedules; a run as an HTML page
runs             one run, replays, steps, runs in real processes
course           declarations of lectures; `processes`: devices as operating-system processes
check            properties
simulation       devices, channels, timing, faults
stdlib, network, trace   stand-ins for `time`, `random` …; scenarios; events and recordings
kernel           coroutines, scheduler, decisions
options, inspection, base   options of a run; reads students' programs; errors and files

`monitor` is a library of its own, `start` installs missing packages. The lectures are outside, in
the folder `lectures`.
"""

import sys

if sys.version_info < (3, 10):  # noqa: UP036  (it is told so, whatever a script imports)
    from emulators.bootstrap.dependencies import ensure

    ensure()

from emulators.bootstrap.version import __version__ as __version__
from emulators.compat import import_hook as import_hook
from emulators.simulation import notebook_hook

TYPE_CHECKING = False  # `typing` takes a while to import
if TYPE_CHECKING:
    from emulators.EmulatorStub import EmulatorStub


def _record_for_notebook(run: "EmulatorStub") -> None:
    from emulators.export.notebook_cell import record_for_notebook
    from emulators.simulation.simulation import Simulation

    assert isinstance(run, Simulation)
    record_for_notebook(run)


def _notebook_html(run: "EmulatorStub") -> str:
    from emulators.export.notebook_cell import notebook_html
    from emulators.simulation.simulation import Simulation

    assert isinstance(run, Simulation)
    return notebook_html(run)


notebook_hook.record, notebook_hook.html = _record_for_notebook, _notebook_html
