"""The overview of a class lists the grades that an instructor should check."""

import csv
import re

import pytest

from tests.framework.command_line import command
from tests.framework.teaching.classroom.batch.cheating_submissions import RIGHT
from tests.framework.teaching.grading.reports.test_pages import read

pytestmark = pytest.mark.slow

FIRST_TASK = RIGHT[: RIGHT.index("class ImprovedGossip")]
IDLE_RING = "class Circle(Device):\n    def run(self):\n        self.medium.receive()\n"
PROGRAMS = {
    "fine": FIRST_TASK,
    "silent": FIRST_TASK.replace("self.tell(other)", "return"),
    "syntax": f"def broken(:\n{FIRST_TASK}",
    "raises": f"no_such_name\n{FIRST_TASK}",
    "renamed": FIRST_TASK + IDLE_RING,
    "debugs": f"import pdb; pdb.set_trace()\n{FIRST_TASK}",
}


@pytest.fixture(scope="module")
def graded(tmp_path_factory):
    """The terminal's output, the text of the class page, and the gradebook's rows by name."""
    folder = tmp_path_factory.mktemp("class")
    for name, source in PROGRAMS.items():
        (folder / "in" / name).mkdir(parents=True)
        (folder / "in" / name / "exercise1.py").write_text(source, "utf-8")
    gradebook = folder / "grades.csv"
    options = ("--submissions", folder / "in", "--gradebook", gradebook, "--seeds", 1)
    status, out, _ = command("grade", "--lecture", 1, *options)
    assert status == 1
    rows = csv.DictReader(gradebook.read_text("utf-8-sig").splitlines())
    page = read((folder / "grades.html").read_text("utf-8"))
    return out, page, {row["submission"]: row for row in rows}


def test_the_terminal_has_one_line_for_each_of_them(graded):
    out, _, _ = graded
    _, _, rest = out.partition("To look at (5):\n")
    names = [line.split(":")[0].strip() for line in rest.splitlines()[:5]]
    assert names == ["renamed", "debugs", "raises", "silent", "syntax"]
    assert "  syntax: no case earns points: exercise1.py, line 1: invalid syntax\n" in out
    assert "1 needs a look: renamed\n" in out


def test_the_class_page_lists_them_with_their_reasons(graded):
    _, page, _ = graded
    assert re.search(
        "To look at: 5 renamed needs a look: not graded: Circle; missing: .*Ring", page
    )
    assert re.search(
        "raises no case earns points: .*no_such_name.* silent .*: no device sends", page
    )


def test_the_gradebook_notes_what_its_columns_do_not_show(graded):
    _, _, rows = graded
    assert rows["fine"]["note"] == ""
    assert rows["syntax"]["note"] == "exercise1.py, line 1: invalid syntax"
    assert rows["renamed"]["note"].startswith("needs a look: not graded: Circle; missing: ")


def test_a_forgotten_debugger_is_noted_and_costs_nothing(graded):
    _, page, rows = graded
    note = "the call to a debugger in exercise1.py, line 1 was skipped"
    assert (rows["debugs"]["total"], rows["debugs"]["note"]) == (rows["fine"]["total"], note)
    assert f"debugs {note}" in page
