"""Gives a file the template's names back, so that the template's harness fits it again.

A name of the student's is replaced everywhere, and only with one that the file does not use. So a
wrong pairing does not change what the program does, and cannot excuse a change to the harness.
"""

from __future__ import annotations

import ast
import re
from collections import Counter
from difflib import SequenceMatcher

from emulators.inspection.syntax_trees import find_nodes


def find_renamings(template: ast.Module, file: ast.Module) -> dict[str, str]:
    """Map each name that a file has in place of one that the template defines to that name."""
    old_words = re.findall(r"\w+", ast.unparse(template))
    new_words = re.findall(r"\w+", ast.unparse(file))
    lost_names = _list_defined_names(template).difference(new_words)
    added_names = _list_defined_names(file).difference(old_words)
    matcher = SequenceMatcher(
        a=[None if word in lost_names else word for word in old_words],
        b=[None if word in added_names else word for word in new_words],
    )
    pairs: Counter[tuple[str, str]] = Counter()
    for old_start, new_start, size in matcher.get_matching_blocks():
        pairs.update((old_words[old_start + i], new_words[new_start + i]) for i in range(size))

    renamings: dict[str, str] = {}
    for (old, new), _ in pairs.most_common():
        if old != new and new not in renamings and old not in renamings.values():
            renamings[new] = old
    return renamings


def rename(source: bytes, renamings: dict[str, str]) -> bytes:
    """Return a source with each word replaced by its entry in `renamings`, also within strings."""
    words = {new.encode(): old.encode() for new, old in renamings.items()}
    return re.sub(rb"[\w\x80-\xff]+", lambda match: words.get(match[0], match[0]), source)


def _list_defined_names(tree: ast.Module) -> set[str]:
    names = {node.name for node in find_nodes(ast.ClassDef, tree)}
    names |= {node.name for node in find_nodes(ast.FunctionDef, tree)}
    names |= {node.arg for node in find_nodes(ast.arg, tree)}
    names |= {node.id for node in find_nodes(ast.Name, tree) if isinstance(node.ctx, ast.Store)}
    attributes = find_nodes(ast.Attribute, tree)
    return names | {node.attr for node in attributes if isinstance(node.ctx, ast.Store)}
