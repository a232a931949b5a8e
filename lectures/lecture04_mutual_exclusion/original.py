"""The allowances of lecture 4 for files that are based on the template of the original course.

That course asks for only one type of network, and has no injected faults: a program has to stage
the failure or the arrival of a device by itself. `EARLIER` also identifies earlier provided code.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from emulators.api.lectures import EarlierTemplates

if TYPE_CHECKING:
    from emulators.api.lectures import Declared
    from emulators.api.suites import GradedRun, Judgement, Runs

_MIN_SILENT_SECONDS = 1
"""A device that sends nothing for longer than this may be one that joins later."""


def _load_properties() -> Sequence[Declared]:
    """Return the properties of an election in which a device fails by ending silently."""
    from emulators.api.lectures import election

    return election.EveryoneKnows, election.OneLeader, election.RightLeader


def satisfy_in_one_type(runs: Callable[..., Runs], *judgements: Judgement) -> None:
    """Require that the checks hold in at least one type of network, synchronous or asynchronous.

    `runs` is a function that takes the keyword `types`, and returns the runs to check. If the
    checks fail in both types, the failure in the synchronous network is raised.
    """
    from emulators.api.suites import Failed

    try:
        runs(types=("sync",)).satisfy(*judgements, each=True)
    except Failed:
        if not runs(types=("async",)).passes(*judgements, each=True):
            raise


def stages_late_join(runs: Callable[..., Runs]) -> bool:
    """Return whether the program holds a device back by itself, and lets it join later.

    `runs` is a function that takes the keyword `types`, and returns runs without any faults.
    """
    from emulators.api.suites import Failed

    for network_type in ("async", "sync"):
        with suppress(Failed):  # The program need not work in both types.
            quiet_runs = replace(runs(types=(network_type,)), shown=False)
            if all(_has_late_joiner(run) for run in quiet_runs):
                return True
    return False


def _has_late_joiner(run: GradedRun) -> bool:
    """Return whether some device joins the run late, and then enters the critical section.

    A device joins late if it sends its first message only after the run's first entry, and after
    more than `_MIN_SILENT_SECONDS`.
    """
    entries = list(run.trace.of("enter"))
    if not entries:
        return False
    first_send_times: dict[int | None, float] = {}
    for send in run.trace.of("send"):
        first_send_times.setdefault(send.device, send.seconds)
    cutoff = max(_MIN_SILENT_SECONDS, entries[0].seconds)
    return any(first_send_times.get(entry.device, 0) > cutoff for entry in entries)


EARLIER = EarlierTemplates(
    given={
        "Centralised": "61e5e590",
        "Coordinator": "0e1f61da",
        "Requester": "97148d2b",
        "TokenRing": "103d167a",
        "RicartAgrawala": "6a3356d7 90574cad",
        "SuzukiKasami": "4a62c972",
        "Maekawa": "13c7d8f6",
        "ChangRoberts": "5dd8e0c6",
        "Bully": "4b31d8d3 cd844b62 d0cfc5e8",
    },
    mistaken={
        "RicartAgrawala.handle_request": "56a89bf2 86f28ccf",
        "SuzukiKasami.handle_request": "482bfba9",
        "Maekawa.__init__": "0a7426f0",
        "Bully.run": "92a20441 c9953947",
    },
    sentences={
        "the_ring_works_while_nobody_fails": "In one type of network, while nobody fails, every "
        "device keeps working, and two are never inside at once.",
        "the_ring_survives_a_failure": "In one type of network, when a device fails, the others "
        "continue.",
        "a_lost_token_is_replaced_by_one_only": "In one type of network, after two failures, even "
        "of device 0, the others continue, and two devices are never inside at once.",
        "a_new_device_joins_the_ring": "In one type of network, a device joins the ring and works: "
        "one that starts late, or one that the file keeps silent at first. The last device may "
        "also fail.",
    },
    properties=_load_properties,
)
