"""Coroutines: suspend a blocking function in the middle, and resume it later.

The only module that imports greenlet. Another carrier (threads, a browser) needs the same few
methods and nothing else in the project changes.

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
except ModuleNotFoundError as error:  # in a script or notebook; commands install what they need
    if error.name != "greenlet":  # it is there, and damaged
        raise
    from emulators.bootstrap.virtualenv import format_pip_command

    raise ModuleNotFoundError(
        "The framework needs two packages that this Python does not have. try: "
        f"{format_pip_command('greenlet', 'msgspec', python=sys.executable)} "
        "(in a notebook: %pip install greenlet msgspec)",
        name="greenlet",
    ) from None


class Killed(BaseException):
    """Raised inside a task to end it; no ``except Exception`` catches it."""


class Coroutine(Protocol):
    """A function that can be resumed; made by `CoroutineBackend.spawn`."""

    def resume(self) -> Any:
        """Run the function until it suspends or ends."""

    def kill(self) -> bool:
        """End the function by raising `Killed` where it is suspended; return whether it ended."""

    def frame(self) -> FrameType | None:
        """Return the stack frame at which the function is suspended, or None."""

    def frames(self) -> Iterable[FrameType]:
        """Return all stack frames of the suspended function, the innermost first.

        In a browser this is the only way to them: to follow `f_back` from `frame` can end Python.
        """


class CoroutineBackend(Protocol):
    """Interface that creates coroutines, and suspends the running one. Used by one
    operating-system thread.
    """

    suspend: Callable[[], Any]
    ident: Callable[[], int]
    """Returns a number that is the same in all coroutines and differs in every foreign thread."""
    can_switch_directly: bool
    """Whether a coroutine may resume another one, instead of the hub."""

    def spawn(self, function: Callable[[], None]) -> Coroutine:
        """Return a new coroutine for `function`, which does not run yet."""

    def move(self, coroutines: Iterable[Coroutine]) -> None:
        """Make the calling greenlet the one to which suspended coroutines return control.

        It may itself be a coroutine, of another carrier: a run within a run.
        """


Carrier = CoroutineBackend  # its published name


def make_same_thread_test(ident: Callable[[], int]) -> Callable[[], bool]:
    """Return a function that says whether it is called where `ident` is what it is now.

    Each message asks several times. A lock knows its owner much faster than numbers are compared.
    """
    if ident is not threading.get_ident:
        thread = ident()
        return lambda: ident() == thread
    lock: Any = threading.RLock()
    lock.acquire()
    return lock._is_owned  # type: ignore[no-any-return]


class GreenletCoroutine(greenlet):
    """Coroutine that is implemented by a greenlet."""

    resume = greenlet.switch

    def kill(self) -> bool:
        """End the function by raising `Killed` where it is suspended; return whether it ended.

        A bare ``except:`` may swallow the exception, so the result can be False.
        """
        if not self.dead and self:
            self.throw(Killed)
        return self.dead or not self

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
    """Factory of coroutines that are greenlets, for the thread that has created it.

    Suspended coroutines return control to the hub: the greenlet that created or moved the factory.
    """

    ident = staticmethod(threading.get_ident)
    can_switch_directly = True

    def __init__(self) -> None:
        self._hub = getcurrent()
        self.suspend: Callable[[], Any] = self._hub.switch

    def spawn(self, function: Callable[[], None]) -> GreenletCoroutine:
        """Return a new coroutine for `function`, which does not run yet."""
        return GreenletCoroutine(function, self._hub)

    def move(self, coroutines: Iterable[Any]) -> None:
        """Make the running greenlet the one to which suspended coroutines return control."""
        hub = getcurrent()
        if hub is not self._hub:
            self._hub, self.suspend = hub, hub.switch
            for coroutine in coroutines:
                coroutine.parent = hub
