"""What a simulation needs to show itself in a notebook; `emulators/__init__.py` provides it.

Every start imports this module, so it imports nothing.
"""

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from emulators.EmulatorStub import EmulatorStub

record: "Callable[[EmulatorStub], None]"
"""Records the run of a simulation, which is about to begin."""
html: "Callable[[EmulatorStub], str]"
"""Returns the run of a simulation as HTML for a cell."""
