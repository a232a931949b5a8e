"""Chord: data at its owner, a right ring, few hops, and what is asked for is found."""

import itertools
from types import SimpleNamespace

import pytest

from emulators.engine.events.envelopes import duplicate_envelope
from emulators.engine.events.model import as_event
from emulators.MessageStub import MessageStub
from emulators.support.base.cannot_tell import Missing
from lectures.lecture11_chord import original
from tests.framework.execution.properties.histories import (
    asked,
    device,
    event,
    guilty,
    reason,
    verdict,
)

pytestmark = pytest.mark.slow


class PutMessage(MessageStub):
    """As in lecture 11."""


IDS = {1: 2, 2: 6, 3: 13}  # device -> chord id, on a circle of 16 addresses
RING = list(IDS.items())


def owner(address):
    """The first node at or after an address, with its id."""
    return min(RING, key=lambda node: (node[1] - address) % 16)


def ring(**saved):
    """A client and three nodes whose prev and fingers are right; ``d2=[(4, "x")]`` is data."""
    nodes = [device(0)]
    for place, (index, chord_id) in enumerate(RING):
        fingers = [owner(chord_id + 2**i) for i in range(4)]
        data = SimpleNamespace(
            index=index, chord_id=chord_id, prev=RING[place - 1], finger_table=fingers
        )
        pairs = saved.get(f"d{index}", [])
        nodes.append(device(index, connected=True, routing_data=data, saved_data=pairs))
    return nodes


def put(*way):
    """Data for address 4 goes from the first device to the next, and so on."""
    fields = {"guid": 4, "data": "x"}
    return [
        (kind, sender, to, sender, fields, PutMessage)
        for sender, to in itertools.pairwise(way)
        for kind in ("send", "receive")
    ]


NO_ADDRESS = [("send", index % 2, 1, index, {}, PutMessage) for index in range(9)]
OWNER = "its owner is device 2 (id 6, index 2)"
UNSAVED = f"the data for 4 is not saved by any node and ends at device 1; {OWNER}"
X = (4, "x")


@pytest.mark.parametrize(
    ("history", "saved", "answer"),
    [
        (put(0, 1), {"d2": [X]}, ""),
        (put(0, 1), {"d2": {4: "x"}}, ""),
        (put(0, 1), {"d3": [X]}, f"the data for 4 is at device 3; {OWNER}"),
        (put(0, 1), {}, UNSAVED),
        (put(0, 1), {"d2": [X], "d3": [X]}, f"the data for 4 is at devices 2 and 3; {OWNER}"),
        (put(0, 1)[:1], {}, ""),  # on its way
        (put(0, 2), {"d2": [X, X]}, f"the data for 4 is at device 2, 2 times; {OWNER}"),
        (put(0, 2) * 2, {"d2": [X, X]}, ""),
        (put(0, 2), {"d2": [SimpleNamespace(guid=4, data="x")]}, ""),  # a whole message
    ],
)
def test_data_is_looked_for_at_its_owner(history, saved, answer):
    assert verdict(asked("keys_at_owners", 11, address_size=4), history, ring(**saved)) == answer


@pytest.mark.parametrize(
    ("history", "saved"), [(NO_ADDRESS, {}), (put(0, 2), {"d2": ["x"]})], ids=["message", "node"]
)
def test_data_without_its_guid_cannot_be_judged(history, saved):
    with pytest.raises(Missing, match="guid"):
        verdict(asked("keys_at_owners", 11, address_size=4), history, ring(**saved))


@pytest.mark.parametrize("name", ["routing_data", "saved_data"])
def test_an_attribute_that_is_missing_is_not_an_empty_one(name):
    nodes = ring(d2=[X])
    for node in nodes[1:]:
        node.store = vars(node).pop(name)
    with pytest.raises(Missing, match=name):
        verdict(asked("keys_at_owners", 11, address_size=4), put(0, 2), nodes)


def test_on_the_original_template_a_node_has_saved_what_it_did_not_pass_on():
    assert not verdict(original.KeysAtOwners(4), put(0, 3, 2), ring(d2=["x"]))
    assert verdict(original.KeysAtOwners(4), put(0, 3), ring(d3=["x"])) == (
        f"the data for 4 is at device 3; {OWNER}"
    )


def test_data_that_came_by_a_join_is_found_by_the_keys_that_a_node_keeps_beside_it():
    nodes = ring(d2=["x"])
    for node in nodes:
        node.keys = [(4, "x")] if node._id == 2 else []
    assert not verdict(original.KeysAtOwners(4), put(0, 3), nodes)


def test_a_wrong_prev_and_a_wrong_finger_are_named():
    nodes = ring()
    nodes[1].connected = False  # whatever it says: it has routing data
    assert not verdict(asked("right_ring", 11, address_size=4), devices=nodes)
    nodes[1].routing_data.finger_table[3] = (2, 6)
    assert verdict(asked("right_ring", 11, address_size=4), devices=nodes) == (
        "finger 3 of device 1 (id 2, index 1) points to id 6; the owner of 10 is id 13"
    )
    nodes = ring()
    nodes[2].routing_data.prev = (3, 13)
    assert verdict(asked("right_ring", 11, address_size=4), devices=nodes) == (
        "device 2 (id 6, index 2) has id 13 as its prev; it should be id 2"
    )


def test_only_on_the_original_template_a_prev_may_have_a_wrong_index():
    nodes = ring()
    nodes[1].routing_data.prev = (1, 13)
    assert not verdict(original.RightRing(4), devices=nodes)
    assert verdict(asked("right_ring", 11, address_size=4), devices=nodes) == (
        "device 1 (id 2, index 1) has device 1 as its prev; it should be device 3"
    )


class StartJoinMessage(MessageStub):
    """As in lecture 11."""


def test_a_ring_is_not_judged_in_the_middle_of_a_join():
    nodes = ring()
    promise = asked("right_ring", 11, address_size=4)
    nodes[2].routing_data.prev = (3, 13)
    joining = [("receive", 0, 1, 1, {}, StartJoinMessage)]
    assert not verdict(promise, joining, nodes, standing={0: None}, now=1)
    assert promise.not_judged() == "the run was stopped in the middle of the JOIN"


def test_a_request_that_nobody_passes_on_says_nothing_about_hops():
    promise = asked("few_hops", 11)
    assert not reason(promise, put(0, 2))
    assert promise.not_judged() == "no request was passed on"


def test_a_request_that_takes_too_many_hops_is_found_at_the_hop():
    checker = asked("few_hops", 11, address_size=2)
    circle = "the request for 4 goes in a circle: from device 1 to device 2 to device 3 to device 1"
    assert reason(checker, put(0, 1, 2, 3, 1), 4) == circle
    assert guilty(checker) == ["send 1", "send 2", "send 3"]
    checker = asked("few_hops", 11, address_size=2)
    assert reason(checker, put(0, 1, 2, 3, 4), 5) == (
        "the request for 4 takes hop number 3; 2 are enough for 2**2 addresses"
    )
    assert guilty(checker) == ["send 0", "send 1", "send 2", "send 3"]


def test_a_duplicate_that_arrives_alone_is_a_hop_of_its_request():
    checker = asked("few_hops", 11, address_size=1)
    sent = event(0, *put(0, 1)[0])
    copy = duplicate_envelope(sent[3], 9)
    checker.on_send(as_event(sent))
    checker.on_duplicate(as_event(("duplicate", 0, 1, copy)))
    checker.on_receive(as_event(("receive", 1, 1, copy)))
    assert checker.route_lengths == {(1, ("PutMessage", 4)): 1}
