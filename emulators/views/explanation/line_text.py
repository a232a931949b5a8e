"""The comment beside a line of an explanation, which says what happened when the line ran.

A comment such as "with sender = 2: votes = 3, was 2" has two parts. The *result* comes last: the
outcome of a condition, an assignment, a return value or a send. The *inputs* before it are the
values that the line used, unless the result already gives them.
"""

from __future__ import annotations

import ast
from typing import Any

from emulators.engine.events.envelopes import DESTINATION
from emulators.engine.events.outlines import Collection, Record, Word
from emulators.engine.events.snapshots import ABSENT, OPAQUE
from emulators.engine.events.value_text import format_message, format_value
from emulators.support.base.device_names import NO_NAMES, Names, device_name
from emulators.views.explanation.change_text import format_change
from emulators.views.explanation.condition_text import (
    describe_condition,
    describe_last_iteration,
    explain_boolean,
)
from emulators.views.explanation.expression_values import (
    MAX_OPERAND_LENGTH,
    ExpressionValues,
    format_expression,
)
from emulators.views.explanation.tracing.executions import Execution, Write
from emulators.views.explanation.tracing.statements import StatementKind

_MAX_COMMENT_LENGTH = 84
_MAX_INPUTS = 4
_MAX_WRITES = 3
_REFERENCES = (ast.Name, ast.Attribute, ast.Subscript)
"""The expressions that read a stored value, rather than compute one."""
_OBVIOUS_ATTRIBUTES = ("index", "_id", "number_of_devices")


def describe_execution(execution: Execution, names: Names = NO_NAMES) -> str:
    """Return the comment for an execution: its result, and as many of its inputs as fit."""
    describer = _LineDescriber(execution, names)
    result = describer.describe_result()
    inputs: list[str] = []
    for candidate in describer.list_inputs():
        length = len(", ".join([*inputs, candidate])) + len(result)
        if len(inputs) < _MAX_INPUTS and length < _MAX_COMMENT_LENGTH:
            inputs.append(candidate)

    if not inputs:
        return result
    inputs_text = ", ".join(inputs)
    return f"with {inputs_text}: {result}" if result else inputs_text


def describe_result(execution: Execution, names: Names = NO_NAMES) -> str:
    """Return what an execution has decided, assigned, returned or sent, without its inputs."""
    return _LineDescriber(execution, names).describe_result()


def summarize_execution(execution: Execution, names: Names = NO_NAMES) -> str:
    """Return what an execution has changed, sent or checked, for a reader who sees no code."""
    return _LineDescriber(execution, names).summarize()


