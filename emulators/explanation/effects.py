"""What the code that a condition skips could have done, including the functions that it calls.

Effects are named as in `statements.effects_of`. Calls are resolved by name alone.
"""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Iterable, Sequence

from emulators.explanation.tracing.statements import SourceFunction, Statement
from emulators.inspection.source import cached_source_lines, syntax_tree_or_empty


def parse_functions(file: str) -> list[SourceFunction]:
    """Return the functions of a file that is not traced, without their statements."""
    source = cached_source_lines(file)
    nodes = ast.walk(syntax_tree_or_empty("".join(source)))
    return [
        SourceFunction(node.name, file, source, node, [])
        for node in nodes
        if isinstance(node, ast.FunctionDef)
    ]


class EffectAnalysis:
    """The possible effects of the code in some files, each given as the list of its functions."""

    def __init__(self, files: Iterable[Sequence[SourceFunction]]) -> None:
        self._of_call: dict[str, set[str]] = defaultdict(set)
        self._closures: dict[frozenset[str], frozenset[str]] = {}
        for functions in files:
            for function in functions:
                self._add(function)

    def _add(self, function: SourceFunction) -> None:
        if not function.is_body:
            # A function's local variables mean nothing to its caller.
            visible = (effect for effect in function.effects if not effect.startswith("="))
            self._of_call[f"{function.name}()"].update(visible)
        elif function.class_name:  # to construct an object is also to construct its bases
            self._of_call[f"{function.class_name}()"].update(f"{base}()" for base in function.bases)

    def find_skipped(self, statement: Statement, outcome: bool) -> frozenset[str]:
        """Return the effects of the code that a condition skips when it has this outcome."""
        direct = statement.skips.get(outcome, frozenset())
        if direct not in self._closures:
            self._closures[direct] = self._with_callees(direct)
        return self._closures[direct]

    def _with_callees(self, direct: frozenset[str]) -> frozenset[str]:
        effects = set(direct)
        pending = list(direct)
        while pending:
            further = self._of_call.get(pending.pop(), set()) - effects
            effects |= further
            pending.extend(further)
        return frozenset(effects)
