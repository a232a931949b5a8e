"""Exercise files in a run: loaded into a fresh namespace, or imported in the ordinary way."""

import importlib
import os
import queue
import random
import sys
import threading
import time
from functools import partial

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.stand_ins.loader import Loader
from tests.framework.command_line import PING, process
from tests.framework.device_runs import both, loaded, run
from tests.framework.engine.stand_ins.calls_in_a_run import program

REAL = {"time": time, "threading": threading, "random": random, "queue": queue}
HEAD = """
import concurrent.futures, queue, random, sched, threading, time, uuid
from emulators.Device import Device
from emulators.MessageStub import MessageStub
"""
since_3_15 = pytest.mark.skipif(sys.version_info < (3, 15), reason="no lazy imports before 3.15")


@pytest.fixture
def imported(tmp_path, monkeypatch):
    """Return a function that writes files into a folder and imports the one called `student`."""

    def write(student, folder=".", **helpers):
        path = tmp_path / folder
        path.mkdir(exist_ok=True)
        for name, source in {"student": student, **helpers}.items():
            (path / f"{name}.py").write_text(source, encoding="utf-8")
        monkeypatch.syspath_prepend(str(path))
        return importlib.import_module("student")

    yield write
    for name, module in list(sys.modules.items()):
        if str(tmp_path) in str(getattr(module, "__file__", "")):
            del sys.modules[name]


@pytest.fixture(params=["loaded", "imported"])
def taken(request, tmp_path, imported):
    """Return a function that brings an exercise file into a run, in each of the two ways."""
    if request.param == "imported":
        return imported
    return lambda student, **helpers: loaded(tmp_path, "student", student=student, **helpers)


def device_that(*lines, above=""):
    return program(*lines, above=HEAD + above)


SLEEPER = device_that("time.sleep(50)")


def slept(ran):
    assert ran.problems == []
    return ran.simulation.scheduler.now / 1e6


# -- stand-ins, however a file comes into a run

SLEEPING = {
    "import time": "time.sleep(50)",
    "from time import sleep": "sleep(50)",
    "from time import sleep as nap": "nap(50)",
    "from time import *": "sleep(50)",
    "import threading": "threading.Event().wait(50)",
    "from threading import *": "Event().wait(50)",
    "import helper": "helper.rest()",
    "from helper import rest": "rest()",
}
LAZY = {
    "lazy import time": "time.sleep(50)",
    "lazy from time import sleep": "sleep(50)",
    "lazy from helper import rest\nlazy import missing": "rest()",
    "lazy from threading import Event": "Event().wait(50)",
}


@pytest.mark.sampled(every=4)
@both
@pytest.mark.parametrize(
    ("statement", "call"),
    [*SLEEPING.items(), *(pytest.param(*case, marks=since_3_15) for case in LAZY.items())],
)
def test_sleeping_is_virtual_however_it_was_imported(emulator, taken, statement, call):
    lazy = "lazy " * statement.startswith("lazy")
    source = device_that(call, above=statement)
    module = taken(source, helper=f"{lazy}from time import sleep\ndef rest(): sleep(50)")
    assert slept(run(emulator, module.Kind)) >= 50


MADE = {
    "Lock()": ("with made: time.sleep(5)", 15),
    "RLock()": ("with made: time.sleep(5)", 15),
    "Semaphore()": ("with made: time.sleep(5)", 15),
    "BoundedSemaphore(2)": ("with made: time.sleep(5)", 10),
    "Condition()": ("with made: time.sleep(5)", 15),
    "Event()": ("made.wait(5 * self.index)", 10),
}


@pytest.mark.sampled(every=16)
@both
@pytest.mark.parametrize("place", ["made = {}", "made = None\nclass Before:\n    made = {}"])
@pytest.mark.parametrize("call", MADE)
def test_what_was_made_while_the_file_was_read_blocks_devices_and_not_the_run(
    emulator, taken, call, place
):
    use, lasts = MADE[call]
    above = place.format(f"threading.{call}")
    module = taken(device_that("made = globals()['made'] or Before.made", use, above=above))
    for _ in range(2):  # new in each run
        assert slept(run(emulator, module.Kind, 3)) == pytest.approx(lasts, abs=0.2)


