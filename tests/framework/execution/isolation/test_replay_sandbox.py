"""The commands of a report run a program as it was graded, and never change the user's files."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

import pytest

from emulators.api.scripts import in_steps, run
from emulators.api.suites import case
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.failures import evidence
from tests.framework.command_line import PING, ROOT, command, refusal, words_of
from tests.framework.teaching.classroom.batch.cheating_submissions import entry
from tests.framework.teaching.grading.small_submissions import (
    CASES,
    GREETER,
    all_say_the_same,
    handed_in,
    verdicts,
)

IMPORTS = "import os, sys\nfrom contextlib import suppress\nfrom pathlib import Path\n"
EMPTIES = "open('grades.csv', 'w').close()"


@pytest.fixture(autouse=True)
def users_files(tmp_path, monkeypatch):
    """Give the user and the program a file each, and check that they stay as they are."""
    files = [tmp_path / name / "grades.csv" for name in ("user", "program")]
    for file in files:
        file.parent.mkdir()
        file.write_text("mine")
    monkeypatch.chdir(tmp_path / "user")
    yield
    assert Path.cwd() == tmp_path / "user"
    assert [file.read_text() for file in files] == ["mine", "mine"]


@pytest.fixture
def graded(tmp_path):
    """Return what grades a program that fails, and returns the options of the report's command."""

    def grade(then="pass", at_load="", says="self.index", cases=CASES[:1]):
        source = f"{IMPORTS}{at_load}\n{GREETER.format(then=then, says=says)}"
        submission = handed_in(tmp_path / "program", source=source, out=tmp_path / "grading")
        [verdict] = verdicts(submission, cases)
        return words_of(verdict.evidence.replay)[2:]

    return grade


def assert_repeats_failure(*options):
    status, out, err = command(*options)
    assert status == 1, out + err
    assert "the devices say 0 and 1" in out + err
    assert "departs" not in out + err


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "line",
    [
        EMPTIES,
        "[file.unlink() for file in Path().glob('*.csv')]",
        "with suppress(OSError): os.remove({users_file!r})",
        "with suppress(OSError): os.system('echo > ' + {users_file!r})",
        "Path(__file__).with_name('grades.csv').write_text('')",
        "assert Path(__file__).with_name('grades.csv').read_text() == 'mine'",
        "assert not os.path.exists('grades.csv')",
        "assert os.system('clear') == 0",
    ],
)
@pytest.mark.parametrize("where", ["then", "at_load"])
def test_replay_is_harmless_and_faithful(where, line, graded):
    line = line.format(users_file=os.path.abspath("grades.csv"))
    assert_repeats_failure(*graded(**{where: line}))


def test_replay_repeats_a_refusal(graded):
    status, out, err = command(*graded(f"open({os.path.abspath('grades.csv')!r}, 'w')"))
    assert status == 1
    assert "for writing" in out + err
    assert "departs" not in out + err


def test_replay_keeps_the_folder_that_the_program_has_entered(graded):
    options = graded("Path('demo.py').read_text()", at_load="os.chdir(Path(__file__).parent)")
    assert_repeats_failure(*options)


def test_replay_loads_a_helper_that_is_found_through_the_own_file(graded, tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", sys.path.copy())
    (tmp_path / "program/lib").mkdir()
    (tmp_path / "program/lib/dice.py").write_text("from random import random")
    at_load = "sys.path.append(str(Path(__file__).with_name('lib')))\nimport dice"
    assert_repeats_failure(*graded("self.medium.log(dice.random())", at_load))


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("options", "output"),
    [
        (["--html", "run.html"], "run.html"),
        (["--record", "run.jsonl"], "run.jsonl"),
        (["--json", "run.json"], "run.json"),
        (["--log", "logs"], "logs/device-0.log"),
        (["--no-gui", "--type", "stepping", "--record", "run.jsonl"], "run.jsonl"),
    ],
)
def test_outputs_go_where_the_user_names_them(options, output, graded):
    command(*graded(f"{EMPTIES}; self.medium.log('hello')"), *options)
    assert Path(output).stat().st_size > 0


def test_recording_of_a_replay_keeps_the_sandbox(graded):
    _, recording, *program = graded(EMPTIES)
    command("--replay", recording, *program, "--record", "again.jsonl")
    assert_repeats_failure("--replay", "again.jsonl", *program)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "output"),
    [
        ("export {} --to run.svg", "run.svg"),
        ("explore --replay {} --step 1 --record found.jsonl", "found.jsonl"),
        ("stress --replay {} --record found.jsonl", "found.jsonl"),
    ],
)
def test_other_commands_open_the_recording_in_the_sandbox(words, output, graded):
    _, recording, *program = graded(f"{EMPTIES}; 1 / 0", at_load=EMPTIES)
    answer = command(*[word.format(recording) for word in words.split()], *program)
    assert Path(output).is_file(), answer
    if output.endswith(".jsonl"):
        assert "ZeroDivisionError" in command("--replay", output, *program).err


