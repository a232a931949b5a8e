"""Text gets the names of devices, except where it quotes the program."""

import pytest

from emulators.support.base.device_names import (
    explain_indices,
    list_devices,
    make_unique,
    name_with_index,
    report_with_names,
    with_names,
)

NAMES = {0: "server 0", 1: "server 1", 2: "server 2", 3: "client 3", 4: "master", 5: "node 12"}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Device 0 waits for device 4", "Server 0 waits for master"),
        ("devices 2, 0 and 1 each wait", "servers 2, 0 and 1 each wait"),
        ("Devices 0, 1 and 3 wait", "Server 0, server 1 and client 3 wait"),
        ("devices 0, 1, 3 and 4 wait", "servers 0 and 1, client 3 and master wait"),
        ("device 0's log differs from device 1's", "server 0's log differs from server 1's"),
        ("device 3 prints 'device 0' and `device 1`", "client 3 prints 'device 0' and `device 1`"),
        ("device 9 and devices 8 and 9", "device 9 and devices 8 and 9"),
        ("devices 0, 1 and 2 more", "devices 0, 1 and 2 more"),
        ("Device 0 failed at 1 s: Odd: device 1", "Server 0 failed at 1 s: Odd: device 1"),
        ("Failed at device 5: there is no device 2", "Failed at node 12: there is no device 2"),
        ("  now:      device 4 crashes", "  now:      master crashes"),
        ("device 4 prints 'a    b'", "master prints 'a    b'"),
        ("device 4   a\ndevice 0   b", "master     a\nserver 0   b"),
    ],
)
def test_prose_gets_names_but_quotations_and_errors_stay(text, expected):
    assert with_names(text, NAMES) == expected
    assert with_names(expected, NAMES) == expected


def test_the_report_of_a_failure_keeps_its_code():
    lines = ["Stopped: device 0 waits", "  devices 0 and 1 wait", "      wait()  # for device 3"]
    assert report_with_names("\n".join(lines), NAMES).splitlines() == [
        "Stopped: server 0 waits",
        "  servers 0 and 1 wait",
        "      wait()  # for device 3",
    ]


def test_a_plural_is_spelled_correctly_and_a_long_list_is_cut():
    assert list_devices([0, 1], {0: "proxy 0", 1: "proxy 1"}) == "proxies 0 and 1"
    assert list_devices(range(12), {}) == "devices 0, 1, 2, 3, 4, 5, 6, 7, 8, 9 and 2 more"


def test_devices_that_share_a_name_are_told_apart():
    names = make_unique({0: "node 7", 1: "new node", 2: "new node", 3: ""})
    assert names == {0: "node 7", 1: "new node #1", 2: "new node #2"}


def test_an_index_is_added_only_to_a_name_that_hides_it():
    assert name_with_index(0, NAMES) == "server 0"
    assert name_with_index(5, NAMES) == "node 12 (device 5)"
    assert explain_indices([0, 3], NAMES) == ""
    assert explain_indices([5, 0], NAMES) == "In code and commands, node 12 is device 5."
