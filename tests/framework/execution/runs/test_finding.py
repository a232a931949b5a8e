"""A recording keeps what a violation is about, so that its replay gives the same chain."""

from enum import Enum
from types import SimpleNamespace
from typing import NamedTuple

import msgspec
import pytest

from emulators.engine.events.header_schema import StoredViolation
from emulators.engine.events.model import Event
from emulators.execution.properties import subjects
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.recorded_violation import RecordedViolation, serialize_violation

Role = Enum("Role", "LEADER")


class Address(NamedTuple):
    host: str
    ports: tuple


def replayed(violation, *events):
    """The violation as a replay with some events has it."""
    stored = msgspec.json.encode(serialize_violation(violation, "program"))
    judge = RecordedViolation(msgspec.json.decode(stored, type=StoredViolation), "program")
    for event in events:
        judge.on_event(event)
    judge.end(SimpleNamespace(is_altered=False))
    return judge.violation


@pytest.mark.parametrize(
    ("key", "kept"),
    [
        (5, 5),
        ("5", "5"),
        (2**160, 2**160),
        (Address("a", (1,)), ("a", (1,))),
        (Role.LEADER, "LEADER"),
    ],
)
def test_the_key_of_a_subject_is_kept(key, kept):
    violation = Violation("name", "", "wrong", about=(subjects.value(1, "table", key),))
    assert replayed(violation).about == (subjects.value(1, "table", kept),)


def test_calls_at_one_time_are_told_apart():
    first, second = (Event("call", 7, 1, ("deliver", content)) for content in "ab")
    assert replayed(Violation("name", "", "wrong", (first,)), first, second).events == (first,)


def test_the_subject_of_a_call_is_stored_by_its_time_and_replayed_as_that_call():
    first, second = (Event("call", 7, 1, ("deliver", content)) for content in "ab")
    violation = Violation("name", "", "wrong", (first,), about=(subjects.event(first),))
    assert serialize_violation(violation, "program").about == (("event", 1, ("'call'", "7")),)
    assert replayed(violation, first, second).about == violation.about != (subjects.event(second),)


def test_a_finding_without_subjects_has_the_keys_of_earlier_releases():
    stored = msgspec.to_builtins(serialize_violation(Violation("name", "", "wrong"), "program"))
    assert list(stored) == ["name", "sentence", "reason", "hint", "events", "at_end", "program"]
    assert msgspec.convert(stored, StoredViolation).about == ()
