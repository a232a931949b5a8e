"""The command `handout`: what goes out, that it works there, and what becomes of the folder."""

import errno
import json
import re
import shutil
import subprocess
from unittest import mock

import pytest

from emulators.execution.course.catalog import using_course
from emulators.execution.course.ignored_files import GITIGNORE
from emulators.support.base.usage_error import UsageError
from emulators.teaching.handout.folder import plan_changes, write_handout
from emulators.teaching.handout.missing_files import find_missing_files
from emulators.teaching.handout.student_files import collect_student_files
from emulators.ui.cli.options.chosen_lectures import select_lectures
from tests.framework.command_line import ROOT, command, refusal
from tests.framework.teaching.handout.courses import (
    OWN_COURSE,
    add_clutter,
    append,
    dead_links,
    files_in,
    hand_out,
    own_course,
    typed_in,
)

RUNNER = "exercise_runner.py"


@pytest.fixture
def course(tmp_path):
    return own_course(tmp_path / "course")


@pytest.fixture
def out(tmp_path):
    return tmp_path / "out"


@pytest.mark.very_slow
def test_nothing_goes_out_that_nobody_has_named(course, out):
    notes = ("notes.md", "exercises/old.py", "docs/lectures/pictures/answer.svg", "data/key.csv")
    for name in (*notes, "lectures/lecture43_ring/draft.py", "tests/lectures/draft.py"):
        append(course / name, "# for my eyes only\n")
    append(course / "docs/lectures/pictures/ring.svg", "<svg/>")
    append(course / "docs/lectures/42.md", "![A ring](pictures/ring.svg) [it](pictures/answer.svg)")
    assert "links to docs/lectures/pictures/answer.svg" in hand_out(out, "--course", course)
    files = files_in(out)
    assert [name for name in files if b"for my eyes" in files[name] or "solutions" in name] == []
    assert {"data/names.txt", "docs/lectures/pictures/ring.svg", "exercises/demo.py"} <= set(files)
    assert dead_links(out) == []


@pytest.mark.slow
def test_students_get_only_their_own_pages_about_their_own_lectures():
    files = collect_student_files([0, 1]).contents
    guides = ("hand-out", "grade-a-class", "autograders", "courses", "suites")
    references = ("compatibility", "formats", "api/lectures", "api/suites")
    for page in (*guides, *references):
        assert [name for name in files if name.endswith(f"/{page}.md")] == []
        assert f"/{page}.md".encode() not in files["docs/README.md"]
    headings = re.findall(r"(?m)^## (.*)", files["docs/reference/properties.md"].decode())
    assert headings == ["For any program", "Lecture 0", "Lecture 1"]


@pytest.mark.slow
def test_a_property_that_an_earlier_lecture_describes_is_described_in_the_handout():
    page = collect_student_files([7]).contents["docs/reference/properties.md"].decode()
    assert "[`leader_known`](#lecture-4)" in page
    assert re.findall(r"(?m)^## (.*)", page) == ["For any program", "Lecture 4", "Lecture 7"]


@pytest.mark.very_slow
def test_a_reference_page_goes_out_if_a_lecture_links_to_it(course, out):
    text = "[Scripts](../reference/api/scripts.md)"
    append(course / "docs/lectures/42.md", f"\n{text}\n")
    hand_out(out, "--course", course, "--lectures", 42)
    assert text in (out / "docs/lectures/42.md").read_text("utf-8")
    assert not (out / "docs/reference/api/suites.md").exists()
    assert dead_links(out) == []


@pytest.mark.very_slow
def test_an_update_withdraws_a_page_unless_the_student_has_written_in_it(out, tmp_path):
    untouched, annotated = "docs/reference/compatibility.md", "docs/reference/formats.md"
    files = collect_student_files([0]).contents | {untouched: b"# A\n", annotated: b"# B\n"}
    earlier = tmp_path / "earlier"
    write_handout(earlier, files, plan_changes(earlier, files))
    append(earlier / annotated, "My notes\n")
    append(earlier / "exercises/demo.py", "# My work\n")
    hand_out(out, "--lectures", "0-1")
    typed_in(earlier, RUNNER, "new", "--update", "--from", out)
    assert not (earlier / untouched).exists()
    assert (earlier / annotated).read_text("utf-8").endswith("My notes\n")
    assert (earlier / "exercises/demo.py").read_text("utf-8").endswith("# My work\n")
    assert "## Lecture 1\n" in (earlier / "docs/reference/properties.md").read_text("utf-8")


