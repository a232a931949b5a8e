"""In every lecture, a message and a device have the same name in the log and in a report."""

import re

import pytest

from emulators.base.device_names import device_name
from emulators.events.message_names import short_name
from emulators.events.message_selectors import selects_message
from emulators.events.text_output import ConsolePrinter
from emulators.events.value_text import format_message
from emulators.runs.run import EXERCISES, RunConfig, prepared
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
]
PROVIDED = {"PingPong", "ChangRoberts", "ReliableIPMulticast"}
NAMED_BY_TEMPLATE = {
    "PingMessage",
    "MutexMessage",
    "StampedMessage",
    "AodvRreqMessage",
    "AodvRrepMessage",
}
"""The `__str__` in the student's own file has a word for these, such as "pong" or "REQUEST"."""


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
        class_name = send.envelope.cls.__name__
        name = re.match(r"\w+", format_message(send.envelope))[0]
        assert name.lower() in line.lower()
        assert short_name(name) == short_name(class_name) or class_name in NAMED_BY_TEMPLATE

    last_send, last_line = sends[-1]  # A device's name can change during a run.
    for device in (last_send.device, last_send.envelope.destination):
        name = device_name(device, names)
        assert name.endswith(f" {device}") or name in last_line


def test_log_adds_the_class_to_a_text_that_does_not_name_it(capsys):
    sends, _ = run_and_log(capsys, 18, "Election", 3)
    pattern = r"Heartbeat \d -> \d: term \d \(AppendEntries\)"
    assert any(re.fullmatch(pattern, line) for _, line in sends)


def test_rule_with_a_former_label_still_matches():
    assert selects_message('"Heartbeat"', "AppendEntries", "AppendEntries (heartbeat), term 1")
    assert not selects_message('"Heartbeat"', "AppendEntries", "AppendEntries A at 1, term 1")
