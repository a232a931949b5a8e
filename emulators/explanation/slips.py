"""Finds plain slips of the pen in the trace of a failed run. They are named before its steps.

A slip counts only if the run has met it. The source is read to rule out that it was meant.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from emulators.base.usage_error import closest_match
from emulators.explanation.tracing.history import TraceHistory
from emulators.inspection.attributes import has_static_attribute, variables_of
from emulators.inspection.syntax_trees import find_nodes, parse_file
from emulators.simulation.hints.uncalled_methods import describe_missing_call


def describe_slip(history: TraceHistory) -> str:
    """Return the first slip of a run as the `sentence` of a `Why`, which is empty without one."""
    for find_slips in (_find_missing_calls, _find_slips_in_stable):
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
