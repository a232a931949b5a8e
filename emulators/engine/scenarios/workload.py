"""The workload of a lecture: the requests that the user can make, and its automatic clients."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from types import MappingProxyType
from typing import Any, NamedTuple

_EMPTY_MAPPING: Mapping[str, Any] = MappingProxyType({})

DeviceSelector = tuple[str, ...] | Callable[[Any], bool]
"""Selects devices, either by the names of their classes or with a predicate."""
Suggestions = Sequence[int | float | str] | Callable[[Any], Sequence[int | float | str]]
"""Values to offer to the user in turn, or a function that returns them for a device."""


class ClientRequest(NamedTuple):
    """A request that the user can send to a device while stepping, for example to submit a command.

    The window, the terminal and the website offer the same requests for every student's program, so
    use only what the template provides and what the lecture `reads`. If the code of a request
    raises an exception, the device logs the error with its line, and the run continues.
    """

    do: Callable[..., object]
    """A function of the device and the values that carries out the request. It runs as a thread of
    the device, and may send and wait. If it returns a string, the device logs it.
    """
    values: Mapping[str, Suggestions] = _EMPTY_MAPPING
    """Suggestions for each value, as in `{"key": ("x", "y"), "amount": (10, 20)}`. Instead of a
    sequence, you can pass a function of the device that returns a sequence. Suggestions are offered
    in turn, and the user's input must have the same type as the suggestions: `str`, `int` or
    `float`.
    """
    to: DeviceSelector | None = None
    """The devices that accept the request: either class names, or a function that returns whether a
    device accepts it. The default is all devices. The answer should not change during a run, or the
    items of the device's menu would move.
    """
    words: str = ""
    """How menus and step descriptions refer to the request, as in `"put {amount} under {key}"`. The
    default is its name followed by the values. Recordings store these words, so earlier recordings
    of the request no longer replay if you change them.
    """
    refuses: Callable[..., str] | None = None
    """A function with the same arguments as `do`. It returns why the request cannot be carried out,
    or an empty string. Menus call it with the suggested values at every step, to disable the
    request, so it must only read. It is also called when the device starts to carry out the
    request. That is the only check of a request made at the step at which that device starts
    another one.
    """
    only_live: bool = False
    """Whether the automatic clients must be switched off for this request. This is always true for
    requests to the `clients` of the workload.
    """
    begins_run: bool = False
    """Whether a run that is live from the start waits until this request is made. Use it for an
    algorithm that runs only once.
    """
    before_run: bool | None = None
    """Whether the request is accepted only while the run is still waiting to start. The default is
    the value of `begins_run`.
    """
    unavailable: Callable[[Any], str] | None = None
    """Like `refuses`, but a function of the device alone, for a reason that holds whatever the
    values are. Menus then also disable the form in which the user would type other values.
    """
    also_offered_at: int | None = None
    """The index of another device whose menu lists the request too, because it is about that
    device.
    """

    def refusal(self, device: object, values: Sequence[object]) -> str:
        """Return why a device cannot carry out the request with some values, or an empty string."""
        if self.unavailable is not None and (reason := self.unavailable(device)):
            return reason
        return "" if self.refuses is None else self.refuses(device, *values)

    @property
    def must_precede_run(self) -> bool:
        """Whether the request is accepted only while the run is still waiting to start."""
        if self.before_run is not None:
            return self.before_run
        return self.begins_run  # by default, a request that starts the run cannot come later


class StartedRequest(NamedTuple):
    """A request of the user that a device has begun to carry out."""

    device: int
    name: str
    values: tuple[Any, ...]


class Workload(NamedTuple):
    """The requests that the user can send to devices, and the automatic clients that a live run
    switches off.

    In a live run, all work comes from the user. A property learns of the user's actions in
    `on_request`, `on_timeout` and `on_live`. It should allow for the same value being submitted
    twice, and for a partition that never heals.
    """

    requests: Mapping[str, ClientRequest] = _EMPTY_MAPPING
    """The requests, by the word that the user types. A `WorkerDevice` that reads `has_work` accepts
    `enter` without a declaration.
    """
    clients: DeviceSelector = ()
    """The devices whose `run` only generates work, specified in the same way as `ClientRequest.to`.
    In a live run, they wait for requests instead.
    """
    stop: Callable[[Any], object] | None = None
    """A function that switches off the work of a device that also serves others. It is called with
    each device of a live run, and again after a restart. The `live` namespace has helpers for this
    purpose.
    """
    constants: Mapping[str, Any] = _EMPTY_MAPPING
    """Constant values that stop the program from generating work, as in `{"OPERATIONS": 0}`. The
    run then has to start over to become live, unless there is a `resume`.
    """
    from_start: bool = False
    """Whether the run has to start over to become live even without `constants`."""
    waives: tuple[str, ...] = ()
    """Promised properties that depend on the automatic work. A live run does not check them. If any
    work is switched off, it does not check `termination` either.
    """
    idle: Callable[[Any], object] | None = None
    """A function that each of the `clients` calls repeatedly between requests. It must wait. By
    default, the client drops the messages that arrive.
    """
    finish: Callable[[Any], object] | None = None
    """A function that each device runs as a thread after its last request, when the user ends the
    live run.
    """
    quiet_after: float | None = None
    """How many virtual seconds may pass without a step before a live run waits for the user. Set it
    for devices that count rounds, and therefore never stop changing.
    """
    is_set_up: Callable[[Sequence[Any]], object] | None = None
    """A function of the list of devices that returns whether they have finished their set-up, such
    as registering with a master. A run that is live from the start opens at the first step at which
    this is true, or at which it waits for the user. The user can still step back into the set-up.
    """
    run: Callable[[Any], object] | None = None
    """A function that each device runs in place of its `run` if it starts or restarts in a live
    run. Use it to repeat an algorithm that ends, such as an election. If it never returns, it
    should call `live.make_server`.
    """
    resume: Callable[[Any], object] | None = None
    """A function that a device runs once its `run` has returned, if the user has made the run live
    in the middle. It should answer messages, as in `lambda device: device.run()`. With it, a run
    can go on live even if it has `constants` or `from_start`. `stop` then meets devices that have
    begun, which it can tell by `live.has_begun`.
    """

    @property
    def disables_automatic_work(self) -> bool:
        """Whether a live run switches off work, without which the devices need not terminate."""
        return bool(self.clients or self.stop or self.constants)

    @property
    def waived_properties(self) -> tuple[str, ...]:
        """The properties that a live run does not check."""
        if self.disables_automatic_work:
            return ("termination", *self.waives)
        return self.waives

    @property
    def needs_restart(self) -> bool:
        """Whether a run has to start over to become live."""
        # In a live run, all work comes from the user. The `constants` that switch off the
        # program's own work must be set before it starts.
        return self.from_start or bool(self.constants)


def matches_selector(device: object, devices: DeviceSelector) -> bool:
    """Return whether the selector `devices` covers a device. Names of base classes match too."""
    if callable(devices):
        return bool(devices(device))
    return any(cls.__name__ in devices for cls in type(device).__mro__)
