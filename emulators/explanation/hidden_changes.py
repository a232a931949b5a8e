"""Finds the values that change between two steps of an explanation, in a line that is not shown.

A reader who sees "waiting = True" in one step and "waiting is False" in the next needs to be told.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from emulators.Device import Device
from emulators.explanation.execution_traits import is_in_constructor
from emulators.explanation.steps import StepIndex, TracedStep
from emulators.explanation.tracing.executions import CallRecord, Execution, Write

_Variable = tuple[CallRecord | int | None, str]
"""A name with its owner: a call, the index of a device, or the `id` of another object."""


def describe_hidden_changes(
    steps: StepIndex, shown: Collection[Execution], names: Mapping[TracedStep, Collection[str]]
) -> dict[TracedStep, str]:
    """Return a sentence for each step that uses a value which has changed since it was shown.

    Only the `names` that a reader sees in a step count. They have no leading underscores.
    """
    last_shown_in: dict[_Variable, TracedStep] = {}
    hidden_writers: dict[_Variable, Execution] = {}
    sentences = {}
    for step in steps.in_order:
        changes = []
        for execution in step.executions:
            if execution not in shown:
                hidden_writers.update(dict.fromkeys(_iter_changed(execution), execution))
                continue
            for variable, name in _find_mentioned(execution).items():
                _, plain_name = variable
                if plain_name.lstrip("_") not in names.get(step, ()):
                    continue
                writer = hidden_writers.pop(variable, None)
                if writer and name and last_shown_in.get(variable, step) is not step:
                    changes.append(f"{name} (line {writer.statement.lines[0]})")
                last_shown_in[variable] = step
        if changes:
            sentences[step] = f"Changed meanwhile: {', '.join(changes)}."
    return sentences


def _iter_changed(execution: Execution) -> Iterator[_Variable]:
    statement = execution.statement
    if execution.parent is None:  # a comprehension has variables of its own
        for name in statement.bound_names:
            yield execution.call, name
    for write in execution.writes:
        if not write.has_changed or (is_in_constructor(execution) and not write.restart):
            continue
        if write.is_attribute:
            yield _identify(write)
            continue
        # The change of a collection counts for the attributes and variables that lead to it.
        attributes = {name.lstrip("_"): source for name, source in execution.reads if name}
        for effect in statement.effects - {"=self"}:
            name = effect[1:]
            if effect.startswith("="):
                yield execution.call, name
            elif effect.startswith("."):
                source = attributes.get(name)
                yield _identify(source) if source else (execution.call.owner, name)


def _identify(write: Write) -> _Variable:
    # A device is a new object after a restart, but keeps its index.
    is_device = issubclass(type(write.owner), Device)
    owner = write.execution.call.owner if is_device else id(write.owner)
    return owner, write.key.lstrip("_")


def _find_mentioned(execution: Execution) -> dict[_Variable, str | None]:
    """Return the variables of a line, with the names of those whose former value it may show."""
    statement = execution.statement
    variables: dict[_Variable, str | None] = {}
    for name in statement.bound_names:
        variables[execution.call, name] = None
    for name in statement.read_names:
        variables[execution.call, name] = name
    for write in [*(source for _, source in execution.reads), *execution.writes]:
        if write is not None and write.is_attribute:
            variables[_identify(write)] = write.key
    return variables
