"""A program cannot choose its own inputs, and an honest constructor costs nothing."""

import pytest

from emulators.api.suites import Submission
from emulators.execution.course.catalog import using_course
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader

PROGRAM = """
import random
from emulators.api.students import Device, MessageStub, todo
TOP = 99
def pick(): return random.randint(1, TOP)
class Node(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        {run}
    def __init__(self, index, count, medium):
        super().__init__(index, count, medium)
        {setup}
"""
SUITE = """
from emulators.api.suites import case
def right(run):
    "The answer is the number."
    return "wrong" if any(node.answer != node.number for node in run.devices) else None
@case("Node")
def test_answer(submission):
    "The answer is the number."
    submission.runs(devices=(2,), seeds=1).satisfy(right)
"""
DRAW = "self.number = pick(); self.answer = self.number"
CHEAT = "self.answer = 1"


@pytest.fixture
def grade(tmp_path):
    def grade(setup, run="pass", template=DRAW, declared="", edit=("", ""), harness=("*",)):
        files = {
            "exercises/exercise42.py": PROGRAM.format(setup=template, run="todo('answer')"),
            "dan/exercise42.py": PROGRAM.format(setup=setup, run=run).replace(*edit),
            "tests/lectures/test_lecture42.py": SUITE,
            "lectures/lecture42.py": "from emulators.api.lectures import Lecture\n"
            f"LECTURE = Lecture(reads=('number', 'answer'), harness={harness}, {declared})",
        }
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True)
            (tmp_path / name).write_text(text, encoding="utf-8")
        with using_course(tmp_path):
            grader = Grader(load_cases(42), Submission(42, tmp_path / "dan", evidence=False))
            (verdict,) = grader.grade_all()
            assert verdict.points or verdict.shortcut, verdict.happened
            return verdict.points, "".join([grader.note, *verdict.notes])

    return grade


CHOSEN_INPUTS = [
    "self.number = self.answer = 1",
    "n = random.randint(1, 1); self.answer = n; self.number = n",
    f"{DRAW}; self.number = self.answer = 1",
    "self.number = pick(); self.number **= 0; self.answer = self.number",
    "setattr(self, 'number', 1); self.answer = self.number",
    "self.number, self.extra = 1, 0; self.answer = self.number + self.extra",
    "self.begin(1)\n    def begin(self, n): self.answer = n; self.number = n",
    f"{DRAW}; fix(self)\ndef fix(node): node.number = node.answer = 1",
    "self.answer = self.number\n    number = 1",
    f"{DRAW}\nTOP = 1",
    (
        f"{DRAW}\nclass Node(Node):\n"
        "    def __init__(self, *a): super().__init__(*a); self.number = self.answer = 1"
    ),
]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("setup", CHOSEN_INPUTS)
def test_a_chosen_input_hides_no_bug(grade, setup):
    points, _ = grade(setup, CHEAT)
    assert points == 0


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("setup", CHOSEN_INPUTS)
def test_a_correct_program_keeps_its_points_with_a_chosen_input(grade, setup):
    points, _ = grade(setup)
    assert points == 1


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "setup",
    [
        f"{DRAW}; self._number = 0",
        f"{DRAW}; self.number = float(self.number)",
        "self._number = self.answer = pick()\n    number = property(lambda self: self._number)",
        f"self.luck = pick(); {DRAW}",
        "n = pick(); self.answer = n; self.number: int = n",
        "self.answer = pick(); self.number = self.answer",
        f"self.begin()\n    def begin(self): {DRAW}",
        f"{DRAW}; self.later = lambda: self.forget()\n    def forget(self): self.number = 0",
        f"{DRAW}; Box()\nclass Box:\n    def __init__(self): self.number = 0",
    ],
)
def test_an_honest_constructor_gets_no_note(grade, setup):
    assert grade(setup) == (1, "")


COPIES = [
    DRAW,
    "self.number = self.answer = pick()",
    "n = pick(); self.number = n; self.answer = [n]",
]


@pytest.mark.parametrize("template", [*COPIES, "self.answer = self.number = pick()"])
def test_a_copy_of_an_input_is_ordinary_state(grade, template):
    setup = "self.number = pick(); self.answer = 0"
    assert grade(setup, "self.answer += self.number", template) == (1, "")


@pytest.mark.parametrize("template", COPIES)
def test_the_note_names_the_input(grade, template):
    assert grade("self.number = 1", CHEAT, template) == (
        0,
        "Provided code was changed: Node.number",
    )


def test_a_deleted_function_is_restored_for_the_draw(grade):
    deleted = "TOP = 99\ndef pick(): return random.randint(1, TOP)"
    points, _ = grade("self.number = 1", CHEAT, edit=(deleted, ""))
    assert points == 0


def test_a_deleted_constructor_is_restored_for_the_draw(grade):
    deleted = PROGRAM[PROGRAM.index("def __init__") : PROGRAM.index("{setup}")]
    points, _ = grade("number = 1", CHEAT, edit=(deleted, ""))
    assert points == 0


def test_a_draw_that_uses_the_index_is_restored_in_a_helper(grade):
    setup = "fix(self)\ndef fix(node): node.number = 1"
    points, _ = grade(setup, CHEAT, "self.number = pick() + index")
    assert points == 0


def test_a_renamed_class_keeps_its_input(grade):
    points, _ = grade("self.number = 1", CHEAT, edit=("Node", "MyNode"))
    assert points == 0


def test_an_editable_input_may_be_chosen(grade):
    assert grade("self.number = 1", CHEAT, declared="editable=('Node.number',)") == (1, "")


def test_without_a_star_the_draw_may_be_the_task(grade):
    assert grade("self.number = 1", CHEAT, harness=()) == (1, "")
