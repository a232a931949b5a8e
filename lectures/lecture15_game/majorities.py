"""Rules 2 to 4 of lecture 15 as properties: a node answers only after a majority has taken part.

`answer_rule` works out what a node knew when it answered. The bonus task, in which the nodes have a
leader, has its own variant of each property.
"""

from __future__ import annotations

from lectures.lecture15_game.answer_rule import AnswerRule, NodeAnswer
from lectures.lecture15_game.node_rule import format_nodes


class Majorities(AnswerRule):
    """Property that each operation hears from a majority, and that a write reaches one.

    A node may hear from the others directly or through other nodes, and it counts itself. Checking
    of reads starts with the first read for which a node consults another node, and the same applies
    to writes.
    """

    name = "majorities"
    sentence = "A node hears from a majority before it answers, and each write reaches a majority."
    events_only = True
    storage_hint = "rule 3 (task 3): answer a write only after a majority has confirmed it"
    quorum_operations: tuple[str, ...] = ("read", "write")
    """The operations for which a node has to hear from a quorum."""

    def check_answer(self, answer: NodeAnswer) -> None:
        """Report an answer without a quorum, or a write that a majority may not have stored."""
        self.checked_count += 1
        consulted_nodes = answer.consulted_nodes
        if answer.operation in self.quorum_operations and not self.is_quorum(consulted_nodes):
            self.report_answer(
                answer,
                f"answers a {answer.operation} for which it has heard from "
                f"{len(consulted_nodes)} of {len(self.nodes)} nodes: "
                f"{format_nodes(consulted_nodes)}",
                hint="rule 2 (task 3): more than half of the nodes must answer, each counted once; "
                "what they said before the request arrived does not count",
            )
        if answer.operation == "write":
            self.require_stored(answer)

    def is_quorum(self, nodes: list[int]) -> bool:
        """Return whether `nodes` are more than half of all nodes."""
        return 2 * len(nodes) > len(self.nodes)


class HalfOrMore(Majorities):
    """Property that each operation hears from at least half of the nodes, and a write reaches them.

    Unlike `majorities`, it accepts exactly half. That is safe if a tie-breaker keeps two opposite
    halves from both acting.
    """

    name = "half_or_more"

    def is_quorum(self, nodes: list[int]) -> bool:
        """Return whether `nodes` are at least half of all nodes."""
        return 2 * len(nodes) >= len(self.nodes)


class WriteBack(AnswerRule):
    """Property that a read returns a value only when every majority will find it.

    Checking starts with the first read for which a node consults another node.
    """

    name = "write_back"
    sentence = "A node answers a read only with a value that no later read can miss."
    vacuous = ("checked_count", "no node has consulted another and then answered a read")
    events_only = True
    storage_hint = (
        "rule 4 (task 4): a later read might ask only these nodes and return an older value"
    )

    def check_answer(self, answer: NodeAnswer) -> None:
        """Report a read of a value that a majority may not have."""
        if answer.operation == "read":
            self.checked_count += 1
            self.require_stored(answer)


# -- with a leader


class MajoritiesOfALeader(Majorities):
    """Property that each write hears from a majority and reaches one.

    Delays are bounded here, so a leader may answer a read without asking the other nodes.
    """

    sentence = "A node answers a write only when a majority has it."
    quorum_operations = ("write",)


class HalfOrMoreOfALeader(HalfOrMore, MajoritiesOfALeader):
    """Property that each write hears from at least half of the nodes, and reaches them."""


class WriteBackOfALeader(WriteBack):
    """Property that a read returns a value only when every majority will find it.

    All reads are checked, including those that a leader answers by itself.
    """

    checked_operations = frozenset({"read"})
