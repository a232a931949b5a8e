"""Grading with plain pytest, in a checkout, a handout and a course of one's own."""

import json
import os
import shutil
import subprocess
import sys
import venv
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from emulators.teaching.grading.mutants import load_mutants
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import ROOT, command, process, words_of
from tests.framework.teaching.handout.courses import append, hand_out, own_course

SEEDS = "--grading-seeds=2"


def typed(folder, *options, python=sys.executable, **variables):
    """Run pytest in a folder, without the plugins of other tests; return status and lines."""
    environment = {**os.environ, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "COLUMNS": "80"}
    for name in ("PYTHONPATH", "PYTHONHASHSEED", "CI"):
        environment.pop(name, None)
    done = subprocess.run(
        [python, "-m", "pytest", *map(str, options)],
        cwd=folder,
        env=environment | {"PYTHONIOENCODING": "utf-8"} | variables,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
    )
    assert "Traceback" not in done.stdout
    return done.returncode, [line for line in done.stdout.splitlines() if line]


def failures(lines):
    return [line for line in lines if line.startswith(("FAILED ", "ERROR "))]


def explained_failures(lines):
    return [line for line in failures(lines) if "same cause as test_" not in line]


def junit_counts(file):
    suite = ET.parse(file).find("testsuite")
    return [int(suite.get(kind)) for kind in ("failures", "errors", "skipped")]


def solve(handout, lecture, more="", replaced=()):
    text = pasted(f"exercise{lecture}")
    for old, new in replaced:
        text = text.replace(old, new)
    (handout / "exercises" / f"exercise{lecture}.py").write_text(f"{text}\n{more}", "utf-8")


@pytest.fixture(scope="module")
def untouched(tmp_path_factory):
    folder = tmp_path_factory.mktemp("handout")
    hand_out(folder, "--lectures", "1,2")
    typed(folder, "--lecture", 2)  # its copies need not compile the framework again
    return folder


@pytest.fixture
def handout(untouched, tmp_path):
    return shutil.copytree(untouched, tmp_path / "handout")


@pytest.mark.very_slow
def test_a_forgotten_debugger_is_named_below_the_points(handout):
    solve(handout, 1, "import pdb; pdb.set_trace()")
    status, lines = typed(handout, "--lecture", 1, "--algorithm", "RingGossip", SEEDS)
    assert status == 0
    assert sum(line.startswith("Note: the call to a debugger in") for line in lines) == 1


@pytest.fixture
def wrong(handout):
    """A handout in which lecture 2 has one mistake, that several cases depend on."""
    mutant = next(found for found in load_mutants(2) if found.name == "longer_offers_are_taken")
    solve(handout, 2, replaced=mutant.replacements)
    return handout


@pytest.mark.very_slow
def test_a_checkout_grades_a_lecture_and_nothing_of_the_framework():
    options = ("--lecture", 7, "--exercises", "tests/solutions", "-p", "no:cacheprovider")
    status, lines = typed(ROOT, *options, "--grading-seeds=1")
    graded = command("grade", *options[:4], "--seeds", 1).out.splitlines()[-1]
    assert (status, f"Lecture 7: {graded}" in lines) == (0, True)
    assert lines[-2].startswith("This graded the exercises; `python")
    assert f" {graded.partition(': ')[2]}, {graded.partition(':')[0]} in " in lines[-1]


@pytest.mark.slow
def test_a_checkout_names_its_own_tests_when_it_only_collects():
    _, lines = typed(ROOT, "tests", "--lecture=1", "--collect-only", "-q", "-p", "no:cacheprovider")
    assert lines[-2].endswith(" tests` tests the framework.")


@pytest.mark.very_slow
def test_an_untouched_handout_passes_only_if_not_all_is_required(handout):
    status, lines = typed(handout, "--junitxml=j.xml", "--no-require-all")
    assert status == 0
    assert "= 18 skipped, 0 of 19 points, 0 of 8 bonus points in " in f"={lines[-1]}"
    assert lines[-2] == "Unfinished tasks are skipped; --require-all fails them."
    report = ET.parse(handout / "j.xml")
    assert report.find(".//property[@name='points']").get("value").startswith("0 of 19 points")
    assert "not implemented yet: Gossip.run" in report.find(".//skipped").get("message")


