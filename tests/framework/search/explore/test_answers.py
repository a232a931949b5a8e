"""What a search answers, and what it says with its answer: one table for all questions."""

import json
import re
import shlex

import pytest

from emulators.EmulatorStub import active_emulator
from emulators.engine.inspection import value_stack as stack
from emulators.search.explore import answer as verdicts
from emulators.search.explore.answer import HOLDS
from emulators.search.explore.search import strategies as search
from tests.framework.command_line import command, refusal
from tests.framework.search.explore.search_helpers import LOSS, ask, ask_about, written

PROGRAMS = r"""
### AGAIN
def again():
    while True:
        yield

class Program(Device):
    def run(self):
        for _ in again():
            self.medium.send(Note(self.index, 1 - self.index))
            self.medium.wait_for_message()
### BOTH_ENTER
class Program(WorkerDevice):
    def run(self):
        while True:
            if self.has_work:
                self.do_work()
            self.medium.wait_for_next_round()
### RARE_FAILURE
if self.index:
    self.medium.send(Note(self.index, 0, self.index))
    return
order = [self.medium.wait_for_message().text for _ in range(self.number_of_devices - 1)]
assert order != [3, 2, 1], order
### SECRET
import os
while True:
    self.secret = os.urandom(4)
    self.medium.receive()
    self.medium.send(Note(self.index, 1 - self.index))
    self.medium.wait_for_next_round()
### SHARED_LIST
everybody = []

class Program(Device):
    def run(self):
        everybody.append(self.index)
### SHARED_VARIABLE
class Program(Device):
    turn = 0
    def run(self):
        seen = Program.turn
        self.medium.wait_for_next_round()
        Program.turn = seen + 1
        self.medium.wait_for_next_round()
        assert self.index == 0 or Program.turn > 1, "an update was lost"
### MANY
self.value = random.randrange(1000)
### CIRCLE
while random.randrange(2):
    self.medium.wait_for_next_round()
self.medium.send(Note(self.index, 1 - self.index))
self.got = self.medium.wait_for_message()
### HASTY
self.value = 0
self.medium.send(Note(self.index, 1 - self.index, 5))
self.value = self.medium.wait_for_message().text
self.value = 7
self.medium.wait_for_next_round()
### POLITE
other = 1 - self.index
self.medium.send(Note(self.index, other, "after you"))
while self.medium.wait_for_message().text == "after you":
    self.medium.send(Note(self.index, other, "after you"))
### LOOKS
if self.index:
    self.medium.send(Note(1, 0, "end"))
    return
odd = False
while self.medium.receive() is None:
    odd = not odd
    self.medium.wait_for_next_round()
### COUNTS
self.count = 0
for self.count in range(1, 6):
    self.medium.send(Note(self.index, 1 - self.index))
    self.medium.wait_for_next_round()
### IN_ORDER
self.medium.send(Note(self.index, 0, self.index))
self.medium.wait_for_next_round()
if self.index == 0:
    notes = [note.text for note in self.medium.receive_all()]
    assert notes != [2, 0, 1], random.randrange(3) != 1
### BY_ROUNDS
self.round = 0
for _ in range(4):
    self.medium.wait_for_next_round()
    self.round = self.medium.now
self.medium.wait_for_message(3)
assert self.medium.now == 8
### OVERTAKES
if self.index:
    self.medium.send(Note(1, 0, "first"))
    self.medium.send(Note(1, 0, "second"))
else:
    assert self.medium.wait_for_message().text == "first"
### TELLS
if self.index == 0:
    for other in (1, 2):
        self.medium.send(Note(0, other, random.randrange(2)))
else:
    self.heard = self.medium.wait_for_message().text
    self.medium.send(Note(self.index, 3 - self.index, self.heard))
    assert self.medium.wait_for_message() is not None
### SAYS_YES
if self.index == 0:
    for other in (1, 2):
        self.medium.send(Note(0, other, "yes" if self.number_of_devices else "no"))
elif self.index == 1:
    assert self.medium.wait_for_message().text == "yes"
### RACE
class Program(Device):
    def run(self):
        self.total = 0
        self.lock = threading.Lock()
        workers = [threading.Thread(target=self.add) for _ in range(2)]
        for worker in workers:
            worker.start()
        for worker in workers:
            worker.join()
        assert self.total == 2, "an update was lost"

    def add(self):
        seen = self.total
        self.medium.wait_for_next_round()
        self.total = seen + 1
### POLLS
while self.medium.receive() is None: self.tries = 0
### TIMERS
self.rang = []
for delay in (3, 1, 2):
    self.medium.set_timer(delay, lambda delay=delay: self.rang.append(delay))
while len(self.rang) < 3:
    self.medium.wait_for_next_round()
### PATIENT
if self.index:
    self.medium.wait_for_message()
    return
for _ in range(1500):
    self.medium.receive()
    self.medium.wait_for_next_round()
self.medium.send(Note(0, 1))
### COUNTING_WORKER
class Program(WorkerDevice):
    def run(self):
        self.tries = 0
        while self.index and self.has_work and self.medium.receive() is None:
            self.tries += 1
### TO_ITSELF
self.medium.send(Note(self.index, self.index, random.randrange(2)))
assert self.medium.wait_for_message().text == 0
### ECHOES
while self.index == 0:
    self.medium.send(Note(0, 0))
    self.medium.wait_for_message()
### FIRST_WINS
if self.index == 0:
    self.medium.send(Note(0, self.medium.wait_for_message().source))
else:
    self.medium.send(Note(self.index, 0))
    self.medium.wait_for_message()
### NEVER_ADMITTED
class Program(WorkerDevice):
    def run(self):
        while True:
            if self.has_work and self.index == 1:
                self.do_work()
            self.medium.wait_for_next_round()
### BUSY_SERVERS
class Program(Device):
    serves = True

    def run(self):
        while True:
            self.medium.send(Note(self.index, 1 - self.index))
            self.medium.wait_for_message()
### CHOOSES
if self.index:
    self.medium.send(Note(self.index, 0, self.index))
    return
first = self.medium.wait_for_message_from([2])
assert first.text == 2
assert self.medium.wait_for_message().text == 1
"""
"""Each is a class `Program`, or what its `run` does."""

