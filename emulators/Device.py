"""Base classes `Device` and `WorkerDevice`: what a student extends to write an algorithm."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any

from emulators.base.errors import Failure, NotInitialised, make_warning
from emulators.base.source_locations import location_of_function
from emulators.base.usage_error import closest_match
from emulators.inspection.legacy_syntax import CallableFlag, CallableInt, class_uses_calls
from emulators.Medium import Medium, callable_medium


class Device:
    """The base class of all devices. Extend it, and write what one device does in `run`.

    Many copies of your class run at the same time, each with its own `index`. They share no
    variables: devices communicate only by sending messages through `self.medium`. If you define
    `__init__`, start it with `super().__init__(index, number_of_devices, medium)`.

    In this example, all devices greet device 0::

        class Greeter(Device):
            def run(self):
                self.greetings = 0
                if self.index != 0:
                    self.medium.send(MessageStub(self.index, 0))
                while self.index == 0 and self.greetings < self.number_of_devices - 1:
                    self.medium.wait_for_message()
                    self.greetings += 1

            def print_result(self):
                print(f"Device {self.index} got {self.greetings} greetings")
    """

    __slots__ = {
        "_id": "The index of this device, from 0 to `number_of_devices` - 1.",
        "_number_of_devices": "The number of devices in this run.",
        "_medium": "The `Medium` through which this device sends, receives and waits.",
        "_finished": "Whether `run` has returned.",
        "__dict__": "Attributes that a subclass adds.",
        "__weakref__": "",
    }
    _calls = False
    stable: Sequence[str] = ()
    """The names of the attributes that survive a crash, as if they were stored on a disk.

    For example, write `stable = ("log", "term")`. A device that restarts is constructed again, and
    its `run` starts over with only these attributes preserved.
    """
    serves = False
    """Set this to True in a server class. A server does not have to terminate.

    Its `run` method can then be an infinite loop. Once all other devices have terminated, the run
    finishes as soon as nothing more can happen. Servers that stay busy are stopped after `lingers`
    seconds, even if messages are still in transit. If any messages were cut off in this way, the
    verdict says so.
    """
    lingers = 2.0
    """How many virtual seconds busy servers may continue after all other devices have terminated.

    If a crash, restart or partition happens later, the time is measured from the last such fault.
    While messages are in transit, servers get more time. The allowance grows in proportion to the
    latency if the latency is above 0.1 seconds, and it is ten times as long if the servers send no
    heartbeats.
    """
    time_unit = ""
    """Set this to `"seconds"` to make timeouts, timers and `medium.now` count seconds in a
    synchronous network too, at 0.1 seconds per round.

    In a synchronous network, use the medium's `wait` methods, because `time.sleep` holds up the
    round.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        self._id = index
        self._number_of_devices = number_of_devices
        self._medium = callable_medium(medium) if self._calls else medium
        self._finished = False
        if type(self).time_unit == "seconds":
            medium._in_seconds = True

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        cls._calls = class_uses_calls(cls)
        if cls._calls:
            for name, getter in _CALLABLE.items():
                if getattr(cls, name) is getattr(Device, name):
                    setattr(cls, name, getter)

    def run(self) -> None:
        """Override this with the device's program. It is called once, and the device terminates
        when the method returns.
        """
        error: Any = NotImplementedError(f"{type(self).__name__} has no method run(self)")
        error.method, error.hint = _meant_as_run(type(self))
        raise error

    def print_result(self) -> None:
        """Override this to print the device's result. It is called after the run, for each device
        in index order.
        """

    if TYPE_CHECKING:  # in a run these are other names of the slots, see below

        @property
        def index(self) -> int:
            """The index of this device, from 0 to `number_of_devices` - 1."""

        @property
        def number_of_devices(self) -> int:
            """The number of devices in this run."""

        @property
        def medium(self) -> Medium:
            """The `Medium` through which this device sends, receives and waits."""

    # -- optional methods

    def appearance(self) -> dict[str, Any]:
        """Override this to return the annotations that the visualization shows beside the device.

        The result is a dictionary such as `{"role": "leader", "values": {"term": 4}}`. Every key is
        optional. Put the most important annotation first.

        - `"role": "leader"` is drawn as a badge, which is dark if you add `"bold": True`.
        - `"values": {"term": 4}` shows names with their values. If the devices are lined up, the
          values form a table.
        - `"dots": {"knows": {0, 2}}` draws a dot for each device. The dot is hollow if the device
          is not in the set.
        - `"pips": {"votes": (2, 5)}` draws five boxes, labeled "2 of 5".
        - `"cells": {"log": (entries, 2)}` draws a row of entries, of which the first 2 are final.
          If you pass a plain list, no entry is final. An entry such as `("B", "term 2")` has a
          caption.
        - `"points": {"vote": 3}` draws a dotted arrow to device 3. A list draws several arrows, and
          None draws none.
        - `"holds": ["token"]` draws a hexagon.
        - `"text": "idle"` shows text beside the device. The docstring of your method explains this
          text to the viewer.
        - `"name": "master"` sets the name that descriptions of the run use for the device.
        - `"color": "green"` and `"shape": "square"` change the device itself.

        The method must not change anything. It may read the clock, but not `has_work`, which draws
        a random number. If it raises an exception, or an annotation has the wrong form, the
        visualization shows the problem beside the device.
        """
        return {}

    def before_round(self) -> None:
        """Override this to do something at the start of each synchronous round."""

    def after_round(self) -> None:
        """Override this to do something at the end of each synchronous round."""


