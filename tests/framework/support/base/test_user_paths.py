"""Relative paths keep their meaning, and their spelling, if a program calls `os.chdir`."""

import json
from pathlib import Path

import pytest

from emulators.api import scripts
from emulators.engine.options import values
from tests.framework.command_line import command

PROGRAM = """\
import os

from emulators.api.students import Device

os.chdir(os.path.dirname(os.path.abspath(__file__)))
FAILS = False


class Wanderer(Device):
    def run(self):
        if FAILS:
            raise ValueError("lost")
"""
WANDERER = ("--file", "work/demo.py", "--algorithm", "Wanderer")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    (tmp_path / "work").mkdir()
    (tmp_path / "work" / "demo.py").write_text(PROGRAM)
    (tmp_path / "safety.py").write_text("def fine(devices):\n    return True\n")
    (tmp_path / "slow.toml").write_text("latency = 2\n")
    (tmp_path / "edges.txt").write_text("0 1\n1 2\n")
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("typed", ["run.jsonl", ".", str(Path("..", "runs", "run.jsonl"))])
def test_path_option_is_absolute_and_shown_as_typed(typed):
    path = values.path(typed)
    assert path == Path.cwd() / typed
    assert f"{path}" == typed


def test_absolute_path_is_shown_as_typed(tmp_path):
    assert f"{values.path(tmp_path / 'run.jsonl')}" == str(tmp_path / "run.jsonl")


def test_outputs_go_to_the_users_folder(tmp_path):
    assert command(*WANDERER, "--record", "run.jsonl", "--json", "run.json").status == 0
    assert json.loads((tmp_path / "run.json").read_text())
    assert (tmp_path / "run.jsonl").is_file()


def test_report_names_the_file_from_the_users_folder():
    answer = command(*WANDERER, "--set", "FAILS=True")
    assert "work/demo.py, line 12" in answer.out + answer.err
    assert 'raise ValueError("lost")' in answer.out + answer.err


@pytest.mark.parametrize("name", ["run", "explore", "stress"])
def test_inputs_are_found_after_the_program_has_moved(name):
    runs = ["--runs", 2, "--jobs", 1] if name == "stress" else []
    inputs = ["--check", "safety.py:fine", "--topology", "edges.txt"]
    assert command(name, *WANDERER, *inputs, *runs).status == 0


@pytest.mark.slow
def test_workers_of_a_sweep_find_the_inputs(tmp_path):
    inputs = ["--check", "safety.py:fine", "--network", "slow.toml", "--devices", "2,3"]
    answer = command("sweep", *WANDERER, *inputs, "--jobs", 2, "--csv", "s.csv")
    assert answer.status == 0
    assert (tmp_path / "s.csv").is_file()


def test_script_keeps_its_working_folder(tmp_path):
    scripts.run("Wanderer", file="work/demo.py", record="run.jsonl")
    assert Path.cwd().samefile(tmp_path)
    assert (tmp_path / "run.jsonl").is_file()