QUESTIONS = r"""
TokenRing --strategy random --states 20 -> UNVIOLATED
Centralised --depth 5 -> BOUNDED
    ^stopped at --depth: all schedules of 5 moves$
AGAIN -> HOLDS
BOTH_ENTER -> VIOLATED
    (?s)device 0 enters.*device 1 enters.*devices 0 and 1 are in the critical section
RARE_FAILURE --devices 4 -> VIOLATED
    device 0 fails: AssertionError: \[3, 2, 1\]$
MANY -> BOUNDED
    ^for random draws with more than 4 outcomes, only 4 were tried: the first few and the last$
SECRET --states 2000 --strategy bfs -> UNKNOWN
    behaves differently|on replay|cannot be reproduced
SHARED_LIST --strategy bfs -> UNKNOWN
    ^devices share exercises.demo.everybody, which devices change$
SHARED_LIST --edit '(self.index)' '(self.index); assert everybody != [1, 0]' -> VIOLATED
SHARED_LIST -> UNKNOWN
SHARED_VARIABLE -> VIOLATED
    an update was lost$
ChangRoberts --check leader_known,one_leader,largest_leads -> HOLDS
Bully --type async --check one_leader --set ANSWER_ROUNDS=2 -> VIOLATED
CIRCLE -> HOLDS
Maekawa --check fairness,mutual_exclusion,deadlock --devices 2 --entries 1 -> VIOLATED
    devices 0 and 1 wait for each other$
ChangRoberts --check 'device[1].leader == device[2].leader' -> VIOLATED
    device 2 sends Leader 2 to device 0\nIn every state: .*\ndevice 1 has leader None;
ChangRoberts --check 'all(d.leader == 2 or not d.leader for d in devices)' -> HOLDS
ChangRoberts --check 'device[1].leader == device[2].leader' --strategy random -> VIOLATED
HASTY --check 'device[0].value != 5' -> HOLDS
HASTY --check 'device[0].value != 7' -> VIOLATED
HASTY --check 'device[1].value >= 0' --check 'devices[0].value < 9' -> HOLDS
HASTY --check 'len(devices) == 2' --crashes 1 -> VIOLATED
HASTY --check 'device[0].value + device[1].value < 14' --crashes 1 -> VIOLATED
HASTY --check 'device[0].valeu < 9' --strategy bfs -> UNKNOWN
    had an attribute 'valeu' \(did you mean value\?\)$
SHARED_VARIABLE --check 'device[0].turn < 3' --strategy bfs -> UNKNOWN
    devices share turn, which 'device\[0\].turn < 3' may look at$
TokenRing --check can_finish --losses 1 -> VIOLATED
    devices 0, 1 and 2 can never enter the critical section, whatever happens$
TokenRing --check can_finish -> HOLDS
ECHOES --check can_finish -> VIOLATED
    \ndevice 0 can never terminate, whatever happens$
FIRST_WINS --devices 3 --check can_finish -> VIOLATED
    \nsooner or later, one of devices 0, 1 and 2 can never terminate, whatever happens$
NEVER_ADMITTED --check can_finish -> VIOLATED
    \ndevice 0 can never enter the critical section, whatever happens$
BUSY_SERVERS --check can_finish -> HOLDS
ECHOES -> VIOLATED
    \ndevice 0 waits forever$
Centralised --check can_finish --crashes 1 -> VIOLATED
    ^coordinator 0 crashes\n
TokenRing --check mutual_exclusion --check everyone_enters -> BOUNDED
    ^everyone_enters was not checked: it measures time, and a search has no clock; try can_finish$
TokenRing --check everyone_enters -> UNKNOWN
    ^everyone_enters: cannot tell: it measures time
POLITE --check livelock -> VIOLATED
    \ndevices 0 and 1 wait forever, while devices 0 and 1 may repeat the last
LOOKS --check livelock -> HOLDS
LOOKS --edit 'self.medium.send(Note(1, 0, "end"))' pass --check livelock -> VIOLATED
    \ndevice 0 waits forever
TokenRing --entries 1 --check livelock -> HOLDS
ChangRoberts --goal 'device[0].leader == 1' -> HOLDS
    ^never reached: device\[0\].leader == 1$
COUNTS --check 'device[0].count < 5' -> VIOLATED
COUNTS --check 'device[0].count < 5' --prune 'device[0].count == 3' -> BOUNDED
    ^did not continue from states in which device\[0\].count == 3$
COUNTS --check 'device[0].count < 3' --prune 'device[0].count == 3' -> VIOLATED
COUNTS --stage 'device[0].count == 9' -> BOUNDED
    ^the stage device\[0\].count == 9 was never reached$
ChangRoberts --stage 'device[0].leader == 2' \
    --goal 'all(d.leader == 2 for d in devices)' --type sync -> REACHED
TokenRing --check mutual_exclusion,can_finish,deadlock --entries 1 --type sync -> HOLDS
IN_ORDER --devices 3 --type sync -> VIOLATED
    device 0 fails: AssertionError: True$
BY_ROUNDS --check 'device[0].round == device[1].round' --type sync -> HOLDS
BY_ROUNDS --check 'device[0].round == device[1].round' -> VIOLATED
BY_ROUNDS --check 'device[1].round < 4' --type sync -> VIOLATED
    device 1 has round 4$
POLLS --type sync -> UNKNOWN
    ^device 0 runs forever without waiting for a round
POLLS --edit '= 0' "= getattr(self, 'tries', 0) + 1" --type sync -> UNKNOWN
    ^device 0 makes more than 2,000 moves without waiting for a round
TokenRing --devices 2 --type sync --network 'loss = 0.1' -> BOUNDED
    ^the scenario's losses, cuts, duplicates and crashes are not explored in rounds$
TokenRing --check can_finish --network 'loss = 0.1' -> VIOLATED
Centralised --check can_finish --network 'crash = [{device = 1, at = "5r"}]' -> VIOLATED
    requester 1 crashes\nFrom every state
ChangRoberts --check one_leader \
    --network 'crash = [{device = 1, at = "5r", recovery = "2r"}]' -> BOUNDED
    ^a device that restarts here keeps its stable attributes and its waiting messages$
OVERTAKES --fifo -> HOLDS
OVERTAKES --fifo --type sync -> HOLDS
OVERTAKES --network 'link = [{from = 1, to = 0, fifo = true}]' -> HOLDS
OVERTAKES --network 'link = [{from = 0, to = 1, fifo = true}]' -> VIOLATED
Bank --devices 4 --lecture 13 --states 2000 --strategy bfs -> UNKNOWN
    ^not implemented yet: BankNode.receive_money
TELLS --devices 3 -> HOLDS
TELLS --devices 3 --byzantine 0 -> VIOLATED
    devices 1 and 2 wait forever$
SAYS_YES --devices 3 --byzantine 0 --check 'len(devices) == 3' -> BOUNDED
    ^device 0 may only stay silent or send values that honest devices were seen to send$
SAYS_YES --edit '.text == "yes"' '.text == "yes"; self.medium.send(Note(1, 2, "no"))' \
    --devices 3 --byzantine 0 --check 'len(devices) == 3' -> VIOLATED
    device 1 fails: AssertionError$
RACE -> VIOLATED
    an update was lost$
RACE --edit 'seen = self' 'self.lock.acquire(); seen = self' \
    --edit '+ 1' '+ 1; self.lock.release()' --strategy bfs -> HOLDS
    devices 0 and 1 cannot be inspected
TIMERS --check 'device[0].rang in ([], [1], [1, 2], [1, 2, 3])' --strategy bfs -> HOLDS
RACE --type sync -> VIOLATED
RACE --type sync --strategy bfs -> UNKNOWN
    ^device 0 starts a thread or sets a timer, in rounds: that is not explored$
TO_ITSELF --type sync -> VIOLATED
BOTH_ENTER --type sync --strategy bfs -> VIOLATED
CHOOSES --devices 3 --strategy bfs -> HOLDS
CHOOSES --devices 3 --type sync --strategy bfs -> UNKNOWN
    ^device 0 chooses whose messages it takes, in rounds
CHOOSES --edit 'text == 1' 'text == 2' --devices 3 -> VIOLATED
"""
"""What is asked, the verdict, and the words of its run or its reasons, if any."""


