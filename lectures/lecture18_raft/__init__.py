"""Declaration of lecture 18, Raft."""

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


def _properties() -> Sequence[Declared]:
    from lectures.lecture18_raft import progress, properties, rules

    return (
        properties.ElectionSafety,
        properties.LeaderAppendOnly,
        properties.LogMatching,
        properties.LeaderCompleteness,
        properties.StateMachineSafety,
        rules.by_task(rules.TermRules),
        rules.by_task(rules.TimerRules),
        rules.by_task(rules.VoteRules),
        rules.by_task(rules.VoteSafety),
        rules.by_task(rules.VoteRefusals),
        rules.by_task(rules.LeaderRules),
        rules.by_task(rules.AppendRules),
        rules.by_task(rules.CommitRule),
        rules.by_task(rules.Persistence),
        rules.by_task(rules.Durability),
        rules.by_task(rules.CleanRestart),
        rules.by_task(rules.Reactions),
        rules.StoreRules,
        rules.SnapshotRules,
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
_RULES = ("term_rules", "vote_rules", "timer_rules", "reactions")
_ELECTION = (*_RULES, "election_safety", "leader_elected", "few_messages")
_LOG = ("leader_append_only", "log_matching", "leader_completeness", "state_machine_safety")
_REPLICATION = (*_ELECTION, "leader_rules", "append_rules", "commit_rule", *_LOG, "agreement")
_PERSISTENCE = ("persistence", *_REPLICATION)
_STORE = (*_PERSISTENCE, "store_rules", "linearizable=store", "termination")
_NETWORK = ("loss", "duplicate", "delay", "partition")
_SERVERS = Assumptions(victims=("BaseServer",), cut_clients=True)
_WITH_PROPOSER = _SERVERS._replace(
    devices=(4, 6),
    corners={
        "long_backlog": Corner(constants={"COMMANDS": 14}, share=0.25),
        "short_backlog": Corner(constants={"COMMANDS": 1}, share=0.15),
        "equal_values": Corner(),
        "empty_values": Corner(),
    },
)
_TWO_CALLERS = _SERVERS._replace(devices=(5, 7))
_WITH_CLIENTS = _TWO_CALLERS._replace(
    corners={
        "long_backlog": Corner(constants={"OPERATIONS": 11}, share=0.2),
        "short_backlog": Corner(constants={"OPERATIONS": 2}),
        "equal_values": Corner(),
        "empty_values": Corner(),
        "equal_times": Corner(share=0.2),
    }
)

LECTURE = Lecture(
    "Raft: a replicated log",
    algorithms={
        "Naive": Algorithm(("state_machine_safety",), (), (5, 9), assumes=_TWO_CALLERS),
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
            ("snapshot_rules", *_STORE, "short_logs"),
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
    harness=("Proposer", "Client", "PROPOSERS", "CLIENTS"),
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
