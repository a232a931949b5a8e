"""In every lecture, a message and a device have the same name in the log and in a report."""

import re

import pytest

from emulators.engine.events.message_selectors import selects_message
from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.events.value_text import format_message
from emulators.execution.runs.program import load
from emulators.execution.runs.run import EXERCISES, RunConfig, prepared
from emulators.support.base.device_names import device_name
from tests.exercise_runs import SOLUTIONS

RUNS = [
    (0, "PingPong", 3),
    (1, "Gossip", 3),
    (2, "TerminatingRip", 4),
    (3, "VectorClocks", 3),
    (3, "Cristian", 3),
    (4, "Centralised", 3),
    (4, "HeartbeatTokenRing", 3),
    (4, "RicartAgrawala", 3),
    (4, "SuzukiKasami", 3),
    (4, "ChangRoberts", 3),
    (5, "ReliableIPMulticast", 3),
    (5, "ISISMulticast", 3),
    (6, "King", 5),
    (6, "PAXOS", 5),
    (7, "Bully", 3),
    (8, "GfsNetwork", 7),
    (8, "GfsFailoverNetwork", 8),
    pytest.param(9, "BackupMapReduceNetwork", 6, marks=pytest.mark.slow),
    (10, "BlockchainNetwork", 4),
    (11, "ChordNetwork", 5),
    (12, "AodvNode", 4),
    (13, "Bank", 5),
    (14, "SafeBoundedBuffer", 2),
    (15, "ReplicationNetwork", 7),
    (16, "Sanders", 4),
    (17, "PrimaryBackup", 6),
    (18, "CompactStore", 5),
    (19, "CooperativeCommit", 3),
    (20, "SharedSet", 2),
    (20, "Dynamo", 7),
    (21, "MovingTransactions", 6),
]
RUNS_WITH_ROLES = [
    (3, "Cristian", 3),
    (8, "GfsNetwork", 7),
    pytest.param(9, "MapReduceNetwork", 6, marks=pytest.mark.slow),
    (11, "ChordNetwork", 5),
    (17, "PrimaryBackup", 6),
    (20, "Dynamo", 7),
    (21, "MovingTransactions", 6),
]
PROVIDED = {"PingPong", "ChangRoberts", "ReliableIPMulticast"}


def run_and_log(capsys, lecture, algorithm, devices):
    """Return each send of a run with its line of the log, and the names of the devices."""
    folder = EXERCISES if algorithm in PROVIDED else SOLUTIONS
    config = RunConfig(lecture, algorithm, "sync", devices, 1, folder, max_rounds=200)
    with prepared(config, quiet=False, trace=True, console=ConsolePrinter()) as run:
        names = run.go().device_names
    lines = re.findall("^\tSend (.*)", capsys.readouterr().out, re.MULTILINE)
    assert lines
    return list(zip(run.trace.of("send"), lines, strict=True)), names


@pytest.mark.parametrize(("lecture", "algorithm", "devices"), RUNS)
def test_log_and_steps_use_the_same_names(capsys, lecture, algorithm, devices):
    sends, names = run_and_log(capsys, lecture, algorithm, devices)
    for send, line in sends:
        name = re.match(r"\w+", format_message(send.envelope))[0]
        assert name.removesuffix("Message").lower() in line.lower()

    last_send, last_line = sends[-1]  # A device's name can change during a run.
    for device in (last_send.device, last_send.envelope.destination):
        name = device_name(device, names)
        assert name.endswith(f" {device}") or name in last_line


def test_log_adds_the_word_of_a_label(capsys):
    sends, _ = run_and_log(capsys, 13, "Bank", 5)
    assert "SnapshotToken 0 -> 1: snapshot 1 (Marker)" in [line for _, line in sends]


@pytest.mark.parametrize(("lecture", "algorithm"), [(0, "PingPong"), (16, "Sanders")])
def test_log_adds_nothing_if_a_text_has_the_word_or_there_is_no_label(capsys, lecture, algorithm):
    sends, _ = run_and_log(capsys, lecture, algorithm, 4)
    assert all(line == str(send.message) for send, line in sends)


@pytest.mark.parametrize(("lecture", "algorithm", "devices"), RUNS_WITH_ROLES)
def test_results_begin_with_the_names_of_devices(capsys, lecture, algorithm, devices):
    config = RunConfig(lecture, algorithm, "sync", devices, 1, SOLUTIONS)
    with prepared(config, quiet=True) as run:
        result = run.go()
        capsys.readouterr()
        for device in run.emulator.devices:
            device.print_result()
            text = capsys.readouterr().out.lower()
            assert not text or text.startswith(device_name(device.index, result.device_names))


@pytest.mark.parametrize(
    ("selector", "label", "is_selected"),
    [
        ('"Append ok"', "RecordAppendRsp ok", True),
        ('"Append ok"', "RecordAppendReq 5.1", False),
        ('"Append"', "Stored 5.1 ok", True),
        ('"Append"', "Stored(data=5)", False),  # a student's own class, which has no label
        ('"Read"', "ReadRsp of 9 bytes", False),
    ],
)
def test_former_label_selects_what_it_did(selector, label, is_selected):
    load(RunConfig(8, "GfsNetwork", devices=7))
    assert selects_message(selector, "", label) == is_selected


def test_former_label_means_nothing_in_another_lecture():
    load(RunConfig(8, "GfsNetwork", devices=7))
    load(RunConfig(1, "Gossip"))
    assert not selects_message('"Append"', "StoredMessage", "Stored 5.1 ok")
