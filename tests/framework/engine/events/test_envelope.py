"""A message arrives as it was sent and shares nothing that can change, copied or as bytes."""

import copy
import math
import sys
from collections import Counter, OrderedDict, defaultdict, deque
from dataclasses import dataclass, field
from enum import Enum, Flag, IntEnum
from typing import NamedTuple

import pytest
from hypothesis import given
from hypothesis import strategies as st

from emulators.engine.events import envelopes
from emulators.engine.events.copies import copy_message_fields, restore_fields
from emulators.engine.events.envelopes import Envelope
from emulators.engine.inspection.attributes import FROZEN_DICT_TYPES
from emulators.execution.processes.codec import ClassRegistry, Codec
from emulators.MessageStub import MessageStub

CODEC = Codec(ClassRegistry(lambda: [sys.modules[__name__]]))
made: list[object] = []
"""What was built by a constructor."""


def copied(message):
    """Send a message as the simulator does."""
    fields = copy_message_fields(message)
    return Envelope(0, 1, 0, 1, type(message), fields, False, 0).open()


def encoded(message):
    """Send a message to another process."""
    cls, fields = CODEC.decode(CODEC.encode(type(message), vars(message)))
    arrived = cls.__new__(cls)
    vars(arrived).update(fields)
    return arrived


both_ways = pytest.mark.parametrize("arriving", [copied, encoded])


class Note(MessageStub):
    def __init__(self, sender, destination, text):
        super().__init__(sender, destination)
        self.text = text
        made.append(self)


class Colour(Enum):
    RED = 1
    BLUE = "b"


class Level(IntEnum):
    LOW = 1


class Right(Flag):
    READ = 1
    WRITE = 2


class Point(NamedTuple):
    x: int
    y: object


@dataclass
class Block:
    number: int
    previous: Block | None = None
    content: list = field(default_factory=list)

    def __post_init__(self):
        made.append(self)

    class Part:
        pass


class Slotted:
    __slots__ = ("__hidden", "open", "unset")

    def __init__(self):
        self.__hidden = 1
        self.open = [2]

    def __eq__(self, other):
        return (self.__hidden, self.open) == (other.__hidden, other.open)

    __hash__ = None


PLAIN = st.one_of(
    *(st.none(), st.booleans(), st.integers(), st.floats(allow_nan=False), st.binary()),
    st.text(st.characters(codec=None)),
)
KEYS = st.recursive(PLAIN, lambda some: st.tuples(some, some) | st.frozensets(some), max_leaves=4)
VALUES = st.recursive(
    PLAIN,
    lambda inner: st.one_of(
        *(st.lists(inner, max_size=4), st.tuples(inner, inner), st.sets(KEYS, max_size=4)),
        *(st.dictionaries(KEYS, inner, max_size=4), st.builds(deque, st.lists(inner, max_size=3))),
    ),
    max_leaves=8,
)


def same(one, other):
    """Compare values and their types all the way down."""
    if type(one) is not type(other):
        return False
    if isinstance(one, (list, tuple, deque)):
        return len(one) == len(other) and all(map(same, one, other, strict=False))
    if isinstance(one, dict):
        return len(one) == len(other) and all(same(one[key], other[key]) for key in one)
    return one == other


def mutable_parts(value):
    """Return the identities of everything inside a value that can change."""
    found = [id(value)] if isinstance(value, (list, dict, set, deque)) else []
    if isinstance(value, dict):
        return found + [part for item in value.values() for part in mutable_parts(item)]
    if isinstance(value, (list, tuple, deque)):
        return found + [part for item in value for part in mutable_parts(item)]
    return found


@pytest.mark.slow
@both_ways
@given(value=VALUES)
def test_a_value_arrives_equal_and_shares_nothing_that_can_change(arriving, value):
    message = Note(0, 1, value)
    first = arriving(message)
    second = arriving(message)
    assert (first.source, first.destination) == (0, 1)
    assert same(first.text, value)
    parts = [mutable_parts(part) for part in (value, first.text, second.text)]
    everything = [part for own in parts for part in set(own)]
    assert len(everything) == len(set(everything))


