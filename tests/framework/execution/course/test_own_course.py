"""An instructor's own course, as docs/how-to/courses.md describes it, works in every command."""

import csv
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from emulators.api import scripts
from emulators.execution.course.catalog import using_course
from emulators.teaching.grading.cases.suites import load_cases
from tests.framework.command_line import ROOT, command, process, refusal, words_of
from tests.framework.views.export.window_and_page_texts import story_in

COURSE = ROOT / "tests" / "framework" / "data" / "own_course"
LARGEST = ("--lecture", 42, "--algorithm", "Largest")
SOLVED = ("--exercises", COURSE / "tests" / "solutions")
SOLUTION = (COURSE / "tests" / "solutions" / "exercise42.py").read_text("utf-8")
WRONG = SOLUTION.replace("max(self.largest, self", "min(self.largest, self")
GREETER = """
from emulators.api.students import Device, MessageStub
class Greeter(Device):
    def run(self): self.medium.send(MessageStub(self.index, 1 - min(self.index, 1)))
"""
COUNTING_COMMAND = """
from dataclasses import dataclass
from emulators.api.lectures import commands
@dataclass(frozen=True, kw_only=True)
class Count(commands.LectureCommand):
    command = "count"
    more: int = commands.option(0, "so many more", commands.values.whole_number, "N")
    def do(self, listener):
        row = commands.Row([str(len(self.run().devices) + self.more)], "good")
        table = commands.Table(["devices"], [row])
        return commands.CommandResult(self.algorithm, "good", table=table)
"""


def in_course(*arguments, course=COURSE):
    return command(*arguments, "--course", course)


@pytest.fixture
def course(tmp_path, monkeypatch):
    """A copy of the course, to change; the current folder lies beside it."""
    monkeypatch.chdir(tmp_path)
    return shutil.copytree(COURSE, tmp_path / "course", ignore=shutil.ignore_patterns("__py*"))


def change(file, old, new):
    """Replace a text in a file, and return the number of its line."""
    text = file.read_text("utf-8")
    file.write_text(text.replace(old, new, 1), "utf-8")
    return text[: text.index(old)].count("\n") + 1


def hand_in(folder, number=42, **files):
    for student, text in files.items():
        (folder / student).mkdir(parents=True)
        (folder / student / f"exercise{number}.py").write_text(text, "utf-8")
    return folder


def grades(course, handed_in, number=42):
    book = handed_in.with_name("grades.csv")
    asked = ("--lecture", number, "--submissions", handed_in, "--gradebook", book, "--seeds", 2)
    done = in_course("grade", *asked, course=course)
    with book.open(encoding="utf-8-sig", newline="") as file:
        return done, {row["submission"]: row for row in csv.DictReader(file)}


# -- finding it


def test_the_list_has_its_lectures_and_only_those_of_ours_that_it_keeps():
    assert [line for line in in_course("--list").out.splitlines() if line[0] != " "] == [
        "Lecture 0: A first look: ping and pong",
        "Lecture 42: The largest number",
        "Lecture 43: Greetings",
        "Lecture 44: Silence",
    ]


def test_a_lecture_that_is_left_out_is_said_to_be():
    words = refusal("--course", COURSE, "--lecture", 1, "--algorithm", "Gossip")
    assert words == "there is no lecture 1; course.toml leaves it out; choose from 0, 42, 43, 44"


def test_a_lecture_of_ours_runs_without_a_copy_of_its_template():
    assert "Finished" in in_course("--lecture", 0, "--algorithm", "PingPong").out


def test_the_next_command_knows_nothing_of_the_course():
    in_course("--list")
    assert refusal(*LARGEST).startswith("there is no lecture 42; choose from 0, 1, 2")


@pytest.mark.slow
def test_the_current_folder_is_the_course():
    script = f"import os, runpy, sys; os.chdir({str(COURSE)!r}); sys.path[0] = {str(ROOT)!r}; "
    done = process("-c", f"{script}runpy.run_module('emulators', run_name='__main__')", "--list")
    assert "Lecture 42: The largest number" in done.stdout


def test_a_template_alone_is_a_lecture(tmp_path):
    shutil.copy(COURSE / "exercises" / "exercise44.py", tmp_path)
    done = command("--exercises", tmp_path, "--lecture", 44, "--algorithm", "Silent")
    assert "Device 2 has said nothing" in done.out


