"""The command `handout`: what goes out, that it works there, and what becomes of the folder."""

import json
import re
import shutil

import pytest

from emulators.cli.options.chosen_lectures import select_lectures
from emulators.course.catalog import using_course
from emulators.handout.folder import plan_changes, write_handout
from emulators.handout.missing_files import find_missing_files
from emulators.handout.student_files import collect_student_files
from tests.framework.command_line import ROOT, command, refusal
from tests.framework.handout.courses import (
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
slow = pytest.mark.slow


@pytest.fixture
def course(tmp_path):
    return own_course(tmp_path / "course")


@pytest.fixture
def out(tmp_path):
    return tmp_path / "out"


@slow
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


@slow
def test_students_get_only_their_own_pages_about_their_own_lectures():
    files = collect_student_files([0, 1]).contents
    guides = ("hand-out", "grade-a-class", "autograders", "courses", "suites")
    references = ("compatibility", "formats", "api/lectures", "api/suites")
    for page in (*guides, *references):
        assert [name for name in files if name.endswith(f"/{page}.md")] == []
        assert f"/{page}.md".encode() not in files["docs/README.md"]
    headings = re.findall(r"(?m)^## (.*)", files["docs/reference/properties.md"].decode())
    assert headings == ["For any program", "Lecture 0", "Lecture 1"]


@slow
def test_a_property_that_an_earlier_lecture_describes_is_described_in_the_handout():
    page = collect_student_files([7]).contents["docs/reference/properties.md"].decode()
    assert "[`leader_known`](#lecture-4)" in page
    assert re.findall(r"(?m)^## (.*)", page) == ["For any program", "Lecture 4", "Lecture 7"]


@slow
def test_a_reference_page_goes_out_if_a_lecture_links_to_it(course, out):
    text = "[Scripts](../reference/api/scripts.md)"
    append(course / "docs/lectures/42.md", f"\n{text}\n")
    hand_out(out, "--course", course, "--lectures", 42)
    assert text in (out / "docs/lectures/42.md").read_text("utf-8")
    assert not (out / "docs/reference/api/suites.md").exists()
    assert dead_links(out) == []


@slow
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


@slow
def test_the_files_of_a_desktop_are_not_handed_out_and_not_in_the_way(course, out):
    out.mkdir()
    add_clutter(out)
    add_clutter(course)
    assert hand_out(out, "--course", course, "--with-hidden-cases") == ""
    clutter = {name for name in files_in(out) if re.search(r"\._|DS_Store|Thumbs|Desktop", name)}
    assert clutter == {".DS_Store", "Thumbs.db", "Desktop.ini"}


@slow
def test_an_outside_course_runs_and_grades_in_its_handout(out):
    hand_out(out, "--course", OWN_COURSE)
    commands = re.findall(rf"`python3 ({RUNNER} .*)`", (out / "README.md").read_text("utf-8"))
    assert commands
    for line in commands:
        typed_in(out, *line.split())
    assert "Rings and numbers" in typed_in(out, RUNNER)
    shutil.copy(OWN_COURSE / "tests/solutions/exercise43.py", out / "exercises")
    assert "1 of 1 points" in typed_in(out, RUNNER, "grade", "--lecture", 43)
    assert "1 passed" in typed_in(out, "-m", "pytest", "tests/lectures", "--lecture", 43)


@pytest.mark.content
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


@slow
def test_a_handout_knows_a_file_on_the_original_template(out):
    hand_out(out, "--lectures", 7)
    originals = ROOT / "tests" / "framework" / "grading" / "originals"
    graded = typed_in(out, RUNNER, "grade", "--lecture", 7, "--seeds", 1, "--exercises", originals)
    assert "the original course's template" in graded


@pytest.mark.slow
def test_a_lecture_that_is_replaced_leaves_what_others_import_from_it(tmp_path, out):
    assert (
        command("new", "--lecture", 2, "Mine", "--course", own_course(tmp_path / "c")).status == 0
    )
    (tmp_path / "c" / "course.toml").write_text("lectures = [1, 2]")
    hand_out(out, "--course", tmp_path / "c")
    assert "Lecture 2: Mine" in typed_in(out, RUNNER, "--list")
    assert "0 of 11 points" in typed_in(out, RUNNER, "grade", "--lecture", 1, "--seeds", 1)
    assert not (out / "docs/lectures/pictures/run-02.svg").exists()


@slow
def test_a_template_that_was_solved_in_place_is_named(course, out):
    shutil.copy(course / "tests/solutions/exercise42.py", course / "exercises")
    assert "earns 3 of the 3 points of lecture 42" in hand_out(out, "--course", course)


@slow
def test_a_template_that_solves_a_later_lecture_is_named(course, out):
    shutil.copy(course / "tests/solutions/exercise42.py", course / "exercises/exercise44.py")
    warnings = hand_out(out, "--course", course, "--lectures", 44)
    assert "exercise44.py, which already earns 3 of the 3 points of lecture 42" in warnings


@slow
def test_a_declared_algorithm_may_be_the_bonus_task_of_another_lecture(out):
    assert "already earns" not in hand_out(out, "--lectures", 4)


@pytest.mark.slow
def test_what_only_looks_like_a_link_a_picture_or_a_case_is_not_mistaken(course):
    append(course / "docs/lectures/42.md", "\nV[i](e) grows. ![Answers](answers.md)\n")
    append(course / "docs/lectures/answers.md", "42")
    append(course / "tests/lectures/test_lecture42.py", '# @case("Largest",\n#   hidden=True)\n')
    with using_course(course):
        files, (case, link) = collect_student_files([42])
    assert files["docs/lectures/42.md"].rstrip().endswith(b"V[i](e) grows. Answers")
    assert "looks like a hidden case" in case
    assert "answers.md, which is not handed out" in link


@slow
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


@slow
def test_no_pattern_of_data_hands_out_a_solution(course, out):
    append(course / "lectures/lecture42.py", 'LECTURE = LECTURE._replace(data=("tests/*/*42*",))')
    assert "is never handed out" in hand_out(out, "--course", course)
    assert not (out / "tests/solutions").exists()


@pytest.mark.slow
def test_a_template_that_imports_a_solution_is_refused(course, out):
    append(course / "exercises/exercise44.py", "from tests.solutions.exercise42 import Largest\n")
    assert "which students do not get" in refusal("handout", out, "--course", course)
    assert not out.exists()


# -- the folder


@slow
def test_writing_again_withdraws_files_and_keeps_those_of_others(out):
    append(out / ".git/HEAD", "mine")
    hand_out(out, "--course", OWN_COURSE, "--lectures", "43-50")
    append(out / "notes.txt", "mine")
    append(out / "tests/lectures/__pycache__/test_lecture43.cpython-311.pyc", "compiled")
    append(out / "exercises/exercise44.py", "# mine")
    assert "has been left as it is" in hand_out(out, "--course", OWN_COURSE, "--lectures", 44)
    files = files_in(out)
    assert [name for name in files if "43" in name] == []
    assert not (out / "data").exists()
    for name in (".git/HEAD", "notes.txt", "exercises/exercise44.py"):
        assert files[name].endswith(b"mine")


@slow
@pytest.mark.parametrize("name", ["exercises/exercise44.py", "exercises/demo.py", "course.toml"])
def test_nothing_is_written_where_work_would_be_lost(name, out):
    hand_out(out, "--course", OWN_COURSE, "--lectures", 44)
    append(out / name, "# mine")
    before = files_in(out)
    assert name in refusal("handout", out, "--course", OWN_COURSE, "--lectures", 0)
    assert files_in(out) == before


@slow
def test_nothing_is_written_through_a_link(tmp_path, out):
    out.mkdir()
    (tmp_path / "elsewhere").mkdir()
    (out / "exercises").symlink_to(tmp_path / "elsewhere")
    assert "would be lost" in refusal("handout", out, "--lectures", 0)


@slow
def test_a_student_gets_the_next_week_by_an_update(tmp_path, out):
    hand_out(out, "--course", OWN_COURSE, "--lectures", 42)
    mine = shutil.copytree(out, tmp_path / "mine")
    append(mine / "exercises/exercise42.py", "# mine\n")
    hand_out(out, "--course", OWN_COURSE, "--lectures", "42,43")
    typed_in(mine, RUNNER, "new", "--update", "--from", out)
    assert "0 of 1 points" in typed_in(mine, RUNNER, "grade", "--lecture", 43)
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
    ],
)
def test_wrong_input_is_told_in_one_line(arguments, told, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    append(tmp_path / "taken/mine.txt", "mine")
    assert told in refusal("handout", *arguments)
    assert files_in(tmp_path) == {"taken/mine.txt": b"mine"}


def test_a_lecture_that_the_course_leaves_out_gets_a_warning(capsys):
    with using_course(OWN_COURSE):
        assert select_lectures([range(2), range(40, 43)]) == [0, 42]
    warning = "Warning: lecture 1 will be missing: not listed in course.toml\n"
    assert capsys.readouterr().err == warning
