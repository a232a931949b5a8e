"""Which classes of a file can be run is found by reading it; none of it is executed."""

import pytest

from emulators.engine.inspection.device_classes import find_algorithms

HEAD = "from emulators.Device import Device, WorkerDevice\n"


def found_in(tmp_path, source, head=HEAD):
    """Return what is found in a file, which begins with a mark of the byte order."""
    (tmp_path / "exercise.py").write_text(head + source, encoding="utf-8-sig")
    return find_algorithms(tmp_path / "exercise.py")


TRICKY = {
    "class A(Device): pass": ["A"],
    "class A(Device):\n    pass\nclass B(A):\n    pass": ["A", "B"],
    "class A(\n    Device,\n):\n    pass": ["A"],
    "class A(Device):  # a (comment\n    pass\nclass B(Device): pass": ["A", "B"],
    "class A(Mixin, Device): pass": ["A"],
    "class A(Device, metaclass=Meta): pass": ["A"],
    "@decorated(\n    1\n)\nclass A(Device): pass": ["A"],
    'TEXT = """\nclass A(Device):\n    pass\n"""': [],
    'TEXT = """\nfrom here on it is text (really\n"""\nclass A(Device): pass': ["A"],
    'TEXT = """\nfrom exercises.exercise1 import Gossip\n"""': [],
    "class A:\n    class B(Device): pass": [],
    "class A(Message): pass": [],
    "class A(emulators.Device.Device): pass": ["A"],
    "class A:\n    def __new__(cls, index, number_of_devices, medium): pass": ["A"],
    "class A:\n    def __new__(cls): pass": [],
    "def a(index, number_of_devices, medium): pass": [],
    "from exercises.exercise1 import Gossip": ["Gossip"],
    "from exercises.exercise1 import Gossip as Old\nclass New(Old): pass": ["New", "Old"],
    "import exercises.exercise1 as one\nclass New(one.Gossip): pass": ["New"],
    "from exercises import exercise1 as one\nclass New(one.Gossip): pass": ["New"],
    "import exercises.exercise1\nclass New(exercises.exercise1.Gossip): pass": ["New"],
    "from exercises import exercise15 as game\nclass New(game.ReplicationNetwork): pass": ["New"],
    "from exercises import exercise1 as one\nclass New(one.GossipMessage): pass": [],
    "from exercises.exercise1 import GossipMessage": [],
    "from lectures.lecture13_bank.nodes import Node\nclass New(Node): pass": ["New"],
    "from lectures.lecture13_bank import nodes\nclass New(nodes.Node): pass": ["New"],
    "from lectures.lecture13_bank.nodes import Record\nclass New(Record): pass": [],
    "class A(Device): pass\r\n\r\nclass B(A): pass\r\n": ["A", "B"],
    "": [],
    "raise SystemExit  # which is not executed\nclass A(Device): pass": ["A"],
}


@pytest.mark.parametrize("source", TRICKY, ids=[f"{n}" for n in range(len(TRICKY))])
def test_classes_are_found_however_they_are_written(source, tmp_path):
    assert found_in(tmp_path, source) == TRICKY[source]


def test_a_class_of_a_file_beside_may_be_extended(tmp_path):
    (tmp_path / "helper.py").write_text(f"{HEAD}import exercise\nclass Base(Device): pass\n")
    assert found_in(tmp_path, "import helper\nclass A(helper.Base): pass\n", "") == ["A"]
    assert found_in(tmp_path, "from helper import Base\nclass A(Base): pass\n", "") == ["A", "Base"]


# -- did you mean
