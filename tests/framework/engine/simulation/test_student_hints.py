"""A hint names the cause that the run shows, or there is none.

A row has the body of `run`, with ` / ` between its lines, and words of the hint; `-` for no hint.
Before it, each of two devices has sent a Vote to the other one.
"""

import re

import pytest

from emulators.execution.course.catalog import current_course
from tests.framework.command_line import command, write_exercise

PROGRAM = """
import random
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Vote(MessageStub):
    def __init__(self, sender, destination, value, term=0):
        super().__init__(sender, destination)
        self.value = value

class Ack(MessageStub):
    pass

class Hidden(MessageStub):
    def __init__(self, sender, destination):
        super().__init__(sender, destination)
        self.size = 3

    def size(self):
        return self.size

def double(number):
    return 2 * number

def nothing():
    pass

class Voter(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.leader, self.voted, self._count, self.table = None, False, 0, {}
        limit = 3

    def elect(self):
        self.leader = self.medium.wait_for_message().value
        self.votes = []

    def handle(self, message):
        return message.value

    def total(self):
        sum([1, 2])

    def best(self):
        return self.leader

    def greet(other):
        pass

    def run(self):
        self.medium.send(Vote(self.index, 1 - self.index, None))
        BODY
"""


def told(folder, body, *options, program=PROGRAM):
    source = program.replace("BODY", body.replace(" / ", "\n        "))
    given = ("--algorithm", "Voter", "--devices", 2, "--seed", 1, "--quiet")
    return command(*options, *write_exercise(folder, source), *given)


NONE = """
self.medium.receive().value | check whether it is None: receive() returns None
got = self.medium.receive() / self.handle(got) | check whether it is None: receive()
self.handle(self.medium.receive()) | check whether it is None: receive()
self.medium().receive().value | check whether it is None: receive()
got = self.medium.receive() / if got is None: pass / got.value | the test in line 53 lets that
self.medium.wait_for_next_round() / if self.medium.receive(): self.medium.receive().value | each rec
self.elect() / self.medium.wait_for_message(2).value | when its timeout expires
got = self.medium.wait_for_next_round() / got.value | use wait_for_message()
got = self.medium.receive() / self.leader.value | find out why self.leader is None here
got = self.medium.receive() / got = self.table.get(1) / got.value | find out why got is None here
self.medium.wait_for_message().value.real | -
self.table.get(1).value | -
self.best() + 1 | find out why self.best() is None here
for got in self.medium.receive(): pass | use receive_all() for a list
self.medium.send(Vote(self.index, self.leader, 1)) | the destination comes from self.leader
max([self.leader, 1]) | -
self.total() + 1 | return a value in total()
order = [2, 1].sort() / order[0] | leave out 'order ='
order = [2, 1].sort() / order = self.best() / order[0] | find out why order is None here
"""
EMPTY = """
self.medium.receive_all()[0] | receive_all() in line 52 found none
votes = [vote.value for vote in self.medium.receive_all()] / max(votes) | in line 52 found none
votes = self.medium.receive_all() / 1/len(votes) | receive_all() in line 52 found none
self.medium.wait_for_next_round() / self.medium.receive_all()[1] | -
self.medium.wait_for_next_round() / max([v for v in self.medium.receive_all() if v.value]) | -
1/self._count | -
max(self.table) | -
random.choice([]) | -
seen = [0, 0] / seen[self.number_of_devices] = 1 | seen has the indices 0 to 1, and the index is 2
"""
NAMES = """
self._cuont += 1 | did you mean _count?
self.count += 1 | did you mean _count?
self.votes.append(1) | assign it in __init__: self.votes = …; line 36, which assigns it, has not
self.term += 1 | assign it in __init__: self.term = …
self.decide() | -
self.double(2) | write double(…) without self
self.id | self.index
self.neighbors | write self.medium.neighbors
self.medium.index | write self.index
self.medium.sned(1) | did you mean send?
self.medium.wait() | the medium has wait_for_next_round, wait_for_message and
self.has_work | extend WorkerDevice
time.sleep(1) | import time
limit + 1 | write self.limit, here and in line 32
vote + 1 | -
self.table.send(1) | -
Ack(0, 1).sender | message.source
Ack(0, 1).value | Vote has value, but this message has the class Ack
Vote(0, 1, 2).term | has no line self.term = term
Vote(0, 1, 2).valeu | did you mean value?
self.medium.receive_all().value | is a list of messages
(3).source | -
"""
CALLS = """
random() | write: from random import random
nothing(1) | -
self.greet(1) | def greet(self, other):
self.handle(self, 1) | leave out the argument self
self.handle() | handle takes (message)
Ack(0, 1, 2) | write __init__ in the message
Ack(1) | Ack takes (sender, destination)
got = Hidden(0, 1) / got.size() | rename the attribute size: it hides the method
max = 1 / max(1, 2) | rename the variable max
self.table(1) | write self.table[1]
self._count(1) | -
self.medium.now() | leave out the (): self.medium.now is a value
self.handle[1] | call the method with ()
self.medium.wait_for_next_round() / self.medium.receive_from(1 - self.index) | write [1 - self.in
for other in self.number_of_devices: pass | range(self.number_of_devices) counts
self.medium.wait_for_next_round() / self.medium.receive_from(self.leader) | -
self.medium.set_timer(self.total, 5) | the delay comes first
self.medium.send(Ack(self.index, self.medium.ids)) | a destination is one index
[1].pop([0]) | -
mine, theirs = {1}, {2} / mine.add(theirs) | and |= adds all values
self.medium.broadcast({1}) | wrap it in an object of a class that extends MessageStub
"""


