"""A verdict names the requested faults that never happened."""

import json

import pytest

from emulators.api import scripts
from emulators.engine.scenarios.fault_kinds import FAULT_KINDS
from tests.framework.command_line import PING, command, in_one_process

RARELY = 1e-9
MISSED = [
    ("loss", {"loss": RARELY}, "a lost message"),
    ("loss", {"link": [{"from": [0], "loss": RARELY}]}, "a lost message"),
    ("duplicate", {"duplicate": RARELY}, "a duplicate"),
    ("partition", {"partition": [{"groups": "halves", "start": 50}]}, "a partition at 50"),
    ("crash", {"crash": [{"device": 1, "at": "50s"}]}, "a crash of device 1 at 50s"),
    ("restart", {"crash": [{"device": 1, "at": 1, "recovery": 50}]}, "a restart of device 1"),
    ("pause", {"pause": [{"device": 1, "from": 50, "to": 60}]}, "a pause of device 1 at 50"),
    ("byzantine", {"corrupt": [{"probability": RARELY}]}, "a corrupted message"),
    (
        "byzantine",
        {"byzantine": [{"device": 0, "behaviour": "silent", "probability": RARELY}]},
        "a lie of device 0",
    ),
]
HAPPENING = [
    {"loss": 1},
    {"duplicate": 1},
    {"partition": [{"link": [0, 1], "start": 1}]},
    {"crash": [{"device": "any", "at": 1, "recovery": 1}]},
    {"pause": [{"device": 1, "from": 1, "to": 2}]},
    {"byzantine": [{"device": 0, "behaviour": "silent"}]},
]


def run(network):
    return scripts.run("PingPong", lecture=0, seed=1, max_rounds=20, network=network)


def test_each_fault_that_a_scenario_can_miss_is_tried():
    # A latency applies to every message, and only searches and the user cause the others.
    assert FAULT_KINDS.keys() - {kind for kind, _, _ in MISSED} == {"delay", "timeout", "switch"}


@pytest.mark.parametrize(("kind", "network", "text"), MISSED)
def test_missed_fault_is_in_the_verdict_and_the_json(kind, network, text):
    result = run(network)
    assert f"{text} was requested, but never happened" in result.summary
    assert result.as_dict()["missed_faults"] == [{"kind": kind, "text": text}]
    assert result.shown_tone != "good"


@pytest.mark.parametrize("network", HAPPENING)
def test_fault_that_happens_is_not_named(network):
    assert run(network).as_dict()["missed_faults"] == []


def test_crash_of_a_device_that_is_down_is_missed():
    assert (
        "; a crash of device 1 at 2 was" in command(*PING, "--crash", "1@1", "--crash", "1@2").out
    )


@pytest.mark.parametrize("network", ["async", pytest.param("process", marks=pytest.mark.slow)])
def test_missed_crash_is_named_by_the_replay_too(tmp_path, network):
    recording = tmp_path / "run.jsonl"
    ran = command(*PING, "--type", network, "--crash", "1@50", "--record", recording, "--json")
    for answer in (ran, command("--replay", recording, "--json")):
        assert [fault["kind"] for fault in json.loads(answer.out)["missed_faults"]] == ["crash"]


def test_sweep_counts_the_runs_that_miss_a_fault():
    _, out, err = in_one_process("sweep", *PING, "--seeds", 2, "--crash", "1@50", "--json")
    assert "In 2 of 2 runs a crash of device 1 at 50 was requested" in err
    assert json.loads(out)["rows"][0]["missed_faults"] == {"a crash of device 1 at 50": 2}
