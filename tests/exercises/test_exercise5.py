"""Lecture 5: which orders are not promised, what a crash leaves, the layers, and the picture."""

import importlib.util
import inspect
import operator
import sys
from collections import Counter
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.events.model import Trace
from emulators.engine.stand_ins.loader import Loader
from emulators.MessageStub import MessageStub
from emulators.support.base.time_units import Limits
from emulators.teaching.grading.mutants import Mutant, load_mutants
from exercises.exercise5 import (
    BasicMulticast,
    COMulticast,
    IPMulticast,
    ISISMulticast,
    MulticastListener,
    MulticastMessage,
    Order,
    ReliableIPMulticast,
    ReliableMulticast,
    TOSEQMulticast,
    Vote,
)
from tests.exercise_runs import run
from tests.framework.teaching.grading.suites import judging, told
from tests.solutions.exercise5 import FifoTOSEQMulticast, ReliableFifoTOSEQMulticast
from tests.solutions.exercise5 import ISISMulticast as SolvedISISMulticast

PICTURES = Path(__file__).resolve().parents[2] / "docs/lectures/pictures"


# --- the promises --------------------------------------------------------------------------------


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("algorithm", "order"),
    [
        ("BasicMulticast", "total_order"),
        ("BasicMulticast", "fifo"),
        ("BasicMulticast", "causal"),
        ("ReliableMulticast", "total_order"),
        ("ReliableIPMulticast", "causal"),
        ("TOSEQMulticast", "fifo"),
        ("ISISMulticast", "total_order"),
        ("COMulticast", "total_order"),
        ("FifoGroupMulticast", "fifo"),
    ],
)
def test_an_order_that_is_not_promised_is_broken_by_some_run(algorithm, order):
    options = {"latency": (0, 0.5), "max_time": 5, "checks": (order,)}
    assert any(run(5, algorithm, "async", 4, seed, **options).violations for seed in range(20))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("multicast", "agreed"), [(ISISMulticast, 7), (SolvedISISMulticast, (7, 0))]
)
def test_isis_proposes_a_larger_number_than_any_that_was_agreed(multicast, agreed):
    script = [((0, 1), "a"), Order((0, 1), agreed), ((0, 2), "b")]

    def kind(index, number_of_devices, medium):
        if index == 0:
            messages = [MulticastMessage(0, 1, content) for content in script]
            return Sends(index, number_of_devices, medium, messages)
        return multicast(index, number_of_devices, medium, application=Notebook())

    trace = Trace()
    emulator = AsyncEmulator(
        2, kind, seed=1, fifo=True, quiet=True, limits=Limits(time=1), observers=[trace]
    )
    emulator.run()
    votes = [event.message for event in trace.of("send") if isinstance(event.message, Vote)]
    assert [vote.order() for vote in votes] == [(1, 1), (8, 1)]


# --- losses and crashes -------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize("network", ["async", "sync"])
def test_lost_messages_are_asked_for_and_sent_again(network):
    for seed in range(2):
        result = run(
            5,
            "ReliableIPMulticast",
            network,
            devices=4,
            seed=seed,
            max_rounds=120,
            max_time=12,
            settings={"LOSS": 0.3},
        )
        kinds = Counter(type(event.message).__name__ for event in result.trace if event.message)
        assert kinds["NACK"] > 0
        assert kinds["Resend"] > 0
        for device in result.devices:
            assert device._application.overtaken() == 0
            contents = device._application.delivered()
            by_sender = Counter(content.split("#")[0] for content in contents)
            assert min(by_sender[str(sender)] for sender in range(4)) >= 10


class Notebook(MulticastListener):
    """An application that sends nothing and writes down what it is given."""

    def __init__(self):
        self.delivered = []
        self.forwarded = []

    def deliver(self, content):
        self.delivered.append(content)

    def forward(self, message):
        self.forwarded.append(message)


class Sends(Device):
    """Sends some messages, then stops."""

    def __init__(self, index, number_of_devices, medium, messages):
        super().__init__(index, number_of_devices, medium)
        self._messages = messages

    def run(self):
        for message in self._messages:
            self.medium.send(message)


