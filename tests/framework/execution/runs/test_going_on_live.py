"""A run that goes on live from the middle, with the devices that have finished."""

from contextlib import closing
from dataclasses import replace

import pytest

from emulators.api.scripts import RunConfig, in_steps
from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.runs.run_in_steps import config_of_branch, open_recording, save_recording
from emulators.execution.runs.stepping.live_offer import find_reason_to_go_live
from emulators.execution.runs.verdict import verdict_of
from emulators.support.base.errors import UsageError
from emulators.views.visualization.device_menu import list_offers
from emulators.views.visualization.lookahead import Lookahead, build_current_result
from emulators.views.visualization.typed_actions import perform_action

SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"
END = 10_000


def reference(lecture, algorithm, devices):
    return RunConfig(lecture, algorithm, "sync", devices, 1, SOLUTIONS, checks=("all",))


PAXOS = reference(6, "PAXOS", 5)
BULLY = reference(7, "Bully", 5)
CHORD = reference(11, "ChordNetwork", 6)
KING = reference(6, "King", 5)
HEALED = ("isolate 3 4", 95, "heal")


def play(config, *moves):
    """Return a run after some actions as the window makes them. A number is a step to go to."""
    config, stepper = in_steps(config, operations=True)
    for move in moves:
        if isinstance(move, int):
            stepper.go_to(move)
        else:
            stepper.do(move, as_shown=True)
            stepper.follow()
    return config, stepper


def finish(config, stepper):
    """Let a run finish, and return the headline of its verdict."""
    stepper.finish()
    result = build_current_result(config_of_branch(config, stepper), stepper.emulator)
    return verdict_of(result).headline


def list_events(stepper):
    return [(event.kind, event.time, event.device) for event in stepper.trace]


def list_kinds(stepper):
    return [action.kind for action in stepper.branch.actions]


def describe(config, stepper):
    with closing(Lookahead()) as lookahead:
        return lookahead.describe_step(config, stepper, stepper.position)


def test_going_live_keeps_the_events_so_far():
    _, stepper = play(PAXOS, *HEALED)
    events = list_events(stepper)
    stepper.do("live", as_shown=True)
    stepper.go_to_branch(stepper.branch, stepper.position)
    assert list_events(stepper)[: len(events)] == events


def test_the_minority_of_paxos_learns_the_value_after_a_heal():
    _, stepper = play(PAXOS, *HEALED, "live", END)
    assert {device._application._decision for device in stepper.emulator.devices} == {6}


@pytest.mark.parametrize("step", [34, 38, END])
def test_a_restarted_bully_takes_over_from_devices_that_had_finished(step):
    _, stepper = play(BULLY, "crash 4", 34, "restart 4", step, "live")
    stepper.finish()
    assert [device._leader for device in stepper.emulator.devices] == [4] * 5


def test_a_finished_leader_can_crash_and_be_replaced():
    _, stepper = play(BULLY, END, "crash 4", "request 0 elect", END)
    assert [device._leader for device in stepper.emulator.devices[:4]] == [3] * 4


def test_the_menu_of_a_finished_device_offers_a_crash_only_if_it_can_come_back():
    def offers_crash(config):
        step = describe(*play(config, END))
        return "crash" in [offer.kind for offer in list_offers(step, 4)]

    assert (offers_crash(BULLY), offers_crash(KING)) == (True, False)


@pytest.mark.parametrize(
    ("moves", "is_offered"),
    [((10,), True), (("isolate 4",), True), ((10, "isolate 4"), False), (HEALED, True)],
)
def test_the_menu_offers_a_proposal_only_if_the_device_would_take_it(moves, is_offered):
    step = describe(*play(PAXOS, *moves))
    assert ("request" in [offer.kind for offer in list_offers(step, 0)]) == is_offered


def test_a_device_that_is_about_to_finish_takes_a_proposal():
    _, stepper = play(PAXOS, "isolate 4", END)
    decided = next(event for event in stepper.trace if event.kind == "end")
    stepper.go_to(0)
    stepper.run_until(lambda event: stepper.emulator.devices[decided.device]._learner.done())
    stepper.do(f"request {decided.device} propose 3", as_shown=True)
    assert list_kinds(stepper) == ["partition", "live", "request"]


def test_a_device_that_restarts_later_makes_no_proposal_by_itself():
    _, stepper = play(PAXOS, END, "live", END, "restart 1")
    send_count = len(list(stepper.trace.of("send")))
    stepper.go_to(END)
    assert len(list(stepper.trace.of("send"))) == send_count


def test_a_device_that_has_come_back_is_not_shown_as_finished():
    step = describe(*play(PAXOS, *HEALED, "live"))
    assert [view.flags for view in step.devices] == [()] * 5


def test_a_run_in_which_nobody_has_finished_stays_explorable_if_it_needs_no_restart():
    config, stepper = play(reference(8, "GfsNetwork", 7), 20, "live")
    assert not config_of_branch(config, stepper).is_resumed


