"""The two functions with which a simulation shows itself in a notebook.

They need `emulators.views.export`, which this package may not import, so `emulators/__init__.py`
assigns them. Every start therefore imports this module, which is why it imports nothing itself.
"""

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    from emulators.EmulatorStub import EmulatorStub

record: Callable[[EmulatorStub], None]
"""Starts to record a simulation that is about to run."""
html: Callable[[EmulatorStub], str]
"""Returns the recorded run of a simulation as HTML for a notebook cell."""
