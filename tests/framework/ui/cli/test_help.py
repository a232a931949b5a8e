"""`--help` fits on one screen, and `--help-all` has the rest."""

import argparse
import re

import pytest

from docs.tools.command_page import capture_parser
from emulators.search.experiments.measures import BUILTIN_MEASURES
from tests.framework.command_line import COMMANDS, PING, ROOT, command, process, refusal


@pytest.fixture(autouse=True)
def in_project_folder(monkeypatch):
    """From any other folder, the examples have the whole path of the script."""
    monkeypatch.chdir(ROOT)
    monkeypatch.setenv("COLUMNS", "120")


@pytest.mark.parametrize("name", ["", *COMMANDS])
def test_help_fits_on_one_screen(name):
    lines = command(*name.split(), "--help").out.splitlines()
    assert 0 < len(lines) <= 24
    assert max(map(len, lines)) <= 80


@pytest.mark.parametrize("name", COMMANDS)
def test_help_mentions_help_all_if_there_is_more(name):
    short, full = (command(name, flag).out for flag in ("--help", "--help-all"))
    assert ("--help-all" in short) == (short != full)


@pytest.mark.parametrize("name", COMMANDS)
def test_help_all_lists_every_option_that_is_not_hidden(name):
    text = command(name, "--help-all").out
    for flag, action in capture_parser(name).actions_by_flag.items():
        if action.help != argparse.SUPPRESS:
            assert re.search(rf"^  (\S+, )?{flag}[ ,\n]", text, re.MULTILINE), flag
    assert max(map(len, text.splitlines())) <= 80


@pytest.mark.parametrize("name", ["run", "grade", "watch", "export", "new"])
def test_help_all_names_every_flag_of_a_command_that_refuses_none(name):
    named_flags = re.findall(r"-[\w-]+", command(name, "--help-all").out)
    assert set(capture_parser(name).actions_by_flag) - set(named_flags) == {"--help-all"}


def test_help_is_wrapped_for_a_narrow_terminal(monkeypatch):
    monkeypatch.setenv("COLUMNS", "50")
    _examples, _, text = command("grade", "--help").out.partition("\n\n")
    assert max(map(len, text.splitlines())) <= 50


def test_sweep_help_lists_every_measure():
    assert set(BUILTIN_MEASURES) <= set(re.findall(r"\w+", command("sweep", "--help-all").out))


@pytest.mark.parametrize("name", ["run", "explore", "game", "watch", "keys"])
def test_help_has_a_short_flag(name):
    assert command(name, "-h").out == command(name, "--help").out


def test_suggestions_know_the_flags_that_help_leaves_out():
    assert "--topology" not in command("run", "--help").out
    assert "Did you mean --topology?" in refusal(*PING, "--topolgy", "ring")


def test_overview_groups_the_commands():
    groups = re.split(r"^For ", command("--help").out, flags=re.MULTILINE)[1:]
    students, instructors, machines = (
        re.findall(r"^  (\w+)", group, re.MULTILINE) for group in groups
    )
    assert {"run", "grade", "game"} <= set(students)
    assert (instructors, machines) == (["handout", "site"], ["keys", "join"])


def test_top_level_help_all_has_the_overview_and_run():
    text = command("--help-all").out
    assert text.startswith(command("--help").out)
    assert text.endswith(command("run", "--help-all").out)


def test_top_level_help_all_needs_no_packages():
    shown = process("-S", "exercise_runner.py", "--help-all")
    assert (shown.returncode, shown.stderr) == (0, "")
