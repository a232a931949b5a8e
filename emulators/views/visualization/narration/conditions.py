"""Classifies the conditions and writes of a traced program, for `reasons`.

A `Statement` is a piece of the source, and an `Execution` is one run of it. A `Cause` stands for
the receipt of a message. A *test* is an execution of a condition.
"""

from __future__ import annotations

import ast
from collections import deque
from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import islice
from typing import Any

from emulators.engine.events.outlines import Collection
from emulators.engine.events.snapshots import ABSENT
from emulators.engine.inspection.syntax_trees import called_name
from emulators.views.explanation.facts import Fact, find_facts
from emulators.views.explanation.tracing.executions import Cause, Execution, Write
from emulators.views.explanation.tracing.statements import Statement, StatementKind

_MAX_QUEUE_ENTRIES = 256
"""How many entries at the end of a list are searched for a deferred message."""


def includes_attribute_change(effects: Iterable[str]) -> bool:
    """Return whether some effects of code include a write to an attribute, named like ``.term``."""
    return any(effect.startswith(".") for effect in effects)


# -- the form of a condition


def is_if_condition(statement: Statement) -> bool:
    """Return whether a statement is the head of an ``if``, or the guard of a ``case``."""
    return statement.kind is StatementKind.TEST and not statement.is_while


def iter_enclosing_conditions(statement: Statement) -> Iterator[Statement]:
    """Yield the ``if`` statements around a statement, the innermost first."""
    line = statement.lines[0]
    outer = statement
    while outer.controls:
        outer = outer.controls[0]
        if is_if_condition(outer) and line in _get_governed_lines(outer):
            yield outer


def _get_governed_lines(condition: Statement) -> range:
    """Return the lines of an ``if`` with all its branches, or of the body of a ``case``."""
    if condition.block:
        return condition.block
    # `branches` maps each outcome to the code that it skips, so a false guard leads to the body.
    body = condition.branches[False]
    last_line = body[-1].end_lineno or 0
    return range(body[0].lineno, last_line + 1)


@lru_cache(maxsize=256)
def is_null_check(condition: Statement) -> bool:
    """Return whether a condition has the form ``if message`` or ``if message is not None``."""
    source = ast.unparse(condition.nodes[0])
    return source.removesuffix(" is not None").isidentifier()


@lru_cache(maxsize=256)
def is_destination_filter(condition: Statement) -> bool:
    """Return whether a condition has a form like ``if other != self.index``, as in a broadcast."""
    node = condition.nodes[0]
    if not isinstance(node, ast.Compare) or not isinstance(node.ops[0], (ast.Eq, ast.NotEq)):
        return False
    sides = [ast.unparse(node.left), ast.unparse(node.comparators[0])]
    uses_own_index = any(side in ("self.index", "self.index()") for side in sides)
    compares_attributes = all(side.startswith("self.") for side in sides)
    return uses_own_index and not compares_attributes


@lru_cache(maxsize=256)
def find_assigned_variables(statement: Statement) -> frozenset[str]:
    """Return the variables that a statement assigns, including those assigned with ``:=``."""
    variables = set(statement.bound_names)
    for root in statement.nodes:
        for node in ast.walk(root):
            if isinstance(node, ast.NamedExpr):
                variables.add(node.target.id)
    return frozenset(variables)


# -- counting messages


def find_writes_read_by(execution: Execution, cause: Cause) -> list[Write]:
    """Return the writes that an execution has read and that were made in handling a message."""
    return [
        write
        for _, write in execution.reads
        if write is not None and write.execution.current_message is cause
    ]


def is_count_too_low(test: Execution, cause: Cause) -> bool:
    """Return whether a message has raised a count, which a condition then finds too low."""
    writes = find_writes_read_by(test, cause)
    if not writes:
        return False
    facts = find_facts(test)
    if not facts:
        return False
    decisive_fact = facts[-1]
    if not _is_below_threshold(decisive_fact):
        return False
    return any(_has_raised_count(write, decisive_fact) for write in writes)


def _is_below_threshold(fact: Fact) -> bool:
    """Return whether a fact says that the integer on its left has not passed that on its right."""
    if type(fact.left) is not int or type(fact.right) is not int:
        return False
    return fact.sign in ("<", "<=", "!=") and fact.left <= fact.right


def _has_raised_count(write: Write, fact: Fact) -> bool:
    """Return whether a write has raised the left side of a comparison: a length or a counter."""
    assert isinstance(fact.node, ast.Compare)
    if called_name(fact.node.left) == "len":
        has_removed_entry = write.new is ABSENT or _count_added_entries(write) < 0
        has_changed_entry = not write.is_attribute and write.has_changed
        return has_changed_entry and not has_removed_entry
    is_augmented_assignment = isinstance(write.execution.statement.nodes[0], ast.AugAssign)
    count = fact.left
    return bool(is_augmented_assignment and write.old == count - 1 and write.new == count)


def _count_added_entries(write: Write) -> int:
    """Return by how many entries a write has lengthened a collection. This may be negative."""
    if isinstance(write.old, Collection) and isinstance(write.new, Collection):
        return write.new.length - write.old.length
    return 0


# -- deferring messages


def has_queued_message(write: Write, cause: Cause) -> bool:
    """Return whether a write has added a message, or its sender, to a list of the device."""
    if type(write.owner) not in (list, deque) or write.is_attribute:
        return False
    execution = write.execution
    if _count_added_entries(write) <= 0:
        return False
    if not includes_attribute_change(execution.statement.effects):  # The list is a local one.
        return False

    entries = list(islice(reversed(write.owner), _MAX_QUEUE_ENTRIES))
    if any(_get_payload(entry) is cause.message for entry in entries):
        return True
    # A list of numbers may contain the sender's by chance, so the statement has to use it too.
    sender = cause.sender
    used_values = [value for _, value in execution.values]
    return _contains_number(entries, sender) and _contains_number(used_values, sender)


def _contains_number(entries: Iterable[Any], number: int) -> bool:
    """Return whether an entry is a certain integer, or a tuple that ends with it."""
    payloads = (_get_payload(entry) for entry in entries)
    return any(type(payload) is int and payload == number for payload in payloads)


def _get_payload(entry: Any) -> Any:
    """Return what an entry of a queue stands for: itself, or the last item of a tuple.

    In a tuple such as ``(time, sender)``, the items before the last only order the queue.
    """
    if type(entry) is Collection and entry.kind is tuple:  # the snapshot of a tuple
        entry = tuple(entry.items)
    if type(entry) is tuple and entry:
        return entry[-1]
    return entry
