"""What happens in a given function is told at the student's own line that has called it."""

import re
import shutil

import pytest

from tests import untouched
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import ROOT, command, process

TEMPLATE = '''
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Note(MessageStub):
    def __init__(self, text):
        super().__init__(0, 0)

def send_to_all(device, message):
    """Given."""
    message.source = device.index
    for message.destination in device.medium.ids:
        device.medium.send(message)

class Teller(Device):
    def run(self):
        send_to_all(self, Note("given"))
'''
WRONG = TEMPLATE.replace("Given.", "Read.") + "        send_to_all(self, 5)\n"
OWN = "line 18, in run\n      send_to_all(self, 5)\n  in provided code, at "


def run(course, source, *options, in_place=False):
    """Run a student's version of a course's template."""
    folder = course / ("exercises" if in_place else "mine")
    for name, text in ((course / "exercises", TEMPLATE), (folder, source)):
        name.mkdir(exist_ok=True)
        (name / "exercise42.py").write_text(text, encoding="utf-8")
    given = ("--course", course, "--exercises", folder, "--lecture", 42, "--algorithm", "Teller")
    return command(*given, "--seed", 1, *options)


def test_a_failure_leads_with_the_students_line_and_names_the_given_one(tmp_path):
    report = run(tmp_path, WRONG).err
    assert OWN in report
    assert "line 11, in send_to_all" in report
    assert "try: send a message: Note(value)" in report


def test_a_function_that_the_student_has_changed_is_the_students(tmp_path):
    report = run(tmp_path, WRONG.replace("= device.index", "= device.index + 0")).err
    assert ("line 11, in send_to_all" in report, "provided code" in report) == (True, False)


def test_a_template_that_is_edited_in_place_is_known_from_the_list(tmp_path):
    assert "provided code" not in run(tmp_path, WRONG, in_place=True).err
    run(tmp_path, TEMPLATE, in_place=True)
    untouched.update_template_manifest(tmp_path)
    assert OWN in run(tmp_path, WRONG, in_place=True).err


@pytest.mark.parametrize(("more", "line"), [("        pass\n", 17), ("", 13)])
def test_an_event_stands_at_the_students_line_or_else_at_the_innermost(tmp_path, more, line):
    answer = run(tmp_path, TEMPLATE + more, "--check", "message_budget=1")
    assert re.search(rf"in exercise42.py:\n(.*\n)*? +{line}  ", answer.out)
    assert bool(re.search(r"\n +13  ", answer.out)) == (line == 13)


@pytest.mark.slow
def test_the_list_is_that_of_the_published_templates(tmp_path):
    if untouched.find_changed_exercises():
        pytest.skip("a template has changed")
    shutil.copytree(ROOT / "exercises", tmp_path / "exercises")
    (tmp_path / "lectures").mkdir()
    shutil.copy(ROOT / "lectures" / "given_templates.json", tmp_path / "lectures")
    assert not untouched.update_template_manifest(tmp_path), "run python3 -m tests.untouched"


@pytest.mark.very_slow
def test_a_handout_knows_what_it_has_given(tmp_path):
    assert command("handout", tmp_path / "out", "--lectures", 6, "--quiet").status == 0
    file = tmp_path / "out" / "exercises" / "exercise6.py"
    wrong = "\n\nclass Mine(King):\n    def run(self):\n        self.b_multicast(5)\n"
    file.write_text(file.read_text(encoding="utf-8") + wrong, encoding="utf-8")
    done = process(str(file.parents[1] / "exercise_runner.py"), "--lecture=6", "--algorithm=Mine")
    assert "in run\n      self.b_multicast(5)\n  in provided code" in done.stderr


@pytest.mark.very_slow
def test_work_in_the_place_of_the_template_gets_the_points_that_it_gets_elsewhere(tmp_path):
    assert command("handout", tmp_path, "--lectures", 1, "--quiet").status == 0
    solution = pasted("exercise1")
    file = tmp_path / "exercises" / "exercise1.py"
    file.write_text(
        solution.replace("class RingGossip", "class Mine").replace("(RingGossip", "(Mine")
    )
    done = process(str(tmp_path / "exercise_runner.py"), "grade", "--lecture=1", "--seeds=1")
    assert "Mine is graded as RingGossip" in done.stdout
    assert "11 of 11 points" in done.stdout
