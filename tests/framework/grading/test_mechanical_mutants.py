"""Mechanical mutants: what is changed, how a change is named, and whom it can affect."""

from benchmarks.mechanical_mutants import worth_points
from benchmarks.mutation import changes, dependents, sample
from emulators.grading.cases.case import Case

SOURCE = '''
LIMIT = 3
UNUSED = 4

class Node:
    """Größer als 1."""

    def step(self, size: int | None):
        self.medium.log(size + 1)
        return "ä" and (size < LIMIT or size)

    def __str__(self):
        return str(1 + 1)

class Network:
    node = Node

class Wrong(Node):
    size = UNUSED
'''


def test_each_mutant_changes_one_part_of_an_algorithm():
    lines = set(SOURCE.splitlines())
    changed = {
        change.name: [line.strip() for line in change.text.splitlines() if line not in lines]
        for change in changes(SOURCE)
        if change.owner in ("LIMIT", "Node")
    }
    assert changed == {
        "LIMIT:constant:1": ["LIMIT = 4"],
        "Node.step:no-statement:1": ["pass"],
        "Node.step:and-or:1": ["return 'ä' or (size < LIMIT or size)"],
        "Node.step:and-or:2": ['return "ä" and (size < LIMIT and size)'],
        "Node.step:no-operand:1": ["return size < LIMIT or size"],
        "Node.step:no-operand:2": ["return 'ä'"],
        "Node.step:no-operand:3": ['return "ä" and (size)'],
        "Node.step:no-operand:4": ['return "ä" and (size < LIMIT)'],
        "Node.step:boundary:1": ['return "ä" and (size <= LIMIT or size)'],
        "Node.step:comparison:1": ['return "ä" and (size > LIMIT or size)'],
    }


def test_new_code_only_pushes_mutants_out_of_the_end_of_a_sample():
    before = [change.name for change in sample(changes(SOURCE), 6, seed=1)]
    after = sample(changes(f"def first(x):\n    return x < 1\n{SOURCE}"), 6, seed=1)
    kept = [change.name for change in after if change.owner != "first"]
    assert kept == before[: max(2, len(kept))]


def test_only_algorithms_that_use_a_class_depend_on_it():
    found = dependents(SOURCE, ["Network", "Imported"])
    assert found["Node"] == {"Network"}
    assert found["LIMIT"] == {"Network", "Imported"}
    assert found["Wrong"] == found["UNUSED"] == set()


def test_a_case_without_points_counts_only_if_points_depend_on_it():
    rows = [("a", 0, ""), ("b", 0, "a"), ("c", 1, "b"), ("d", 0, ""), ("e", 0, "d")]
    cases = [Case(name, "", id, "Node", points, needs=tuple(needs)) for name, points, needs in rows]
    assert [case.name for case in worth_points(cases)] == ["a", "b", "c"]
