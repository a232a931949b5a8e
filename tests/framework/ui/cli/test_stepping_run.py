"""`--type stepping` on the command line: where it steps, what comes at the end, and files."""

import io
import json
import re
import sys

import pytest

from emulators.ui.cli.terminal import display_check
from tests.framework.command_line import PING, command, write_exercise

BASE = " ".join(PING)
DEVICE = "from emulators.Device import Device\nclass Mine(Device):\n"
OFFSCREEN = "QT_QPA_PLATFORM is offscreen"
STEPS = f"{BASE} --type stepping --no-gui"


@pytest.fixture(autouse=True)
def without_a_display(monkeypatch):
    monkeypatch.setenv("QT_QPA_PLATFORM", "offscreen")


@pytest.fixture
def call(monkeypatch):
    """Type a command and lines; return status, output, errors."""

    def called(options, lines=""):
        monkeypatch.setattr(sys, "stdin", io.StringIO(lines))
        return command(*options.split())

    return called


def untimed(text):
    return re.sub(r"took \S+", "", text)


def results(text):
    """The end of what a run prints."""
    return untimed(text[text.index("Results") :])


def test_without_a_display_one_line_says_that_it_steps_in_the_terminal(call):
    status, said, problems = call(f"{BASE} --type stepping", "\n")
    assert (status, problems) == (0, f"No window, stepping in the terminal: {OFFSCREEN}\n")
    assert said.startswith(
        "Lecture 0, PingPong: 3 devices, step by step\n"
        "Seed 1 (repeat this run with --seed 1)\n## ROUND 1 ##\n\tSend PingMessage 0 -> 1: ping\n"
    )


def test_a_run_that_is_left_before_it_begins_blames_no_device_for_its_result(call, tmp_path):
    source = "def run(self): self.n = 1\n    def print_result(self): print(self.n)"
    options = write_exercise(tmp_path, f"{DEVICE}    {source}\n")
    typed = " ".join(map(str, (*options, "--algorithm", "Mine", "--type", "stepping", "--no-gui")))
    _, out, err = call(typed, "quit\n")
    assert "Device 0: no result, the run ended before it started" in out
    assert "failed" not in err


def test_quiet_prints_no_messages_and_json_nothing_else(call):
    said = call(f"{STEPS} --quiet", "\n\nqueue\n").out
    assert ("Send" in said, "Messages in transit: 2" in said) == (False, True)
    status, said, problems = call(f"{BASE} --type stepping --json", "\n\nduplicate 1\n")
    result = json.loads(said)
    assert (status, result["type"], result["statistics"]["duplicated"]) == (0, "stepping", 1)
    assert "Duplicate PingMessage" in problems
    assert "No window" not in problems


def test_what_was_done_is_counted_and_recorded_and_replayed(call, tmp_path):
    file = tmp_path / "run.jsonl"
    walked = call(f"{STEPS} --max-rounds 9 --record {file}", "\n\ndrop 1\nswap\nswap\n").out
    assert "2 of 3 messages received, 1 lost" in walked
    assert "Not finished: stopped after 9 rounds" in walked
    assert "Undo may let the run go on" in walked
    assert "--max-rounds" not in walked
    status, again, _ = call(f"--replay {file}")
    again = re.sub(r"  Step through it: .*\n", "", again)
    assert (status, results(again)) == (1, results(walked))


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("network", ["sync", "async", "stepping"])
def test_a_recording_of_any_type_opens_in_steps_and_is_not_written_meanwhile(
    call, tmp_path, network
):
    file = tmp_path / "run.jsonl"
    call(f"{BASE} --type {network} --record {file}")
    before = file.read_bytes()
    replay = f"--replay {file} --type stepping --no-gui"
    status, said, problems = call(replay, "back\nback\nstate 1\n")
    assert (status, problems) == (0, "")
    assert "Stopped at the end, step 9; b or back goes back" in said
    assert "Back to step 7, " in said
    status, _, problems = call(f"{replay} --record {file}")
    assert status == 2
    assert "cannot be both replayed and recorded to" in problems
    assert file.read_bytes() == before


