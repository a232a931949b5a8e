"""The commands as functions: what they take as a program, and what their results have."""

import enum
import inspect
import json
import random
import runpy
import sys
import time
from dataclasses import dataclass
from importlib import import_module
from types import ModuleType

import pytest

from emulators.api.scripts import Network, Trace, UsageError, explore, grade, run, stress, sweep
from emulators.api.students import Device, MessageStub
from emulators.commands.script_classes import ScriptProgram
from emulators.execution.course.catalog import BUILTIN_COURSE
from exercises.demo import PingMessage, PingPong
from tests.framework.command_line import PING, ROOT, command, process
from tests.solutions.exercise1 import Gossip, ImprovedGossip
from tests.solutions.exercise6 import FResilientConsensus

SCRIPT = """\
import random
from emulators.api.scripts import explore, run, stress
from emulators.api.students import Device

seen = []


class Failing(Device):
    LIMIT = 0

    def run(self):
        seen.append(random.random())
        assert len(seen) <= self.LIMIT + MORE


for MORE in (2, 3):
    print(run(Failing, seed=1).failed, run(Failing, seed=1).failed)
Failing.LIMIT = -1
print(run(Failing).place, stress(Failing, runs=2, jobs=2).verdict)
"""


def test_a_class_a_name_and_a_lecture_mean_the_same_run():
    runs = run(PingPong, seed=1), run("PingPong", lecture=0, seed=1), run(0, seed=1)
    assert {result.summary for result in runs} == {command(*PING).out.splitlines()[-1]}


def test_a_result_has_what_the_command_writes_as_json():
    typed = json.loads(command(*PING, "--json").out)
    called = run(PingPong, seed=1).as_dict()
    assert {**called, "statistics": list(called["statistics"])} == {
        **typed,
        "statistics": list(typed["statistics"]),
    }


def test_a_function_prints_nothing_but_its_result_has_the_report(capsys):
    result = run(PingPong, seed=1)
    assert capsys.readouterr() == ("", "")
    assert str(result).startswith(f"Seed {result.seed}\nResults\nDevice 0: got 2 of 2 pongs")


def test_only_a_result_that_has_passed_is_true():
    assert run(PingPong)
    assert not run(PingPong, loss=1)
    assert not run(PingPong, checks="none")


def test_a_subclass_has_the_promises_of_its_lecture():
    class Mine(Gossip):
        pass

    assert run(Mine, seed=1).summary == run(Gossip, seed=1).summary