EVERYTHING = """
class Listener(threading.Thread):
    def __init__(self, medium):
        super().__init__(daemon=True)
        self.medium, self.got = medium, []
    def run(self):
        while True:
            self.got += [message.source for message in self.medium.receive_all()]
            time.sleep(0.01)
class Patient(Listener):
    pass
class Kind(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.listener = Patient(medium)
        self.listener.start()
    def run(self):
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            list(pool.map(self.talk, range(4)))
        plan = sched.scheduler()
        plan.enter(1, 1, self.talk, (1,))
        plan.run()
        for _ in range(9):
            self.medium.wait_for_next_round()
    def talk(self, number):
        time.sleep(random.random())
        self.medium.send(MessageStub(self.index, random.choice(self.medium.ids)))
        self.medium.log(str(uuid.uuid4()) + str(time.time()))
"""


@pytest.mark.sampled(every=3)
@both
def test_a_file_that_uses_every_module_gives_the_same_trace_for_the_same_seed(emulator, taken):
    module = taken(HEAD + EVERYTHING)
    first = run(emulator, module.Kind, 3)
    second = run(emulator, module.Kind, 3)
    assert first.events == second.events
    assert first.problems == []
    assert sum(len(made.listener.got) for made in first.devices) > 10
    assert run(emulator, module.Kind, 3, seed=2).events != first.events


# -- files that were imported in the ordinary way


@both
@pytest.mark.parametrize(
    "wrap",
    [
        lambda kind: lambda index, number, medium: kind(index, number, medium),
        partial,
        lambda kind: type("Network", (), {"__new__": lambda cls, *args: kind(*args)}),
        lambda kind: type("Derived", (kind,), {}),
    ],
)
def test_a_class_may_be_wrapped_in_another_file(emulator, imported, wrap):
    assert slept(run(emulator, wrap(imported(SLEEPER).Kind))) >= 50


def test_an_imported_object_may_claim_to_have_every_attribute(imported):
    settings = "class Settings(dict):\n    __getattr__ = dict.get\nCONFIG = Settings()\n"
    source = device_that("time.sleep(50)", above="from settings import CONFIG")
    assert slept(run(AsyncEmulator, imported(source, settings=settings).Kind)) >= 50


@pytest.mark.parametrize("does", ["time.sleep(1)", "raise KeyboardInterrupt"])
def test_the_real_modules_are_back_before_and_after_a_run(imported, does):
    def check():
        assert module.time is REAL["time"]
        assert (module.randint, module.Queue) == (random.randint, queue.Queue)

    above = "from random import randint\nfrom queue import Queue"
    module = imported(device_that(does, above=above))
    emulator = AsyncEmulator(2, module.Kind, seed=1, quiet=True)
    check()
    try:
        emulator.run()
    except KeyboardInterrupt:
        assert "raise" in does
    check()


# -- files that are loaded: a fresh namespace


@pytest.mark.parametrize(
    "head",
    [
        b"\xef\xbb\xbf",
        b"# -*- coding: latin-1 -*-\n",
        b"\r\n",
        b"from __future__ import annotations\nif __name__ == '__main__':\n    1 / 0\n",
    ],
)
def test_files_are_read_as_python_reads_them(tmp_path, head):
    encoding = "latin-1" if b"latin" in head else "utf-8"
    text = "name = 'Gr\xfc\xdfe'\r\n".encode(encoding)
    (tmp_path / "exercise1.py").write_bytes(head + text)
    assert Loader(tmp_path).load("exercise1").name == "Gr\xfc\xdfe"


# -- what an import of a loaded file finds