@pytest.mark.parametrize("declared", [True, False])
def test_a_lecture_with_the_number_of_one_of_ours_replaces_it(declared, tmp_path):
    in_course("new", "--lecture", 1, "Numbers", course=tmp_path)
    if not declared:
        (tmp_path / "lectures" / "lecture1.py").unlink()
    assert in_course("--list", "--lecture", 1, course=tmp_path).out.startswith("Lecture 1: Numbers")
    assert "secret" not in in_course("--check", "list", "--lecture", 1, course=tmp_path).out


def test_the_list_of_one_algorithm_shows_what_is_declared():
    lines = [line.split() for line in in_course("--list", *LARGEST).out.splitlines()]
    assert ["must", "survive", "delay"] in lines
    assert ["the", "grader", "reads", "number,", "largest"] in lines


# -- running and searching


@pytest.mark.parametrize("network", ["sync", "async"])
def test_its_solution_keeps_its_promises(network):
    done = in_course(*LARGEST, *SOLVED, "--type", network, "--check", "all")
    assert done.status == 0
    verdict = "Finished: nothing_invented, largest_known and termination hold."
    assert done.out.splitlines()[-1].startswith(verdict)


def test_a_script_mentions_grade_after_it_has_left_the_course():
    result = scripts.run("Largest", lecture=42, course=COURSE, exercises=SOLVED[1])
    assert "This was one run" in str(result)


@pytest.mark.parametrize("network", ["async", pytest.param("process", marks=pytest.mark.slow)])
def test_a_template_gets_the_devices_modules_and_data_that_are_declared(network):
    done = in_course("--lecture", 43, "--algorithm", "Greeter", *SOLVED, "--type", network)
    assert "north has heard west" in done.out


def test_a_scenario_of_a_lecture_is_known_by_its_name():
    assert "Every message takes three rounds" in in_course("--network", "list").out


@pytest.mark.slow
def test_a_search_finds_the_mistake_of_a_wrong_solution(tmp_path):
    (tmp_path / "exercise42.py").write_text(WRONG)
    done = in_course("explore", *LARGEST, "--exercises", tmp_path, "--check", "all", "--json")
    assert done.status == 1
    assert "largest_known" in json.dumps(json.loads(done.out)["counterexample"])


@pytest.mark.slow
def test_the_command_below_a_search_shows_the_violation(tmp_path):
    (tmp_path / "exercise42.py").write_text(WRONG)
    asked = ("--exercises", tmp_path, "--check", "all", "--record", tmp_path / "run.jsonl")
    typed = (
        in_course("explore", *LARGEST, *asked)
        .out.split("Step through it: ")[1]
        .partition(" --gui")[0]
    )
    assert "largest_known is violated" in command(*words_of(typed)[2:]).out


def test_no_loss_overrules_the_loss_of_a_lecture_also_in_a_replay(course):
    change(course / DECLARATION, "    limits=", '    network=lambda _: {"loss": 1},\n    limits=')
    asked = (*LARGEST, *SOLVED, "--record", "run.jsonl")
    assert in_course(*asked, course=course).status == 1
    assert in_course(*asked, "--loss", 0, course=course).status == 0
    assert in_course("--replay", "run.jsonl", *SOLVED, course=course).status == 0


def test_a_search_names_the_faults_and_timeouts_that_it_has_not_tried(course):
    change(course / DECLARATION, '("delay",)', '("loss",)')
    change(course / "exercises" / "exercise44.py", "pass", "self.medium.wait_for_message(1)")
    solved = in_course("explore", *LARGEST, *SOLVED, "--devices", 2, course=course).out
    waiting = in_course("explore", "--lecture", 44, "--algorithm", "Silent", course=course).out
    assert "not tried: losses, which it must survive (--losses 1)" in solved
    assert ("--timeouts" in solved, "--timeouts" in waiting) == (False, True)


@pytest.mark.slow
def test_a_sweep_counts_its_messages():
    done = in_course("sweep", *LARGEST, *SOLVED, "--devices", 5, "--seeds", 2, "--json")
    assert json.loads(done.out)["rows"][0]["messages"]["mean"] == 8


def test_a_page_has_its_title_and_its_layout(tmp_path):
    page = tmp_path / "run.html"
    in_course("--lecture", 43, "--algorithm", "Greeter", *SOLVED, "--html", page)
    assert "Greetings, 4 devices" in page.read_text("utf-8")
    assert (1.0, 0.5) in story_in(page.read_text("utf-8")).steps[0].network.places


