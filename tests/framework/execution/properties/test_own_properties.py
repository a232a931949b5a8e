"""Properties of one's own, ``--check FILE.py:NAME``: in every command, and with their mistakes."""

import json

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.execution.properties.factories import factories_by_name, make_properties
from emulators.execution.properties.linearizability.linearizable import Linearizable
from emulators.execution.properties.linearizability.sequential_objects import (
    Queue,
    SequentialSpecification,
)
from emulators.execution.properties.mistakes import PropertyMistake
from emulators.execution.properties.property import Property
from emulators.search.explore.search_options import split_checks
from emulators.SyncEmulator import SyncEmulator
from exercises.demo import PingPong
from tests.framework.command_line import command, process
from tests.framework.device_runs import loaded

PROGRAM = """
import enum, random
from emulators.Device import Device
from emulators.MessageStub import MessageStub
from emulators.operations import invoke, respond

class Role(enum.Enum):
    FOLLOWER, CANDIDATE, LEADER = range(3)

class Ask(MessageStub):
    def __init__(self, sender, destination):
        super().__init__(sender, destination)
        self.path = [sender]

class Vote(Ask):
    pass

class Right(Device):
    FORGETS = False

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.role, self.voted, self.seen = Role.FOLLOWER, None, []

    def run(self):
        if self.index < 2:
            self.role, self.voted = Role.CANDIDATE, self.index
            self.medium.broadcast(Ask(self.index, 0))
        while (message := self.medium.wait_for_message(2)):
            self.handle(message)

    def handle(self, message):
        self.seen += message.path
        if isinstance(message, Vote):
            self.role = Role.LEADER
        elif self.voted is None or (self.FORGETS and self.index == 2):
            self.voted = message.source
            self.medium.send(Vote(self.index, message.source))

    def luck(self):
        return random.random()

    def print_result(self):
        print(self.role, self.seen)

class Wrong(Right):
    FORGETS = True

class Polling(Right):
    def run(self):
        for _ in range(3):
            self.medium.wait_for_next_round()
        if self.index == 0:
            self.medium.broadcast(Ask(0, 0))
        while True:
            for message in self.medium.receive_all():
                self.handle(message)
            self.medium.wait_for_next_round()

class Restless(Right):
    def run(self):
        while True:
            self.medium.send(Ask(self.index, self.index))
            self.medium.wait_for_message()

class Stacking(Device):
    def run(self):
        for name, argument, result in [("push", 1, None), ("push", 2, None), ("pop", None, 2)]:
            if self.index == 0:
                invoke(self, name, argument)
                respond(self, result)
"""

SAFETY = '''
from demo import Role, Vote
from emulators.execution.properties.property import Property, when_quiet
from emulators.execution.properties.linearizability.sequential_objects import (
    SequentialSpecification,
)

def one_leader(devices):
    """At most one device leads."""
    return sum(device.role is Role.LEADER for device in devices) <= 1

@when_quiet
def led(devices):
    return any(device.role is Role.LEADER for device in devices)

class OneVote(Property):
    def __init__(self):
        self._votes = []

    def on_send(self, event):
        if isinstance(event.message, Vote):
            self._votes.append(event.device)
            if self._votes.count(event.device) > 1:
                self.violated(f"device {event.device} votes twice", event)

class Meddling(Property):
    def on_event(self, event):
        for device in self.devices:
            device.seen.append(device.luck())
            device.role = None
        if event.envelope:
            event.envelope.fields["path"].clear()

    on_change = on_quiet = on_event

class Punctual(Property):
    def on_send(self, event):
        if event.time > 10**9:
            self.violated("late")

class OneSend(Property):
    first = None

    def on_change(self, event):
        pass

    def on_send(self, event):
        if self.first:
            self.violated("a second message", self.first, event)
        self.first = event

class PunctualInHindsight(OneSend):
    def on_send(self, event):
        if self.first and self.first.time > 10**9:
            self.violated("late")
        self.first = event

class KeepsEvent(OneSend):
    def on_send(self, event):
        self.first = event

class KeepsFields(OneSend):
    def on_send(self, event):
        self.first = tuple(event)

class Patient(Property):
    rounds = 0

    def on_round(self, event):
        self.rounds += 1
        if self.rounds == 30:
            self.violated("30 rounds have passed")

class Final(Property):
    def end(self, run):
        if [device.role for device in run.devices].count(Role.LEADER) > 1:
            self.violated("two lead in the end")

class Forgetful(SequentialSpecification):
    def apply(self, state, name, argument):
        return (argument, None) if name == "push" else (state, None)
'''