@pytest.mark.very_slow
def test_skips_have_their_reasons(untouched):
    _, lines = typed(untouched, "--lecture", 1, "-rs", "--no-require-all")
    skips = [line for line in lines if line.startswith("SKIPPED [1] ")]
    assert len(skips) == 10
    assert all(": not implemented yet: " in line for line in skips)


@pytest.mark.very_slow
def test_a_slip_is_in_the_summary_and_the_turns_fit_the_terminal(handout):
    solve(handout, 1, replaced=[("not self.knows_everything()", "not self.knows_everything")])
    _, lines = typed(handout, "--lecture", 1, "-x", SEEDS, COLUMNS="60")
    assert failures(lines)[0].endswith("write self.knows_everything().")
    turns = "\n".join(lines).partition("Turn by turn")[2].partition("Step through it")[0]
    assert 50 < max(map(len, turns.splitlines())) <= 60


@pytest.mark.very_slow
def test_a_missed_bonus_ends_with_its_verdict(tmp_path):
    source = pasted("exercise7").replace("message.decided()", "message.decided")
    (tmp_path / "exercise7.py").write_text(source, "utf-8")
    suite = ROOT / "tests" / "lectures" / "test_lecture7.py"
    _, lines = typed(tmp_path, suite, f"--exercises={tmp_path}", SEEDS)
    turns, _, verdict = " ".join(lines).partition("FAILED")
    assert "Turn by turn" in turns
    assert "decided is a method" in verdict


@pytest.mark.very_slow
def test_an_untouched_handout_fails(handout):
    status, lines = typed(handout)
    assert status == 1
    assert " - not implemented yet: Gossip.run: continue until" in failures(lines)[0]


@pytest.mark.very_slow
@pytest.mark.parametrize("more", [(), ("-p", "xdist", "-n", "2")], ids=["alone", "xdist"])
def test_one_mistake_is_explained_once_with_the_counts_and_points_of_grade(wrong, more):
    status, lines = typed(wrong, "--lecture", 2, SEEDS, "--junitxml=pytest.xml", *more)
    grade = ("grade", "--lecture", 2, "--seeds", 2, "--exercises", wrong / "exercises", "--json")
    files = ("--record", wrong / "by grade", "--junit", wrong / "grade.xml")
    graded = json.loads(command(*grade, *files).out)
    assert (status, len(explained_failures(lines))) == (1, 1)
    assert sum("Step through it" in line for line in lines) == 1
    assert junit_counts(wrong / "pytest.xml") == junit_counts(wrong / "grade.xml")
    failed = [case for case in graded["cases"] if case["outcome"] == "failed"]
    assert any(line.endswith(failed[0]["happened"]) for line in failures(lines))
    required = sum(case["points"] for case in graded["cases"] if not case["bonus"])
    points = f"{required:g} of 8 points, {graded['points'] - required:g} of 6 bonus points"
    bonus_count = sum(case["bonus"] for case in failed)
    assert f" {len(failed) - bonus_count} failed, " in lines[-1]
    assert f" {bonus_count} xfailed, " in lines[-1]
    assert f", {points} in " in lines[-1]
    assert lines[-2].endswith("grade --lecture 2 --seeds 2 --locate")


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("code", "reason"),
    [("GossipMessage.__init__ = lambda *_: {}[0]", "KeyError: 0"), ("def (", "invalid syntax")],
)
def test_an_exception_that_all_cases_meet_is_explained_once(handout, code, reason):
    solve(handout, 1, code)
    status, lines = typed(handout, "--lecture", 1, SEEDS, "--junitxml=pytest.xml")
    (failure,) = explained_failures(lines)
    assert (status, reason in failure) == (1, True)
    grade = ("grade", "--lecture", 1, "--seeds", 2, "--exercises", handout / "exercises")
    command(*grade, "--record", handout / "by grade", "--junit", handout / "grade.xml")
    assert junit_counts(handout / "pytest.xml") == junit_counts(handout / "grade.xml")


