"""The declaration of lecture 19, two-phase commit: all banks commit a transfer, or none does."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    Algorithm,
    Assumptions,
    Constant,
    Corner,
    Lecture,
    Limits,
    UsageError,
)
from lectures.lecture19_commit.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from lectures.lecture19_commit.properties import COMMITMENT_PROPERTIES
    from lectures.lecture19_commit.rules import CoordinatorRules, ParticipantRules

    return [*COMMITMENT_PROPERTIES, CoordinatorRules, ParticipantRules]


def _load_workload() -> Workload:
    """Return the workload for live runs. It is imported late, since few commands need it."""
    from lectures.lecture19_commit.workload import WORKLOAD

    return WORKLOAD


def _select_scenario(constant: Constant) -> dict[str, Any]:
    """Return the network scenario that the student has selected for task 5.

    `constant(name, default)` reads a constant of the exercise file. The scenario is
    `BLOCKING[SHOW]`, or has no faults if `SHOW` is empty. Raises `UsageError` if `BLOCKING` has no
    such scenario.
    """
    name = constant("SHOW", "")
    scenarios = constant("BLOCKING", {})
    if not name:
        return {}
    scenario = scenarios.get(str(name)) if isinstance(scenarios, dict) else None
    if not isinstance(scenario, dict):
        raise UsageError(f"SHOW is {name!r}, but BLOCKING has no scenario with that name")
    return scenario


_PROMISES = (
    "coordinator_rules",
    "participant_rules",
    "validity",
    "atomicity",
    "no_needless_abort",
    "all_decide",
)

LECTURE = Lecture(
    "Two-phase commit",
    algorithms={
        "CooperativeCommit": Algorithm((*_PROMISES, "no_needless_blocking")),
        "OnePhaseCommit": Algorithm(("atomicity",), survives=()),
    },
    promises=_PROMISES,
    survives=("loss", "duplicate", "delay", "partition", "crash", "restart"),
    assumes=Assumptions(
        most_crashes=lambda devices: devices,
        devices=(3, 5),
        # In two of three runs, no account is closed (-1).
        constants={"CLOSED": (-1, -1, 2), "SHOW": ("",)},
        corners={
            "payer_closed": Corner(constants={"CLOSED": 1}, share=0.1),
            "five_banks": Corner(devices=6, share=0.05),
        },
    ),
    devices=(3, 6),
    limits=Limits(rounds=1000, time=100.0, messages=10_000),
    properties=_load_properties,
    reads=("CLOSED", "BLOCKING", "SHOW"),
    picture=PICTURE,
    workload=_load_workload,
    network=_select_scenario,
    harness=(),
)
