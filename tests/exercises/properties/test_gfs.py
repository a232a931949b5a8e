"""Replicas of a chunk: same order, and nothing acknowledged that is not everywhere."""

import pytest

from emulators.engine.events.model import as_event
from emulators.execution.course.property_registry import available_properties
from emulators.MessageStub import MessageStub
from emulators.support.base.cannot_tell import Missing
from tests.framework.execution.properties.histories import (
    asked,
    device,
    event,
    guilty,
    reason,
    verdict,
)

pytestmark = pytest.mark.slow


class AllocateChunkReqMessage(MessageStub):
    """As in lecture 8."""


class RecordAppendReqMessage(MessageStub):
    """As in lecture 8."""


class RecordAppendRspMessage(MessageStub):
    """As in lecture 8."""


class Pulse(MessageStub):
    """A heartbeat."""


class Copy(MessageStub):
    """What a stranger's primary may send to its replicas."""


MASTER, PRIMARY, REPLICA, CLIENT = range(4)


def server(index, content):
    return device(index, localchunks={0: content}, chunkservers={0: [PRIMARY, REPLICA]})


def devices(primary, replica):
    return [device(MASTER), server(PRIMARY, primary), server(REPLICA, replica), device(CLIENT)]


def both(sender, to, serial, fields, cls):
    return [(kind, sender, to, serial, fields, cls) for kind in ("send", "receive")]


CHUNK = {"chunkhandle": 0, "chunkservers": [PRIMARY, REPLICA]}
ALLOCATED = both(MASTER, PRIMARY, 1, CHUNK, AllocateChunkReqMessage)
ASKED = both(CLIENT, PRIMARY, 2, {"chunkhandle": 0, "data": "[3.1]"}, RecordAppendReqMessage)
COPIED = both(PRIMARY, REPLICA, 3, {"what": (0, "[3.1]")}, Copy)
CONFIRMED = both(REPLICA, PRIMARY, 4, {}, MessageStub)
OK = both(PRIMARY, CLIENT, 5, {"result": "ok"}, RecordAppendRspMessage)


HOLDS = "chunk 0 differs from {} onward: the primary 1 holds …{}, device 2 holds …{}"
LACKS = "device 2 lacks [3.1] in chunk 0, which the primary 1 holds"


@pytest.mark.parametrize(
    ("primary", "replica", "why"),
    [
        (
            *("[3.1][3.2]", "[3.2][3.1]"),
            HOLDS.format("character 4", "'[3.1][3.2]'", "'[3.2][3.1]'"),
        ),
        (["a", "b"], ["b"], HOLDS.format("record 1", "['a', 'b']", "['b']")),
        ({1: "b", 0: "a"}, ["a", "b"], ""),
    ],
)
def test_replicas_hold_the_same_records_in_whatever_a_chunk_is(primary, replica, why):
    assert verdict(asked("same_records", 8), ALLOCATED, devices(primary, replica)) == why


@pytest.mark.parametrize(
    ("steps", "why"),
    [([], LACKS), (COPIED, LACKS), (COPIED[:1], ""), ([("crash", PRIMARY)], "")],
)
def test_a_copy_may_lack_only_what_could_not_reach_it(steps, why):
    judge = asked("same_records", 8)
    assert verdict(judge, [*ALLOCATED, *ASKED, *steps], devices("[3.1]", "")) == why
    assert guilty(judge) == ["send 3"] if why else judge.not_judged()


def test_a_replica_that_ends_by_itself_still_owes_its_copy():
    steps = [*ALLOCATED, *ASKED, ("end", REPLICA)]
    assert verdict(asked("same_records", 8), steps, devices("[3.1]", "")) == LACKS


def test_equal_copies_say_how_much_they_hold():
    judge = asked("same_records", 8)
    verdict(judge, [*ALLOCATED, *ASKED, *MORE], devices("[3.1]", "[3.1]"))
    assert judge.looked_at() == "1 of 2 records on all 2 replicas"


def test_copies_under_another_name_cannot_be_judged():
    servers = [device(index, disk={0: "[3.1]"}) for index in range(4)]
    with pytest.raises(Missing, match="localchunks"):
        verdict(asked("same_records", 8), ALLOCATED, servers)


MORE = both(CLIENT, PRIMARY, 6, {"chunkhandle": 0, "data": "[3.2]"}, RecordAppendReqMessage)
WHOLE = both(PRIMARY, REPLICA, 3, {"content": "[3.0][3.1]"}, Copy)
FAILED = both(PRIMARY, CLIENT, 5, {"result": "fail"}, RecordAppendRspMessage)
BEATS = [("send", sender, MASTER, 7, {}, Pulse) for sender in (REPLICA, REPLICA, PRIMARY)]
LATE = "device 1 tells client 3 ok for [3.1]; device 2 has not received it"


@pytest.mark.parametrize(
    ("steps", "replica", "why"),
    [
        ([*ASKED, *COPIED, *CONFIRMED, *OK], "[3.1]", ""),
        ([*ASKED, *WHOLE, *CONFIRMED, *OK], "[3.1]", ""),  # the record comes within the chunk
        ([*ASKED, *COPIED, *CONFIRMED, *MORE, *OK], "[3.1]", ""),  # the oldest is answered first …
        ([*MORE, *ASKED, *COPIED, *CONFIRMED, *OK], "[3.1]", ""),  # … of those that are stored
        ([*ASKED, *FAILED], "", ""),  # which promises nothing
        (
            [*ASKED, *COPIED, *CONFIRMED, *OK],
            "",
            "client 3 was told ok for [3.1], but device 2 does not hold it in chunk 0",
        ),
        ([*ASKED, COPIED[0], *OK], "[3.1]", LATE),
    ],
)
def test_ok_means_that_all_replicas_hold_the_record(steps, replica, why):
    checker = asked("acknowledged_stored", 8)
    assert verdict(checker, [*ALLOCATED, *steps], devices("[3.1]", replica)) == why
    assert why != LATE or guilty(checker) == ["send 3", "send 1"]


def test_ok_without_a_confirmation_is_wrong():
    history = [*ALLOCATED, *ASKED, *COPIED, *OK]
    assert reason(asked("acknowledged_stored", 8), history, 4).endswith(
        "; it has not heard that device 2 has it"
    )


@pytest.mark.parametrize("template", ["ours", "original"])
def test_silence_excuses_a_replica_on_the_original_template_only(template):
    judge = available_properties(8, template=template)["acknowledged_stored"].make({})
    allocated = both(MASTER, REPLICA, 8, CHUNK, AllocateChunkReqMessage)
    history = [*ALLOCATED, *allocated, *BEATS, *ASKED, *OK]
    judge.begin(4)
    for time, step in enumerate(history):
        for name in ("on_event", f"on_{step[0]}"):
            getattr(judge, name, lambda event: None)(as_event(event(time, *step)))
    is_excused = template == "original"
    assert (judge.violation is None, REPLICA in judge.exempt()) == (is_excused, is_excused)


@pytest.mark.parametrize(("then", "is_ok"), [([], True), (ASKED, False)])
def test_an_answer_in_other_words_means_ok_unless_the_client_asks_again(then, is_ok):
    answer = both(PRIMARY, CLIENT, 5, {"result": "well"}, RecordAppendRspMessage)
    history = [*ALLOCATED, *ASKED, *answer, *then]
    assert bool(verdict(asked("acknowledged_stored", 8), history, devices("", ""))) == is_ok
