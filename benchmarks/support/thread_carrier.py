"""A coroutine backend on real threads, as the baseline for the framework's greenlets.

Only one thread runs at a time. This module uses `_thread`, because a simulation replaces
`threading` with a stand-in in all modules that are in the same folder as a device class.
"""

from __future__ import annotations

import _thread
from collections.abc import Callable, Iterable
from types import FrameType

from emulators.engine.kernel.coroutines import Killed


class ThreadCoroutine:
    """A function that runs in its own thread. Locks pass control between it and the scheduler."""

    def __init__(self, function: Callable[[], None], carrier: ThreadCarrier) -> None:
        self._function = function
        self._carrier = carrier
        # The thread blocks on this lock until `resume` releases it.
        self._turn_lock = _thread.allocate_lock()
        self._turn_lock.acquire()
        self._has_started = False
        self._has_ended = False
        self._is_killed = False

    def _run_in_thread(self) -> None:
        self._turn_lock.acquire()
        try:
            if not self._is_killed:
                self._function()
        except Killed:
            pass
        finally:
            self._has_ended = True
            self._carrier.scheduler_lock.release()

    def resume(self) -> None:
        """Run the function until it suspends or ends."""
        if self._has_ended:
            return
        if not self._has_started:
            self._has_started = True
            _thread.start_new_thread(self._run_in_thread, ())
        previous_coroutine = self._carrier.current_coroutine
        self._carrier.current_coroutine = self
        self._turn_lock.release()
        self._carrier.scheduler_lock.acquire()
        self._carrier.current_coroutine = previous_coroutine

    def suspend(self) -> None:
        """Return control to the scheduler, and block until the next `resume`."""
        self._carrier.scheduler_lock.release()
        self._turn_lock.acquire()
        if self._is_killed:
            raise Killed

    def kill(self) -> bool:
        """Raise `Killed` in the suspended function. Return False if it survives that."""
        if not self._has_started:
            return True
        self._is_killed = True
        self.resume()
        return self._has_ended

    def frame(self) -> FrameType | None:
        """Return None, because this backend does not inspect the stacks of its threads."""
        return None


class ThreadCarrier:
    """The `CoroutineBackend` that creates a `ThreadCoroutine` for each device."""

    can_switch_directly = False

    def __init__(self) -> None:
        self.scheduler_lock = _thread.allocate_lock()
        """The scheduler blocks on this lock while a coroutine runs."""
        self.scheduler_lock.acquire()
        self.current_coroutine: ThreadCoroutine | None = None

    def ident(self) -> int:
        """Return the same identifier in every thread, so that the simulation sees only one."""
        return 0

    def suspend(self) -> None:
        """Suspend the current coroutine, and return control to the caller of its `resume`."""
        assert self.current_coroutine is not None
        self.current_coroutine.suspend()

    def spawn(self, function: Callable[[], None]) -> ThreadCoroutine:
        """Return a coroutine that calls `function` when it is first resumed."""
        return ThreadCoroutine(function, self)

    def move(self, coroutines: Iterable[ThreadCoroutine]) -> None:
        """Do nothing: unlike greenlets, these coroutines have no parent that could change."""