@both_ways
@pytest.mark.parametrize(
    "value",
    [
        *(Counter("aab"), OrderedDict(b=1, a=2), defaultdict(list, a=[1]), bytearray(b"abc")),
        *(deque([OrderedDict([((1, 2), None)]), 5], maxlen=3), {(0, 1): {2}}, 1j, 2**64, -(2**200)),
        *(
            Point(1, {2}),
            {Colour.RED: [Colour.BLUE]},
            Level.LOW,
            Right.READ | Right.WRITE,
            Right(0),
        ),
        *(Slotted(), Block(1, Block(0)), Block.Part),
        *(frozen({(0, 1): [2], "b": frozen(a=1)}) for frozen in FROZEN_DICT_TYPES),
    ],
)
def test_values_of_many_types_arrive_without_a_call_of_their_code(arriving, value):
    value = value() if value is Block.Part else value
    message = Note(0, 1, value)
    made.clear()
    received = arriving(message).text
    assert made == []
    assert type(received) is type(value)
    assert received == value or type(value) is Block.Part
    assert getattr(received, "maxlen", None) == getattr(value, "maxlen", None)
    assert received is value or not isinstance(value, Enum)


@both_ways
def test_objects_and_messages_inside_are_copied_deeply(arriving):
    block = Block(1, Block(0))
    inner = Note(3, 4, [1])
    received = arriving(Note(0, 1, [block, inner, float("nan")])).text
    received[0].previous.content.append("changed")
    received[1].text.append(2)
    assert (block.previous.content, inner.text) == ([], [1])
    assert (received[1].source, received[1].destination) == (3, 4)
    assert math.isnan(received[2])


# -- only in the simulator


def test_fields_that_share_an_object_share_its_copy_and_may_lead_back_to_themselves():
    message = Note(0, 1, [1, 2])
    message.same = message.text
    message.deep = [message.text]
    message.endless = []
    message.endless.append(message.endless)
    received = copied(message)
    assert received.same is received.text is received.deep[0]
    assert received.endless[0] is received.endless is not message.endless


class Careful:
    """Leaves its cache out of a copy."""

    def __init__(self):
        self.items = [1]
        self.cache = [2]

    def __getstate__(self):
        return {"items": self.items}


def test_a_class_that_says_how_it_is_copied_is_copied_so():
    assert vars(copied(Note(0, 1, [Careful()])).text[0]) == {"items": [1]}


def test_a_tuple_may_lead_back_to_itself():
    loop = ([],)
    loop[0].append(loop)
    arrived = copied(Note(0, 1, loop)).text
    assert arrived is not loop
    assert arrived[0][0] is arrived


def test_sets_keep_the_orders_on_which_recordings_rest():
    thinned = set(range(40))
    thinned -= set(range(40)) - {1, 9, 17, 33, 2}
    arrived = copy_message_fields(Note(0, 1, thinned))["text"]
    nested = copy_message_fields(Note(0, 1, [thinned]))["text"][0]
    assert [list(arrived), list(nested)] == [list(thinned.copy()), list(copy.deepcopy(thinned))]


class Secretive(MessageStub):
    __slots__ = ("__value",)

    def __init__(self, value):
        super().__init__(0, 1)
        self.__value = value

    def value(self):
        return self.__value


def test_a_private_slot_of_a_message_is_copied_and_shown():
    copy = Secretive(None)
    restore_fields(copy, copy_message_fields(Secretive(7)))
    assert (copy.value(), str(copy)) == (7, "Secretive 0 -> 1: value=7")


def test_the_named_indices_follow_the_order_of_the_fields():
    names = ["ARRIVES", "SERIAL", "SENDER", "DESTINATION", "CLASS", "FIELDS", "IS_PLAIN", "SENT"]
    fields = [Envelope._fields[getattr(envelopes, name)] for name in names]
    assert fields == [
        "arrives",
        "serial",
        "sender",
        "destination",
        "cls",
        "fields",
        "plain",
        "sent",
    ]
