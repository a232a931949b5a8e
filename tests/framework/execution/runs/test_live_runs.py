"""A person's requests, live runs that wait for them, and undo."""

import contextlib
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.api.lectures import ClientRequest, Workload
from emulators.api.scripts import RunConfig, UsageError, in_steps, run
from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.course.declaration import Algorithm
from emulators.execution.course.workloads import load_workload
from emulators.execution.runs.run_in_steps import open_recording, save_recording
from emulators.execution.runs.verdict import verdict_of
from emulators.views.visualization.device_menu import build_request_offer, list_offers
from emulators.views.visualization.lookahead import Lookahead, NoChange, build_current_result
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.step_filter import StepFilter
from tests.framework.command_line import PING, refusal
from tests.framework.stepping_helpers import picture

SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"
RAFT = RunConfig(18, "Replication", "async", 6, 1, SOLUTIONS, checks=("all",))
STORE = replace(RAFT, algorithm="Store", devices=5)
TOKEN = RunConfig(4, "SuzukiKasami", "sync", 4, 1, checks=("all",))


def after(config, *lines):
    """Return a run in steps after some actions; a number stands for so many steps."""
    config, walked = in_steps(config, operations=True)
    for line in lines:
        if isinstance(line, int):
            walked.go_to(walked.position + line)
        else:
            walked.do(line)
            walked.follow()
    return config, walked


def verdict(config, walked):
    walked.finish()
    config = replace(config, actions=tuple(walked.branch.actions))
    return verdict_of(build_current_result(config, walked.emulator))


def kinds(walked, kind):
    return [(event.device, event.subject) for event in walked.trace.of(kind)]


@pytest.mark.parametrize("timing", ["sync", "async"])
def test_a_live_run_without_work_waits_and_does_not_end(timing):
    _, walked = after(replace(TOKEN, type=timing), "live", 1000)
    assert (walked.position, walked.is_waiting, walked.ended) == (1, True, False)
    assert not walked.step()


def test_it_serves_requests_in_turn_and_waits_again():
    _, walked = after(TOKEN, "live", "request 3 enter", 99, "request 1 enter", 99)
    assert [device for device, _ in kinds(walked, "enter")] == [3, 1]
    assert walked.is_waiting


def test_it_waits_when_all_devices_have_ended():
    _, walked = after(RunConfig(0, "PingPong", "sync", 3, 1), "live", 1000)
    assert (walked.last.subject, walked.ended) == ("no device is running", False)


def test_a_busy_one_pauses_and_goes_on_beyond_the_limit():
    _, walked = after(replace(RAFT, devices=4, max_time=2.0), "live")
    walked.run_until(lambda event: False)
    assert (walked.is_idle, walked.is_waiting, walked.last.seconds) == (True, False, 20)
    assert walked.step()


def test_it_ends_when_the_person_says_so_and_is_judged():
    found = verdict(*after(TOKEN, "live", "request 2 enter"))
    assert "everyone_enters holds (1 of 1 requests were granted)" in map(str, found.judgements)
    assert found.tone == "good"


def test_a_deadlock_is_found_at_its_end():
    found = verdict(*after(TOKEN, "live", "crash 0", "request 2 enter", 99))
    assert found.headline == "Deadlock: devices 1, 2 and 3 wait forever"


def test_a_promise_that_counts_on_automatic_clients_is_not_judged():
    found = verdict(*after(replace(TOKEN, lecture=12, algorithm="AodvNode"), "live"))
    waived = "termination had nothing to check (the automatic clients were switched off)"
    assert waived in map(str, found.judgements)


def test_an_automatic_client_finishes_its_operation_and_begins_no_other():
    _, walked = after(STORE, 5, "live", 400)
    assert len(kinds(walked, "invoke")) == len(kinds(walked, "respond")) == 1


def test_a_restarted_client_stays_switched_off():
    _, walked = after(STORE, "live", "crash 4", "restart 4", 200)
    assert not kinds(walked, "invoke")


def test_a_request_of_an_automatic_client_makes_the_run_live():
    _, walked = after(STORE, "request 4 put k v")
    assert (walked.is_live, walked.action_note) == (True, "The run goes on live")


def test_one_that_is_refused_does_not():
    _, walked = after(STORE, 5)
    with pytest.raises(UsageError, match="put takes"):
        walked.do("request 4 put too many values here")
    assert (walked.is_live, walked.position, walked.branch.actions) == (False, 5, [])


def test_a_device_without_requests_says_so():
    with pytest.raises(UsageError, match="device 0 accepts no requests"):
        after(STORE, "request 0 submit")


def test_a_device_takes_a_request_at_the_step_of_the_one_before():
    _, walked = after(STORE, "live", "request 4 prefer 2", "request 4 get k", 1)
    assert walked.last.envelope.destination == 2


