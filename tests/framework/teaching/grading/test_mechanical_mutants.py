"""Mechanical mutants: what is mutated, how a mutation is named, and which algorithms it affects."""

from benchmarks.support.mutant_grading import select_cases_worth_points
from benchmarks.support.mutation import (
    find_dependent_algorithms,
    generate_mutations,
    sample_mutations,
)
from emulators.teaching.grading.cases.case import Case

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


def list_new_lines(mutation):
    old_lines = SOURCE.splitlines()
    return [line.strip() for line in mutation.apply().splitlines() if line not in old_lines]


def test_each_mutant_changes_one_part_of_an_algorithm():
    new_lines = {
        mutation.name: list_new_lines(mutation)
        for mutation in generate_mutations(SOURCE)
        if mutation.owner in ("LIMIT", "Node")
    }
    assert new_lines == {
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
    longer_source = f"def first(x):\n    return x < 1\n{SOURCE}"
    old_sample = sample_mutations(generate_mutations(SOURCE), 6, seed=1)
    new_sample = sample_mutations(generate_mutations(longer_source), 6, seed=1)
    old_names = [mutation.name for mutation in old_sample]
    remaining_names = [mutation.name for mutation in new_sample if mutation.owner != "first"]
    assert len(remaining_names) >= 2
    assert remaining_names == old_names[: len(remaining_names)]


def test_only_algorithms_that_use_a_class_depend_on_it():
    dependents = find_dependent_algorithms(SOURCE, ["Network", "Imported"])
    assert dependents["Node"] == {"Network"}
    assert dependents["LIMIT"] == {"Network", "Imported"}
    assert dependents["Wrong"] == dependents["UNUSED"] == set()


def test_a_case_without_points_counts_only_if_points_depend_on_it():
    rows = [("a", 0, ""), ("b", 0, "a"), ("c", 1, "b"), ("d", 0, ""), ("e", 0, "d")]
    cases = [Case(name, "", id, "Node", points, needs=tuple(needs)) for name, points, needs in rows]
    assert [case.name for case in select_cases_worth_points(cases)] == ["a", "b", "c"]
