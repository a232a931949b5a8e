"""The declaration of lecture 18, Raft: a replicated log, and a key-value store on top of it.

Students use `given`, `messages`, `bounds` and `naive`. Most other modules define the properties:
`properties` has the five from the Raft paper, `progress` checks the bounds of the lecture's text,
and `rules` lists those that check its numbered rules. All of them extend `server_property`.

The functions here import their modules late, since many commands need none of them.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import (
    Algorithm,
    Assumptions,
    Corner,
    Lecture,
    Limits,
    Measure,
    MeasuredRun,
)
from lectures.lecture18_raft.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since few commands need them."""
    from lectures.lecture18_raft import progress, properties, rules

    return (
        properties.ElectionSafety,
        properties.LeaderAppendOnly,
        properties.LogMatching,
        properties.LeaderCompleteness,
        properties.StateMachineSafety,
        *rules.declare_rule_properties(),
        progress.LeaderElected,
        progress.Agreement,
        progress.FewMessages,
        progress.ShortLogs,
    )


def _load_log_workload() -> Workload:
    """Import and return the workload in which a user submits commands to the log."""
    from lectures.lecture18_raft.workload import LOG_WORKLOAD

    return LOG_WORKLOAD


def _load_store_workload() -> Workload:
    """Import and return the workload in which a user operates the key-value store."""
    from lectures.lecture18_raft.workload import STORE_WORKLOAD

    return STORE_WORKLOAD


def _create_empty_workload() -> Workload:
    """Return a workload without requests, for the task in which servers only hold elections."""
    from emulators.api.lectures import Workload

    return Workload()


def _measure_election_time(run: MeasuredRun) -> float | None:
    """Return the seconds until the first leader is elected, or None if there never is one.

    This wrapper delays the import of `measures`, which few commands need.
    """
    from lectures.lecture18_raft.measures import measure_election_time

    return measure_election_time(run)


def _measure_election_terms(run: MeasuredRun) -> int | None:
    """Return the term of the first leader, or None if there never is one.

    This wrapper delays the import of `measures`, which few commands need.
    """
    from lectures.lecture18_raft.measures import measure_election_terms

    return measure_election_terms(run)


# The rules come first, so that a broken rule is named before the damage that it does.
_ELECTION_RULES = ("term_rules", "vote_rules", "timer_rules", "reactions")
_LOG_RULES = ("leader_rules", "append_rules", "commit_rule")
_LOG_SAFETY = ("leader_append_only", "log_matching", "leader_completeness", "state_machine_safety")
_ELECTION_PROMISES = (*_ELECTION_RULES, "election_safety", "leader_elected", "few_messages")
_REPLICATION_PROMISES = (*_ELECTION_PROMISES, *_LOG_RULES, *_LOG_SAFETY, "agreement")
_RECOVERY_PROMISES = ("persistence", *_REPLICATION_PROMISES)
_STORE_PROMISES = (*_RECOVERY_PROMISES, "store_rules", "linearizable=store", "termination")

_NETWORK_FAULTS = ("loss", "duplicate", "delay", "partition")

_BASE_ASSUMPTIONS = Assumptions(victims=("BaseServer",), cut_clients=True)
_LOG_ASSUMPTIONS = _BASE_ASSUMPTIONS._replace(
    devices=(4, 6),  # three to five servers, and a proposer
    corners={
        "long_backlog": Corner(constants={"COMMANDS": 14}, share=0.25),
        "short_backlog": Corner(constants={"COMMANDS": 1}, share=0.15),
        "equal_values": Corner(),
        "empty_values": Corner(),
    },
)
_STORE_ASSUMPTIONS = _BASE_ASSUMPTIONS._replace(
    devices=(5, 7),  # three to five servers, and two clients
    corners={
        "long_backlog": Corner(constants={"OPERATIONS": 11}, share=0.2),
        "short_backlog": Corner(constants={"OPERATIONS": 2}),
        "equal_values": Corner(),
        "empty_values": Corner(),
        "equal_times": Corner(share=0.2),
    },
)

_SERVER_ATTRIBUTES = ("role", "term", "voted_for", "log", "commit_index", "submit")
_CONSTANTS = ("PROPOSERS", "COMMANDS", "CLIENTS", "OPERATIONS")

LECTURE = Lecture(
    "Raft: a replicated log",
    algorithms={
        "Naive": Algorithm(
            ("state_machine_safety",),
            survives=(),
            devices=(5, 9),
            assumes=_BASE_ASSUMPTIONS._replace(devices=(5, 7)),
            is_flawed=True,
        ),
        "Election": Algorithm(
            _ELECTION_PROMISES,
            survives=(*_NETWORK_FAULTS, "crash"),
            devices=(3, 9),
            assumes=_BASE_ASSUMPTIONS._replace(devices=(3, 5)),
            workload=_create_empty_workload,
        ),
        "Replication": Algorithm(_REPLICATION_PROMISES, survives=(*_NETWORK_FAULTS, "crash")),
        "Recovery": Algorithm(_RECOVERY_PROMISES),
        "Store": Algorithm(
            _STORE_PROMISES,
            devices=(5, 11),
            assumes=_STORE_ASSUMPTIONS,
            workload=_load_store_workload,
        ),
        "CompactStore": Algorithm(
            ("snapshot_rules", *_STORE_PROMISES, "short_logs"),
            devices=(5, 11),
            assumes=_STORE_ASSUMPTIONS,
            workload=_load_store_workload,
        ),
    },
    promises=_RECOVERY_PROMISES,
    survives=(*_NETWORK_FAULTS, "restart"),
    assumes=_LOG_ASSUMPTIONS,
    devices=(4, 10),
    limits=Limits(rounds=400, time=40.0, messages=20_000),
    properties=_load_properties,
    harness=("Proposer", "Client", "PROPOSERS", "CLIENTS"),
    reads=(*_SERVER_ATTRIBUTES, *_CONSTANTS),
    picture=PICTURE,
    workload=_load_log_workload,
    measures={
        "election_time": Measure(_measure_election_time, "time until the first leader (s)"),
        "election_terms": Measure(_measure_election_terms, "term of the first leader"),
    },
    needs_clocks=True,
)
