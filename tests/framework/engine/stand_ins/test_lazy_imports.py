"""A lazy import waits for its first use, and the program's results are those of an eager one."""

import sys
from types import ModuleType

import pytest

from emulators.api.scripts import explore, grade, run
from emulators.engine.inspection.device_classes import find_algorithms
from emulators.engine.stand_ins.loader import Loader
from emulators.execution.runs.shared_memory.detection import watch_shared_variables
from tests.framework.device_runs import loaded

pytestmark = pytest.mark.skipif(sys.version_info < (3, 15), reason="no lazy imports before 3.15")

GOSSIP = """
from emulators.api.students import Device, MessageStub
{}
class Secret(MessageStub):
    pass

class Gossip(Device):
    def run(self):
        self.secrets = {{self.index}}
        {}
"""
TELL_ALL = """for other in self.medium.ids:
            if other != self.index:
                self.medium.send({}(self.index, other))
        while len(self.secrets) < self.number_of_devices:
            self.secrets.add(self.medium.wait_for_message().source)
"""
PUSH = "import exercises.exercise1 as main\nclass Push(main.Secret): pass"
IMPORTS = {
    "lazy import helper": "helper.Push",
    "lazy import exercises.helper": "exercises.helper.Push",
    "lazy import exercises.helper as other_name": "other_name.Push",
    "lazy from helper import Push": "Push",
    "lazy from . import helper": "helper.Push",
    "lazy from .helper import Push": "Push",
    "__lazy_modules__ = ['helper']\nfrom helper import Push": "Push",
}


@pytest.fixture
def write(tmp_path):
    """Return a function that writes a program of lecture 1, and returns its options."""

    def write(imports, body, **helpers):
        for name, source in {"exercise1": GOSSIP.format(imports, body), **helpers}.items():
            (tmp_path / f"{name}.py").write_text(source, encoding="utf-8")
        return {"lecture": 1, "exercises": tmp_path}

    return write


@pytest.mark.parametrize(("statement", "name"), IMPORTS.items())
def test_lazy_import_breaks_a_cycle(write, statement, name):
    assert run("Gossip", **write(statement, TELL_ALL.format(name), helper=PUSH)).passed


@pytest.mark.parametrize(("statement", "name"), IMPORTS.items())
def test_helper_is_executed_once_at_its_first_use(write, statement, name):
    helper = "from exercises.exercise1 import log\nlog.append('helper')\nPush = 1"
    body = f"log.append('run'); {name}; self.log = log"
    options = write(f"{statement}\nlog = []", body, helper=helper)
    assert run("Gossip", devices=2, **options).devices[0].log == ["run", "helper", "run"]


def test_error_of_a_helper_arises_only_at_its_use(write):
    helper = "secrets = 1 / 0"  # the lecture reads this name
    assert run(
        "Gossip", **write("lazy import helper", TELL_ALL.format("Secret"), helper=helper)
    ).passed
    result = run("Gossip", **write("lazy import helper", "helper.secrets", helper=helper))
    assert "ZeroDivisionError" in result.summary


def test_lazy_import_ignores_a_module_of_another_program(tmp_path, monkeypatch):
    other = ModuleType("helper")
    other.value = "other"
    monkeypatch.setitem(sys.modules, "helper", other)
    assert (
        loaded(tmp_path, exercise1="lazy from helper import value", helper="value = 1").value == 1
    )


@pytest.mark.parametrize("second", ["lazy import exercises.b", "import exercises.b"])
def test_submodules_of_one_package_are_all_found(tmp_path, second):
    source = f"lazy import exercises.a\n{second}\ntotal = exercises.a.x + exercises.b.x"
    assert loaded(tmp_path, exercise1=source, a="x = 1", b="x = 2").total == 3


def test_random_numbers_are_those_of_eager_imports(write):
    def draw(lazy):
        helper = f"{lazy}from random import random\ndef draw(): return random()"
        imports = f"{lazy}import helper, random"
        options = write(imports, "self.drawn = helper.draw(), random.random()", helper=helper)
        return [device.drawn for device in run("Gossip", seed=1, **options).devices]

    assert draw("lazy ") == draw("")


@pytest.mark.parametrize(
    ("statement", "value"),
    [
        ("lazy from limits import LIMIT", "LIMIT"),
        ("lazy import limits", "limits.LIMIT"),
        ("lazy import helper", "helper.limits.LIMIT"),
    ],
)
def test_setting_reaches_a_lazily_imported_constant(write, statement, value):
    options = write(
        statement, f"self.limit = {value}", limits="LIMIT = 1", helper="lazy import limits"
    )
    assert run("Gossip", settings={"LIMIT": 7}, **options).devices[0].limit == 7


@pytest.mark.parametrize(
    ("body", "shared"), [("LIMIT, limits", set()), ("global LIMIT; LIMIT += 1", {"LIMIT"})]
)
def test_lazy_constant_is_shared_only_if_devices_assign_to_it(write, body, shared):
    options = write("lazy import limits\nlazy from limits import LIMIT", body, limits="LIMIT = 1")
    with watch_shared_variables(1) as changed:
        run("Gossip", **options)
    assert changed == shared


def test_reading_a_constant_executes_only_its_file(write, tmp_path):
    write("lazy import limits\nlazy import helper", "pass", limits="LIMIT = 1", helper="")
    loader = Loader(tmp_path)
    loader.load("exercise1")
    assert loader.read_constant("LIMIT") == 1
    assert [module.__name__ for module in loader.modules()] == ["exercises.exercise1", "limits"]


def test_lazily_imported_device_is_an_algorithm(write, tmp_path):
    helper = (
        "lazy from emulators.Device import Device\nclass Other(Device):\n    def run(self): pass"
    )
    options = write("lazy from helper import Other", "pass", helper=helper)
    assert find_algorithms(tmp_path / "exercise1.py") == ["Gossip", "Other"]
    assert run("Other", checks="termination", **options).passed


@pytest.mark.slow
def test_receiving_process_finds_a_class_that_it_has_not_used(write):
    body = """if self.index == 0:
            self.medium.send(helper.Push(0, 1))
        else:
            self.medium.wait_for_message()"""
    options = write("lazy import helper", body, helper=PUSH)
    assert run("Gossip", type="process", devices=2, checks="termination", **options).passed


@pytest.mark.slow
@pytest.mark.parametrize(("statement", "name"), IMPORTS.items())
def test_search_is_complete(write, statement, name):
    options = write(
        f"{statement}\nlazy import unused", TELL_ALL.format(name), helper=PUSH, unused="1/0"
    )
    assert explore("Gossip", **options).passed


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statement", "name"), [("import board", "board.known"), ("from board import known", "known")]
)
def test_shared_memory_earns_what_it_does_with_an_eager_import(write, tmp_path, statement, name):
    body = f"""{name}.add(self.index)
        for other in self.medium.ids:
            if other != self.index:
                self.medium.send(Secret(self.index, other))
        for _ in range(self.number_of_devices - 1):
            self.medium.wait_for_message()
        self.secrets |= {name}"""
    points = []
    for lazy in ("", "lazy "):
        options = write(lazy + statement, body, board="known = set()")
        result = grade("Gossip", seeds=1, jobs=1, record=tmp_path / "out", **options)
        assert not result.passed
        points.append(result.points)
    assert points[0] == points[1]
