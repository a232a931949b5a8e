"""One person at a real screen (Xvfb), with keyboard and mouse (xdotool), from start to end.

What was done is read from the recordings that the window saves. A recording that is there also
means that all keys before it were obeyed, except those of a presenter remote. Every wait is for
something, and gives up at a limit.
"""

import contextlib
import json
import os
import select
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import psutil
import pytest

from emulators.ui.window.widgets.user_settings import SETTINGS_VARIABLE
from tests.framework.command_line import ROOT
from tests.framework.views.visualization.sentence_facts import list_numbers

pytestmark = pytest.mark.slow
PATIENCE = 30.0
START = "^Exercise Runner$"
RUN = "4.*SuzukiKasami"
SAVE = "^Save the run"
LOG_PAGE_TURNS = """
import sys
from pathlib import Path

if sys.argv[0].endswith("exercise_runner.py"):
    from emulators.ui.window.model.session import Session

    def turn_page_and_log(session, forwards, listener="window", turn_page=Session.turn_page):
        turn_page(session, forwards, listener)
        with Path(__file__).with_name("page_turns").open("a") as log:
            print(listener, "forward" if forwards else "back", file=log)

    Session.turn_page = turn_page_and_log
"""
"""A sitecustomize.py with which the window of a run logs each page that it has turned."""


def cannot(reason):
    """Skip the test, or fail it where CI is set."""
    (pytest.fail if os.environ.get("CI") else pytest.skip)(reason)


def wait_for(condition, what):
    """Return as soon as a condition holds."""
    until = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < until, f"in {PATIENCE:g} s it did not come to this: {what}"
        time.sleep(0.03)


class Person:
    """Somebody at a screen on which the start window is shown."""

    def __init__(self, display, folder):
        remembered = folder / "settings.ini"
        solutions = ROOT / "tests" / "solutions"
        remembered.write_text(f"[General]\nfolder={solutions}\n", encoding="utf-8")
        self.folder = folder
        self.environment = {**os.environ, "DISPLAY": display, "QT_QPA_PLATFORM": "xcb"}
        self.program = subprocess.Popen(
            [sys.executable, "exercise_runner_overlay.py"],
            cwd=ROOT,
            env={**self.environment, SETTINGS_VARIABLE: str(remembered), "HOME": str(folder)},
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )

    def do(self, *words):
        """Let xdotool do something; return what it answers."""
        pipes = {"capture_output": True, "text": True, "timeout": PATIENCE, "check": False}
        return subprocess.run(["xdotool", *words], env=self.environment, **pipes).stdout.strip()

    def press(self, *keys):
        self.do("key", *keys)

    def shows(self, title):
        return bool(self.do("search", "--onlyvisible", "--name", title))

    def window(self, title):
        """Wait for a window; give it the keyboard, as no window manager would, and return it.

        A search finds nothing where another window is being closed: it is made again.
        """
        found = []

        def is_found():
            found[:] = self.do("search", "--onlyvisible", "--name", title).split()
            return len(found) == 1

        wait_for(is_found, f"one window is called {title!r}")
        self.do("windowfocus", "--sync", found[0])
        return found[0]

    def begin(self):
        """Choose Suzuki-Kasami with 5 devices to walk through, and click Run."""
        ended = self.program.poll
        wait_for(lambda: self.shows(START) or ended() is not None, "the window is shown")
        if ended() is not None:  # not every machine has the libraries of Qt for X
            cannot(f"the start window does not open: {self.program.communicate()[1].strip()}")
        start = self.window(START)
        self.press("alt+l", "Home", "Down", "Down", "Down", "Down", "alt+a")
        for text, *keys in (
            ("Suz", "alt+n"),
            ("Step", "alt+d", "ctrl+a"),
            ("5", "alt+s", "ctrl+a"),
        ):
            self.do("type", text)
            self.press(*keys)
        self.do("type", "7")
        shape = self.do("getwindowgeometry", "--shell", start).splitlines()
        height = int(dict(line.split("=", 1) for line in shape)["HEIGHT"])
        place = ("390", str(height - 26))
        self.do("mousemove", "--sync", "--window", start, *place, "click", "1")
        return self.window(RUN)

    def saved(self, name):
        """Save the run; return the first line of the recording, and its events."""
        path = self.folder / f"{name}.jsonl"
        self.window(RUN)
        self.press("ctrl+s")
        self.window(SAVE)
        self.press("ctrl+a")
        self.do("type", str(path))
        self.press("Return")
        wait_for(lambda: path.exists() and '{"e":"finish"' in path.read_text("utf-8"), str(path))
        wait_for(lambda: not self.shows(SAVE), "the dialog is closed")
        self.window(RUN)
        header, *events = map(json.loads, path.read_text("utf-8").splitlines())
        return header, events[:-1]


