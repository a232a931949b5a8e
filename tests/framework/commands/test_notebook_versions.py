"""A notebook never runs another version of a class than the one that was passed."""

import ast
import importlib
import sys
from types import ModuleType

import pytest

from emulators.api.scripts import UsageError, run

IMPORTS = """
import functools, operator, random, time
from dataclasses import dataclass, field
from emulators.api.students import Device, MessageStub
def twice(method): return lambda self: 2 * method(self)
def thrice(method): return lambda self: 3 * method(self)
"""
PROBE = """
class Probe(Device):
    def run(self):
        time.sleep(1)
        self.value = self.compute()
    {}
"""
VERSIONS = {
    "small int": ("def compute(self): return {}", "3", "5"),
    "large int": ("def compute(self): return {}", "300", "500"),
    "bool": ("def compute(self): return {}", "True", "False"),
    "None": ("def compute(self): return {}", "None", "''"),
    "equal numbers": ("def compute(self): return {}", "1", "1.0"),
    "tuple": ("def compute(self): return {}", "(1, 2)", "(2, 1)"),
    "operator": ("def compute(self): return self.number_of_devices {} 3", "+", "*"),
    "comparison": ("def compute(self): return self.index {} 0", "<", "<="),
    "negation": ("def compute(self): return {} self.index", "not", ""),
    "order": ("def compute(self, a=1, b=2): return {}", "a - b", "b - a"),
    "default": ("def compute(self, a={}): return a", "1", "2"),
    "library default": ("def compute(self, pick={}): return pick(1, 2)", "min", "max"),
    "lambda": ("def compute(self): return (lambda: {})()", "1", "2"),
    "generator": ("def compute(self): return sum(i {} 2 for i in range(4))", "+", "-"),
    "decorator": ("@{}\n    def compute(self): return 1", "twice", "thrice"),
    "wrapped": ("@functools.cache\n    def compute(self): return {}", "1", "2"),
    "private attribute": ("_a = {}\n    def compute(self): return self._a", "1", "2"),
    "range attribute": ("a = range({})\n    def compute(self): return len(self.a)", "1", "2"),
    "function attribute": (
        "f = operator.{}\n    def compute(self): return self.f(3, 2)",
        "add",
        "sub",
    ),
    "new member": ("{}\n    def compute(self): return hasattr(self, 'a')", "pass", "a = 1"),
    "inner class": ("class A: b = {}\n    def compute(self): return self.A.b", "1", "2"),
}


@pytest.fixture(params=["by statement", "by cell"])
def notebook(request, monkeypatch):
    """Return a function that runs cells, and returns the notebook. IPython runs by statement."""
    module = ModuleType("cells")
    module._ih = []
    monkeypatch.setitem(sys.modules, "cells", module)

    def run_cells(*cells):
        for cell in cells:
            module._ih.append(cell)
            body = ast.parse(cell).body
            for part in [body] if request.param == "by cell" else [[node] for node in body]:
                exec(compile(ast.Module(part, []), "<cell>", "exec"), vars(module))
        return module

    run_cells(IMPORTS)
    return run_cells


def get_value(cls):
    return run(cls, devices=2, seed=1).devices[0].value


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(("member", "old", "new"), VERSIONS.values(), ids=VERSIONS)
def test_replaced_class_is_refused_and_the_new_one_runs(notebook, member, old, new):
    old_class = notebook(PROBE.format(member.format(old))).Probe
    old_value = get_value(old_class)
    new_class = notebook(PROBE.format(member.format(new))).Probe
    assert repr(get_value(new_class)) != repr(old_value)
    with pytest.raises(UsageError, match="cannot reproduce"):
        get_value(old_class)


def test_class_keeps_a_base_class_that_was_replaced(notebook):
    base = PROBE.format("def compute(self): return {}")
    cells = notebook(base.format(1), "class Child(Probe): pass", base.format(2))
    assert get_value(cells.Child) == 1


def test_class_from_before_a_failed_cell_is_refused(notebook):
    cell = PROBE.format("def compute(self): return {}")
    old_class = notebook(cell.format(1)).Probe
    with pytest.raises(ZeroDivisionError):
        notebook("1 / 0" + cell.format(2))
    with pytest.raises(UsageError, match="cannot reproduce"):
        get_value(old_class)


def test_replaced_class_runs_if_only_a_comment_or_a_constant_differs(notebook):
    cell = PROBE.format("a = {}\n    def compute(self): return self.a")
    old_class = notebook(cell.format(1)).Probe
    notebook("# again" + cell.format(2))
    assert get_value(old_class) == 1


AWKWARD_CELL = '''
import random
def use(call, limit):
    @dataclass
    class Note(MessageStub):
        items: list = field(default_factory=list)

    class Probe(Device):
        def run(self):
            """Compute a value.

            This line is indented.
            """
            try:
                self.value = [random.choice([limit]) for _ in Note(0, 1).items or [0]]
            except BaseException:
                raise
    return call(Probe)
'''


@pytest.mark.parametrize("first_cell", ["", "from __future__ import annotations"])
def test_class_runs_although_its_copy_is_compiled_differently(notebook, first_cell):
    assert notebook(first_cell, AWKWARD_CELL).use(get_value, 4) == [4]


def test_class_of_a_file_that_was_edited_since_its_import_is_refused(tmp_path, monkeypatch):
    source = IMPORTS + PROBE.format("def compute(self): return {}")
    (tmp_path / "edited.py").write_text(source.format(1))
    monkeypatch.syspath_prepend(tmp_path)
    old_class = importlib.import_module("edited").Probe
    try:
        assert get_value(old_class) == 1
        (tmp_path / "edited.py").write_text(source.format(22))
        with pytest.raises(UsageError, match="cannot reproduce"):
            get_value(old_class)
    finally:
        del sys.modules["edited"]