def test_a_request_keeps_the_actions_so_far():
    _, stepper = play(CHORD, 10, "crash 3", "request 0 get")
    assert list_kinds(stepper) == ["crash", "live", "request"]


@pytest.mark.parametrize("step", [80, 137])
def test_chord_is_not_blamed_for_the_lookups_of_a_client_that_was_stopped(step):
    assert finish(*play(replace(CHORD, seed=24), step, "live")) == "Finished"


@pytest.mark.parametrize(
    ("config", "step", "request_line"),
    [
        (reference(8, "GfsNetwork", 7), 108, "request 5 append"),
        (reference(12, "AodvNode", 6), 170, "request 0 send"),
    ],
)
def test_servers_that_are_about_to_quit_stay_for_a_last_request(config, step, request_line):
    assert finish(*play(replace(config, type="async"), step, "live", request_line)) == "Finished"


def test_chord_refuses_a_join_that_the_automatic_client_has_asked_for():
    with pytest.raises(UsageError, match="already been asked to join"):
        play(CHORD, END, "live", "request 0 join")


def test_starting_over_at_step_0_keeps_a_partition():
    _, stepper = play(PAXOS, "isolate 3 4", "request 0 propose 7")
    assert list_kinds(stepper) == ["live", "partition", "request"]


@pytest.mark.parametrize(
    ("config", "step", "line", "kinds"),
    [
        (reference(5, "COMulticast", 3), 4, "request 0 multicast", ["live", "request"]),
        (reference(4, "RicartAgrawala", 3), 0, "request 0 enter", ["live", "request"]),
        (BULLY, 0, "request 1 elect", ["live", "request"]),
        (BULLY, 2, "request 3 elect", ["request"]),  # It would have to start over.
        (reference(19, "TwoPhaseCommit", 4), 0, "request 1 close", ["request"]),  # It has no work.
    ],
)
def test_a_request_in_the_window_switches_the_automatic_work_off(config, step, line, kinds):
    config, stepper = play(config, step)
    perform_action(config, stepper, line, requests_go_live=True)
    assert list_kinds(stepper) == kinds


def test_a_refused_request_does_not_make_the_run_live():
    config, stepper = play(reference(2, "RipCommunication", 5))
    with pytest.raises(UsageError, match="no route"):
        perform_action(config, stepper, "request 0 send 2 hello", requests_go_live=True)
    assert (list_kinds(stepper), stepper.is_live) == ([], False)


def test_a_script_still_starts_over():
    _, stepper = play(PAXOS, *HEALED)
    stepper.do("live")
    assert (stepper.position, list_kinds(stepper)) == (0, ["live"])


@pytest.mark.parametrize(
    ("config", "moves", "reason"),
    [
        (PAXOS, HEALED, "Devices 0, 1 and 2 have finished"),
        (PAXOS, ("isolate 3 4", 95), None),
        (PAXOS, ("isolate 3 4", 5, "heal"), None),
        (PAXOS, (*HEALED, "live"), None),
        (KING, ("crash 4", END, "restart 4"), None),
        (
            reference(2, "RipCommunication", 5),
            ("cut 0 1", END, "cut 0 1", END),
            "The run has reached its limit",
        ),
    ],
)
def test_going_live_is_offered_after_a_repair_that_nobody_reacts_to(config, moves, reason):
    _, stepper = play(config, *moves)
    assert find_reason_to_go_live(stepper) == reason


@pytest.mark.slow
@pytest.mark.parametrize(
    ("config", "request_line"),
    [(CHORD, "request 0 put"), (reference(12, "AodvNode", 6), "request 0 send")],
)
def test_a_request_is_not_lost_while_the_devices_are_quitting(config, request_line):
    _, stepper = play(config, END)
    for step in range(stepper.position - 25, stepper.position):
        stepping_config, stepper = play(config, step, "live", request_line)
        stepper.finish()
        result = build_current_result(config_of_branch(stepping_config, stepper), stepper.emulator)
        assert verdict_of(result).headline == "Finished", step


@pytest.mark.slow
@pytest.mark.parametrize("step", [5, 30, END])
@pytest.mark.parametrize(
    ("config", "request_line"),
    [
        (BULLY, None),
        (PAXOS, None),
        (RunConfig(4, "ChangRoberts", "sync", 5, 1, checks=("all",)), None),
        (reference(8, "GfsNetwork", 7), "request 5 append"),
        (reference(10, "BlockchainNetwork", 4), "request 1 pay"),
        (CHORD, "request 0 put"),
        (reference(12, "AodvNode", 6), "request 0 send"),
    ],
    ids=lambda value: getattr(value, "algorithm", ""),
)
def test_a_solution_passes_and_replays_wherever_it_goes_live(config, request_line, step, tmp_path):
    config, stepper = play(config, step, "live", *filter(None, [request_line]))
    assert finish(config, stepper) == "Finished"
    save_recording(config, stepper, tmp_path / "run.jsonl")
    _, reopened = open_recording(tmp_path / "run.jsonl", config.exercises, operations=True)
    assert list_events(reopened) == list_events(stepper)