@pytest.fixture
def person(tmp_path):
    """Start an X server on a display that is free, and the start window; end both afterwards."""
    missing = [program for program in ("Xvfb", "xdotool") if shutil.which(program) is None]
    if sys.platform != "linux" or missing:
        cannot(f"needs Linux and {missing} (Debian: apt-get install xvfb xdotool)")
    read, write = os.pipe()
    options = ["-screen", "0", "1600x900x24", "-nolisten", "tcp", "-noreset"]
    quiet = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
    server = subprocess.Popen(
        ["Xvfb", "-displayfd", str(write), *options], pass_fds=[write], **quiet
    )
    os.close(write)
    with server:
        try:
            with open(read, encoding="ascii") as answer:
                assert select.select([answer], [], [], PATIENCE)[0], "Xvfb does not start"
                made = Person(f":{answer.readline().strip()}", tmp_path)
            yield made
            with contextlib.suppress(ProcessLookupError):
                os.killpg(made.program.pid, signal.SIGKILL)
            made.program.communicate()
        finally:
            server.kill()


def test_from_the_start_window_through_a_run(person):
    window = person.begin()
    assert list_numbers(person.do("getwindowname", window))[:2] == [4, 5]  # lecture and devices
    process = int(person.do("getwindowpid", window))
    assert process != person.program.pid

    person.press("space", "space")  # a window that is still loading keeps at most two
    header, _ = person.saved("two")
    assert (header["seed"], header["devices"], header["options"]["steps"]) == (7, 5, 2)
    person.press("space", "space")
    header, before = person.saved("four")
    assert header["options"]["steps"] == 4
    person.press("b")
    header, back = person.saved("back")
    assert header["options"]["steps"] == 3
    assert back == before[:-1]
    transit = [event["m"] for event in back if event["e"] == "send"]
    assert len(transit) == 3

    person.press("s", "Down", "s")  # asks which message: the second one
    header, _ = person.saved("pick")
    assert header["actions"] == [[3, "pick", transit[1]]]
    person.press("Tab", "Down", "Delete")
    header, events = person.saved("drop")
    assert header["actions"][1:] == [[3, "drop", transit[2]]]
    done = [(event["e"], event["m"]) for event in events[-2:]]
    assert done == [("pick", transit[1]), ("lose", transit[2])]

    window_process = psutil.Process(process)
    person.press("ctrl+w")
    window_process.wait(PATIENCE)
    assert person.shows(START)
    person.program.send_signal(signal.SIGINT)
    out, err = person.program.communicate(timeout=PATIENCE)
    assert (person.program.returncode, out, err) == (130, "", "")
    with pytest.raises(ProcessLookupError):  # nobody of its group is left
        os.killpg(person.program.pid, 0)


@pytest.fixture
def page_turns(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Install `LOG_PAGE_TURNS`, and return its log. Request it before `person`."""
    (tmp_path / "sitecustomize.py").write_text(LOG_PAGE_TURNS, encoding="utf-8")
    monkeypatch.setenv("PYTHONPATH", f"{tmp_path}{os.pathsep}{ROOT}", prepend=os.pathsep)
    log = tmp_path / "page_turns"
    log.touch()
    return log


def test_a_presenters_keys_step_while_another_window_has_the_keyboard(page_turns, person):
    # Otherwise, F9 may have to compile pynput while the test is waiting for the window.
    subprocess.run([sys.executable, "exercise_runner.py", "setup"], cwd=ROOT, check=True)
    process = psutil.Process(int(person.do("getwindowpid", person.begin())))
    names = iter(range(1000))

    def steps():
        return person.saved(next(names))[0]["options"]["steps"]

    person.press("F9")
    assert steps() == 0  # the keys before are obeyed: it listens now
    [listener] = process.children()
    person.window(START)
    person.press("Next", "Next", "Prior", "a", "Next")
    # These keys come through the listener's process, so Ctrl+S could overtake them. The window
    # would then ignore them, as it must while a dialog is open.
    turns = ["remote forward", "remote forward", "remote back", "remote forward"]
    wait_for(lambda: page_turns.read_text("utf-8").splitlines() == turns, turns)
    assert steps() == 2

    person.press("F9")
    assert steps() == 2
    assert not listener.is_running()
    person.window(START)
    person.press("Next")
    assert steps() == 2