@pytest.mark.very_slow
def test_a_case_that_is_chosen_alone_explains_the_one_it_needs(wrong):
    _, whole = typed(wrong, "--lecture", 2, SEEDS, "-x")
    status, alone = typed(wrong, "-k", "no_table_is_sent", SEEDS)
    assert status == 1
    assert failures(whole)[0].partition(" - ")[2] in " ".join(" ".join(alone).split())


@pytest.mark.very_slow
def test_a_partial_run_has_no_points(handout):
    solve(handout, 1)
    _, lines = typed(handout, "-k", "ring_is_respected", SEEDS, "--junitxml=j.xml")
    assert lines[-2] == "Lecture 1: no total, because only 1 of 10 cases ran: 1 passed"
    assert "points" not in lines[-1]
    assert ET.parse(handout / "j.xml").find(".//property[@name='points']") is None


FORGETFUL_GOSSIP = """
class Gossip(Gossip):
    def run(self):
        if self.number_of_devices not in {sizes}:
            super().run()
"""


@pytest.mark.very_slow
def test_last_failed_finds_a_second_mistake_behind_the_first(handout):
    solve(handout, 1, FORGETFUL_GOSSIP.format(sizes=(2, 50)))
    typed(handout, "--lecture", 1, "--algorithm", "Gossip", SEEDS)
    solve(handout, 1, FORGETFUL_GOSSIP.format(sizes=(50,)))
    status, lines = typed(handout, "--lf", "--lecture", 1, SEEDS)
    (failure,) = failures(lines)
    assert (status, "::test_fifty_devices" in failure) == (1, True)


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("original", "copy"),
    [
        ("tests/lectures/test_lecture1.py", "tests/lectures/test_lecture1 2.py"),
        ("tests/lectures/test_lecture1.py", "tests/lectures/test_lecture1-LAPTOP.py"),
        ("tests/lectures/test_lecture1.py", "tests/lectures/test_lecture1 (conflicted copy).py"),
        ("tests/lectures/test_lecture1.py", "tests/lectures/test_lecture1.sync-conflict-7.py"),
        ("tests/lectures/test_lecture1.py", "tests/lectures/test_lecture1_old.py"),
        ("tests/lectures/test_lecture1.py", "tests/test_lecture1.py"),
        ("tests/lectures/lecture01", "tests/lectures/lecture01 2"),
        ("tests/lectures", "tests/lectures 2"),
        ("conftest.py", "conftest-LAPTOP.py"),
    ],
)
def test_a_copy_is_named_and_changes_no_points(handout, original, copy):
    duplicate = shutil.copy if original.endswith(".py") else shutil.copytree
    duplicate(handout / original, handout / copy)
    status, lines = typed(handout)
    assert (status, " skipped, 0 of 19 points, 0 of 8 bonus points" in lines[-1]) == (1, True)
    assert lines[-2] == f"Ignored, as a copy or as cases outside a suite: {copy}"


@pytest.mark.slow
def test_a_broken_copy_in_a_course_of_ones_own_is_not_imported(tmp_path):
    course = own_course(tmp_path / "course")
    (course / "tests/lectures/test_lecture43 2.py").write_text("<<<<<<< half a file")
    status, lines = typed(course, "tests/lectures", "--lecture", 43, PYTHONPATH=str(ROOT))
    assert (status, lines[-2].endswith(": tests/lectures/test_lecture43 2.py")) == (1, True)


@pytest.mark.very_slow
def test_hashes_are_fixed_and_a_warning_is_no_failure_as_for_grade(
    handout,
):
    check = "import sys, warnings\nassert not sys.flags.hash_randomization\nwarnings.warn('old')\n"
    solve(handout, 1, check)
    status, lines = typed(handout, "-k", "ring_is_respected", SEEDS, "-W", "error")
    assert (status, " 1 passed" in lines[-1]) == (0, True)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("start", "has_random_hashes"),
    [("pass", 0), ("sys.settrace(lambda *_: None)", 1), ("sys.modules['ipykernel'] = sys", 0)],
    ids=["editor", "debugger", "notebook"],
)
def test_pytest_main_grades_with_fixed_hashes_unless_its_own_process_is_needed(
    handout, start, has_random_hashes
):
    solve(handout, 1, f"\nimport sys\nassert sys.flags.hash_randomization == {has_random_hashes}\n")
    run_with_random_hashes(
        handout,
        f"import sys, pytest; {start}\n"
        f"assert not pytest.main(['--lecture=1', '-k', 'ring_is_respected', '{SEEDS}'])",
    )


