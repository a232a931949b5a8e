"""The checker against a brute-force one, on known histories, and as a property of a run."""

from itertools import combinations, permutations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from benchmarks.linearizable import generate_history, make_last_read_stale
from emulators.api.lectures import about
from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.events.model import Event
from emulators.execution.properties.linearizability.checker import linearize
from emulators.execution.properties.linearizability.describe_conflicts import explain
from emulators.execution.properties.linearizability.history import History, Operation
from emulators.execution.properties.linearizability.linearizable import Linearizable
from emulators.execution.properties.linearizability.sequential_objects import (
    Counter,
    Lock,
    Queue,
    Register,
    Stack,
    Store,
)
from emulators.operations import invoke, respond
from emulators.support.base.cannot_tell import CannotTell


def history(text):
    """Read a history in one line: ``1 write 5; 2 read; 2 -> 5``, by client."""
    made = History()
    for step in text.split(";"):
        client, name, *argument = step.split()
        values = [int(word) if word.isdigit() else None for word in argument]
        if name == "->":
            made.respond(client, *values)
        else:
            made.invoke(client, name, *(values or [None]))
    return made.operations


def told(verdict):
    return [str(operation) for operation in verdict.conflict]


# -- what is linearizable, found out by trying everything


def legal(order, specification):
    state = specification.initial
    for operation in order:
        state, result = specification.apply(state, operation.name, operation.argument)
        if operation.end is not None and result != operation.result:
            return False
    return True


def in_time(order):
    return all(
        later.end is None or later.end > earlier.start
        for place, earlier in enumerate(order)
        for later in order[place + 1 :]
    )


def brute_force(operations, specification):
    """Try every order of the completed operations and any of the pending ones."""
    completed = [operation for operation in operations if operation.end is not None]
    pending = [operation for operation in operations if operation.end is None]
    chosen = (
        [*completed, *some]
        for count in range(len(pending) + 1)
        for some in combinations(pending, count)
    )
    return any(
        in_time(order) and legal(order, specification)
        for some in chosen
        for order in permutations(some)
    )


VALUES = st.integers(0, 2)
ASKED = {
    Register: st.one_of(st.tuples(st.just("read"), st.none()), st.tuples(st.just("write"), VALUES)),
    Counter: st.one_of(
        st.tuples(st.sampled_from(["get", "next"]), st.none()), st.tuples(st.just("add"), VALUES)
    ),
    Queue: st.one_of(
        st.tuples(st.just("dequeue"), st.none()), st.tuples(st.just("enqueue"), VALUES)
    ),
    Store: st.one_of(
        st.tuples(st.just("get"), st.none()),
        st.tuples(st.sampled_from(["put", "append"]), st.sampled_from("ab")),
    ),
    Stack: st.one_of(st.tuples(st.just("pop"), st.none()), st.tuples(st.just("push"), VALUES)),
    Lock: st.tuples(st.sampled_from(["acquire", "release"]), st.integers(0, 1)),
}
CHANGES = {"write", "add", "enqueue", "push", "put"}


@st.composite
def histories(draw, kind, most=6, swaps=False):
    """Draw a history: what a correct object could have answered, at times something else."""
    asked = ASKED[kind]
    if swaps:
        asked = st.one_of(asked, st.tuples(st.just("cas"), st.tuples(VALUES, VALUES)))
    made = History()
    busy = {}
    specification = kind()
    state = specification.initial
    for _ in range(draw(st.integers(2, 2 * most))):
        client = draw(st.integers(0, 2))
        if client in busy and draw(st.integers(0, 5)):
            name, argument = busy.pop(client)
            state, result = specification.apply(state, name, argument)
            wrong = draw(st.integers(0, 3)) == 0 and name not in CHANGES
            if wrong:
                result = draw(st.one_of(st.none(), VALUES)) if name != "cas" else not result
            made.respond(client, result)
        elif len(made) < most:
            busy[client] = draw(asked)
            made.invoke(client, *busy[client])
    return made.operations


@pytest.mark.slow
@pytest.mark.parametrize("kind", [*ASKED, None], ids=lambda kind: kind and kind.__name__)
@settings(max_examples=60)
@given(data=st.data())
def test_the_search_agrees_with_trying_every_order(kind, data):
    """It gives a legal order, or operations that conflict with the first answer not to fit."""
    operations = data.draw(histories(kind or Register, swaps=kind is None))
    specification = (kind or Register)()
    verdict = linearize(operations, specification)
    assert verdict.linearizable == brute_force(operations, specification)
    for order in verdict.orders.values():
        assert in_time(order)
        assert legal(order, specification)
        assert {operation for operation in operations if operation.end is not None} <= set(order)
    if verdict.conflict:
        assert not brute_force(verdict.conflict, specification)
        last = max(operation.end for operation in verdict.conflict if operation.end is not None)
        before = [
            operation
            if operation.end is not None and operation.end < last
            else operation._replace(end=None, result=None)
            for operation in operations
            if operation.start < last
        ]
        assert brute_force(before, specification)