@pytest.mark.very_slow
def test_the_files_of_a_desktop_are_not_handed_out_and_not_in_the_way(course, out):
    out.mkdir()
    add_clutter(out)
    add_clutter(course)
    assert hand_out(out, "--course", course, "--with-hidden-cases") == ""
    clutter = {name for name in files_in(out) if re.search(r"\._|DS_Store|Thumbs|Desktop", name)}
    assert clutter == {".DS_Store", "Thumbs.db", "Desktop.ini"}


@pytest.mark.very_slow
def test_an_outside_course_runs_and_grades_in_its_handout(out):
    hand_out(out, "--course", OWN_COURSE)
    commands = re.findall(rf"`python3 ({RUNNER} .*)`", (out / "README.md").read_text("utf-8"))
    assert commands
    for line in commands:
        typed_in(out, *line.split(), status=1 if "grade" in line.split() else 0)
    assert "Rings and numbers" in typed_in(out, RUNNER)
    shutil.copy(OWN_COURSE / "tests/solutions/exercise43.py", out / "exercises")
    assert "1 of 1 points" in typed_in(out, RUNNER, "grade", "--lecture", 43)
    assert "1 passed" in typed_in(out, "-m", "pytest", "tests/lectures", "--lecture", 43)


@pytest.mark.very_slow
@pytest.mark.parametrize("lecture", [1, 9, 12, 13, 15])
def test_a_lecture_alone_has_all_that_it_imports_and_nothing_of_another(lecture, out):
    hand_out(out, "--lectures", lecture)
    assert [file.name for file in out.glob("exercises/exercise*")] == [f"exercise{lecture}.py"]
    assert [file.name for file in out.glob("tests/lectures/test*")] == [f"test_lecture{lecture}.py"]
    assert [file.stem for file in out.glob("docs/lectures/[0-9]*")] == [f"{lecture:02}"]
    assert (out / "ex9data").exists() == (lecture == 9)
    assert dead_links(out) == []
    solved = ("--exercises", ROOT / "tests/solutions", "--seeds", 1, "--json", "report.json")
    typed_in(out, RUNNER, "grade", "--lecture", lecture, *solved)
    report = json.loads((out / "report.json").read_text("utf-8"))
    assert set(report["counts"]) == {"passed"}


@pytest.mark.very_slow
def test_a_handout_grades_a_file_on_the_original_template_by_our_tasks(out):
    hand_out(out, "--lectures", 9)
    originals = ("--exercises", ROOT / "tests/framework/teaching/grading/originals")
    graded = typed_in(out, RUNNER, "grade", "--lecture", 9, "--seeds", 1, *originals, status=1)
    assert "whose tasks do not count here" in " ".join(graded.split())


@pytest.mark.very_slow
def test_a_lecture_that_is_replaced_leaves_what_others_import_from_it(tmp_path, out):
    assert (
        command("new", "--lecture", 2, "Mine", "--course", own_course(tmp_path / "c")).status == 0
    )
    (tmp_path / "c" / "course.toml").write_text("lectures = [1, 2]")
    hand_out(out, "--course", tmp_path / "c")
    assert "Lecture 2: Mine" in typed_in(out, RUNNER, "--list")
    graded = typed_in(out, RUNNER, "grade", "--lecture", 1, "--seeds", 1, status=1)
    assert "0 of 11 points" in graded
    assert not (out / "docs/lectures/pictures/run-02.svg").exists()


@pytest.mark.slow
def test_a_template_that_was_solved_in_place_is_refused(course, out):
    shutil.copy(course / "tests/solutions/exercise42.py", course / "exercises")
    assert "earns 3 of the 3 points of lecture 42" in refusal("handout", out, "--course", course)
    assert not out.exists()


@pytest.mark.slow
@pytest.mark.parametrize(("declared", "status"), [(2, 2), (3, 0)])
def test_a_template_may_earn_the_points_that_its_lecture_declares(declared, status, course, out):
    shutil.copy(course / "tests/solutions/exercise42.py", course / "exercises")
    declaration = f"LECTURE = LECTURE._replace(template_points={declared})"
    append(course / "lectures/lecture42.py", declaration)
    assert command("handout", out, "--course", course, "--lectures", 42).status == status


@pytest.mark.slow
def test_a_solved_copy_among_the_data_is_refused(course, out):
    shutil.copy(course / "tests/solutions/exercise42.py", course / "exercises/data_mine.py")
    append(course / "lectures/lecture42.py", 'LECTURE = LECTURE._replace(data=("*/data_*",))')
    assert "data_mine.py, which already earns" in refusal("handout", out, "--course", course)


