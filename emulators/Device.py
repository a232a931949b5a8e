"""Base classes `Device` and `WorkerDevice`: what a student extends to write an algorithm."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any

from emulators.base.errors import Failure, NotInitialised, location_of_function, warning
from emulators.base.usage_error import closest_match
from emulators.inspection.legacy_syntax import CallableFlag, CallableInt, class_uses_calls
from emulators.Medium import Medium, callable_medium


class Device:
    """Base class of all devices: extend it, and write in `run` what one device does.

    Many copies run at the same time, each with an `index` of its own. They share no variables: the
    only way from one device to another is a message through `self.medium`. An example in which all
    devices greet device 0::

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
        "_id": "Number of this device, from 0 to `number_of_devices` - 1.",
        "_number_of_devices": "Number of devices in this run.",
        "_medium": "Connection to the other devices: sends, receives and waits.",
        "_finished": "Whether `run` has returned.",
        "__dict__": "Attributes that a subclass adds.",
        "__weakref__": "",
    }
    _calls = False
    stable: Sequence[str] = ()
    """Names of attributes that survive a crash, as if they were on a disk."""
    serves = False
    """Whether the device is a server, which need not end: the run is over when all is quiet."""
    lingers = 2.0
    """Virtual seconds for which busy servers go on after the other devices and the last fault."""
    time_unit = ""
    """With ``"seconds"``, its timeouts, timers and `medium.now` are seconds in rounds, too."""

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
        """Do the work of this device, from start to end. Write this method in your class."""
        error: Any = NotImplementedError(f"{type(self).__name__} has no method run(self)")
        error.method, error.hint = _meant_as_run(type(self))
        raise error

    def print_result(self) -> None:
        """Print the result of this device. Called after the run, in the order of the indices."""

    if TYPE_CHECKING:  # in a run these are other names of the slots, see below

        @property
        def index(self) -> int:
            """Number of this device, from 0 to `number_of_devices` - 1."""

        @property
        def number_of_devices(self) -> int:
            """Number of devices in this run."""

        @property
        def medium(self) -> Medium:
            """Connection to the other devices: sends, receives and waits."""

    # -- optional methods

    def appearance(self) -> dict[str, Any]:
        """Return how the picture shows this device: its marks, ``text``, ``color`` and ``shape``.

        For example ``{"role": "leader", "values": {"term": 4}}``; docs/device.md has them all.
        """
        return {}

    def before_round(self) -> None:
        """Called at the beginning of each synchronous round."""

    def after_round(self) -> None:
        """Called at the end of each synchronous round."""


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
        "begin it with: super().__init__(index, number_of_devices, medium)",
    ).with_traceback(error.__traceback__)


def _meant_as_run(kind: type[Device]) -> tuple[object, str]:
    """Return the function that a class without `run` has in its place, and a hint."""
    methods = _methods(kind)
    for name, method in methods.items():
        for inner in method.__code__.co_consts:
            if isinstance(inner, CodeType) and inner.co_name == "run":
                return inner, f"indent def run less: run is indented into {name}"
        outer = method.__globals__.get("run")
        if isinstance(outer, FunctionType) and outer.__code__.co_varnames[:1] == ("self",):
            return outer, "indent def run: it stands outside the class"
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
                problem = f"nobody calls {cls.__name__}.{name}: did you mean {meant}?"
                yield warning(problem, location_of_function(method))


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
    """Device that has work to do from time to time, in a critical section.

    The algorithm makes sure that only one device works at a time. Ask for permission first, then::

        if self.has_work:
            self.ask_the_others()  # until this device may enter
            self.do_work()
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._has_work = False

    @property
    def has_work(self) -> bool:
        """Whether there is work to do: decided at random, then true until the work is done."""
        if not self._has_work and self._medium._emulator.finds_work():
            self.ask_to_work()
        has_work: Any = self._has_work
        return CallableFlag(has_work) if self._calls else has_work  # type: ignore[return-value]

    def do_work(self) -> None:
        """Enter the critical section, work there for 1 to 4 rounds, and leave it.

        Raises `MutualExclusionViolated` if another device is inside.
        """
        emulator = self._medium._emulator
        emulator.enter(self._id)
        try:
            for _ in range(1 + emulator.draw(4)):
                self._medium.wait_for_next_round()
        finally:
            emulator.leave(self._id)
        self._has_work = False

    def ask_to_work(self) -> None:
        """Set `has_work`, for a device that decides itself when it has work to do."""
        if not self._has_work:
            self._has_work = True
            self._medium._emulator.ask(self._id)

    def begin_work(self) -> None:
        """Enter the critical section and return at once; `end_work` leaves it.

        For a device that receives messages while it works. Raises `MutualExclusionViolated` if
        another device is inside.
        """
        self._medium._emulator.enter(self._id)

    def end_work(self) -> None:
        """Leave the critical section that `begin_work` entered."""
        self._medium._emulator.leave(self._id)
        self._has_work = False


def __mro_entries__(bases: tuple[Any, ...]) -> tuple[type, ...]:
    """Make ``class Mine(Device)`` work after ``from emulators import Device``, too."""
    return (Device,)