def test_a_recording_of_a_failure_opens_at_the_failure(call, tmp_path):
    program = tmp_path / "broken.py"
    file = tmp_path / "run.jsonl"
    program.write_text(
        "from emulators.Device import WorkerDevice\n"
        "from emulators.MessageStub import MessageStub\n"
        "class Twice(WorkerDevice):\n"
        "    def run(self):\n"
        "        for destination in (0, 1):\n"
        "            self.medium.send(MessageStub(self.index, destination))\n"
        "        self.medium.wait_for_message()\n"
        "        assert self.index, 'device 0 gives up'\n"
        "        self.medium.wait_for_message()\n"
    )
    call(f"--file {program} --algorithm Twice --devices 2 --seed 1 --record {file}")
    status, said, _ = call(f"--replay {file} --file {program} --type stepping --no-gui", "")
    assert status == 1
    assert "device 0 gives up" in said.partition("Stopped at the failure, step 5;")[0]


@pytest.mark.parametrize(("steps", "unchecked"), [(1, 1), (4, 0)], ids=["midway", "at the end"])
@pytest.mark.slow
def test_quitting_a_counterexample_says_once_what_is_unchecked(call, tmp_path, steps, unchecked):
    file = tmp_path / "lost.jsonl"
    call(f"explore --lecture 4 --algorithm Centralised --devices 2 --losses 1 --record {file}")
    _, out, _ = call(f"--replay {file} --type stepping --no-gui", f"goto {steps}\nquit\n")
    assert out.count("deadlock was not checked: the run is not over") == unchecked


def test_a_remote_needs_keys(call):
    said = call(f"{STEPS} --remote").out
    assert "--remote: a remote works only in an interactive terminal or a window" in said


# -- the window


@pytest.fixture
def window(monkeypatch):
    """Stands for the window; keeps what it is opened with."""
    app = pytest.importorskip("emulators.ui.window.app", exc_type=ImportError)
    opened = []
    monkeypatch.setenv("DISPLAY", ":0")
    monkeypatch.delenv("QT_QPA_PLATFORM")
    monkeypatch.setattr(display_check, "_QT_PROBE", "")  # Qt opens a window there
    monkeypatch.setattr(
        app, "run_stepping", lambda config, recorded, *_: opened.append((config, recorded)) or 0
    )
    return opened


def test_with_a_display_it_opens_the_window(call, window):
    status, _, _ = call(f"{BASE} --type stepping")
    ((config, recorded),) = window
    assert (status, config.algorithm, config.seed, recorded) == (0, "PingPong", 1, None)


@pytest.mark.parametrize("option", ["--record run.jsonl", "--remote", "--pace 1"])
def test_the_window_refuses_the_options_of_the_terminal(call, window, option):
    status, _, problems = call(f"{BASE} --type stepping {option}")
    assert (status, window) == (2, [])
    assert f"{option.split()[0]} is not for the window" in problems


def test_the_window_refuses_a_type_that_contradicts_the_recording(call, window, tmp_path):
    path = tmp_path / "run.jsonl"
    call(f"{BASE} --record {path.as_posix()}")
    status, _, problems = call(f"--replay {path.as_posix()} --gui --type async")
    assert (status, window) == (2, [])
    assert "recorded with type sync, not async" in problems
    for network_type in ("sync", "stepping"):
        assert call(f"--replay {path.as_posix()} --gui --type {network_type}").status == 0


def test_json_and_no_gui_open_none(call, window):
    for options in (f"{BASE} --type stepping --json", STEPS, BASE):
        call(options)
    assert window == []