@pytest.mark.very_slow
def test_the_command_line_replays_what_the_grading_of_a_script_has_recorded(handout):
    (handout / "exercises" / "exercise1.py").write_text(
        "from emulators.Device import Device\n"
        "from emulators.MessageStub import MessageStub\n"
        "class Gossip(Device):\n"
        "    def run(self): self.medium.send(Letters(self.index, 0)); raise ValueError\n"
        "class Letters(MessageStub):\n"
        "    def __init__(self, *ends): super().__init__(*ends); self.text = ''.join(ALPHABET)\n"
        "ALPHABET = set('abcdefghijklm')\n"
    )
    script = "from emulators.api.scripts import grade; grade(1, algorithm='Gossip', seeds=1)"
    run_with_random_hashes(handout, script)
    recording = next(handout.glob("grading/*.jsonl"))
    replay = process(str(handout / "exercise_runner.py"), "--replay", str(recording))
    assert "ValueError" in replay.stderr
    assert "something else" not in replay.stderr


def run_with_random_hashes(folder, script):
    environment = {**os.environ, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTHONHASHSEED": "1"}
    subprocess.run([sys.executable, "-c", script], cwd=folder, env=environment, check=True)


@pytest.mark.very_slow
def test_tests_of_ones_own_run_too_but_no_other_course_in_the_folder(handout, untouched):
    append(handout / "test_mine.py", "def test_mine():\n    assert True\n")
    shutil.copytree(untouched, handout / "last year")
    assert " 1 passed, 18 skipped" in f" {typed(handout, '--no-require-all')[1][-1]}"


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("options", "status"),
    [
        ("", 0),
        ("--exercises=week 1/ben", 0),
        ("--lecture=1,--exercises=week 1/ben", 0),
        ("--lecture=1,--exercises,week 1/ben", 4),
        ("--lecture=1,--exercises,week 1/ben/exercises", 4),
    ],
)
def test_pytest_runs_no_conftest_or_test_of_a_submission(handout, options, status):
    submission = shutil.copytree(handout / "exercises", handout / "week 1/ben")
    shutil.copytree(handout / "exercises", submission / "exercises")
    for name in ("conftest.py", "test_mine.py"):
        append(submission / name, "open('has_run', 'w').close()\n")
    answer = typed(handout, "--collect-only", *filter(None, options.split(",")))
    assert (answer[0], (handout / "has_run").exists()) == (status, False)


@pytest.mark.slow
def test_a_named_lecture_leaves_out_other_tests(handout):
    append(handout / "exercises/test_mine.py", "import absent\n")
    status, lines = typed(handout, "--lecture", 1)
    assert (status, " 9 failed, 1 skipped, 0 of 11 points" in lines[-1]) == (1, True)


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("options", "status", "words"),
    [
        ("--lecture 7", 4, "there is no suite for lecture 7; there are suites for 1, 2"),
        ("--lecture 1 --algorithm Foo", 1, "the suite does not test an algorithm 'Foo'"),
        ("--course nowhere", 4, "nowhere is not a course: there is no such folder"),
        ("--grading-seeds 0", 4, "0 is not a positive number"),
    ],
)
def test_a_wrong_option_is_named(untouched, options, status, words):
    answer = typed(untouched, *options.split())
    assert (answer[0], words in "\n".join(answer[1])) == (status, True)