def test_a_run_that_a_request_begins_stands_still_and_is_then_the_plain_run():
    commit = RunConfig(19, "TwoPhaseCommit", "async", 3, 1, SOLUTIONS)
    _, live = after(commit, "live", 5)
    assert (live.is_waiting, live.emulator.scheduler.now) == (True, 0)
    _, live = after(commit, "live", 5, "request 0 begin", 12)
    _, plain_run = after(commit, 12)
    assert [event[:3] for event in live.trace.of("receive")] == [
        event[:3] for event in plain_run.trace.of("receive")
    ]
    with pytest.raises(UsageError, match="needs a live run that has not started"):
        plain_run.do("request 0 begin")


def test_a_request_and_its_operation_are_one_step():
    _, walked = after(STORE, "live", "request 4 put k v", 1)
    assert (walked.position, walked.last.kind) == (2, "send")


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("request 9 submit", "there is no device 9"),
        ("request 1 submit ' '", "command is a string, such as X, and cannot be empty"),
        ("request 1 sumbit", "did you mean submit"),
        ("request 1 submit A B", "submit takes command"),
        ("end", "not live"),
        ("move 1 to 2", "not on either side of a partition"),
    ],
)
def test_what_cannot_be_done_is_refused_and_changes_nothing(line, error):
    _, walked = after(RAFT)
    with pytest.raises(UsageError, match=error):
        walked.do(line)
    assert not walked.branch.actions


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "text", ["tea", "007", "a b", 'it\'s "x"', "1 | 2", "{0}", "\\", "(", "True"]
)
def test_a_value_from_a_form_arrives_as_that_text(text):
    config, walked = after(RAFT)
    (request,) = [
        found for found in Lookahead().describe_step(config, walked, 0).requests if not found.device
    ]
    assert walked.do(build_request_offer(request, [text]).line).arguments == (text,)


@pytest.mark.slow
def test_everything_in_a_menu_can_be_done():
    scene = "live", "timeout 1", 20, "partition 0 1 | 2 3 4", "crash 2"
    config, walked = after(RAFT, *scene)
    step = Lookahead().describe_step(config, walked, walked.position)
    menus = [list_offers(step, device) for device in (1, 2)]
    assert [[offer.title for offer in menu[:2]] for menu in menus] == [
        ["Submit X", "Time out now"],
        ["Isolate", "Move to the other side"],
    ]
    for offer in (*menus[0], *menus[1]):
        after(RAFT, *scene, offer.line)


def test_a_device_moves_to_the_other_side():
    _, walked = after(RAFT, "partition 0 1 | 2 3 4", "move 3 to 0")
    assert walked.emulator.fault_injector.partition_sides == [[[0, 1, 3], [2, 4]]]


def test_undo_leaves_the_run_as_if_nothing_had_been_done():
    (_, undone) = after(RAFT, 10, "crash 1", 10)
    (_, untouched) = after(RAFT, 30)
    undone.undo()
    undone.go_to(30)
    assert picture(undone)[1:] == picture(untouched)[1:]
    assert len(undone.branches()) == 2


def test_an_action_at_the_end_is_done_at_the_step_before():
    config = RunConfig(19, "TwoPhaseCommit", "sync", 4, 1, SOLUTIONS, checks=("all",))
    config, walked = after(config, 9, "crash 0")
    assert verdict(config, walked).headline.startswith("Blocked")
    walked.do("restart 0")
    ending = verdict(config, walked)
    assert any("3 of 3 have decided" in judgement.detail for judgement in ending.judgements)
    assert ending.tone == "good"


def test_an_operation_is_a_step_with_its_own_sentence():
    config, walked = after(STORE, 1)
    assert (
        "client 3" in to_plain_text(Lookahead().describe_step(config, walked, 1).sentence).lower()
    )
    assert walked.last.kind == "invoke"


def test_a_script_counts_only_messages_unless_it_asks():
    _, walked = in_steps(STORE)
    walked.step()
    assert walked.last.kind == "send"


@pytest.mark.parametrize("operations", [False, True])
def test_a_recording_keeps_the_way_in_which_its_steps_were_counted(tmp_path, operations):
    config, walked = in_steps(STORE, operations=operations)
    walked.go_to(20)
    walked.do("crash 1")
    walked.go_to(40)
    save_recording(config, walked, tmp_path / "run.jsonl")
    _, opened = open_recording(tmp_path / "run.jsonl", SOLUTIONS, operations=True)
    assert (opened.position, picture(opened)[1:]) == (40, picture(walked)[1:])


DEVICE = st.integers(0, 4)
ACTIONS = st.one_of(
    st.integers(1, 25),
    st.sampled_from(["live", "end", "heal", "swap", "partition 0 1 | 2 3"]),
    *(DEVICE.map(line.format) for line in ("timeout {}", "crash {}", "restart {}", "pause {}")),
    *(DEVICE.map(line.format) for line in ("request {} put", "request {} enter", "move {} to 0")),
)


