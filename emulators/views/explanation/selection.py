"""Selects the few steps that an explanation expands into code.

The steps that are nearest in the slice come first. A step counts only if it runs a statement of the
student's that no other expanded step shows, so heartbeats and repetitions take no space.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Sequence

from emulators.views.explanation.answer import Why, WhyLine
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.execution_traits import find_iteration, is_idle, is_in_constructor
from emulators.views.explanation.history_search import list_preceding
from emulators.views.explanation.iterations import choose_iterations
from emulators.views.explanation.listing import list_lines
from emulators.views.explanation.slicing import Slice, compute_slice, list_near_executions
from emulators.views.explanation.steps import StepIndex, TracedStep
from emulators.views.explanation.tracing.executions import RESUME, START, Execution
from emulators.views.explanation.tracing.statements import SourceFunction, Statement

_MIN_EXPANDED_STEPS = 2
_MAX_EXPANDED_STEPS = 3
_MAX_ROWS = 24
"""Beyond this many rows of code, functions that have less to do with the question are left out."""
_MAX_STATEMENTS_PER_FUNCTION = 40
"""Of a function that runs more, only the most relevant are shown."""
_RELEVANT_DISTANCE = 2
"""Only lines this close to the reason for expanding their step show all of their values."""

Excerpt = dict[Execution, str]
"""The executions that are shown, as `choose_iterations` gives them."""


class Selection:
    """The expanded steps of a run.

    The executions in `focus` have to be shown, and the `marked` one is highlighted.
    """

    def __init__(
        self,
        graph: DependenceGraph,
        distances: Slice,
        focus: Sequence[Execution],
        marked: Execution | None,
    ) -> None:
        self.graph = graph
        self.steps = StepIndex(graph.history)
        self.excerpts: dict[TracedStep, Excerpt] = {}
        self.definitions = [other for other in focus if other not in self.steps.by_execution]
        """The constants in the focus, which are shown above the steps."""
        self._distances = distances
        self._focus = dict.fromkeys(focus)
        self._marked = marked
        self._near_executions = set(list_near_executions(distances))
        self._ranks = {other: rank for rank, other in enumerate(self._focus | distances)}
        self._shown_lines: set[tuple[str, int]] = set()
        self._hides_provided_code = True
        self._tried_steps: set[TracedStep] = set()
        self._rows = 0
        self._focus_slice = compute_slice(graph, [*list(distances)[:1], *focus])
        self._relevant = set(list_near_executions(self._focus_slice, _RELEVANT_DISTANCE))

    # Which steps are expanded

    def expand_focus(self) -> None:
        """Expand the steps that have to be shown."""
        for execution in self._focus:
            self._expand(execution, is_required=True)

    def expand_causes(self, writer: Execution | None) -> None:
        """Expand further steps, until there are two, or three if they fit.

        `writer` has stored the state behind a wrong answer. Its step is next, whatever its size.
        """
        # What has led to the focus comes before the other subjects.
        candidates = list_near_executions(self._focus_slice)
        candidates += list_near_executions(self._distances, limit=1)
        unshown = self._iter_unshown(self._drop_constructions(candidates))
        while len(self.excerpts) < _MIN_EXPANDED_STEPS and (execution := next(unshown, None)):
            self._expand(execution, is_required=True)
        if writer is not None:
            self._expand_with_callers(writer)
        for execution in unshown:
            if execution in self._relevant or _has_acted(execution):
                self._expand(execution, is_required=False)

        for execution in self._iter_unshown(self._list_remote_candidates()):
            if len(self.excerpts) < _MIN_EXPANDED_STEPS:
                self._expand(execution, is_required=not self.excerpts)
        if not self.excerpts and self._hides_provided_code:  # That is then the best there is.
            self._hides_provided_code = False
            self.expand_causes(writer=None)

    def _expand_with_callers(self, execution: Execution) -> None:
        """Expand the step of an execution, with the calls in that step which have led to it."""
        self._focus[execution] = None
        for caller in execution.iter_call_stack():
            if caller.call.executions[0].cause is execution.cause and self.is_worth_a_line(caller):
                self._focus[caller] = None
        self._expand(execution, is_required=True)

    def _list_remote_candidates(self) -> list[Execution]:
        """Return the executions to try if the near steps say little.

        The fault may then lie further back, or be a missing line.
        """
        history = self.graph.history
        candidates = self._drop_constructions(self._distances)
        candidates += list_near_executions(self._focus_slice)  # now with initial values
        if self._marked is None:
            devices = {execution.cause.device for execution in candidates} or set(history.devices)
            recent = list_preceding(history.executions, history.goal_clock)
            candidates += self._drop_constructions(
                other for other in recent if other.cause.device in devices
            )
        return candidates

    def _drop_constructions(self, executions: Iterable[Execution]) -> list[Execution]:
        steps = self.steps.by_execution
        return [
            other for other in executions if other not in steps or not steps[other].is_construction
        ]

    def _iter_unshown(self, executions: Iterable[Execution]) -> Iterator[Execution]:
        """Filter lazily, because each step that is expanded meanwhile shows more lines."""
        return (
            other for other in executions if self._is_new(other) and self.is_worth_a_line(other)
        )

    def _is_new(self, execution: Execution) -> bool:
        statement = execution.statement
        line = (statement.function.display_function.title, statement.lines[0])
        return not (line in self._shown_lines or statement.is_dispatch or is_idle(execution))

    def _expand(self, lead: Execution, is_required: bool) -> None:
        """Expand the step of an execution, if at least the function that it is in fits."""
        step = self.steps.by_execution.get(lead)
        if step is None or step in self._tried_steps or len(self.excerpts) == _MAX_EXPANDED_STEPS:
            return
        self._tried_steps.add(step)
        parts = self._split_by_function(step, lead)
        is_late = step.call is None and step.position.clock > self.graph.history.goal_clock
        # Even a trivial step is better than no code at all, unless it is only a poll.
        is_needed = lead in self._focus or not (self.excerpts or step.cause.kind == RESUME)
        has_input = lead in self._relevant and bool(lead.bound_values and lead.statement.nodes)
        if not is_needed and (is_late or (_is_trivial(step, parts) and not has_input)):
            return
        if not is_required and self._rows + self._count_rows(parts[0]) > _MAX_ROWS:
            return

        self._relevant.update([lead, *self.graph.find_dependences(lead)])
        self._add_excerpt(step, parts)

    # Which lines of a step are shown

    def _add_excerpt(self, step: TracedStep, parts: Sequence[Excerpt]) -> None:
        """Show a step's first part, those in the focus, and others that add something and fit."""
        focus_statements = {other.statement for other in step.executions if other in self._focus}
        excerpt: Excerpt = {}
        for part in parts:
            rows = self._count_rows(part)
            has_focus = any(execution.statement in focus_statements for execution in part)
            has_role = any(
                other in self._focus_slice or other in self._relevant or _has_acted(other)
                for other in part
            )
            is_new = has_role and any(self._is_new(execution) for execution in part)
            if not excerpt or has_focus or (is_new and self._rows + rows <= _MAX_ROWS):
                excerpt |= part
                self._rows += rows
        self.excerpts[step] = excerpt
        self._shown_lines.update((line.function, line.line) for line in self.list_lines(excerpt))

    def _count_rows(self, excerpt: Excerpt) -> int:
        return len(Why(lines=tuple(self.list_lines(excerpt))).text()) - 1  # without the heading

    def _split_by_function(self, step: TracedStep, lead: Execution) -> list[Excerpt]:
        """Return what each function would show of a step. That of `lead` comes first."""
        executions = [other for other in step.executions if self.is_worth_a_line(other)]
        # Going back to wait for the next cause is not worth a line.
        while len(executions) > 1 and is_idle(executions[-1]) and executions[-1] not in self._focus:
            executions.pop()
        executions.sort(key=self._order_by_relevance)
        pinned = set(filter(self._is_pinned, self._focus))
        is_whole_trace = not (self.graph.history.gaps or self.graph.history.is_cut)
        iterations = choose_iterations(step.executions, executions, pinned, is_whole_trace)

        by_function: dict[SourceFunction, Excerpt] = {}
        for execution, iteration in iterations.items():
            function = execution.statement.function.display_function
            part = by_function.setdefault(function, {})
            if len(part) < _MAX_STATEMENTS_PER_FUNCTION:
                part[execution] = iteration
        first_part = by_function.pop(lead.statement.function.display_function)
        return [first_part, *by_function.values()]

    def _is_pinned(self, execution: Execution) -> bool:
        """Return whether this very iteration of a line has to be shown."""
        if execution not in self._focus:
            return False
        # Most loops skip some items. Unless it is the key in question, another iteration says more.
        skips_item = execution.outcome is not None and find_iteration(execution) is not None
        return execution is self._marked or not skips_item or self.graph.has_seen_keys(execution)

    def _order_by_relevance(self, execution: Execution) -> tuple[int, ...]:
        """The focus sorts first, then the key in question, then effects, and then the slice."""
        return (
            not self._is_pinned(execution),
            not self.graph.has_seen_keys(execution),
            not _has_acted(execution),
            self._ranks.get(execution, len(self._ranks)),
            -execution.number,
        )

    def list_lines(self, excerpt: Excerpt) -> list[WhyLine]:
        """Return the lines of an excerpt, with their values."""
        return list_lines(self.graph.history, excerpt, self._marked, self._relevant)

    def is_worth_a_line(self, execution: Execution) -> bool:
        """Return whether an execution is shown if its function is."""
        statement = execution.statement
        function = statement.function
        if execution in self._focus:
            return True
        if self._hides_provided_code and self.graph.is_provided(statement):
            return False
        if function.name in ("__str__", "__repr__"):
            return False
        if isinstance(function.node, ast.Lambda):
            return execution.call.caller is None  # a callback, and not a sort key or the like
        if statement.is_dispatch and execution.outcome is False:
            return not self.graph.has_had_effect(execution.cause)
        return not _is_boilerplate(statement)

    def is_relevant_change(self, execution: Execution) -> bool:
        """Return whether an execution changes a value in a line that the question depends on."""
        if execution.events or is_in_constructor(execution) or not self.is_worth_a_line(execution):
            return False
        has_changed = any(write.has_changed for write in execution.writes)
        return has_changed and any(
            other.statement is execution.statement for other in self._near_executions
        )


