"""Coroutines, which let a blocking function be suspended in the middle and resumed later.

This is the only module that imports greenlet. Another backend, based on threads or on a browser,
only has to implement `CoroutineBackend`. The *hub* is the code that runs the scheduler's loop, to
which a coroutine returns control when it suspends.

A greenlet cannot move between threads, so a run stays in the thread that built it. A C function
that calls back into Python, such as `sorted` with a key, can be suspended too.
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from types import FrameType
from typing import Any, Protocol

try:
    from greenlet import getcurrent, greenlet
except ModuleNotFoundError as error:
    # This happens only in a script or a notebook, because commands install what they need.
    if error.name != "greenlet":  # the package is installed, but damaged
        raise
    from emulators.support.bootstrap.virtualenv import format_pip_command

    raise ModuleNotFoundError(
        "The framework needs two packages that this Python does not have. try: "
        f"{format_pip_command('greenlet', 'msgspec', python=sys.executable)} "
        "(in a notebook: %pip install greenlet msgspec)",
        name="greenlet",
    ) from None


class Killed(BaseException):
    """Raised inside a task to end it. ``except Exception`` does not catch it."""


class Coroutine(Protocol):
    """A function that can be suspended and resumed. `CoroutineBackend.spawn` creates it."""

    def resume(self) -> Any:
        """Run the function until it suspends or ends."""

    def kill(self) -> bool:
        """Raise `Killed` where the function is suspended, and return whether it has ended."""

    def frame(self) -> FrameType | None:
        """Return the stack frame at which the function is suspended, or None."""

    def frames(self) -> Iterable[FrameType]:
        """Return all stack frames of the suspended function, the innermost first.

        Use this instead of following `f_back` from `frame()`, which can crash Python in a browser.
        """


class CoroutineBackend(Protocol):
    """Creates coroutines and suspends the running one, within one operating-system thread."""

    suspend: Callable[[], Any]
    """Switches from the running coroutine to the hub."""
    ident: Callable[[], int]
    """Returns a number that is the same in all coroutines, and different in every other thread."""
    can_switch_directly: bool
    """Whether a coroutine may resume another one without going through the hub."""

    def spawn(self, function: Callable[[], None]) -> Coroutine:
        """Return a new coroutine for `function`, which does not run yet."""

    def move(self, coroutines: Iterable[Coroutine]) -> None:
        """Make the caller the hub, to which these coroutines return control from now on.

        The caller may itself be a coroutine of another backend, as for a run within a run.
        """


def make_same_thread_test(ident: Callable[[], int]) -> Callable[[], bool]:
    """Return a function that tests whether it is called in the current thread.

    `ident` returns the identifier of the calling thread.
    """
    if ident is not threading.get_ident:
        thread_id = ident()
        return lambda: ident() == thread_id
    # The test runs several times per message, and asking a lock whether the caller owns it is much
    # faster than comparing identifiers. The lock is never released.
    lock: Any = threading.RLock()
    lock.acquire()
    return lock._is_owned  # type: ignore[no-any-return]


class GreenletCoroutine(greenlet):
    """A coroutine that is implemented as a greenlet."""

    resume = greenlet.switch

    def kill(self) -> bool:
        """Raise `Killed` where the function is suspended, and return whether it has ended.

        A bare ``except:`` may swallow the exception, so the result can be False.
        """
        if self.dead or not self:  # a greenlet is falsy until it has started
            return True
        self.throw(Killed)
        return self.dead

    def frame(self) -> FrameType | None:
        """Return the stack frame at which the function is suspended, or None."""
        return self.gr_frame

    def frames(self) -> Iterator[FrameType]:
        """Return all stack frames of the suspended function, the innermost first."""
        frame = self.gr_frame
        while frame is not None:
            yield frame
            frame = frame.f_back


class GreenletBackend:
    """Creates coroutines as greenlets of the thread that has created the backend.

    The hub is the greenlet that created the backend, or the last one that called `move`.
    """

    ident = staticmethod(threading.get_ident)
    can_switch_directly = True

    def __init__(self) -> None:
        self._hub = getcurrent()
        """The greenlet that runs the scheduler's loop, to which a suspending coroutine switches."""
        self.suspend: Callable[[], Any] = self._hub.switch

    def spawn(self, function: Callable[[], None]) -> GreenletCoroutine:
        """Return a new coroutine for `function`, which does not run yet."""
        return GreenletCoroutine(function, self._hub)

    def move(self, coroutines: Iterable[Any]) -> None:
        """Make the running greenlet the hub of this backend and of its existing `coroutines`.

        The hub is the greenlet that runs the scheduler's loop. A coroutine switches to it when it
        suspends, and also when it ends, because the hub is its parent.
        """
        hub = getcurrent()
        if hub is not self._hub:
            self._hub = hub
            self.suspend = hub.switch
            for coroutine in coroutines:
                coroutine.parent = hub