@pytest.mark.slow
@settings(max_examples=25)
@given(st.sampled_from([STORE, TOKEN]), st.lists(ACTIONS, max_size=10))
def test_any_live_run_replays_from_its_file(tmp_path_factory, config, lines):
    config, walked = after(replace(config, checks=()), "live")
    for line in lines:
        with contextlib.suppress(UsageError):
            walked.go_to(walked.position + line) if isinstance(line, int) else walked.do(line)
    file = tmp_path_factory.mktemp("live") / "run.jsonl"
    save_recording(config, walked, file)
    _, opened = open_recording(file, config.exercises, operations=True)
    assert picture(opened)[1:] == picture(walked)[1:]
    assert not run(replay=file, exercises=config.exercises, checks=["none"]).run.departure
    assert not walked.emulator.failures or walked.emulator.deadlocked


@pytest.mark.parametrize(
    ("workload", "error"),
    [
        (Workload(clients="Client"), "clients of a workload must be a tuple"),
        (Workload({"put it": ClientRequest(print)}), "one word"),
        (Workload({"put": print}), "must be a ClientRequest"),
        (Workload({"put": ClientRequest(print, {"key": ()})}), "suggestions for each name"),
        (
            Workload({"put": ClientRequest(print, words="put {key}")}),
            "only the names of its values",
        ),
        (Workload({"put": ClientRequest(lambda device: 0, {"key": "x"})}), "takes .device, key"),
        (Workload({"put": ClientRequest(print, refuses="no")}), "refuses must be a function"),
        (Workload(stop=lambda: None), "stop of a workload must be a function that takes a device"),
        (Workload(waives="fairness"), "waives a tuple of names"),
    ],
)
def test_a_mistake_in_a_declaration_is_named(workload, error):
    with pytest.raises(UsageError, match=error):
        load_workload(Algorithm(workload=workload))


def test_the_flag_is_for_a_run_in_steps():
    assert "--live steps through a new simulated run" in refusal(
        *PING, "--type", "process", "--live"
    )


def test_a_request_is_left_out_by_who_steps_back_from_it_and_acts_differently():
    _, walked = after(RAFT, "live", "timeout 1", "request 1 submit")
    walked.back()
    walked.do("crash 0")
    assert [action.kind for action in walked.branch.actions] == ["live", "timeout", "crash"]


def test_a_run_that_was_live_is_so_again_after_an_action_at_its_end():
    _, walked = after(TOKEN, "live", "request 2 enter", "end", 999, "request 1 enter", 999)
    assert walked.is_waiting
    assert [device for device, _ in kinds(walked, "enter")] == [2, 1]


def next_change(config, walked):
    steps = range(walked.position + 1, 10_000)
    number = Lookahead().find_next_stop(config, walked, steps, StepFilter(changes=True))
    walked.go_to(number)
    return to_plain_text(Lookahead().describe_step(config, walked, number).sentence)


def test_a_change_of_a_mark_is_the_headline_although_its_message_is_lost():
    config, walked = after(RAFT, "live", "partition 0 | 1 | 2 | 3 | 4")
    assert next_change(config, walked).endswith("is lost at the partition")  # its first effect
    assert "starts an election" in next_change(config, walked)


@pytest.mark.very_slow
def test_the_step_after_a_commit_is_no_change_and_the_search_for_one_ends():
    config, walked = after(replace(RAFT, devices=4), "live", "timeout 1", 12, "request 1 submit")
    told = [next_change(config, walked) for _ in range(5)]
    assert sum(" commits " in sentence for sentence in told) == 3
    with pytest.raises(NoChange, match="unless you act"):
        next_change(config, walked)


def test_a_request_that_is_never_finished_is_named_and_the_verdict_is_not_good():
    found = verdict(*after(STORE, "live", "crash 0", "crash 1", "request 4 put k v"))
    assert found.tone != "good"
    assert "client 4 has not finished your request to put" in str(found)


def test_a_request_at_the_limit_of_a_run_is_served():
    _, walked = after(replace(RAFT, max_time=0.1), 999, "request 5 submit X")
    assert (walked.is_live, walked.last.kind) == (True, "request")


def test_a_replay_does_not_blame_the_program_for_what_its_workload_has_changed(tmp_path):
    bully = RunConfig(7, "Bully", "sync", 3, 1, SOLUTIONS)
    config, walked = after(bully, "live", "request 0 elect", "end", 999)
    save_recording(config, walked, tmp_path / "run.jsonl")
    assert not run(replay=tmp_path / "run.jsonl", exercises=SOLUTIONS).run.emulator.warnings
