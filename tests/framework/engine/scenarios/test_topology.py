import pytest
from hypothesis import given
from hypothesis import strategies as st

from emulators.Device import Device
from emulators.engine.scenarios.network import Network
from emulators.support.base.errors import UsageError
from emulators.SyncEmulator import SyncEmulator


def connected(network, devices, seed=1):
    """Return a network of devices that do nothing."""
    return SyncEmulator(devices, Device, seed=seed, quiet=True, network=network)


def neighbors(shape, devices, seed=1):
    """Return the neighbors of each device."""
    made = connected(Network.parse({"topology": shape}), devices, seed)
    return {index: made.neighbors(index) for index in range(devices)}


def edges(near):
    return [(node, other) for node in near for other in near[node] if node < other]


@pytest.mark.parametrize(
    ("shape", "channels"),
    [
        ("line", [(0, 1), (1, 2), (2, 3), (3, 4)]),
        ("ring", [(0, 1), (0, 4), (1, 2), (2, 3), (3, 4)]),
        ("star", [(0, 1), (0, 2), (0, 3), (0, 4)]),
        ("tree", [(0, 1), (0, 2), (1, 3), (1, 4)]),
        ("tree:3", [(0, 1), (0, 2), (0, 3), (1, 4)]),
        ("grid", [(0, 1), (0, 3), (1, 2), (1, 4), (3, 4)]),
        ("complete", [(node, other) for node in range(5) for other in range(node + 1, 5)]),
    ],
)
def test_a_shape_has_its_channels(shape, channels):
    assert edges(neighbors(shape, 5)) == channels
    assert edges(neighbors(shape, 2)) == [(0, 1)]
    assert neighbors("grid", 9)[4] == [1, 3, 5, 7]  # that in the middle


@pytest.mark.slow
@given(
    st.sampled_from(["line", "ring", "star", "tree", "tree:4", "grid", "random:0", "random:0.3"]),
    st.integers(2, 40),
    st.integers(0, 99),
)
def test_all_devices_are_connected_and_neighbors_are_sorted_and_mutual(shape, devices, seed):
    near = neighbors(shape, devices, seed)
    reached = {0}
    todo = [0]
    while todo:
        new = set(near[todo.pop()]) - reached
        reached |= new
        todo += new
    assert reached == set(range(devices))
    for node, others in near.items():
        assert others == sorted(set(others))
        assert all(node in near[other] for other in others)


@pytest.mark.parametrize(
    ("text", "complaint"),
    [
        ("0 1\n0\n", "net.txt, line 2: '0' is not a channel"),
        ("0 1 2\n", "net.txt, line 1"),
        ("a b\n", "net.txt, line 1: 'a b' is not a channel"),
        ("1 1\n", "net.txt, line 1: [1, 1]: a device has no channel to itself"),
        ("", "needs the key edges"),
        ("0 7\n", "the topology names device 7; the devices are 0 to 2"),
        ("# three in a row\n0 1\n\n1 2  # the last\n", None),
    ],
)
def test_a_file_has_a_channel_in_each_line_or_says_where_not(tmp_path, text, complaint):
    (tmp_path / "net.txt").write_text(text)
    (tmp_path / "net.toml").write_text('topology = { file = "net.txt" }')
    if complaint is None:
        made = connected(Network.load(tmp_path / "net.toml"), 3)
        assert [made.neighbors(index) for index in range(3)] == [[1], [0, 2], [1]]
        return
    with pytest.raises(UsageError) as error:
        connected(Network.load(tmp_path / "net.toml"), 3)
    assert complaint in str(error.value)


@pytest.mark.parametrize("shape", ["line", "star", "tree", "tree:3", "grid", "geometric:1"])
@pytest.mark.parametrize("devices", [2, 3, 7, 16])
def test_each_device_has_a_place_of_its_own_in_a_picture(shape, devices):
    places = connected(Network.parse({"topology": shape}), devices).graph.layout
    assert len({(round(x, 9), round(y, 9)) for x, y in places}) == devices
    assert all(0 <= x <= 1 and 0 <= y <= 1 for x, y in places)
    ring = connected(Network.parse({"topology": "ring"}), devices)
    assert ring.graph.layout == ()  # they stand in a circle
