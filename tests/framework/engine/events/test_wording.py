"""One table has the words for every kind of event, and each sentence can be filled in."""

from string import Formatter

import pytest

from emulators.engine.events.envelopes import ForgedEnvelope, duplicate_envelope
from emulators.engine.events.event_text import EventDescriber, describe_event
from emulators.engine.events.model import CALL, CHANGE, EVENT_KINDS, QUIET
from emulators.engine.events.wording import WORDINGS
from emulators.MessageStub import MessageStub
from emulators.operations import Invocation
from emulators.support.base.errors import Failure

NAMES = {0: "server 0", 1: "server 1", 2: "server 2", 3: "client 3"}


class Vote(MessageStub):
    pass


def envelope(sender, destination):
    fields = {"_source": sender, "_destination": destination, "term": 4}
    return (0, 1, sender, destination, Vote, fields, True, 0)


def test_every_kind_of_event_has_a_row_and_every_row_a_kind():
    kinds = {*EVENT_KINDS, CALL, CHANGE, QUIET}
    assert kinds <= WORDINGS.keys()
    assert {key.partition(":")[0] for key in WORDINGS} == kinds


@pytest.mark.parametrize("wording", WORDINGS.values(), ids=list(WORDINGS))
def test_a_row_has_a_short_label_and_only_known_placeholders(wording):
    assert 1 <= len(wording.label.split()) <= 2
    parts = Formatter().parse(wording.sentence + wording.without_text)
    placeholders = {name for _, name, _, _ in parts if name}
    assert placeholders <= {"device", "message", "from", "to", "operation", "text"}


@pytest.mark.parametrize(
    ("kind", "device", "subject", "sentence"),
    [
        ("send", 0, envelope(0, 3), "Server 0 sends Vote(term=4) to client 3"),
        ("send", 0, envelope(0, 0), "Server 0 sends Vote(term=4) to itself"),
        ("lose", 1, envelope(0, 1), "Vote(term=4) from server 0 to server 1 is lost"),
        (
            "receive",
            1,
            duplicate_envelope(envelope(0, 1), 2),
            "Server 1 receives a copy of Vote(term=4) from server 0",
        ),
        (
            "corrupt",
            1,
            ForgedEnvelope(*envelope(0, 1)),
            "Server 0 makes up Vote(term=4) for server 1",
        ),
        ("undeliverable", 0, envelope(0, "x"), "Vote(term=4) from server 0 is addressed to nobody"),
        ("pause", 2, None, "Server 2 pauses"),
        ("pause", 2, "3 times slower", "Server 2 now runs 3 times slower"),
        ("partition", None, [[1, 2], [0]], "A partition separates server 0 from servers 1 and 2"),
        ("heal", None, [[0], [3]], "The link between server 0 and client 3 works again"),
        (
            "heal",
            None,
            [[0], [1, 2]],
            "The partition heals: it separated server 0 from servers 1 and 2",
        ),
        ("fail", 4, Failure(4, "", "KeyError: {}"), "Device 4 fails: KeyError: {}"),
    ],
)
def test_an_event_is_a_sentence_with_the_names_of_its_devices(kind, device, subject, sentence):
    assert EventDescriber(NAMES).sentence((kind, 0, device, subject)) == sentence


@pytest.mark.parametrize(
    ("invocation", "kind", "subject", "clause"),
    [
        (Invocation("get", key="x"), "respond", 5, "client 3's get x returns 5"),
        (Invocation("get", key="x"), "respond", None, "client 3's get x returns nothing"),
        (Invocation("add", 1, "x"), "respond", None, "client 3's add x 1 is done"),
        (Invocation("add", 1, "x"), "refuse", "full", "client 3's add x 1 is refused: full"),
        (Invocation("put", "{}", "x"), "respond", None, "client 3 has put {} under x"),
    ],
)
def test_the_end_of_an_operation_names_the_operation(invocation, kind, subject, clause):
    describer = EventDescriber(NAMES, {"respond:put": "{device} has put {value} under {key}"})
    describer.note(("invoke", 0, 3, invocation))
    assert describer.clause((kind, 0, 3, subject)) == clause


def test_a_result_is_never_a_memory_address():
    assert "0x" not in describe_event(("respond", 0, 3, object()))


def test_a_byzantine_device_is_labeled():
    assert describe_event(("crash", 0, 1, None), {1}, NAMES) == "server 1 (byzantine) crashes"
