"""Finds the names of a template that a student has replaced, and translates between the two.

A file is compared and restored under the template's names, and then gets its own names back. Only
names that the file does not use take their place meanwhile. So the student's code stays as it was,
even if it shares a name with a library, and only the restored code ends up renamed.
"""

from __future__ import annotations

import ast
import builtins
from collections import Counter
from collections.abc import Collection, Iterator
from difflib import SequenceMatcher
from typing import Literal, NamedTuple

from emulators.engine.inspection.class_source import FunctionNode

_FUNCTIONS_WITH_MEMBER_NAME = ("getattr", "setattr", "hasattr", "delattr")


class Identifier(NamedTuple):
    """A name with its kind, since a student may rename `self.value` and keep the local `value`."""

    kind: Literal["variable", "member", "keyword"]
    name: str


class _Occurrence(NamedTuple):
    """An identifier in a field of a node. The field holds either a name or a list of names."""

    identifier: Identifier
    node: ast.AST
    field: str
    is_definition: bool = False


def find_renamings(
    template: ast.Module, file: ast.Module, inherited: Collection[str]
) -> dict[Identifier, Identifier]:
    """Map each identifier that a file has in place of one that the template defines to that one.

    `inherited` names the members that other files define. Code there calls them by these names, so
    renaming a method from or to one of them does change what the program does.
    """
    old_occurrences = _list_occurrences(template)
    new_occurrences = _list_occurrences(file)
    old_words = [occurrence.identifier for occurrence in old_occurrences]
    new_words = [occurrence.identifier for occurrence in new_occurrences]
    old_definitions = {word for word, _, _, is_definition in old_occurrences if is_definition}
    new_definitions = {word for word, _, _, is_definition in new_occurrences if is_definition}

    fixed = {Identifier("member", name) for name in inherited}
    fixed |= {Identifier("variable", name) for name in dir(builtins)}
    # A new member may share its name with one of a library, but a variable would hide the other.
    old_variables = {word for word in old_words if word.kind == "variable"}
    lost = old_definitions.difference(fixed, new_words)
    added = new_definitions.difference(fixed, old_definitions, old_variables)

    matcher = SequenceMatcher(
        a=[word.kind if word in lost else word for word in old_words],
        b=[word.kind if word in added else word for word in new_words],
    )
    pairs: Counter[tuple[Identifier, Identifier]] = Counter()
    for old_start, new_start, size in matcher.get_matching_blocks():
        pairs.update((old_words[old_start + i], new_words[new_start + i]) for i in range(size))

    renamings: dict[Identifier, Identifier] = {}
    for (old, new), count in pairs.most_common():
        if old.kind == "variable" and count == 1 and old_words.count(old) > 1:
            continue  # It may be a new constant or function where another was deleted.
        if old != new and new not in renamings and old not in renamings.values():
            renamings[new] = old

    # A keyword argument follows its parameter, or its field in a dataclass.
    for new, old in list(renamings.items()):
        new_keyword = Identifier("keyword", new.name)
        old_keyword = Identifier("keyword", old.name)
        if old_keyword not in new_words and old_keyword not in renamings.values():
            renamings.setdefault(new_keyword, old_keyword)
    return renamings


def rename(tree: ast.Module, renamings: dict[Identifier, Identifier]) -> None:
    """Replace each identifier in a tree with its entry in `renamings`, if it has one."""
    for identifier, node, field, _ in _list_occurrences(tree):
        if identifier not in renamings:
            continue
        replacement = renamings[identifier].name
        value = getattr(node, field)
        if isinstance(value, list):
            value[value.index(identifier.name)] = replacement
        else:
            setattr(node, field, replacement)


def _list_occurrences(tree: ast.Module) -> list[_Occurrence]:
    """Return the identifiers in a tree, statement by statement."""
    occurrences: list[_Occurrence] = []
    # A stack, because a long expression is nested too deeply for recursion.
    pending: list[tuple[ast.AST, set[str]]] = [(tree, set())]
    while pending:
        node, members = pending.pop()
        occurrences += _find_occurrences_in(node, members)
        if isinstance(node, ast.ClassDef):
            members = _list_members(node)
        elif isinstance(node, (FunctionNode, ast.Lambda)):
            members = set()
        pending += [(child, members) for child in reversed(list(ast.iter_child_nodes(node)))]
    return occurrences


def _find_occurrences_in(node: ast.AST, members: set[str]) -> Iterator[_Occurrence]:
    """Yield the identifiers of one node. `members` are those of the class whose body it is in."""

    def identify(name: str) -> Identifier:
        return Identifier("member" if name in members else "variable", name)

    match node:
        case ast.Name(name, context):
            yield _Occurrence(identify(name), node, "id", isinstance(context, ast.Store))
        case ast.ClassDef(name) | ast.FunctionDef(name) | ast.AsyncFunctionDef(name):
            yield _Occurrence(identify(name), node, "name", is_definition=True)
        case ast.arg(name):
            yield _Occurrence(identify(name), node, "arg", is_definition=True)
        case ast.alias(name, alias):
            yield _Occurrence(identify(alias or name), node, "asname" if alias else "name")
        case ast.ExceptHandler(name=str(name)) | ast.MatchAs(name=str(name)):
            yield _Occurrence(identify(name), node, "name")
        case ast.Global(names) | ast.Nonlocal(names):
            for name in names:
                yield _Occurrence(Identifier("variable", name), node, "names")
        case ast.keyword(str(name)):
            yield _Occurrence(Identifier("keyword", name), node, "arg")
        case ast.Attribute(_, name, context):
            is_definition = isinstance(context, ast.Store)
            yield _Occurrence(Identifier("member", name), node, "attr", is_definition)
        case ast.MatchClass(kwd_attrs=names):
            for name in names:
                yield _Occurrence(Identifier("member", name), node, "kwd_attrs")
        case ast.Call(ast.Name(function), [_, ast.Constant(str(name)) as string, *_]):
            if function in _FUNCTIONS_WITH_MEMBER_NAME:
                yield _Occurrence(Identifier("member", name), string, "value")


def _list_members(definition: ast.ClassDef) -> set[str]:
    names = set()
    for statement in definition.body:
        match statement:
            case ast.ClassDef(name) | ast.FunctionDef(name) | ast.AsyncFunctionDef(name):
                names.add(name)
            case ast.Assign([ast.Name(name), *_]) | ast.AnnAssign(ast.Name(name)):
                names.add(name)
    return names
