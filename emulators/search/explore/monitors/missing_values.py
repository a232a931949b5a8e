"""Finds out whether a condition says nothing, because a value that it reads never exists.

A condition that reads a missing value is skipped in that state, since the value may come later. If
that happens in every state, the search has neither shown that it holds nor that it is out of reach.
"""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterable
from typing import Any, NamedTuple

from emulators.Device import Device
from emulators.engine.inspection.attributes import variables_of
from emulators.execution.runs.stepping.condition_expressions import Evaluation
from emulators.execution.runs.stepping.condition_values import is_placeholder
from emulators.support.base.usage_error import closest_match


class UnevaluatedCondition(NamedTuple):
    """Why a condition could not be evaluated."""

    error: Exception
    """What a function would have raised in its place. Its text is meant for the user."""
    may_appear_later: bool
    """Whether the value is one that a longer search may well find.

    That is a missing item, as of a log, or an attribute of a placeholder such as None.
    """


class MissingValues:
    """Collects what the evaluations of the condition `text` have not found."""

    def __init__(self, text: str) -> None:
        self._text = text
        self.has_had_value = False
        self._found_attributes: set[str] = set()
        self._owners: dict[str, Any] = {}
        """For each missing attribute, an object that lacked it, preferably not a placeholder."""
        self._last_failure: Evaluation | None = None

    def add(self, evaluation: Evaluation) -> None:
        """Record which attributes an evaluation has found or missed, and whether it had a value."""
        self._found_attributes |= evaluation.found_attributes
        for name, owner in evaluation.unknown_attributes.items():
            if name not in self._owners or not is_placeholder(owner):
                self._owners[name] = owner
        if evaluation.missing_node is None:
            self.has_had_value = True
        else:
            self._last_failure = evaluation

    @property
    def unknown_attributes(self) -> set[str]:
        """The names of the attributes that were read, and that nothing has ever had."""
        return self._owners.keys() - self._found_attributes

    @property
    def is_evaluated(self) -> bool:
        """Whether the condition has had a value, and no attribute in it looks like a typo."""
        return self.has_had_value and not self.unknown_attributes

    def explain(self, devices: Iterable[Device]) -> UnevaluatedCondition | None:
        """Return why the condition could never be evaluated, or None if it could or was not tried.

        For an unknown attribute, the message suggests a similar one of `devices`.
        """
        if self.unknown_attributes:
            names = sorted(self.unknown_attributes)
            # An attribute that a placeholder lacks must not hide one that is misspelled.
            typos = [name for name in names if not is_placeholder(self._owners[name])]
            name = typos[0] if typos else names[0]
            return self._explain_attribute(name, devices)
        if self.has_had_value or self._last_failure is None:
            return None
        node = self._last_failure.missing_node
        assert node is not None
        prefix = f"the condition {self._text} could never be evaluated"
        if reason := _describe_missing_device(node, self._last_failure):
            return UnevaluatedCondition(IndexError(f"{prefix}: {reason}"), may_appear_later=False)
        reason = self._last_failure.error or f"{ast.unparse(node)} does not exist"
        return UnevaluatedCondition(ValueError(f"{prefix}: {reason}"), may_appear_later=True)

    def _explain_attribute(self, name: str, devices: Iterable[Device]) -> UnevaluatedCondition:
        """Return the error for an attribute that never existed, with a similar name as a hint."""
        message = f"the condition {self._text}: nothing ever had an attribute {name!r}"
        existing: dict[str, None] = {}  # an ordered set
        for device in devices:
            existing.update(dict.fromkeys(variables_of(device)))
        suggestion = closest_match(name, existing)
        if suggestion:
            message += f" (did you mean {suggestion.lstrip('_')}?)"
        owner = self._owners[name]
        error = AttributeError(message, name=name, obj=owner)
        return UnevaluatedCondition(error, may_appear_later=is_placeholder(owner))


def _describe_missing_device(node: ast.expr, evaluation: Evaluation) -> str:
    """Explain why the expression ``device[i]`` or ``devices[i]`` has no value.

    Returns "" if `node` is any other expression.
    """
    match node:
        case ast.Subscript(ast.Name("device"), ast.Constant(int(index))):
            return f"device {index} is down"
        case ast.Subscript(ast.Name("devices"), ast.Constant(int(index))):
            running: Collection[Device] = evaluation.value("devices")
            return (
                f"the list `devices` leaves out devices that are down, and its length is "
                f"{len(running)}; device[{index}] goes by index"
            )
    return ""