@pytest.fixture
def ask(tmp_path, monkeypatch):
    """Return a function that does a command with an algorithm and the value of ``--check``."""
    (tmp_path / "demo.py").write_text(PROGRAM, encoding="utf-8")
    (tmp_path / "safety.py").write_text(SAFETY, encoding="utf-8")
    monkeypatch.chdir(tmp_path)

    def do(way, algorithm, checks, *more):
        program = ("--exercises", ".", "--lecture", 0, "--algorithm", algorithm, "--seed", 1)
        return command(*way.split(), *program, "--check", checks, "--quiet", *more)

    return do


WAYS = [
    *("run", "run --type async", "explore", "explore --type sync"),
    pytest.param("sweep --seeds 2 --jobs 1", marks=pytest.mark.slow),
    pytest.param("explore --strategy dfs", marks=pytest.mark.slow),
    pytest.param("explore --strategy random --budget 1", marks=pytest.mark.slow),
    pytest.param("explore --strategy pct --budget 1", marks=pytest.mark.slow),
    pytest.param("explore --jobs 2 --strategy bfs", marks=pytest.mark.slow),
    pytest.param("run --type process", marks=pytest.mark.slow),
]


@pytest.mark.very_slow
@pytest.mark.parametrize("way", WAYS)
def test_every_command_tells_a_right_program_from_a_wrong_one(ask, way):
    right = ask(way, "Right", "safety.py:one_leader,safety.py:led,safety.py:OneVote,deadlock")
    assert (right.status, "not checked" in right.out) == (0, False), right
    for name in ("safety.py:one_leader", "safety.py:OneVote", "safety.py:Final"):
        wrong = ask(way, "Wrong", name)
        assert wrong.status == 1, wrong
        assert f"{name} is violated" in wrong.out or f"violates {name}" in wrong.out


def test_a_false_function_shows_what_it_has_read(ask):
    (verdict,) = json.loads(ask("run --json", "Wrong", "safety.py:one_leader").out)["properties"]
    assert verdict["sentence"] == "At most one device leads."
    sentence, all_read = verdict["reason"].splitlines()
    assert sentence == "it is false when device 1 has role LEADER and device 0 has role LEADER"
    assert all_read.startswith("  in round 3: device 0 has role LEADER")


@pytest.mark.slow
def test_a_counterexample_has_a_page_a_schedule_and_a_recording_without_the_file(ask, tmp_path):
    kept = ("--record", "found.jsonl", "--html", "found.html", "--json")
    found = json.loads(ask("explore", "Wrong", "safety.py:one_leader", *kept).out)
    again = ask(
        "explore",
        "Wrong",
        "safety.py:one_leader",
        "--schedule",
        found["counterexample"]["schedule"],
    )
    replay = ("--replay", "found.jsonl", "--exercises", ".", "--check", "safety.py:one_leader")
    assert (again.status, "one_leader is violated" in command(*replay).out) == (1, True)
    assert "safety.py:one_leader" in (tmp_path / "found.html").read_text(encoding="utf-8")
    assert "safety" not in (tmp_path / "found.jsonl").read_text(encoding="utf-8")


@pytest.mark.slow
def test_stepping_stops_where_a_property_is_violated(ask, tmp_path):
    program = ("--exercises", str(tmp_path), "--lecture", "0", "--algorithm", "Wrong")
    checks = ("--check", f"{tmp_path / 'safety.py'}:one_leader", "--type", "stepping")
    done = process("exercise_runner.py", *program, *checks, input="until violated\nback\nquit\n")
    assert "Traceback" not in done.stderr
    assert "(violated)" in done.stdout


@pytest.mark.parametrize("kind", ["sync", "async"])
def test_a_property_cannot_change_a_run(ask, tmp_path, kind):
    plain = ask("run --json", "Right", "deadlock", "--type", kind, "--record", "plain.jsonl")
    meddled = ask(
        "run --json", "Right", "safety.py:Meddling", "--type", kind, "--record", "seen.jsonl"
    )
    assert (meddled.status, json.loads(meddled.out)["results"]) == (
        0,
        json.loads(plain.out)["results"],
    )
    assert (tmp_path / "seen.jsonl").read_bytes() == (tmp_path / "plain.jsonl").read_bytes()


@pytest.mark.slow
@pytest.mark.parametrize("way", ["run", "run --type async", "explore", "explore --type sync"])
def test_devices_that_poll_are_quiet_only_when_they_have_nothing_left_to_do(ask, way):
    assert "safety.py:led holds" in ask(way, "Polling", "safety.py:led", "--devices", 2).out


def test_a_loss_can_make_the_network_quiet(ask):
    status, out, _ = ask("explore --losses 1", "Polling", "safety.py:led", "--devices", 2)
    assert (status, "when the network is quiet" in out) == (1, True), out


