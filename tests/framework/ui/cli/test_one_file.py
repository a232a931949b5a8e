"""`--file` runs a program that belongs to no lecture, in every command that runs something."""

import io
import json
import shutil

import pytest

from tests.framework.command_line import ROOT, command, refusal

FILE = ("--file", "my-ping.py")
PROGRAM = (*FILE, "--algorithm", "PingPong")


@pytest.fixture(autouse=True)
def program(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    demo = (ROOT / "exercises" / "demo.py").read_text("utf-8")
    (tmp_path / "beside.py").write_text("")
    (tmp_path / "my-ping.py").write_text(f'"""Table tennis."""\nimport beside\n{demo}', "utf-8")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "words",
    [
        "--type sync",
        "--type async --check-determinism",
        "--type stepping --no-gui",
        "explore",
        "sweep --seeds 2",
        pytest.param("explore --jobs 2", marks=pytest.mark.slow),
        pytest.param("--type process", marks=pytest.mark.slow),
    ],
)
def test_a_command_runs_it_under_its_own_name(words, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO("exit\n"))
    done = command(*words.split(), *PROGRAM)
    assert (done.status, done.out[:22]) == (0, "my-ping.py, PingPong: ")


def test_its_page_has_the_title_of_its_docstring(tmp_path):
    command(*PROGRAM, "--record", "run.jsonl")
    assert command("export", "run.jsonl", "--to", "run.html", *FILE).status == 0
    assert "Table tennis, 3 devices" in (tmp_path / "run.html").read_text("utf-8")


def test_its_recording_runs_only_the_file_that_is_named():
    command(*PROGRAM, "--record", "run.jsonl")
    assert refusal("--replay", "run.jsonl").endswith("file my-ping.py: name it with --file")
    assert command("--replay", "run.jsonl", *FILE).status == 0


def test_its_result_has_no_lecture():
    assert json.loads(command(*PROGRAM, "--json").out)["lecture"] is None


def test_with_a_lecture_it_has_the_promises_of_that_lecture():
    assert "termination holds" in command(*PROGRAM, "--lecture", 0, "--check", "all").out


def test_its_algorithms_are_listed():
    assert command("--list", *FILE).out == "    my-ping.py: PingPong\n"


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (FILE, "--file my-ping.py --algorithm PingPong"),
        ((*FILE, "--algorithm", "Pingpong"), "my-ping.py has no algorithm 'Pingpong'"),
        (("--file", "other.py"), "there is no file other.py"),
        ((*PROGRAM, "--exercises", "."), "not allowed with argument --file"),
        ((*PROGRAM, "--check", "all"), "no lecture names properties for PingPong"),
    ],
)
def test_a_mistake_is_one_line(arguments, words):
    assert words in refusal(*arguments)


@pytest.mark.slow
@pytest.mark.parametrize(("source", "algorithm"), [("demo", "PingPong"), ("exercise18", "Naive")])
def test_it_may_lie_beside_the_framework_and_the_lectures(source, algorithm, tmp_path):
    for folder in ("emulators", "lectures"):
        shutil.copytree(ROOT / folder, tmp_path / folder, ignore=shutil.ignore_patterns("*.pyc"))
    shutil.copy(ROOT / "exercises" / f"{source}.py", tmp_path / "mine.py")
    done = command("--file", "mine.py", "--algorithm", algorithm, "--seed", 1, "--max-rounds", 3)
    assert (done.status, done.err) == (0, "")
