"""Works out what the code that a condition skips could have done, including through its calls.

`tracing.statements` describes how effects are written. Calls are resolved by name alone, so a call
has the effects of all functions with that name.
"""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Iterable, Sequence

from emulators.engine.inspection.source import cached_source_lines, syntax_tree_or_empty
from emulators.support.base.traversal import find_reachable
from emulators.views.explanation.tracing.statements import SourceFunction, Statement


def parse_functions(file: str) -> list[SourceFunction]:
    """Return the functions of a file that is not traced. They have effects, but no statements."""
    source = cached_source_lines(file)
    tree = syntax_tree_or_empty("".join(source))
    return [
        SourceFunction(node.name, file, source, node, statements=[])
        for node in ast.walk(tree)
        if isinstance(node, ast.FunctionDef)
    ]


class EffectAnalysis:
    """The possible effects of the code in some files, each given as the list of its functions."""

    def __init__(self, files: Iterable[Sequence[SourceFunction]]) -> None:
        self._effects_by_call: dict[str, set[str]] = defaultdict(set)
        self._closures: dict[frozenset[str], frozenset[str]] = {}
        """A cache: some effects, together with those of all the functions that they lead to."""
        for functions in files:
            for function in functions:
                self._add_function(function)

    def _add_function(self, function: SourceFunction) -> None:
        """Record the direct effects of calling a function, or of calling a class by its name."""
        if not function.is_body:
            # A function's local variables mean nothing to its caller.
            effects = [effect for effect in function.effects if not effect.startswith("=")]
            self._effects_by_call[f"{function.name}()"].update(effects)
        elif function.class_name:
            # Constructing an object also counts as constructing each of its bases.
            effects = [f"{base}()" for base in function.bases]
            self._effects_by_call[f"{function.class_name}()"].update(effects)

    def find_skipped(self, statement: Statement, outcome: bool) -> frozenset[str]:
        """Return the effects of the code that a condition skips when it has this outcome."""
        direct_effects = statement.skipped_effects.get(outcome, frozenset())
        if direct_effects not in self._closures:
            effects = find_reachable(
                direct_effects, lambda call: self._effects_by_call.get(call, ())
            )
            self._closures[direct_effects] = frozenset(effects)
        return self._closures[direct_effects]
