"""Commands are printed as they are typed, on each system."""

import subprocess

import pytest

from emulators.support.bootstrap.file_locations import chain_commands, format_command_line

WORDS = ["run", r"C:\my files\a.jsonl", "--check", "a,b", 'say "hi"', "end\\ \\", ""]


def test_a_posix_shell_gets_quotes_where_they_are_needed():
    assert format_command_line(["--replay", "my run", 5], windows=False) == "--replay 'my run' 5"


def test_windows_gets_double_quotes_and_keeps_its_backslashes():
    typed = format_command_line([r".venv\run.jsonl", r"C:\my files", "a,b"], windows=True)
    assert typed == r'.venv\run.jsonl "C:\my files" "a,b"'


@pytest.mark.parametrize("word", WORDS)
def test_a_program_on_windows_reads_the_word_that_was_meant(word):
    inner = format_command_line([word], windows=True).removeprefix('"').removesuffix('"')
    assert inner == subprocess.list2cmdline([f" {word}"])[2:-1]


def test_two_commands_are_joined_as_the_shell_can():
    assert chain_commands("a", "b", windows=False) == "a && b"
    assert chain_commands("a", "b", windows=True) == "a, then b"
