"""Exercise Runner, a framework for teaching distributed algorithms.

A run is a program plus a schedule, so the same program with the same schedule always gives the
same run. In the repository, README.md in this folder says what each folder is for.
"""

import sys

if sys.version_info < (3, 14):
    from emulators.support.bootstrap.dependencies import ensure

    ensure()  # continues with a newer Python, or exits

from emulators.engine.simulation import notebook_hook
from emulators.support.bootstrap.version import __version__ as __version__

TYPE_CHECKING = False  # `typing` takes a while to import
if TYPE_CHECKING:
    from emulators.EmulatorStub import EmulatorStub


def _record_for_notebook(run: "EmulatorStub") -> None:
    """Record a run for display in a notebook. The imports are lazy, to keep the start fast."""
    from emulators.engine.simulation.simulation import Simulation
    from emulators.views.export.notebook_cell import record_for_notebook

    assert isinstance(run, Simulation)
    record_for_notebook(run)


def _notebook_html(run: "EmulatorStub") -> str:
    """Return the HTML that shows a run in a notebook. The imports are lazy, for a fast start."""
    from emulators.engine.simulation.simulation import Simulation
    from emulators.views.export.notebook_cell import render_notebook_html

    assert isinstance(run, Simulation)
    return render_notebook_html(run)


# The simulation lies below `export` and cannot import it, so it gets these functions from here.
notebook_hook.record = _record_for_notebook
notebook_hook.html = _notebook_html