_PUBLIC = {"index": "_id", "number_of_devices": "_number_of_devices", "medium": "_medium"}
for _name, _slot in _PUBLIC.items():
    setattr(Device, _name, vars(Device)[_slot])
"""Slots and not properties: every message reads them, and reading a slot needs no call."""


def serves(device: object) -> bool:
    """Return whether the class of a device says that it need not end."""
    return getattr(type(device), "serves", False) is True


def lingers(server: object) -> float:
    """Return the seconds for which a server goes on when only servers are left."""
    seconds = getattr(type(server), "lingers", None)
    is_duration = isinstance(seconds, (int, float)) and 0 <= seconds < 1e9
    return seconds if is_duration else Device.lingers  # type: ignore[return-value]


def explain_missing_init(error: BaseException) -> BaseException:
    """Return an error, or a clearer one if a class forgot to call ``super().__init__``."""
    if not isinstance(error, AttributeError) or not isinstance(error.obj, Device):
        return error
    if error.name not in {*_PUBLIC, *_PUBLIC.values(), "_finished", "_has_work"}:
        return error
    return NotInitialised(
        f"{type(error.obj).__name__}.__init__ does not call super().__init__(…)",
        "start it with: super().__init__(index, number_of_devices, medium)",
    ).with_traceback(error.__traceback__)


def _meant_as_run(kind: type[Device]) -> tuple[object, str]:
    """Return the function that a class without `run` has in its place, and a hint."""
    methods = _methods(kind)
    for name, method in methods.items():
        for inner in method.__code__.co_consts:
            if isinstance(inner, CodeType) and inner.co_name == "run":
                return inner, f"indent def run less: it is inside {name}"
        outer = method.__globals__.get("run")
        if isinstance(outer, FunctionType) and outer.__code__.co_varnames[:1] == ("self",):
            return outer, "indent def run: it is outside the class"
    near = closest_match("run", methods, 0.85)
    return methods.get(near, kind.__init__), f"there is {near}: write def run(self)" * bool(near)


def _methods(kind: type[Device]) -> dict[str, FunctionType]:
    """Return the methods of a class, without those of the framework."""
    own = (base for base in reversed(kind.__mro__) if base not in WorkerDevice.__mro__)
    members = (member for base in own for member in vars(base).items())
    return {name: value for name, value in members if isinstance(value, FunctionType)}


def misspelt_methods(classes: Iterable[type[Device]]) -> Iterator[Failure]:
    """Return a warning for each method that is called like ``print_result``, but not quite."""
    for cls in dict.fromkeys(classes):
        for name, method in vars(cls).items():
            meant = _optional_method_like(name)
            if not meant or name in _OPTIONAL or getattr(cls, meant) is not getattr(Device, meant):
                continue
            methods = _methods(cls)
            if name in methods and all(
                name not in user.__code__.co_names for user in methods.values()
            ):
                problem = f"{cls.__name__}.{name} is never called: did you mean {meant}?"
                yield make_warning(problem, location_of_function(method))


@cache  # after each of many runs
def _optional_method_like(name: str) -> str:
    return closest_match(name, _OPTIONAL, 0.85)


_OPTIONAL = ("print_result", "before_round", "after_round", "appearance")
_CALLABLE = {
    "index": property(lambda self: CallableInt(self._id)),
    "number_of_devices": property(lambda self: CallableInt(self._number_of_devices)),
}
"""For files of the older syntax: numbers that can also be called, as in ``self.index()``."""


class WorkerDevice(Device):
    """A device that occasionally has work to do in a critical section.

    Your algorithm has to make sure that only one device works at a time: the run fails if a device
    enters while another one is inside. Get permission first, and then do the work::

        if self.has_work:
            self.ask_the_others()  # until this device may enter
            self.do_work()
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._has_work = False

    @property
    def has_work(self) -> bool:
        """Whether there is work to do. This is decided at random, and then stays true until the
        work is done.
        """
        if not self._has_work and self._medium._emulator.finds_work():
            self.ask_to_work()
        has_work: Any = self._has_work
        return CallableFlag(has_work) if self._calls else has_work  # type: ignore[return-value]

    def do_work(self) -> None:
        """Enter the critical section, work there for 1 to 4 rounds, and leave it."""
        emulator = self._medium._emulator
        emulator.enter(self._id)
        try:
            for _ in range(1 + emulator.draw(4)):
                self._medium.wait_for_next_round()
        finally:
            emulator.leave(self._id)
        self._has_work = False

    def ask_to_work(self) -> None:
        """Make `has_work` true. Use this if the device itself decides when it has work."""
        if not self._has_work:
            self._has_work = True
            self._medium._emulator.ask(self._id)

    def begin_work(self) -> None:
        """Enter the critical section and return immediately.

        Use this and `end_work` instead of `do_work` if the device has to receive messages while it
        works.
        """
        self._medium._emulator.enter(self._id)

    def end_work(self) -> None:
        """Leave the critical section that `begin_work` entered."""
        self._medium._emulator.leave(self._id)
        self._has_work = False


def __mro_entries__(bases: tuple[Any, ...]) -> tuple[type, ...]:
    """Make ``class Mine(Device)`` work after ``from emulators import Device``, too."""
    return (Device,)
