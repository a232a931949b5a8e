"""`stress` finds the lecture of an exercise file that it is given without --lecture."""

import pytest

from emulators.commands.lecture_detection import detect_lecture
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import command


@pytest.mark.parametrize("name", ["exercise18.py", "Exercise_18 (1).py", "anna.py"])
def test_a_solution_belongs_to_its_lecture_under_any_name(name, tmp_path):
    (tmp_path / name).write_text(pasted("exercise18"), "utf-8")
    assert detect_lecture(tmp_path / name) == 18


@pytest.mark.parametrize(("name", "device"), [("exercise1.py", "Mine"), ("mine.py", "Gossip")])
def test_a_program_that_shares_only_one_name_with_a_lecture_has_none(name, device, tmp_path):
    (tmp_path / name).write_text(f"class {device}(Device): pass\n")
    assert detect_lecture(tmp_path / name) is None


@pytest.mark.slow
def test_stress_checks_what_the_lecture_promises(tmp_path):
    search = ("stress", "--runs", 5, "--jobs", 1)
    forgets = pasted("exercise1").replace("self.tell(0)\n            self.listen()", "self.tell(0)")
    (file := tmp_path / "exercise1.py").write_text(forgets, "utf-8")
    status, out, _ = command(*search, "--file", file, "--algorithm", "ImprovedGossip")
    assert status == 1
    assert "Lecture 1" in out
