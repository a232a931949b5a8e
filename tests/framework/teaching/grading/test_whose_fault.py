"""Whatever a submission does to what a suite reads, the suite is never blamed for it."""

import ast
import re

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from tests.exercise_runs import SOLUTIONS
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import command
from tests.framework.teaching.grading.suites import Outcome, judging, told
from tests.framework.teaching.handout.courses import hand_out, typed_in

OURS = (Outcome.SUITE_ERROR, Outcome.FRAMEWORK_ERROR)
VALUES = ("None", "'text'", "[[None]]", "object()")
DAMAGED_FIELD = """
import copy as _copy
from emulators.Device import Device as _Device

def _damage(kind):
    run = kind.run
    def damaged_run(self):
        send = self.medium.send
        def damaged_send(message):
            message = _copy.copy(message)
            if {name!r} in vars(message):
                vars(message)[{name!r}] = {value}
            send(message)
        self.medium.send = damaged_send
        run(self)
    kind.run = damaged_run

for _kind in list(globals().values()):
    if isinstance(_kind, type) and issubclass(_kind, _Device) and _kind.__module__ == __name__:
        _damage(_kind)
"""
WITHOUT_BASE_CONSTRUCTOR = """
class GossipMessage(MessageStub):
    def __init__(self, sender, destination, secrets):
        self.secrets = secrets
"""


def verdicts_on(lecture, text, folder):
    (folder / BUILTIN_COURSE.solution_path(lecture).name).write_text(text, encoding="utf-8")
    return list(judging(lecture, folder, seeds=1, in_turns=True, evidence=False).grade_all())


def with_field(lecture, name, value):
    """Return a solution whose devices put a value into a field of each message that has it."""
    return pasted(BUILTIN_COURSE[lecture].file) + DAMAGED_FIELD.format(name=name, value=value)


def with_attributes(lecture, value):
    """Return a solution that works with other names, and has a value in those that are read."""
    text = pasted(BUILTIN_COURSE[lecture].file)
    names = {name for name in re.findall(r"self\.(\w+) *[:=]", text) if is_read(name, lecture)}
    tree = ast.parse(text)
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and node.attr in names:
            node.attr += "_of_my_own"
        elif isinstance(node, ast.AnnAssign) and getattr(node.target, "id", None) in names:
            node.target.id += "_of_my_own"  # a field of a dataclass
    classes = (node for node in tree.body if isinstance(node, ast.ClassDef))
    for kind in classes:
        own = re.findall(r"self\.(\w+)_of_my_own", ast.unparse(kind))
        kind.body += ast.parse("\n".join(f"{name} = {value}" for name in sorted({*own}))).body
    return ast.unparse(tree)


def is_read(name, lecture):
    return name.lstrip("_") in BUILTIN_COURSE[lecture].reads


@pytest.mark.slow
def test_a_message_without_its_base_constructor_fails_there(tmp_path):
    first = verdicts_on(1, pasted("exercise1") + WITHOUT_BASE_CONSTRUCTOR, tmp_path)[0]
    assert first.outcome is Outcome.FAILED
    assert "super().__init__" in f"{first.happened} {first.hint}"


@pytest.mark.slow
def test_a_field_that_the_grader_cannot_read_is_the_submissions_matter(tmp_path):
    verdicts = verdicts_on(8, with_field(8, "chunkhandle", "[]"), tmp_path)
    assert {verdict.outcome for verdict in verdicts}.isdisjoint(OURS), told(verdicts)
    assert "your program has a value that the grader cannot read" in told(verdicts)


@pytest.mark.very_slow
@pytest.mark.parametrize("lecture", list_lectures_with_suites())
def test_no_value_of_the_attributes_that_are_read_is_blamed_on_the_suite(lecture, tmp_path):
    value = VALUES[lecture % len(VALUES)]
    verdicts = verdicts_on(lecture, with_attributes(lecture, value), tmp_path)
    assert {verdict.outcome for verdict in verdicts}.isdisjoint(OURS), told(verdicts)


@pytest.mark.very_slow
def test_so_it_is_in_a_class_and_in_a_handout_without_solutions(tmp_path):
    without_bonus = pasted("exercise8").partition("@dataclass\nclass MetadataMessage")[0]
    text = without_bonus + DAMAGED_FIELD.format(name="chunkhandle", value="[]")
    folder = tmp_path / "class" / "ada"
    folder.mkdir(parents=True)
    (folder / "exercise8.py").write_text(text, encoding="utf-8")
    grade = ("grade", "--lecture", 8, "--seeds", 1)
    many = ("--submissions", folder.parent, "--gradebook", tmp_path / "grades.csv")
    assert command(*grade, *many, "--results", tmp_path / "results").status == 0  # she has a grade
    hand_out(tmp_path / "handout", "--lectures", 8)
    said = typed_in(
        tmp_path / "handout", "exercise_runner.py", *grade, "--exercises", folder, status=1
    )
    assert ("cannot read" in said, "suite error" in said) == (True, False)


@pytest.mark.slow
def test_a_written_task_that_does_nothing_is_not_called_unwritten(tmp_path):
    text = (SOLUTIONS / "exercise2.py").read_text("utf-8")
    text += "\nRipCommunication.merge_tables = lambda self, source, table: None\n"
    outcomes = {verdict.outcome for verdict in verdicts_on(2, text, tmp_path)}
    assert Outcome.FAILED in outcomes
    assert Outcome.NOT_YET_IMPLEMENTED not in outcomes
