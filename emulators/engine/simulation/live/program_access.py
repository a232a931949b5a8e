"""Helpers with which the requests of a lecture reach into a running program.

They read and change its names, methods and threads. Lectures use them as the `live` namespace.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from types import FunctionType
from typing import Any

from emulators.engine.inspection.attributes import PROGRAM, author_of
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.threads import tasks_running_methods_of
from emulators.support.base.cannot_tell import Missing
from emulators.support.base.time_units import ROUND, seconds


def _namespaces_defining(device: object, name: str) -> Iterator[dict[str, Any]]:
    """Yield the globals of the program's files that define `name`, maybe more than once.

    The files are found through the methods of the device's classes.
    """
    for cls in type(device).__mro__:
        if author_of(cls) != PROGRAM:
            continue
        for member in vars(cls).values():
            if isinstance(member, FunctionType) and name in member.__globals__:
                yield member.__globals__


def defines(device: object, name: str) -> bool:
    """Return whether the program of a device has a class or a constant with this name."""
    return next(_namespaces_defining(device, name), None) is not None


def defined(device: object, name: str) -> Any:
    """Return a class or a constant from the program of a device, or raise `Missing`."""
    namespace = next(_namespaces_defining(device, name), None)
    if namespace is None:
        raise Missing("the program", name)
    return namespace[name]


def set_constant(device: object, name: str, value: object) -> None:
    """Change a constant in the program of a device, if it has that constant."""
    for namespace in _namespaces_defining(device, name):
        namespace[name] = value


def _do_nothing(*args: object, **kwargs: object) -> None:
    """Stand in for a method that `mute` has switched off."""


def mute(owner: object, *methods: str) -> None:
    """Make the named methods of an object do nothing, if it has them.

    `del owner.method` restores a method.
    """
    for name in methods:
        if hasattr(owner, name):
            setattr(owner, name, _do_nothing)


def end_threads(device: Any, owner: object) -> None:
    """End the threads of a device that are running a method of `owner`, as soon as they wait."""
    run = device._medium._emulator
    if not isinstance(run, Simulation):  # The search gives up when it sees the reason.
        run.unsupported_reason = "ends threads with `live.end_threads`"
        return
    tasks = tasks_running_methods_of(owner)
    if any(task.started for task in tasks):
        # Only a suspended task can be ended, and one of these may be the caller.
        run.scheduler.call_soon(partial(run.lifecycle.end_threads, tasks))
    else:
        run.lifecycle.end_threads(tasks)


def await_answer(device: Any, fits: Callable[[Any], bool], rounds: int) -> Any:
    """Wait for a message for which `fits` is true, and return it.

    Return None if no such message arrives within `rounds` rounds. Other messages are dropped.
    """
    run = device._medium._emulator
    deadline = run.scheduler.now + rounds * ROUND
    while run.scheduler.now < deadline:
        ticks_left = deadline - run.scheduler.now
        # A timeout is in rounds if the network is synchronous, and otherwise in seconds.
        timeout = ticks_left / ROUND if run.in_rounds else seconds(ticks_left)
        message = run.await_message(device._id, timeout)
        if message is None or fits(message):
            return message
    return None


def make_server(device: Any) -> None:
    """Exempt a device from having to terminate, as if its class had set `serves`."""
    device._medium._serves = True


def was_made_server(device: Any) -> bool:
    """Return whether `make_server` has been called for a device."""
    return bool(device._medium._serves)


def has_begun(device: Any) -> bool:
    """Return whether `Workload.stop` is called because a run goes on live from the middle.

    That is false for a device that restarts later, and in a run that is live from its start.
    """
    run = device._medium._emulator
    return isinstance(run, Simulation) and run.is_user_acting and run.after_run is not None


def has_crashed_before(device: Any) -> bool:
    """Return whether a device has been restarted after a crash."""
    return bool(device._medium._emulator.lifecycle.crash_counts[device._id])


def others(device: Any) -> list[int]:
    """Return the indices of the other devices, the most distant first, as suggestions for a
    request.
    """
    size = device._number_of_devices
    # Distance is measured around a ring, in whichever direction is shorter.
    offsets = sorted(range(1, size), key=lambda offset: min(offset, size - offset), reverse=True)
    return [(device._id + offset) % size for offset in offsets]


def not_another(device: Any, index: int) -> str:
    """Return an empty string if `index` is the index of another device, and otherwise the reason
    why it is not. Use it for `ClientRequest.refuses`.
    """
    if index == device._id:
        return f"that is device {index} itself; name another one"
    size = device._number_of_devices
    if index not in range(size):
        return f"there is no device {index}, only 0 to {size - 1}"
    return ""
