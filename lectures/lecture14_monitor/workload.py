"""The requests that a user can make while stepping: each has a device execute a single task."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live, peek

_MAX_ITEM = 2**31 - 1
"""The buffer serializes each item as a signed 32-bit integer."""
_MONITOR_CLASSES = ("MonitorDevice",)


# -- the counter


def _enter_monitor(device: Any) -> None:
    """Add one to the counter. With any other state, enter the monitor and change nothing."""
    task = device.add_one if peek.is_a(device.state, "Counter") else _do_nothing
    device.ask_to_work()  # This lets the run report a device that waits forever.
    device.execute(lambda state: True, task)


def _do_nothing(state: object) -> None:
    """A task that leaves the state as it is."""


# -- the bounded buffer


def _put_item(device: Any, item: int) -> None:
    """Wait until the buffer has space, and append an item to it."""
    capacity = live.defined(device, "CAPACITY")
    device.execute(
        lambda buffer: len(buffer.values) < capacity, lambda buffer: buffer.values.append(item)
    )


def _take_item(device: Any) -> str:
    """Wait until the buffer has an item, take it, and return a line for the device's log."""
    device.execute(lambda buffer: len(buffer.values) > 0, device.take_one)
    return f"has taken {device.received[-1]}"


def _check_item(device: Any, item: int) -> str:
    """Return why an item is refused, or an empty string if it is valid.

    `device` is unused, but a `ClientRequest` passes it to every `refuses` function.
    """
    if 0 <= item <= _MAX_ITEM:
        return ""
    return f"an item must be a number from 0 to {_MAX_ITEM}"


# -- readers and writers


def _run_program(device: Any) -> None:
    """Run a device's program, which reads or writes once because `ENTRIES` is set to 1."""
    device.ask_to_work()
    device.program()


def _check_program(device: Any) -> str:
    """Return why a device cannot read or write on request, or an empty string if it can."""
    defining_class = next(base for base in type(device).__mro__ if "program" in vars(base))
    if defining_class.__name__ == "MonitorDevice":  # That is the program of the counter.
        return f"{type(device).__name__} must define a method program that reads or writes"
    return ""


# -- all programs


def _serve_others(device: Any) -> None:
    """Handle the messages of one round, so that an idle device still passes the token on."""
    device.handle_messages()
    device.medium.wait_for_next_round()


def _shut_down(device: Any) -> None:
    """End a device as its program would, which gives the others a chance to take the token."""
    if peek.is_a(device, "MonitorDevice"):
        device.die()


_ENTER = ClientRequest(_enter_monitor, to=_MONITOR_CLASSES, words="enter the monitor")
_PUT = ClientRequest(
    _put_item,
    values={"item": range(1, 100)},
    to=lambda device: device.index == 0,
    words="put {item} into the buffer",
    refuses=_check_item,
)
_TAKE = ClientRequest(_take_item, to=lambda device: device.index > 0, words="take an item")
_READ = ClientRequest(_run_program, to=lambda device: device.index % 2 == 1, refuses=_check_program)
_WRITE = _READ._replace(to=lambda device: device.index % 2 == 0)

_BASE_WORKLOAD = Workload(
    clients=_MONITOR_CLASSES,
    from_start=True,  # A program cannot be interrupted in the middle of a task.
    idle=_serve_others,
    finish=_shut_down,
)

WORKLOADS = {
    "counter": _BASE_WORKLOAD._replace(requests={"enter": _ENTER}),
    "buffer": _BASE_WORKLOAD._replace(requests={"put": _PUT, "take": _TAKE}),
    "readers": _BASE_WORKLOAD._replace(
        requests={"read": _READ, "write": _WRITE}, constants={"ENTRIES": 1}
    ),
}
