"""Keys: what each does, fast-forward while one is held, and a real terminal."""

import os
import subprocess
import sys
import time
from queue import SimpleQueue

import pytest

from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.ui.cli.stepping.step_commands import KEY_HELP
from emulators.ui.cli.stepping.step_input import KeyDispatcher
from emulators.ui.cli.stepping.step_navigation import TerminalStepper


class Typist:
    """Presses keys at given times of a clock that only reading moves."""

    def __init__(self, *keys):
        self.now = 0.0
        self._keys = [(0.0, key) if isinstance(key, str) else key for key in keys]

    def read(self, timeout=None):
        if not self._keys:
            if timeout is None or self.now > 30:
                raise EOFError
            self.now += timeout
            return ""
        when, key = self._keys[0]
        if timeout is not None and when > self.now + timeout:
            self.now += timeout
            return ""
        self.now = max(self.now, when)
        self._keys.pop(0)
        return key


def walked(*keys, remote=()):
    config = RunConfig(0, "PingPong", "stepping", 20, seed=1)
    walk = TerminalStepper(*in_steps(config, quiet=False))
    typist = Typist(*keys)
    control = KeyDispatcher(walk, typist, pause=0.03, clock=lambda: typist.now)
    if remote:
        control.remote_requests = SimpleQueue()
        for asked in remote:
            control.remote_requests.put(asked)
    control.run()
    return walk


def position(*keys, **options):
    return walked(*keys, **options).stepper.position


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("keys", "steps", "said"),
    [
        ("space space space", 3, ""),
        ("space right pagedown b left", 1, "Back to step 1"),
        ("space pageup pageup", 0, "this is the beginning"),
        ("space right space", 3, ""),
        ("space enter space", 1, ""),
        ("space c space", 1, ""),
        ("space end space", 1, ""),
        ("space tab", 1, "     1  ping from device 0 to device 1"),
        ("s", 0, "no message is in transit"),
        ("space space space s 3 enter", 3, "\tPick PingMessage 0 -> 3: ping"),
        ("space space space s enter s escape", 3, "\tPick PingMessage 0 -> 1: ping"),
        ("space space s 9 backspace backspace 2 enter", 2, "\tPick PingMessage 0 -> 2: ping"),
        ("space e", 1, "## The network is async from now on ##"),
        ("space p enter", 1, "Device 0 is at exercises/demo.py"),
        ("space p 1 2 enter", 1, "Device 12 has not started"),
        (": c r a s h enter", 0, "crash needs an argument"),
        ("space : g o t o space 5 enter", 5, ""),
        (": g tab 5 enter", 5, ":goto 5"),
        ("space w 1 9 9 space tab enter", 1, "there is no device 199"),
        ("space w 0 space r e c _ p i tab enter", 0, "rec_ping"),
        ("j other escape", 0, "j does nothing; ? shows the keys"),
    ],
)
def test_what_a_key_does(keys, steps, said, capsys):
    walk = walked(*(key.replace("page", "page ") for key in keys.split()))
    assert walk.stepper.position == steps
    assert said in capsys.readouterr().out


def test_the_help_names_every_key(capsys):
    walked("?")
    said = capsys.readouterr().out
    assert all(f"  {key} " in said for key, _ in KEY_HELP)


# -- fast-forward


def held(end):
    """The repetitions of a key that is held: the first one comes late."""
    return [(0, "f"), *((0.5 + 0.033 * n, "f") for n in range(int((end - 0.5) / 0.033) + 1))]


def test_f_goes_on_while_it_is_held_and_no_longer():
    short = position(*held(0.7))
    long = position(*held(1.1))
    assert 25 < short < 45
    assert short + 10 < long < 70


# -- a presenter remote beside the keyboard


def test_what_the_remote_asks_for_is_done_and_a_press_that_both_hear_counts_once():
    assert position((1.0, "tab"), remote=["step", "step", "back", "step"]) == 2
    assert position("space", (1.0, "space"), (2.0, "tab"), remote=["step"]) == 2
    assert position("page up", (1.0, "tab"), remote=["step", "step", "back"]) == 1


# -- a real terminal


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no pseudo-terminals")
def test_keys_act_at_once_in_a_terminal_and_it_is_left_as_it_was():
    import pty
    import termios

    ours, theirs = pty.openpty()
    before = termios.tcgetattr(theirs)
    command = ["--lecture", "0", "--algorithm", "PingPong", "--type", "stepping", "--no-gui"]
    runner = subprocess.Popen(
        [sys.executable, "exercise_runner.py", *command],
        stdin=theirs,
        stdout=theirs,
        stderr=theirs,
        cwd=PROJECT_ROOT,
        env={**os.environ, "TERM": "xterm-256color"},
    )
    try:
        said = until(ours, b"all keys")
        os.write(ours, b" ")
        said += until(ours, b"0 -> 1: ping")
        os.write(ours, b"\x1b[6~")  # page down
        said += until(ours, b"0 -> 2: ping")
        os.write(ours, b"\t")
        said += until(ours, b"Messages in transit: 2")
        os.write(ours, b"c")
        said += until(ours, b"Simulated time")
        assert runner.wait(20) == 0
    finally:
        runner.kill()
        runner.wait()
    after = termios.tcgetattr(theirs)
    os.close(ours)
    os.close(theirs)
    assert after == before
    assert b"Receive" in said
    assert b"\x1bP" not in said  # nothing is asked of the terminal


def until(terminal, text):
    said = b""
    end = time.monotonic() + 20
    while text not in said:
        assert time.monotonic() < end, said
        said += os.read(terminal, 4096)
    return said
