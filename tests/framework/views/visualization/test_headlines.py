"""The words that the lectures declare for their pictures, and the headlines made from them."""

import re

import pytest

from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.visualization.device_menu import list_offers
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.sentences import to_plain_text

SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"
RAW_DATA = re.compile(r"\w=|\(\(|\b0x[0-9a-f]+|object at|\w_\w|[a-z]Message\b")
"""A field with its value, nested tuples, an address, or a name from the code."""


def lines_of(step):
    broadcast = step.broadcast.sentence if step.broadcast else ()
    return to_plain_text(step.above), to_plain_text(step.sentence), to_plain_text(broadcast)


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
    steps = [
        lookahead.describe_step(config, stepper, number) for number in range(stepper.position + 1)
    ]
    lookahead.close()
    stepper.close()
    return steps


@pytest.mark.parametrize("number", BUILTIN_COURSE)
def test_a_captioned_run_shows_no_raw_data(number):
    steps = load_captioned_run(BUILTIN_COURSE[number]).steps
    assert [line for step in steps for line in lines_of(step) if RAW_DATA.search(line)] == []


@pytest.mark.parametrize("number", BUILTIN_COURSE)
def test_no_reason_is_taken_for_the_opposite_fact(number):
    keys = list(BUILTIN_COURSE[number].picture.reasons)
    for position, key in enumerate(keys):
        if key.startswith("* in "):
            assert key.replace("* in ", "* not in ") in keys[:position]


def test_a_sentence_names_the_devices_in_a_mark():
    headlines = [
        to_plain_text(step.sentence) for step in load_captioned_run(BUILTIN_COURSE[16]).steps
    ]
    assert "Device 1 queues the request from device 5" in headlines
    assert "Device 3 queues the request from itself" in headlines


@pytest.mark.slow
def test_a_send_is_told_with_its_reason_and_a_loop_counter_is_not_mentioned():
    config = RunConfig(16, "Sanders", "async", 4, 1)
    steps = live_steps(config, "request 0 enter", "request 3 enter", 20)
    headlines = [to_plain_text(step.sentence) for step in steps]
    assert any(line.startswith("Device 1 had not voted, so it sends ") for line in headlines)
    assert not any("it changes current" in to_plain_text(step.above) for step in steps)


def paxos_headlines():
    config = RunConfig(6, "PAXOS", "sync", 3, 1, SOLUTIONS)
    return [to_plain_text(step.sentence) for step in live_steps(config, "request 0 propose", 10)]


@pytest.mark.slow
def test_the_sends_of_a_broadcast_are_told_as_one():
    assert paxos_headlines()[2:5] == [
        "Device 0 sends Prepare #0 to itself",
        "Device 0 sends Prepare #0 to devices 0 and 1",
        "Device 0 sends Prepare #0 to all",
    ]


def test_an_outcome_is_told_with_the_message_that_has_led_to_it():
    assert "Device 1 receives Prepare #0 and promises #0" in paxos_headlines()


def test_a_device_that_is_shown_with_the_token_is_not_said_to_lack_it():
    config = RunConfig(4, "SuzukiKasami", "sync", 4, 1, SOLUTIONS)
    steps = live_steps(config, "request 1 enter", "request 2 enter", 12)
    (step,) = (step for step in steps if "is about to send Token" in to_plain_text(step.above))
    assert any(mark.kind == "holds" for mark in step.devices[0].marks)
    assert to_plain_text(step.sentence).startswith("Device 0 receives REQUEST")


def test_a_step_with_nothing_to_add_has_no_second_line():
    steps = live_steps(RunConfig(2, "RipCommunication", "sync", 4, 1, SOLUTIONS), 2)
    assert steps[1].above == ()


@pytest.mark.slow
def test_the_newcomer_of_chord_offers_to_join_until_it_has_been_asked():
    config = RunConfig(11, "ChordNetwork", "sync", 6, 1, SOLUTIONS)
    first, *_, last = live_steps(config, "request 0 join", 5)
    offer = list_offers(first, 1)[0]
    assert offer.line == "request 0 join"
    assert offer not in list_offers(last, 1)
