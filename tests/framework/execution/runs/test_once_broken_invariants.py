"""Release 1.4 broke three invariants. A new run keeps them, and an old recording still replays."""

import pytest

from emulators.api.scripts import RunConfig
from emulators.engine.scenarios.network import Crash, Network, Partition
from emulators.execution.runs.prepared_run import prepared
from emulators.support.base.old_rules import NO_OLD_RULES, OldRules
from tests.framework.command_line import command
from tests.framework.recordings import as_old_recording, record

PROGRAMS = """
import threading
import time

from emulators.Device import Device
from emulators.MessageStub import MessageStub

class OverdueTimer(Device):
    def run(self):
        time.sleep(2)
        self.medium.set_timer(-1, lambda: self.medium.log("ring"))
        time.sleep(1)

class LateReader(Device):
    def run(self):
        for _ in range(30):
            self.medium.send(MessageStub(self.index, 0))
        time.sleep(1)
        self.medium.receive_all()

class ThreadInFinally(Device):
    def run(self):
        try:
            time.sleep(3)
        finally:
            if self.medium.now < 1:
                threading.Thread(target=self.send_later).start()

    def send_later(self):
        time.sleep(2)
        self.medium.send(MessageStub(self.index, 1))

class KeptSend(Device):
    def run(self):
        send = self.medium.send
        try:
            time.sleep(2)
        finally:
            if self.medium.now < 1:
                send(MessageStub(self.index, 1))
"""
NETWORKS = {
    "OverdueTimer": Network(),
    "LateReader": Network(partitions=(Partition(link=(1, 2), start="0.02s"),)),
    "ThreadInFinally": Network(crashes=(Crash(0, at="0.5s", recovery="1s"),)),
    "KeptSend": Network(crashes=(Crash(0, at="0.5s"),)),
}
RELEASE_1_4 = OldRules.of_recording("1.4", {})
new_and_old = pytest.mark.parametrize("rules", [NO_OLD_RULES, RELEASE_1_4], ids=["new", "old"])


def make_config(folder, algorithm, rules):
    file = folder / "programs.py"
    file.write_text(PROGRAMS)
    network = NETWORKS[algorithm]
    return RunConfig(-1, algorithm, "async", 3, 1, file, network=network, old_rules=rules)


def trace_of(folder, algorithm, rules):
    with prepared(make_config(folder, algorithm, rules), quiet=True, trace=True) as run:
        run.go()
    assert run.emulator.failures == []
    return run.trace


@new_and_old
def test_an_overdue_timer_sets_the_clock_back_only_under_old_rules(tmp_path, rules):
    rings = trace_of(tmp_path, "OverdueTimer", rules).of("log")
    assert {event.seconds for event in rings} == {2 if rules is NO_OLD_RULES else 1}


@new_and_old
def test_a_partition_disorders_an_inbox_only_under_old_rules(tmp_path, rules):
    receipts = trace_of(tmp_path, "LateReader", rules).of("receive")
    arrivals = [event.envelope.arrives for event in receipts]
    assert len(arrivals) == 90
    assert (arrivals == sorted(arrivals)) == (rules is NO_OLD_RULES)


@new_and_old
@pytest.mark.parametrize("algorithm", ["ThreadInFinally", "KeptSend"])
def test_a_crashed_device_sends_only_under_old_rules(tmp_path, algorithm, rules):
    sends = list(trace_of(tmp_path, algorithm, rules).of("send"))
    assert len(sends) == (0 if rules is NO_OLD_RULES else 1)


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", NETWORKS)
def test_an_old_recording_that_breaks_an_invariant_replays(tmp_path, algorithm):
    config = make_config(tmp_path, algorithm, RELEASE_1_4)
    path = tmp_path / "run.jsonl"
    path.write_bytes(as_old_recording(record(config, path)))
    status, _, err = command("--replay", path, "--file", config.exercises)
    assert (status, err) == (0, "")
