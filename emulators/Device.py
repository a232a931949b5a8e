"""Base classes `Device` and `WorkerDevice`: what a student extends to write an algorithm."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any

from emulators.engine.inspection.call_spelling import CallableFlag, CallableInt, class_uses_calls
from emulators.Medium import Medium, callable_medium
from emulators.support.base.errors import Failure, NotInitialised, make_warning
from emulators.support.base.source_locations import is_method_code, location_of_function
from emulators.support.base.usage_error import closest_match

__roles__ = ("validates_program", "takes_device_calls")

_OPTIONAL_METHODS = ("print_result", "before_round", "after_round", "appearance")
_MISSPELLING_CUTOFF = 0.85
"""How similar a method's name must be to an expected one to count as a misspelling, from 0 to 1."""
_LINGER_LIMIT_SECONDS = 1e9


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
    _calls = False  # whether the class writes `self.index()`, which means `self.index`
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
        # A class that writes `self.medium()` needs a medium that can be called.
        self._medium = callable_medium(medium) if self._calls else medium
        self._finished = False
        if type(self).time_unit == "seconds":
            medium._in_seconds = True

    def __init_subclass__(cls, **options: Any) -> None:
        """Make `index` and `number_of_devices` callable if the class writes `self.index()`."""
        super().__init_subclass__(**options)
        cls._calls = class_uses_calls(cls)
        if cls._calls:
            for name, callable_property in _CALLABLE_PROPERTIES.items():
                is_overridden = getattr(cls, name) is not getattr(Device, name)
                if not is_overridden:
                    setattr(cls, name, callable_property)

    def run(self) -> None:
        """Override this with the device's program. It is called once, and the device terminates
        when the method returns.
        """
        intended_run, hint = _find_intended_run(type(self))
        error: Any = NotImplementedError(f"{type(self).__name__} has no method run(self)")
        # The failure report points to `method`, and shows `hint` as what to try.
        error.method = intended_run
        error.hint = hint
        raise error

    def print_result(self) -> None:
        """Override this to print the device's result. It is called after the run, for each device
        in index order.
        """

    if TYPE_CHECKING:  # at run time, these are aliases of the slots; see `_SLOT_BY_PUBLIC_NAME`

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
          is not in the set. With more than 8 devices, it draws a progress bar instead.
        - `"pips": {"votes": (2, 5)}` draws five boxes, labeled "2 of 5". If the total is above 8,
          it draws a progress bar instead.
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


_SLOT_BY_PUBLIC_NAME = {
    "index": "_id",
    "number_of_devices": "_number_of_devices",
    "medium": "_medium",
}
# These are aliases of slots rather than properties, because every message reads them, and reading
# a slot needs no call.
for _name, _slot in _SLOT_BY_PUBLIC_NAME.items():
    setattr(Device, _name, vars(Device)[_slot])

_SET_BY_INIT = {*_SLOT_BY_PUBLIC_NAME, *_SLOT_BY_PUBLIC_NAME.values(), "_finished", "_has_work"}
"""The attributes that a device lacks if its class does not call ``super().__init__``."""

_CALLABLE_PROPERTIES = {
    "index": property(lambda self: CallableInt(self._id)),
    "number_of_devices": property(lambda self: CallableInt(self._number_of_devices)),
}
"""Numbers that can also be called, for the classes that write ``self.index()``."""


def serves(device: object) -> bool:
    """Return whether a device is a server, which need not terminate."""
    if getattr(type(device), "serves", False) is True:
        return True
    medium = getattr(device, "_medium", None)
    return isinstance(medium, Medium) and medium._serves


def lingers(server: object) -> float:
    """Return for how many seconds a server keeps running once only servers are left.

    This is the `lingers` attribute of its class, or the default if that is not a valid duration.
    """
    seconds = getattr(type(server), "lingers", None)
    if isinstance(seconds, (int, float)) and 0 <= seconds < _LINGER_LIMIT_SECONDS:
        return seconds
    return Device.lingers