IMPORTS = {
    "import helper": "helper.value",
    "import helper as other": "other.value",
    "from helper import value": "value",
    "from helper import *": "value",
    "import exercises.helper": "exercises.helper.value",
    "from exercises import helper": "helper.value",
    "from exercises.helper import value": "value",
    "from . import helper": "helper.value",
    "from .helper import value": "value",
    "import importlib; helper = __import__('helper')": "helper.value",
    "from tools import now": "now",
    "import tools.clock": "tools.clock.now",
    **{f"import {name} as found": "found" for name in ("datetime", "random", "secrets", "uuid")},
    "module = __import__('time')": "module",
}


@pytest.mark.parametrize(("statement", "value"), IMPORTS.items(), ids=list(IMPORTS))
def test_helpers_beside_the_exercise_are_found_and_have_stand_ins(tmp_path, statement, value):
    (tmp_path / "tools").mkdir()
    (tmp_path / "tools" / "__init__.py").write_text("from .clock import now")
    (tmp_path / "tools" / "clock.py").write_text("import time\nnow = time")
    helper = "def late():\n    import random\n    return random\nvalue = late()"
    module = loaded(tmp_path, helper=helper, exercise1=f"{statement}\nfound = {value}")
    assert hasattr(module.found, "__virtual__")


IN_FOLDERS = {
    "from lib import helper": "helper",
    "import lib.helper": "lib.helper",
    "import lib.helper as helper": "helper",
    "import lib, lib.helper": "lib.helper",
    "import lib\nfrom lib.helper import time": "lib.helper",
    "from lib.deep import er": "er.helper",
    "import lib.deep.er": "lib.deep.er.helper",
    "from lib import deep\nimport lib.deep.er": "deep.er.helper",
    "from .lib import helper": "helper",
    "from . import lib\nfrom .lib.deep import er": "lib.deep.er.helper",
    "from exercises.lib import helper": "helper",
    "from package.bare import inner": "inner",
    "from package import *": "listed",
    "import package": "package.first",
    "import importlib.util": "importlib.import_module('lib.helper')",
    "from importlib import import_module, resources": "import_module('.er', 'lib.deep').helper",
    "import tests.helper": "tests.helper",
}


@pytest.fixture
def with_folders(tmp_path):
    plain = ["lib/helper", "tests/helper", "json/helper", "package/bare/inner"]
    sources = dict.fromkeys([*plain, "package/first", "package/listed"], "import time")
    sources["lib/deep/er"] = "from .. import helper"
    sources["package/__init__"] = "from . import first\n__all__ = ['listed']"
    for name, source in sources.items():
        file = tmp_path / f"{name}.py"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(source, encoding="utf-8")
    return lambda source: loaded(tmp_path, exercise1=source)


@pytest.mark.parametrize(("statement", "value"), IN_FOLDERS.items(), ids=list(IN_FOLDERS))
def test_a_helper_in_a_folder_is_found_as_python_finds_it(with_folders, statement, value):
    assert hasattr(with_folders(f"{statement}\nfound = {value}").found.time, "__virtual__")


def test_a_folder_without_init_does_not_hide_a_module_of_python(with_folders):
    assert with_folders("import json").json is sys.modules["json"]


def test_what_a_folder_does_not_have_is_an_import_error(with_folders):
    with pytest.raises(ImportError, match="cannot import name 'missing' from 'lib'"):
        with_folders("from lib import missing")


def test_a_helper_is_fresh_in_each_run_and_the_same_within_one(tmp_path):
    sources = {
        "helper": "import other\nvalues = []",
        "other": "import helper\ndef add(): helper.values.append('other')",
        "exercise1": "import helper, other\nfrom exercises.helper import values\nother.add()",
    }
    first = loaded(tmp_path, **sources)
    second = loaded(tmp_path, **sources)
    assert first.values is first.helper.values
    assert first.values == second.values == ["other"]


def test_a_file_of_ones_own_comes_before_the_template_and_the_library_before_itself(tmp_path):
    own = "from exercises.exercise4 import Bully\nfrom exercises.demo import PingPong"
    module = loaded(
        tmp_path,
        "string",
        exercise4="class Bully: mine = True",
        string=f"{own}\nimport string, sys, os.path\nvalue = string.digits",
    )
    assert (module.Bully.mine, module.PingPong.__name__) == (True, "PingPong")
    assert (module.value, module.sys, module.os.path) == ("0123456789", sys, os.path)


