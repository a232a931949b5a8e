"""Functions called within a run, where the stand-ins take the place of the modules."""

from __future__ import annotations

import threading
from collections.abc import Callable
from functools import wraps
from typing import Any

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from tests.framework.device_runs import device, run


def of(function: Callable[[], Any], devices: int = 1, seed: int = 1) -> Any:
    """Return what a function returns within a run; it may start threads."""

    def kind(self: Any) -> None:
        self.result = function()

    kind.__module__ = function.__module__  # that file gets the stand-ins
    ran = run(AsyncEmulator, device(kind), devices, seed)
    assert ran.problems == []
    return ran.devices[0].result


def program(*lines: str, above: str = "") -> str:
    """Return an exercise file whose device, `Kind`, does this."""
    head = "from emulators.Device import Device\nfrom emulators.MessageStub import MessageStub\n"
    body = "\n".join(f"        {line}" for line in lines)
    return f"{head}{above}\nclass Kind(Device):\n    def run(self):\n{body}\n"


def gives(expected: Any) -> Callable[[Callable[..., Any]], Callable[..., None]]:
    """Return a decorator that makes a test of a function: within a run it returns this."""

    def made(function: Callable[..., Any]) -> Callable[..., None]:
        @wraps(function)
        def test(**arguments: Any) -> None:
            def called() -> Any:
                return function(**arguments)

            called.__module__ = function.__module__
            result = of(called)
            assert result == expected, f"{result!r} and not {expected!r}"

        return test

    return made


def seconds(count: float) -> Any:
    """Return what equals a time near so many seconds on the virtual clock."""
    return pytest.approx(count, abs=0.1)


def started(*functions: Callable[[], Any]) -> list[threading.Thread]:
    """Start a thread for each function."""
    threads = [threading.Thread(target=function) for function in functions]
    for thread in threads:
        thread.start()
    return threads


def joined(*functions: Callable[[], Any]) -> None:
    """Call each function in a thread of its own, and wait for them all."""
    for thread in started(*functions):
        thread.join()