MORE = [*NAMES.splitlines()[1:], *CALLS.splitlines()[1:]]


@pytest.mark.sampled(every=24)
@pytest.mark.parametrize(
    "row",
    [
        *NONE.splitlines()[1:],
        *EMPTY.splitlines()[1:],
        *(pytest.param(row, marks=pytest.mark.slow) for row in MORE),
    ],
)
def test_a_hint_is_the_cause_or_there_is_none(tmp_path, row):
    body, words = row.split(" | ", 1)
    answer = told(tmp_path, body)
    hints = re.findall(r"try: (.*)", answer.err)
    assert answer.status == 1
    assert hints == [] if words == "-" else words in hints[0]


@pytest.mark.parametrize(
    ("right", "wrong", "words"),
    [
        ("def __init__(self, index", "def __int__(self, index", "did you mean __init__?"),
        ("def __init__(self, index", "def _init_(self, index", "did you mean __init__?"),
        ("def __init__(self, sender", "def __innit__(self, sender", "did you mean __init__?"),
        (
            "__init__(sender, destination)",
            "__init__(sender, destination, value)",
            "pass on only sender",
        ),
        ("super().__init__(index", "super().__init__(self, index", "leave out self"),
        (
            "    def run(self):\n",
            "        def run(self):\n            pass\n",
            "it is inside greet",
        ),
        ("    def run(self):", "def run(self):", "indent def run: it is outside the class"),
    ],
)
@pytest.mark.slow
def test_a_slip_in_a_definition_is_named(tmp_path, right, wrong, words):
    assert words in told(tmp_path, "self.table", program=PROGRAM.replace(right, wrong, 1)).err


# -- warnings

METHOD = "pass\n\n    def "
WARNINGS = [
    ("pass\n\nclass Voter(Device):\n    def run(self): pass", "Voter is defined twice"),
    (f"{METHOD}best(self): pass", "best is defined twice, and the one in line 44 is ignored"),
    ("pass\n\nclass Voter(Voter):\n    pass", ""),
    (f"{METHOD}print_result(self): return 1", "print the result instead of returning it"),
    (f"{METHOD}print_result(self): print(1); return 1", ""),
    (f"self.print_results() / {METHOD}print_results(self): pass", ""),
    ("self.medium.set_timer(5, nothing())", "set_timer takes a function, not None"),
    ("self.medium.set_timer(5, nothing)", ""),
    ("for n in range(3): self.medium.send(Vote({n}, 0, 1))", "the sender of Vote is a set"),
    ("self.medium.send(Vote(7, 0, 1))", "Vote takes (sender, destination, value, term)"),
    ("self.medium.send(Ack('0', self.index))", "is '0', which is not a device index"),
    ("got = self.medium.wait_for_message() / self.medium.send(got)", ""),
    ("'''not: type(got) == \"Vote\"\n self.medium.send\n'''", ""),
]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(("body", "words"), WARNINGS)
def test_a_slip_is_warned_of_once_and_fails_no_run(tmp_path, body, words):
    answer = told(tmp_path, body)
    assert (answer.status, answer.err.count("Warning:")) == (0, bool(words))
    assert words in answer.err


def test_a_timer_without_a_function_fails_at_the_line_that_set_it(tmp_path):
    answer = told(tmp_path, "self.medium.set_timer(1, nothing()) / self.elect() / self.elect()")
    assert "line 52, in run\n      self.medium.set_timer(1, nothing())" in answer.err
    assert (answer.status, "Warning" in answer.err) == (1, False)


def test_an_except_that_hid_nothing_is_not_blamed_for_a_deadlock(tmp_path):
    waits = "try: self.medium.wait_for_message_from([self.index]) / except Exception: pass"
    answer = told(tmp_path, waits)
    assert (answer.status, "hides" in answer.err) == (1, False)


@pytest.mark.slow
def test_a_search_names_the_line_of_an_exception(tmp_path):
    assert "demo.py, line 52, in run\n      1/0\n" in told(tmp_path, "1/0", "explore").out


# -- what the lecture declares


@pytest.mark.slow
def test_an_algorithm_that_needs_rounds_says_so_in_a_run_without():
    given = ("--lecture", 6, "--algorithm", "SingleByzantine", "--devices", 4, "--seed", 1)
    assert "SingleByzantine needs --type sync" in command(*given, "--type", "async").err
    assert command(*given).err == ""


def test_stress_gives_an_algorithm_its_rounds_without_a_warning():
    given = ("--lecture", 6, "--algorithm", "SingleByzantine", "--runs", 1, "--jobs", 1)
    assert "needs --type sync" not in command("stress", *given).err


@pytest.mark.parametrize(
    ("lecture", "algorithm"),
    [(8, "GfsShadowNetwork"), (10, "SignedBlockchainNetwork"), (10, "AttackedBlockchainNetwork")],
)
def test_a_bonus_task_comes_to_its_end_with_the_usual_devices(lecture, algorithm):
    solutions = current_course().solution_path(lecture).parent
    given = ("--lecture", lecture, "--algorithm", algorithm, "--exercises", solutions, "--seed", 1)
    assert "Finished: " in command(*given, "--quiet", "--max-rounds", 300).out


def test_a_role_names_the_algorithm_to_run():
    given = ("--lecture", 4, "--algorithm", "Coordinator")
    assert "a role: run Centralised" in command(*given, "--max-rounds", 1).err
    assert "a role: run Centralised" in command(*given, "--list").out
