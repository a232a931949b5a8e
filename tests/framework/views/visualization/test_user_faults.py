"""A failure after a fault of the user names that fault, shows it, and lists it at its step."""

from contextlib import closing
from dataclasses import replace
from functools import cache
from typing import NamedTuple

import pytest

from emulators.engine.scenarios.network import Network
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run import in_steps
from emulators.views.explanation.answer import Why
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.failure.chain_focus import focus_on_chain
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.why_questions.inquiry import Inquiry
from tests.exercises.test_key_moments import solved
from tests.framework.views.visualization.sentence_facts import list_numbers

pytestmark = pytest.mark.slow

LOSS = (4, "RicartAgrawala", 3, (21, "lose 11"))
CRASH = (4, "Centralised", 4, (6, "crash 2"))
RESTART = (4, "Centralised", 4, (6, "crash 0"), (8, "restart 0"))
PARTITION = (6, "PAXOS", 5, (1, "partition 3 4"), (90, "heal"))
CUT = (2, "RipCommunication", 5, (3, "cut 0 1"))


class Shown(NamedTuple):
    headline: str
    actions: list[EventRow]
    highlighted: list[EventRow]
    why: Why
    rows: list[EventRow]


@cache
def play(lecture, algorithm, devices, *actions, **options):
    config = replace(solved(lecture, algorithm, "sync", devices), **options)
    config, stepper = in_steps(with_default_checks(config))
    with closing(stepper), closing(Lookahead()) as lookahead:
        for step, action in actions:
            stepper.go_to(step)
            stepper.do(action, as_shown=True)
        stepper.go_to(10_000)
        end = lookahead.describe_step(config, stepper, stepper.position)
        rows = lookahead.rows
        why = Inquiry(config, stepper, lookahead).answer(None).without_code()
    failure = focus_on_chain(end, rows, why).failure
    return Shown(
        to_plain_text(failure.sentence),
        actions=[row for row in rows if row.by_person and row.kind != "leave"],
        highlighted=[rows[row] for row in failure.focus.rows],
        why=why,
        rows=list(rows),
    )


@pytest.mark.parametrize(
    "scene",
    [LOSS, CRASH, RESTART, PARTITION, CUT],
    ids=["loss", "crash", "restart", "partition", "cut"],
)
def test_the_headline_names_the_fault_and_not_its_consequences(scene, snapshot):
    assert play(*scene).headline == snapshot


@pytest.mark.parametrize("scene", [LOSS, CRASH, RESTART, PARTITION, CUT])
def test_the_diagram_highlights_the_fault(scene):
    shown = play(*scene)
    assert shown.actions[0] in shown.highlighted


@pytest.mark.parametrize("scene", [LOSS, CRASH, RESTART, PARTITION, CUT])
def test_the_list_has_each_fault_at_its_step(scene):
    shown = play(*scene)
    fault_steps = {step.step for step in shown.why.steps if step.is_fault}
    assert {action.step for action in shown.actions} <= fault_steps


@pytest.mark.parametrize("scene", [CRASH, RESTART, PARTITION])
def test_the_list_has_no_device_that_only_wakes_up(scene):
    *steps, _final_wait = play(*scene).why.steps
    assert all(step.is_fault or step.messages for step in steps)


def test_a_crash_comes_with_the_last_message_that_its_device_has_received():
    shown = play(*CRASH)
    assert any(row.text == "GRANT" for row in shown.highlighted)
    grant = next(row for row in shown.highlighted if (row.text, row.destination) == ("GRANT", 2))
    assert (2, grant.message) in [(step.device, step.message) for step in shown.why.steps]


def test_a_route_through_a_crashed_device_is_not_called_the_shortest(snapshot):
    headline = play(2, "RipCommunication", 5, (3, "crash 1")).headline
    assert 3 in list_numbers(headline)
    assert headline == snapshot


def test_a_late_heal_names_the_devices_that_have_finished(snapshot):
    (heal,) = (step for step in play(*PARTITION).why.steps if step.is_fault and step.step == 90)
    assert heal.text == snapshot


def test_the_list_has_no_device_that_only_talks_to_itself():
    shown = play(*PARTITION)
    to_itself = {row.message for row in shown.rows if row.message and row.source == row.destination}
    assert to_itself
    assert to_itself.isdisjoint(step.message for step in shown.why.steps)


def test_a_harmless_fault_of_the_user_does_not_hide_the_losses_of_the_network(snapshot):
    shown = play(4, "RicartAgrawala", 3, (2, "delay 1"), network=Network.parse({"loss": 0.1}))
    assert shown.headline == snapshot
    assert any(row.kind == "lose" for row in shown.highlighted)
