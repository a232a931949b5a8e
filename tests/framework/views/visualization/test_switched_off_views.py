"""A device that is switched off has no role in a picture, and is not said to have stopped."""

from msgspec.structs import replace

from emulators.views.visualization.description import Light
from emulators.views.visualization.device_menu import describe_stop
from emulators.views.visualization.failure.indicators import flag_shared_roles
from emulators.views.visualization.network.crowd_summary import draw_summaries
from emulators.views.visualization.network.table_rows import build_device_rows
from tests.framework.views.visualization.networks import step_of

STEP = step_of([{"role": "leader"}] * 2)
LEADER, RIVAL = STEP.devices
OFF = replace(RIVAL, flags=("off", "ended"), condition="switched off")


def test_a_crowd_summary_leaves_it_out():
    assert draw_summaries([RIVAL], [RIVAL.marks])
    assert not draw_summaries([OFF], [OFF.marks])


def test_a_table_shows_its_condition_but_not_its_role():
    rows = build_device_rows(replace(STEP, devices=(LEADER, OFF)))
    statuses = [[status.text for status in row.statuses] for row in rows]
    assert statuses == [["leader"], [OFF.condition]]


def test_a_unique_role_is_not_shared_with_it():
    lights = (Light("election", "holds", holds=True, text=""),)
    assert flag_shared_roles(lights, [LEADER, RIVAL], {"election": "leader"}) != lights
    assert flag_shared_roles(lights, [LEADER, OFF], {"election": "leader"}) == lights


def test_a_refusal_says_that_it_is_switched_off(snapshot):
    assert describe_stop(OFF) != describe_stop(replace(OFF, flags=("ended",)))
    assert describe_stop(OFF) == snapshot
