"""The line that shows the progress of a silent command, in a real terminal."""

import contextlib
import os
import re
import select
import subprocess
import sys

import pytest

from tests.framework.command_line import ROOT, write_exercise

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="Windows has no pseudo-terminals")

ERASE = "\r\x1b[K"
HASTY = """
import sys, time
from emulators.support.bootstrap import status_line
from emulators.support.bootstrap.progress import Progress, with_progress
status_line.SILENCE_SECONDS, status_line._REDRAW_SECONDS = 0.02, 0.01
"""
MAIN = "from emulators.ui.cli.main import main; main()"
EXERCISE = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Ring(Device):
    def run(self):
        while True:
            self.medium.send(MessageStub(self.index, (self.index + 1) % self.number_of_devices))
            self.medium.wait_for_next_round()
            self.medium.receive_all()
"""


class Terminal:
    def __init__(self, end):
        self.end, self.text = end, ""

    def until(self, pattern):
        """Read until the terminal has got some text, or with None until the command ends."""
        while pattern is None or not re.search(pattern, self.text):
            assert select.select([self.end], [], [], 60)[0], self.text
            read = b""
            with contextlib.suppress(OSError):
                read = os.read(self.end, 4096)
            if not read:
                assert pattern is None, self.text
                return
            self.text += read.decode()

    def screen(self):
        """Return the lines that are left when the command has ended."""
        self.until(None)
        return [line.rpartition(ERASE)[2] for line in self.text.split("\r\n")]


@contextlib.contextmanager
def in_terminal(code, *arguments, kind="xterm", **streams):
    ours, theirs = os.openpty()
    with subprocess.Popen(
        [sys.executable, "-c", HASTY + code, *arguments],
        cwd=ROOT,
        env={**os.environ, "TERM": kind, "NO_COLOR": "1"},
        **{"stdin": theirs, "stdout": theirs, "stderr": theirs, **streams},
    ) as child:
        os.close(theirs)
        try:
            yield Terminal(ours)
        finally:
            child.kill()
            os.close(ours)


def test_the_line_makes_room_for_output_and_leaves_nothing_behind():
    code = "for name in with_progress('Reading', 'ab', 'files'): sys.stdin.readline(); print(name)"
    keys, typist = os.pipe()
    with in_terminal(code, stdin=keys) as terminal:
        for done in ("0", "1"):
            terminal.until(rf"Reading: \[[#-]+\] {done} of 2 files")
            os.write(typist, b"\n")
        assert terminal.screen() == ["a", "b", ""]
    os.close(keys)
    os.close(typist)


def test_short_work_shows_nothing():
    code = "status_line.SILENCE_SECONDS = 600\nwith Progress('Reading'): time.sleep(0.1)"
    with in_terminal(code) as terminal:
        terminal.until(None)
        assert terminal.text == ""


def test_a_line_that_is_begun_is_not_overwritten():
    code = "with Progress('Reading'): print('a', end='', flush=True); time.sleep(0.1); print('b')"
    with in_terminal(code) as terminal:
        assert terminal.screen() == ["ab", ""]


def test_a_prompt_is_not_overwritten():
    code = "with Progress('Reading'): time.sleep(0.1); print(input('name? '))"
    with in_terminal(code) as terminal:
        terminal.until(r"name\? ")
        select.select([terminal.end], [], [], 0.1)
        os.write(terminal.end, b"Ada\n")
        assert terminal.screen() == ["name? Ada", "Ada", ""]


def test_neither_a_file_nor_a_dumb_terminal_gets_the_line(tmp_path):
    code = "with Progress('Reading'): time.sleep(0.1)"
    with (tmp_path / "errors").open("w") as file, in_terminal(code, stderr=file) as terminal:
        terminal.until(None)
    with in_terminal(code, kind="dumb") as dumb:
        dumb.until(None)
    assert (tmp_path / "errors").read_text() == terminal.text == dumb.text == ""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "line"),
    [
        ("run --max-rounds 9000000", r"Running: round [\d,]+/9,000,000, [\d,/]+ messages"),
        ("run --max-rounds 9000000 --json", r"Running: round"),
        ("sweep --seeds 1000", r"Measuring: \S+ [1-9]\d* of 1,000 runs"),
        ("stress --jobs 1 --check deadlock --max-rounds 20", r"Searching.*of at most 0:30"),
        ("explore --type async", r"Searching.*of at most 1:00"),
    ],
)
def test_a_long_command_says_how_far_it_is(tmp_path, options, line):
    ring = (*write_exercise(tmp_path, EXERCISE), "--algorithm", "Ring")
    with in_terminal(MAIN, *options.split(), *ring) as terminal:
        terminal.until(line)


@pytest.mark.slow
def test_stepping_shows_the_line_while_it_runs_and_not_while_it_waits_for_a_key(tmp_path):
    ring = (*write_exercise(tmp_path, EXERCISE), "--algorithm", "Ring", "--max-rounds", "9000000")
    with in_terminal(MAIN, *ring, "--type", "stepping", "--no-gui") as terminal:
        terminal.until("all keys\r\n")
        select.select([terminal.end], [], [], 0.2)
        os.write(terminal.end, b"?")
        terminal.until("this list\r\n")
        waiting = terminal.text.partition("all keys\r\n")[2]
        assert waiting.startswith("  space")
        os.write(terminal.end, b"c")
        terminal.until(r"Running: step [1-9]")
