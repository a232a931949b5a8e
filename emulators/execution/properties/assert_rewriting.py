"""Compiles suites and properties so that a failed `assert` knows its values, even under `-O`.

pytest does the same for its tests, but a suite has to give the same report where there is no
pytest, as in a class or a browser. In a function, `assert sent <= 2 * n, message` becomes:

    check = Assertion("sent <= 2 * n", …)
    if not check.holds(check.note(0, sent) <= check.note(1, 2 * n)):
        raise check.fail(message)
    del check
"""

from __future__ import annotations

import ast
import copy
from types import CodeType

from emulators.engine.inspection.source import decode_source_leniently, parse_source
from emulators.engine.inspection.syntax_trees import called_name
from emulators.execution.properties.assertions import ASSERTION_CLASS, PLACEHOLDER, Assertion

_VARIABLE = "@assertion"  # No program can use this name.
_OWN_SCOPES = (ast.Lambda, ast.GeneratorExp, ast.ListComp, ast.SetComp, ast.DictComp)


def compile_with_assertions(source: bytes | str, file: str) -> CodeType:
    """Compile the file of a suite, a declaration or a property. Raises SyntaxError."""
    tree = parse_source(source, file)
    _StatementRewriter(
        source if isinstance(source, str) else decode_source_leniently(source)
    ).visit(tree)
    # Import the class after the docstring and any `from __future__`, which have to come first.
    for position, statement in enumerate(tree.body):
        if not isinstance(statement, (ast.Expr, ast.ImportFrom)):
            names = [ast.alias(Assertion.__name__, ASSERTION_CLASS)]
            tree.body.insert(
                position, _at(statement, ast.ImportFrom(Assertion.__module__, names, 0))
            )
            break
    return compile(tree, file, "exec", dont_inherit=True, optimize=0)


class _StatementRewriter(ast.NodeTransformer):
    def __init__(self, source: str) -> None:
        self._lines = source.split("\n")
        self._parents: list[ast.AST] = []

    def generic_visit(self, node: ast.AST) -> ast.AST:
        if not isinstance(node, ast.expr):
            self._parents.append(node)
            super().generic_visit(node)
            self._parents.pop()
        return node

    @property
    def _is_in_function(self) -> bool:
        scopes = [
            node for node in self._parents if isinstance(node, (ast.FunctionDef, ast.ClassDef))
        ]
        return bool(scopes) and isinstance(scopes[-1], ast.FunctionDef)

    def visit_Expr(self, node: ast.Expr) -> ast.stmt:
        if self._is_in_function and not any(map(_may_catch, self._parents)):
            match node.value:
                case ast.Compare() | ast.Tuple([ast.Compare() | ast.Call(ast.Name("all")), _]):
                    return _refuse(node, "this condition has no effect: write assert before it")
                case ast.Call(ast.Attribute(attr="satisfy"), checks) if any(
                    map(_joins_checks, checks)
                ):
                    return _refuse(
                        node, "and/or keeps only one of the checks: separate them with commas"
                    )
        return node

    def visit_Assert(self, node: ast.Assert) -> ast.stmt | list[ast.stmt]:
        if not self._is_in_function:  # It is executed when the file is loaded, before any run.
            return node
        if _is_always_true(node.test):
            advice = 'write assert condition, "message", and use all(…) for several conditions'
            return _refuse(node, f"this assert is always true: {advice}")

        if called_name(node.test) == "satisfy":
            return _refuse(node, "satisfy fails the case by itself: leave out the assert")

        source = ast.unparse(node.test)
        if node.test.lineno == node.test.end_lineno:  # Keep the author's spelling.
            line = self._lines[node.test.lineno - 1].encode()
            source = line[node.test.col_offset : node.test.end_col_offset].decode()
        recorder = _ValueRecorder()
        test, pattern = recorder.rewrite_condition(node.test)
        texts = [ast.Constant(text) for text in (source, ast.unparse(pattern), *recorder.sources)]
        assertion = ast.Call(ast.Name(ASSERTION_CLASS, ast.Load()), list(texts), [])
        is_false = ast.UnaryOp(ast.Not(), _call(_VARIABLE, "holds", test))
        error = _call(_VARIABLE, "fail", node.msg or ast.Constant(None))
        statements = [
            ast.Assign([ast.Name(_VARIABLE, ast.Store())], assertion),
            ast.If(is_false, [ast.Raise(error)], []),
            ast.Delete([ast.Name(_VARIABLE, ast.Del())]),
        ]
        return [_at(node, statement) for statement in statements]


