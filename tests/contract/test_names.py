"""The names, arguments and attributes of names.toml are there, and take what they took."""

from __future__ import annotations

import importlib
import inspect
from operator import attrgetter
from typing import Any

import msgspec
import pytest

from tests.contract.published import FOLDER, published
from tests.framework.command_line import ROOT

NAMES = msgspec.toml.decode((FOLDER / "names.toml").read_bytes())
ATTRIBUTES = [(owner, name) for owner, names in NAMES.pop("attributes").items() for name in names]
KINDS = NAMES.pop("events")["kinds"]
FILES = NAMES.pop("files")["names"]
CALLED = [(module, *entry) for module, names in NAMES.items() for entry in names.items()]
IN_ORDER = (inspect.Parameter.POSITIONAL_ONLY, inspect.Parameter.POSITIONAL_OR_KEYWORD)
ANY_NUMBER = (inspect.Parameter.VAR_POSITIONAL, inspect.Parameter.VAR_KEYWORD)


def parameters(signature: inspect.Signature) -> list[inspect.Parameter]:
    return [parameter for parameter in signature.parameters.values() if parameter.name != "self"]


def assert_takes(
    now: list[inspect.Parameter], then: list[inspect.Parameter], defaults=True
) -> None:
    """Every call that was right is right, and means the same."""
    names = {parameter.name: parameter for parameter in now}
    by_place = [parameter.name for parameter in then if parameter.kind in IN_ORDER]
    assert [parameter.name for parameter in now if parameter.kind in IN_ORDER][
        : len(by_place)
    ] == by_place
    for parameter in then:
        assert parameter.name in names, f"{parameter.name} is gone"
        if defaults and parameter.default is not ...:
            assert names[parameter.name].default == parameter.default, (
                f"{parameter.name} has another default"
            )
    for added_name in {*names} - {added_name.name for added_name in then}:
        needed = names[added_name].default is inspect.Parameter.empty
        assert not needed or names[added_name].kind in ANY_NUMBER, f"{added_name} is needed"


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(("module", "name", "arguments"), CALLED, ids=lambda text: text or "name")
def test_a_name_is_there_and_takes_its_arguments(module: str, name: str, arguments: str) -> None:
    with published(f"{name}{arguments} of {module}"):
        found = attrgetter(name)(importlib.import_module(module))
        if arguments:
            then = inspect.signature(eval(f"lambda {arguments[1:-1]}: None"))
            assert_takes(parameters(inspect.signature(found)), parameters(then))


@pytest.fixture(scope="module")
def objects(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    """What a script gets to see."""
    with published("what own_script.py does"):
        from tests.contract.own_script import objects

        return objects(tmp_path_factory.mktemp("contract") / "run.jsonl")


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(("owner", "name"), ATTRIBUTES)
def test_an_attribute_is_there(owner: str, name: str, objects: dict[str, Any]) -> None:
    with published(f"{owner}.{name}"):
        getattr(objects[owner], name)


@pytest.mark.parametrize("kind", KINDS)
def test_an_observer_hears_of_a_kind_of_event(kind: str) -> None:
    with published(f"on_{kind}(event) of an observer"):
        from emulators.trace.events import KINDS as KNOWN

        assert kind in KNOWN


@pytest.mark.parametrize("name", FILES)
def test_a_file_is_where_commands_look_for_it(name: str) -> None:
    with published(name):
        assert (ROOT / name).exists()


@pytest.mark.parametrize(
    "name",
    [
        "check.property.report_method_calls",
        "course.lectures.LECTURES",
        "course.property_registry.make_properties",
        "page.export_formats.run_again",
        "runs.run.read_recording",
        "todo.open_parts",
    ],
)
def test_a_name_that_has_moved_is_found_where_it_was(name):
    module, _, inner = name.rpartition(".")
    assert hasattr(importlib.import_module(f"emulators.{module}"), inner)


def test_the_finished_bank_has_the_names_that_it_had():
    bank = importlib.import_module("emulators.course.finished_bank.exercise13")
    assert bank.__all__ == ["Bank", "BankNode", "Command", "Reply", "SnapshotToken", "Transfer"]
    assert all(isinstance(getattr(bank, name), type) for name in bank.__all__)