def delivered_after_crash(multicast, receiver, content):
    """What devices 0 to 3 deliver when device 4 crashed after it had sent to one receiver."""

    def kind(index, number_of_devices, medium):
        if index == 4:
            message = MulticastMessage(index, receiver, content)
            return Sends(index, number_of_devices, medium, [message])
        return multicast(index, number_of_devices, medium, application=Notebook())

    return notebooks(kind, devices=5)


def notebooks(kind, devices):
    emulator = AsyncEmulator(devices, kind, seed=1, quiet=True, limits=Limits(time=2))
    emulator.run()
    assert emulator.failures == []
    return [
        device._application.delivered
        for device in emulator.devices
        if hasattr(device, "_application")
    ]


@pytest.mark.slow
def test_only_reliable_multicast_survives_a_sender_that_crashes_half_way():
    message = ((4, 1), "last")
    assert delivered_after_crash(ReliableMulticast, 2, message) == [["last"]] * 4
    assert delivered_after_crash(BasicMulticast, 2, message) == [[], [], [message], []]


@pytest.mark.slow
def test_fifo_total_order_is_reliable_over_reliable_multicast_only():
    message = ((4, 1), "last")
    assert delivered_after_crash(FifoTOSEQMulticast, 0, message) == [["last"], [], [], []]
    relayed = ((4, 1), message)
    assert delivered_after_crash(ReliableFifoTOSEQMulticast, 0, relayed) == [["last"]] * 4


# --- layers --------------------------------------------------------------------------------------


LAYERS = [
    BasicMulticast,
    ReliableMulticast,
    ReliableIPMulticast,
    TOSEQMulticast,
    ISISMulticast,
    COMulticast,
]


@pytest.mark.slow
@pytest.mark.parametrize("multicast", LAYERS)
def test_an_application_can_be_passed_in(multicast, monkeypatch):
    monkeypatch.setattr(IPMulticast, "LOSS", 0)

    def kind(index, number_of_devices, medium):
        device = multicast(index, number_of_devices, medium, application=Notebook())
        device.send(f"hello from {index}")
        return device

    for contents in notebooks(kind, devices=3):
        assert sorted(contents) == ["hello from 0", "hello from 1", "hello from 2"]


@pytest.mark.slow
@pytest.mark.parametrize("multicast", LAYERS)
def test_a_message_of_an_unknown_kind_is_forwarded_to_the_application(multicast):
    def kind(index, number_of_devices, medium):
        if index == 0:
            return Sends(index, number_of_devices, medium, [MessageStub(0, 1)])
        return multicast(index, number_of_devices, medium, application=Notebook())

    emulator = AsyncEmulator(2, kind, seed=1, quiet=True, limits=Limits(time=1))
    emulator.run()
    forwarded = emulator.devices[1]._application.forwarded
    assert [str(message) for message in forwarded] == ["MessageStub 0 -> 1"]


# --- the picture ---------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def pictures():
    """The module that draws the clock exercise."""
    spec = importlib.util.spec_from_file_location(
        "make_clock_exercise", PICTURES / "make_clock_exercise.py"
    )
    module = importlib.util.module_from_spec(spec)
    sys.modules[spec.name] = module
    spec.loader.exec_module(module)
    yield module
    del sys.modules[spec.name]


@pytest.mark.slow
@pytest.mark.parametrize("seed", [6, 7, 8])
def test_a_vector_clock_is_smaller_exactly_where_there_is_a_path(pictures, seed):
    points = pictures.record_points(seed)
    pictures.set_clocks(points)
    reached = {}
    last = {}
    for point in points:
        before = [cause for cause in (last.get(point.device), point.cause) if cause]
        past = set().union(*(reached[cause.name] | {cause.name} for cause in before))
        reached[point.name] = past
        last[point.device] = point
        assert point.lamport > max((cause.lamport for cause in before), default=0)
        assert past == {
            other.name
            for other in points
            if other is not point
            and all(map(operator.le, other.vector, point.vector, strict=False))
        }


@pytest.mark.slow
def test_exercise_and_solution_show_the_same_run():
    exercise, solution = (
        ET.parse(PICTURES / f"{name}.svg").getroot()
        for name in ("clock_exercise", "clock_exercise_solution")
    )
    for tag in ("circle", "line"):
        shapes = [
            [shape.attrib for shape in picture.iter(f"{{http://www.w3.org/2000/svg}}{tag}")]
            for picture in (exercise, solution)
        ]
        assert shapes[0] == shapes[1]
        assert len(shapes[0]) > 8


