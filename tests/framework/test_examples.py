"""The examples of the documents run, and print what the documents say."""

from __future__ import annotations

import os
import re
import runpy
import subprocess
import sys
from typing import NamedTuple

import pytest

from emulators.cli import main as command_line
from emulators.stdlib.loader import PROJECT

DOCUMENTS = (
    "docs/scripting.md",
    "docs/design.md",
    "docs/design/determinism.md",
    "docs/networks.md",
    "docs/properties.md",
    "docs/experiments.md",
    "docs/exploring.md",
    "docs/stepping.md",
    "docs/stress.md",
)
WITH_FRAGMENTS = ("docs/device.md",)
"""Documents in which only an example that shows its output is complete."""
EXAMPLE = re.compile(
    r"^```python\n(?P<code>.*?)^```\n(?:\n*```text\n(?P<shown>.*?)^```$)?", re.MULTILINE | re.DOTALL
)
A_TEST = re.compile(r"^def test_", re.MULTILINE)


class Example(NamedTuple):
    """A block of Python in a document, and what it prints if the document says so."""

    document: str
    line: int
    code: str
    shown: str | None


def examples():
    found = []
    for document in (*DOCUMENTS, *WITH_FRAGMENTS):
        text = (PROJECT / document).read_text(encoding="utf-8")
        for match in EXAMPLE.finditer(text):
            line = text.count("\n", 0, match.start()) + 1
            if match["shown"] or document in DOCUMENTS:
                found.append(Example(document, line, match["code"], match["shown"]))
    return found


def run_by_pytest(file):
    """Run an example that is a test, as the page says: with pytest."""
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", str(file)]
    environment = {**os.environ, "PYTHONPATH": str(PROJECT)}
    done = subprocess.run(command, cwd=file.parent, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.sampled(every=3)
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")  # files left open
@pytest.mark.parametrize("example", examples(), ids=lambda one: f"{one.document}:{one.line}")
def test_an_example_runs_and_prints_what_is_shown(example, tmp_path, monkeypatch, capsys):
    file = tmp_path / "test_example.py"
    file.write_text(example.code, encoding="utf-8")
    if A_TEST.search(example.code):
        return run_by_pytest(file)
    monkeypatch.chdir(PROJECT)
    runpy.run_path(str(file), run_name="__main__")
    if example.shown is not None:
        assert capsys.readouterr().out.expandtabs(4).rstrip() == example.shown.rstrip()


def test_every_document_has_examples():
    assert {example.document for example in examples()} == {*DOCUMENTS, *WITH_FRAGMENTS}


# -- what docs/running.md shows of changed programs


def changed_demo(folder, old, new):
    """Copy the demo into a folder of exercises, with one thing changed."""
    source = (PROJECT / "exercises" / "demo.py").read_text(encoding="utf-8")
    assert source.count(old) == 1
    exercises = folder / "exercises"
    exercises.mkdir()
    (exercises / "demo.py").write_text(source.replace(old, new), encoding="utf-8")
    return exercises


def said(monkeypatch, capsys, folder, command):
    """Run a command in a folder; what it prints of failures and departures, ready to compare."""
    monkeypatch.chdir(folder)
    command_line.main(command.split())
    return capsys.readouterr().err.strip()


def in_the_page(text):
    page = PROJECT / "docs" / "running.md"
    return f"```text\n{text}\n```" in page.read_text(encoding="utf-8")


PING_PONG = "--lecture 0 --algorithm PingPong --type async"


def test_a_failing_run_reports_as_the_page_says(monkeypatch, capsys, tmp_path):
    changed_demo(tmp_path, "message.source, is_ping", "message.sender, is_ping")
    printed = said(
        monkeypatch, capsys, tmp_path, f"--exercises exercises {PING_PONG} --devices 3 --seed 1"
    )
    page = (PROJECT / "docs" / "running.md").read_text(encoding="utf-8")
    (shown,) = re.findall(r"```text\n(Device 1 failed.*?)\n```", page, re.DOTALL)
    assert re.search(".*".join(map(re.escape, shown.split("…"))), printed, re.DOTALL), printed


def test_a_changed_program_departs_as_the_page_says(monkeypatch, capsys, tmp_path):
    said(monkeypatch, capsys, tmp_path, f"{PING_PONG} --devices 2 --seed 5 --record run.jsonl")
    changed_demo(tmp_path, "is_ping=False))", "is_ping=True))")
    printed = said(monkeypatch, capsys, tmp_path, "--exercises exercises --replay run.jsonl")
    assert in_the_page(printed), printed