@since_3_15
def test_what_is_imported_lazily_may_be_missing_or_come_round_again(tmp_path):
    helper = "from exercises.exercise1 import one\ntwo = one + 1"
    lines = "lazy import missing", "lazy from helper import two", "one = 1", "def f(): return two"
    assert loaded(tmp_path, helper=helper, exercise1="\n".join(lines)).f() == 2


@since_3_15
def test_a_run_is_the_same_where_every_import_is_lazy(tmp_path):
    runs = []
    for number, options in enumerate([(), ("-X", "lazy_imports=all")]):
        file = tmp_path / f"{number}.jsonl"
        ended = process(*options, "exercise_runner.py", *PING, "--type", "async", "--record", file)
        assert ended.returncode == 0, ended.stderr
        runs.append(file.read_bytes())
    assert runs[0] == runs[1]


# -- what looks into sys.modules


# -- hashes


@pytest.mark.skipif(sys.version_info < (3, 15), reason="no frozendict before 3.15")
def test_the_hash_of_a_frozendict_is_as_reproducible_as_that_of_its_items(tmp_path):
    source = "hashes = {hash(frozendict(a='b')), hash(frozenset({('a', 'b')}))}"
    assert len(loaded(tmp_path, exercise1=source).hashes) == 1


def test_equal_values_have_equal_hashes_and_a_hash_of_ones_own_is_kept(tmp_path):
    source = """
equal = [(1, 1.0), (1, True), ("ab", "a" + "b"), ((1, "a"), (1.0, "a")), (None, None)]
equal += [(frozenset("ab"), frozenset("ba")), (2**61 - 1, 0)]
same = [hash(one) == hash(other) for one, other in equal]
class Key:
    def __hash__(self): return 7
own = hash(Key())
"""
    module = loaded(tmp_path, exercise1=source)
    assert (module.same, module.own) == ([True] * 7, 7)


@pytest.mark.sampled(every=6)
@both
@pytest.mark.parametrize("kind", ["Queue", "LifoQueue", "PriorityQueue", "SimpleQueue"])
def test_a_queue_keeps_what_was_put_into_it_while_the_file_was_read(emulator, taken, kind):
    body = "if self.index:", "    self.got = box.get(), box.get()", "else:", "    box.put(2)"
    for _ in range(2):
        module = taken(device_that(*body, above=f"box = queue.{kind}()\nbox.put(1)"))
        ran = run(emulator, module.Kind)
        assert (ran.problems, sorted(ran.devices[1].got)) == ([], [1, 2])


def test_while_a_file_is_loaded_random_is_real_and_stays_as_it_is(tmp_path):
    source = "import random\nvalue = random.random()\nrandom.choice = None\nrandom.seed(1)"
    assert loaded(tmp_path, exercise1=source).value != loaded(tmp_path, exercise1=source).value
    assert callable(random.choice)


@pytest.mark.parametrize(
    ("source", "error"), [("1 / 0", ZeroDivisionError), ("hash(([],))", TypeError)]
)
def test_what_a_file_raises_comes_out_until_it_is_mended(tmp_path, source, error):
    with pytest.raises(error):
        loaded(tmp_path, exercise1=source)
    assert loaded(tmp_path, exercise1="value = 'mended'").value == "mended"


def test_dataclasses_of_two_runs_share_their_code_but_not_their_defaults(tmp_path):
    source = "from dataclasses import dataclass\n@dataclass\nclass Entry:\n    term: int = {}\n"
    for term in (1, 2):
        (tmp_path / f"raft{term}.py").write_text(source.format(term), encoding="utf-8")
    first, second = (Loader(tmp_path).load(f"raft{term}").Entry for term in (1, 2))
    assert (first().term, second().term) == (1, 2)
    assert first.__init__.__code__ is second.__init__.__code__
    assert not hasattr(sys.modules["dataclasses"], "exec")
