"""Whatever devices do, the environment decides and a network does: what holds in every run.

A program is a list of steps for each device, drawn by hypothesis; a schedule is a seed, a network
type, bounds of the latency, and whether channels are FIFO. A network is drawn as a TOML file would
describe it.
"""

import threading
import time
from dataclasses import dataclass, replace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.kernel.decisions import Recording, Replayed, Seeded
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.network import Network
from emulators.SteppingEmulator import SteppingEmulator
from emulators.support.base.time_units import Limits
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note, run
from tests.framework.framework_faults import watched

pytestmark = pytest.mark.slow

STEPS = st.one_of(
    st.tuples(st.just("send"), st.integers(0, 5)),  # the last ones are nobody, or nearly
    st.tuples(st.just("send again"), st.integers(0, 4)),
    st.tuples(st.just("broadcast"), st.none()),
    st.tuples(st.just("receive"), st.none()),
    st.tuples(st.just("receive all"), st.none()),
    st.tuples(st.just("wait"), st.none()),
    st.tuples(st.just("sleep"), st.sampled_from([0, 0.001, 0.1, 0.25])),
    st.tuples(st.just("listen"), st.integers(0, 2)),
    st.tuples(st.just("later"), st.integers(0, 4)),
)
PLANS = st.lists(STEPS, max_size=10)
PROGRAMS = st.lists(st.tuples(PLANS, st.lists(PLANS, max_size=2)), min_size=1, max_size=4)


@dataclass(frozen=True)
class Schedule:
    emulator: Any
    seed: int
    fifo: bool
    latency: tuple[float, float]

    @property
    def options(self):
        options = {"seed": self.seed, "fifo": self.fifo}
        return options if self.emulator is SyncEmulator else {**options, "latency": self.latency}


SCHEDULES = st.builds(
    Schedule,
    emulator=st.sampled_from([SyncEmulator, AsyncEmulator, SteppingEmulator]),
    seed=st.integers(0, 2**32),
    fifo=st.booleans(),
    latency=st.sampled_from([(0.0, 0.0), (0.0, 0.05), (0.3, 0.3), (0.0, 2.0)]),
)


class Book:
    """What the devices of a run noted for themselves."""

    def __init__(self):
        self.sent = {}  # number -> destination and content at the time of sending
        self.got = []  # number, receiver, content


class Player(Device):
    """Does what the program says, notes what it did, and at the end waits for what is left."""

    program: Any
    book: Book
    drain = True

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.note = Note(index, 0)

    def run(self):
        plan, others = self.program[self.index]
        threads = [threading.Thread(target=self.work, args=(other,)) for other in others]
        for thread in threads:
            thread.start()
        self.work(plan)
        for thread in threads:
            thread.join()
        if self.drain:
            self.empty_inbox()

    def empty_inbox(self):
        if type(self.medium.now) is float:  # no rounds
            time.sleep(50)
        else:
            while self.medium.now < 100:
                self.medium.wait_for_next_round()
        self.receive_all(None)

    def work(self, plan):
        for step, argument in plan:
            getattr(self, step.replace(" ", "_"))(argument)

    def send(self, destination):
        self.put(Note(self.index, destination))

    def send_again(self, destination):
        self.note.destination = destination
        self.put(self.note)

    def put(self, note):
        number = len(self.book.sent) + 1
        note.text = [number, ["content"]]
        self.book.sent[number] = (note.destination, [number, ["content"]])
        self.medium.send(note)
        note.text[1].append("changed by the sender")

    def broadcast(self, _):
        for neighbor in self.medium.neighbors:
            self.send(neighbor)

    def receive(self, _):
        self.take(self.medium.receive())

    def receive_all(self, _):
        self.take(*self.medium.receive_all())

    def wait(self, _):
        self.medium.wait_for_next_round()

    def sleep(self, seconds):
        time.sleep(seconds)

    def listen(self, timeout):
        self.take(self.medium.wait_for_message(timeout))

    def later(self, destination):
        self.medium.set_timer(1, lambda: self.send(destination))

    def take(self, *notes):
        for note in notes:
            if note is not None:
                number, content = note.text
                self.book.got.append((number, self.index, [number, list(content)]))
                content.append("changed by the receiver")


