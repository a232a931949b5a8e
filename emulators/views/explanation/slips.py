"""Finds plain slips of the pen in the trace of a failed run. They are named before its steps.

A slip counts only if the run has met it. The source is read to rule out that it was meant.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from types import FunctionType

from emulators.engine.inspection.attributes import has_static_attribute, variables_of
from emulators.engine.inspection.syntax_trees import find_nodes, parse_file
from emulators.engine.simulation.hints.uncalled_methods import describe_missing_call
from emulators.MessageStub import MessageStub
from emulators.support.base.usage_error import closest_match
from emulators.views.explanation.tracing.history import TraceHistory

_MIN_SIMILARITY = 0.87
"""How similar two names must be, from 0 to 1. That allows for one wrong letter in eight."""


def describe_slip(history: TraceHistory) -> str:
    """Return the first slip of a run as the `sentence` of a `Why`, which is empty without one."""
    for find_slips in (_find_missing_calls, _find_slips_in_stable, _find_misspelled_writes):
        with suppress(Exception):  # Inspecting an odd object must not cost the report its steps.
            for slip in find_slips(history):
                return slip
    return ""


def _find_missing_calls(history: TraceHistory) -> Iterator[str]:
    for (statement, part), method in history.method_values.items():
        traced_node = statement.parts.get(part)
        if not isinstance(traced_node, ast.Attribute):
            continue
        file = statement.function.file
        end = (traced_node.end_lineno, traced_node.end_col_offset)
        for node in find_nodes(ast.Attribute, parse_file(file).tree):
            is_same = (node.end_lineno, node.end_col_offset) == end
            if is_same and (problem := describe_missing_call(file, node, method)):
                yield f"In line {node.lineno} of {Path(file).name}, {problem}."


def _find_slips_in_stable(history: TraceHistory) -> Iterator[str]:
    """Yield what is wrong with the `stable` of a restarted device: a string, or a wrong name."""
    if history.run is None:
        return
    trees = [parse_file(file).tree for file in history.functions]
    mentioned_names = {node.attr for node in find_nodes(ast.Attribute, *trees)}
    for _, _, index, _ in history.iter_events("restart"):
        device = history.run.ports[index].device
        stable = getattr(type(device), "stable", ())
        if isinstance(stable, str):
            words = stable.replace(",", " ").split()
            # A string that names no attribute may mean something else to the program.
            if any(word in mentioned_names or word in variables_of(device) for word in words):
                correction = repr(tuple(words)).replace("'", '"')
                yield (
                    f"{type(device).__name__}.stable is a string, so it stores nothing. "
                    f"A tuple needs a comma: write stable = {correction}."
                )

        names = stable if isinstance(stable, (list, tuple)) else [stable]
        lost_names = [name for name in variables_of(device) if name not in names]
        for name in names:
            if not isinstance(name, str) or has_static_attribute(device, name):
                continue
            intended = closest_match(name, lost_names)
            is_private_twin = intended.strip("_") == name.strip("_")
            if intended and (is_private_twin or name not in mentioned_names):
                yield (
                    f'{type(device).__name__}.stable names "{name}", but the device has no such '
                    f'attribute: did you mean "{intended}"?'
                )


def _find_misspelled_writes(history: TraceHistory) -> Iterator[str]:
    """Yield the attributes that nothing declares or reads, and that were meant to be others."""
    used_names = _collect_used_names(history)
    writes = {
        (type(write.owner), name): write
        for (_, name), write in history.attributes.items()
        if name not in used_names and "__" not in name  # Private names differ in the source.
    }
    for (cls, name), write in writes.items():
        if _is_declared(cls, name, history):
            continue
        statement = write.execution.statement
        location = f"In line {statement.lines[0]} of {Path(statement.function.file).name}"
        others = [other for other in variables_of(write.owner) if other != name]
        intended = closest_match(name, others, _MIN_SIMILARITY)
        if not intended:  # Swapped letters lower the similarity a lot.
            anagrams = [other for other in others if sorted(other) == sorted(name)]
            intended = closest_match(name, anagrams)

        if intended:
            # A block that sets both keeps a copy on purpose.
            executions = write.execution.call.executions
            block = [line for line in executions if line.statement.controls == statement.controls]
            if all(other.key != intended for line in block for other in line.writes):
                yield f"{location}, {name} is assigned but never read: did you mean {intended}?"
        elif issubclass(cls, MessageStub):
            yield f"{location}, {name} is assigned, but {cls.__name__} has no such field."


def _collect_used_names(history: TraceHistory) -> set[object]:
    """Return the names of all attributes that the source of a program may read."""
    trees = [parse_file(file).tree for file in history.functions]
    attributes = find_nodes(ast.Attribute, *trees)
    used_names: set[object] = {node.attr for node in attributes if isinstance(node.ctx, ast.Load)}
    used_names.update(node.value for node in find_nodes(ast.Constant, *trees))  # for `getattr`
    for pattern in find_nodes(ast.MatchClass, *trees):
        used_names.update(pattern.kwd_attrs)
    updates = [node.target for node in find_nodes(ast.AugAssign, *trees)]
    used_names.update(node.attr for node in find_nodes(ast.Attribute, *updates))
    return used_names


def _is_declared(cls: type, name: str, history: TraceHistory) -> bool:
    """Return whether a class, its constructor or any of its untraced methods knows an attribute."""
    for base in cls.__mro__:
        for key, member in vars(base).items():
            if key == name:
                return True
            if type(member) is FunctionType and name in member.__code__.co_names:
                is_traced = member.__code__.co_filename in history.functions
                if key.endswith("init__") or not is_traced:
                    return True
    return name in getattr(cls, "__pydantic_fields__", ())
