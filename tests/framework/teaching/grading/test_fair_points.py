"""Each task is necessary for its points, and a bug in one edge case costs one case of a task.

``task_code/lectureN.toml`` has a table for each task, which says how to take the task's code out
of the reference solution:

- ``delete``: classes, functions and ``Class.method``. Each goes back to the template's version
  without its calls of `todo`, or is removed if the template has none.
- ``old`` and ``new``: lists of texts to replace, for a task that is part of a method.
- ``append``: code for the end of the file, such as a class that only inherits an earlier solution.
"""

import ast
from collections import Counter
from pathlib import Path

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.support.base.input_limits import read_toml
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from tests.framework.teaching.grading.suites import judging, task_of, told

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("by_name_only")]

TASK_CODE = {
    int(path.stem.removeprefix("lecture")): read_toml(path, "list of tasks")
    for path in sorted(Path(__file__).with_name("task_code").glob("*.toml"))
}
EDGE_CASE_MUTANTS = [mutant for mutant in load_mutants() if mutant.name.startswith("edge_")]


class TodoRemover(ast.NodeTransformer):
    def visit_Expr(self, node):
        is_todo = isinstance(node.value, ast.Call) and ast.unparse(node.value.func) == "todo"
        return ast.Pass() if is_todo else node


def find_definition(tree, dotted_name):
    """Return the node that has this name and the node that contains it, or two times None."""
    parent, node = None, tree
    for name in dotted_name.split("."):
        children = {getattr(child, "name", None): child for child in node.body}
        if name not in children:
            return None, None
        parent, node = node, children[name]
    return node, parent


def write_solution_without(task, lecture, folder):
    """Write the reference solution without the code of a task, as a submission."""
    code = TASK_CODE[lecture][task]
    path = BUILTIN_COURSE.solution_path(lecture)
    text = path.read_text("utf-8")
    for old, new in zip(code.get("old", ()), code.get("new", ()), strict=True):
        assert text.count(old) == 1, old
        text = text.replace(old, new)

    solution = ast.parse(text)
    template = ast.parse(BUILTIN_COURSE.template_path(lecture).read_text("utf-8"))
    for name in code.get("delete", ()):
        definition, parent = find_definition(solution, name)
        assert definition, f"the solution has no {name}"
        provided, _ = find_definition(template, name)
        replacement = TodoRemover().visit(provided) if provided else ast.Pass()
        parent.body[parent.body.index(definition)] = replacement
    template_names = f"from exercises.{path.stem} import *"  # for the code that came from there
    text = "\n".join([template_names, ast.unparse(solution), code.get("append", "")])
    (folder / path.name).write_text(text, encoding="utf-8")


@pytest.mark.parametrize("lecture", list_lectures_with_suites())
def test_task_code_lists_every_task(lecture):
    tasks = {task_of(case) for case in load_cases(lecture) if case.points}
    assert set(TASK_CODE[lecture]) == tasks


@pytest.mark.parametrize(
    ("lecture", "task"), [(lecture, task) for lecture in TASK_CODE for task in TASK_CODE[lecture]]
)
def test_task_without_its_code_loses_most_points(lecture, task, tmp_path):
    write_solution_without(task, lecture, tmp_path)
    grader = judging(lecture, tmp_path, evidence=False, until_failure=True)
    cases = [case for case in grader.cases.values() if task_of(case) == task]
    verdicts = [grader.grade(case) for case in cases]
    for verdict in verdicts:  # A deletion that breaks the file would prove nothing.
        assert not any(error in verdict.happened for error in ("NameError", "ImportError"))
    earned = sum(verdict.points for verdict in verdicts)
    assert earned < sum(case.points for case in cases) / 2, told(verdicts)


@pytest.mark.very_slow
@pytest.mark.parametrize("mutant", EDGE_CASE_MUTANTS, ids=str)
def test_edge_case_costs_one_case_of_a_task(mutant, tmp_path):
    grader = judging(mutant.lecture, mutant.write(tmp_path), evidence=False, until_failure=True)
    algorithms = {grader.cases[name].algorithm for name in mutant.caught_by}
    cases = [case for case in grader.cases.values() if case.algorithm in algorithms]
    lost = [verdict for verdict in map(grader.grade, cases) if verdict.points < verdict.case.points]
    assert {verdict.case.name for verdict in lost} == set(mutant.caught_by), told(lost)
    assert all(map(mutant.is_caught, lost)), told(lost)
    assert max(Counter((v.case.algorithm, task_of(v.case)) for v in lost).values()) == 1