SOURCES = dict(re.findall(r"### (\w+)\n(.*?\n)(?=###|$)", PROGRAMS, re.DOTALL))
ROWS = re.sub(r"\\\n *", "", QUESTIONS.strip())


def searched(line, folder):
    """Do a command `explore`, with a program of this file or a lecture's, and return the answer."""
    program, *words = shlex.split(line)
    asked = ["explore", "--lecture", 4, "--algorithm", program, "--seed", 1, "--json"]
    if program in SOURCES:
        source = SOURCES[program]
        while "--edit" in words:
            place = words.index("--edit")
            _, old, new = words[place : place + 3]
            assert old in source
            source, words[place : place + 3] = source.replace(old, new), []
        asked[1:5] = (
            "--exercises",
            written(folder, source),
            "--lecture",
            0,
            "--algorithm",
            "Program",
        )
        if "--devices" not in words:
            asked += ["--devices", 2]
    if "--check" not in words:
        asked += ["--check", "none"]
    if "--network" in words:
        place = words.index("--network") + 1
        (folder / "net.toml").write_text(words[place])
        words[place] = folder / "net.toml"
    done = command(*asked, *words)
    answer = json.loads(done.out)
    assert done.status == {"violated": 1, "cannot tell": 3}.get(answer["verdict"], 0)
    return answer


