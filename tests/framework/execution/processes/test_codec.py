"""Of bytes nothing comes back but messages. What arrives of these: events/test_envelope.py."""

import collections
import contextlib
import sys
from types import ModuleType

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.msgpack import Ext
from msgspec.msgpack import encode as pack

from emulators.Device import Device
from emulators.execution.processes.codec import ClassRegistry, Codec, MalformedMessage
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import StudentError
from lectures.lecture18_raft import given as raft
from tests.framework.engine.events import test_envelope as contents


class Pile(list):
    pass


class Node(Device):
    pass


MODULES = [sys.modules[__name__], contents]
CODEC = Codec(ClassRegistry(lambda: MODULES))


RING = []
RING.append(RING)


@pytest.mark.parametrize(
    ("content", "what"),
    [
        (lambda: 0, "a function"),
        (open, "a builtin_function_or_method"),
        (Pile(), "a Pile, which is more than a plain object"),
        ({"key": [ModuleType("some")]}, "a module"),
        (RING, "that contains itself"),
        (Node(0, 1, None), "a Node"),
        (collections.defaultdict(lambda: 1), "a defaultdict whose default is not a type"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_what_cannot_travel_is_named_with_its_field(content, what):
    with pytest.raises(StudentError, match=f"its field 'text' holds .*{what}"):
        CODEC.encode(contents.Note, {"text": content})


def test_a_message_of_a_class_that_nobody_else_knows_is_refused():
    with pytest.raises(StudentError, match=r"it is a .*Local") as raised:
        CODEC.encode(type("Local", (MessageStub,), {}), {})
    assert "top level" in raised.value.hint


@pytest.mark.parametrize("imported", [raft, raft.BaseServer], ids=["module", "class"])
def test_the_classes_of_a_lecture_travel_even_if_only_its_given_code_uses_them(imported):
    exercise = ModuleType("exercise18")
    exercise.imported = imported
    sender, receiver = (Codec(ClassRegistry(lambda: [exercise])) for _ in range(2))
    fields = {"result": [raft.Entry(1, raft.Operation(3, 1, "get", "x"))]}
    cls, received = receiver.decode(sender.encode(raft.Reply, fields))
    assert (cls, repr(received)) == (raft.Reply, repr(fields))


def box(kind, made):
    return pack(("Note", {"text": Ext(kind, pack(made))}))


MALFORMED = {
    "nothing": b"",
    "no pair": b"\xc0",
    "a huge list": b"\xdd\xff\xff\xff\xff",
    "deep lists": b"\x91" * 100_000,
    "an unknown class": pack(("Stranger", {})),
    "a class that is no message": pack(("Block", {})),
    "a device": pack(("Node", {})),
    "a name that is no text": pack((1, {})),
    "a field with a special name": pack(("Note", {"__class__": 1})),
    "a field that is no name": pack(("Note", {1: 1})),
    "an unknown extension": pack(("Note", {"text": Ext(99, b"")})),
    "an enum without such a member": box(8, ["Colour", "GREEN"]),
    "a method as a member": box(8, ["Colour", "__init__"]),
    "an enum that is none": box(8, ["Block", "built"]),
    "a slot that is none": box(10, ["Slotted", {"other": 1}]),
    "an object of a list's class": box(10, ["Pile", {}]),
    "a default that calls code": box(12, ["defaultdict", "exec", []]),
    "an unknown collection": box(12, ["ChainMap", None, []]),
    "more than a message": pack(("Note", {})) + b"x",
}


@pytest.mark.parametrize("frame", MALFORMED.values(), ids=MALFORMED.keys())
def test_bytes_that_are_no_message_are_refused(frame):
    with pytest.raises(MalformedMessage):
        CODEC.decode(frame)


@settings(max_examples=100)
@given(st.binary(max_size=200), contents.VALUES, st.integers(min_value=0), st.integers(0, 255))
@pytest.mark.slow
def test_any_bytes_and_a_message_with_a_wrong_byte_are_a_message_or_refused(
    noise, content, at, byte
):
    frame = bytearray(CODEC.encode(contents.Note, {"text": content}))
    frame[at % len(frame)] = byte
    for payload in (noise, bytes(frame)):
        with contextlib.suppress(MalformedMessage):
            CODEC.decode(payload)