def always(*drawn):
    """Return a decorator: a test that holds for all that is drawn."""
    return lambda test: settings(max_examples=40)(given(*drawn)(test))


def played(program, schedule, drain=True, limits=None, **options):
    book = Book()
    ran = run(
        schedule.emulator,
        type("Kind", (Player,), {"program": program, "book": book, "drain": drain}),
        len(program),
        limits=limits or Limits(rounds=400, time=200.0),
        **schedule.options,
        **options,
    )
    return ran, book


# -- over the usual network


@always(PROGRAMS, SCHEDULES)
def test_a_device_that_looks_long_enough_receives_every_message_once_and_unchanged(
    program, schedule
):
    ran, book = played(program, schedule)
    assert ran.simulation.all_terminated
    assert all("which does not exist" in problem for problem in ran.problems)
    lost = [number for number, (to, _) in book.sent.items() if to >= len(program)]
    assert sorted([*lost, *(number for number, *_ in book.got)]) == sorted(book.sent)
    assert all((receiver, content) == book.sent[number] for number, receiver, content in book.got)
    assert ran.simulation.statistics.in_flight == 0
    assert ran.simulation.statistics.undeliverable == len(lost)


@always(PROGRAMS, SCHEDULES)
def test_no_message_is_received_before_it_arrives_nor_in_the_round_of_its_sending(
    program, schedule
):
    ran, _ = played(program, schedule)
    low, high = (bound * 1e6 for bound in schedule.latency)
    now = 0
    sent = {}
    for event in ran.trace.of("round", "send", "receive"):
        if event.kind == "round":
            now = event.subject
        elif event.kind == "send":
            sent[event.envelope.serial] = now
        else:
            envelope = event.envelope
            assert event.time >= envelope.arrives
            if schedule.emulator is not AsyncEmulator:
                assert sent[envelope.serial] < now
            elif not schedule.fifo:
                assert low <= envelope.arrives - envelope.sent <= high


@always(PROGRAMS, SCHEDULES)
def test_the_same_seed_gives_the_same_trace(program, schedule):
    original, first = played(program, schedule)
    repeated, second = played(program, schedule)
    assert original.events == repeated.events
    assert first.got == second.got


# -- over any network

CHANCES = st.sampled_from([0, 0.1, 0.5, 1.0])
MOMENTS = st.sampled_from([0, 1, 3, "2r", "0.05s", "0.25s", "7r"])
DEVICES = st.sampled_from(["any", "last", 0])
LATENCIES = st.sampled_from(
    [
        1,
        "1:3",
        "0.1s:0.4s",
        {"model": "exponential", "mean": "2r"},
        {"model": "normal", "mean": "1r", "deviation": "1r"},
        {"model": "sometimes", "delay": 3, "probability": 0.5, "otherwise": 1},
    ]
)


def tables(required, **optional):
    """Return lists of at most two tables with these keys."""
    return st.lists(st.fixed_dictionaries(required, optional=optional), max_size=2)


SPLIT = {"groups": st.sampled_from(["halves", "random", [[0]]]), "heal": MOMENTS}
LIARS = st.sampled_from(["silent", "equivocate", "corrupt", "anything"])
NETWORKS = st.fixed_dictionaries(
    {},
    optional={
        "topology": st.sampled_from(["ring", "line", "star", "random:0.2", "geometric:0.5"]),
        "loss": CHANCES,
        "duplicate": CHANCES,
        "latency": LATENCIES,
        "fifo": st.booleans(),
        "delay_self": st.booleans(),
        "link": tables(
            {"from": st.sampled_from([0, "all"]), "loss": CHANCES},
            both=st.booleans(),
            duplicate=CHANCES,
            latency=LATENCIES,
            fifo=st.booleans(),
        ),
        "corrupt": tables({"probability": CHANCES}),
        "partition": st.one_of(
            tables(SPLIT, start=MOMENTS, hold=st.booleans()),
            tables({"groups": st.just("halves"), "start": MOMENTS}),
        ),
        "crash": tables(
            {"device": DEVICES, "at": MOMENTS},
            recovery=MOMENTS,
            inbox=st.sampled_from(["lost", "kept"]),
        ),
        "pause": tables(
            {"device": DEVICES, "to": MOMENTS},
            **{"from": MOMENTS, "factor": st.sampled_from([1, 2, 3.5])},
        ),
        "byzantine": tables({"device": DEVICES, "behaviour": LIARS}, probability=CHANCES),
    },
).map(Network.restore)  # A recording may hold a fault that ends before it begins.
SHORT = Limits(rounds=60, time=20.0)


