"""What a submission has changed in the framework is named."""

import json

import pytest

from emulators.execution.course.templates import harness
from emulators.teaching.classroom.batch.tamper_detection import (
    find_changes,
    load_private_copy,
    take_snapshot,
)
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.verdicts import single_case
from emulators.teaching.grading.verdicts.verdict import Verdict


@pytest.fixture(scope="module")
def before():
    return take_snapshot()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("owner", "name", "value", "found"),
    [
        (single_case, "grade_case", lambda *_: None, "single_case.grade_case"),
        (single_case.grade_case, "__code__", (lambda *_: None).__code__, "single_case.grade_case"),
        (single_case.grade_case, "__defaults__", (None,), "single_case.grade_case"),
        (
            Verdict,
            "points",
            property(lambda _: 100),
            "emulators.teaching.grading.verdicts.verdict.Verdict.points",
        ),
        (Outcome.FAILED, "_value_", "passed", "FAILED._value_"),
        (json, "dumps", lambda value: "{}", "json.dumps"),
    ],
    ids=["function", "code", "defaults", "property", "data", "of Python"],
)
def test_what_was_exchanged_is_named(before, monkeypatch, owner, name, value, found):
    monkeypatch.setattr(owner, name, value)
    named = find_changes(before)
    assert any(entry.endswith(found) for entry in named)
    assert len(named) == 1 or owner is Outcome.FAILED


@pytest.mark.slow
def test_nothing_is_named_where_nothing_has_find_changes(before):
    assert find_changes(before) == []


@pytest.mark.slow
def test_a_copy_has_pythons_functions_of_its_own(monkeypatch):
    guard = load_private_copy()
    before = guard.take_snapshot()
    monkeypatch.setattr("builtins.sorted", lambda names: [])
    assert guard.find_changes(before) == ["builtins.sorted"]


def test_a_copy_has_no_class_that_student_code_could_find_and_change():
    """Every class can be reached from its base class, by `__subclasses__`."""
    guard = load_private_copy()
    classes = (value for value in vars(guard).values() if isinstance(value, type))
    assert [kind for kind in classes if kind.__module__ == guard.__name__] == []


@pytest.mark.slow
def test_the_function_of_a_cached_property_is_watched(before, monkeypatch):
    cached = vars(harness._Harness)["restored_tree"]
    name = f"{harness.__name__}._Harness.restored_tree"
    with monkeypatch.context() as patch:
        patch.setattr(cached, "func", lambda _: [])
        assert find_changes(before) == [name]
    with monkeypatch.context() as patch:
        patch.setattr(cached.func, "__code__", (lambda _: []).__code__)
        assert find_changes(before) == [name]
    assert find_changes(before) == []


@pytest.mark.slow
def test_a_harmless_change_has_the_code_of_few_functions_compared(before, monkeypatch):
    probe_counts = []
    monkeypatch.setattr(single_case.grade_case, "__doc__", "another text")
    guard = load_private_copy()
    guard._run_probes = lambda probes: probe_counts.append(len(probes)) or {"a name"}
    guard.find_changes(before)
    _name_count, *code_counts = probe_counts
    _probes, groups = before
    assert 0 < len(code_counts) < len(groups) / 2
