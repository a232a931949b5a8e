"""`Medium`: the connection through which a device sends, receives and waits."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Any

from emulators.EmulatorStub import EmulatorStub
from emulators.engine.inspection.call_spelling import CallableList
from emulators.engine.kernel.drifting_clock import DriftingClock
from emulators.MessageStub import MessageStub
from emulators.support.base.blame import calls_program
from emulators.support.base.errors import StudentError
from emulators.support.base.phrases import describe_type
from emulators.support.base.time_units import ROUND, TICKS_PER_SECOND

__roles__ = ("validates_program", "takes_device_calls")

_ROUNDS_PER_SECOND = TICKS_PER_SECOND // ROUND


class Timer:
    """A timer that calls a function after a delay, and can be restarted any number of times.

    `medium.timer` and `medium.set_timer` return one. The function is called only while the device
    waits, sleeps, or reads a clock from the `time` module. A crash cancels all timers of the
    device.
    """

    def __init__(self, medium: Medium, function: Callable[[], Any]) -> None:
        self._medium = medium
        self._function = function
        self.is_running = False
        """Whether the timer has been started, and has neither fired nor been canceled since."""

    def start(self, delay: float) -> None:
        """Call the function after `delay` rounds (sync) or virtual seconds (async). If the timer is
        already running, it is restarted.
        """
        self.cancel()
        medium = self._medium
        # Something that is not callable is passed on as it is, so that the emulator reports it.
        function: Any = self._function
        callback = self._ring if callable(function) else function
        medium._emulator.set_timer(medium._id, medium._to_network_unit(delay), callback)
        self.is_running = True

    def cancel(self) -> None:
        """Stop the timer if it is running, so that the function is not called."""
        if self.is_running:
            self.is_running = False
            self._medium._emulator.cancel_timer(self._ring)

    @calls_program
    def _ring(self) -> None:
        """Fire the timer. It counts as stopped first, so that the function can restart it."""
        self.is_running = False
        self._function()

    def __repr__(self) -> str:
        return "running timer" if self.is_running else "stopped timer"


class Medium:
    """A device's connection to all the other devices. It is available as `self.medium`.

    Most algorithms are a loop that handles the messages of each round::

        while self.leader is None:
            for message in self.medium.receive_all():
                self.handle(message)
            self.medium.wait_for_next_round()

    Others wait for one message at a time::

        while self.leader is None:
            self.handle(self.medium.wait_for_message())

    Only the methods whose names start with `wait` let time pass and let other devices run, so every
    loop that polls for messages must call one of them. Below, "sync" and "async" are the two types
    of network.
    """

    _in_seconds = False  # whether the device's class sets `time_unit = "seconds"`
    _serves = False  # whether a live run has made the device a server
    _clock: DriftingClock | None = None  # the device's clock, if it deviates from the true time
    _roles: tuple[type, ...] = ()  # in a `System`, the class of each device

    def __init__(self, index: int, emulator: EmulatorStub) -> None:
        self._id = index
        self._emulator = emulator

    def __reduce_ex__(self, protocol: Any) -> Any:
        """Refuse to be pickled or copied, as happens if a message refers to a medium."""
        raise TypeError("a medium belongs to its device and cannot be sent or copied")

    def send(self, message: MessageStub) -> None:
        """Send a message to its `destination`. Does not wait for a reply."""
        self._emulator.queue(self._id, message)

    def receive(self) -> Any:
        """Return a message that has arrived, or None if there is none. Does not wait."""
        return self._emulator.dequeue(self._id)

    def receive_from(self, sources: Collection[int]) -> Any:
        """Return a message that has arrived from one of the devices in `sources`, or None. Does not
        wait.

        Messages from other devices stay in the inbox.
        """
        return self._emulator.dequeue_from(self._id, sources)

    def receive_all(self) -> list[Any]:
        """Return a list of all messages that have arrived, which may be empty. Does not wait."""
        messages = []
        while (message := self._emulator.dequeue(self._id)) is not None:
            messages.append(message)
        return messages

    def wait_for_next_round(self) -> None:
        """Wait until the next round starts (sync), or for a short moment (async)."""
        self._emulator.done(self._id)

    @property
    def ids(self) -> list[int]:
        """The indices of all devices, including this one."""
        return self._emulator.ids

    def ids_of(self, role: type) -> list[int]:
        """Return the indices of the devices of a class and its subclasses. This works only in a
        `System` with `roles`.
        """
        if not self._roles:
            raise StudentError(
                "ids_of works only in a System whose roles list the class of each device",
                "run a class such as: class Store(System): roles = {Server: ..., Client: 2}",
            )
        if not isinstance(role, type):
            raise StudentError(
                f"ids_of takes a class, not {describe_type(role)}", "as in ids_of(Server)"
            )
        return [index for index, cls in enumerate(self._roles) if issubclass(cls, role)]

    @property
    def now(self) -> float:
        """The number of the current round (sync), or the virtual time in seconds (async)."""
        now = self._emulator.now()
        if self._in_seconds and self._emulator.in_rounds:
            # The device counts in seconds although the network runs in rounds, so convert.
            seconds = max(0, now - 1) / _ROUNDS_PER_SECOND  # round 1 starts at 0 seconds
            return seconds if self._clock is None else self._clock.at(seconds)
        return now

    def _to_network_unit(self, duration: float) -> float:
        """Convert a duration from the device's unit to the network's.

        They differ only if the device counts in seconds and the network in rounds. The seconds are
        those of the device's own clock, which may run fast or slow.
        """
        if self._in_seconds and self._emulator.in_rounds:
            clock_rate = 1 if self._clock is None else 1 + self._clock.drift
            rounds = duration / clock_rate * _ROUNDS_PER_SECOND
            # Remove floating-point noise, so that 0.3 seconds are exactly 3 rounds, but never
            # round a tiny duration down to zero.
            rounded = round(rounds, ndigits=5)
            return rounded if rounded != 0 else rounds
        return duration

    @property
    def neighbors(self) -> list[int]:
        """The indices of the devices that this one can reach, which are usually all the others."""
        return self._emulator.neighbors(self._id)

    def broadcast(self, message: MessageStub) -> None:
        """Send a message to every neighbor, ignoring the message's `destination`."""
        for neighbor in self._emulator.neighbors(self._id):
            try:
                message.destination = neighbor
            except AttributeError:  # the type is checked only once the assignment has failed
                if isinstance(message, MessageStub):
                    raise
                raise StudentError(
                    f"broadcast takes a message, not {describe_type(message)}",
                    "wrap it in an object of a class that extends MessageStub",
                ) from None
            self._emulator.queue(self._id, message)

    def set_timer(self, delay: float, callback: Callable[[], Any]) -> Timer:
        """Call `callback` after `delay` rounds (sync) or virtual seconds (async).

        Returns the `Timer`, which you can cancel or restart.
        """
        timer = Timer(self, callback)
        timer.start(delay)
        return timer

    def timer(self, function: Callable[[], Any]) -> Timer:
        """Return a `Timer` for a function, without starting it."""
        return Timer(self, function)

    def wait_for_message(self, timeout: float | None = None) -> Any:
        """Wait for the next message and return it.

        With a `timeout`, return None if no message arrives within that many rounds (sync) or
        virtual seconds (async).
        """
        if self._in_seconds and timeout is not None:
            timeout = self._to_network_unit(timeout)
        return self._emulator.await_message(self._id, timeout)

    def cut(self, snapshot: int) -> None:
        """Report that this device records its current state for the global snapshot numbered
        `snapshot`.
        """
        self._emulator.note(self._id, "cut", snapshot)

    def wait_for_message_from(self, sources: Collection[int]) -> Any:
        """Wait for a message from one of the devices in `sources`, and return it.

        Messages from other devices stay in the inbox.
        """
        return self._emulator.await_from(self._id, sources)

    def log(self, text: object, name: str = "") -> None:
        """Print a line of text in the output of the run, and store it in the recording.

        With `--log DIR`, the line is also written to a file in that folder: the log file of this
        device, or the file called `name`, which several devices can share.
        """
        if isinstance(text, str):
            self._emulator.log(self._id, str(text), name)
        else:
            self._emulator.log_value(self._id, text, name)


class CallMedium(Medium):
    """A medium that also supports the spellings ``self.medium()`` and ``medium.ids()``."""

    _returns_itself = True

    def __call__(self) -> CallMedium:
        """Return the medium itself, so that ``self.medium()`` means ``self.medium``."""
        return self

    @property
    def ids(self) -> list[int]:
        """The indices of all devices, including this one, as a list that can also be called."""
        return CallableList(self._emulator.ids)


def callable_medium(medium: Any) -> Any:
    """Return a view of a `Medium` that also supports the spelling ``self.medium()``.

    The view shares all attributes with `medium`, so both are connected and disconnected together.
    An object of any other class is returned as it is.
    """
    if type(medium) is not Medium:
        return medium
    view = CallMedium.__new__(CallMedium)
    view.__dict__ = medium.__dict__
    return view