def test_a_template_of_a_withheld_lecture_is_refused(course, out):
    append(course / "exercises/exercise42.py", "import exercises.exercise44\n")
    assert "add 44 to --lectures" in refusal("handout", out, "--course", course, "--lectures", 42)


@pytest.mark.slow
def test_a_template_that_solves_a_later_lecture_is_refused(course, out):
    shutil.copy(course / "tests/solutions/exercise42.py", course / "exercises/exercise44.py")
    told = refusal("handout", out, "--course", course, "--lectures", 44)
    assert "exercise44.py, which already earns 3 of the 3 points of lecture 42" in told


@pytest.mark.very_slow
def test_a_declared_algorithm_may_be_the_bonus_task_of_another_lecture(out):
    assert "already earns" not in hand_out(out, "--lectures", 4)


@pytest.mark.slow
def test_what_only_looks_like_a_link_or_a_picture_is_not_mistaken(course):
    append(course / "docs/lectures/42.md", "\nV[i](e) grows. ![Answers](answers.md)\n")
    append(course / "docs/lectures/answers.md", "42")
    with using_course(course):
        files, (link,) = collect_student_files([42])
    assert files["docs/lectures/42.md"].rstrip().endswith(b"V[i](e) grows. Answers")
    assert "answers.md, which is not handed out" in link


@pytest.mark.slow
def test_the_data_and_helpers_of_other_suites_are_not_missed():
    files, _ = collect_student_files([0, 1])
    assert list(find_missing_files([0, 1], files)) == []


def test_a_missing_picture_and_a_run_that_does_not_play_are_named(course, out):
    append(course / "docs/lectures/42.md", "\n![A ring](pictures/ring.png)\n")
    watched = 'algorithm = "Largest"\ndevices = 3\ntype = "async"\nseed = 77\n'
    with using_course(course) as own:
        own.captioned_run_paths(42)[0].write_text(watched)
        picture, run = sorted(collect_student_files([42]).warnings)
    assert "shows docs/lectures/pictures/ring.png, but there is no such file" in picture
    assert "students cannot watch" in run
    assert "watch.toml" in run


@pytest.mark.very_slow
def test_no_pattern_of_data_hands_out_a_solution(course, out):
    append(course / "lectures/lecture42.py", 'LECTURE = LECTURE._replace(data=("tests/*/*42*",))')
    assert "is never handed out" in hand_out(out, "--course", course)
    assert not (out / "tests/solutions").exists()


@pytest.mark.slow
def test_a_template_that_imports_a_solution_is_refused(course, out):
    append(course / "exercises/exercise44.py", "from tests.solutions.exercise42 import Largest\n")
    assert "which students do not get" in refusal("handout", out, "--course", course)
    assert not out.exists()


@pytest.mark.slow
def test_no_pattern_of_data_hands_out_grades_or_keys(course):
    private = ("grades.csv", "sheet-filled.csv", "grades.results/a.csv", "keys/device-0.secret")
    for name in (*private, "data/grades.csv"):
        append(course / name, "1")
    patterns = '("**/*.csv", "keys/*")'
    append(course / "lectures/lecture42.py", f"LECTURE = LECTURE._replace(data={patterns})")
    with using_course(course):
        files = collect_student_files([42]).contents
    assert files.keys().isdisjoint(private)
    assert files[".gitignore"].endswith(b"\n!/data/grades.csv\n")


@pytest.mark.skipif(not shutil.which("git"), reason="needs git")
@pytest.mark.parametrize(
    "rules", [GITIGNORE, (ROOT / ".gitignore").read_text()], ids=["new", "ours"]
)
def test_gitignore_covers_grades_and_keys(rules, tmp_path):
    private = [
        *("grades.csv", "grades.toml", "grades.html", "grades.results/a.html", "week1/grades.xlsx"),
        *("grades-lecture2.toml", "grades-before1.csv", "retake.toml", "retake.results/a.json"),
        *("worksheet-filled.csv", "feedback.zip", "download.zip", "keys/device-0.secret"),
    ]
    (tmp_path / ".gitignore").write_text(rules)
    subprocess.run(["git", "init", "-q"], cwd=tmp_path, check=True)
    check = ["git", "check-ignore", *private, "exercises/grades.py", "keys/device-0.public"]
    assert subprocess.check_output(check, cwd=tmp_path, text=True).split() == private


# -- the declared template


