"""The names that a statement reads and binds, and the slice that follows from them."""

import ast

import pytest

from emulators.engine.inspection.name_usage import find_bound_names, find_read_names
from emulators.engine.inspection.slicing import Slice, build_writer_lookup


@pytest.mark.parametrize(
    ("source", "bound", "read"),
    [
        ("a += b", "a", "a b"),
        ("a = [b for b in c]", "a", "c"),
        ("import a.b, c as d", "a d", ""),
        ("for a in b: c = a", "a c", "b"),
        ("def f(a=b):\n c = a\n return c + d", "f", "b d"),
        ("def f():\n global a\n a += 1", "f", "a"),
        ("class A(B):\n c = 1\n d = c", "A", "B"),
        ("class A:\n c = c", "A", "c"),
        ("class A:\n c = 1\n def f(self): return c", "A", "c"),
    ],
)
def test_names_follow_the_scopes_of_python(source, bound, read):
    [statement] = ast.parse(source).body
    assert find_bound_names(statement) == set(bound.split())
    assert find_read_names(statement) == set(read.split())


def test_a_slice_has_every_writer_of_what_it_reads_and_nothing_else():
    statements = ast.parse("a = 1\nb = 2\na += c\ndef f(b): return a + b + f(b)").body
    writers = build_writer_lookup({node: find_bound_names(node) for node in statements})
    dependencies = Slice(writers)
    dependencies.add_names(["f"])
    assert sorted(node.lineno for node in dependencies.statements) == [1, 3, 4]
    assert dependencies.names == {"a", "c", "f"}
