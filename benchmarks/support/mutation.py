"""Mechanical mutations of a program, such as a flipped comparison or a deleted statement.

They are a subset of the edits that ``grade --locate`` tries. Each has a name that survives changes
elsewhere in the program, so that files of labels can refer to it.
"""

from __future__ import annotations

import ast
import difflib
import hashlib
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from emulators.teaching.grading.locating.edit_families import generate_edits
from emulators.teaching.grading.locating.edits import Edit, Part
from emulators.teaching.grading.locating.syntax import (
    ASSIGNMENTS,
    DEFINITIONS,
    list_defined_names,
    walk_editable_nodes,
)

_EDIT_KINDS = {
    "always",
    "and-or",
    "arithmetic",
    "boundary",
    "comparison",
    "constant",
    "min-max",
    "never",
    "no-not",
    "no-operand",
    "no-statement",
}
"""Kinds of edits that replace exactly one node. Adding a kind would change every sample."""
_MODULE_CODE = "<module>"
"""Stands for the top-level statements that define no name, and run when the module is loaded."""


@dataclass(frozen=True)
class Mutation:
    """The replacement of one syntax node in a program."""

    name: str
    """For example, ``Bully.run:boundary:2`` is the second mutation of that kind in that method."""
    owner: str
    """The top-level class, function or constant that contains the node."""
    source: str = field(repr=False)
    old_node: Part = field(repr=False)
    new_node: Part = field(repr=False)

    def apply(self) -> str:
        """Return the mutated source. A new expression is parenthesized only if it has to be."""
        code = ast.unparse(self.new_node)
        bare_source = self._replace_old_node(code)
        if isinstance(self.new_node, ast.stmt):
            return bare_source
        parenthesized_source = self._replace_old_node(f"({code})")
        if _have_same_syntax_tree(bare_source, parenthesized_source):
            return bare_source
        return parenthesized_source

    def format_diff(self) -> str:
        """Return the mutation as a unified diff, with two lines of context and no file names."""
        diff = difflib.unified_diff(self.source.split("\n"), self.apply().split("\n"), n=2)
        _old_file_header, _new_file_header, *lines = diff
        return "\n".join(line.rstrip() for line in lines)

    def _replace_old_node(self, code: str) -> str:
        """Return the source with `code` in the place of the old node."""
        node = self.old_node
        assert node.end_lineno is not None
        assert node.end_col_offset is not None
        # The columns of a syntax node count bytes, not characters.
        content = self.source.encode()
        line_lengths = [len(line) for line in content.splitlines(keepends=True)]
        start = sum(line_lengths[: node.lineno - 1]) + node.col_offset
        end = sum(line_lengths[: node.end_lineno - 1]) + node.end_col_offset
        return content[:start].decode() + code + content[end:].decode()


def _have_same_syntax_tree(first_source: str, second_source: str) -> bool:
    """Return whether two programs are both valid, and differ only in their formatting."""
    try:
        return ast.dump(ast.parse(first_source)) == ast.dump(ast.parse(second_source))
    except SyntaxError:
        return False


def generate_mutations(source: str) -> Iterator[Mutation]:
    """Yield all mutations of a program's top-level classes, functions and constants."""
    counts: Counter[str] = Counter()
    for statement in ast.parse(source).body:
        defined_names = list_defined_names(statement)
        if not defined_names:
            continue
        owner = defined_names[0]
        for scope, edit in _generate_scoped_edits(statement, owner):
            prefix = f"{scope}:{edit.kind}"
            counts[prefix] += 1
            yield Mutation(f"{prefix}:{counts[prefix]}", owner, source, edit.old[0], edit.new[0])


def _generate_scoped_edits(statement: ast.stmt, owner: str) -> Iterator[tuple[str, Edit]]:
    """Yield the edits of the statement that defines `owner`, each with its dotted scope."""
    # A class or a function opens a scope with its own name, but an assignment does not.
    outer_scope = () if isinstance(statement, DEFINITIONS) else (owner,)
    for scope, node in walk_editable_nodes(statement, outer_scope):
        for edit in generate_edits(node):
            # Deleting a whole definition would just raise a NameError.
            is_whole_statement = edit.old[0] is statement
            if edit.kind in _EDIT_KINDS and not is_whole_statement:
                yield ".".join(scope), edit


def sample_mutations(mutations: Iterable[Mutation], size: int, seed: int) -> list[Mutation]:
    """Return a random sample that barely changes when mutations are added or removed.

    With the same seed, a smaller sample is the beginning of a larger one.
    """

    def hash_name(mutation: Mutation) -> bytes:
        return hashlib.sha256(f"{seed} {mutation.name}".encode()).digest()

    return sorted(mutations, key=hash_name)[:size]


def find_dependent_algorithms(source: str, algorithms: Collection[str]) -> dict[str, set[str]]:
    """Map each top-level name of a program to those of the algorithms that may depend on it."""
    statements = ast.parse(source).body
    references = _map_references(statements)
    dependents: dict[str, set[str]] = {name: set() for name in references}
    for algorithm in algorithms:
        reachable_names = _find_reachable_names({algorithm, _MODULE_CODE}, references)
        for name in reachable_names & dependents.keys():
            dependents[name].add(algorithm)

    # A suite can read a constant while it tests any algorithm, so every algorithm depends on the
    # constant. The exception is a constant that is used only by code that no algorithm reaches.
    referenced_names = set().union(*references.values())
    for constant in _list_constants(statements):
        if dependents[constant] or constant not in referenced_names:
            dependents[constant] = set(algorithms)
    return dependents


def _map_references(statements: Iterable[ast.stmt]) -> dict[str, set[str]]:
    """Map each name that the statements define to the other names that its definition mentions."""
    references: dict[str, set[str]] = defaultdict(set)
    for statement in statements:
        mentioned_names = {node.id for node in ast.walk(statement) if isinstance(node, ast.Name)}
        defined_names = list_defined_names(statement) or [_MODULE_CODE]
        for name in defined_names:
            references[name] |= mentioned_names - {name}
    return dict(references)


def _find_reachable_names(roots: set[str], references: Mapping[str, set[str]]) -> set[str]:
    """Return the roots, and all names that they refer to directly or indirectly."""
    reachable_names = set(roots)
    pending_names = list(roots)
    while pending_names:
        new_names = references.get(pending_names.pop(), set()) - reachable_names
        reachable_names |= new_names
        pending_names.extend(new_names)
    return reachable_names


def _list_constants(statements: Iterable[ast.stmt]) -> list[str]:
    """Return the names that the assignments among these statements define."""
    names: list[str] = []
    for statement in statements:
        if isinstance(statement, ASSIGNMENTS):
            names.extend(list_defined_names(statement))
    return names
