"""What has happened in a line, in words: the values of a condition, a write, a send, a result."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from typing import Any

from emulators.base.device_names import NO_NAMES, Names, device_name
from emulators.events.envelopes import DESTINATION, RawEnvelope
from emulators.events.outlines import Collection, Record, Word
from emulators.events.snapshots import ABSENT, OPAQUE, is_whole
from emulators.events.value_text import format_message, format_value
from emulators.explanation.facts import OPPOSITES, SIGNS, find_deciding_operands
from emulators.explanation.tracing.executions import MAX_RECORDED, Execution, Write
from emulators.explanation.tracing.statements import StatementKind
from emulators.inspection.syntax_trees import called_name

_LONGEST = 84
_MOST_NAMED = 4
_UNKNOWN = object()


def describe_execution(execution: Execution, names: Names = NO_NAMES) -> str:
    """Return what an execution has found or done, with the values that it has used."""
    return _Line(execution, names).text()


def describe_result(execution: Execution, names: Names = NO_NAMES) -> str:
    """Return only what an execution has found or done."""
    return "; ".join(_Line(execution, names).facts())


def summarize_execution(execution: Execution, names: Names = NO_NAMES) -> str:
    """Return what an execution has changed, sent or checked, for a reader who sees no code."""
    return _Line(execution, names).summary()


class _Line:
    """The words for one execution. `_said` has the expressions whose values they show."""

    def __init__(self, execution: Execution, names: Names) -> None:
        self._names = names
        self._execution, self._statement = execution, execution.statement
        parts = execution.statement.parts
        own = (pair for pair in execution.values if pair[0] in parts)  # not a generator's
        noted = [(parts[int(part)], value) for part, value in own]
        self._values = dict(noted)
        self._varying = {part for part, value in noted if self._values[part] != value}
        if len(execution.values) >= MAX_RECORDED:  # later turns of a comprehension are missing
            self._varying.update(self._values)
        self._said: set[ast.AST] = set()

    def text(self) -> str:
        fact = "; ".join(self.facts())
        named: list[str] = []
        for pair in dict.fromkeys(self._named()):
            if len(named) < _MOST_NAMED and len(", ".join([*named, pair])) + len(fact) < _LONGEST:
                named.append(pair)
        used = ", ".join(named)
        return f"with {used}: {fact}" if used and fact else fact or used

    def summary(self) -> str:
        if effects := "; ".join([*self._written(), *self._sent()]):
            return effects
        if self._statement.kind is not StatementKind.TEST:
            return ""
        variables = [
            node
            for node, value in self._values.items()
            if _is_dotted_name(node) and _is_informative(node, value) and self._shown(node)
        ]
        owners = {node.value for node in variables if isinstance(node, ast.Attribute)}
        pairs = [
            f"{_short(node)} = {self._shown(node)}" for node in variables if node not in owners
        ]
        checked = ", ".join(list(dict.fromkeys(pairs))[:_MOST_NAMED])
        return f"checks {checked}" if checked else ""

    def facts(self) -> Iterator[str]:
        """Return what the execution has found or done."""
        execution, statement = self._execution, self._statement
        node = statement.nodes[0] if statement.nodes else None
        if statement.kind is StatementKind.LOOP:
            turns = execution.outcome  # None if some turns were not traced
            if turns is not None and isinstance(node, ast.expr) and True in statement.branches:
                yield ("ran 0 times", "ran once", f"ran {turns} times")[min(turns, 2)]
        elif statement.kind in (StatementKind.TEST, StatementKind.FILTER) and isinstance(
            node, ast.expr
        ):
            if execution.outcome is not None and not isinstance(node, ast.Constant):
                yield self._condition(node, bool(execution.outcome))
        else:
            yield from self._assigned()
            yield from self._returned(node)
        yield from self._last_turn()
        yield from self._written()
        yield from self._sent()

    # -- conditions

    def _condition(self, test: ast.expr, outcome: bool) -> str:
        deciding = test
        while isinstance(deciding, ast.BoolOp) and isinstance(deciding.op, ast.And) and not outcome:
            done = [part for part in deciding.values if self._is_evaluated(part)]
            deciding = done[-1] if done else deciding.values[0]
        if (
            isinstance(deciding, ast.Compare)
            and self._values.get(deciding) is outcome
            and not isinstance(deciding.ops[0], (ast.Is, ast.IsNot, ast.In, ast.NotIn))
            and (compared := self._compared(deciding, True))
        ):
            return f"{compared} is {outcome}"
        facts = ", ".join(filter(None, self._reasons(test, outcome)))
        if not facts or not isinstance(test, (ast.BoolOp, ast.UnaryOp, ast.Compare)):
            return str(outcome)
        return f"holds, as {facts}" if outcome else f"does not hold, as {facts}"

    def _last_turn(self) -> Iterator[str]:
        """Return the last comparison in an ``all`` or ``any``: the one that has ended it."""
        calls = (node for node in self._values if called_name(node) in ("all", "any"))
        inside = {part for call in calls for part in ast.walk(call)}
        parts, values = self._statement.parts, self._execution.values
        tests = [
            parts[part] for part, _ in values if isinstance(part, int) and parts.get(part) in inside
        ]
        last = next((test for test in reversed(tests) if isinstance(test, ast.Compare)), None)
        if last is not None and len(values) < MAX_RECORDED:
            self._varying -= {last.left, *last.comparators}
            if compared := self._compared(last, self._values[last] is True):
                yield f"in the last iteration {compared}"

    def _is_evaluated(self, node: ast.expr) -> bool:
        return any(part in self._values for part in ast.walk(node))

    def _reasons(self, test: ast.expr, outcome: bool) -> Iterator[str]:
        """Return the true facts by which a condition has its outcome."""
        for part, is_true in find_deciding_operands(test, outcome, self._is_evaluated):
            if isinstance(part, ast.Compare):
                yield self._compared(part, is_true)
            elif shown := self._shown(part):
                self._said.add(part)
                yield f"{_short(part)} is {shown}"

    def _compared(self, test: ast.Compare, holds: bool) -> str:
        """Return a comparison with the values of its operands; unless it `holds`, its opposite."""
        operands = [test.left, *test.comparators]
        if _is_test_for_none(test) and (value := self._shown(test.left, 30)):
            self._said.add(test.left)
            return f"{_short(test.left)} is {value}"
        shown = [self._shown(operand, 30) for operand in operands]
        values = [
            self._values.get(operand, getattr(operand, "value", OPAQUE)) for operand in operands
        ]
        if shown[0] == shown[1] and (values[0] != values[1] or not is_whole(values[0])):
            shown = [repr(value) if type(value) is float else "" for value in values]  # only alike
        if not all(shown[:2]):
            return ""
        self._said.update(operands)
        signs = [SIGNS[type(sign)] for sign in test.ops]
        is_ordered = all(type(self._values.get(operand, 0)) is int for operand in operands)
        has_opposite = len(signs) == 1 and (is_ordered or signs[0][0] not in "<>")
        if not holds and has_opposite:
            signs = [OPPOSITES[signs[0]]]
        text = " ".join(
            [
                shown[0],
                *(f"{sign} {value or '…'}" for sign, value in zip(signs, shown[1:], strict=True)),
            ]
        )
        return text if holds or has_opposite else f"not {text}"

    def _shown(self, node: ast.expr, most: int = 40) -> str:
        value = node.value if isinstance(node, ast.Constant) else self._values.get(node, OPAQUE)
        return "" if value is OPAQUE or node in self._varying else format_value(value, most)

    # -- effects

    def _assigned(self) -> Iterator[str]:
        statement = self._statement
        pairs = [
            pair
            for pair in zip(statement.bound_names, self._execution.bound_values, strict=False)
            if pair[1] is not OPAQUE
        ]
        value = getattr(statement.nodes[0], "value", None) if statement.nodes else None
        is_update = bool(statement.nodes) and isinstance(statement.nodes[0], ast.AugAssign)
        if not pairs or (_is_literal(value) and not is_update):
            return
        text = ", ".join(f"{name} = {format_value(taken)}" for name, taken in pairs)
        if (
            len(pairs) == 1
            and type(pairs[0][1]) is bool
            and isinstance(value, (ast.BoolOp, ast.Compare))
        ):
            text += _because(self._reasons(value, pairs[0][1]))
        yield text

    def _returned(self, node: ast.AST | None) -> Iterator[str]:
        result = node.value if isinstance(node, ast.Return) else node
        if (
            self._statement.kind is StatementKind.RETURN
            and isinstance(result, ast.expr)
            and result in self._values
            and self._values[result] is not None
            and (shown := self._shown(result))
        ):
            self._said.add(result)
            is_test = type(self._values[result]) is bool and isinstance(
                result, (ast.BoolOp, ast.Compare)
            )
            because = _because(self._reasons(result, self._values[result])) if is_test else ""
            yield f"returns {shown}{because}"

    def _written(self) -> Iterator[str]:
        """Return the last write of each target."""
        parts = self._statement.parts
        writes = {write.target: write for write in self._execution.writes if write.target in parts}
        value = getattr(self._statement.nodes[-1], "value", None) if writes else None
        for write in [*writes.values()][:3]:
            is_obvious = write.old is ABSENT and (write.new is ABSENT or _is_literal(value))
            if write.new is not OPAQUE and not is_obvious:
                yield format_change(self._name_of(write, parts[write.target]), write.old, write.new)

    def _name_of(self, write: Write, owner: ast.expr) -> str:
        path = self._path(owner)
        if write.is_attribute:
            return f"{path}.{write.key}".removeprefix("self.")
        items = (
            node for node in ast.walk(self._statement.nodes[0]) if isinstance(node, ast.Subscript)
        )
        self._said.update(
            item.slice for item in items if item.value is owner and write.key is not None
        )
        return path if write.key is None else f"{path}[{format_value(write.key, 30)}]"

    def _path(self, node: ast.expr) -> str:
        """Return an expression such as ``self.table[key]`` with the values of its keys."""
        if isinstance(node, ast.Subscript) and (key := self._shown(node.slice)):
            self._said.add(node.slice)
            return f"{self._path(node.value)}[{key}]"
        return _short(node)

    def _sent(self) -> Iterator[str]:
        sent = [
            (kind, envelope)
            for kind, _, _, envelope in self._execution.events
            if kind in ("send", "undeliverable")
        ]
        if sent:
            self._said.update(self._values)
            kind, envelope = sent[0]
            others = " and others" if len(sent) > 1 else ""
            yield f"sends {format_message(envelope)} to {self._receiver(kind, envelope)}{others}"

    def _receiver(self, kind: str, envelope: RawEnvelope) -> str:
        destination = envelope[DESTINATION]
        if kind == "undeliverable" and type(destination) is not int:  # it may be any object
            return "nobody"
        if int(destination) == self._execution.cause.device:
            return "itself"
        return device_name(int(destination), self._names)

    # -- the values that were used

    def _named(self) -> Iterator[str]:
        statement = self._statement
        if statement.kind is StatementKind.FILTER:
            bound = zip(statement.bound_names, self._execution.bound_values, strict=False)
            yield from (
                f"{name} = {format_value(value, 30, exact=True)}"
                for name, value in bound
                if name in statement.read_names and value is not OPAQUE
            )
        inner = {
            part
            for node in self._values
            if isinstance(node, _VALUES) and node in self._said
            for part in ast.walk(node)
            if isinstance(part, ast.Attribute)
        }
        for node, value in self._values.items():
            is_new = node not in self._said and node not in self._varying and node not in inner
            is_result = node is getattr(statement.nodes[-1], "value", None)  # shown as the target
            if (
                is_new
                and not is_result
                and isinstance(node, _VALUES)
                and _is_informative(node, value)
            ):
                yield f"{_short(node)} = {format_value(value, 30, exact=True)}"


_VALUES = (ast.Name, ast.Attribute, ast.Subscript)


def format_change(name: str, old: Any, new: Any) -> str:
    """Return in words that something has a new value, or keeps its old one."""
    if old == new and not is_whole(new):
        return f"{name} = {format_value(new)}"
    if old == new:
        return (
            f"{name} stays {format_value(new)}"
            if new is not ABSENT
            else f"{name} is still not there"
        )
    if new is ABSENT:
        return f"{name} is removed, was {format_value(old)}"
    before, after = format_value(old, 36), format_value(new)
    if before == after and type(old) is type(new) is float:
        before, after = repr(old), repr(new)
    if before == after or "…" in after:
        return f"{name} {_difference(old, new)}" if _difference(old, new) else f"{name} = {after}"
    return f"{name} = {after}" if old is ABSENT else f"{name} = {after}, was {before}"


def _difference(old: Any, new: Any) -> str:
    """Return in words how a large collection has changed, if its snapshots show that."""
    if not isinstance(old, Collection) or not isinstance(new, Collection):
        return ""
    if len(old.items) < old.length or len(new.items) < new.length:
        return f"has {new.length} items, had {old.length}" if new.length != old.length else ""
    gained = tuple(item for item in new.items if item not in old.items)
    lost = tuple(item for item in old.items if item not in new.items)
    parts = (("gets", gained), ("loses", lost))
    return " and ".join(
        f"{verb} {format_value(Collection(new.kind, items, len(items)))[1:-1]}"
        for verb, items in parts
        if items
    )


def _is_test_for_none(test: ast.Compare) -> bool:
    match test:
        case ast.Compare(ops=[ast.Is() | ast.IsNot()], comparators=[ast.Constant(value=None)]):
            return True
    return False


def _because(facts: Iterator[str]) -> str:
    text = ", ".join(filter(None, facts))
    return f", as {text}" if text else ""


def _short(node: ast.AST) -> str:
    if isinstance(node, ast.NamedExpr):
        node = node.target
    text = ast.unparse(node).removeprefix("self.")
    if len(text) > 30 and isinstance(node, ast.Call):
        return f"{called_name(node)}(…)"
    return text if len(text) <= 40 else f"{text[:39]}…"


def _is_dotted_name(node: ast.AST) -> bool:
    while isinstance(node, ast.Attribute):
        node = node.value
    return isinstance(node, ast.Name)


def _is_literal(node: ast.AST | None) -> bool:
    return node is not None and not any(isinstance(part, ast.Name) for part in ast.walk(node))


def _is_informative(node: ast.expr, value: Any) -> bool:
    """Return whether a value says more than the expression does."""
    if getattr(node, "attr", "") in ("index", "_id", "number_of_devices") or (
        isinstance(node, ast.Name) and type(value) is str and node.id.lower() == value
    ):
        return False
    if isinstance(value, Word):
        return value is not OPAQUE and value.text != getattr(node, "attr", "")
    parts = value.items if isinstance(value, Collection) else (value,)
    return not any(isinstance(part, Record) and not part.fields for part in parts)
