"""A network from the command line: options, scenarios, recordings, stepping."""

from __future__ import annotations

import io
import json
import sys
from typing import Any

import pytest

from emulators.engine.scenarios.network import Network, scenario_files
from emulators.execution.runs.run import RunConfig, in_steps, prepared
from tests.exercise_runs import SOLUTIONS
from tests.framework.command_line import command, refusal

PING = ("--lecture", "0", "--algorithm", "PingPong", "--devices", "4", "--seed", "1")
GOSSIP = ("--lecture", "1", "--algorithm", "Gossip", "--devices", "4", "--seed", "3")


def statistics(*options):
    answer = command(*PING, *options, "--json")
    assert answer.status in (0, 1), answer.err
    found: dict[str, Any] = json.loads(answer.out)["statistics"]
    return found


def test_the_shipped_scenarios_are_listed_with_their_titles():
    answer = command("--network", "list")
    assert answer.status == 0
    assert [line.split()[0] for line in answer.out.splitlines()] == list(scenario_files())


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["sync", "async"])
def test_options_change_the_network(kind, tmp_path):
    counted = statistics("--type", kind, "--loss", 1, "--duplicate", 1, "--max-rounds", 20)
    assert counted["received"] == 0
    assert counted["lost"] == counted["messages"] + counted["duplicated"] > 0
    (tmp_path / "mine.toml").write_text("loss = 1.0\n")
    assert statistics("--type", kind, "--network", tmp_path / "mine.toml")["received"] == 0


def test_the_screen_tells_what_happened_to_messages_and_devices():
    options = ("--network", "chaos", "--type", "async", "--max-time", "4")
    out = command(*GOSSIP, *options).out
    for words in ("## A partition separates", "## The partition heals"):
        assert words in out
    for does in ("crashes", "restarts", "pauses", "resumes", "now runs 3 times slower"):
        assert f"\tDevice 0 {does}\n" in out
    assert "Lose GossipMessage 3 -> 0: 3 (in transit)" in out
    assert "Network:" not in command(*PING).out


# -- recordings


@pytest.mark.sampled(every=24)
@pytest.mark.parametrize("kind", ["sync", "async"])
@pytest.mark.parametrize("name", list(scenario_files()))
def test_a_recording_needs_no_scenario_to_be_replayed(kind, name, tmp_path):
    file = tmp_path / "one.jsonl"
    again = tmp_path / "two.jsonl"
    scenario = tmp_path / "scenario.toml"
    scenario.write_bytes(scenario_files()[name].read_bytes())
    options = ("--type", kind, "--max-rounds", 30, "--devices", 7)
    command(*GOSSIP, *options, "--network", scenario, "--record", file)
    scenario.unlink()
    assert "does something else" not in command("--replay", file, "--record", again).err
    assert file.read_bytes() == again.read_bytes()


def test_a_replay_over_another_network_is_refused(tmp_path):
    file = tmp_path / "one.jsonl"
    command(*PING, "--loss", "0.5", "--record", file)
    assert "was recorded with a different network" in refusal("--replay", file, "--loss", "0.6")
    replayed = command("--replay", file, "--loss", "0.5")
    assert (replayed.status, "none is in transit" in replayed.err) == (1, True)  # pings were lost


# -- in steps


def test_a_person_may_act_on_what_a_partition_holds():
    held = {"groups": [[0]], "start": 0, "heal": "50r", "hold": True}
    network = Network.parse({"partition": [held]})
    _, stepper = in_steps(RunConfig(0, "PingPong", "sync", 2, 1, network=network))
    stepper.step()
    (waiting,) = stepper.waiting()
    assert not waiting.ready
    stepper.act("drop", waiting.serial)
    assert stepper.waiting() == []
    stepper.close()


@pytest.mark.slow
def test_a_link_that_a_person_cuts_loses_messages_until_it_is_mended(monkeypatch, tmp_path):
    def lost(*typed):
        """Return which channels have lost a message after some commands."""
        monkeypatch.setattr(sys, "stdin", io.StringIO("\n".join(typed)))
        command(*multicast, "--type", "stepping", "--no-gui", "--record", tmp_path / "run")
        events = map(json.loads, (tmp_path / "run").read_text().splitlines())
        return [(event["m"], event["d"]) for event in events if event.get("e") == "lose"]

    multicast = ("--lecture", 5, "--algorithm", "BasicMulticast", "--seed", 2, "--max-rounds", 60)
    mended = lost("goto 2", "cut 0 1", "goto 24", "cut 1 0")
    assert {receiver for _, receiver in mended} <= {0, 1}
    assert 0 < len(mended) < len(lost("goto 2", "cut 0 1"))
    assert lost("goto 2", "cut 0 1", "goto 24", "cut 1 0", "goto 40", "goto 20") == mended


