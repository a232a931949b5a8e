"""Suspended in the middle of everything that Python has: nothing is merged that differs."""

from itertools import product
from textwrap import indent

import pytest

from emulators.engine.inspection import value_stack as stack
from tests.framework.device_runs import loaded
from tests.framework.search.explore.exhaustive_runs import NONE, searched, seen_in_runs

SUSPENDED = """
import contextlib
from functools import partial

from emulators.Device import Device
from tests.framework.device_runs import Note

class Suspended(Device):
    def run(self):
        self.got = []
        if self.index:
            self.medium.send(Note(1, 0, "a"))
            self.medium.send(Note(1, 0, "b"))
        else:
            self.way()
        self.got.append("end")

    def look(self):
        note = self.medium.receive()
        return None if note is None else note.text

def numbered(self, most):
    before = None
    for number in range(most):
        yield number, before
        before = self.look()

class Program(Suspended):
    def way(self):
"""
"""Device 1 sends two notes; device 0 looks for them in one of many ways."""
WAYS = """
for loop
    for number in range(3): self.got.append((number, self.look()))

with statement
    @contextlib.contextmanager
    def noted():
        self.got.append("in")
        yield
        self.got.append("out")
    with noted(): self.got.append(self.look())
    self.got.append(self.look())

try and finally
    try:
        if self.look(): raise ValueError("found")
        self.got.append("nothing")
    except ValueError as error: self.got.append((str(error), self.look()))
    finally: self.got.append(self.look())

generator expression
    self.got.append(any(self.look() == "b" for _ in range(3)))

generator
    def looks():
        before = None
        for _ in range(3):
            before, now = self.look(), before
            yield now, before
    self.got += looks()

list that gets longer
    todo = [2]
    for more in todo:
        if self.look() == "a" and more: todo += [more - 1]
    self.got.append(len(todo))

loop over a generator
    for number, before in numbered(self, 3):
        self.got.append((number, before, self.look() if number == 1 else None))

generator that hands on
    def all_of_them():
        yield "first"
        yield from numbered(self, 2)
        yield self.look()
    for found in all_of_them(): self.got.append(found)

generators that wait
    late, early = numbered(self, 1), numbered(self, 2)
    next(early)
    self.got.append(self.look())
    for generator in (early, late):
        for found in generator: self.got.append(found)

generator in another iterator
    for place, found in enumerate(numbered(self, 2)): self.got.append((place, found))

recursion
    def down(depth):
        found = self.look()
        if depth: down(depth - 1)
        self.got.append((depth, found))
    down(2)

closure
    last = None
    def remember():
        nonlocal last
        before, last = last, self.look()
        return before
    for _ in range(3): self.got.append(remember())

tuple in the making
    self.got.append((self.look(), self.look(), self.look()))

partial call
    look = partial(Suspended.look, self)
    self.got.append((look(), look()))

iterators of the library
    for number, letter in enumerate("xyz"):
        if self.look(): self.got.append((number, letter))

dictionary being iterated
    for name in {"x": 1, "y": 2}: self.got.append((name, self.look()))

own iterator
    device = self
    class Looks:
        def __init__(self): self.left = 3
        def __iter__(self): return self
        def __next__(self):
            self.left -= 1
            if not self.left: raise StopIteration
            return device.look()
    device.got += Looks()
    for found in Looks(): device.got.append(found)

comparison
    device = self
    class Looking:
        def __eq__(self, other): return device.look() == other
    device.got.append([Looking(), Looking()] == ["a", "b"])

shared list
    one = []
    other = one if self.look() else []
    self.look()
    one.append("x")
    self.got.append(len(other))

order of a dictionary
    found = {}
    for _ in range(2): found[self.look()] = 1
    self.look()
    self.got += found
"""
"""Everything that a device may be in the middle of when it looks for a note."""


LOOKED_INTO = ("loop over a generator", "generator that hands on", "generators that wait")
BY_NAME = {way.partition("\n")[0]: way.partition("\n")[2] for way in WAYS.strip().split("\n\n")}


@pytest.mark.slow
@pytest.mark.parametrize("name", BY_NAME)
def test_a_suspended_device_comes_out_as_in_every_single_run(name, monkeypatch, tmp_path):
    source = SUSPENDED + indent(BY_NAME[name], "    ")
    kind = loaded(tmp_path, "demo", demo=source).Program
    expected = seen_in_runs(kind, 2, NONE, None, fifo=False, most=30_000)
    for version, reduced in product((stack.python_version(), (3, 99)), (True, False)):
        monkeypatch.setattr(stack, "python_version", lambda version=version: version)
        found, answer = searched(tmp_path, source, 2, reduced=reduced)
        assert found == expected, (version, reduced)
        if name in LOOKED_INTO and reduced and version != (3, 99):
            assert answer.because == []


def test_the_stack_can_be_read_in_this_python():
    assert stack.is_stack_readable()
