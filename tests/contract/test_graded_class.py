"""A class that a release has graded is graded again, with all that its instructor has entered."""

import csv
import shutil
import subprocess
import sys

import pytest

from tests.framework.bootstrap.test_update_of_releases import unpack
from tests.framework.command_line import ROOT

DECISIONS = """\
lecture = 1
[students.team_101_4021]
add = -1
reason = "one day late"
[students.team_102_4022]
total = 3
reason = "graded by hand"
"""


def grade(project, folder):
    """Grade the class in a folder with a project's code. Return the output and the gradebook."""
    words = ["grade", "--lecture", "1", "--submissions", "in", "--seeds", "1", "--jobs", "1"]
    command = [sys.executable, project / "exercise_runner.py", *words]
    output = subprocess.check_output(command, cwd=folder, text=True)
    with (folder / "grades.csv").open(encoding="utf-8-sig", newline="") as file:
        return output, {row["submission"]: row for row in csv.DictReader(file)}


@pytest.mark.slow
def test_class_of_a_release_keeps_its_points_decisions_and_history(tmp_path):
    release = tmp_path / "release"
    course = tmp_path / "course"
    code = ("exercise_runner.py", "emulators", "lectures", "exercises", "tests/lectures")
    unpack("6409a664", release, *code, "tests/solutions/exercise1.py")
    (course / "in").mkdir(parents=True)
    (course / "course.toml").write_text('[points.1]\n"task 1" = 20\n')
    (course / "grades.toml").write_text(DECISIONS)
    for student, folder in (("101_4021_9310", "tests/solutions"), ("102_4022_9311", "exercises")):
        shutil.copy(release / folder / "exercise1.py", course / f"in/team_{student}_exercise1.py")
    _, old_rows = grade(release, course)
    assert [row["total"] for row in old_rows.values()] == ["27", "3"]

    # Only the history can tell that this file is newer than the decision.
    with (course / "in/team_102_4022_9311_exercise1.py").open("a") as file:
        file.write("# handed in again\n")
    output, rows = grade(ROOT, course)
    assert rows["team_102_4022"].pop("to check").startswith("has resubmitted since your decision")
    del old_rows["team_102_4022"]["to check"]
    for name, old_row in old_rows.items():
        assert old_row.items() <= rows[name].items()
    assert "was edited" not in output