# -- hints for common mistakes in a device class


def explain_missing_init(error: BaseException) -> BaseException:
    """Return a clearer exception if a missing ``super().__init__`` caused it, or else `error`."""
    if not isinstance(error, AttributeError) or not isinstance(error.obj, Device):
        return error
    if error.name not in _SET_BY_INIT:
        return error
    return NotInitialised(
        f"{type(error.obj).__name__}.__init__ does not call super().__init__(…)",
        "start it with: super().__init__(index, number_of_devices, medium)",
    ).with_traceback(error.__traceback__)


def _find_intended_run(cls: type[Device]) -> tuple[object, str]:
    """Guess which function was meant to be the `run` method of a class that has no such method.

    Look for a `run` that is indented too much or too little, and then for a misspelled name. Return
    the function or its code object, and a hint for the student. If nothing is found, return the
    constructor and an empty hint.
    """
    methods = _user_defined_methods(cls)
    for name, method in methods.items():
        for constant in method.__code__.co_consts:  # these include the code of nested functions
            if isinstance(constant, CodeType) and constant.co_name == "run":
                return constant, f"indent def run less: it is inside {name}"
        # A `run` with `self` at the top level of the file was meant to be inside the class.
        global_run = method.__globals__.get("run")
        if isinstance(global_run, FunctionType) and is_method_code(global_run.__code__):
            return global_run, "indent def run: it is outside the class"
    similar_name = closest_match("run", methods, _MISSPELLING_CUTOFF)
    if similar_name:
        return methods[similar_name], f"there is {similar_name}: write def run(self)"
    return cls.__init__, ""


def _user_defined_methods(cls: type[Device]) -> dict[str, FunctionType]:
    """Return the methods of a class by name, except those of `Device` and `WorkerDevice`."""
    methods: dict[str, FunctionType] = {}
    for base in reversed(cls.__mro__):  # base classes first, so that overrides win
        is_user_defined = base not in WorkerDevice.__mro__
        if is_user_defined:
            members = vars(base).items()
            methods |= {name: value for name, value in members if isinstance(value, FunctionType)}
    return methods


def misspelt_methods(classes: Iterable[type[Device]]) -> Iterator[Failure]:
    """Yield a warning for each unused method that looks like a misspelled optional method.

    An example is ``print_results`` in a class that does not define ``print_result``.
    """
    for cls in dict.fromkeys(classes):  # each class once, in order
        for name, method in vars(cls).items():
            intended = _similar_optional_method(name)
            if not intended or name in _OPTIONAL_METHODS:
                continue
            defines_intended = getattr(cls, intended) is not getattr(Device, intended)
            if not defines_intended and _is_unused_method(cls, name):
                problem = f"{cls.__name__}.{name} is never called: did you mean {intended}?"
                yield make_warning(problem, location_of_function(method))


def _is_unused_method(cls: type[Device], name: str) -> bool:
    """Return whether `name` is a method of the class that none of its methods mentions."""
    methods = _user_defined_methods(cls)
    if name not in methods:
        return False
    return not any(name in method.__code__.co_names for method in methods.values())


@cache  # it is called after every run, and a command may make many
def _similar_optional_method(name: str) -> str:
    """Return the optional method of `Device` whose name resembles `name`, or an empty string."""
    return closest_match(name, _OPTIONAL_METHODS, _MISSPELLING_CUTOFF)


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
        if self._calls:  # the class writes `self.has_work()`
            return CallableFlag(self._has_work)  # type: ignore[return-value]
        return self._has_work

    def do_work(self) -> None:
        """Enter the critical section, work there for 1 to 4 rounds, and leave it."""
        emulator = self._medium._emulator
        emulator.enter(self._id)
        try:
            rounds = 1 + emulator.draw(4)  # the draw is from 0 to 3
            for _ in range(rounds):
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
    """Let this module stand in for its class `Device` in a list of base classes.

    ``from emulators import Device`` imports the module, and ``class Mine(Device)`` should work.
    """
    return (Device,)
