"""The window disables what would be refused, and shows the way to a timeout."""

import pytest

from emulators.engine.scenarios.actions import Action
from emulators.execution.runs.run import RunConfig
from emulators.ui.window.model import run_controller
from emulators.ui.window.views.context_menus import build_device_menu
from emulators.views.visualization.device_menu import build_request_offer, format_request_name
from tests.framework.ui.window.window_helpers import (
    SOLUTIONS,
    Heard,
    go_to,
    settled,
    started,
    window,
)


def do(session, *lines):
    for line in lines:
        session.request("act_as_typed", line)
        settled(session)


@pytest.fixture
def paxos(app):
    """A window with a live run of Paxos, in which device 0 has just been asked to propose."""
    options = {"seed": 1, "exercises": SOLUTIONS, "actions": (Action(0, "live"),)}
    shown = window(RunConfig(6, "PAXOS", "stepping", 5, **options))
    do(shown.session, "request 0 propose 7")
    yield shown
    assert shown.session.close()


@pytest.mark.slow
def test_a_request_that_would_be_refused_is_not_in_the_menu(paxos):
    menu = build_device_menu(paxos.session, paxos.session.get_device(0), paxos)
    (request,) = (view for view in paxos.session.snapshot.step.requests if view.device == 0)
    titles = (build_request_offer(request, request.values).title, format_request_name(request))
    assert not any(action.text().startswith(titles) for action in menu.actions())


@pytest.mark.slow
def test_a_menu_without_its_requests_says_why(paxos, snapshot):
    go_to(paxos, 20)
    menu = build_device_menu(paxos.session, paxos.session.get_device(0), paxos)
    _heading, *notes = (
        item.text() for item in menu.actions() if item.text() and not item.isEnabled()
    )
    assert notes
    assert " ".join(notes) == snapshot


@pytest.mark.slow
def test_the_steps_before_a_timeout_are_shown_and_the_run_stops_at_it(paxos, monkeypatch):
    monkeypatch.setattr(run_controller, "_APPROACH_SPEED", 25.0)
    session = paxos.session
    go_to(paxos, 2)  # device 0 is in the middle of its broadcast
    start = session.snapshot.position
    moves = Heard(session.moved)
    do(session, "timeout 4")
    end = session.snapshot.position
    assert end > start + 2
    assert {snapshot.position for snapshot in moves.values} == set(range(start + 1, end + 1))
    assert (session.last_message.kind, session.last_message.device) == ("timeout", 4)


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize(
    "line", ["heal", "release", "release 1", "hold 1", "duplicate 1", "crash 1", "pause 2"]
)
@pytest.mark.parametrize("before", [(), ("hold 1", "pause 2", "crash 1"), ("hold 1",)])
def test_an_action_has_a_reason_exactly_if_it_is_refused(begin, before, line):
    session = begin()
    session.request("go_to", 2)
    settled(session)
    do(session, *before)
    kind, *subject = line.split()
    reason = session.find_refusal(kind, *map(int, subject))
    problems = Heard(session.failed)
    do(session, line)
    assert bool(reason) == bool(problems.values)


@pytest.mark.slow
def test_why_is_disabled_until_there_is_something_to_ask_about(opened):
    shown = opened()
    assert not shown.actions_table["why"].isEnabled()
    go_to(shown, 1)
    assert shown.actions_table["why"].isEnabled()


@pytest.mark.slow
def test_the_menu_bar_follows_the_selected_message(opened, snapshot):
    shown = opened()
    go_to(shown, 2)
    do(shown.session, "hold 1")
    shown.session.select_message(1)
    reason = shown.actions_table.get_refusal("duplicate")
    assert reason == snapshot
    assert shown.actions_table.get_refusal("delay") == reason != ""


@pytest.mark.slow
def test_a_device_can_be_isolated_at_the_end_of_a_search_from_a_live_run(app):
    config = RunConfig(4, "Maekawa", "stepping", 4, 3, SOLUTIONS, actions=(Action(0, "live"),))
    session = started(config)
    problems = Heard(session.failed)
    do(session, "request 0 enter", "request 3 enter")
    session.explore()
    settled(session)
    assert session.snapshot.ended
    do(session, "isolate 0")
    assert session.close()
    assert not problems.values


@pytest.mark.slow
def test_a_device_that_has_just_restarted_takes_a_request(paxos):
    problems = Heard(paxos.session.failed)
    go_to(paxos, 8)
    do(paxos.session, "restart 0", "request 0 propose 9")
    assert not problems.values
    assert "9" in paxos.headline.text
