"""Workload of lecture 14: the tasks that the programs of the monitor execute, one at a time."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live, peek

_LARGEST_ITEM = 2**31 - 1


def _enter(device: Any) -> None:
    """Add one to the counter. Any other state is only locked, and stays as it is."""
    task = device.add_one if peek.is_a(device.state, "Counter") else lambda state: None
    device.ask_to_work()  # so that the run knows who waits for ever
    device.execute(lambda state: True, task)


def _put(device: Any, item: int) -> None:
    capacity = live.defined(device, "CAPACITY")
    device.execute(
        lambda buffer: len(buffer.values) < capacity, lambda buffer: buffer.values.append(item)
    )


def _take(device: Any) -> str:
    device.execute(lambda buffer: len(buffer.values) > 0, device.take_one)
    return f"has taken {device.received[-1]}"


def _no_item(device: Any, item: int) -> str:
    if 0 <= item <= _LARGEST_ITEM:
        return ""
    return f"an item must be a number from 0 to {_LARGEST_ITEM}"


def _lacks_program(device: Any) -> str:
    """Return that a class reads and writes somewhere else than in `program`, where that is so."""
    owner = next(kind for kind in type(device).__mro__ if "program" in vars(kind))
    if owner.__name__ != "MonitorDevice":
        return ""
    return f"{type(device).__name__} must define a method program that reads or writes"


def _run_program(device: Any) -> None:
    device.ask_to_work()
    device.program()


def _in_program(parity: int) -> ClientRequest:
    """Return the request to run the program, which has one entry, of the even or odd devices."""
    return ClientRequest(
        _run_program,
        to=lambda device: device.index % 2 == parity,
        refuses=_lacks_program,
    )


def _serve_others(device: Any) -> None:
    device.handle_messages()
    device.medium.wait_for_next_round()


def _finish(device: Any) -> None:
    if peek.is_a(device, "MonitorDevice"):
        device.die()


_DEVICES = ("MonitorDevice",)
_BY_HAND = Workload(
    clients=_DEVICES,
    from_start=True,  # a program cannot be left in the middle of a task
    idle=_serve_others,
    finish=_finish,
)
_PUT = ClientRequest(
    _put,
    {"item": range(1, 100)},
    lambda device: device.index == 0,
    "put {item} into the buffer",
    _no_item,
)
_TAKE = ClientRequest(_take, to=lambda device: device.index > 0, words="take an item")

WORKLOADS = {
    "counter": _BY_HAND._replace(
        requests={"enter": ClientRequest(_enter, to=_DEVICES, words="enter the monitor")}
    ),
    "buffer": _BY_HAND._replace(requests={"put": _PUT, "take": _TAKE}),
    "readers": _BY_HAND._replace(
        requests={"read": _in_program(1), "write": _in_program(0)}, constants={"ENTRIES": 1}
    ),
}