def test_script_stays_in_its_folder_between_steps(graded):
    _, recording, _, program = graded(EMPTIES)
    result = run(replay=recording, exercises=program)
    _, stepper = in_steps(replace(result.run.config, finding=None))
    stepper.go_to(1)
    assert Path("grades.csv").read_text() == "mine"
    stepper.finish()
    assert stepper.emulator.failures == []
    stepper.close()


def test_counterexample_of_a_search_is_replayed_in_the_sandbox(graded):
    @case("PingPong")
    def never_raises(submission):
        """No device raises an exception."""
        submission.schedules(devices=2).satisfy("deadlock")

    options = graded("1 / 0", at_load=EMPTIES, cases=get_cases(never_raises))
    assert "ZeroDivisionError" in command(*options).err


def test_replay_has_the_temporary_folder_that_its_case_has_named(graded):
    @case("PingPong")
    def names_a_folder(submission):
        """The devices say the same."""
        with tempfile.TemporaryDirectory() as folder:
            runs = submission.runs(devices=(2,), seeds=1, settings={"FOLDER": folder})
            runs.satisfy(all_say_the_same)

    then = "Path(FOLDER, 'counts').write_text(''); self.medium.log(FOLDER)"
    assert_repeats_failure(*graded(then, at_load="FOLDER = ''", cases=get_cases(names_a_folder)))


def test_command_for_a_run_without_a_recording_has_the_sandbox(graded, monkeypatch):
    monkeypatch.setattr(evidence, "MAX_REPEATED_MESSAGES", 0)
    options = graded(f"{EMPTIES}; 1 / 0", at_load=EMPTIES)
    assert "--replay" not in options
    assert "ZeroDivisionError" in command(*options, "--record", "run.jsonl").err
    assert "ZeroDivisionError" in command("--replay", "run.jsonl", "--exercises=../program").err


def test_plain_run_and_its_replay_have_no_rules(graded, tmp_path):
    command(*graded())
    handed_in(tmp_path / "program", "open('log.txt', 'w').close()")
    for options in ([*PING, "--record", "run.jsonl"], ["--replay", "run.jsonl"]):
        assert command(*options, "--exercises", "../program").status == 0
        os.remove("log.txt")


@pytest.mark.slow
@pytest.mark.parametrize(
    "words", ["explore", "stress --runs 9 --jobs 2", "sweep --seeds 2 --jobs 2"]
)
def test_option_confines_a_search_and_a_sweep(words, tmp_path):
    source = f"{EMPTIES}\n{GREETER.format(then=EMPTIES, says=7)}"
    handed_in(tmp_path / "program", source=source)
    answer = command(*words.split(), *PING[:4], "--exercises=../program", "--sandbox")
    assert answer.status == 0, answer


def test_sandbox_is_refused_where_it_would_not_hold():
    assert "--sandbox" in refusal(*PING, "--sandbox", "--type", "process")
    assert "--sandbox" in refusal("--replay", "run.jsonl", "--sandbox")


@pytest.mark.very_slow
def test_unmarked_recording_among_the_results_of_a_class_gets_the_sandbox(tmp_path):
    entry(at_load=EMPTIES, in_run="1 / 0").write(tmp_path / "class" / "ben")
    command("grade", "--lecture=1", "--seeds=1", "--submissions=../class", "--gradebook=book.csv")
    folder = Path("book.results/ben")
    recording = min(folder.glob("*.jsonl"))
    # Record the run as a release did that had no mark for graded runs.
    with recording.open(encoding="utf-8") as file:
        header = json.loads(file.readline())
    options = [f"--{name}={header[name]}" for name in ("lecture", "algorithm", "type", "seed")]
    options += [f"--exercises={(folder / 'submission').resolve()}", "--record=old.jsonl"]
    subprocess.run([sys.executable, ROOT / "exercise_runner.py", *options], cwd=tmp_path)
    shutil.move(tmp_path / "old.jsonl", recording)

    answer = command("--replay", recording, "--exercises", folder / "submission")
    assert "ZeroDivisionError" in answer.err


@pytest.mark.very_slow
@pytest.mark.parametrize(
    "call",
    [
        "breakpoint()",
        "import pdb; pdb.set_trace()",
        "from IPython.core.debugger import set_trace; set_trace()",
    ],
)
def test_debugger_works_in_a_replay(call, graded, tmp_path, monkeypatch):
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path / "ipython"))
    options = graded(f"{EMPTIES}; {call}; pass", at_load="HERE = __file__")
    done = subprocess.run(
        [sys.executable, ROOT / "exercise_runner.py", *options],
        input="p 6 * 7000\nlist\n" + "continue\n" * 5,
        capture_output=True,
        encoding="utf-8",
    )
    assert "42000" in done.stdout
    assert "print_result" in done.stdout
    assert "the devices say 0 and 1" in done.stdout + done.stderr
    assert "departs" not in done.stdout + done.stderr


@pytest.mark.slow
def test_check_reads_the_files_that_the_devices_have_written():
    books = {"BOOKS_FOLDER": "tests/lectures/books"}
    solutions = ROOT / "tests/solutions"
    result = run("MapReduceNetwork", lecture=9, exercises=solutions, settings=books, sandbox=True)
    assert result.passed, result
    assert os.listdir() == ["grades.csv"]
