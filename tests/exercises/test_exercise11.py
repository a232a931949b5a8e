"""Lecture 11: the given circle and its finger tables."""

import random

import pytest

from emulators.execution.course.templates.harness import changed_harness_parts
from emulators.execution.runs.load_errors import Misfit
from exercises import exercise11 as template
from tests.exercise_runs import EXERCISES, run

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def empty_ring():
    """Leave the template's variables as its file sets them; other tests import it, too."""
    yield
    template.all_nodes.clear()
    template.all_routing_data.clear()


def owner(ring, address):
    """The pair (index, chord id) that owns an address: no other is nearer, going upwards."""
    circle = 2**template.address_size
    return min(ring, key=lambda node: (node[1] - address) % circle)


def ring_of(result):
    """The members of the ring at the end, as pairs (index, chord id), in ring order."""
    known = [device.routing_data for device in result.devices[1:] if device.routing_data]
    return sorted([(data.index, data.chord_id) for data in known], key=lambda node: node[1])


def assert_right_ring(ring, all_data):
    for data in all_data:
        here = ring.index((data.index, data.chord_id))
        assert data.prev == ring[here - 1]
        starts = [data.chord_id + 2**i for i in range(template.address_size)]
        assert data.finger_table == [owner(ring, start) for start in starts]


# -- the template: the circle, the finger tables, the client


@pytest.mark.parametrize(
    ("candidate", "low", "high", "expected"),
    [
        (5, 3, 8, True),
        (3, 3, 8, False),
        (8, 3, 8, False),
        (9, 3, 8, False),
        (63, 60, 4, True),
        (0, 60, 4, True),
        (60, 60, 4, False),
        (4, 60, 4, False),
        (30, 60, 4, False),
        (6, 5, 5, True),
        (5, 5, 5, False),
    ],
)
def test_in_between_leaves_out_both_ends_and_may_pass_zero(candidate, low, high, expected):
    assert template.in_between(candidate, low, high) is expected


@pytest.mark.parametrize("devices", [4, 5, 10, 50])
def test_the_finger_tables_point_to_the_owner_of_each_address(devices):
    random.seed(devices)
    for _ in range(3):
        template.ChordNetwork.init_routing_tables(devices)
        all_data = template.all_routing_data
        ring = [(data.index, data.chord_id) for data in all_data]
        assert [index for index, _ in ring] == list(range(2, devices))
        assert [node for _, node in ring] == sorted(set(template.all_nodes))
        assert_right_ring(ring, all_data)


def test_a_new_chord_id_is_one_that_no_node_has():
    random.seed(1)
    template.ChordNetwork.init_routing_tables(50)
    taken = set(template.all_nodes)
    fresh = {template.new_chord_id() for _ in range(64 - len(taken))}
    assert taken | fresh == set(range(64))
    assert not taken & fresh


@pytest.mark.parametrize("devices", [3, 66])
def test_too_few_or_too_many_devices_are_refused_in_one_line(devices):
    with pytest.raises(ValueError, match=f"needs 4 to 65 devices .*, not {devices}$"):
        template.check_size(devices)


def test_two_runs_do_not_share_their_rings():
    first, second = (run(11, "ChordNetwork", "sync", devices=10, seed=seed) for seed in (1, 2))
    assert len(first.module.all_nodes) == len(second.module.all_nodes) == 8
    assert ring_of(first) != ring_of(second)


def with_addition(folder, addition):
    """Write the template with some code below it, and return the file."""
    file = folder / "exercise11.py"
    file.write_text(f"{(EXERCISES / file.name).read_text('utf-8')}\n{addition}\n", "utf-8")
    return file


def test_a_second_definition_of_the_node_is_the_one_that_runs(tmp_path):
    with_addition(tmp_path, "class ChordNode(ChordNode):\n    is_second = True")
    result = run(11, "ChordNetwork", "sync", devices=4, exercises=tmp_path, max_rounds=1)
    assert all(node.is_second for node in result.devices[1:])


@pytest.mark.parametrize(
    ("addition", "part"),
    [
        ("class Lazy(ChordClient):\n    def get_data(self): return True", "Lazy.get_data"),
        ("class ChordClient(ChordClient):\n    def run(self): return 0", "ChordClient.run"),
        ("BaseChordClient.get_data = lambda self: True", "BaseChordClient.get_data"),
        ("number_of_puts = 0", "number_of_puts"),
    ],
)
def test_a_change_to_the_client_is_noticed(addition, part, tmp_path):
    assert part in changed_harness_parts(11, with_addition(tmp_path, addition))


def test_a_file_that_extends_the_template_can_have_a_larger_circle():
    result = run(11, "ChordNetwork", devices=100, solution=True, settings={"address_size": 12})
    assert (result.ended, result.failures) == ("done", [])


def test_a_file_that_extends_the_template_is_told_that_its_circle_is_too_small():
    with pytest.raises(Misfit, match="at most 5 devices"):
        run(11, "ChordNetwork", devices=10, solution=True, settings={"address_size": 2})
