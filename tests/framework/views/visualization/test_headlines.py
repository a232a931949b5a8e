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
from tests.framework.views.visualization.sentence_facts import (
    describes_event,
    list_named_devices,
    list_named_messages,
)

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


def test_a_sentence_names_the_devices_in_a_mark(snapshot):
    sentences = {}
    for step in load_captioned_run(BUILTIN_COURSE[16]).steps[1:]:
        if any(mark.name == "queue" and mark.new for mark in step.devices[step.actor].marks):
            sentences.setdefault(step.actor, step.sentence)
    assert list_named_devices(sentences[1]) == [1, 5]
    assert list_named_devices(sentences[3]) == [3, 3]
    assert [to_plain_text(sentences[device]) for device in (1, 3)] == snapshot


@pytest.mark.slow
def test_a_send_is_told_with_its_reason_and_a_loop_counter_is_not_mentioned(snapshot):
    config = RunConfig(16, "Sanders", "async", 4, 1)
    steps = live_steps(config, "request 0 enter", "request 3 enter", 20)
    vote = next(
        step for step in steps if step.actor == 1 and "Yes" in list_named_messages(step.sentence)
    )
    assert to_plain_text(vote.sentence) == snapshot
    assert not any("current" in to_plain_text(step.above) for step in steps)


def paxos_steps():
    return live_steps(RunConfig(6, "PAXOS", "sync", 3, 1, SOLUTIONS), "request 0 propose", 10)


@pytest.mark.slow
def test_the_sends_of_a_broadcast_are_told_as_one(snapshot):
    sentences = [step.sentence for step in paxos_steps()[2:5]]
    assert [list_named_messages(sentence) for sentence in sentences] == [["Prepare #0"]] * 3
    assert [to_plain_text(sentence) for sentence in sentences] == snapshot


def test_an_outcome_is_told_with_the_message_that_has_led_to_it(snapshot):
    receipt = next(step for step in paxos_steps() if step.actor == 1)
    assert list_named_messages(receipt.sentence) == ["Prepare #0"]
    assert to_plain_text(receipt.sentence) == snapshot


def test_a_device_that_is_shown_with_the_token_is_not_said_to_lack_it(snapshot):
    config = RunConfig(4, "SuzukiKasami", "sync", 4, 1, SOLUTIONS)
    steps = live_steps(config, "request 1 enter", "request 2 enter", 12)
    step = next(step for step in steps if "Token" in to_plain_text(step.above))
    assert any(mark.kind == "holds" for mark in step.devices[0].marks)
    assert describes_event(to_plain_text(step.sentence), "receive")
    assert to_plain_text(step.above) == snapshot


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
