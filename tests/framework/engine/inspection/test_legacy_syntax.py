"""Which generation a student file belongs to, and the values it gets."""

import copy
import pickle

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from tests.framework.device_runs import both, loaded, run

IMPORTS = """
from emulators.Device import Device, WorkerDevice
from emulators.MessageStub import MessageStub
"""


def made(folder, source, devices=3):
    """Return the last device of a file, of a class that calls nothing itself."""
    text = f"{IMPORTS}{source}\nclass Other(WorkerDevice): pass\n"
    return AsyncEmulator(devices, loaded(folder, exercise1=text).Other, quiet=True).devices[-1]


# -- one look at the source

IN_RUN = "class Kind(Device):\n    def run(self):\n        {}\n"
OTHERS_CALL = """
class Network:
    def index(self): return self._index
class Kind(Device):
    def run(self): return self.index()
"""
OWN_METHODS = """
class Table:
    def ids(self): return self._ids
class Base:
    def index(self): return 1
class Kind(Base, Device):
    def run(self): return self.index(), self.table.ids()
"""


@pytest.mark.parametrize(
    "source",
    [
        *map(
            IN_RUN.format,
            (
                "self.index()",
                "self.number_of_devices()",
                "self.medium().send(message)",
                "for i in self._medium.ids(): pass",
                "self.has_work()",
                "other.medium().receive()",
                "self.index(  # which one?\n        )",
            ),
        ),
        OTHERS_CALL,
        "class A: pass\nclass B(A): pass\nclass A(B):\n    def run(self): self.index()\n",
    ],
)
def test_a_call_of_what_is_a_property_now_gives_a_file_with_calls_away(source, tmp_path):
    assert callable(made(tmp_path, source).number_of_devices)


@pytest.mark.parametrize(
    "source",
    [
        *map(
            IN_RUN.format,
            (
                "self.index",
                "self.medium.send(message)",
                "for i in self.medium.ids: pass",
                "self.handle(self.index)",
                "text = 'self.index()'  # self.medium()",
                "self.index(1)",
                "message.index()",
            ),
        ),
        OWN_METHODS,
        "",
    ],
)
def test_other_lines_and_methods_of_the_file_itself_do_not(source, tmp_path):
    assert not callable(made(tmp_path, source).number_of_devices)


# -- runs of both generations


CALLS = """
class Note(MessageStub):
    def __init__(self, sender, destination, thing):
        super().__init__(sender, destination)
        self.thing = thing

class Kind(WorkerDevice):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.known = len(medium.ids()) + max(medium.ids()) + len(medium().ids)

    def run(self):
        self.called = [self.index(), self.number_of_devices(), self.medium().ids()]
        self.slips = [f"{self.index}", "%s" % self.index, self.number_of_devices / 2]
        self.same = [i for i in self.medium().ids() if i == self.index]
        self.table = {self.index: "me"}
        self.work = [type(self.has_work()), self.has_work in (True, False)]
        right = (self.index + 1) % self.number_of_devices
        things = [self.index, self.has_work, self.medium().ids, {self.index: [self.index]}]
        self.medium().send(Note(self.index, right, things))
        self.got = None
        while self.got is None:
            self.medium().wait_for_next_round()
            self.got = self.medium().receive()
"""


@both
def test_files_with_calls_call_and_slip_and_what_they_get_is_plain(emulator, tmp_path):
    kind = loaded(tmp_path, exercise1=IMPORTS + CALLS).Kind
    made = run(emulator, kind, 4).devices[1]
    assert made.known == 4 + 3 + 4
    assert made.called == [1, 4, [0, 1, 2, 3]]
    assert [type(value) for value in made.called] == [int, int, list]
    assert made.slips == ["1", "1", 2.0]
    assert (made.same, made.table.get(1), made.work) == ([1], "me", [bool, True])
    index, flag, ids, table = made.got.thing
    assert type(made.got.source) is type(made.got.destination) is int
    assert [type(value) for value in (index, flag, ids)] == [int, bool, list]
    assert table == {0: [0]}
    assert [type(part) for part in (*table, *table[0])] == [int, int]


# -- the values


@pytest.fixture
def device(tmp_path):
    """A device, of which everything can be called."""
    return made(tmp_path, IN_RUN.format("self.index()"), 4)


def test_a_callable_value_is_a_value_in_every_way(device):
    value = device.index
    flag = type(device.has_work)
    assert type(value) is not int
    assert (value(), value + 1, value / 2, "abcd"[value]) == (3, 4, 1.5, "d")
    assert (str(value), repr(value), f"{value:02}", hash(value)) == ("3", "3", "03", hash(3))
    assert flag(True)() is True
    assert flag(False)() is False
    assert not flag(False)
    assert (str(flag(True)), repr(flag(False))) == ("True", "False")


@pytest.mark.parametrize(
    "copied",
    [lambda v: v(), copy.copy, copy.deepcopy, lambda v: pickle.loads(pickle.dumps(v))],
    ids=["called", "copied", "copied deeply", "pickled"],
)
def test_a_copy_is_plain(copied, device):
    assert type(copied(device.index)) is int
