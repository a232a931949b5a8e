"""Cases of the requests that lectures 0 to 12 declare."""

from emulators.execution.runs.run import EXERCISES
from tests.exercises.workloads.cases import SCRATCH, Case


def _has_arrived(run):
    return [message.content for message in run.devices[4].received] == ["seven"]


def _has_stamps(run):
    return [device.stamps for device in run.devices] == [
        [[1, 0, 0]],
        [[1, 1, 0], [1, 2, 0]],
        [[1, 2, 1]],
    ]


def _is_read_and_asks_early(run):
    trace = run.stepper.trace
    asked = [event for event in trace.of("send") if event.device == 2 and event.seconds < 1]
    return len(asked) == 2 and [event.device for event in trace.of("respond")] == [1]


def _entered(run):
    return [event.device for event in run.stepper.trace.of("enter")]


def _leaders(run):
    return [device._leader for device in run.devices]


def _delivered(run):
    return {tuple(device._application.delivered()) for device in run.devices}


def _decided(run):
    return {device._application._decision for device in run.devices}


def _is_on_all_replicas(run):
    chunks = [server.localchunks.get(0) for server in run.devices[1:5]]
    return chunks.count("[one][two]") == 3


def _is_counted(books, partitions):
    def is_counted(run):
        return (len(run.devices[0].books), len(run.devices[0].result_files)) == (books, partitions)

    return is_counted


def _is_found_after_join(run):
    logged = [event.subject for event in run.stepper.trace.of("log")]
    return "finds seven under 5" in str(logged) and run.devices[1].routing_data is not None


_ROUTE = "wait; request 1 send 4 seven; wait"
_CHAT = "request 0 send 1; wait; request 1 send 2; wait"
_CLOCK = "wait 0.15; request 1 read; request 2 synchronize; wait 2"
_ELECT = "crash 3; request 0 elect; request 1 elect; wait"
_START = "request 0 start; wait"
_MULTICAST = "request 1 multicast; request 1 multicast; wait; request 2 multicast; wait"
_VOTES = "".join(f"request {device} propose 77; " for device in range(4)) + _START
_PAXOS = "request 1 propose 77; wait; request 2 propose 33; wait"
_APPEND = "request 5 append one; wait 3; request 6 append two; wait 3"
_PAY = "request 1 pay; request 3 pay; wait; request 1 look; wait"
_CHORD = "request 0 put 5 seven; request 0 join; wait; request 0 get 5; wait"
_DATA = "request 1 send 4 one; wait; " + "request 2 send 4 more; wait; " * 6
_BOOKS = {"BOOKS_FOLDER": "tests/lectures/books", "RESULTS_FOLDER": SCRATCH, "NUMBER_OF_BOOKS": 3}

_IN_BOTH = [
    Case(2, "RipCommunication", 6, _ROUTE, _has_arrived),
    Case(2, "TerminatingRip", 6, _ROUTE, _has_arrived),
    Case(3, "VectorClocks", 3, _CHAT, _has_stamps),
    Case(
        4,
        "SuzukiKasami",
        4,
        "request 3 enter; wait; request 1 enter; wait",
        lambda run: _entered(run) == [3, 1],
    ),
    Case(
        5,
        "FifoTOSEQMulticast",
        3,
        _MULTICAST,
        lambda run: _delivered(run) == {("1#1", "1#2", "2#1")},
    ),
    Case(
        6, "PAXOS", 3, _PAXOS, lambda run: _decided(run) == {77} and run.sent("PrepareMessage") == 6
    ),
    Case(7, "Bully", 4, _ELECT, lambda run: _leaders(run) == [2, 2, 2, None]),
    Case(8, "GfsNetwork", 7, _APPEND, _is_on_all_replicas),
    Case(9, "MapReduceNetwork", 7, "request 0 count 2 3; wait", _is_counted(2, 3), settings=_BOOKS),
    Case(10, "BlockchainNetwork", 4, _PAY, lambda run: run.devices[1].confirmed == 1),
    Case(11, "ChordNetwork", 7, _CHORD, _is_found_after_join),
    Case(12, "AodvNode", 6, _DATA, lambda run: run.devices[4].saved_data == ["one", *["more"] * 6]),
]
CASES = [
    *_IN_BOTH,
    *(case._replace(type="sync") for case in _IN_BOTH),
    Case(3, "Cristian", 3, _CLOCK, _is_read_and_asks_early),
    Case(
        4,
        "ChangRoberts",
        4,
        "request 1 elect; wait",
        lambda run: _leaders(run) == [3] * 4,
        exercises=EXERCISES,
    ),
    Case(4, "Bully", 4, _START, lambda run: _leaders(run) == [3] * 4, "sync", exercises=EXERCISES),
    Case(6, "King", 5, _VOTES, lambda run: _decided(run) == {77}, "sync"),
    Case(
        6,
        "FResilientConsensus",
        4,
        "request 2 propose -7; " + _START,
        lambda run: _decided(run) == {-7},
        "sync",
    ),
    Case(
        6,
        "SingleByzantine",
        4,
        "request 0 propose 77; " + _START,
        lambda run: _decided(run) == {77},
        "sync",
        exercises=EXERCISES,
    ),
    Case(7, "Bully", 3, _START, lambda run: _leaders(run) == [2] * 3),
    Case(9, "MapReduceNetwork", 6, _START, _is_counted(3, 2), settings=_BOOKS),
]
