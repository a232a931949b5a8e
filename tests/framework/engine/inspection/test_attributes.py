"""All that copies, compares, encodes or shows a value sees the same state in it."""

import hashlib
import re
from functools import partial
from operator import itemgetter

import pytest

from emulators.api.namespaces.peek import attribute
from emulators.Device import Device
from emulators.EmulatorStub import EmulatorStub
from emulators.engine.events.canonical_json import to_canonical_json
from emulators.engine.events.copies import deep_copy
from emulators.engine.events.statistics import estimated_size
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import (
    UNKNOWN,
    attributes_of,
    get_static_attribute,
    variables_of,
)
from emulators.engine.inspection.code_analysis import NotComparable
from emulators.engine.inspection.comparison import are_alike
from emulators.engine.inspection.own_attributes import OwnAttributes
from emulators.engine.inspection.tolerant_readers import parts
from emulators.engine.scenarios.message_parts import iter_message_parts, replace_part
from emulators.execution.processes.codec import ClassRegistry, Codec, NotSerializable
from emulators.execution.properties.property import frozen
from emulators.execution.properties.snapshots.plain_snapshot import SnapshotCache
from emulators.execution.properties.snapshots.value_snapshot import ValueSnapshot
from emulators.execution.runs.stepping.condition_values import read_attribute
from emulators.execution.runs.stepping.device_state import device_fields
from emulators.Medium import Medium
from emulators.search.explore.device.fingerprint import fingerprint
from lectures.lecture10_blockchain.forged_transactions import alter_values
from tests.framework.engine.inspection import awkward_values as awkward
from tests.framework.engine.inspection.awkward_values import MAKERS, ONLY_IN_MEMORY, SENDABLE

NUMBER = 4711
CODEC = Codec(ClassRegistry(lambda: [awkward]))
OBJECTS = {kind.__name__: kind for kind in awkward.CLASSES if kind is not awkward.Record}


def each(makers):
    return pytest.mark.parametrize("make", makers.values(), ids=list(makers))


@pytest.fixture(autouse=True)
def _no_code_of_the_value_runs():
    awkward.calls.clear()
    yield
    assert awkward.calls == []


class Holder(Device):
    def __init__(self, value):
        super().__init__(0, 1, Medium(0, EmulatorStub()))
        self.value = value


def seen_by_a_property(value):
    return SnapshotCache().snapshot(0, Holder(value)).copy().value


def assert_is_copy(copy, original):
    assert type(copy) is type(original)
    assert copy.number == NUMBER
    assert attributes_of(copy).keys() == attributes_of(original).keys()
    assert fingerprint(copy, ()) == fingerprint(original, ())


@each(MAKERS)
@pytest.mark.parametrize("copy", [lambda value: deep_copy(value, {}), seen_by_a_property])
def test_a_copy_has_the_whole_state(copy, make):
    assert_is_copy(copy(make(NUMBER)), make(NUMBER))


@each(SENDABLE)
def test_a_value_arrives_whole_in_another_process(make):
    assert_is_copy(CODEC.decode_value(CODEC.encode_value(make(NUMBER))), make(NUMBER))


@each(ONLY_IN_MEMORY)
def test_what_cannot_arrive_whole_is_not_sent(make):
    with pytest.raises(NotSerializable):
        CODEC.encode_value(make(NUMBER))


@each(MAKERS)
@pytest.mark.parametrize(
    "key", [lambda value: fingerprint(value, ()), lambda v: ValueSnapshot(v).key]
)
def test_a_key_tells_states_apart(key, make):
    assert key(make(1)) == key(make(1)) != key(make(2))


@each(OBJECTS)
@pytest.mark.parametrize("key", [frozen, format_value])
def test_a_summary_of_an_object_tells_states_apart(key, make):
    assert key(make(1)) == key(make(1)) != key(make(2))


@each(MAKERS)
def test_what_follows_the_protocol_of_pickle_tells_states_apart(make):
    assert not are_alike(make(1), make(2))
    if make in OBJECTS.values():
        assert (
            to_canonical_json(make(1)) == to_canonical_json(make(1)) != to_canonical_json(make(2))
        )
    awkward.calls.clear()  # pickle asks `__getattr__` for a slot that is not set


@each(OBJECTS)
def test_every_reader_finds_the_state_of_an_object(make):
    value = make(NUMBER)
    assert NUMBER in parts(value)
    assert OwnAttributes(make).of(value) == attributes_of(value)
    assert estimated_size(make("x" * 1000)) > 1000


@each(OBJECTS)
def test_a_liar_can_change_the_state_of_an_object(make):
    message = {"value": make(NUMBER)}
    [path] = [path for path, part in iter_message_parts(message) if part == NUMBER]
    assert replace_part(message, path, lambda number: number + 1)["value"].number == NUMBER + 1
    assert message["value"].number == NUMBER


@pytest.mark.parametrize("make", [awkward.Data, awkward.FrozenData, awkward.InheritedSlot])
def test_a_forger_can_change_the_state_of_a_transaction(make):
    assert alter_values(make(NUMBER), int).number != NUMBER


def test_an_unset_slot_differs_from_none():
    unset = awkward.UnsetSlot(1)
    none = awkward.UnsetSlot(1)
    none.unset = None
    assert fingerprint(unset, ()) != fingerprint(none, ())
    assert get_static_attribute(unset, "unset") is UNKNOWN


@pytest.mark.parametrize(
    "make", [partial(partial, print), itemgetter, lambda number: re.compile("a" * number)]
)
def test_a_fingerprint_has_the_state_of_an_object_in_c(make):
    assert fingerprint(make(1), ()) == fingerprint(make(1), ()) != fingerprint(make(2), ())


def test_other_objects_in_c_are_not_comparable():
    with pytest.raises(NotComparable):
        fingerprint(hashlib.sha256(b"state"), ())


def test_the_slots_of_a_device_are_its_variables_but_for_those_of_the_framework():
    class Slotted(Holder):
        __slots__ = ("value",)

    device = Slotted(NUMBER)
    assert variables_of(device) == device_fields(device) == {"value": NUMBER}
    assert attribute(device, "value") == read_attribute(device, "value") == NUMBER
    assert "_medium" in attributes_of(device)
