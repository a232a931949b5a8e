"""Counterexamples: short, readable, the same again, and the one change that would save them."""

import re
import shlex
from itertools import pairwise
from pathlib import Path

import pytest

from emulators.engine.events.recording_reader import Recorded
from emulators.execution.runs.run import config_of, open_recording, prepared
from emulators.search.explore.fault_model import Faults
from tests.framework.command_line import command, refusal, words_of
from tests.framework.search.explore.search_helpers import ask_about, written

EXPLORE = ("explore", "--lecture", "4", "--algorithm")
ORDER = """
if self.index:
    self.medium.send(Note(self.index, 0, self.index))
    return
first = self.medium.wait_for_message()
assert first.text == 1, "who is first?"
"""
FOUR_SENDERS = """
if self.index:
    for number in range(3):
        self.medium.send(Note(self.index, 0, number))
    return
for _ in range(4):
    self.medium.wait_for_message()
    note = self.medium.receive()
    assert note is None or note.text != 2 or note.source != 2
"""


@pytest.mark.slow
def test_what_does_not_matter_is_left_out_and_the_events_of_a_device_stand_together(tmp_path):
    best = ask_about(tmp_path, FOUR_SENDERS, 4).counterexample
    devices = [line.text.split()[1] for line in best.lines]
    assert sum(previous != following for previous, following in pairwise(devices)) <= 3
    for strategy in ("dfs", "random", "pct"):
        found = ask_about(tmp_path, FOUR_SENDERS, 4, strategy=strategy).counterexample
        assert found.message_event_count <= best.message_event_count + 1


def explored(folder, source, *more):
    """Do the command `explore` for three devices of a program."""
    program = ("--exercises", written(folder, source), "--lecture", 0, "--algorithm", "Program")
    return command("explore", *program, "--devices", 3, "--seed", 1, *more).out


@pytest.mark.slow
def test_the_message_that_should_have_come_later_is_named_where_that_saves_the_run(tmp_path):
    change = "This does not happen if device 0 receives Note(text=2) from device 2 later"
    assert change in explored(tmp_path, ORDER)
    assert "This does not happen" not in explored(tmp_path, ORDER.replace("== 1", "== 3"))


@pytest.mark.parametrize(
    ("edit", "said"),
    [
        (("== 1", "== 1"), "who is first?"),
        (("== 1", "in (1, 2)"), "this schedule violates nothing"),
        (
            ("Note(self.index, 0", "Note(self.index, 1"),
            r"no longer fits the program: its move \d, '0<2', is not",
        ),
    ],
    ids=["unchanged", "mended", "another program"],
)
def test_a_schedule_is_followed_in_the_changed_file(tmp_path, edit, said):
    schedule = ask_about(tmp_path, ORDER, 3).counterexample.schedule
    assert re.search(said, explored(tmp_path, ORDER.replace(*edit), "--schedule", schedule))


def test_the_end_of_a_schedule_is_not_taken_for_the_end_of_the_run(tmp_path):
    said = explored(tmp_path, ORDER, "--check", "termination", "--schedule", "1")
    assert "this schedule violates nothing" in said


@pytest.mark.parametrize("more", [("7<0",), ("rounds 2: 7<0", "--type", "sync")])
def test_a_step_of_a_device_that_does_not_exist_does_not_fit(tmp_path, more):
    assert "its move 1, '7<0', is not possible" in explored(tmp_path, ORDER, "--schedule", *more)


SPEAKER = """
class Program(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        threading.Thread(target=self.speak).start()

    def speak(self):
        time.sleep(random.random())
        self.medium.send(Note(self.index, 1 - self.index))

    def run(self):
        self.medium.wait_for_message()
        self.medium.wait_for_message()
"""


def test_a_run_with_a_thread_of_the_constructor_happens_once_more(tmp_path):
    answer = ask_about(tmp_path, SPEAKER, checks=("termination",), strategy="bfs")
    assert (answer.verdict, answer.because) == ("violated", [])


TIMED_CONSTRUCTOR = """
class Program(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        {statement}

    def run(self):
        self.medium.send(Note(self.index, 1 - self.index))
        self.medium.wait_for_message()
        assert time.monotonic() > 1
"""


@pytest.mark.parametrize("statement", ["self.born = time.monotonic()", "time.sleep(2)"])
def test_a_constructor_takes_no_time_in_a_search_either(tmp_path, statement):
    answer = ask_about(tmp_path, TIMED_CONSTRUCTOR.format(statement=statement), strategy="bfs")
    assert (answer.verdict, answer.because) == ("violated", [])


BORN_EARLY = """
class Program(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.born = time.monotonic()

    def run(self):
        assert self.born < 0.5
        time.sleep(1)
        time.sleep(1)
"""


def test_the_constructor_of_a_restarted_device_reads_that_devices_clock(tmp_path):
    answer = ask_about(tmp_path, BORN_EARLY, faults=Faults(crashes=1, restarts=1), strategy="bfs")
    assert (answer.verdict, answer.because) == ("violated", [])


