"""Naming a class that another lecture provides is no solution, but building on one is."""

import csv

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE, using_course
from emulators.execution.course.templates.borrowed import find_borrowed_class
from emulators.teaching.grading.cases.suites import load_cases
from tests.framework.command_line import ROOT, command

IMPORT = "from exercises.exercise4 import Bully as Given\n"
SUBCLASS = f"{IMPORT}class Bully(Given):\n    "
TEMPLATE_4 = BUILTIN_COURSE.template_path(4).read_text("utf-8")
TEMPLATE_7 = BUILTIN_COURSE.template_path(7).read_text("utf-8")
ELECTION = (ROOT / "lectures/lecture04_mutual_exclusion/leader_election.py").read_text("utf-8")
BORROWED = {
    "pasted": ELECTION,
    "pasted with another constant": f"{ELECTION}\nANSWER_ROUNDS = 26",
    "pasted after the template": TEMPLATE_7 + ELECTION,
    "import": "from exercises.exercise4 import Bully",
    "after the template": f"{TEMPLATE_7}from exercises.exercise4 import Bully",
    "star": "from exercises.exercise4 import *",
    "module": "from lectures.lecture04_mutual_exclusion.leader_election import Bully",
    "another name": "from exercises.exercise4 import TokenRing as Bully",
    "alias": "from exercises import exercise4\nBully = exercise4.Bully",
    "typed alias": f"{IMPORT}Bully: type = Given",
    "pass": f"{SUBCLASS}pass",
    "ellipsis": f"{SUBCLASS}...",
    "display": f"{SUBCLASS}def print_result(self): print(self.index)",
    "call of the base": f"{SUBCLASS}def __init__(self, *values): super().__init__(*values)",
    "call by the base's name": f"{SUBCLASS}def run(self): Given.run(self)",
    "long form of super": f"{SUBCLASS}def run(self): return super(Bully, self).run()",
    "keywords": f"{SUBCLASS}def __init__(self, i, medium): super().__init__(i, medium=medium)",
    "two subclasses": f"{IMPORT}class Between(Given): pass\nclass Bully(Between): pass",
}
OWN_WORK = {
    "pasted and changed": ELECTION.replace("Bully(Device):", "Bully(Device):\n    x = 3"),
    "method": f"{SUBCLASS}def run(self): self.start_election()",
    "other arguments": f"{SUBCLASS}def __init__(self, i, n, m): super().__init__(i, n - 1, m)",
    "call of another class": f"{SUBCLASS}def run(self): Mine.run(self)",
    "attribute": f"{SUBCLASS}patience = 3",
    "mixin": f"{IMPORT}class Retry:\n    tries = 3\nclass Bully(Retry, Given): pass",
    "later mixin": f"{IMPORT}from mine.parts import Retry\nclass Bully(Given, Retry): pass",
    "patch": f"{IMPORT}Bully = Given\ndef run(self): self.x = 1\nBully.run = run",
    "unused import": f"from exercises.exercise4 import *\n{TEMPLATE_7}",
}


def is_borrowed(folder, text, lecture=7, name="Bully"):
    folder.mkdir(exist_ok=True)
    file = folder / f"exercise{lecture}.py"
    file.write_text(text, "utf-8")
    return find_borrowed_class(lecture, file, name, name) is not None


@pytest.mark.parametrize("text", BORROWED.values(), ids=BORROWED)
def test_class_of_another_lecture_is_borrowed(tmp_path, text):
    assert is_borrowed(tmp_path, text)


@pytest.mark.parametrize("text", OWN_WORK.values(), ids=OWN_WORK)
def test_work_on_a_provided_base_is_not_borrowed(tmp_path, text):
    assert not is_borrowed(tmp_path, text)


def test_helper_module_hides_no_borrowed_class(tmp_path):
    (tmp_path / "helper.py").write_text(BORROWED["import"], "utf-8")
    assert is_borrowed(tmp_path, "from helper import Bully")


@pytest.mark.parametrize(
    ("addition", "expected"),
    [
        ("", True),
        ("class TokenRing(Device): pass", True),
        ("class Requester(Requester):\n    def run(self): self.x = 1", False),
    ],
)
def test_earlier_exercise_is_borrowed_unless_the_class_uses_work(tmp_path, addition, expected):
    (tmp_path / "exercise4.py").write_text(TEMPLATE_4 + addition, "utf-8")
    assert is_borrowed(tmp_path, "from exercises.exercise4 import Centralised as Bully") is expected


def test_own_solution_of_an_earlier_exercise_is_not_borrowed(tmp_path):
    (tmp_path / "exercise1.py").write_bytes(BUILTIN_COURSE.solution_path(1).read_bytes())
    assert not is_borrowed(tmp_path, "from exercises.exercise1 import Gossip as Bully")


@pytest.mark.parametrize(
    ("template", "expected"),
    [("class Ring: pass", True), ("from exercises.exercise42 import Ring", False)],
)
def test_own_lecture_may_take_a_class_from_another(tmp_path, template, expected):
    (tmp_path / "exercises").mkdir()
    (tmp_path / "exercises/exercise42.py").write_text("class Ring:\n    size = 3", "utf-8")
    (tmp_path / "exercises/exercise43.py").write_text(template, "utf-8")
    with using_course(tmp_path):
        text = "from exercises.exercise42 import Ring"
        assert is_borrowed(tmp_path / "dan", text, 43, "Ring") is expected


@pytest.mark.parametrize(("helper", "expected"), [("pass", True), ("device.x = 1", False)])
def test_pasted_class_with_own_helper_is_not_borrowed(tmp_path, helper, expected):
    text = "def elect(device): {}\nclass Ring:\n    def run(self): elect(self)"
    (tmp_path / "exercises").mkdir()
    (tmp_path / "exercises/exercise42.py").write_text(text.format("pass"), "utf-8")
    (tmp_path / "exercises/exercise43.py").write_text("class Ring: pass", "utf-8")
    with using_course(tmp_path):
        assert is_borrowed(tmp_path / "dan", text.format(helper), 43, "Ring") is expected


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("lecture", range(1, 22))
def test_solution_and_template_borrow_nothing(lecture):
    for file in (BUILTIN_COURSE.solution_path(lecture), BUILTIN_COURSE.template_path(lecture)):
        for name in {case.algorithm for case in load_cases(lecture)}:
            assert find_borrowed_class(lecture, file, name, name) is None


@pytest.mark.very_slow
def test_class_gets_no_bonus_for_an_import(tmp_path):
    (tmp_path / "class/dan").mkdir(parents=True)
    (tmp_path / "class/dan/exercise7.py").write_text(BORROWED["import"], "utf-8")
    gradebook = tmp_path / "grades.csv"
    command("grade", "--lecture", 7, "--submissions", tmp_path / "class", "--gradebook", gradebook)
    (row,) = csv.DictReader(gradebook.read_text("utf-8-sig").splitlines())
    assert (row["total"], row["not yet implemented"]) == ("0", "5")
