"""Runs in which each device has its own copy of some variables, as it would in its own process.

The program is loaded once, so that its classes stay the same for messages and checks. Whenever the
scheduler turns to another device, the variables are set to the values of that device.

A factory that builds the devices may fill in variables such as a table of roles. Every process
would do the same for itself, so these are copied only after all devices have been built. For the
same reason, every device gets the whole of a list in which constructors enter their own index.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager
from types import MethodType
from typing import Any

from emulators.Device import Device
from emulators.engine.events.copies import Memo
from emulators.engine.events.model import Observer, RawEvent, as_event
from emulators.engine.inspection.attributes import class_attribute
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.loader import LateImport, Loader
from emulators.execution.runs.shared_memory.factories import (
    complete_member_list,
    names_used_by_factory,
)
from emulators.execution.runs.shared_memory.values import captures_state, private_copy
from emulators.execution.runs.shared_memory.variables import ProgramVariable, ProgramVariables
from emulators.support.base.blame import calls_program
from emulators.support.base.errors import StudentError, UsageError

VariableValues = dict[ProgramVariable, Any]
_USE_MESSAGES = "devices share no memory: send the data in a message"


class SeparateMemory(Observer):
    """Gives each device of one run its own copy of the variables with these `names`.

    `kind` builds the devices. Raises `UsageError` for a name that the program cannot have.
    """

    def __init__(
        self, names: Collection[str], loader: Loader, kind: Any, scheduler: Scheduler
    ) -> None:
        self._names = names
        self._scheduler = scheduler
        self._loader = loader
        self._kind = kind
        self._program = ProgramVariables(loader)
        self._missing_names = list(dict.fromkeys(names))
        """The names whose variables are in modules that have not been imported yet."""
        self._variables: list[ProgramVariable] = []
        self._factory_variables: list[ProgramVariable] = []
        """The variables that `kind` uses. They are shared until `attach_to`."""
        self._initial_values: VariableValues = {}
        self._values_by_device: dict[int, VariableValues] = {}
        self._memos: dict[int, Memo] = {}
        """For each device, its copy of each object in the initial values."""
        self._current_device: int | None = None
        self._crashed: set[int | None] = set()
        self._original_devices: list[Device] = []
        self._remote_devices: Memo = {}
        self._find_variables()
        for name in self._missing_names:
            if not loader.can_import(name.partition(".")[0]):
                holder = name.rpartition(".")[0]
                raise UsageError(
                    f"--separate {name}: the program has no class or function {holder}"
                )
        loader.observe_imports(self)
        scheduler.on_switch = self._on_switch
        scheduler.after_step.append(self._after_step)

    @contextmanager
    def around_import(self, late_import: LateImport) -> Iterator[None]:
        """Execute an import as if it were at the top of the file, and separate its variables."""
        with self._memory_of(None):
            yield
            self._program.add_late_import(late_import)
            self._find_variables()

    def _find_variables(self) -> None:
        """Separate the named variables that have come into reach. No device's may be in place."""
        variables = [
            variable for name in self._missing_names for variable in self._program.find(name)
        ]
        found_names = {variable.name for variable in variables}
        self._missing_names = [name for name in self._missing_names if name not in found_names]
        self._constants = _memo_of_constants(
            self._program, [*self._variables, *self._factory_variables, *variables]
        )
        if not self._original_devices:
            factory_names = names_used_by_factory(self._kind, self._loader.modules())
            self._factory_variables += [
                variable for variable in variables if variable.short_name in factory_names
            ]
        values = _read_values(
            [variable for variable in variables if variable not in self._factory_variables]
        )
        self._variables += values
        self._initial_values |= values
        for device, device_values in self._values_by_device.items():
            # With the same memo, a second name for a separated object refers to the same copy.
            self._memos[device] = self._new_memo() | self._memos[device]
            device_values.update(_copy_values(values, self._memos[device]))

    def attach_to(self, run: Simulation) -> None:
        """Finish the separation, once the devices of the run have been constructed."""
        run.observe(self)
        self._original_devices = list(run.devices)  # keeps their ids from being reused
        self._remote_devices = {id(device): _RemoteDevice(device) for device in run.devices}
        # If each constructor has entered its own index in a list, all devices get the whole list.
        for variable, initial in self._initial_values.items():
            copies = {index: values[variable] for index, values in self._values_by_device.items()}
            complete_member_list(initial, copies)

        # Each device gets its own copy of the variables that the factory has filled in.
        factory_values = _read_values(self._factory_variables)
        self._variables += self._factory_variables
        self._initial_values |= factory_values
        for device in self._original_devices:
            memo = self._new_memo(keep=device)
            self._values_by_device[device._id] |= _copy_values(factory_values, memo)
            # The device's attributes may still refer to the originals.
            self._replace_with_copies(vars(device), memo)

        for device_class in {type(device) for device in self._original_devices}:
            if device_class.__module__ in self._program.module_names:
                self._switch_on_attribute_access(device_class)

    def on_crash(self, event: RawEvent) -> None:
        """Mark a crashed device, so that its variables are reset when it restarts.

        They are not reset now, because checks may still read them.
        """
        self._crashed.add(as_event(event).device)

    def on_send(self, event: RawEvent) -> None:
        """Fail a device that sends a function through which others could reach its memory."""
        envelope = as_event(event).envelope
        for name, value in envelope.fields.items():
            if captures_state(value) and f"{envelope.cls.__name__}.{name}" in self._names:
                problem = f"the field {name!r} holds a function that refers to the sender's memory"
                self._scheduler.on_refusal(StudentError(problem, _USE_MESSAGES))

    # -- switching

    def _after_step(self, item: object) -> None:
        """Put the initial values back in place, because no device is running now.

        This is a hook of the scheduler, which passes the `item` that has just run. It is not
        needed.
        """
        self._switch(device=None)

    def _on_switch(self, owner: object) -> None:
        """Switch the variables before the scheduler runs code that belongs to `owner`.

        If the code is a device's, `owner` is the `Port` of that device.
        """
        if not isinstance(owner, Port):  # Code outside the devices sees the initial values.
            self._switch(device=None)
            return
        # A crashed device that is run outside any task is being constructed anew.
        is_restarting = owner.index in self._crashed and self._scheduler.current_task() is None
        if is_restarting:  # it starts again from the initial values
            self._switch(device=None)
            self._crashed.remove(owner.index)
            del self._values_by_device[owner.index]
        self._switch(owner.index)

    def _switch(self, device: int | None) -> None:
        """Set the variables to the values of a device, or with None to their initial values."""
        if device == self._current_device:
            return
        if self._current_device is not None:
            self._values_by_device[self._current_device] = _read_values(self._variables)
        if device is not None and device not in self._values_by_device:
            self._memos[device] = self._new_memo()
            self._values_by_device[device] = _copy_values(self._initial_values, self._memos[device])
        values = self._initial_values if device is None else self._values_by_device[device]
        for variable in self._variables:
            variable.set(values[variable])
        self._current_device = device

    @contextmanager
    def _memory_of(self, device: int | None) -> Iterator[None]:
        previous_device = self._current_device
        self._switch(device)
        try:
            yield
        finally:
            self._switch(previous_device)

    def _switch_on_attribute_access(self, device_class: Any) -> None:
        """Patch a device class so that outside code, such as a check, sees each device's variables.

        While such code reads an attribute of a device or calls one of its methods, the separated
        variables have the values of that device.
        """
        original_getattribute = device_class.__getattribute__

        def in_memory_of(index: int, method: MethodType) -> Callable[..., Any]:
            """Wrap a method so that it runs with the variables of device `index`."""

            @functools.wraps(method)
            @calls_program
            def call(*arguments: Any, **keywords: Any) -> Any:
                with self._memory_of(index):
                    return method(*arguments, **keywords)

            return call

        @calls_program
        def read_attribute(device: Device, name: str) -> Any:
            """Read an attribute while the device's own variables are in place."""
            try:
                index = object.__getattribute__(device, "_id")
            except AttributeError:  # its constructor has only just begun
                return original_getattribute(device, name)
            if index == self._current_device:
                return original_getattribute(device, name)
            with self._memory_of(index):
                value = original_getattribute(device, name)
            return in_memory_of(index, value) if isinstance(value, MethodType) else value

        device_class.__getattribute__ = read_attribute

    # -- copying

    def _new_memo(self, keep: Device | None = None) -> Memo:
        """Return a memo for `private_copy` that replaces devices by stand-ins, except `keep`."""
        memo = self._constants | self._remote_devices
        if keep is not None:
            memo[id(keep)] = keep
        return memo

    def _replace_with_copies(self, attributes: dict[str, Any], memo: Memo) -> None:
        """Replace the objects in a device's attributes by their copies in `memo`, at any depth.

        This descends into lists, dictionaries, and objects whose class the program defines.
        """
        program_modules = self._program.module_names
        pending: list[Any] = [attributes]  # not recursion, since a chain of blocks can be long
        seen: set[int] = set()
        while pending:
            container = pending.pop()
            if id(container) in seen:
                continue
            seen.add(id(container))
            items = container.items() if isinstance(container, dict) else enumerate(container)
            for key, value in list(items):
                if id(value) in memo:
                    container[key] = memo[id(value)]
                elif isinstance(value, (list, dict)):
                    pending.append(value)
                elif type(value).__module__ in program_modules and hasattr(value, "__dict__"):
                    pending.append(vars(value))


