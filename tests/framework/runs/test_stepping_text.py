"""The page on stepping: what it shows is what happens, and it names every key and command."""

import contextlib
import io
import re
import sys

import pytest

from emulators.cli import main as command_line
from emulators.cli.stepping.step_commands import COMMANDS, KEYS
from emulators.runs.stepping.breakpoints import NAMES, mark_named, parse_condition
from emulators.stdlib.loader import PROJECT
from tests.framework.walking import stepper

TEXT = (PROJECT / "docs" / "stepping.md").read_text(encoding="utf-8")
SHOWN = re.findall(r"^```text\n(.*?)^```$", TEXT, re.MULTILINE | re.DOTALL)
TYPED = re.compile(r"^printf '(.*)' \| python3 exercise_runner\.py (.*)$", re.MULTILINE)


@pytest.mark.parametrize("example", range(len(TYPED.findall(TEXT))))
def test_a_typed_example_prints_what_the_page_shows(monkeypatch, example):
    typed, command = TYPED.findall(TEXT)[example]
    monkeypatch.chdir(PROJECT)
    monkeypatch.setattr(sys, "stdin", io.StringIO(typed.replace("\\n", "\n")))
    printed = io.StringIO()
    with contextlib.redirect_stdout(printed):
        assert command_line.main(command.split()) == 0
    shown = ".*".join(map(re.escape, SHOWN[example].split("…\n")))
    assert re.match(shown, printed.getvalue().expandtabs(4), re.DOTALL)


def test_every_key_command_and_name_of_conditions_is_in_the_page():
    for key, _ in KEYS:
        assert f"\n| {key} |" in TEXT
    for command in COMMANDS.values():
        shown = (command.as_in or command.word, f"{command.word} {command.takes}")
        assert any(f"`{one}`" in TEXT for one in shown)
    for name in NAMES:
        assert f"`{name}`" in TEXT or f"`{name}[index]`" in TEXT


def test_every_condition_of_the_page_is_one():
    table = TEXT.partition("## Conditions")[2].partition("Names:")[0].partition("| --- | --- |")[2]
    rows = [row.split("|")[1] for row in table.splitlines() if row.startswith("|")]
    conditions = [condition for row in rows for condition in re.findall("`([^`]+)`", row)]
    walked = stepper()
    walked.step()
    conditions = [text for text in conditions if not mark_named(text)]
    assert len(conditions) > 8
    assert {parse_condition(text)(walked.emulator, walked.last) for text in conditions} <= {
        True,
        False,
    }