# -- known histories


@pytest.mark.parametrize(
    ("text", "conflict"),
    [
        ("1 write 5; 2 read; 2 -> 5; 1 ->", []),  # a write that is not answered yet
        ("1 write 1; 2 read; 2 -> None; 1 write 2; 1 ->; 2 read; 2 -> 1", []),  # takes effect late
        (  # an old value after the new one was read
            "1 write 1; 1 ->; 1 write 2; 2 read; 2 -> 2; 3 read; 3 -> 1",
            ["write 1", "write 2 -> ?", "read -> 2", "read -> 1"],
        ),
        (  # a pending write takes effect once
            "1 write 1; 3 read; 3 -> 1; 2 write 2; 2 ->; 3 read; 3 -> 2; 3 read; 3 -> 1",
            ["write 1 -> ?", "read -> 1", "write 2", "read -> 1"],
        ),
    ],
)
def test_known_histories_are_decided(text, conflict):
    assert told(linearize(history(text))) == conflict
    assert linearize([]).linearizable


def test_an_unknown_operation_is_said():
    with pytest.raises(ValueError, match="a Register has no operation 'wriet'"):
        linearize(history("1 wriet 1; 1 ->"))


# -- many clients, values without a hash


def at_once(clients, *reads, write=lambda client: client, key=None):
    """Return a history in which all clients write at the same time, and then one reads."""
    made = History()
    for client in range(clients):
        made.invoke(client, "write", write(client), key)
    for client in range(clients):
        made.respond(client)
    for read in reads:
        made.invoke(0, "read", key=key)
        made.respond(0, read)
    return made.operations


def half(client):
    return client // 2


def test_any_number_of_clients_may_write_at_once():
    for read in (7, -1):  # each value is written once
        assert linearize(at_once(200, read), patience=0.5).linearizable == (read == 7)
    assert linearize(at_once(60, 3, write=half), patience=1).linearizable


def test_an_illegal_key_is_found_beside_one_that_takes_too_long():
    hard = at_once(60, 3, 4, write=half, key="hard")
    with pytest.raises(CannotTell, match="was not enough to try the orders of 62 operations"):
        linearize(hard, patience=0.1)
    assert told(linearize([*hard, *history("1 write 1; 1 ->; 1 read; 1 -> 2")])) == ["read -> 2"]


# -- timeline and property


def test_a_timeline_shows_what_was_before_what():
    text = explain(history("1 write 5; 2 read; 1 ->; 2 -> 6"), in_rounds=False)
    assert text.splitlines()[2:] == [
        "    client 1  write 5    |-----|     0.00 s to 0.00 s",
        "    client 2  read -> 6     |-----|  0.00 s to 0.00 s",
    ]


@pytest.mark.parametrize(
    ("operations", "sentence"),
    [
        ("1 read; 1 -> 6", "device 1 reads 6, which was never written"),
        (
            "1 write 5; 1 ->; 2 write 6; 3 read; 3 -> 6; 1 read; 1 -> 5",
            "device 1 reads 5 after device 3 read the newer 6",
        ),
        (
            "1 write 5; 1 ->; 1 write 6; 1 ->; 1 read; 1 -> 5",
            "device 1 reads 5 after it wrote the newer 6",
        ),
        (
            "1 write 5; 1 ->; 1 write 5; 1 ->; 1 write 6; 1 ->; 1 read; 1 -> 5",
            "no order of these 4 operations agrees with their times and results",
        ),
    ],
)
def test_the_first_line_calls_a_value_newer_only_where_that_is_certain(operations, sentence):
    assert explain(linearize(history(operations)).conflict).splitlines()[0] == sentence


class Stale(Device):
    """Device 0 writes, then device 1 reads what was there before."""

    def run(self):
        for _ in range(20 * self.index):
            self.medium.wait_for_next_round()
        if self.index == 0:
            invoke(self, "write", 7)
            respond(self)
        else:
            invoke(self, "read")
            respond(self, None)


def test_a_run_with_a_stale_read_violates_the_property():
    seen = Linearizable()
    seen.begin(2)
    emulator = AsyncEmulator(2, Stale, seed=1, quiet=True, observers=[seen])
    emulator.run()
    seen.end(emulator)
    assert seen.violation is not None
    assert seen.violation.reason.startswith("device 1 reads None after device 0 wrote")
    assert [kind for kind, *_ in seen.violation.events] == ["invoke", "respond"] * 2
    _, written, _, read = seen.violation.events
    assert seen.violation.about == (about.event(read), about.event(written))