class _RemoteDevice:
    """Stands for a device in another process, of which only the class and the index are known."""

    def __init__(self, device: Device) -> None:
        # Bypass `__setattr__`, which refuses every assignment.
        vars(self).update(index=device.index, _kind=type(device))  # `__class__` returns `_kind`

    @property  # type: ignore[misc]
    def __class__(self) -> Any:
        """The class of the real device, so that `isinstance` still works."""
        return self._kind

    def __getattr__(self, name: str) -> Any:
        """Fail the device that reads another device's memory."""
        if name.startswith("__"):  # Python and its libraries probe for special methods
            raise AttributeError(name)
        raise StudentError(f"it reads {name!r} of device {int(self.index)}", _USE_MESSAGES)

    def __setattr__(self, name: str, value: object) -> None:
        """Fail the device that writes to another device's memory."""
        raise StudentError(f"it sets {name!r} of device {int(self.index)}", _USE_MESSAGES)


def _read_values(variables: Sequence[ProgramVariable]) -> VariableValues:
    return {variable: variable.get() for variable in variables}


def _copy_values(values: VariableValues, memo: Memo) -> VariableValues:
    return {variable: private_copy(value, memo) for variable, value in values.items()}


def _memo_of_constants(program: ProgramVariables, separated: Sequence[ProgramVariable]) -> Memo:
    """Return a memo that keeps objects such as ``LEADER = Role()`` from being copied.

    They are compared by identity, so a copy would not equal the constant. The values of the
    `separated` variables are left out, because those have to be copied.
    """
    values = [variable.get() for variable in program.existing]
    constants = {id(value): value for value in values if _equals_only_itself(value)}
    for variable in separated:
        constants.pop(id(variable.get()), None)
    return constants


def _equals_only_itself(value: object) -> bool:
    return class_attribute(type(value), "__eq__") is object.__eq__