def told(answer):
    """Return the run of an answer and what is wrong with it, or why it is not certain."""
    example = answer["counterexample"]
    if example is None:
        return "; ".join(answer["because"])
    lines = [event["text"] for event in example["events"]]
    return "\n".join([*lines, example["sentence"], example["reason"]])


@pytest.mark.slow
@pytest.mark.parametrize("row", re.split(r"\n(?! )", ROWS))
def test_the_answer_is_right_and_says_why(row, tmp_path):
    question, _, words = row.partition("\n    ")
    line, verdict = question.split(" -> ")
    answer = searched(line, tmp_path)
    assert answer["verdict"] == getattr(verdicts, verdict)
    assert re.search(words or ("^$" if verdict == "HOLDS" else ""), told(answer))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "strategy"),
    [
        *(("async", "bfs"), ("async", "dfs"), ("async", "random"), ("async", "pct")),
        *(("sync", "bfs"), ("sync", "dfs"), ("sync", "random")),
    ],
)
def test_every_strategy_finds_the_same_deadlock_again(kind, strategy, tmp_path):
    line = f"Maekawa --devices 2 --entries 1 --seed 4 --strategy {strategy} --type {kind}"
    first, again = (searched(line, tmp_path) for _ in range(2))
    assert re.search("devices 0 and 1 wait for each other$", told(first))
    for answer in (first, again):
        del answer["seconds"]
    assert first == again