def _is_trivial(step: TracedStep, parts: Sequence[Excerpt]) -> bool:
    """Return whether a step only finds its way to a wait."""
    executions = [other for part in parts for other in part if not is_idle(other)]
    has_computed = any(other.bound_values and other.statement.read_names for other in executions)
    if step.events or has_computed or any(other.writes for other in executions):
        return False
    return step.cause.kind == START or not any(
        other.reads and other.outcome is not None for other in executions
    )


def _has_acted(execution: Execution) -> bool:
    return bool(execution.writes or execution.events)


def _is_boilerplate(statement: Statement) -> bool:
    """Return whether a statement only prints, stores a parameter, or returns a field."""
    function = statement.function
    match statement.nodes:
        case [ast.Expr(value=ast.Call(func=ast.Name(id="print")))]:
            return True  # its output stands below the step
        case [ast.Return(value=ast.Attribute(attr=attribute))]:
            return attribute.lstrip("_") == function.name
        case [ast.Assign(targets=[ast.Attribute(attr=attribute)], value=ast.Name(id=variable))]:
            name = attribute.lstrip("_")
            is_mixed_up = name != variable and name in function.parameters
            return (
                function.name == "__init__" and variable in function.parameters and not is_mixed_up
            )
        case [ast.Expr(value=ast.Call(func=ast.Attribute(attr="__init__"), args=arguments))]:
            # It is boilerplate if it passes on the first parameters after `self`, in order.
            names = tuple(getattr(argument, "id", "") for argument in arguments)
            return names == function.parameters[1 : len(names) + 1]
    return False