def _may_catch(node: ast.AST) -> bool:
    """Return whether a comparison in a block may only test that two values can be compared."""
    if isinstance(node, ast.With):
        return any(called_name(item.context_expr) in ("suppress", "raises") for item in node.items)
    return isinstance(node, ast.Try)


def _joins_checks(argument: ast.expr) -> bool:
    match argument:
        case ast.BoolOp(ast.And(), [_, ast.Subscript()]):
            return False  # The first part guards the second, as in `names and names[0]`.
        case ast.BoolOp(ast.And()) | ast.BoolOp(ast.Or(), [ast.Constant(str()), *_]):
            return True
    return False


def _is_always_true(condition: ast.expr) -> bool:
    match condition:
        case ast.Tuple([_, *_]) | ast.Constant(str()) | ast.JoinedStr():
            return True
        case ast.ListComp(ast.Compare(), [ast.comprehension(ifs=[])]):  # unless it is empty
            return True
        case ast.BoolOp(ast.Or(), operands):
            return any(map(_is_always_true, operands))
    return False


class _ValueRecorder(ast.NodeTransformer):
    """Makes a condition note its operands, and the objects whose attributes it reads."""

    def __init__(self) -> None:
        self.sources: list[str] = []
        """The text of each expression that is noted, by its number."""

    def rewrite_condition(self, node: ast.expr) -> tuple[ast.expr, ast.expr]:
        """Return the new condition, and a pattern of it with a placeholder for each operand."""
        match node:
            case ast.BoolOp(operator, operands):
                tests, patterns = zip(*map(self.rewrite_condition, operands), strict=True)
                return ast.BoolOp(operator, list(tests)), ast.BoolOp(operator, list(patterns))
            case ast.UnaryOp(ast.Not(), operand):
                test, pattern = self.rewrite_condition(operand)
                return ast.UnaryOp(ast.Not(), test), ast.UnaryOp(ast.Not(), pattern)
            case ast.Compare(left, operators, others):
                tests, patterns = zip(*map(self._note, [left, *others]), strict=True)
                return (
                    ast.Compare(tests[0], operators, list(tests[1:])),
                    ast.Compare(patterns[0], operators, list(patterns[1:])),
                )
            case ast.Call(ast.Name("all"), [ast.GeneratorExp() as generator]):
                # It stops at the first item that is false, so the last values are that item's.
                first_number = ast.Constant(len(self.sources))
                generator.elt, pattern = self.rewrite_condition(generator.elt)
                return _call(_VARIABLE, "end_all", first_number, node), pattern
            case ast.Call(function, [_, *_] as arguments, keywords):
                tests, patterns = zip(*map(self._note, arguments), strict=True)
                pattern = ast.Call(copy.deepcopy(function), list(patterns), keywords)
                return ast.Call(self.visit(function), list(tests), keywords), pattern
        return self._note(node)

    def _note(self, node: ast.expr) -> tuple[ast.expr, ast.expr]:
        if isinstance(node, (ast.Constant, ast.Starred, ast.GeneratorExp)):
            return node, node
        number = len(self.sources)
        self.sources.append(ast.unparse(node))
        call = _call(_VARIABLE, "note", ast.Constant(number), self.visit(node))
        return call, ast.Name(PLACEHOLDER.format(number), ast.Load())

    def visit_Attribute(self, node: ast.Attribute) -> ast.expr:
        node.value, _ = self._note(node.value)
        return node

    def generic_visit(self, node: ast.AST) -> ast.AST:
        return node if isinstance(node, _OWN_SCOPES) else super().generic_visit(node)


def _refuse(statement: ast.stmt, problem: str) -> ast.stmt:
    return _at(statement, ast.Raise(_call(ASSERTION_CLASS, "refuse", ast.Constant(problem))))


def _call(owner: str, method: str, *arguments: ast.expr) -> ast.expr:
    return ast.Call(
        ast.Attribute(ast.Name(owner, ast.Load()), method, ast.Load()), list(arguments), []
    )


def _at(original: ast.stmt, statement: ast.stmt) -> ast.stmt:
    """Put the new parts of a statement on the line where `original` begins."""
    statement.lineno = statement.end_lineno = original.lineno
    statement.col_offset = statement.end_col_offset = original.col_offset
    return ast.fix_missing_locations(statement)
