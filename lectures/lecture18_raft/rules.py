"""The rules of Raft as properties: each shows a mistake where it is made, before it does harm."""

from emulators.api.lectures import Declared, configured
from lectures.lecture18_raft.append_rules import Ack, AckProperty, AppendRules
from lectures.lecture18_raft.commit_rule import CommitRule
from lectures.lecture18_raft.following import ServerProperty
from lectures.lecture18_raft.leader_rules import LeaderRules
from lectures.lecture18_raft.persistence import CleanRestart, Durability, Persistence
from lectures.lecture18_raft.reactions import Reactions
from lectures.lecture18_raft.snapshot_rules import SnapshotRules
from lectures.lecture18_raft.store_rules import StoreRules
from lectures.lecture18_raft.term_rules import TermRules
from lectures.lecture18_raft.timer_rules import TimerRules
from lectures.lecture18_raft.vote_rules import VoteRefusals, VoteRules, VoteSafety

__all__ = [
    "Ack",
    "AckProperty",
    "AppendRules",
    "CleanRestart",
    "CommitRule",
    "Durability",
    "LeaderRules",
    "Persistence",
    "Reactions",
    "SnapshotRules",
    "StoreRules",
    "TermRules",
    "TimerRules",
    "VoteRefusals",
    "VoteRules",
    "VoteSafety",
    "by_task",
]


def by_task(kind: type[ServerProperty]) -> Declared:
    """Declare a property that takes the number of a task, as in ``vote_rules=2``."""

    def make(constants: object, task: int = 0) -> ServerProperty:
        made = kind()
        made.task = task
        return made

    return configured(kind, numbered=True)._replace(make=make)
