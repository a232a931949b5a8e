"""What a run prints: its published shape, results and statistics, limits, JSON, Ctrl-C."""

import io
import json
import os
import re
import signal
import subprocess
import sys
import time
from typing import Any

import pytest

from emulators.engine.events import text_output
from emulators.ui.cli.main import main
from emulators.ui.cli.terminal.folded_output import FoldedOutput
from tests.framework.command_line import FAILURES, PING, ROOT, command, process, write_exercise

EXERCISE = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Ring(Device):
    count = 0

    def run(self):
        while True:
            self.medium.send(MessageStub(self.index, (self.index + 1) % self.number_of_devices))
            self.medium.wait_for_next_round()
            self.count += len(self.medium.receive_all())
            if 0 < self.count < 3:
                print(f"device {self.index} has received something")

    def print_result(self):
        print(f"Device {self.index}: received something: {self.count > 0}")

class Chatter(Ring):
    def run(self):
        while True:
            try:
                super().run()
            except:
                pass

class Speaker(Device):
    def run(self):
        print('→ \\\\ud800')
"""
ALL_RECEIVED = "\n".join(f"Device {n}: received something: True" for n in range(3))


@pytest.fixture
def endless(tmp_path):
    """Options for the exercise above, whose rings never end; the name of a class comes next."""
    return (*write_exercise(tmp_path, EXERCISE), "--seed", "1", "--algorithm")


def untimed(text):
    return re.sub(r"took [0-9.]+ s", "took … s", text)


# -- the shape


def test_a_sync_run_is_printed_in_the_published_shape():
    status, out, err = command(*PING, "--devices", 2)
    assert (status, err) == (0, "")
    assert untimed(out) == (
        "Lecture 0, PingPong: 2 devices, sync network\n"
        "Seed 1 (repeat this run with --seed 1)\n"
        "## ROUND 1 ##\n"
        "\tSend PingMessage 0 -> 1: ping\n"
        "## ROUND 2 ##\n"
        "\tReceive PingMessage 0 -> 1: ping\n"
        "\tSend PingMessage 1 -> 0: pong\n"
        "## ROUND 3 ##\n"
        "\tReceive PingMessage 1 -> 0: pong\n"
        "Results\n"
        "Device 0: got 1 of 1 pongs\n"
        "Device 1: got 1 ping and answered it\n"
        "Statistics\n"
        "\t2 of 2 messages received\n"
        "\tSimulated time 0.200 s (took … s), 3 rounds\n"
        "Finished: termination and all_received hold.\n"
    )


def test_show_all_prints_all_statistics():
    assert (
        "Statistics\n"
        "\t2 of 2 messages received\n"
        "\t3 rounds, 0.7 messages each\n"
        "\t34 bytes, 17 per message\n"
        "\tAt most 1 message waiting for a device\n"
        "\tSimulated time 0.200 s (took … s)\n"
        "\t  Device 0: sent 1, received 1\n"
        "\t  Device 1: sent 1, received 1\n"
    ) in untimed(command(*PING, "--devices", 2, "--show-all").out)


def test_what_is_not_implemented_is_said_once_with_its_place():
    out = command("--lecture", 1, "--algorithm", "Gossip", "--seed", 1).out
    assert out.count("Not implemented yet") == 1
    assert re.search(r"\nNot implemented yet: .* \(exercises/exercise1.py, line \d+\)\n\Z", out)


def test_several_unfinished_tasks_get_a_line_each():
    out = command("--lecture", 9, "--algorithm", "MapReduceNetwork", "--seed", 1).out
    _, tasks = out.split("Not implemented yet:\n")
    assert re.fullmatch(r"(  .* \(exercises/exercise9.py, line \d+\)\n){3}", tasks)


def test_quiet_leaves_out_messages_and_rounds_and_nothing_else():
    loud, quiet = (untimed(command(*PING, *more).out) for more in ((), ("--quiet",)))
    kept = [line for line in loud.splitlines() if not re.match(r"\t(Send|Receive) |## ROUND", line)]
    assert quiet.splitlines() == kept


ROUNDS = [f"## ROUND {number} ##" for number in range(52)]
NUMBERS = list(map(str, range(1000)))


@pytest.mark.parametrize(
    ("lines", "shown"),
    [
        (
            [ROUNDS[1], "a", *ROUNDS[2:51], "b", ROUNDS[51]],
            [ROUNDS[1], "a", "## ROUNDS 2 to 49: nothing happens ##", ROUNDS[50], "b", ROUNDS[51]],
        ),
        (["a"] * 9 + ["b"] * 3, ["a"] * 3 + ["\t… the same 6 times more"] + ["b"] * 3),
        (
            NUMBERS,
            [*NUMBERS[:100], "\t… 880 more lines (--show-all shows everything)", *NUMBERS[980:]],
        ),
    ],
    ids=["empty rounds", "repeated lines", "many lines"],
)
def test_what_says_nothing_new_is_folded(lines, shown):
    stream = io.StringIO()
    output = FoldedOutput(stream)
    for line in lines:
        print(line, file=output)
    output.end()
    assert stream.getvalue().splitlines() == shown


CHANGING = """
from dataclasses import dataclass
from emulators.api.students import Device, MessageStub