# -- grading: variants of the reference solution

STAMP = "    def stamp(self, group: str) -> dict[str, int]:\n"
SENT_TO_ALL = """\
    def send_to_all(self, content):
        BasicMulticast.send_to_all(self, content)

    def handle_ingoing(self, ingoing):
        if ingoing.content()[0] in self.my_groups():
            super().handle_ingoing(ingoing)

"""
AS_BYTES = """\
    def send(self, content):
        super().send(content.encode())

    def handle_ingoing(self, ingoing):
        group, stamp, data = ingoing.content()
        decoded = type(ingoing)(ingoing.source, self.index, (group, stamp, data.decode()))
        super().handle_ingoing(decoded)

"""
DROPS_SOME = AS_BYTES.replace(
    "super().handle", "if ingoing.source != 1 or self.index or stamp[group] < 3: super().handle"
)


def verdicts_on_groups(methods, folder):
    imports = ("    FifoGroupMulticast,\n", "    BasicMulticast,\n    FifoGroupMulticast,\n")
    Mutant(5, "variant", "", "solution", (imports, (STAMP, methods + STAMP)), (), "").write(folder)
    names = (("FifoOverlapMulticast", "FifoOverlapMulticast"),)
    return list(judging(5, folder, names=names, seeds=2, evidence=False).grade_all())


@pytest.mark.very_slow
@pytest.mark.parametrize("methods", [SENT_TO_ALL, AS_BYTES], ids=["sent_to_all", "as_bytes"])
def test_groups_are_judged_by_deliveries_and_not_by_messages(methods, tmp_path):
    verdicts = verdicts_on_groups(methods, tmp_path)
    assert sum(verdict.points for verdict in verdicts) == 3, told(verdicts)


@pytest.mark.very_slow
def test_a_missing_delivery_is_found_although_contents_travel_as_bytes(tmp_path):
    assert "but device 0 has not" in verdicts_on_groups(DROPS_SOME, tmp_path)[0].happened


@pytest.mark.slow
def test_dropping_late_contents_earns_only_the_points_for_total_order(tmp_path):
    (mutant,) = (mutant for mutant in load_mutants(5) if mutant.name == "late_ones_are_dropped")
    names = (("FifoTOSEQMulticast", "FifoTOSEQMulticast"),)
    grading = judging(5, mutant.write(tmp_path), names=names, seeds=2, evidence=False)
    verdicts = list(grading.grade_all())
    assert [verdict.points for verdict in verdicts] == [0, 0, 2], told(verdicts)


IN_BATCHES = """\
class FifoTOSEQMulticast(TOSEQMulticast):
    pending = ()
    is_waiting = False

    def send(self, content):
        self.pending += (content,)
        self.flush()

    def flush(self):
        if self.pending and not self.is_waiting:
            batch, self.pending, self.is_waiting = self.pending, (), True
            super().send(batch)

    def try_deliver(self):
        while self._order.get(self._g_seq) in self._received:
            message_id = self._order.pop(self._g_seq)
            self._g_seq += 1
            for content in self._received.pop(message_id):
                self._application.deliver(content)
            if message_id[0] == self.index:
                self.is_waiting = False
                self.flush()


"""


@pytest.mark.very_slow
def test_a_batch_that_a_device_passes_to_its_base_class_is_not_a_content(tmp_path):
    next_class = "class FifoOverlapMulticast("
    edits = ((next_class, IN_BATCHES + next_class),)
    Mutant(5, "variant", "", "solution", edits, (), "").write(tmp_path)
    names = (("FifoTOSEQMulticast", "FifoTOSEQMulticast"),)
    verdicts = list(judging(5, tmp_path, names=names, seeds=2, evidence=False).grade_all())
    assert sum(verdict.points for verdict in verdicts) == 6, told(verdicts)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "method", "parameter"),
    [
        ("BasicMulticast", "send", "message"),
        ("FifoGroupMulticast", "send", "content"),
        ("LayeredMulticast", "deliver", "content"),
    ],
)
def test_released_keywords_still_work(name, method, parameter):
    function = getattr(getattr(Loader().load("exercise5"), name), method)
    inspect.signature(function).bind(None, **{parameter: "0#1"})
