"""`--check`: what is printed, how a run ends, and what is said about names that mean nothing."""

import json
import re
from unittest.mock import Mock

import pytest

from emulators.views.explanation import queries
from emulators.views.explanation.answer import Why
from tests.framework.command_line import command, write_exercise

GREEDY = """
from emulators.Device import WorkerDevice
from emulators.MessageStub import MessageStub

class Greedy(WorkerDevice):
    def run(self):
        self.medium.send(MessageStub(self.index, 0))
        self.do_work()
"""
RICART = ("--lecture", 4, "--algorithm", "RicartAgrawala", "--seed", 1, "--max-rounds", 40)


@pytest.fixture
def greedy(tmp_path):
    """Options of a program whose devices enter together."""
    return (*write_exercise(tmp_path, GREEDY), "--algorithm", "Greedy", "--seed", 1, "--quiet")


@pytest.mark.parametrize(("options", "traced"), [((), 1), (("--show-all",), 2), (("--json",), 2)])
def test_a_violation_is_traced_only_if_its_steps_are_shown(greedy, monkeypatch, options, traced):
    explain = Mock(return_value=Why())
    monkeypatch.setattr(queries, "explain", explain)
    command(*greedy, "--check", "mutual_exclusion", *options)
    assert explain.call_count == traced


def test_a_violation_says_why_and_where_and_how_to_see_it_again(greedy, monkeypatch):
    monkeypatch.chdir(str(greedy[1]))
    status, out, err = command(*greedy, "--check", "mutual_exclusion", "--check", "deadlock")
    assert status == 1
    assert "Properties\n\tdeadlock was not checked: a device has failed\n" in out
    assert "devices 0 and 1 are in the critical section at the same time" in err
    assert re.search(r"\n +> +8  ", err)
    assert "\nAlso: mutual_exclusion is violated: device " in err
    assert out.endswith("; violated: mutual_exclusion\n")
    assert re.search(r"Step through it: .* --seed 1 .*--gui\n\Z", err)

    out = command(*greedy, "--json", "--check", "mutual_exclusion,deadlock").out
    first, second = json.loads(out)["properties"]
    assert (first["name"], first["holds"]) == ("mutual_exclusion", False)
    assert [(event["kind"], event["when"], event["line"]) for event in first["events"]] == [
        ("enter", "round 1", 8)
    ] * 2
    assert (second["name"], second["holds"], second["judged"]) == ("deadlock", None, False)


def test_all_means_what_the_algorithm_promises():
    _, out, _ = command(*RICART, "--quiet", "--check", "all")
    told = out.partition("Properties\n")[2].replace("no deadlock", "deadlock").splitlines()[:-2]
    names = ["mutual_exclusion", "deadlock", "everyone_enters", "fairness", "entry_order"]
    assert [line.split()[0] for line in told] == names


@pytest.mark.slow
def test_a_violation_alone_gives_status_1_in_a_replay_too(tmp_path):
    file = tmp_path / "run.jsonl"
    check = ("--quiet", "--check", "message_budget=3")
    status, out, err = command(*RICART, *check, "--record", file)
    assert (status, err, "Step through it: " in out) == (1, "", True)
    for more in ((), ("--type", "stepping", "--no-gui")):
        status, out, _ = command("--replay", file, *more, *check)
        assert status == 1
        assert "message_budget is violated" in out


@pytest.mark.slow
def test_a_recording_is_the_same_with_and_without_properties(tmp_path):
    plain = tmp_path / "plain"
    judged = tmp_path / "judged"
    five = ("--lecture", 5, "--algorithm", "TOSEQMulticast", "--seed", 1, "--quiet")
    command(*five, "--record", plain)
    command(*five, "--record", judged, "--check", "fifo,causal,total_order,deadlock")
    assert plain.read_bytes() == judged.read_bytes()


def test_the_list_marks_what_an_algorithm_promises():
    status, out, _ = command("--check", "list", "--lecture", 4, "--algorithm", "TokenRing")
    lines = [" ".join(line.split()) for line in out.splitlines()]
    assert status == 0
    assert "* mutual_exclusion At most one device is in the critical section." in lines
    order = "entry_order If one request happened before another, its device enters first."
    assert order in lines
    assert lines[-1] == "* what TokenRing promises: --check all"
    _, out, _ = command("--check", "list")
    for line in ("For any program:\n  mutual_exclusion", "For lecture 12:\n  neighbors_only"):
        assert line in out
    assert "  message_budget=N " in out


def test_the_list_of_properties_has_their_details_only_with_show_all():
    detail = "counts as having left it"
    assert detail not in command("--check", "list").out
    assert detail in command("--check", "list", "--show-all").out
