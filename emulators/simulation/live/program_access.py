"""Access to a running program, for the requests of its lecture: its names, methods and threads."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from types import FunctionType
from typing import Any

from emulators.base.cannot_tell import Missing
from emulators.inspection.attributes import PROGRAM, author_of
from emulators.kernel.time_units import ROUND, seconds
from emulators.stand_ins.threads import tasks_running_methods_of


def _files_with(device: object, name: str) -> Iterator[dict[str, Any]]:
    """Return the variables of those files of a device's classes that define a name."""
    own = (kind for kind in type(device).__mro__ if author_of(kind) == PROGRAM)
    members = (member for kind in own for member in vars(kind).values())
    files = (member.__globals__ for member in members if isinstance(member, FunctionType))
    return (file for file in files if name in file)


def defines(device: object, name: str) -> bool:
    """Return whether the program of a device has a class or a constant with this name."""
    return any(_files_with(device, name))


def defined(device: object, name: str) -> Any:
    """Return a class or a constant from the program of a device, or raise `Missing`."""
    for file in _files_with(device, name):
        return file[name]
    raise Missing("the program", name)


def set_constant(device: object, name: str, value: object) -> None:
    """Change a constant in the program of a device, if it has that constant."""
    for file in _files_with(device, name):
        file[name] = value


def _nothing(*arguments: object, **named: object) -> None:
    """Stand for a method that is switched off."""


def mute(owner: object, *methods: str) -> None:
    """Make the named methods of an object do nothing, if it has them. `del owner.method` restores a
    method.
    """
    for name in methods:
        if hasattr(owner, name):
            setattr(owner, name, _nothing)


def end_threads(device: Any, owner: object) -> None:
    """End the threads of a device that are running a method of `owner`, as soon as they wait."""
    run = device._medium._emulator
    tasks = tasks_running_methods_of(owner)
    if any(task.started for task in tasks):
        run.scheduler.call_soon(partial(run.lifecycle.end_threads, tasks))
    else:
        run.lifecycle.end_threads(tasks)


def await_answer(device: Any, fits: Callable[[Any], bool], rounds: int) -> Any:
    """Wait for a message for which `fits` is true, and return it. Return None if no such message
    arrives within `rounds` rounds. Other messages are dropped.
    """
    run = device._medium._emulator
    end = run.scheduler.now + rounds * ROUND
    while (left := end - run.scheduler.now) > 0:
        message = run.await_message(device._id, left / ROUND if run.in_rounds else seconds(left))
        if message is None or fits(message):
            return message
    return None


def others(device: Any) -> list[int]:
    """Return the indices of the other devices, the most distant first, as suggestions for a
    request.
    """
    own, size = device._id, device._number_of_devices
    steps = sorted(range(1, size), key=lambda step: -min(step, size - step))
    return [(own + step) % size for step in steps]


def not_another(device: Any, index: int) -> str:
    """Return an empty string if `index` is the index of another device, and otherwise the reason
    why it is not. Use it for `ClientRequest.refuses`.
    """
    if index == device._id:
        return f"that is device {index} itself; name another one"
    size = device._number_of_devices
    return "" if index in range(size) else f"there is no device {index}, only 0 to {size - 1}"