# -- byzantine classes of one's own

QUIET = """
from emulators.engine.scenarios.byzantine import Liar
from exercises.demo import PingMessage, PingPong as Original
class Quiet(Liar):
    def sends(self, message):
        return []
class PingPong(Original):
    pass
"""


@pytest.mark.parametrize(
    ("name", "complaint"),
    [
        ("demo:Quiet", ""),
        ("nowhere:Liar", "cannot be loaded: ModuleNotFoundError"),
        ("emulators.network.byzantine:Lair", "there is no class Lair; did you mean Liar?"),
    ],
)
def test_a_byzantine_class_of_the_exercise_folder_is_loaded_or_refused(name, complaint, tmp_path):
    (tmp_path / "demo.py").write_text(QUIET)
    scenario = tmp_path / "liar.toml"
    scenario.write_text(f'[[byzantine]]\ndevice = 0\nclass = "{name}"\n')
    options = ("--exercises", tmp_path, "--network", scenario, "--max-rounds", 10)
    if complaint:
        assert complaint in refusal(*PING, *options)
    else:
        assert statistics(*options)["sent_by_device"][0] == 0


def test_a_latency_counts_rounds_in_sync():
    usual = statistics("--type", "sync")
    assert statistics("--type", "sync", "--latency", "3:3")["rounds"] > usual["rounds"]


def test_a_run_goes_on_after_a_swap_in_the_middle_of_a_scenario():
    config = RunConfig(5, "BasicMulticast", "sync", 4, 2, network=Network.load("chaos"))
    _, stepper = in_steps(config)
    for _ in range(3):
        stepper.go_to(stepper.position + 8)
        stepper.act("swap")
    stepper.finish()
    assert {"partition", "heal", "crash"} <= {event.kind for event in stepper.trace}
    stepper.close()


@pytest.mark.parametrize(("cut", "is_reported"), [("0-1@4", True), ("0-1@4:5", False)])
def test_a_route_over_a_link_that_is_still_cut_is_reported(cut, is_reported):
    rip = ("--lecture", 2, "--algorithm", "RipCommunication", "--devices", 5, "--type", "sync")
    out = command("--exercises", SOLUTIONS, *rip, "--cut", cut, "--max-rounds", 20).out
    assert ("still routes directly to device 1" in out) == is_reported


DETOUR = """
class RipCommunication(LinkFailureRip):
    def run(self):
        self.send_table()
        for _ in range(3):
            self.medium.wait_for_next_round()
            self.medium.receive_all()
        if self.index < 2:
            self.routing_table[1 - self.index] = (2, 2)
        self.routing_table.setdefault(2, (2, 1))
        if self.index == 2:
            self.routing_table = {0: (0, 1), 1: (1, 1)}
"""


def test_a_route_around_a_cut_link_is_the_shortest(tmp_path):
    solution = (SOLUTIONS / "exercise2.py").read_text(encoding="utf-8")
    (tmp_path / "exercise2.py").write_text(solution + DETOUR, encoding="utf-8")
    rip = ("--lecture", 2, "--algorithm", "RipCommunication", "--devices", 3, "--type", "sync")
    out = command("--exercises", tmp_path, *rip, "--cut", "0-1@2", "--check", "shortest_routes").out
    assert "shortest_routes holds (6 routes)" in out


@pytest.mark.parametrize(
    ("kind", "times"),
    [("sync", "15:5"), ("async", "5:5"), ("sync", "1s:5"), ("async", "1:5r"), ("sync", "2:2.2")],
)
def test_a_cut_that_is_over_before_it_begins_is_refused(kind, times):
    assert "the cut 0-1 begins at" in refusal(*PING, "--type", kind, "--cut", f"0-1@{times}")


@pytest.mark.parametrize(("kind", "times"), [("async", "1s:5"), ("sync", "1:5r")])
def test_a_cut_with_mixed_units_is_read_in_the_type_of_the_run(kind, times):
    assert command(*PING, "--type", kind, "--cut", f"0-1@{times}").status != 2


def test_a_recording_with_a_reversed_cut_replays(tmp_path):
    network = Network.restore({"partition": [{"link": [0, 1], "start": 300, "heal": 1}]})
    path = tmp_path / "run.jsonl"
    with prepared(
        RunConfig(0, "PingPong", seed=1, network=network), quiet=True, record=path
    ) as run:
        run.run_and_record()
    assert command("--replay", path).status == 0