class _LineDescriber:
    """Puts one execution into words. A method returns "" if it has nothing to say."""

    def __init__(self, execution: Execution, names: Names) -> None:
        self._execution = execution
        self._statement = execution.statement
        self._names = names
        self._values = ExpressionValues(execution)
        nodes = execution.statement.nodes
        self._node = nodes[0] if nodes else None
        self._right_side = _get_right_side(nodes[-1]) if nodes else None

    def describe_result(self) -> str:
        """Describe what the execution has decided, assigned, returned, written and sent."""
        kind = self._statement.kind
        is_condition = kind in (StatementKind.TEST, StatementKind.FILTER)
        if kind is StatementKind.LOOP:
            phrases = [self._describe_loop()]
        elif is_condition and isinstance(self._node, ast.expr):
            phrases = [self._describe_test(self._node)]
        elif isinstance(self._node, ast.Expr) and isinstance(self._node.value, ast.Compare):
            phrases = [] if self._list_side_effects() else ["only compares"]
        else:
            phrases = [self._describe_assignment(), self._describe_return()]
        phrases.append(describe_last_iteration(self._values))
        phrases += self._list_side_effects()
        return "; ".join(phrase for phrase in phrases if phrase)

    def summarize(self) -> str:
        """Describe the writes and sends, or else the variables that a condition has checked."""
        if side_effects := self._list_side_effects():
            return "; ".join(side_effects)
        if self._statement.kind is not StatementKind.TEST:
            return ""
        variables = self._list_checked_variables()[:_MAX_INPUTS]
        return f"checks {', '.join(variables)}" if variables else ""

    def list_inputs(self) -> list[str]:
        """Return "name = value" for each value that the execution used.

        Call `describe_result` first, so that the values which it mentions are left out.
        """
        inputs = []
        # A filter may read the variables of its comprehension.
        if self._statement.kind is StatementKind.FILTER:
            for name, value in self._list_bindings():
                if name in self._statement.read_names:
                    inputs.append(_format_input(name, value))

        redundant_nodes = self._find_redundant_expressions()
        for node, value in self._values.last_values.items():
            is_reference = isinstance(node, _REFERENCES)
            if is_reference and node not in redundant_nodes and _is_informative(node, value):
                inputs.append(_format_input(format_expression(node), value))
        return list(dict.fromkeys(inputs))

    # Results

    def _describe_loop(self) -> str:
        iterations = self._execution.outcome
        if iterations is None:  # some iterations were not traced
            return ""
        # A ``match`` also counts as a loop, but has no body that it could skip.
        is_for_loop = isinstance(self._node, ast.expr) and True in self._statement.branches
        if not is_for_loop:
            return ""
        return "ran once" if iterations == 1 else f"ran {iterations} times"

    def _describe_test(self, test: ast.expr) -> str:
        outcome = self._execution.outcome
        if outcome is None or isinstance(test, ast.Constant):
            return ""
        return describe_condition(self._values, test, bool(outcome))

    def _describe_assignment(self) -> str:
        """Give the new values of local variables, unless the code already shows them."""
        bindings = self._list_bindings()
        right_side = _get_right_side(self._node)
        is_obvious = _is_literal(right_side) and not isinstance(self._node, ast.AugAssign)
        if not bindings or is_obvious:
            return ""
        text = ", ".join(f"{name} = {format_value(value)}" for name, value in bindings)
        if len(bindings) == 1:
            [(_, value)] = bindings
            text += explain_boolean(self._values, right_side, value)
        return text

    def _list_bindings(self) -> list[tuple[str, Any]]:
        """Return the name and new value of each variable that was assigned, if it is known."""
        bindings = zip(self._statement.bound_names, self._execution.bound_values, strict=False)
        return [(name, value) for name, value in bindings if value is not OPAQUE and name != "_"]

    def _describe_return(self) -> str:
        """Give the value that a ``return`` or a lambda has computed, unless the code shows it."""
        expression = self._node.value if isinstance(self._node, ast.Return) else self._node
        if self._statement.kind is not StatementKind.RETURN or not isinstance(expression, ast.expr):
            return ""
        value = self._values.last_values.get(expression)
        value_text = self._values.format(expression)
        is_callback = value is None and not isinstance(self._node, ast.Return)
        if isinstance(expression, ast.Constant) or is_callback or not value_text:
            return ""
        self._values.mentioned.add(expression)
        return f"returns {value_text}{explain_boolean(self._values, expression, value)}"

    # Writes and sends

    def _list_side_effects(self) -> list[str]:
        side_effects = self._describe_writes()
        if sends := self._describe_sends():
            side_effects.append(sends)
        return side_effects

    def _describe_writes(self) -> list[str]:
        """Describe the last write to each target, unless the code already shows its value."""
        parts = self._statement.parts
        last_writes = {
            write.target: write for write in self._execution.writes if write.target in parts
        }
        phrases = []
        for write in list(last_writes.values())[:_MAX_WRITES]:
            is_plain_value = write.new is ABSENT or _is_literal(self._right_side)
            is_obvious = write.old is ABSENT and is_plain_value  # the code shows the whole effect
            if write.new is not OPAQUE and not is_obvious:
                target = self._format_target(write, owner=parts[write.target])
                phrases.append(format_change(target, write.old, write.new))
        return phrases

    def _format_target(self, write: Write, owner: ast.expr) -> str:
        """Name what was written, as in ``table[5]``. `owner` is the expression for the object."""
        path = self._format_path(owner)
        if write.is_attribute:
            return f"{path}.{write.key}".removeprefix("self.")
        if write.key is None:  # the collection was changed as a whole
            return path
        for node in ast.walk(self._statement.nodes[0]):
            if isinstance(node, ast.Subscript) and node.value is owner:
                self._values.mentioned.add(node.slice)
        return f"{path}[{format_value(write.key, MAX_OPERAND_LENGTH)}]"

    def _format_path(self, node: ast.expr) -> str:
        """Format an expression such as ``self.table[key]`` with the values of its keys."""
        if isinstance(node, ast.Subscript) and (key := self._values.format(node.slice)):
            self._values.mentioned.add(node.slice)
            return f"{self._format_path(node.value)}[{key}]"
        return format_expression(node)

    def _describe_sends(self) -> str:
        """Describe the first message that the execution sent, and say if there were more."""
        sends = [
            (kind, envelope)
            for kind, _, _, envelope in self._execution.events
            if kind in ("send", "undeliverable")
        ]
        if not sends:
            return ""
        # The text of the message already has the values that went into it.
        self._values.mentioned.update(self._values.last_values)
        kind, envelope = sends[0]
        destination = envelope[DESTINATION]
        if kind == "undeliverable" and type(destination) is not int:  # it may be any object
            receiver = "nobody"
        elif int(destination) == self._execution.cause.device:
            receiver = "itself"
        else:
            receiver = device_name(int(destination), self._names)
        suffix = " and others" if len(sends) > 1 else ""
        return f"sends {format_message(envelope)} to {receiver}{suffix}"

    # Inputs

    def _find_redundant_expressions(self) -> set[ast.AST]:
        """Return the expressions that have no single value, or whose value the result implies."""
        values = self._values
        redundant_nodes = values.mentioned.union(values.varying)
        if self._right_side is not None:  # it is shown as the new value of the target
            redundant_nodes.add(self._right_side)
        if isinstance(self._right_side, ast.Tuple):
            redundant_nodes.update(self._right_side.elts)
        for node in values.last_values:
            # Once the value of ``self.table[key]`` is given, that of ``self.table`` adds nothing.
            if isinstance(node, _REFERENCES) and node in values.mentioned:
                redundant_nodes.update(
                    part for part in ast.walk(node) if isinstance(part, ast.Attribute)
                )
        return redundant_nodes

    def _list_checked_variables(self) -> list[str]:
        """Return "name = value" for the variables and attributes that a condition has read."""
        values = self._values
        variables = [
            node
            for node, value in values.last_values.items()
            if _is_dotted_name(node) and _is_informative(node, value) and values.format(node)
        ]
        # Of ``entry.term``, only the attribute is of interest, and not the whole ``entry``.
        owners = {node.value for node in variables if isinstance(node, ast.Attribute)}
        texts = [
            f"{format_expression(node)} = {values.format(node)}"
            for node in variables
            if node not in owners
        ]
        return list(dict.fromkeys(texts))