# -- schedules as a person writes them


@pytest.mark.parametrize("text", ["0 1<0 x3", "0 <1", "a", "1<", "0~1~"])
def test_what_is_no_step_is_refused_with_its_place(text):
    told = refusal(*EXPLORE, "TokenRing", "--schedule", text)
    assert re.search(r"--schedule: move \d, .*cannot be read; 0: device 0", told)


# -- on the command line


PRINTED = """
TokenRing --check none -> 0
    Searched everything: 145 states in
    No deadlock.
Maekawa --devices 2 --entries 1 --show-all -> 1
    Found a deadlock: devices 0 and 1 wait for each other
    device 0 wants to enter the critical section
ChangRoberts --check leader_known --check 'max(0, 1) < len(devices)' -> 0
    leader_known holds. max(0, 1) < len(devices) holds. No failure.
PAXOS --lecture 6 -> 3
    Cannot tell: not implemented yet: Proposer
PAXOS --lecture 6 --check deadlock -> 1
    try: write what is not implemented yet: Proposer
ChangRoberts --goal 'device[0].leader == 2' -> 0
    Reached: device[0].leader == 2
"""


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("row", re.split(r"\n(?! )", PRINTED.strip()))
def test_an_answer_is_printed_in_sentences(row):
    line, *said = row.split("\n    ")
    asked, status = line.split(" -> ")
    done = command(*EXPLORE, *shlex.split(asked))
    assert done.status == int(status)
    assert [words for words in said if words not in done.out] == []


@pytest.mark.slow
@pytest.mark.usefixtures("counted_time")
def test_a_run_in_rounds_shows_them_and_who_lies_and_is_followed_again():
    king = (
        "explore --exercises tests/solutions --lecture 6 --algorithm King --devices 4 --byzantine 0"
    )
    done = command(*king.split(), "--budget", 20, "--show-all")
    assert "## ROUND 2 ##" in done.out
    assert re.search(r"device 0 \(byzantine\) sends Vote.* to device 1\b", done.out)
    again = words_of(done.out.splitlines()[-2])[-2:]
    assert again[1].startswith("rounds 3: ")
    told = done.out.splitlines()
    assert command(*king.split(), *again, "--show-all").out.splitlines() == [*told[:-3], told[-1]]


SAVED = {
    "Maekawa --devices 2 --entries 1": "Send MutexMessage 0 -> 1: REQUEST",
    "Maekawa --devices 2 --entries 1 --type sync": "sync network",
    "TokenRing --byzantine 0 --check can_finish": "TokenRing",
    "TokenRing --duplicate 0.1 --check mutual_exclusion": "critical section at the same time",
}


@pytest.mark.slow
@pytest.mark.parametrize("asked", SAVED)
def test_a_saved_run_is_replayed_event_for_event(tmp_path, asked):
    file = tmp_path / "run.jsonl"
    assert command(*EXPLORE, *asked.split(), "--save", file).status == 1
    again = command("--replay", file)
    assert SAVED[asked] in again.out + again.err
    assert "does something else" not in again.err


TRACES = sorted((Path(__file__).resolve().parents[3] / "traces").glob("*.jsonl"))


@pytest.mark.parametrize("path", TRACES or [None], ids=lambda path: path and path.stem)
def test_a_run_that_was_found_once_happens_again_and_opens_in_steps(path):
    recorded = Recorded(path)
    with prepared(config_of(recorded.header), quiet=True, replay=recorded) as run:
        assert run.go().departure == ""
    recorded.close()
    _, stepper = open_recording(path)
    events = len(stepper.trace)
    stepper.go_to(0)
    stepper.finish()
    assert len(stepper.trace) == events
    stepper.close()


FOLLOWED = """
Maekawa --devices 2 --entries 1 --type sync --check 'device[0].grants < 2'
Maekawa --devices 2 --entries 1
RicartAgrawala --devices 2 --losses 1 --entries 1
TokenRing --duplicates 1 --check mutual_exclusion
Centralised --crashes 1 --check 'len(devices) == 3'
ChangRoberts --check 'device[1].leader == device[2].leader'
"""


@pytest.mark.slow
@pytest.mark.parametrize("asked", FOLLOWED.strip().splitlines())
def test_the_command_that_is_printed_shows_the_same_run(asked):
    found = command(*EXPLORE, *shlex.split(asked), "--show-all").out
    again = command(*words_of(found.splitlines()[-2])[2:], "--show-all")
    assert again.status == 1
    assert found.splitlines()[2:4] == again.out.splitlines()[2:4]


@pytest.mark.slow
def test_another_order_is_not_offered_as_the_cure_for_a_lost_message():
    out = command("explore", "--lecture", 4, "--algorithm", "Centralised", "--losses", 1).out
    assert "is lost." in out
    assert "This does not happen" not in out
