"""Ordinary mistakes of students, and the sentence that each of them must be answered with."""

from __future__ import annotations

import pytest

from tests.framework.command_line import ROOT, command, process

RIGHT = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub


class GossipMessage(MessageStub):
    def __init__(self, sender, destination, secrets):
        super().__init__(sender, destination)
        self.secrets = secrets

    def value(self):
        return len(self.secrets)


class Gossip(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._secrets = {index}

    def run(self):
        for other in self.medium.ids:
            if other != self.index:
                self.medium.send(GossipMessage(self.index, other, {self.index}))
        while len(self._secrets) < self.number_of_devices:
            message = self.medium.receive()
            if message is None:
                self.medium.wait_for_next_round()
            else:
                self._secrets |= message.secrets

    def print_result(self):
        print(f"Device {self.index} knows {len(self._secrets)} secrets")
"""
LOOK = "if message is None:"
SEND = "self.medium.send(GossipMessage(self.index, other, {self.index}))"
LOOP = "len(self._secrets) < self.number_of_devices"
NEW = "GossipMessage(self.index, other"
UNION = "self._secrets |= message.secrets"


def run(folder, right, wrong, *options):
    """Run the right program with a part of it changed."""
    assert right in RIGHT
    (folder / "exercise1.py").write_text(RIGHT.replace(right, wrong), encoding="utf-8")
    given = ("--exercises", folder, "--lecture", 1, "--algorithm", "Gossip", "--devices", 3)
    return command(*options, *given)


SWAPPED = "GossipMessage(other, self.index"
HIDDEN = "try: self.medium.sent(1)\n                except: pass"
MISTAKES = [
    (SEND, "pass", "no device reached a self.medium.send(…)"),
    (SEND, "pass", "all 3 devices wait for a message, and none is in transit"),
    (SEND, HIDDEN, "in its try block, such as the missing self.medium.sent"),
    (LOOP, LOOP.replace("<", "<="), "<= self.number_of_devices:"),
    (NEW, SWAPPED, "device 0 sent a message whose sender is device 1"),
    (NEW, SWAPPED, "the sender comes first: GossipMessage(self.index, destination, …)"),
    (
        "self._secrets = {index}\n",
        "self._secrets.add(index)\n\n    _secrets = set()\n",
        "all devices share one set: Gossip._secrets",
    ),
    ("receive()", "recieve()", "did you mean receive?"),
    (UNION, "self._secrets |= message.secret", "has no attribute 'secret'"),
    (UNION, "self._secrets |= mesage.secrets", "did you mean message?"),
    ("self.medium.send(", "self.send(", "write self.medium.send"),
    ("self.medium.send(", "send(", "write self.medium.send"),
    (SEND, "self.medium.send(other, 1)", "send one object: "),
    (UNION, "self._secrets = self._secrets.update(message.secrets)", "leave out 'self._secrets ='"),
    (
        "medium.receive()",
        "medium.wait_for_next_round()\n            message.secrets",
        "use wait_for_m",
    ),
    (UNION, "message.value + 1", "call the method with ()"),
    (UNION, "message.secrets()", "leave out the ()"),
    (UNION, "message['secrets']", "a message has fields: write message.name"),
    (UNION, "self._secrets.append(1)", "add(…) adds one value to a set"),
    ("GossipMessage(self.index, other,", "GossipMessage(other,", "takes (sender, destination,"),
    ("self._secrets = {index}", "secrets = {index}", "assign it in __init__: self._secrets = …"),
    ("in self.medium.ids", "in range(self.medium.ids)", "a list needs no range()"),
    ("self.medium.send(", "medium.send(", "write self.medium"),
    ("for_next_round()", "for_next_round", "self.medium.wait_for_next_round does nothing"),
    (UNION, "self._secrets.union(message.secrets)", "the collection itself with .update(…)"),
    (UNION, "sorted(message.secrets)", "sorted(…) changes nothing"),
    ("message = ", "self.medium.wait_for_message()\n            message = ", "it is thrown away"),
    (UNION, "message.type", "isinstance(message, GossipMessage) tests"),
    (LOOK, "if type(message) != 'GossipMessage':", "try: isinstance(message, GossipMessage)"),
    (LOOK, "if not message == GossipMessage:", "try: isinstance(message, GossipMessage)"),
    ("def run(", "def Run(", "there is Run: write def run(self)"),
    (
        "def print_result(",
        "def print_results(",
        "Gossip.print_results is never called: did you mean",
    ),
]
"""A part of the right program, what is written in its place, and words of the answer."""


@pytest.mark.sampled(every=48)
@pytest.mark.parametrize(("right", "wrong", "words"), MISTAKES)
@pytest.mark.parametrize("network", ["sync", "async"])
def test_a_mistake_is_named(tmp_path, network, right, wrong, words):
    assert words in run(tmp_path, right, wrong, "--seed", 1, "--type", network).err


@pytest.mark.parametrize("network", ["sync", "async"])
def test_the_right_program_is_told_nothing(tmp_path, network):
    answer = run(tmp_path, SEND, SEND, "--seed", 1, "--type", network, "--check", "deadlock")
    assert (answer.status, answer.err) == (0, "")


@pytest.mark.parametrize(
    ("right", "other", "status"),
    [
        (UNION, "self._secrets = (\n    self._secrets.union(message.secrets)\n)", 0),
        (f"while {LOOP}", "self.medium.wait_for_message()\n        while False", 1),
        ("class Gossip(", "class Unused:\n    sorted([])\n\nclass Gossip(", 0),
    ],
)
def test_no_result_is_called_lost_that_is_used_or_not_needed(tmp_path, right, other, status):
    answer = run(tmp_path, right, other, "--seed", 1)
    assert (answer.status, answer.err) == (status, "")


@pytest.mark.parametrize(
    ("constant", "setting", "shown"),
    [
        ("True", "false", "False"),
        ("True", "no", "False"),
        ("False", "yes", "True"),
        ("True", "0", "False"),
        ("0.5", "1", "1"),
        ("'a'", "no", "no"),
        ("True", "maybe", "--set ON=maybe: ON is True or False"),
        ("0.5", "0,5", "ON is a number, as in ON=0.5, with a decimal point, not a comma"),
    ],
)
def test_a_constant_keeps_its_type(tmp_path, constant, setting, shown):
    prints = (
        f"def print_result(self):\n        print(ON)\n\n\nON = {constant}\n\n\ndef other(self):"
    )
    answer = run(tmp_path, "def print_result(self):", prints, "--quiet", "--set", f"ON={setting}")
    assert shown in (answer.out + answer.err).replace("\n", " ")


# -- searches


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("wrong", "words"),
    [
        ("pass", "Found a deadlock: devices 0, 1 and 2 wait for each other: no message was"),
        (
            'input("Your name? ")',
            "input() does not work inside a device: write the value into the file",
        ),
        (HIDDEN, "line 24: it hides every error in its try"),
    ],
)
@pytest.mark.usefixtures("counted_time")
def test_a_search_finds_a_mistake(tmp_path, wrong, words):
    answer = run(tmp_path, SEND, wrong, "explore", "--budget", 10)
    assert (answer.status, words in answer.out) == (1, True)


SOLUTIONS = "--exercises tests/solutions --lecture 6 --algorithm"


@pytest.mark.parametrize(
    ("checks", "status", "words"),
    [
        (["--check", "all"], 1, "termination is violated: devices 0, 1 and 2 had not ended"),
        ([], 1, "termination is violated: devices 0, 1 and 2 had not ended"),
        (["--check", "none"], 0, "Not checked: all_secrets_known, no_secret_invented and term"),
    ],
)
@pytest.mark.very_slow
@pytest.mark.usefixtures("counted_time")
def test_a_search_without_an_end_asks_a_run(tmp_path, checks, status: int, words: str) -> None:
    answers = "self.medium.send(GossipMessage(self.index, message.source, {self.index}))"
    bounds = ("--states", 2000, "--budget", 20)  # so that time is left for the run
    answer = run(tmp_path, UNION, answers, "explore", *bounds, *checks)
    assert (answer.status, words in answer.out) == (status, True)


# -- runs


@pytest.mark.slow
def test_a_deadlock_is_told_unasked_with_who_waits_for_whom():
    maekawa = ("--lecture", 4, "--algorithm", "Maekawa", "--type", "async", "--devices", 3)
    answer = command(*maekawa, "--seed", 2, "--check", "all")
    assert answer.status == 1
    assert "device 0 wants to enter the critical section and waits for an answer from" in answer.err


def test_a_file_that_would_end_the_whole_process_is_told_so(tmp_path):
    answer = run(tmp_path, "class Gossip(", "import os\n\nos._exit(0)\n\n\nclass Gossip(")
    assert answer.status == 2
    assert "os._exit() would end all devices at once" in answer.err


@pytest.mark.slow
def test_lines_about_the_terminal_cost_no_points(tmp_path):
    solution = (ROOT / "tests/solutions/exercise1.py").read_text(encoding="utf-8")
    harmless = """
import sys
sys.stdout.reconfigure(encoding="utf-8")
UTF = sys.stdout.encoding.lower() == "utf-8"
sys.stdout.buffer.write(b"hello")
COLOUR = sys.stdin.isatty()
NAME = input("Your name? ")
breakpoint()
import faulthandler
faulthandler.enable()
"""
    (tmp_path / "exercise1.py").write_text(solution + harmless, encoding="utf-8")
    answer = command("grade", "--lecture", 1, "--seeds", 1, "--exercises", tmp_path)
    assert "11 of 11 points" in answer.out


# -- files and packages

FILES = {
    "": "exercise1.py is empty: save it in your editor",
    "\n\n": "exercise1.py is empty: save it in your editor",
    RIGHT.partition("        super().__init__(index")[0]: "the file ends here: was it saved",
    RIGHT.partition("class Gossip(")[0]: "nor any other device class: is the file saved?",
    f"import nonesuch\n{RIGHT}": "there is no package 'nonesuch' in ",
}


@pytest.mark.parametrize("source", FILES)
def test_a_file_that_cannot_be_right_is_told_why(tmp_path, source):
    (tmp_path / "exercise1.py").write_text(source, encoding="utf-8")
    answer = command("--exercises", tmp_path, "--lecture", 1, "--algorithm", "Gossip")
    assert (answer.status, FILES[source] in answer.err) == (2, True)


@pytest.mark.slow
def test_the_run_button_of_an_editor_runs_the_file():
    done = process("exercises/demo.py")
    assert (done.returncode, done.stderr) == (0, "")
    assert "python3 exercise_runner.py --lecture 0 --algorithm PingPong\n" in done.stdout
    assert done.stdout.splitlines()[-1] == "Finished: termination and all_received hold."


@pytest.mark.slow
def test_the_framework_starts_also_as_a_module_of_the_exercises():
    done = process("exercises/emulators.py", "--list")
    assert (done.returncode, done.stderr) == (0, "")
    assert "exercise1.py: Gossip" in done.stdout


@pytest.mark.slow
def test_the_debugger_names_the_device_and_ends_the_run(tmp_path):
    source = RIGHT.replace("for other in", "breakpoint()\n        for other in")
    (tmp_path / "exercise1.py").write_text(source, encoding="utf-8")
    given = ("--exercises", str(tmp_path), "--lecture", "1", "--algorithm", "Gossip")
    done = process("exercise_runner.py", *given, input="c\np self.index + 70\nq\n")
    assert "(device 1) 71\n(device 1) " in done.stdout
    assert (done.returncode, done.stderr) == (130, "")


NEVER_ENDS = "--lecture 5 --algorithm COMulticast --devices 3 --budget 2 --check all"


@pytest.mark.parametrize(
    ("typed", "status", "words"),
    [
        ("--lecture 6 --algorithm King --devices 3", 3, "not implemented yet: King"),
        (f"{SOLUTIONS} King --devices 5 --budget 2", 0, "of 5 devices in rounds"),
        (f"{SOLUTIONS} PAXOS --devices 3 --states 50 --strategy bfs", 3, "nothing was searched"),
        (
            "--lecture 4 --algorithm Centralised",
            0,
            "everyone_enters: cannot tell: it measures time",
        ),
        (NEVER_ENDS, 3, "Cannot tell: validity and agreement are checked at the end of a run, and"),
    ],
)
@pytest.mark.slow
@pytest.mark.usefixtures("counted_time")
def test_a_search_claims_no_more_than_it_knows(typed, status, words):
    answer = command("explore", *typed.split())
    assert (answer.status, words in answer.out) == (status, True)
