"""A plain run in a small network stops a flood long before the lecture's limit on messages."""

from types import SimpleNamespace

import pytest

from emulators.commands.configuration import build_run_config
from emulators.commands.run_request import RunRequest
from emulators.commands.stress_request import StressRequest
from emulators.execution.runs.config import RunConfig
from emulators.teaching.grading.failures.replay_commands import format_rerun_command
from emulators.teaching.grading.mutants import load_mutants
from tests.framework.command_line import command

AODV = {"lecture": 12, "algorithm": "AodvNode"}


@pytest.mark.parametrize(
    ("options", "messages"),
    [
        ({"devices": 10}, 40_000),
        ({"devices": 50}, 200_000),
        ({"devices": 50, "max_time": 400}, 1_000_000),
        ({"devices": 10, "settings": {"probability_arc": 1.0}}, 1_000_000),
        ({"devices": 10, "type": "stepping"}, 40_000),
        ({"devices": 1_000}, 1_000_000),
        ({"devices": 10, "max_messages": 2_000_000}, 2_000_000),
        ({"devices": 10, "type": "process"}, 1_000_000),
        ({"devices": 10, "record": "run.jsonl"}, 1_000_000),
    ],
)
def test_the_message_limit_of_a_plain_run_fits_its_size(options, messages):
    assert build_run_config(RunRequest(**AODV, **options)).limits.messages == messages


def test_stress_is_given_no_limit_of_a_plain_run():
    assert build_run_config(StressRequest(**AODV)).max_messages is None


@pytest.mark.parametrize(("sent", "has_limit"), [(100, False), (50_000, True)])
def test_the_rerun_command_goes_as_far_as_the_graded_run(sent, has_limit):
    run = SimpleNamespace(
        config=RunConfig(12, "AodvNode", "async", 10, seed=1),
        violations=[SimpleNamespace(property="no_failure")],
        stopped_by="",
        statistics=SimpleNamespace(rounds=0, time=0, sent=sent),
    )
    assert ("--max-messages 1000000" in format_rerun_command(run)) == has_limit


@pytest.mark.very_slow
def test_a_flood_at_the_limit_of_a_plain_run_is_called_a_flood(tmp_path):
    mutant = next(mutant for mutant in load_mutants(12) if mutant.name == "floods_for_ever")
    program = ("--exercises", mutant.write(tmp_path), "--quiet")
    options = ("--lecture=12", "--algorithm=AodvNode", "--type=async", "--devices=10", "--seed=1")
    verdict = "stopped after 40,000 messages; the network is flooded"
    assert verdict in command(*program, *options).out