@pytest.mark.slow
def test_a_class_in_a_function_has_its_variables_and_a_virtual_clock():
    divisor = 0

    class Divider(Device):
        def run(self):
            time.sleep(3)
            self.medium.send(MessageStub(self.index, random.randrange(3) // divisor))

    line = inspect.getsourcelines(Divider.run)[1] + 2
    for result in (run(Divider), explore(Divider, devices=2), stress(Divider, runs=1, jobs=1)):
        assert "ZeroDivisionError" in result.summary
    assert (run(Divider).place.file.endswith("test_scripts.py"), run(Divider).place.line) == (
        True,
        line,
    )


@pytest.mark.slow
def test_a_class_of_a_script_begins_anew_in_each_run_with_the_present_constants(tmp_path):
    (tmp_path / "mine.py").write_text(SCRIPT)
    done = process(str(tmp_path / "mine.py"), environment={"PYTHONPATH": str(ROOT)})
    first, second, third = done.stdout.splitlines()
    assert (first, second) == ("True True", "False False"), done.stderr
    assert third.endswith("mine.py, line 13, in run broken")


def test_a_class_of_a_notebook_is_found_in_its_cells_and_its_run_is_played(monkeypatch):
    cells = ["from emulators.api.students import Device", "class Mine(Device):\n  pass", "def ("]
    cells += ["class Mine(Device):\n    def run(self):\n        self.mark = 7"]
    notebook = ModuleType("cells")
    exec("\n".join([*cells[:2], cells[3]]), vars(notebook))
    notebook._ih = cells
    monkeypatch.setitem(sys.modules, "cells", notebook)
    monkeypatch.setitem(sys.modules, "ipykernel", ModuleType("ipykernel"))
    result = run(notebook.Mine)
    assert result.devices[0].mark == 7
    assert "<iframe" in result._repr_html_()


class Role(enum.Enum):
    WORKER, BOSS = 1, 2


@dataclass
class Hello(MessageStub):
    role: Role


class Boss(Device):
    FIRST = 1

    def run(self):
        self.role, self.first = Role.BOSS, self.FIRST
        self.medium.send(Hello(self.index, (self.index + 1) % 3, self.role))


def test_the_enums_and_messages_of_a_run_are_those_of_the_script():
    def one_boss(devices):
        return sum(getattr(device, "role", None) is Role.BOSS for device in devices) <= 1

    result = run(Boss, observers=[trace := Trace()], properties=[one_boss])
    assert (result.devices[0].role, result.failed) == (Role.BOSS, True)
    assert {type(event.message) for event in trace.of("send")} == {Hello}
    assert explore(Boss, invariants=[one_boss]).verdict == "violated"


@pytest.mark.parametrize("program", [Boss, PingPong])
def test_a_judge_that_compares_with_a_class_that_is_loaded_anew_is_refused(program):
    def is_other(devices):
        return not isinstance(devices[0], program)

    for call, option in ((explore, "invariants"), (run, "properties")):
        with pytest.raises(UsageError, match=f"uses {program.__name__}, but each run has its own"):
            call(program, **{option: [is_other]})


def test_a_judge_may_read_a_constant_of_the_device_class():
    assert explore(Boss, invariants=[lambda devices: Boss.FIRST == 1]).verdict != "violated"


def test_a_patched_constant_of_a_class_of_the_test_counts(monkeypatch):
    monkeypatch.setattr(Boss, "FIRST", 5)
    assert run(Boss).devices[0].first == 5


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("value", [Role.BOSS, ROOT, range(3), float("inf"), len])
def test_a_local_class_may_use_any_parameter(value):
    class Keeper(Device):
        def run(self):
            self.kept = value

    assert run(Keeper).devices[0].kept == value
    assert sweep(Keeper, seeds=1).status == stress(Keeper, runs=1, checks="none").status == 0


def test_a_base_class_from_another_folder_is_loaded_anew_too():
    class Same(FResilientConsensus):
        pass

    assert run(Same, seed=1).summary == run(FResilientConsensus, seed=1).summary


@pytest.mark.slow
def test_a_subclass_is_graded_in_the_place_of_its_base():
    class Mine(ImprovedGossip):
        pass

    assert grade(Mine, seeds=1, jobs=1).passed


def test_a_scenario_may_be_a_name_a_table_or_a_network():
    lossy = Network.load("lossy")
    given = ("lossy", lossy, lossy.plain())
    assert len({run(PingPong, seed=3, network=network).summary for network in given}) == 1


HEAD = """
from emulators.api.scripts import run
from emulators.api.students import Device
"""
TAIL = """
    def run(self):
        self.found = {found}
result = run(Mine)
"""
WAYS_TO_WRITE = {
    "a table that a decorator fills": (
        "TABLE = {}\ndef enter(function):\n    TABLE[1] = function\n@enter\ndef seven(): return 7",
        "TABLE[1]()",
    ),
    "a table that a loop fills": (
        "TABLE = {}\nfor key in (1, 2): TABLE[key] = range(7)",
        "len(TABLE[2])",
    ),
    "a function with several implementations": (
        "import functools\nf = functools.singledispatch(abs)\n@f.register(int)\ndef _(n): return 7",
        "f(1)",
    ),
    "two names for one table": ("FIRST = {}\nSECOND = FIRST", "(FIRST is SECOND) * 7"),
    "a base of the same name": ("class Mine(Device):\n    SEVEN = 7\nDevice = Mine", "self.SEVEN"),
    "a method assigned afterwards": (
        "class Base(Device): pass\ndef seven(self): return 7\nBase.seven = seven\nDevice = Base",
        "self.seven()",
    ),
}


def in_a_script(tmp_path, before, found):
    file = tmp_path / "script.py"
    file.write_text(f"{HEAD}{before}\nclass Mine(Device):{TAIL.format(found=found)}")
    return runpy.run_path(str(file), run_name="script")["result"]


@pytest.mark.slow
@pytest.mark.parametrize("way", WAYS_TO_WRITE)
def test_the_copy_of_a_class_does_what_the_class_does(way, tmp_path):
    assert in_a_script(tmp_path, *WAYS_TO_WRITE[way]).devices[0].found == 7


@pytest.mark.parametrize(
    ("before", "found"),
    [
        ("TABLE = {}\ndef fill(): TABLE[1] = len\nfill()", "TABLE[1]"),
        ("K = 1\ndef first(k=K): return k\nK = 2", "first()"),
        ("def hidden(): pass", "globals().get('hidden')"),
        (
            (
                "class Box:\n n = 0\n def get(self): return self.n\n def fill(self): self.n = 7\n"
                "box = Box()\nget = box.get\nbox.fill()"
            ),
            "get()",
        ),
    ],
)
def test_a_class_whose_copy_may_differ_is_refused(before, found, tmp_path):
    with pytest.raises(UsageError, match="move the class to its own file"):
        in_a_script(tmp_path, before, found)


def test_a_patched_method_of_an_imported_class_is_refused(monkeypatch):
    monkeypatch.setattr(PingPong, "run", lambda device: None)
    with pytest.raises(UsageError, match=r"differs in PingPong\.run"):
        run(PingPong)


def test_a_patched_constant_of_an_imported_class_is_refused(monkeypatch):
    monkeypatch.setattr(PingPong, "LIMIT", 3, raising=False)
    with pytest.raises(UsageError, match="takes PingPong from its file, not its current value"):
        run(PingPong)


@pytest.mark.very_slow
def test_every_reference_solution_is_taken_as_it_is(capsys):
    pytest.importorskip("cryptography")
    for lecture in BUILTIN_COURSE.values():
        module = import_module(f"tests.solutions.{lecture.file}") if lecture.number else None
        for kind in (getattr(module, name, None) for name in lecture.algorithms):
            # A lecture may also declare what a plain Device promises.
            assert kind in (None, Device) or ScriptProgram([kind]).lecture is not None
    assert capsys.readouterr().err == ""


def test_a_class_without_a_source_is_refused():
    with pytest.raises(UsageError, match="the definition of Made cannot be found"):
        run(type("Made", (Device,), {"__module__": __name__}))


def test_an_observer_hears_of_the_run():
    run(PingPong, observers=[trace := Trace()])
    assert len(list(trace.of("send"))) == 4


@pytest.mark.parametrize(
    ("call", "options", "error"),
    [
        (run, {"device": 3}, "run has no option 'device'; did you mean devices"),
        (run, {"loss": 2}, "--loss: 2 is not a probability"),
        (run, {"devices": 2.5}, "--devices: 2.5 is not a whole number"),
        (run, {"fifo": "no"}, "--fifo: 'no' is neither True nor False"),
        (run, {"file": "other.py"}, "a class already determines its file"),
        (run, {"observers": [Trace]}, "Trace is a class: pass an instance"),
        (run, {"properties": ["fifo"]}, "pass a name as checks"),
        (explore, {"load": "low"}, "--load is for a single run, not for a search"),
        (stress, {"faults": ["none", "loss"]}, "none cannot be combined"),
        (sweep, {"devices": []}, "--devices: there are no values"),
        (grade, {"seeds": 0}, "--seeds: 0 is not positive"),
    ],
)
def test_wrong_input_is_refused_in_the_words_of_the_command(call, options, error):
    with pytest.raises(UsageError, match=error):
        call(PingPong, **options)


def test_ctrl_c_ends_a_loop_over_runs():
    class Impatient:
        def on_send(self, event):
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        run(PingPong, observers=[Impatient()])


@pytest.mark.slow
def test_the_row_of_a_bad_run_can_be_run():
    row = sweep(PingPong, loss=[0, 1], seeds=1, checks="all", jobs=1).table.rows[1]
    assert (row.tone, run(row.request).failed) == ("bad", True)


@pytest.mark.very_slow
def test_a_run_in_processes_has_the_hint_of_its_failure_or_violation():
    class Broken(Device):
        def run(self):
            self.medium.send(MessageStub(self.index, 99))

    assert run(Broken, type="process").place.file.endswith(".py")
    assert run(PingPong, type="process", checks="message_budget=1").failed


def test_a_class_can_be_run_after_the_script_has_built_one_of_its_dataclass_messages():
    PingMessage(0, 1, is_ping=True)
    assert run(PingPong, seed=1)
