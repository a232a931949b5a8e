"""What the picture of a lecture's run says of timers and of a person's actions."""

from contextlib import closing

import pytest

from emulators.execution.runs.run import RunConfig
from emulators.views.visualization.network.lane_board import LaneBoardBuilder
from emulators.views.visualization.network.lane_table import LaneTable
from emulators.views.visualization.sentences import to_plain_text
from tests.framework.command_line import ROOT
from tests.framework.ui.window.window_helpers import settled, started
from tests.framework.views.visualization.sentence_facts import list_numbers

pytestmark = pytest.mark.usefixtures("app")


def begun(lecture, algorithm, devices, **options):
    solutions = ROOT / "tests" / "solutions"
    config = RunConfig(lecture, algorithm, "stepping", devices, 1, exercises=solutions, **options)
    return closing(started(config))


def step_after(session, *moves):
    """Go to the steps and do the actions among some moves, and return the step."""
    for move in moves:
        session.request("go_to" if isinstance(move, int) else "act_as_typed", move)
        settled(session)
    return session.snapshot.step


@pytest.mark.slow
def test_each_raft_server_has_one_ring_until_it_crashes():
    with begun(18, "Election", 3, synchronous=False) as session:
        assert [timer.device for timer in step_after(session, 12).timers] == [0, 1, 2]
        assert [timer.device for timer in step_after(session, "crash 1", 13).timers] == [0, 2]


def test_the_pauses_of_given_code_have_no_ring():
    with begun(3, "VectorClocks", 3, synchronous=False) as session:
        assert step_after(session, 3).timers == ()


@pytest.mark.slow
def test_links_that_a_person_cuts_make_the_headline_under_one_name(snapshot):
    with begun(18, "Election", 3, synchronous=False) as session:
        step = step_after(session, 2, "cut 0 1", "cut 0 2")
        assert list_numbers(to_plain_text(step.sentence)) == [0, 1, 2]
        assert to_plain_text(step.sentence) == snapshot


@pytest.mark.very_slow
def test_a_failure_in_a_live_run_says_that_the_person_has_left_the_model(tmp_path, snapshot):
    file = tmp_path / "calm.py"
    file.write_text("def calm(devices):\n    return devices[2]._leader is None\n", encoding="utf-8")
    with begun(7, "Bully", 3, checks=(f"{file}:calm",)) as session:
        step = step_after(session, "live", "request 0 start", "timeout 1", 60)
        assert not step.is_end
        assert step.failure.beyond
        assert step.failure.beyond == snapshot


def test_no_property_holds_so_far_of_a_program_that_lacks_a_part():
    with closing(started(RunConfig(18, "Replication", "stepping", 4, 1))) as session:
        assert {light.outcome for light in step_after(session, 3).lights} == {"not judged"}


@pytest.mark.slow
def test_a_client_keeps_its_row_when_the_run_goes_live():
    with begun(18, "Replication", 4) as session:
        builder = LaneBoardBuilder()
        boards = [
            builder.build(step_after(session, *moves))
            for moves in [(1,), ("live", 1), ("request 3 submit X", 4)]
        ]
    before, live, requested = (LaneTable(board, board.tables[0], 30).centers for board in boards)
    assert before == live == requested


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["release", "drop 3", "pick 3"])
def test_a_step_lists_a_held_message_until_the_hold_ends(ending):
    with begun(5, "COMulticast", 3, synchronous=False) as session:
        assert step_after(session, 3, "hold 3").held == (3,)
        assert step_after(session, 30).held == (3,)
        assert step_after(session, ending).held == ()
        assert step_after(session, 20).held == (3,)