@pytest.mark.parametrize(
    ("line", "verdict", "words"),
    [
        ("PATIENT", "BOUNDED", "device 0 counts further than a search can follow"),
        ("PATIENT --check termination,can_finish", "BOUNDED", "device 0 counts"),
        ("PATIENT --check termination --type sync --states 50", "UNKNOWN", "no run reached"),
        ("PATIENT --edit 1500 10**9 --check termination", "UNKNOWN", "a loop of device 0"),
        ("PATIENT --edit self.medium.send ''", "VIOLATED", "device 1 waits for a message"),
        ("COUNTING_WORKER", "UNKNOWN", "could not follow a loop"),
    ],
)
@pytest.mark.very_slow
def test_a_loop_that_counts_far_is_not_taken_for_endless(line, verdict, words, tmp_path):
    answer = searched(f"{line} --strategy bfs --budget 1000", tmp_path)
    assert (answer["verdict"], words in told(answer)) == (getattr(verdicts, verdict), True)


REFUSED = """
TokenRing --check deadlok: did you mean deadlock
TokenRing --losses 1 --type sync: not explored in rounds: leave out --type sync
TokenRing --byzantine 5: --byzantine: there is no device 5; the devices are 0 to 2
TokenRing --restarts 1 --victims 3: --victims: the devices are 0 to 2
TokenRing --victims 0: add --crashes or --restarts
TokenRing --schedule '0~1+': cannot be read
TokenRing --byzantine one: 'one' is not a list of devices such as 0,2
TokenRing --schedule '0 1<x': --schedule: move 2, '1<x', cannot be read
TokenRing --strategy bsf: did you mean bfs?
TokenRing --pace 1: --pace is for a single run, not for a search
TokenRing --check 'device[0]=1': (to compare, write ==, >= or <=)
TokenRing --jobs 2 --strategy random: works only for breadth-first
TokenRing --jobs 2 --check can_finish: --jobs 2 cannot be combined with
ChangRoberts --check 'device[7].leader == 1': no device 7; the devices are 0 to 2
ChangRoberts --check can_finish --prune 'device[0].leader == 1': can_finish needs all states
ChangRoberts --stage 'device[0].leader == 1' --strategy pct: --stage need --strategy bfs, not pct
Centralised --symmetric 1: --symmetric takes 2 to 5 different devices
Centralised --symmetric 1,7: the devices are 0 to 2
Centralised --symmetric 1,2 --jobs 2: in one process
Centralised --symmetric 1,2 --crashes 1: cannot be combined with --cr
Centralised --symmetric 1,2 --check 'device[1].index == 1': because they name individual devices
"""


@pytest.mark.parametrize("row", REFUSED.strip().splitlines())
def test_what_cannot_be_asked_is_refused(row):
    line, words = row.split(": ", 1)
    assert words in refusal("explore", "--lecture", 4, "--algorithm", *shlex.split(line))