def test_a_network_that_is_never_quiet_is_not_judged(ask):
    assert (
        "had nothing to check (the network was never quiet)"
        in ask("run --max-rounds 5", "Restless", "safety.py:led").out
    )
    status, out, _ = ask("explore --strategy bfs", "Restless", "safety.py:led")
    assert (status, "the network was never quiet" in out) == (3, True)


@pytest.mark.parametrize("name", ["Punctual", "PunctualInHindsight"])
def test_a_search_has_no_time_and_says_so(ask, name):
    status, out, _ = ask("explore --strategy bfs", "Right", f"safety.py:{name}")
    assert (status, "reads the time of an event" in out) == (3, True)


def test_a_property_that_inspects_devices_can_keep_an_event_in_a_search(ask):
    status, out, _ = ask("explore --strategy bfs", "Right", "safety.py:OneSend")
    assert (status, "a second message" in out) == (1, True)


def test_a_kept_event_adds_no_more_states_than_its_fields(ask):
    results = [
        json.loads(ask("explore --strategy bfs --json", "Right", f"safety.py:{name}").out)
        for name in ("KeepsEvent", "KeepsFields")
    ]
    assert results[0]["states"] == results[1]["states"]


def test_a_search_goes_on_while_a_property_counts_rounds(ask):
    assert ask("explore --type sync", "Polling", "safety.py:Patient", "--devices", 2).status == 1


def test_names_files_and_conditions_share_one_option():
    checks = [
        r"C:\a (b\devices.py:safe",
        "fairness=2",
        "max(device[0].a, 1) < 3",
        "o'neil.py:x",
        "fifo",
    ]
    assert split_checks(",".join(checks)) == checks


# -- mistakes

HEAD = "from emulators.execution.properties.property import Property\n"
MISTAKES = {
    "x = 1\n1 / 0": "line 3: ZeroDivisionError",
    "def P(:": "line 2: SyntaxError",
    "import nowhere": "line 2: there is no package 'nowhere'",
    "def P(devices):\n  return devices[0].rolle": "line 3: device 0 has no attribute 'rolle'; did",
    "def P(devices):\n  devices[0].medium.receive()": "line 3: a property only looks at devices",
    "def P(devices):\n  devices[0].handle(None)": "line 3: AttributeError",
    "def P(devices):\n  pass": "line 2: it returns None",
    "def P():\n  return True": "line 2: TypeError",
    "class P(Property):\n  def __init__(self):\n    [][0]": "line 4: IndexError",
    "class P(Property):\n  def begin(self, n):\n    [][0]\n  end = begin": "line 4: IndexError",
    "class P(Property):\n  def on_send(self, event):\n    exit()": "line 4: SystemExit",
    "class P(Property):\n  def on_quiet(self, event):\n    return False": "line 3: what this",
    "class P(Property):\n  def end(self, run):\n    self.violated('a', 1)": "line 4: TypeError",
    "class P(Property):\n  def on_recieve(self, event): pass": "line 3: on_recieve",
    "class P(Property):\n  pass": "P checks nothing",
    "P = 3": "P is neither",
    "def p(devices): pass": "there is no P; did you mean p?",
}


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("way", ["run", "explore"])
@pytest.mark.parametrize(("source", "words"), MISTAKES.items(), ids=range(len(MISTAKES)))
def test_a_mistake_is_one_line_with_its_place(ask, tmp_path, way, source, words):
    (tmp_path / "mine.py").write_text(HEAD + source, encoding="utf-8")
    status, out, err = ask(way, "Right", "mine.py:P")
    assert (status, err.count("\n")) == (2, 1)
    assert err.startswith("exercise_runner.py: your property, mine.py")
    assert words in err
    assert not any(word in out for word in ("holds", "report", "failed"))


@pytest.mark.slow
@pytest.mark.parametrize("way", ["run", "explore"])
def test_an_endless_loop_is_a_mistake(ask, tmp_path, way):
    (tmp_path / "mine.py").write_text(
        "def P(devices):\n  while True: devices = 1\n", encoding="utf-8"
    )
    assert "your property, mine.py, line 2: endless loop" in ask(way, "Right", "mine.py:P").err


@pytest.mark.slow
def test_a_search_refuses_what_remembers_in_a_global(ask, tmp_path):
    source = "seen = []\ndef P(devices):\n  seen.append(1)\n  return len(seen) < 50"
    (tmp_path / "mine.py").write_text(source, encoding="utf-8")
    assert ask("sweep", "Right", "mine.py:P").status == 0
    assert "line 2: it keeps state in seen" in ask("explore", "Right", "mine.py:P").err


def test_in_a_script_the_run_raises_the_mistake_and_no_device_fails():
    class Clumsy(Property):
        def on_send(self, event):
            raise KeyError(event.kind)

    emulator = SyncEmulator(2, PingPong, seed=1, quiet=True, properties=[Clumsy()])
    with pytest.raises(PropertyMistake, match=r"properties.py, line \d+: KeyError: 'send'"):
        emulator.run()
    assert emulator.failures == []


