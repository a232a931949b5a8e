"""A fault does not change which operations the clients ask for, in any lecture."""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import replace
from typing import Any, NamedTuple

import pytest

from emulators.api.scripts import RunConfig
from emulators.engine.events.model import as_event
from emulators.engine.scenarios.actions import Action
from emulators.engine.scenarios.corners import EQUAL_VALUES
from emulators.engine.scenarios.network import Network
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.prepared_run import prepared
from emulators.search.stress.model import models_of
from emulators.search.stress.series import Series
from emulators.search.stress.series_runner import SeriesRunner
from tests.exercise_runs import SOLUTIONS

# -- readers: each returns the operation that an event of a device asks for, or None


def invoked(event, device):
    return event.subject if event.kind == "invoke" else None


def update(event, device):
    """Leave out the reads of a replica, which only show the checker each change of its value."""
    operation = invoked(event, device)
    return operation if operation and operation.name != "read" else None


def sent(name, *fields):
    def read(event, device):
        if event.kind == "send" and event.envelope.cls.__name__ == name:
            return tuple(getattr(event.message, field) for field in fields)
        return None

    return read


def multicast(event, device):
    if event.kind != "send":
        return None
    group, _stamp, payload = event.message.content()
    return group, payload


def proposal(event, device):
    return device._application.initial_value if event.kind == "send" else None


def destination(event, device):
    request = sent("AodvRreqMessage", "first", "last")(event, device)
    return request if request and request[0] == event.device else None


def transfer(event, device):
    return sent("Transfer", "destination", "amount")(event, device)


def put(event, device):
    return sent("PutMessage", "guid", "data")(event, device) if event.device == 0 else None


class Program(NamedTuple):
    lecture: int
    algorithm: str
    devices: int
    client: int
    """The device that is paused, cut off or restarted."""
    read: Callable[[Any, Any], Any] = invoked
    has_copies: bool = False
    """Whether `read` sees an operation again in each retry, or for each of its receivers."""
    mix: tuple[str, ...] = ()
    except_for: str | None = None
    """A key of scenarios that is not tried."""


PROGRAMS = [
    Program(3, "VectorClocks", 3, 1, sent("Chat", "destination")),
    Program(5, "FifoOverlapMulticast", 4, 1, multicast, has_copies=True),
    Program(6, "FResilientConsensus", 5, 1, proposal, has_copies=True),
    Program(8, "GfsNetwork", 7, 6, sent("RecordAppendReqMessage", "data"), has_copies=True),
    Program(10, "BlockchainNetwork", 4, 1, sent("TransactionMessage", "transaction")),
    Program(11, "ChordNetwork", 6, 0, put),
    Program(12, "AodvNode", 6, 3, destination, has_copies=True),
    # With `empty_values`, a node would pay all that it has, which depends on what has arrived. And
    # a copy of one of the master's commands builds another bank, with one channel more.
    Program(13, "Bank", 5, 1, transfer, mix=(EQUAL_VALUES,), except_for="duplicate"),
    Program(15, "ReplicationNetwork", 7, 2),
    Program(17, "ExactlyOnce", 3, 1),
    Program(17, "PrimaryBackup", 5, 4, mix=(EQUAL_VALUES,)),
    Program(18, "Store", 5, 4),
    Program(20, "SharedSet", 3, 1, update),
    Program(20, "Dynamo", 7, 6, mix=("blind_puts",)),
    Program(21, "MovingShards", 6, 5),
    Program(21, "MovingTransactions", 6, 5),
]
WITHOUT_CHOICE = {0, 1, 2, 4, 7, 9, 14, 16, 19}
"""These lectures have no clients, or clients that only choose when to ask for the same thing."""


class Operations:
    """An observer that collects each device's operations, with a list for each of its starts."""

    def __init__(self, program):
        self._program = program
        self.by_device = defaultdict(lambda: [[]])
        self.run = None

    def on_event(self, raw_event):
        event = as_event(tuple(raw_event))
        if event.kind == "restart":
            self.by_device[event.device].append([])
        if self.run is None or event.kind not in ("send", "invoke"):
            return
        operation = self._program.read(event, self.run.emulator.devices[event.device])
        operations = self.by_device[event.device][-1]
        if operation is not None and not (self._program.has_copies and operation in operations):
            operations.append(operation)


def operations_of(program, config, adversary=None):
    observer = Operations(program)
    with (
        capture_output(),
        prepared(config, quiet=True, observers=[observer], adversary=adversary) as observer.run,
    ):
        observer.run.go()
    return observer.by_device


def count_same_operations(expected, actual):
    """Assert that two runs agree as far as both have come. Return the number compared."""
    count = 0
    for device, starts in actual.items():
        (script,) = expected[device]
        done = 0
        for operations in starts:
            # After a restart, a client starts over, unless it has stored how far it had come.
            wanted = script if operations[:1] == script[:1] else script[done:]
            length = min(len(operations), len(wanted))
            assert operations[:length] == wanted[:length], f"device {device}"
            done += len(operations)
            count += length
    return count


def config_of(program, **options):
    lecture, algorithm, devices = program[:3]
    return RunConfig(lecture, algorithm, "async", devices, 1, SOLUTIONS, mix=program.mix, **options)


def list_faults(client):
    return [
        {"loss": 0.1},
        {"duplicate": 0.3},
        {"link": [{"from": client, "latency": "0.1s:0.3s"}]},
        {"pause": [{"device": client, "from": 0, "to": "0.7s"}]},
        {"partition": [{"groups": [[client]], "start": "0.05s", "heal": "0.8s"}]},
        {"partition": [{"groups": "random", "start": "0.3s", "heal": "0.8s"}]},
        {"crash": [{"device": client, "at": "0.15s", "recovery": "0.3s"}]},
        {"crash": [{"device": "any", "at": "0.5s", "recovery": "0.3s"}]},
    ]


each_program = pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: program.algorithm)


@pytest.mark.slow
def test_programs_cover_every_lecture():
    assert {program.lecture for program in PROGRAMS} | WITHOUT_CHOICE == set(BUILTIN_COURSE)


@pytest.mark.sampled(every=8)
@each_program
def test_operations_are_the_same_with_each_fault(program):
    config = config_of(program, max_time=4)
    expected = operations_of(program, config)
    assert expected[program.client] != [[]]
    count = 0
    for fault in list_faults(program.client):
        if program.except_for in fault:
            continue
        actual = operations_of(program, replace(config, network=Network.parse(fault)))
        count += count_same_operations(expected, actual)
    assert count


@pytest.mark.slow
@each_program
def test_operations_are_the_same_with_an_adversary(program):
    models = models_of(config_of(program), devices=[program.devices], types=["async"])
    count = 0
    for create_adversary in SeriesRunner(models).timed_adversaries(Series(models, 1, 0, 3)):
        adversary = create_adversary()
        actual = operations_of(program, adversary.config, adversary)
        count += count_same_operations(operations_of(program, adversary.config), actual)
    assert count


@pytest.mark.slow
def test_operations_are_the_same_if_the_user_loses_a_message():
    program = PROGRAMS[-1]
    config = config_of(program).for_stepping()
    loss = Action(0, "lose", sender=program.client, seconds=0.5)
    expected = operations_of(program, config)
    assert operations_of(program, replace(config, actions=(loss,))) == expected


@pytest.mark.slow
def test_operations_differ_between_seeds_and_between_clients():
    program = PROGRAMS[-1]
    first, second = (operations_of(program, replace(config_of(program), seed=n)) for n in (1, 2))
    assert first[4] != first[5] != second[5]