def test_invariants_and_goals_may_be_functions():
    def one_leader(devices):
        """All who know a leader know the same one."""
        return len({device._leader for device in devices} - {None}) <= 1

    def two_leaders(devices):
        """Two leaders are known."""
        return not one_leader(devices)

    answer = ask("ChangRoberts", invariants=(one_leader,))
    assert (answer.verdict, answer.asked[0]) == (HOLDS, "All who know a leader know the same one")
    answer = ask("ChangRoberts", goals=(two_leaders,))
    assert answer.because == ["never reached: Two leaders are known"]


@pytest.mark.parametrize(
    ("limit", "sentence"),
    [("", "The goal is never reached"), ("--depth 2", "The goal was not reached")],
)
def test_the_last_line_says_that_a_goal_is_missed(limit, sentence, tmp_path):
    answer = searched(f"ChangRoberts --goal 'device[0].leader == 1' {limit}", tmp_path)
    assert f"{sentence}: device[0].leader == 1." in answer["text"]


@pytest.mark.parametrize(
    ("option", "verdict"),
    [("--check", "cannot tell"), ("--goal", "cannot tell"), ("--prune", "holds within bounds")],
)
def test_a_condition_that_can_never_be_evaluated_proves_nothing(option, verdict, tmp_path):
    answer = searched(f"ChangRoberts {option} 'devices[3].leader == 1'", tmp_path)
    assert answer["verdict"] == verdict


def test_an_event_names_the_line_of_the_student_and_a_loss_has_none(tmp_path):
    lines = ask_about(tmp_path, SOURCES["BOTH_ENTER"]).counterexample.lines
    assert {line.location.source for line in lines} == {"if self.has_work:", "self.do_work()"}
    lines = ask("TokenRing", checks=("can_finish",), faults=LOSS).counterexample.lines
    assert [line.location is None for line in lines] == [False, True]


@pytest.mark.slow
def test_in_an_unknown_python_states_are_told_apart_by_their_history(tmp_path, monkeypatch):
    monkeypatch.setattr(stack, "python_version", lambda: (3, 99))
    monkeypatch.setattr(search, "MAX_OPAQUE_STATES", 200)
    answer = ask("TokenRing")
    unknown = "devices 0, 1 and 2 cannot be inspected (the stack of Python 3.99)"
    assert answer.verdict == HOLDS
    assert answer.because[0].startswith(unknown)
    answer = searched("AGAIN --strategy bfs", tmp_path)  # it learns of no state again
    assert answer["verdict"] == "cannot tell"
    assert answer["because"][0].startswith("stopped after")


DRAWS_IN_A_CONSTRUCTOR = """
import random

class Coin:
    def __init__(self):
        self.side = random.randrange(2)

class Program(Device):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.coins = [Coin(), Coin()]

    def run(self):
        self.medium.broadcast(Note(self.index, None, self.coins[0].side))
        self.medium.wait_for_message()
"""


def test_a_device_that_draws_numbers_in_a_constructor_can_be_looked_into(tmp_path):
    answer = ask_about(tmp_path, DRAWS_IN_A_CONSTRUCTOR)
    assert (answer.verdict, answer.because) == (HOLDS, [])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "devices"),
    [
        ("[Coin(), Coin()]", "[Coin() for _ in range(60)]", 2),
        ("self.coins[0].side", "[Coin() for _ in range(60)]", 2),
        ("randrange(2)", "randrange(3)", 12),
    ],
    ids=["in a constructor", "in run", "of many devices"],
)
@pytest.mark.usefixtures("counted_time")
def test_the_budget_ends_a_search_with_more_draws_than_it_can_try(tmp_path, old, new, devices):
    source = DRAWS_IN_A_CONSTRUCTOR.replace(old, new)
    answer = ask_about(tmp_path, source, devices=devices, strategy="bfs", seconds=0.2)
    assert (answer.verdict, answer.stop_reason) == (verdicts.UNKNOWN, "time")


def test_no_device_stays_active_after_a_search(tmp_path):
    ask_about(tmp_path, "self.medium.wait_for_message()")
    assert active_emulator() is None