def test_a_declared_function_or_class_gets_its_name_and_sentence():
    def all_there(devices):
        return len(devices) == 3

    class NoTalk(Property):
        """Nobody says anything.

        This is no part of the sentence.
        """

    class LessTalk(NoTalk):
        pass

    declared = factories_by_name(all_there, NoTalk, LessTalk)
    assert {name: factory.kind.sentence for name, factory in declared.items()} == {
        "all_there": "All there.",
        "no_talk": "Nobody says anything.",
        "less_talk": "Less talk.",
    }
    (judge,) = make_properties([(declared["all_there"], ())])
    SyncEmulator(2, PingPong, seed=1, quiet=True, properties=[judge]).run()
    assert judge.violation.property == "all_there"


def test_an_observer_gets_named_fields_and_can_still_count():
    class Listener:
        def on_send(self, event):
            assert (event.device, event.message.source) == (event[2], event[3][2])

    emulator = AsyncEmulator(2, PingPong, seed=1, quiet=True, observers=[Listener()])
    emulator.run()
    assert emulator.failures == []


# -- linearizable


@pytest.mark.parametrize("way", ["run", "explore --strategy bfs"])
@pytest.mark.parametrize(
    ("specification", "words"),
    [
        ("stack", "linearizable holds"),
        ("queue", "a Queue has no operation 'push'"),
        ("safety.py:Forgetful", "pop -> 2 of client 0 does not fit"),
        ("safety.py:led", "your property, safety.py: led does not extend"),
        ("heap", "choose from register, store, counter, queue, stack, lock, or FILE.py:NAME"),
    ],
)
def test_linearizable_takes_a_specification(ask, way, specification, words):
    _, out, err = ask(way, "Stacking", f"linearizable={specification}")
    assert words in out + err


def test_so_it_does_in_a_script(tmp_path):
    class Misnamed(Queue):
        def apply(self, state, name, argument):
            return super().apply(state, {"push": "enqueue", "pop": "dequeue"}[name], argument)

    class Listed(SequentialSpecification):
        def apply(self, state, name, argument):
            return [argument], None

    def violation(specification):
        judge = Linearizable(specification)
        SyncEmulator(2, stacking, quiet=True, properties=[judge]).run()
        return judge.violation

    stacking = loaded(tmp_path, "demo", demo=PROGRAM).Stacking
    assert (violation("stack"), bool(violation(Misnamed))) == (None, True)
    with pytest.raises(PropertyMistake, match="a state must be a tuple"):
        violation(Listed())


def test_properties_with_events_only_see_changes_and_share_a_summary():
    summed_up = []
    seen = []

    def has_ended(device):
        summed_up.append(device.index)
        return device._finished

    class Ending(Property):
        events_only = True

        def on_change(self, event):
            _, _, device, _ = event
            seen.append(self.summary(device, has_ended))

    SyncEmulator(3, PingPong, seed=1, quiet=True, properties=[Ending(), Ending()]).run()
    assert set(seen) == {False, True}
    assert len(seen) == 2 * len(summed_up)


def test_a_sealed_property_peeks_only_at_copies():
    class Meddling(Property):
        sealed = True

        def on_receive(self, event):
            self.peek_variables(event.device)["meddled"] = True

    emulator = SyncEmulator(3, PingPong, seed=1, quiet=True, properties=[Meddling()])
    emulator.run()
    assert not any(hasattr(device, "meddled") for device in emulator.devices)


class Counting(Property):
    """Counts the messages that are sent, and does something at the second one."""

    events_only = True

    def __init__(self, act=id):
        super().__init__()
        self.act, self.count = act, 0

    def on_send(self, event):
        self.count += 1
        if self.count == 2:
            self.act(self)


def test_a_property_that_is_violated_or_fails_hears_no_more_while_the_others_do():
    judges = [Counting(lambda one: one.violated("enough")), Counting(), Counting(len), Counting()]
    emulator = SyncEmulator(3, PingPong, seed=1, quiet=True, properties=judges)
    with pytest.raises(PropertyMistake, match="has no len"):
        emulator.run()
    assert [judge.count for judge in judges] == [2, emulator.sent, 2, emulator.sent]
    assert not emulator.failures


def test_no_property_sees_what_another_has_done_to_its_copy_of_a_device():
    class Scribbling(Property):
        events_only = True

        def on_change(self, event):
            if hasattr(self.device[event.device], "mark"):
                self.violated("it has a mark")
            self.device[event.device].mark = True

    judges = [Scribbling(), Scribbling()]
    SyncEmulator(3, PingPong, seed=1, quiet=True, properties=judges).run()
    assert [judge.violation for judge in judges] == [None, None]
