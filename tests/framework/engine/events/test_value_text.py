"""Tests of the formatter for values and messages, and of the labels that lectures declare."""

import collections
import enum
import functools
import pathlib
import queue
import threading
from dataclasses import dataclass

import pytest

from emulators.engine.events.copies import message_fields
from emulators.engine.events.snapshots import snapshot
from emulators.engine.events.value_text import format_message, format_value
from emulators.engine.inspection.attributes import LABEL_BY_CLASS
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import Picture
from emulators.execution.course.declaration_check import find_invalid_fields
from emulators.execution.properties.property import frozen
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.program import load
from emulators.MessageStub import MessageStub

CALLS = []


class Entry:
    def __init__(self, **fields):
        vars(self).update(fields)

    def __repr__(self):
        CALLS.append("repr")
        return "mine"

    __str__ = __repr__

    def apply(self):
        pass


class Update(MessageStub):
    def __init__(self, **fields):
        super().__init__(0, 1)
        vars(self).update(fields)

    def __str__(self):
        CALLS.append("str")
        return "mine"


class Log(list):
    def __iter__(self):
        CALLS.append("iter")
        return iter(())


class Unhashable(type):
    __hash__ = None


def envelope_of(message):
    return 0, 1, 0, 1, type(message), message_fields(message), False, 0


def cyclic():
    entry = Entry()
    entry.next = entry
    return entry


def widely_shared():
    value = [0]
    for _ in range(100):
        value = [value] * 100
    return value


def filled_queue():
    waiting = queue.Queue()
    waiting.put(Entry(term=1))
    return waiting


TEXTS = [
    (Update(), "Update"),
    (Update(_price=10, sender=0), "Update(price=10)"),
    (Update(sender=2), "Update(sender=2)"),
    ([Update(price=10)], "[Update(price=10)]"),
    (enum.Enum("State", "HELD").HELD, "HELD"),
    (0.1 + 0.2, "0.3"),
    ((1,), "(1,)"),
    (set(), "set()"),
    ({"b", "c", "a"}, "{'a', 'b', 'c'}"),
    ({Entry(n=10), Entry(n=9), None, 3}, "{None, 3, Entry(n=9), Entry(n=10)}"),
    (list(range(100)), "[0, 1, 2, 3, 4, 5, … 100 in all]"),
    (Update(log=[0] * 99, term=2), "Update(log=[0, 0, 0, 0, 0, 0, … 99 in all], term=2)"),
    (Log([1]), "[1]"),
    (filled_queue(), "[Entry(term=1)]"),
    ({Entry(n=1): Entry().apply}, "{Entry(n=1): apply}"),
    (KeyError(Entry(n=1)), "KeyError(Entry(n=1))"),
    (functools.partial(print, Entry()), "print"),
    (collections.ChainMap({1: Entry()}), "ChainMap"),
    (pathlib.PurePosixPath("a"), "PurePosixPath('a')"),
    ([object(), threading.Event()], "[object, Event]"),
    (cyclic(), "Entry(next=Entry(…))"),
    ([10**5000], "[a number of 16,610 bits]"),
    ("a\nb" * 99, repr("a\nb" * 19 + "a")[:-1] + "…'"),
    (frozen(Entry(term="a")), "Entry(term='a')"),
]


@pytest.mark.parametrize("index", range(len(TEXTS)))
def test_a_value_reads_like_source_without_running_the_programs_code(index):
    value, text = TEXTS[index]
    CALLS.clear()
    assert format_value(value) == text
    assert not CALLS


def test_no_text_exceeds_its_limit():
    for value in [widely_shared(), *(value for value, _ in TEXTS)]:
        for most in range(90):
            assert len(format_value(value, most)) <= most


def test_a_class_that_cannot_be_inspected_is_shown_by_its_name():
    assert format_value(Unhashable("Odd", (), {})()) == "Odd"


@pytest.mark.parametrize("value", [list(range(500)), {str(number) for number in range(90)}])
def test_a_long_collection_reads_the_same_under_every_limit_and_in_a_snapshot(value):
    texts = {format_value(value, most) for most in (60, 80, 300)}
    assert texts == {format_value(snapshot(value))}


def test_a_message_reads_the_same_in_its_envelope():
    @dataclass(slots=True)
    class Vote(MessageStub):
        candidate: str

    vote = Vote(0, 1, "Ada")
    assert format_message(envelope_of(vote)) == format_value(vote) == "Vote(candidate='Ada')"


@pytest.mark.parametrize(
    ("label", "text"),
    [
        ("{price} for {items[0]}", "0.3 for Entry(n=1)"),
        ("Costs {price:.2f}", "Costs 0.30, items=[Entry(n=1)]"),
        (lambda update: f"{len(update.items)} to {update.destination}", "1 to 1"),
        ("Costs {cost}", "Update(price=0.3, items=[Entry(n=1)])"),
        (lambda update: update.items[0].apply(), "Update(price=0.3, items=[Entry(n=1)])"),
    ],
)
def test_a_label_applies_everywhere_unless_it_does_not_fit(label, text, monkeypatch):
    monkeypatch.setitem(LABEL_BY_CLASS, Update, label)
    update = Update(_price=0.1 + 0.2, items=[Entry(n=1)])
    assert format_message(envelope_of(update)) == text
    assert format_value([update]) == format_value(snapshot([update], depth=4)) == f"[{text}]"


@pytest.mark.parametrize("labels", [["Vote"], {"Vote": 3}, {"Vote": "{"}, {"Vote": "{}"}, {1: "a"}])
def test_invalid_labels_are_refused(labels):
    assert [name for name, _ in find_invalid_fields(Picture(labels=labels))] == ["labels"]


def test_lectures_label_classes_of_the_same_name_each_in_their_own_way():
    _, bully, _ = load(RunConfig(7, "Bully"))
    _, ring, _ = load(RunConfig(4, "TokenRing"))
    assert format_value(bully.Vote(2, 0, 2, True)) == "Coordinator 2"
    assert format_value(ring.Vote(2, 0, 2, True)) == "Leader 2"


def test_the_record_of_a_bank_node_can_be_read_aloud(monkeypatch):
    from lectures.lecture13_bank.nodes import Reply

    monkeypatch.setitem(LABEL_BY_CLASS, Reply, current_course().get(13).picture.labels["Reply"])
    reply = Reply(0, 3, "Record", [1, True, 900, [[1, 53], [2]], []], [])
    assert format_value(reply) == "Record 1 (900 + 53 in transit)"
