"""A run, a replay or a sweep that has gone wrong has status 1, in every interface."""

import csv
import io
import json

import pytest

from emulators.api import scripts
from emulators.commands.example_commands import suggest_run_options
from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.framework.command_line import PING, command, in_one_process

PROGRAMS = """
from emulators.api.students import Device, MessageStub, todo

class GossipMessage(MessageStub):
    def __init__(self, sender, destination, secrets):
        super().__init__(sender, destination)
        self.secrets = secrets

class Gossip(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._secrets = {index}

    def pass_on(self):
        right = (self.index + 1) % self.number_of_devices
        self.medium.send(GossipMessage(self.index, right, self._secrets))
        self._secrets |= self.medium.wait_for_message().secrets

class OneHop(Gossip):
    def run(self):
        self.pass_on()

class Endless(Gossip):
    def run(self):
        while True:
            self.pass_on()

class MadeUp(Gossip):
    def run(self):
        self._secrets = set(range(self.number_of_devices))

class Half(Gossip):
    def run(self):
        todo("send the secrets")
        self.medium.wait_for_message()
"""


@pytest.fixture
def gossip(tmp_path):
    """The options of a run, up to the name of the algorithm."""
    (tmp_path / "exercise1.py").write_text(PROGRAMS, "utf-8")
    return ("--exercises", tmp_path, "--lecture", 1, "--max-rounds", 20, "--algorithm")


@pytest.mark.parametrize("algorithm", ["OneHop", "Endless"])
def test_wrong_run_fails_in_its_replay_and_in_watch(gossip, tmp_path, algorithm, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO())
    recording = tmp_path / "run.jsonl"
    assert command(*gossip, algorithm, "--record", recording).status == 1
    assert command("--replay", recording, *gossip[:2]).status == 1
    assert command("watch", recording, *gossip[:2], "--no-gui").status == 1


@pytest.mark.parametrize(("check", "status"), [("no_secret_invented", 1), ("none", 0)])
def test_endless_run_fails_unless_nothing_is_checked(gossip, tmp_path, check, status):
    result = scripts.run("Endless", lecture=1, exercises=tmp_path, max_rounds=20, checks=[check])
    assert (result.status, result.failed) == (status, bool(status))
    assert in_one_process("sweep", *gossip, "Endless", "--check", check).status == status


def test_waiting_for_a_todo_is_no_failure_in_json(gossip):
    status, out, _ = command(*gossip, "Half", "--json")
    data = json.loads(out)
    assert (status, data["ended"], data["failures"]) == (0, "not implemented yet", [])


def test_named_violation_of_a_template_is_in_its_verdict():
    result = scripts.run("Gossip", lecture=1, seed=1, checks=["all_secrets_known"])
    assert (result.status, result.failed) == (1, True)
    assert result.summary.endswith("violated: all_secrets_known")


def test_replay_of_an_interrupted_run_is_cut_short(tmp_path):
    class Interrupter:
        def on_receive(self, event):
            raise KeyboardInterrupt

    recording = tmp_path / "run.jsonl"
    with pytest.raises(KeyboardInterrupt):
        scripts.run("PingPong", lecture=0, seed=1, record=recording, observers=[Interrupter()])
    status, out, _ = command("--replay", recording, "--json")
    data = json.loads(out)
    assert (status, data["ended"], data["verdict"]["tone"]) == (0, "cut short", "open")
    assert data["verdict"]["text"].startswith("Stopped where the recording ends")


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize("lecture", sorted(BUILTIN_COURSE))
def test_untouched_template_has_status_0(lecture, network):
    options = suggest_run_options(BUILTIN_COURSE[lecture].file).split()
    assert command(*options, "--type", network, "--seed", 1, "--quiet").status == 0


@pytest.mark.parametrize("measures", ["messages", "messages,no_secret_invented"])
def test_sweep_counts_the_runs_that_violate_a_promise(gossip, tmp_path, measures):
    table = tmp_path / "cost.csv"
    options = ("--devices", 4, "--seeds", 2, "--measures", measures, "--csv", table)
    status, out, _ = in_one_process("sweep", *gossip, "OneHop", *options)
    assert status == 1
    assert "all_secrets_known is violated in 2 of 2 runs" in out
    row = next(csv.DictReader(table.read_text("utf-8").splitlines()))
    assert (row["failed"], row["messages"]) == ("2", "")


def test_sweep_keeps_the_runs_that_violate_a_measured_promise(gossip):
    options = ("--devices", 4, "--seeds", 2, "--measures", "messages,all_secrets_known", "--json")
    status, out, _ = in_one_process("sweep", *gossip, "OneHop", *options)
    (row,) = json.loads(out)["rows"]
    assert (status, row["messages"]["mean"], row["properties"][0]["violated"]) == (1, 4, 2)


def test_sweep_names_a_promise_that_it_cannot_decide(gossip):
    sweep = ("sweep", *gossip, "MadeUp", "--seeds", 2)
    assert "all_secrets_known: cannot tell in 2 of 2 runs: device 0" in in_one_process(*sweep).out
    (row,) = json.loads(in_one_process(*sweep, "--json").out)["rows"]
    assert row["undecided"] == {"all_secrets_known": 2}


def test_sweep_of_a_template_has_status_0():
    assert in_one_process("sweep", "--lecture", 1, "--algorithm", "Gossip").status == 0
    assert in_one_process("sweep", *PING).status == 0
