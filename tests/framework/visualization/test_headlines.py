"""The words that the lectures declare for their pictures, and the headlines made from them."""

import re

import pytest

from emulators.course.catalog import BUILTIN_COURSE
from emulators.export.captioned_run import captioned_run
from emulators.runs.run import RunConfig, in_steps
from emulators.stand_ins.loader import PROJECT_ROOT
from emulators.visualization.lookahead import Lookahead
from emulators.visualization.sentences import plain

SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"
RAW_DATA = re.compile(r"\w=|\(\(|\b0x[0-9a-f]+|object at|\w_\w|[a-z]Message\b")
"""A field with its value, nested tuples, an address, or a name from the code."""


def lines_of(step):
    broadcast = step.broadcast.sentence if step.broadcast else ()
    return plain(step.above), plain(step.sentence), plain(broadcast)


def live_steps(config, *actions):
    """Return the steps of a live run. A number among the actions stands for so many steps."""
    config, stepper = in_steps(config, operations=True)
    for action in ("live", *actions):
        if isinstance(action, int):
            stepper.go_to(stepper.position + action)
        else:
            stepper.do(action)
            stepper.follow()
    lookahead = Lookahead()
    steps = [lookahead.step(config, stepper, number) for number in range(stepper.position + 1)]
    lookahead.close()
    stepper.close()
    return steps


@pytest.mark.parametrize("number", BUILTIN_COURSE)
def test_a_captioned_run_shows_no_raw_data(number):
    steps = captioned_run(BUILTIN_COURSE[number]).steps
    assert [line for step in steps for line in lines_of(step) if RAW_DATA.search(line)] == []


@pytest.mark.parametrize("number", BUILTIN_COURSE)
def test_no_reason_is_taken_for_the_opposite_fact(number):
    keys = list(BUILTIN_COURSE[number].picture.reasons)
    for position, key in enumerate(keys):
        if key.startswith("* in "):
            assert key.replace("* in ", "* not in ") in keys[:position]


def test_a_sentence_names_the_devices_in_a_mark():
    headlines = [plain(step.sentence) for step in captioned_run(BUILTIN_COURSE[16]).steps]
    assert "Device 1 queues the request from device 5" in headlines
    assert "Device 3 queues the request from itself" in headlines


def test_a_reason_stands_directly_above_its_headline_and_a_loop_counter_is_not_mentioned():
    config = RunConfig(16, "Sanders", "async", 4, 1)
    steps = live_steps(config, "request 0 enter", "request 3 enter", 20)
    lines = [plain(step.above) for step in steps]
    assert "Because it has not voted:" in lines
    assert all(line.endswith(":") for line in lines if "Because" in line)
    assert not any("it changes current" in line for line in lines)


def test_the_total_of_a_snapshot_is_a_headline():
    config = RunConfig(13, "Bank", "async", 5, 1, SOLUTIONS)
    steps = live_steps(config, 100, "request 0 snapshot", 100)
    assert "The total of snapshot 1 is 3000 + 0 = 3000" in [plain(step.sentence) for step in steps]