latest = 0

class Counter:
    def __repr__(self):
        return str(latest)

@dataclass
class Row:
    cell: object

@dataclass
class Note(MessageStub):
    content: object

class Described(Note):
    def __str__(self):
        return f"number {latest}"

class Computed(MessageStub):
    content = property(lambda self: latest)

    def __init__(self, source, destination, content):
        super().__init__(source, destination)
        vars(self)["content"] = content

class Sender(Device):
    def run(self):
        global latest
        numbers = [0]
        for latest in range(200):
            numbers[0] = latest
            if self.index == 0:
                self.medium.send(MESSAGE)
        numbers[0] = latest = -1
"""


def printed_sends(folder, message, *options):
    exercise = write_exercise(folder, CHANGING.replace("MESSAGE", message))
    out = command(*exercise, "--algorithm", "Sender", "--devices", 3, *options).out
    return re.findall(r"(?m)^\t(Send .*|… .*)$", out)


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    "content",
    [
        *("latest", "numbers", "[numbers]", "{1: numbers}", "Counter()"),
        *("[(1, Counter())]", "[Row(Counter())]", "[Row(numbers)] * 99", "[0] * 18 + [Counter()]"),
    ],
)
@pytest.mark.parametrize("name", ["Note", "Described", "Computed"])
def test_the_last_lines_show_messages_as_they_were_sent(tmp_path, name, content):
    message = f"{name}(0, 1 + latest % 2, {content})"
    last_lines = printed_sends(tmp_path, message)[-15:]
    assert last_lines == printed_sends(tmp_path, message, "--show-all")[-15:]
    assert "199" in last_lines[-1]


def test_equal_messages_are_folded_among_the_last_lines_too(tmp_path):
    lines = printed_sends(tmp_path, "Note(0, 1, min(latest, 150))")
    assert lines[-4:] == ["Send Note 0 -> 1: content=150"] * 3 + ["… the same 47 times more"]


def test_a_line_that_is_left_out_is_never_formatted():
    formatted = []
    output = FoldedOutput(io.StringIO())
    for number in range(1_000):
        output.write_line((lambda shown: formatted.append(shown) or "line", number), topic=number)
    output.end()
    assert formatted == [*range(100), *range(980, 1_000)]


@pytest.mark.parametrize("content", ["[(latest, 'a')] * 99", "{1: [Row(latest)]}"])
def test_nested_fields_are_formatted_only_for_shown_lines(tmp_path, monkeypatch, content):
    formatted = []
    monkeypatch.setattr(text_output, "call_str_of_message", lambda m: formatted.append(m) or "")
    printed_sends(tmp_path, f"Note(0, 1 + latest % 2, {content})")
    assert 100 < len(formatted) <= 120


def test_a_line_in_pieces_is_printed_whole():
    stream = io.StringIO()
    output = FoldedOutput(stream)
    for number in range(100_000):
        print(number, end=" ", file=output)
    print("end\nnext", file=output)
    assert stream.getvalue() == " ".join(map(str, range(100_000))) + " end\nnext\n"


OBSERVED = """
import random, time
from emulators.api.students import Device, MessageStub

class Stamped(MessageStub):
    def __str__(self):
        return f"at {time.time()}, {random.random()}"

class Node(Device):
    leader = property(lambda self: time.time() < random.random())

    def run(self):
        self.medium.send(Stamped(self.index, self.index))
        self.medium.wait_for_message()
        print("drew", random.random(), "at", time.time())
"""


def test_printing_does_not_change_the_run(tmp_path):
    run = (*write_exercise(tmp_path, OBSERVED), "--algorithm", "Node", "--type=async", "--seed=1")
    printed = re.findall("drew .*", command(*run).out)
    assert printed == re.findall("drew .*", command(*run, "--quiet").out) != []


COUNTED = """
from collections import Counter
from emulators.api.students import Device, MessageStub

calls = Counter()

class CutOff:
    def __repr__(self):
        calls.update(["repr"])
        return "cut off"

class Node(Device):
    leader = property(lambda self: calls.update(["leader"]))

    def run(self):
        for number in range(200 if self.index == 0 else 0):
            message = MessageStub(0, 1 + number % 2)
            message.content = [0] * 30 + [CutOff()]
            self.medium.send(message)
        if self.index == 0:
            print("calls:", calls["repr"], calls["leader"])
