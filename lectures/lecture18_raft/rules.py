"""Lists the properties that check the numbered rules in the text of lecture 18.

It can take a long run for a mistake to violate one of Raft's guarantees. These properties report
the mistake where it is made, and name the rule that it breaks.
"""

from emulators.api.lectures import Declared, configured
from lectures.lecture18_raft.append_rules import AppendRules
from lectures.lecture18_raft.commit_rule import CommitRule
from lectures.lecture18_raft.leader_rules import LeaderRules
from lectures.lecture18_raft.persistence import CleanRestart, Durability, Persistence
from lectures.lecture18_raft.reactions import Reactions
from lectures.lecture18_raft.server_property import ServerProperty
from lectures.lecture18_raft.snapshot_rules import SnapshotRules
from lectures.lecture18_raft.store_rules import StoreRules
from lectures.lecture18_raft.term_rules import TermRules
from lectures.lecture18_raft.timer_rules import TimerRules
from lectures.lecture18_raft.vote_rules import VoteRefusals, VoteRules, VoteSafety

_RULES_OF_SEVERAL_TASKS = (
    TermRules,
    TimerRules,
    VoteRules,
    VoteSafety,
    VoteRefusals,
    LeaderRules,
    AppendRules,
    CommitRule,
    Persistence,
    Durability,
    CleanRestart,
    Reactions,
)


def declare_rule_properties() -> list[Declared]:
    """Return the properties that check rules, for the declaration of the lecture."""
    numbered_properties = [_declare_with_task(cls) for cls in _RULES_OF_SEVERAL_TASKS]
    return [*numbered_properties, StoreRules, SnapshotRules]


def _declare_with_task(property_class: type[ServerProperty]) -> Declared:
    """Declare a property that takes the number of a task, as in ``--check vote_rules=2``.

    With a task, the property reports only the mistakes that count in that task. The default of 0
    reports all mistakes.
    """

    def create_property(constants: object, task: int = 0) -> ServerProperty:
        # Every factory is passed the program's constants, but this one has no use for them.
        checker = property_class()
        checker.task = task
        return checker

    return configured(property_class, numbered=True)._replace(make=create_property)
