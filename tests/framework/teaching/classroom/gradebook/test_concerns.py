"""The overview of a class lists the grades that an instructor should check."""

import csv
import re

import pytest

from tests.framework.command_line import command
from tests.framework.teaching.classroom.batch.cheating_submissions import RIGHT
from tests.framework.teaching.classroom.messages import find_numbers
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
    """The terminal's output, the class page, and the gradebook's rows by name."""
    folder = tmp_path_factory.mktemp("class")
    for name, source in PROGRAMS.items():
        (folder / "in" / name).mkdir(parents=True)
        (folder / "in" / name / "exercise1.py").write_text(source, "utf-8")
    gradebook = folder / "grades.csv"
    options = ("--submissions", folder / "in", "--gradebook", gradebook, "--seeds", 1)
    status, out, _ = command("grade", "--lecture", 1, *options)
    assert status == 1
    rows = csv.DictReader(gradebook.read_text("utf-8-sig").splitlines())
    page = (folder / "grades.html").read_text("utf-8")
    return out, page, {row["submission"]: row for row in rows}


def list_reasons(out):
    """Return the lines that begin with a student, each as the name and the rest."""
    return re.findall(rf"(?m)^\W*({'|'.join(PROGRAMS)})\W+(.*)", out)


def test_the_terminal_has_one_line_for_each_of_them(graded, snapshot):
    out, _, _ = graded
    reasons = list_reasons(out)
    assert [name for name, _ in reasons] == ["renamed", "debugs", "raises", "silent", "syntax"]
    heading = out.partition("renamed")[0].strip().splitlines()[-1]
    assert find_numbers(heading) == [5]
    assert heading == snapshot
    assert dict(reasons) == snapshot


def test_the_class_page_lists_them_with_their_reasons(graded):
    out, page, _ = graded
    heading, entries = re.search('(?s)<h2 id="reasons">(.*?)</h2>(.*?)</ul>', page).groups()
    assert find_numbers(heading) == [5]
    assert read(entries) == " ".join(f"{name} {reason}" for name, reason in list_reasons(out))
    assert "no_such_name" in entries


def test_the_gradebook_notes_what_its_columns_do_not_show(graded):
    out, _, rows = graded
    assert rows["fine"]["note"] == ""
    assert [name for name, row in rows.items() if row["status"] == "needs a look"] == ["renamed"]
    facts = {"syntax": ("exercise1.py", "invalid syntax"), "renamed": ("Circle", "Ring")}
    for name, (first_fact, second_fact) in facts.items():
        note = rows[name]["note"]
        assert (first_fact in note, second_fact in note) == (True, True)
        assert note in dict(list_reasons(out))[name]


def test_a_forgotten_debugger_is_noted_and_costs_nothing(graded):
    _, page, rows = graded
    note = rows["debugs"]["note"]
    assert rows["debugs"]["total"] == rows["fine"]["total"]
    assert ("exercise1.py" in note, find_numbers(note)) == (True, [1])
    assert f"debugs {note}" in read(page)