def test_a_recording_names_its_course_and_loads_nothing_by_itself(tmp_path):
    recording = tmp_path / "run.jsonl"
    in_course(*LARGEST, "--record", recording)
    assert "of the course Rings and numbers: name it with" in refusal("--replay", recording)
    assert str(COURSE) not in recording.read_text("utf-8")
    assert in_course("--replay", recording).status == 0


# -- grading


@pytest.mark.slow
def test_its_solution_gets_all_points_and_its_template_none():
    assert "3 of 3 points" in in_course("grade", "--lecture", 42, *SOLVED, "--seeds", 2).out
    assert "0 of 3 points" in in_course("grade", "--lecture", 42, "--seeds", 2).out


@pytest.mark.slow
def test_the_command_below_a_failed_case_plays_the_run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "mine.py").write_text(WRONG)
    report = json.loads(in_course("grade", "--lecture", 42, "--file", "mine.py", "--json").out)
    assert report["points"] == 0
    replayed = command(*words_of(report["cases"][0]["evidence"]["replay"])[2:])
    assert "largest_known is violated" in replayed.out


@pytest.mark.slow
def test_the_mistakes_of_a_new_lecture_fail_with_a_recording(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert in_course("new", "--lecture", 45, "Largest", course=tmp_path).status == 0
    solution = (tmp_path / "tests/solutions/exercise45.py").read_text("utf-8")
    (tmp_path / "exercises/exercise45.py").write_text(solution.replace("max(", "min("), "utf-8")
    done = in_course("grade", "--lecture", 45, "--jobs", 1, "--json", course=tmp_path)
    case = json.loads(done.out)["cases"][0]
    assert case["outcome"] == "failed", case["happened"]
    assert Path(case["evidence"]["recording"]).stat().st_size


def test_a_command_of_a_lecture_runs_its_first_algorithm_and_prints_its_table(course):
    (course / "course.toml").unlink()
    (folder := course / "lectures/lecture45_greeting").mkdir()
    declared = 'Lecture(commands={"count": Command("command:Count", "count")})'
    imports = "from emulators.api.lectures import Command, Lecture"
    (folder / "__init__.py").write_text(f"{imports}\nLECTURE = {declared}\n", "utf-8")
    (folder / "command.py").write_text(COUNTING_COMMAND, "utf-8")
    (course / "exercises/exercise45.py").write_text(GREETER, "utf-8")
    assert in_course("count", "--more", 2, course=course).out.split() == ["devices", "5", "Greeter"]


def test_a_student_who_renames_what_the_lecture_reads_is_told_so(tmp_path):
    (tmp_path / "exercise42.py").write_text(SOLUTION.replace("self.largest", "self.best"))
    told = in_course("grade", "--lecture", 42, "--exercises", tmp_path).out
    assert "Largest has no attribute largest, which the grader reads" in told
    assert "2 not tested" in told


def add_helper_package(course, sizes):
    """Move the sizes of the first case into a package that has the name of a provided one."""
    package = course / "tests" / "lectures" / "lecture01"
    if not package.exists():
        package.mkdir()
        (package / "__init__.py").write_text("")
        import_line = "from tests.lectures.lecture01.runs import SIZES"
        change(course / SUITE, "import case", f"import case\n{import_line}")
        change(course / SUITE, "(2, 3, 5, 8)", "SIZES")
    (package / "runs.py").write_text(f"SIZES = {sizes}")


def test_a_suite_gets_the_helpers_of_its_own_course_as_they_are_now(course):
    load_cases(1)  # loads the provided package
    with using_course(course):
        for sizes in ((2,), (2, 3)):
            add_helper_package(course, sizes)
            assert load_cases(42)[0].function.__globals__["SIZES"] == sizes
    assert load_cases(1)


@pytest.mark.very_slow
def test_a_helper_package_works_for_a_class_and_under_pytest(course, tmp_path):
    add_helper_package(course, (2, 3))
    solution = (course / "tests/solutions/exercise42.py").read_text("utf-8")
    _, rows = grades(course, hand_in(tmp_path / "class", ada=solution))
    assert float(rows["ada"]["points"]) == 3
    options = ("--lecture=42", "--exercises=tests/solutions")
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", SUITE, *options],
        cwd=course,
        env={**os.environ, "PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
    )
    assert "2 passed" in done.stdout, done.stdout + done.stderr


def test_suites_can_share_a_file_beside_them(course):
    (course / "tests" / "lectures" / "sizes.py").write_text("FEW = (2, 3)")
    change(course / SUITE, "import case", "import case\nfrom tests.lectures.sizes import FEW")
    change(course / SUITE, "(2, 3, 5, 8)", "FEW")
    assert "3 of 3" in in_course("grade", "--lecture", 42, *SOLVED, "--seeds", 1, course=course).out


@pytest.mark.very_slow
def test_a_link_to_notes_that_stay_behind_gets_a_warning(course):
    (course / "docs" / "notes.md").write_text("The answer is 99.")
    change(course / "docs" / "lectures" / "42.md", "## Tasks", "[Notes](../notes.md)")
    assert (
        "links to docs/notes.md" in in_course("handout", "out", "--lectures", 42, course=course).err
    )


@pytest.mark.very_slow
def test_a_class_is_graded(course, tmp_path):
    done, rows = grades(course, hand_in(tmp_path / "handed-in", right=SOLUTION, wrong=WRONG))
    assert (done.status, rows["right"]["points"], rows["wrong"]["points"]) == (0, "3", "0")


@pytest.mark.slow
def test_an_isolated_submission_gets_given_modules_and_data(course, tmp_path):
    solution = (course / "tests" / "solutions" / "exercise43.py").read_text("utf-8")
    _, rows = grades(course, hand_in(tmp_path / "handed-in", 43, right=solution), 43)
    assert (rows["right"]["points"], rows["right"]["note"]) == ("1", "")


@pytest.mark.slow
@pytest.mark.parametrize("file", ["solutions/exercise42.py", "lectures/test_lecture42.py"])
def test_a_submission_cannot_read_the_solution_or_the_suite(file, course, tmp_path):
    curious = f"open({str(course / 'tests' / file)!r}).close()\n{SOLUTION}"
    _, rows = grades(course, hand_in(tmp_path / "handed-in", curious=curious))
    assert (rows["curious"]["points"], rows["curious"]["status"]) == ("", "needs a look")
    assert file.partition("/")[2] in rows["curious"]["note"]
    stored = json.loads((tmp_path / "grades.results/curious.json").read_bytes())
    assert {verdict["points"] for verdict in stored["verdicts"]} == {0}


@pytest.mark.slow
def test_a_submission_that_changes_a_declared_property_gets_nothing(course, tmp_path):
    cheat = f"import lectures.lecture42 as own\nown.LargestKnown.end = lambda *_: None\n{WRONG}"
    _, rows = grades(course, hand_in(tmp_path / "handed-in", cheat=cheat))
    assert (rows["cheat"]["points"], rows["cheat"]["status"]) == ("", "needs a look")
    assert "LargestKnown.end" in rows["cheat"]["note"]


@pytest.mark.very_slow
def test_kept_results_are_graded_again_when_the_declaration_changes(course, tmp_path):
    handed_in = hand_in(tmp_path / "handed-in", right=SOLUTION)
    assert grades(course, handed_in)[1]["right"]["points"] == "3"
    change(course / "lectures" / "lecture42.py", "largest != largest", "largest != largest + 1")
    assert grades(course, handed_in)[1]["right"]["points"] == "0"


@pytest.mark.very_slow
def test_a_suite_beside_the_work_does_not_replace_ours_for_a_platform(tmp_path):
    in_course("new", "--lecture", 7, "Easier", course=tmp_path)
    shutil.copy(tmp_path / "tests" / "solutions" / "exercise7.py", tmp_path / "exercises")
    asked = ("grade", "--lecture", "7", "--exercises", "exercises", "--gradescope", "results.json")
    subprocess.run([sys.executable, ROOT / "exercise_runner.py", *asked], cwd=tmp_path, timeout=240)
    assert json.loads((tmp_path / "results.json").read_text("utf-8"))["score"] == 0


@pytest.mark.very_slow
def test_pytest_grades_by_its_suites():
    suites = str(COURSE / "tests" / "lectures")
    done = process("-m", "pytest", suites, f"--exercises={SOLVED[1]}", "-p", "no:cacheprovider")
    assert " 3 passed" in done.stdout


# -- mistakes of the instructor

SUITE, DECLARATION = "tests/lectures/test_lecture42.py", "lectures/lecture42.py"


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("file", "old", "new", "words"),
    [
        (SUITE, "import case", "import caes", "ImportError"),
        (SUITE, "def few_messages(run):", "def few_messages(run)", "expected ':'"),
        (SUITE, "points=2", "point=2", "TypeError"),
        (SUITE, "devices=(2, 3, 5, 8)", "devices=3", "TypeError"),
        (SUITE, "seeds=5", "seed=5", "TypeError"),
        (SUITE, "seeds=5", 'seeds=5, network={"los": 1}', "los"),
        (SUITE, "seeds=5", 'types=("asyn",)', "did you mean async?"),
        (SUITE, '"largest_known"', '"largest_know"', "did you mean largest_known?"),
        (SUITE, "len(run.devices) - 2", "len(run.nodes) - 2", "AttributeError"),
        (DECLARATION, "max(device.number", "max(device.numbr", "did you mean number?"),
        (DECLARATION, "{device.number for", "{device.number // 0 for", "ZeroDivisionError"),
        (DECLARATION, "Limits(rounds=200", "Limit(rounds=200", "NameError"),
        (DECLARATION, '("delay",)', '"delay"', "survives must be a tuple"),
        (DECLARATION, "devices=(2, 8)", "devices=8", "devices must be the smallest"),
    ],
)
def test_a_mistake_is_told_with_its_line(file, old, new, words, course):
    line = change(course / file, old, new)
    done = in_course("grade", "--lecture", 42, *SOLVED, "--seeds", 1, course=course)
    told = " ".join((done.out + done.err).split())
    assert done.status != 0
    assert f"your {'suite' if file == SUITE else 'declaration'}, line {line} of course/" in told
    assert words in told
    assert "report it" not in told
    assert "Traceback" not in told