@pytest.mark.parametrize(
    ("written", "read", "equal"),
    [
        ({"a": 1, "b": 2}, {"b": 2, "a": 1}, True),
        ({"a": 1, "b": 2}, {"b": 1, "a": 2}, False),
        ({1, 2}, frozenset({2, 1}), True),
        ([{"a": 1}], [{"a": 1.0}], True),
    ],
)
def test_equality_decides_about_a_value_as_it_was(written, read, equal):
    made = History()
    made.invoke(1, "write", written)
    made.respond(1)
    (written[0] if isinstance(written, list) else written).clear()  # it was remembered
    made.invoke(1, "read")
    made.respond(1, read)
    assert told(linearize(made.operations))[-1:] == ([] if equal else [f"read -> {read}"])


def test_equal_histories_at_other_times_are_one_state():
    first = Linearizable()
    second = Linearizable()
    for seen, time in ((first, 5), (second, 9)):
        seen.on_invoke(("invoke", time, 1, ("write", 1, None)))
    assert first.state() == second.state()
    fork = first.fork()
    fork.on_respond(("respond", 9, 1, None))
    assert fork.state() != first.state()


@pytest.mark.slow
def test_a_long_history_has_its_verdict_though_there_is_no_time_to_shorten_the_conflict():
    verdict = linearize(make_last_read_stale(generate_history(10_000)), patience=0)
    assert not verdict.linearizable
    assert len(explain(verdict.conflict)) < 10_000


@pytest.mark.slow
@pytest.mark.parametrize("kind", [*ASKED, None], ids=lambda kind: kind and kind.__name__)
@settings(max_examples=40)
@given(data=st.data())
def test_answer_by_answer_the_verdict_is_that_of_the_whole_history(kind, data):
    operations = data.draw(histories(kind or Register, swaps=kind is None))
    judge = Linearizable(kind or Register)
    events = [("invoke", op.start, op.client, (op.name, op.argument, None)) for op in operations]
    events += [("respond", op.end, op.client, op.result) for op in operations if op.end]
    for event in sorted(events, key=lambda event: Event(*event).time):
        event_kind, *_ = event
        getattr(judge, f"on_{event_kind}")(event)
    assert (judge.violation is None) == brute_force(operations, (kind or Register)())


def test_a_store_that_appends_twice_is_not_linearizable():
    def answered(text):
        made = History()
        for name, argument, result in (("append", "a", "a"), ("get", None, text)):
            made.invoke(0, name, argument)
            made.respond(0, result)
        return linearize(made.operations, Store()).linearizable

    assert (answered("a"), answered("aa")) == (True, False)


# -- histories that a user has written


@pytest.mark.parametrize("move", [lambda p: p - 1, lambda p: p - 10, lambda p: p / 100])
@pytest.mark.parametrize(
    "text",
    [
        "0 write 1; 0 ->; 1 read; 1 -> 2",
        "0 write 1; 0 ->; 1 read; 1 -> None",
        "0 read; 0 -> None; 1 write 1; 2 read; 2 -> 1",
        "0 write 1; 0 ->; 0 write 2; 0 ->; 1 read; 1 -> 2",
    ],
)
def test_only_the_order_of_positions_matters(text, move):
    def moved(operations):
        return tuple(
            operation._replace(
                start=move(operation.start), end=operation.end and move(operation.end)
            )
            for operation in operations
        )

    expected = linearize(history(text))
    actual = linearize(moved(history(text)))
    assert actual.conflict == moved(expected.conflict)
    assert actual.orders == {key: moved(order) for key, order in expected.orders.items()}
    if expected.conflict:
        assert explain(actual.conflict) == explain(expected.conflict)


def test_operations_may_start_at_the_same_position():
    write = Operation(0, "write", 1, None, 0, None)
    reads = [Operation(1, "read", None, None, 0, 0), Operation(1, "read", None, 1, 2, 3)]
    assert linearize([write, write._replace(argument=2), write, *reads]).linearizable


def test_an_operation_precedes_the_one_that_starts_where_it_ends():
    read = Operation(0, "read", None, 1, 0, 1)
    assert not linearize([read, Operation(1, "write", 1, None, 1, 2)]).linearizable


def test_a_history_that_makes_no_sense_is_refused():
    with pytest.raises(ValueError, match="write 1 of client 0 ends before it starts"):
        linearize([Operation(0, "write", 1, None, 2, 1)])
    with pytest.raises(ValueError, match="no conflict to explain"):
        explain(())