def _format_input(name: str, value: Any) -> str:
    return f"{name} = {format_value(value, MAX_OPERAND_LENGTH, exact=True)}"


def _get_right_side(statement: ast.AST | None) -> ast.AST | None:
    value = getattr(statement, "value", None)
    return value if isinstance(value, ast.AST) else None


def _is_dotted_name(node: ast.AST) -> bool:
    """Return whether an expression has the form ``a`` or ``a.b.c``."""
    while isinstance(node, ast.Attribute):
        node = node.value
    return isinstance(node, ast.Name)


def _is_literal(node: ast.AST | None) -> bool:
    """Return whether an expression uses no names, so that its value can be read from the code."""
    return node is not None and not any(isinstance(part, ast.Name) for part in ast.walk(node))


def _is_informative(node: ast.expr, value: Any) -> bool:
    """Return whether the value of an expression tells a reader more than its code does."""
    attribute = node.attr if isinstance(node, ast.Attribute) else ""
    if attribute in _OBVIOUS_ATTRIBUTES:
        return False
    if isinstance(node, ast.Name) and type(value) is str and node.id.lower() == value:
        return False  # a constant such as LEADER = "leader"
    if isinstance(value, Word):  # `State.HELD` is shown as HELD
        return value is not OPAQUE and value.text != attribute
    # An object whose fields were not recorded would show only the name of its class.
    items = value.items if isinstance(value, Collection) else [value]
    return not any(isinstance(item, Record) and not item.fields for item in items)
