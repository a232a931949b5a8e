"""Declaration of lecture 18, Raft."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Lecture, Limits, Measure, MeasuredRun
from lectures.lecture18_raft.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from lectures.lecture18_raft import progress, properties, rules

    return (
        properties.ElectionSafety,
        properties.LeaderAppendOnly,
        properties.LogMatching,
        properties.LeaderCompleteness,
        properties.StateMachineSafety,
        rules.VoteRules,
        rules.AppendRules,
        rules.CommitRule,
        rules.Persistence,
        progress.LeaderElected,
        progress.Agreement,
        progress.FewMessages,
        progress.ShortLogs,
    )


def _workload() -> Workload:
    from lectures.lecture18_raft.workload import OF_LOG

    return OF_LOG


def _workload_of_store() -> Workload:
    from lectures.lecture18_raft.workload import OF_STORE

    return OF_STORE


def _no_workload() -> Workload:
    from emulators.api.lectures import Workload

    return Workload()


def _election_time(run: MeasuredRun) -> float | None:
    from lectures.lecture18_raft.measures import election_time

    return election_time(run)


def _election_terms(run: MeasuredRun) -> int | None:
    from lectures.lecture18_raft.measures import election_terms

    return election_terms(run)


# A broken rule is named before the damage that it does.
_ELECTION = ("vote_rules", "election_safety", "leader_elected", "few_messages")
_LOG = ("leader_append_only", "log_matching", "leader_completeness", "state_machine_safety")
_REPLICATION = (*_ELECTION, "append_rules", "commit_rule", *_LOG, "agreement")
_PERSISTENCE = ("persistence", *_REPLICATION)
_STORE = (*_PERSISTENCE, "linearizable=store", "termination")
_NETWORK = ("loss", "duplicate", "delay", "partition")
_SERVERS = Assumptions(victims=("BaseServer",), cut_clients=True)
_WITH_PROPOSER = _SERVERS._replace(devices=(4, 6))
_WITH_CLIENTS = _SERVERS._replace(devices=(5, 7))

LECTURE = Lecture(
    "Raft: a replicated log",
    algorithms={
        "Naive": Algorithm(("state_machine_safety",), (), (5, 9), assumes=_WITH_CLIENTS),
        "Election": Algorithm(
            _ELECTION,
            (*_NETWORK, "crash"),
            (3, 9),
            assumes=_SERVERS._replace(devices=(3, 5)),
            workload=_no_workload,
        ),
        "Replication": Algorithm(_REPLICATION, (*_NETWORK, "crash")),
        "Recovery": Algorithm(_PERSISTENCE),
        "Store": Algorithm(
            _STORE, devices=(5, 11), assumes=_WITH_CLIENTS, workload=_workload_of_store
        ),
        "CompactStore": Algorithm(
            (*_STORE, "short_logs"),
            devices=(5, 11),
            assumes=_WITH_CLIENTS,
            workload=_workload_of_store,
        ),
    },
    promises=_PERSISTENCE,
    survives=(*_NETWORK, "restart"),
    assumes=_WITH_PROPOSER,
    devices=(4, 10),
    limits=Limits(rounds=400, time=40.0, messages=20_000),
    properties=_properties,
    reads=(
        *("role", "term", "voted_for", "log", "commit_index", "submit"),
        *("PROPOSERS", "COMMANDS", "CLIENTS", "OPERATIONS"),
    ),
    picture=PICTURE,
    workload=_workload,
    measures={
        "election_time": Measure(_election_time, "time until the first leader (s)"),
        "election_terms": Measure(_election_terms, "term of the first leader"),
    },
    needs_clocks=True,
)
