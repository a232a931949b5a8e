"""`--list`: lectures, titles, and what can be run, a student's own classes among them."""

import subprocess
import sys

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.framework.command_line import ROOT, command, course_on_paper


def test_every_lecture_is_listed_with_its_title_and_classes():
    status, out, err = command("--list")
    assert (status, err) == (0, "")
    for lecture in BUILTIN_COURSE.values():
        assert f"Lecture {lecture.number}: {lecture.title}\n" in out
    assert "py: ChordNetwork\n        roles in ChordNetwork: ChordNode, ChordClient\n" in out


def test_a_lecture_on_paper_is_listed_without_an_exercise(tmp_path):
    listed = command("--list", "--course", course_on_paper(tmp_path))
    assert "Lecture 42: On paper\n    no exercise" in listed.out


def test_a_students_own_classes_are_listed_and_a_broken_file_hides_no_other(tmp_path):
    source = (ROOT / "exercises" / "exercise1.py").read_text(encoding="utf-8")
    own = "\n\nclass ImprovedGossip(Gossip):\n    def run(self): pass\n"
    (tmp_path / "exercise1.py").write_text(source + own, encoding="utf-8")
    (tmp_path / "exercise2.py").write_text("x = 1\nfor device in range(3)\n    pass\n")
    (tmp_path / "exercise4.py").write_text("x = 1\n")
    (tmp_path / "exercise5.py").write_bytes(b"x = 1\0\n")
    status, out, err = command("--list", "--exercises", tmp_path)
    assert (status, err) == (0, "")
    assert "    exercise1.py: Gossip, ImprovedGossip\n" in out
    assert "Lecture 2: Routing with RIP\n    exercise2.py, line 2: " in out
    assert "    exercise4.py: no device class\n" in out
    assert "Lecture 5: Multicast\n    exercise5.py, line " in out
    assert "Lecture 6: Consensus\n    no file exercise6.py\n" in out


@pytest.mark.slow
def test_listing_needs_no_installed_package_and_imports_no_kernel():
    code = "import sys; from emulators.ui.cli.main import main; status = main(['--list']);"
    code += "sys.exit(status or 'emulators.engine.simulation.simulation' in sys.modules)"
    done = subprocess.run([sys.executable, "-S", "-c", code], cwd=ROOT, capture_output=True)
    assert (done.returncode, done.stderr) == (0, b"")


def test_a_class_that_extends_a_role_is_no_algorithm(tmp_path):
    source = "from exercises.exercise4 import Requester, TokenRing\n"
    source += "class Patient(Requester): pass\nclass Mine(TokenRing): pass\n"
    (tmp_path / "exercise4.py").write_text(source)
    assert command("--list", "--lecture", 4, "--exercises", tmp_path).out.splitlines()[1:] == [
        "    exercise4.py: Mine, TokenRing",
        "        roles in Centralised: Patient, Requester",
    ]


def test_roles_that_systems_share_are_not_listed_under_one_of_them(tmp_path):
    source = "class Node(Device): pass\n"
    for name in ("Ring", "Star"):
        source += f"class {name}(System): roles = {{Node: ...}}\n"
    (tmp_path / "exercise1.py").write_text(source)
    assert "  roles: Node\n" in command("--list", "--lecture", 1, "--exercises", tmp_path).out


def test_every_declared_role_and_base_is_a_class_of_its_exercise():
    listed = command("--list").out.replace(",", "").split()
    for lecture in BUILTIN_COURSE.values():
        for name, known in lecture.algorithms.items():
            assert {*known.roles, *[name] * known.only_extended} <= {*listed}