@pytest.fixture
def with_original(tmp_path):
    """A course that has the original template of lecture 6, and ours of lecture 9."""
    original = ROOT / "tests/framework/teaching/grading/originals/exercise6.py"
    append(tmp_path / "mixed/exercises/exercise6.py", original.read_text("utf-8"))
    append(tmp_path / "mixed/course.toml", "lectures = [6, 9]\n")
    return tmp_path / "mixed"


@pytest.mark.slow
@pytest.mark.parametrize(("lecture", "template"), [(6, "original"), (9, "ours")])
def test_a_handout_declares_the_template_that_it_has(lecture, template, with_original):
    with using_course(with_original):
        settings = collect_student_files([lecture]).contents["course.toml"].decode()
    assert f'template = "{template}"' in settings


@pytest.mark.slow
def test_mixed_templates_need_a_declaration(with_original, out):
    assert 'write template = "ours"' in refusal("handout", out, "--course", with_original)


# -- the folder


@pytest.mark.very_slow
@pytest.mark.parametrize("lost_file", ["README.md", "course.toml", ".given.json"])
def test_a_rerun_keeps_the_lectures_of_the_folder(lost_file, out):
    hand_out(out, "--course", OWN_COURSE, "--lectures", "0,44")
    names = files_in(out).keys()
    (out / lost_file).unlink()
    hand_out(out, "--course", OWN_COURSE)
    assert files_in(out).keys() == names


@pytest.mark.very_slow
@pytest.mark.parametrize("options", [[], ["--with-hidden-cases"]])
def test_lectures_are_added_to_those_of_the_folder(options, out):
    hand_out(out, "--lectures", 1, *options)
    names = files_in(out).keys()
    assert ": lectures 1, 7\n" in command("handout", out, "--lectures", 7, *options).out
    assert files_in(out).keys() > {*names, "docs/lectures/07.md"}


@pytest.mark.very_slow
def test_a_rerun_with_another_course_is_refused(out):
    hand_out(out, "--course", OWN_COURSE, "--lectures", "0,44")
    assert "the folder has lecture 44" in refusal("handout", out)


@pytest.mark.very_slow
def test_code_that_was_edited_in_the_handout_is_refused(out):
    hand_out(out, "--lectures", 1)
    shutil.copy(ROOT / "tests/solutions/exercise1.py", out / "exercises")
    assert "students would get the edits" in refusal("handout", out)


@pytest.mark.very_slow
def test_an_unlisted_file_of_a_later_lecture_is_refused(out):
    hand_out(out, "--lectures", 0)
    append(out / "docs/lectures/06.md", "Left behind")
    assert "06.md, which is no part of this handout" in refusal("handout", out)


WEEK_1 = {"a.py": b"1", "lectures/one/b.py": b"1", "old.py": b"1"}
WEEK_2 = {"a.py": b"2", "later.py": b"2", "lectures/one/b.py": b"1", "lectures/two/c.py": b"2"}
KILLED_WRITER = f"""
import os, pathlib, sys
from emulators.teaching.handout.folder import plan_changes, write_handout
def die_at(function):
    return lambda *values: os._exit(9) if next(calls) == int(sys.argv[2]) else function(*values)
os.fsync, pathlib.Path.replace = die_at(os.fsync), die_at(pathlib.Path.replace)
folder = pathlib.Path(sys.argv[1])
calls = iter(range(10))
write_handout(folder, {WEEK_2}, plan_changes(folder, {WEEK_2}))
"""


@pytest.mark.slow
@pytest.mark.parametrize("step", range(10))
def test_a_killed_update_is_undone_by_the_next(step, out):
    write_handout(out, WEEK_1, plan_changes(out, WEEK_1))
    paths = set(out.rglob("*"))
    typed_in(ROOT, "-c", KILLED_WRITER, out, step, status=9)
    write_handout(out, WEEK_1, plan_changes(out, WEEK_1))
    assert set(out.rglob("*")) == paths
    assert WEEK_1.items() < files_in(out).items()


@pytest.mark.parametrize("mishap", [OSError(errno.ENOSPC, "No space"), KeyboardInterrupt()])
def test_a_full_disk_or_ctrl_c_leaves_the_earlier_handout(mishap, out, monkeypatch):
    write_handout(out, WEEK_1, plan_changes(out, WEEK_1))
    before = files_in(out)
    monkeypatch.setattr("os.fsync", mock.Mock(side_effect=[None, None, None, mishap]))
    with pytest.raises((UsageError, KeyboardInterrupt)):
        write_handout(out, WEEK_2, plan_changes(out, WEEK_2))
    assert files_in(out) == before