@pytest.mark.parametrize(
    ("platform", "environment", "there"),
    [
        ("linux", {}, False),
        ("linux", {"DISPLAY": ":0"}, True),
        ("linux", {"WAYLAND_DISPLAY": "wayland-0"}, True),
        ("linux", {"DISPLAY": ":0", "QT_QPA_PLATFORM": "offscreen"}, False),
        ("win32", {}, True),
        ("darwin", {}, True),
    ],
)
def test_when_there_is_a_display(platform, environment, there):
    assert (display_check.find_display_problem(platform, environment) == "") is there


def test_qt_is_not_downloaded_without_a_display(monkeypatch, capsys):
    monkeypatch.setattr(display_check, "find_display_problem", lambda: "there is no display")
    monkeypatch.setattr(display_check, "is_installed", lambda _: False)
    monkeypatch.setattr(display_check, "find_spec", pytest.fail)  # this would install it
    assert not display_check.can_open_window(is_wanted=True, doing="stepping")
    assert "there is no display" in capsys.readouterr().err


@pytest.mark.skipif(sys.platform != "linux", reason="Windows and macOS have no X display")
def test_a_display_that_does_not_exist_ends_no_run(monkeypatch):
    monkeypatch.setenv("DISPLAY", "nowhere")
    monkeypatch.delenv("WAYLAND_DISPLAY", raising=False)
    monkeypatch.setenv("QT_QPA_PLATFORM", "xcb")
    assert display_check.find_qt_problem() != ""


def test_the_reason_is_an_import_that_fails_or_a_display_that_hangs(monkeypatch):
    monkeypatch.setattr(display_check, "_QT_PROBE", "import nothing_of_that_name")
    assert (
        display_check.find_qt_problem()
        == "ModuleNotFoundError: No module named 'nothing_of_that_name'"
    )
    monkeypatch.setattr(display_check, "_QT_PROBE", "import time; time.sleep(600)")
    monkeypatch.setattr(display_check, "_PROBE_TIMEOUT_SECONDS", 0.05)
    assert display_check.find_qt_problem() == "the display does not respond"


@pytest.mark.parametrize(
    ("printed", "reason"),
    [
        (
            'A warning\nCould not find the Qt platform plugin "cocoa"\nThis application failed',
            'Could not find the Qt platform plugin "cocoa"',
        ),
        (
            'Could not load the Qt platform plugin "wayland"\nlibxcb-cursor0 is needed',
            "libxcb-cursor0 is needed",
        ),
        (
            'Could not load the Qt platform plugin "wayland"\ncould not connect to display :9',
            "cannot connect to the display",
        ),
        ("Incompatible processor:\n    sse4.2", "Incompatible processor: sse4.2"),
        ("", "Qt ended with status 1, and gave no reason"),
    ],
)
def test_the_reason_is_in_the_words_of_qt(monkeypatch, printed, reason):
    monkeypatch.setattr(display_check, "_QT_PROBE", f"raise SystemExit({printed!r})")
    assert display_check.find_qt_problem() == reason


def test_a_qt_that_is_too_new_for_a_mac_comes_with_the_command_that_replaces_it(monkeypatch):
    refusal = "Qt requires macOS 13.0.0 or later, you have macOS 12.7.6."
    monkeypatch.setattr(display_check, "_QT_PROBE", f"raise SystemExit({refusal!r})")
    monkeypatch.setattr(display_check, "requirement_for", lambda _: "PyQt6>=6.7,<6.10")
    assert re.fullmatch(rf"{refusal} .* pip install .*<6\.10.", display_check.find_qt_problem())


@pytest.mark.parametrize("suffix", ["png", "pdf", "gif"])
def test_an_export_ends_with_one_line_if_qt_cannot_start(monkeypatch, tmp_path, suffix):
    recording = tmp_path / "run.jsonl"
    command(*PING, "--record", recording)
    monkeypatch.setattr(display_check, "_QT_PROBE", "raise SystemExit('no plugin')")
    status, _, problems = command("export", recording, "--to", tmp_path / f"run.{suffix}")
    assert status == 2
    assert problems.endswith("Qt cannot start: no plugin\n")