"""


def test_a_replay_of_release_1_5_calls_the_program_as_often_as_it_did(tmp_path):
    exercise = write_exercise(tmp_path, COUNTED)
    recording = tmp_path / "run.jsonl"
    command(*exercise, "--algorithm", "Node", "--type=async", "--seed=1", "--record", recording)
    recording.write_bytes(re.sub(rb'"release":"[^"]*"', b'"release":"1.5"', recording.read_bytes()))
    assert "calls: 200 201" in command(*exercise, "--replay", recording).out


PRINTER = """
from emulators.api.students import Device

class Printer(Device):
    def run(self):
        print("x" * 1_000_000)
"""
WITH_SHORT_TIMEOUTS = """
import sys
from emulators.ui.cli.main import main
from emulators.engine.simulation.watchdog import scale_timeouts

scale_timeouts(0.1)
sys.exit(main(sys.argv[1:]))
"""


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="Windows cannot tell that a pipe is full")
def test_a_slow_reader_does_not_fail_the_program(tmp_path):
    run = [*map(str, write_exercise(tmp_path, PRINTER)), "--algorithm", "Printer"]
    arguments = [sys.executable, "-c", WITH_SHORT_TIMEOUTS, *run]
    with subprocess.Popen(arguments, cwd=ROOT, stdout=subprocess.PIPE, text=True) as child:
        child.stdout.read(1_000)
        time.sleep(2)
        assert child.stdout.read().splitlines()[-1].startswith("Finished")


@pytest.mark.slow
def test_a_file_of_no_lecture_imports_none(tmp_path):
    file = tmp_path / "mine.py"
    file.write_text(LATE_LEADER, encoding="utf-8")
    code = "import sys; from emulators.ui.cli.main import main; main(sys.argv[1:]);"
    code += "print(*sys.modules)"
    arguments = [sys.executable, "-c", code, "--file", file, "--algorithm", "Usurper"]
    modules = subprocess.check_output(arguments, cwd=ROOT, text=True).splitlines()[-1].split()
    assert "emulators.execution.runs.verdict" in modules
    assert [name for name in modules if "lecture0" in name or "lecture1" in name] == []


LATE_LEADER = """
from emulators.api.students import Device, MessageStub

class Usurper(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 0))
        Usurper.leader = 1
        self.medium.send(MessageStub(self.index, 0))
