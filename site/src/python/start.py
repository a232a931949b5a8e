"""The start of Python in the worker of the page, which gives it the text of `GREENLET`."""

import gc
import importlib
import os
import signal
import sys
import types

gc.disable()  # imports make no garbage, and looking for it takes long
os.chdir("/course")
sys.path.insert(0, "/course")
signal.signal(signal.SIGALRM, lambda number, frame: None)  # a heartbeat just before or after a job

# Its frames lie under those of every device: with this name they count as the framework's.
greenlet = sys.modules["greenlet"] = types.ModuleType("greenlet")
greenlet.__file__ = "/course/emulators/website/greenlet.py"
exec(compile(globals()["GREENLET"], greenlet.__file__, "exec"), vars(greenlet))

from emulators.kernel.coroutines import GreenletCoroutine  # noqa: E402
from emulators.website import work as work  # noqa: E402, PLC0414  (the worker calls it)
from emulators.website.limits import adapt_library  # noqa: E402

GreenletCoroutine.frames = greenlet.greenlet.frames
adapt_library()
importlib.import_module("emulators.cli.handlers.run")
gc.enable()

_LATER = [
    *("export.run_data", "export.html_page", "website.commands", "grading.suites", "grading.runs"),
    *("grading.grader", "website.checklist", "website.interactive_runs", "website.why_requests"),
]
"""Modules that the first run and the first check need, in steps that keep no job waiting."""


def import_more():
    """Import one of the modules that will be needed; return whether there are more."""
    importlib.import_module(f"emulators.{_LATER.pop(0)}")
    return bool(_LATER)
