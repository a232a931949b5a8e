"""A framework for distributed algorithms: a run is a program and a schedule.

Each folder uses only those below it:

cli, window      people: the command line, the window
grading          judges submissions
explore, page    model checker: searches all schedules; a run as an HTML page
runs             one run, replays, steps, runs in real processes
course           lectures, given devices; `processes`: devices as operating-system processes
check            properties
simulation       devices, channels, timing, faults
stdlib, network, trace   stand-ins for `time`, `random` …; scenarios; events and recordings
kernel           coroutines, scheduler, decisions

`monitor` is a library of its own, `start` installs missing packages.
"""

from emulators import former_names as former_names

__version__ = "1.0"