"""


def test_a_leader_that_a_class_gains_during_the_run_is_announced(tmp_path):
    exercise = write_exercise(tmp_path, LATE_LEADER)
    assert "\tDevice 1 becomes leader\n" in command(*exercise, "--algorithm", "Usurper").out


def test_a_leader_object_is_never_compared_with_an_index(tmp_path):
    peer = 'type("Peer", (), {"__eq__": lambda self, other: other.id})()'
    exercise = write_exercise(
        tmp_path, LATE_LEADER.replace("Usurper.leader = 1", f"self.leader = {peer}")
    )
    result = command(*exercise, "--algorithm", "Usurper")
    assert (result.status, result.err) == (0, "")


def test_the_critical_section_and_the_leader_are_seen_between_the_messages():
    four = ("--lecture", 4, "--seed", 1, "--algorithm")
    assert "\tDevice 0 enters the critical section\n" in command(*four, "TokenRing").out
    assert "\tDevice 2 becomes leader\n" in command(*four, "Bully").out


# -- seeds and limits


def test_a_seed_is_drawn_and_printed_and_repeats_its_run(monkeypatch):
    monkeypatch.delenv("TEACHING_FRAMEWORK_SEEDS", raising=False)
    given = (*PING[:4], "--type", "async", "--devices", 9)
    first = command(*given).out
    (seed,) = re.findall(r"(?m)^Seed (\d+) \(repeat this run with --seed \1\)$", first)
    assert untimed(command(*given, "--seed", seed).out) == untimed(first)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("algorithm", "options", "limit"),
    [
        ("Ring", "--max-rounds 7", "7 rounds (--max-rounds"),
        ("Ring", "--max-time 3", "3 virtual seconds (--max-time"),
        ("Ring", "--max-messages 40", "40 messages (--max-messages"),
        ("Ring", "--quiet", "1,000 rounds (--max-rounds"),
        ("Ring", "--quiet --type async", "100 virtual seconds (--max-time"),
        ("Chatter", "--max-rounds 3", "3 rounds (--max-rounds"),
    ],
)
def test_a_run_stopped_by_a_limit_fails_and_says_how_to_raise_it(
    endless, algorithm, options, limit
):
    status, out, err = command(*endless, algorithm, *options.split())
    assert (status, err) == (1, "")
    assert out.splitlines()[-1].startswith(f"Not finished: stopped after {limit} sets another")
    assert ALL_RECEIVED in out


# -- JSON


def test_json_is_all_there_is_on_stdout_even_when_students_print(endless):
    status, out, err = command(*endless, "Ring", "--json", "--max-rounds", 5)
    made = json.loads(out)
    assert (status, made["ended"]) == (1, "limit: 5 rounds")
    assert "\n".join(made["results"]) == ALL_RECEIVED
    assert "device 1 has received something" in err


@pytest.mark.slow
def test_json_names_failures_with_file_and_line():
    given = ("--exercises", FAILURES, "--lecture", 0, "--algorithm", "Divides", "--json")
    status, out, _ = command(*given)
    (failure,) = json.loads(out)["failures"]
    assert (status, failure["device"]) == (1, 1)
    assert failure["problem"] == "ZeroDivisionError: division by zero"
    assert failure["file"].endswith("failures/demo.py")
    assert failure["line"] > 0


# -- colours, the bar, the pace


class Terminal(io.StringIO):
    """A stream that says it is a terminal."""

    def isatty(self):
        return True


@pytest.mark.parametrize(("no_color", "kind"), [("", "xterm"), ("1", "xterm"), ("", "dumb")])
def test_there_is_colour_on_a_terminal_that_wants_it(monkeypatch, no_color, kind):
    monkeypatch.setenv("NO_COLOR", no_color)
    monkeypatch.setenv("TERM", kind)
    assert "\x1b" not in command(*PING).out
    monkeypatch.setattr(sys, "stdout", Terminal())
    main(list(PING))
    colored = "\x1b[38;5;32mSend PingMessage 0 -> 1: ping\x1b[0m" in sys.stdout.getvalue()
    assert colored == ("\x1b" in sys.stdout.getvalue()) == (not no_color and kind == "xterm")


def test_a_pace_waits_at_every_message(monkeypatch):
    waits: list[float] = []
    monkeypatch.setattr(time, "sleep", waits.append)
    command(*PING, "--pace", 0.5)
    assert waits == [0.5] * 8


# -- Ctrl-C

needs_signals = pytest.mark.skipif(
    sys.platform == "win32", reason="Windows has no Ctrl-C for a single process"
)


def started(*options):
    return subprocess.Popen(
        [sys.executable, "exercise_runner.py", *options],
        cwd=ROOT,
        env={**os.environ, "PYTHONUNBUFFERED": "1"},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


def interrupted(*options):
    """Start a run, press Ctrl-C when the last device has a message, return what was printed."""
    runner = started(*options, "--max-rounds", str(10**9))
    stream: Any = runner.stderr if "--json" in options else runner.stdout
    while stream.readline() not in ("device 2 has received something\n", ""):
        pass
    runner.send_signal(signal.SIGINT)
    out, err = runner.communicate(timeout=240)
    assert runner.returncode == 130
    return out, err


@pytest.mark.slow
@needs_signals
@pytest.mark.parametrize("algorithm", ["Ring", "Chatter"])
def test_ctrl_c_prints_what_there_is_so_far_and_the_run_replays_to_there(
    tmp_path, endless, algorithm
):
    file = str(tmp_path / "run")
    out, err = interrupted(*endless, algorithm, "--quiet", "--record", file)
    assert err == ""
    assert f"Results\n{ALL_RECEIVED}" in out
    assert re.search(r"Statistics\n\t[\d,]+ of [1-9][\d,]* messages received\n", out)
    assert out.endswith("\nInterrupted: these are the results so far\n")
    status, out, err = command("--exercises", tmp_path, "--replay", file, "--quiet")
    assert (status, err, ALL_RECEIVED in out) == (0, "", True)


@pytest.mark.slow
@needs_signals
def test_ctrl_c_prints_json_so_far(endless):
    assert json.loads(interrupted(*endless, "Ring", "--json")[0])["ended"] == "interrupted"


# -- the program as a whole


@pytest.mark.slow
def test_the_runner_is_a_program_whose_exit_status_counts():
    wrong = process("exercise_runner.py", *PING, "--devices", "1")
    assert (wrong.returncode, wrong.stdout) == (2, "")


@pytest.mark.slow
def test_characters_that_a_terminal_does_not_have_fail_no_device(endless):
    environment = {"PYTHONIOENCODING": "ascii"}
    done = process("exercise_runner.py", *endless, "Speaker", environment=environment)
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.count("\\u2192 \\ud800\n") == 3


@pytest.mark.slow
def test_a_reader_that_is_gone_makes_no_noise():
    with started(*PING, "--devices", "200") as runner:
        runner.stdout.close()
        assert runner.stderr.read() == ""
    assert runner.returncode in (1, -getattr(signal, "SIGPIPE", 0))
