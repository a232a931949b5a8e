"""Prepares Python in the page's worker: installs the browser's greenlet, and loads the framework.

`worker.ts` sets the global `GREENLET_SOURCE` before it runs this file. Afterward it calls `work`
for each job, and `preload_next_module` while it is idle.
"""

import gc
import importlib
import os
import signal
import sys
import types

gc.disable()  # imports create no garbage, and looking for it is slow
os.chdir("/course")
sys.path.insert(0, "/course")
# Ignore a heartbeat that arrives just before or after a job, when no job handles it.
signal.signal(signal.SIGALRM, lambda number, frame: None)

greenlet = types.ModuleType("greenlet")
sys.modules["greenlet"] = greenlet
# The module's frames lie under those of every device. This path marks them as the framework's.
greenlet.__file__ = "/course/emulators/ui/website/greenlet.py"
exec(compile(globals()["GREENLET_SOURCE"], greenlet.__file__, "exec"), vars(greenlet))

from emulators.engine.kernel.coroutines import GreenletCoroutine  # noqa: E402
from emulators.ui.website import work as work  # noqa: E402, PLC0414  (the worker calls it)
from emulators.ui.website.limits import adapt_library  # noqa: E402

GreenletCoroutine.frames = greenlet.greenlet.frames
adapt_library()
importlib.import_module("emulators.ui.cli.handlers.run")
gc.enable()

_MODULES_TO_PRELOAD = [
    "emulators.views.export.run_data",
    "emulators.views.export.html_page",
    "emulators.ui.website.commands",
    "emulators.teaching.grading.cases.suites",
    "emulators.teaching.grading.series.runs",
    "emulators.teaching.grading.grader",
    "emulators.ui.website.checklist",
    "emulators.ui.website.interactive_runs",
    "emulators.ui.website.why_requests",
]
"""Modules that the first run and the first grading need. They are imported one at a time, so that
a job never waits for all of them."""


def preload_next_module():
    """Import the next module that a job will need, and return whether any are left."""
    importlib.import_module(_MODULES_TO_PRELOAD.pop(0))
    return bool(_MODULES_TO_PRELOAD)