@pytest.mark.very_slow
def test_writing_again_withdraws_files_and_keeps_those_of_others(out):
    append(out / ".git/HEAD", "mine")
    hand_out(out, "--course", OWN_COURSE, "--lectures", "43-50")
    append(out / "notes.txt", "mine")
    append(out / "tests/lectures/__pycache__/test_lecture43.cpython-311.pyc", "compiled")
    append(out / ".gitignore", "# mine")
    assert "has been left as it is" in hand_out(out, "--course", OWN_COURSE, "--withdraw", 43)
    files = files_in(out)
    assert [name for name in files if "43" in name] == []
    assert not (out / "data").exists()
    for name in (".git/HEAD", "notes.txt", ".gitignore"):
        assert files[name].endswith(b"mine")


@pytest.mark.very_slow
@pytest.mark.parametrize("name", ["exercises/exercise44.py", "exercises/demo.py", "course.toml"])
def test_nothing_is_written_where_work_would_be_lost(name, out):
    hand_out(out, "--course", OWN_COURSE, "--lectures", 44)
    append(out / name, "# mine")
    before = files_in(out)
    options = ("--course", OWN_COURSE, "--lectures", 0, "--withdraw", 44)
    assert name in refusal("handout", out, *options)
    assert files_in(out) == before


@pytest.mark.slow
def test_nothing_is_written_through_a_link(tmp_path, out):
    out.mkdir()
    (tmp_path / "elsewhere").mkdir()
    (out / "exercises").symlink_to(tmp_path / "elsewhere")
    assert "would be lost" in refusal("handout", out, "--lectures", 0)


@pytest.mark.very_slow
def test_a_student_gets_the_next_week_by_an_update(tmp_path, out):
    hand_out(out, "--course", OWN_COURSE, "--lectures", 42)
    mine = shutil.copytree(out, tmp_path / "mine")
    append(mine / "exercises/exercise42.py", "# mine\n")
    hand_out(out, "--course", OWN_COURSE, "--lectures", 43)
    typed_in(mine, RUNNER, "new", "--update", "--from", out)
    assert " points" in typed_in(mine, RUNNER, "grade", "--lecture", 42, status=1)
    assert "0 of 1 points" in typed_in(mine, RUNNER, "grade", "--lecture", 43, status=1)
    assert (mine / "exercises/exercise42.py").read_text("utf-8").endswith("# mine\n")


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("arguments", "told"),
    [
        ([], "handout needs a folder"),
        (["taken", "--lectures", "0"], "contains other files"),
        (["taken/mine.txt", "--lectures", "0"], "is a file"),
        ([ROOT, "--lectures", "0"], "contains the course"),
        (["new", "--lectures", "4-2"], "not a list of lectures"),
        (["new", "--lectures", "0,99"], "there is no lecture 99"),
        (["new", "--withdraw", "99"], "there is no lecture 99"),
        (["new", "--lectures", "1", "--withdraw", "1"], "would leave no lecture"),
    ],
)
def test_wrong_input_is_told_in_one_line(arguments, told, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    append(tmp_path / "taken/mine.txt", "mine")
    assert told in refusal("handout", *arguments)
    assert files_in(tmp_path) == {"taken/mine.txt": b"mine"}


@pytest.mark.parametrize(
    ("current", "added", "withdrawn", "expected"),
    [
        ([42], [range(43, 44)], [], [42, 43]),
        ([42, 43], [], [range(42, 43)], [43]),
        ([43], [], [range(42, 43)], [43]),
        ([], [range(42, 45)], [range(43, 44)], [42, 44]),
        ([1, 42, 99], [], [range(1, 2), range(99, 100)], [42]),
    ],
)
def test_selection_adds_and_then_withdraws(current, added, withdrawn, expected):
    with using_course(OWN_COURSE):
        assert select_lectures(added, withdrawn, current) == expected


def test_lecture_that_the_course_has_dropped_must_be_withdrawn():
    with using_course(OWN_COURSE), pytest.raises(UsageError, match=r"--withdraw 1$"):
        select_lectures([range(42, 43)], current=[0, 1])


def test_a_lecture_that_the_course_leaves_out_gets_a_warning(capsys):
    with using_course(OWN_COURSE):
        assert select_lectures([range(2), range(40, 43)]) == [0, 42]
    warning = "Warning: lecture 1 will be missing: not listed in course.toml\n"
    assert capsys.readouterr().err == warning