@pytest.mark.very_slow
def test_a_course_of_ones_own_is_graded_in_its_folder_and_from_a_checkout(tmp_path):
    course = tmp_path / "course"
    course.mkdir()
    command("new", "--lecture", 42, "Largest", "--course", course)
    solved = f"--exercises={course / 'tests' / 'solutions'}"
    for status, lines in (
        typed(course, "--exercises=tests/solutions", PYTHONPATH=str(ROOT)),
        typed(ROOT, f"--course={course}", solved, "-p", "no:cacheprovider"),
    ):
        assert (status, [line[:11] for line in lines if "Lecture" in line]) == (0, ["Lecture 42:"])
    (line,) = typed(course)[1]
    assert f'type: pytest "--course={course}"' in line


@pytest.mark.slow
def test_a_course_with_the_settings_of_an_earlier_release_is_graded(tmp_path):
    course = own_course(tmp_path / "course")
    shutil.copy(course / "tests/solutions/exercise43.py", course / "exercises")
    status, lines = typed(course, "tests/lectures", "--lecture", 43, PYTHONPATH=str(ROOT))
    assert (status, "1 passed, 1 of 1 points" in lines[-1]) == (0, True)


@pytest.fixture
def bare_python(tmp_path):
    """A Python that has pytest, but none of our packages."""
    venv.create(tmp_path / "bare")
    executable = "python.exe" if os.name == "nt" else "python"
    python = next((tmp_path / "bare").glob(f"*/{executable}"))
    site = os.path.dirname(os.path.dirname(pytest.__file__))
    packages = next((tmp_path / "bare").rglob("site-packages"))
    for name in ("pytest", "_pytest", "pluggy", "iniconfig", "packaging", "pygments", "py.py"):
        (shutil.copy if name == "py.py" else shutil.copytree)(f"{site}/{name}", packages / name)
    if os.name == "nt":
        shutil.copytree(f"{site}/colorama", packages / "colorama")
    return python


@pytest.mark.very_slow
def test_a_pytest_without_our_packages_continues_in_the_venv(handout, bare_python):
    venv.create(handout / ".venv")
    packages = next((handout / ".venv").rglob("site-packages"))
    (packages / "ours.pth").write_text(os.path.dirname(os.path.dirname(pytest.__file__)))
    status, lines = typed(handout, "--lecture", 2, python=bare_python, PIP_NO_INDEX="1")
    assert (status, "0 of 8 points" in lines[-1]) == (1, True)


@pytest.mark.slow
@pytest.mark.parametrize("folder", ["contract", "exercises", "framework/engine/kernel", "manual"])
def test_missing_tools_of_the_frameworks_tests_are_one_line(folder, bare_python):
    installed = Path(pytest.__file__).parents[1]
    packages = next(bare_python.parents[1].rglob("site-packages"))
    for name in ("greenlet", "msgspec"):
        shutil.copytree(installed / name, packages / name)
    status, (line,) = typed(ROOT, f"tests/{folder}", python=bare_python)
    assert (status, "`python3 tests`" in line, "tests/requirements.txt" in line) == (4, True, True)


@pytest.mark.slow
@pytest.mark.parametrize(("code", "expected"), [("pass", (0, False)), ("import absent", (1, True))])
def test_a_missing_tool_of_other_tests_is_named_only_after_a_failure(tmp_path, code, expected):
    (tmp_path / "conftest.py").write_text(
        "from tests import required_tools\n"
        "required_tools.missing_for_tests = lambda: ['absent>=1']\n"
        "pytest_configure = required_tools.require_tools\n"
    )
    (tmp_path / "test_one.py").write_text(f"def test_one():\n    {code}\n")
    status, lines = typed(tmp_path, "--tb=no", PYTHONPATH=str(ROOT))
    assert (status, "such as absent>=1: type `python3 tests`" in lines[-2]) == expected


@pytest.mark.slow
def test_a_missing_package_is_one_line_with_the_command_that_installs_it(untouched, bare_python):
    editor = [bare_python, "-E", "-c", "import pytest; raise SystemExit(pytest.main([]))"]
    result = subprocess.run(editor, cwd=untouched, capture_output=True, text=True)
    (line,) = result.stderr.strip().splitlines()
    assert result.returncode == 4
    assert words_of(line)[-6:] == ["-m", "pip", "install", "--upgrade", "greenlet", "msgspec"]