@pytest.mark.very_slow
def test_a_mistake_in_a_suite_gives_nobody_a_grade(course, tmp_path):
    line = change(course / SUITE, "len(run.devices) - 2", "len(run.nodes) - 2")
    done, rows = grades(course, hand_in(tmp_path / "handed-in", right=SOLUTION))
    assert (done.status, rows["right"]["points"]) == (1, "")
    assert f"your suite, line {line} " in rows["right"]["note"]


def test_a_mistake_in_a_function_of_a_declaration_is_one_line(course):
    file = course / "lectures" / "lecture43_ring" / "__init__.py"
    line = change(file, "devices == 4", "device == 4")
    words = refusal("--course", course, "--lecture", 43, "--algorithm", "Greeter")
    assert words.startswith(f"your declaration, line {line} of course/lectures/lecture43_ring/")


def test_a_broken_declaration_stops_no_other_lecture(course):
    change(course / DECLARATION, "LECTURE =", "LECTURE = =")
    assert in_course("--lecture", 44, "--algorithm", "Silent", course=course).status == 0
    listed = in_course("--list", course=course)
    assert (listed.status, "Silence" in listed.out, "line" in listed.err) == (2, True, True)


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("lecture = [42]", "there is no key lecture"),
        ("lectures = 42", "lectures must be a list of numbers"),
        ("lectures = [45]", "lecture 45 has no file exercises/exercise45.py"),
        ("title = 1", "title must be a string"),
        ('locate = "no"', "locate must be true or false"),
        ('template = "theirs"', 'template must be "ours" or "original"'),
        ('template = ""', 'template must be "ours" or "original"'),
        ('template = ["ours"]', 'template must be "ours" or "original"'),
        ('[points.42]\ntemplate = "ours"', "template must come before all tables"),
    ],
)
def test_a_mistake_in_the_settings_is_one_line(text, words, course):
    (course / "course.toml").write_text(text)
    assert words in refusal("--course", course, "--list")


@pytest.mark.very_slow
@pytest.mark.parametrize("has_conftest", [True, False])
def test_the_entry_point_lets_pytest_run_a_suite_once(has_conftest, course):
    if not has_conftest:
        (course / "tests" / "lectures" / "conftest.py").unlink()
    (course / "exercises" / "exercise42.py").write_text(SOLUTION, "utf-8")
    assert (
        " 2 passed"
        in process("-m", "pytest", "-p", "emulators.pytest_entry", str(course / SUITE)).stdout
    )


@pytest.mark.very_slow
def test_pytest_tells_a_mistake_in_a_suite_in_one_line(course):
    line = change(course / SUITE, "points=2", "point=2")
    done = process("-m", "pytest", str(course / SUITE))
    assert f"your suite, line {line} of" in done.stdout
    assert "in <module>" not in done.stdout
