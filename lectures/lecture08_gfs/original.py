"""The allowances of lecture 8 for files that are based on the template of the original course.

The client of the original course sends its request only once, and tells every server to quit as
soon as it has its own answer. The functions here adapt the suite's runs to such a client.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import EarlierTemplates, Limits

if TYPE_CHECKING:
    from emulators.api.lectures import Declared
    from emulators.api.suites import Runs, Submission

_ROUNDS_WITHOUT_QUIT = 400
"""The length of a run in which nobody tells the servers to quit."""
_ROUNDS_PER_SECOND = 10
_PILOT_LIMITS = Limits(time=100, messages=20_000)


def _load_properties() -> Sequence[Declared]:
    """Return the lenient properties that replace the lecture's own for such a file."""
    from lectures.lecture08_gfs.original_properties import OriginalAcknowledged, OriginalSameRecords

    return OriginalSameRecords, OriginalAcknowledged


EARLIER = EarlierTemplates(
    left_open={
        "GfsChunkserver.handle_ingoing": "ab0b52c8",
    },
    sentences={
        "ok_means_stored_though_messages_are_lost": (
            "Even if messages are lost, every acknowledged record is on all replicas. Records are "
            "also stored and answered in sync, and with a single client."
        ),
        "impatient_clients_do_no_harm": (
            "Order and durability hold when messages are very slow or answers are lost; a client "
            "need not retry."
        ),
    },
    properties=_load_properties,
)


def keep_servers_running(
    submission: Submission, devices: int, patient: type, options: dict[str, Any]
) -> dict[str, Any]:
    """Return the run `options`, changed so that no client tells a chunk server to quit.

    The original course's client stops the servers when it is done, although other clients may still
    be waiting. A pilot run of size `devices` shows whether this program does so. If not, the
    options are returned unchanged.

    `patient` is a `Liar` class that drops a device's `QuitMessage`s, and is applied to each client
    that has no subclass of it yet. Since the servers then never stop, the runs also get a time
    limit, unless the options have one.
    """
    first_client = _find_first_client_if_quit_is_sent(submission, devices)
    if first_client is None:
        return options
    network = options.get("network") or {}

    def build_scenario(size: int, seed: int) -> dict[str, Any]:
        scenario = network(size, seed) if callable(network) else network
        liars = {liar["device"]: liar for liar in scenario.get("byzantine", ())}
        for client in range(first_client, size):
            if client not in liars or not issubclass(liars[client]["class"], patient):
                liars[client] = {"device": client, "class": patient}
        return {**scenario, "byzantine": list(liars.values())}

    return {
        "max_rounds": _ROUNDS_WITHOUT_QUIT,
        "max_time": _ROUNDS_WITHOUT_QUIT / _ROUNDS_PER_SECOND,
        **options,
        "network": build_scenario,
    }


def _find_first_client_if_quit_is_sent(submission: Submission, devices: int) -> int | None:
    """Return the smallest index of a client if clients tell servers to quit, and otherwise None.

    A pilot run with this number of `devices` shows whether that happens, and which devices are
    clients. The result is also None if that run fails.
    """
    pilot_runs = submission.aside().runs(
        types=("async",), devices=(devices,), seeds=1, limits=_PILOT_LIMITS
    )
    run = pilot_runs.pilot()
    if run is None:
        return None
    servers = {message.destination for _, message in run.messages(of="AllocateChunkReqMessage")}
    requesters = {event.device for event, _ in run.messages(of="RecordAppendReqMessage")}
    clients = requesters - servers  # A server may forward a request.
    for event, message in run.messages(of="QuitMessage"):
        if event.device in clients and message.destination in servers:
            return min(clients)
    return None


def require_durability_if_answered(lossy: Runs) -> None:
    """Check that acknowledged records are stored in `lossy`, which are runs with lost messages.

    The original course does not require retries, so it may be that no record is ever acknowledged.
    This function then raises `NotAsked`.
    """
    from emulators.api.suites import CouldNotRun, NotAsked

    try:
        lossy.satisfy("acknowledged_stored")
    except CouldNotRun:  # If an earlier case has failed, the grader blames that one.
        raise NotAsked("nothing has to be sent again, and no client was told ok") from None
