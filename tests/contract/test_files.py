"""Files and commands of commit 1392694: they open, run and end today as they did then."""

from __future__ import annotations

import csv
import io
import json
import os
import runpy
import shutil
import sys
import zipfile
from pathlib import Path
from typing import Any

import pytest

from tests.contract.published import (
    COMMANDS,
    FIXTURES,
    FOLDER,
    answer,
    published,
    words_of,
)
from tests.framework.command_line import ROOT, Answer, command, process
from tests.framework.recordings import as_old_recording

RECORDINGS = {**COMMANDS["recordings"], **COMMANDS["files"]}


@pytest.fixture(scope="session")
def stored(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the files that were stored then; no test changes them."""
    folder = tmp_path_factory.mktemp("stored")
    with zipfile.ZipFile(FIXTURES) as archive:
        archive.extractall(folder)
    for file in folder.glob("lecture 9*.jsonl"):
        file.write_bytes(file.read_bytes().replace(b"HERE", folder.as_posix().encode()))
    return folder


@pytest.fixture
def folder(stored: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The same folder as the current one, without what other tests have written."""
    monkeypatch.chdir(stored)
    for file in stored.glob("new.*"):
        file.unlink()
    return stored


@pytest.fixture
def run(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Run a command line in that folder."""

    def run(line: str) -> Answer:
        words, typed = words_of(line, folder)
        monkeypatch.setattr(sys, "stdin", io.StringIO(typed))
        return command(*words)

    return run


@pytest.mark.sampled(every=20)
@pytest.mark.parametrize("name", COMMANDS["recordings"])
def test_the_same_command_records_the_same_bytes(name: str, run: Any) -> None:
    line = COMMANDS["recordings"][name]
    with published(f"the recording of {name}: {line}"):
        said = run(line).err
        assert Path("new.jsonl").exists(), said
        new = as_old_recording(Path("new.jsonl").read_bytes()).splitlines()
        old = Path(f"{name}.jsonl").read_bytes().splitlines()
        for number, (then, now) in enumerate(zip(old, new, strict=False), start=1):
            assert now == then, f"line {number} was\n{then.decode()}\nand is now\n{now.decode()}"
        assert len(new) == len(old)


def exercises_of(line: str) -> str:
    return line.partition("--exercises ")[2].split()[0]


@pytest.mark.sampled(every=24)
@pytest.mark.parametrize("name", RECORDINGS)
def test_a_recording_replays_without_departure(name: str, run: Any) -> None:
    with published(f"recordings open on; this one is of {name}"):
        ended = run(f'--replay "{name}.jsonl" --exercises {exercises_of(RECORDINGS[name])} --json')
        assert json.loads(ended.out)["departure"] == "", ended.err


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("name", ["lecture 4, sync", "lecture 4, async", *COMMANDS["files"]])
def test_a_recording_opens_in_steps(name: str, run: Any) -> None:
    exercises = exercises_of(RECORDINGS[name])
    with published(f"recordings open in steps; this one is of {name}"):
        line = (
            f'--replay "{name}.jsonl" --exercises {exercises} --type stepping --no-gui < back;exit'
        )
        ended = run(line)
        assert f"replayed from {name}.jsonl" in ended.out, ended.err
        assert "Results" in ended.out
        assert "does something else" not in ended.err


def test_the_parts_of_several_machines_become_a_recording(run: Any) -> None:
    with published("parts of a recording are joined"):
        assert run("join new.jsonl part-0 part-1").status == 0
        assert run("--replay new.jsonl --exercises given --quiet").status == 0


# -- answers


def missing(then: Any, now: Any, where: str = "") -> list[str]:
    """Return what was in an answer in JSON and is not there any more, or is of another kind."""
    if isinstance(then, dict) and isinstance(now, dict):
        if now.get("judged") is False:  # corrected: what was not judged does not hold
            then = {key: value for key, value in then.items() if key != "holds"}
        lost = [f"{where}.{key}" for key in then if key not in now]
        return lost + [
            difference
            for key in then
            if key in now
            for difference in missing(then[key], now[key], f"{where}.{key}")
        ]
    if isinstance(then, list) and isinstance(now, list):
        return missing(then[0], now[0], f"{where}[0]") if then and now else []
    kinds = (int, float) if isinstance(then, (int, float)) else type(then)
    return [] if isinstance(now, kinds) else [f"{where} = {then!r}"]


@pytest.mark.sampled(every=24)
@pytest.mark.parametrize("name", COMMANDS["answers"])
def test_a_command_answers_as_it_did(name: str, folder: Path, run: Any) -> None:
    line = COMMANDS["answers"][name]
    then = json.loads(Path("answers.json").read_text(encoding="utf-8"))[name]
    with published(f"the answer to {line}"):
        ended = run(line)
        assert ended.status == then["status"], ended.err
        assert missing(then["json"], answer(ended.out, folder)) == []


# -- programs

with zipfile.ZipFile(FIXTURES) as _archive:
    EXAMPLES = [
        name for name in _archive.namelist() if name.startswith("examples/") and name[-1] == "y"
    ]


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("name", EXAMPLES)
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")  # files left open
def test_a_program_of_the_documents_prints_what_they_show(
    name: str, folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(ROOT)
    monkeypatch.setenv("TEACHING_FRAMEWORK_HASHES", "keep")  # no restart of Python
    program = folder / name
    with published(f"this program runs:\n\n{program.read_text(encoding='utf-8')}"):
        runpy.run_path(str(program), run_name="__main__")
        shown = program.with_suffix(".txt").read_text(encoding="utf-8")
        printed, shown = (  # Python 3.14 has shorter words for it
            text.expandtabs(4).rstrip().replace("integer division or modulo", "division")
            for text in (capsys.readouterr().out, shown)
        )
        assert printed == shown


# -- a class


def points(file: str) -> dict[str, dict[str, str]]:
    """Return the lines of a gradebook by the submission."""
    with Path(file).open(encoding="utf-8-sig", newline="") as lines:
        return {line["submission"]: line for line in csv.DictReader(lines)}


def test_the_kept_results_of_a_class_open_with_all_verdicts(folder: Path) -> None:
    grades = points("grades.csv")
    with published("grades.results/NAME.json, what is kept of a submission"):
        from emulators.grading.batch.record import loaded
        from emulators.grading.cases.suites import load_cases

        for name, line in grades.items():
            file = folder / "grades.results" / f"{name}.json"
            record = loaded(file, json.loads(file.read_text(encoding="utf-8"))["key"])
            assert record is not None
            assert record.report(load_cases(1)).points == float(line["points"]) + float(
                line["bonus"]
            )


@pytest.mark.slow
def test_a_class_goes_on_with_the_same_grades(tmp_path: Path, run: Any) -> None:
    then = points("grades.csv")
    for name in ("handed-in", "grades.results"):
        shutil.copytree(name, tmp_path / name)
    os.chdir(tmp_path)
    line = COMMANDS["class"]["a class"]
    with published(f"a class continues: {line}"):
        ended = run(line)
        assert ended.status == 0, ended.err
        now = points("grades.csv")
        assert now.keys() == then.keys()
        for name, row in then.items():  # new columns come after the old ones
            assert list(now[name].items())[: len(row)] == list(row.items())


@pytest.mark.slow
def test_a_suite_of_ones_own_judges_as_it_did(folder: Path) -> None:
    shutil.copy(FOLDER / "own_suite.py", folder / "test_lecture6.py")
    with published("suites as docs/writing-suites.md tells to write them"):
        from emulators.grading import Submission
        from emulators.grading.cases.suites import load_cases
        from emulators.grading.grader import Grader

        judging = Grader(load_cases(6, folder), Submission(6, folder / "solutions"))
        outcomes = {verdict.case.name: str(verdict.outcome) for verdict in judging.grade_all()}
        assert outcomes.pop("a_wrong_one_is_blamed") == "failed"
        assert set(outcomes.values()) == {"passed"}, outcomes


# -- options

OPTIONS = [
    (f"{group['line']} {option}", group["but"])
    for group in COMMANDS["options"].values()
    for option in group["options"]
]


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize(("line", "but"), OPTIONS, ids=[line for line, _ in OPTIONS])
def test_every_option_is_taken(line: str, but: str, run: Any) -> None:
    with published(line):
        said = run(line).err
        assert but in said, said


@pytest.mark.slow
def test_every_benchmark_has_its_name() -> None:
    with published("python3 benchmarks NAME"):
        known = process("benchmarks", "nothing").stderr
        assert [name for name in COMMANDS["benchmarks"]["names"] if name not in known] == []