def play(program, schedule, network, **options):
    calm = replace(schedule, fifo=False)
    return played(program, calm, limits=SHORT, network=network, **options)[0]


@always(PROGRAMS, SCHEDULES, NETWORKS)
def test_every_message_is_accounted_for(program, schedule, network):
    with watched() as faults:
        ran = play(program, schedule, network)
    counted = ran.simulation.statistics
    in_transit = len(ran.simulation.in_transit())
    assert counted.sent + counted.duplicated == (
        counted.received + counted.lost + counted.undeliverable + in_transit
    )
    assert counted.in_flight == in_transit
    assert faults == []


@always(PROGRAMS, SCHEDULES, NETWORKS)
def test_a_message_is_received_or_lost_at_most_once_and_only_by_its_destination(
    program, schedule, network
):
    ran = play(program, schedule, network)
    known = set()
    gone = set()
    for event in ran.trace.of("send", "duplicate", "receive", "lose", "undeliverable"):
        serial = event.envelope.serial
        if event.kind in ("send", "duplicate", "undeliverable"):
            assert serial not in known
            known.add(serial)
        else:
            assert serial in known - gone
            assert event.device == event.envelope.destination
            gone.add(serial)


@always(PROGRAMS, SCHEDULES, NETWORKS)
def test_what_was_decided_can_be_played_again(program, schedule, network):
    recording = Recording(Seeded(schedule.seed))
    original = play(program, schedule, network, scheduler=Scheduler(recording))
    decisions = iter(recording.taken)
    replayed = play(program, schedule, network, scheduler=Scheduler(Replayed(decisions.__next__)))
    assert original.events == replayed.events
    assert list(decisions) == []


@always(PROGRAMS, SCHEDULES, NETWORKS)
def test_nothing_crosses_a_partition(program, schedule, network):
    standing: list[tuple[Any, int]] = []
    for event in play(program, schedule, network).trace:
        if event.kind == "partition":
            standing.append((event.subject, event.time))
        elif event.kind == "heal":
            del standing[[groups for groups, _ in standing].index(event.subject)]
        elif event.kind == "receive":
            ends = {event.envelope.sender, event.device}
            for groups, begun in standing:
                assert event.envelope.arrives <= begun or any(
                    ends <= set(group) for group in groups
                )


@always(PROGRAMS, SCHEDULES, NETWORKS)
def test_a_device_that_is_down_does_nothing(program, schedule, network):
    down = set()
    for event in play(program, schedule, network).trace:
        if event.kind == "crash":
            assert event.device not in down
            down.add(event.device)
        elif event.kind == "restart":
            down.remove(event.device)
        elif event.kind in ("send", "receive", "end", "log", "enter"):
            assert event.device not in down


@always(PROGRAMS, SCHEDULES, NETWORKS)
def test_a_message_reaches_neighbors_only(program, schedule, network):
    ran = play(program, schedule, network)
    for event in ran.trace.of("send"):
        sender = event.envelope.sender
        to = int(event.envelope.destination)
        assert to == sender or to in ran.simulation.neighbors(sender)


@always(PROGRAMS, SCHEDULES, NETWORKS)
def test_a_fifo_channel_keeps_the_order_of_its_messages(program, schedule, network):
    ordered = Network.restore({**network.plain(), "fifo": True, "link": []})
    usual = played(program, replace(schedule, fifo=True))[0]
    for ran in (usual, play(program, schedule, ordered)):
        latest: dict[Any, int] = {}
        for event in ran.trace.of("receive"):
            channel = (event.envelope.sender, event.device)
            assert event.envelope.serial > latest.get(channel, 0)
            latest[channel] = event.envelope.serial


@always(NETWORKS)
def test_a_network_written_as_plain_values_is_read_back(network):
    assert Network.restore(network.plain()) == network


@always(PROGRAMS, SCHEDULES)
def test_a_network_that_does_nothing_changes_nothing(program, schedule):
    calm = play(program, schedule, Network(title="calm"))
    assert calm.events == played(program, replace(schedule, fifo=False), limits=SHORT)[0].events
