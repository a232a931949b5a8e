"""The kernel runs blocking functions as coroutines, one at a time, on a virtual clock.

It knows nothing about devices, messages or networks. Start reading at `scheduler`.

- `scheduler`: tasks, timers, and the loop that runs them.
- `coroutines`: how a function is suspended and resumed.
- `decisions`: the sources of all nondeterministic choices, such as a seed or a recording.
- `drifting_clock`: hardware clocks that deviate from virtual time.
- `thread_state`: which run is active in the calling thread.
"""

__roles__ = ("runs_devices", "suspends_devices", "holds_run")
