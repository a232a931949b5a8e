"""Cases of the requests that lectures 13 to 21 declare."""

from tests.exercises.workloads.cases import Case


def results(run):
    """Return the results of all operations, as texts."""
    return [str(event.subject) for event in run.stepper.trace.of("respond")]


def logged(run):
    return [str(event.subject) for event in run.stepper.trace.of("log")]


def _all_have_applied(run):
    return all(server.applied_commands == [(1, "seven")] for server in run.devices[:3])


def _first_asked(run):
    sent = [event.envelope for event in run.stepper.trace.of("send") if event.device == 3]
    return [envelope.destination for envelope in sent[:1]]


def _last_receiver(run, name):
    sent = [event.envelope for event in run.stepper.trace.of("send")]
    return [envelope.destination for envelope in sent if envelope.is_a(name)][-1]


def _all_show(value):
    return lambda run: all(replica.value() == value for replica in run.devices)


def _balances(run):
    return [bank.appearance()["values"]["balance"] for bank in run.devices[1:]]


_SUBMIT = "wait 2; " + "".join(f"request {server} submit seven; " for server in range(3)) + "wait 1"
_STORE = "request 3 put x a; wait 3; request 3 append x b; wait 1; request 4 get x; wait 2"
_CONFLICT = "request 0 add tea; wait 2; isolate 0; request 0 remove tea; request 1 add tea; wait 1"

_SNAPSHOT = "wait; request 1 transfer 70 0; request 0 snapshot; wait"
_ADDED_UP = "snapshot 1 has 2930 in nodes and 70 in channels, together 3000"
_CALLS = "request 1 put x a; wait; request 1 append x b; wait; request 2 append x b; wait"

CASES = [
    Case(13, "Bank", 5, _SNAPSHOT, lambda run: logged(run) == [_ADDED_UP], "sync"),
    Case(13, "Bank", 4, "request 0 transfer; wait", lambda run: run.devices[1].balance == 1100),
    Case(
        14,
        "MonitorDevice",
        3,
        "request 2 enter; wait; request 1 enter; wait",
        lambda run: run.devices[1].state.value == 2,
    ),
    Case(
        14,
        "BoundedBuffer",
        3,
        "request 2 take; wait; request 0 put 7; wait",
        lambda run: run.devices[2].received == [7],
        "sync",
    ),
    Case(
        14,
        "ReadersWriters",
        3,
        "request 2 write; wait; request 1 read; wait",
        lambda run: logged(run) == ["writes", "has written", "reads", "has read"],
    ),
    Case(
        15,
        "ReplicationNetwork",
        7,
        "request 1 write 7; wait; request 0 route 4; request 2 read; wait",
        lambda run: results(run) == ["None", "7"] and _last_receiver(run, "ClientReadRequest") == 4,
    ),
    Case(
        16,
        "Sanders",
        4,
        "request 3 enter; wait 0.2; request 0 enter; wait",
        lambda run: [event.device for event in run.stepper.trace.of("enter")] == [3, 0],
        "sync",
    ),
    Case(
        17,
        "Forgetful",
        3,
        f"{_CALLS}; request 1 get x; wait",
        lambda run: results(run) == ["None", "ab", "abb", "abb"],
    ),
    Case(18, "Replication", 4, _SUBMIT, _all_have_applied),
    Case(18, "Replication", 4, "request 3 submit seven; wait 3", _all_have_applied),
    Case(18, "Naive", 5, _SUBMIT, _all_have_applied),
    Case(18, "Store", 5, _STORE, lambda run: results(run) == ["None", "ab", "ab"]),
    Case(
        18,
        "CompactStore",
        5,
        "request 3 prefer 2; request 3 get; wait 2",
        lambda run: _first_asked(run) == [2],
    ),
    Case(19, "TwoPhaseCommit", 3, "request 0 begin; wait", lambda run: _balances(run) == [90, 110]),
    Case(
        19,
        "TwoPhaseCommit",
        3,
        "request 2 close; wait; restart 2; request 0 begin; wait",
        lambda run: sorted(logged(run)) == ["aborted", "prepared", "refused"],
        "sync",
    ),
    Case(
        20,
        "SharedCounter",
        2,
        "request 0 increment 7; request 1 decrement 2; wait 2",
        _all_show(5),
    ),
    Case(20, "RegisterOnce", 2, "request 1 write tea; wait", _all_show("tea"), "sync"),
    Case(20, "SharedSet", 2, f"{_CONFLICT}; heal; wait 2", _all_show({"tea"})),
    Case(
        20,
        "SendOnce",
        2,
        "isolate 0; request 0 add; wait; heal; request 0 share; wait",
        _all_show({"tea"}),
    ),
    Case(
        20,
        "Dynamo",
        7,
        "request 5 put tea; request 6 put jam; wait 1; request 5 get; wait 1",
        lambda run: "{jam, tea}" in results(run),
    ),
    Case(
        21,
        "Transactions",
        6,
        "request 4 append a,c 7; wait 2; request 5 swap a b; wait 2; request 4 get b,c; wait 2",
        lambda run: results(run) == ["a: A7, c: C7", "a: B, b: A7", "b: A7, c: C7"],
    ),
    Case(
        21,
        "MovingShards",
        6,
        "request 0 leave 1; wait 3; request 0 join 1; wait 3; request 0 move 0 3; wait 3",
        lambda run: [sorted(group.shards) for group in run.devices[1:4]] == [[3], [1], [0, 2]],
    ),
]
