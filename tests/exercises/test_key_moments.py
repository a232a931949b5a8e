"""What the lectures say at the key moments of live runs, and when they say nothing."""

import re
from contextlib import closing
from dataclasses import replace

import pytest

from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.views.visualization.failure.wording import promote_failure_to_headline
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.sentences import to_plain_text
from tests.framework.views.visualization.sentence_facts import list_numbers

SOLUTIONS = PROJECT_ROOT / "tests" / "solutions"


def key_moments(config, *actions, is_live=True):
    """Return the lecture's key moments. A number among the actions stands for so many steps."""
    config, stepper = in_steps(config, operations=True)
    with closing(stepper), closing(Lookahead()) as lookahead:
        for action in ("live", *actions) if is_live else actions:
            if isinstance(action, int):
                stepper.go_to(stepper.position + action)
            else:
                stepper.do(action)
                stepper.follow()
        sentences = []
        number = stepper.position
        while number >= 0:
            moment = lookahead.describe_step(config, stepper, number).key_moment
            if moment is not None:  # After an action, there is none until the next one.
                if moment.lecture_sentence:
                    sentences.insert(0, to_plain_text(moment.lecture_sentence))
                number = moment.step
            number -= 1
        return sentences


def solved(lecture, algorithm, network, devices):
    return RunConfig(lecture, algorithm, network, devices, 1, SOLUTIONS)


def edited(config, folder, old, new):
    """Return a run of the reference solution with one change."""
    name = f"exercise{config.lecture}.py"
    source = (SOLUTIONS / name).read_text(encoding="utf-8")
    assert old in source
    (folder / name).write_text(source.replace(old, new), encoding="utf-8")
    return RunConfig(config.lecture, config.algorithm, config.type, config.devices, 1, folder)


@pytest.mark.slow
def test_the_token_says_why_it_overtakes_an_earlier_request(snapshot):
    requests = ("request 3 enter", 1, "request 2 enter", "request 1 enter", 20)
    moments = key_moments(solved(4, "SuzukiKasami", "sync", 4), *requests)
    assert len(moments) == 3
    assert moments == snapshot


@pytest.mark.slow
def test_each_of_many_requests_gets_its_key_moment():
    requests = [f"request {device} enter" for device in range(5)]
    assert len(key_moments(solved(4, "TokenRing", "sync", 5), *requests, 30)) == 5


def test_maekawa_names_the_devices_that_wait_for_each_other(snapshot):
    requests = ("hold from 0 to 1", "request 0 enter", "request 1 enter", 8, "release", 20)
    (moment,) = key_moments(solved(4, "Maekawa", "sync", 2), *requests)
    assert moment == snapshot


def test_maekawa_finds_no_circle_where_one_device_only_waits_for_another(snapshot):
    requests = ("request 0 enter", 12, "request 3 enter", 60)
    moments = key_moments(solved(4, "Maekawa", "sync", 4), *requests)
    assert len(moments) == 2
    assert moments == snapshot


PAXOS = solved(6, "PAXOS", "sync", 5)
DUEL = ("request 0 propose", 10, "request 4 propose", 72)


@pytest.mark.slow
def test_paxos_rejects_a_proposal_chooses_a_value_and_adopts_it(snapshot):
    moments = key_moments(PAXOS, *DUEL)
    assert len(moments) == 4
    assert moments == snapshot


@pytest.mark.slow
def test_an_acceptor_that_breaks_its_promise_is_not_said_to_reject(tmp_path, snapshot):
    config = edited(PAXOS, tmp_path, "if msg.uid >= self._promised_id:", "if True:")
    moments = key_moments(config, *DUEL)
    assert not any("RequestAccept" in moment for moment in moments)
    assert moments == snapshot


@pytest.mark.slow
def test_bully_names_each_leader_and_the_one_that_gives_way(snapshot):
    actions = ("request 0 elect", 40, "crash 3", "request 1 elect", 40, "restart 3", 40)
    moments = key_moments(solved(7, "Bully", "sync", 4), *actions)
    assert len(moments) == 4
    assert moments == snapshot


CHORD = solved(11, "ChordNetwork", "sync", 8)


@pytest.mark.slow
def test_a_lookup_says_why_it_takes_each_hop(snapshot):
    moments = key_moments(CHORD, "request 0 get 42", 10)
    assert len(moments) == 4
    assert moments == snapshot


def test_a_hop_that_ignores_the_fingers_gets_no_reason(tmp_path):
    config = edited(CHORD, tmp_path, "reversed(self.routing_data.finger_table)", "()")
    assert key_moments(config, "request 0 get 42", 3) == []


BANK = solved(13, "Bank", "sync", 5)
TRANSFER_AND_MARKERS = ("request 0 transfer 100 1", "request 1 snapshot", 30)


@pytest.mark.slow
def test_a_snapshot_ends_with_its_total(snapshot):
    *_, in_transit, _, total = key_moments(BANK, *TRANSFER_AND_MARKERS)
    assert {2900, 100, 3000} <= set(list_numbers(total))
    assert [in_transit, total] == snapshot


@pytest.mark.slow
def test_a_snapshot_that_misses_money_says_so(tmp_path, snapshot):
    config = edited(BANK, tmp_path, "if message.source in record.open:", "if False:")
    total = key_moments(config, *TRANSFER_AND_MARKERS)[-1]
    assert {2900, 0, 3000} <= set(list_numbers(total))
    assert total == snapshot


@pytest.mark.slow
def test_a_stale_leader_cannot_commit_and_loses_its_entry(snapshot):
    stale = (14, "partition 0", "request 0 submit X", 3)
    majority = ("timeout 1", 12, "request 1 submit Y", 14)
    moments = key_moments(solved(18, "Replication", "async", 4), *stale, *majority, "heal", 15)
    assert len(moments) == 6
    assert moments == snapshot


@pytest.mark.slow
def test_a_leader_steps_down_and_overwrites_in_one_sentence(snapshot):
    stale = (28, "request 0 submit X", 28, "partition 0 1", "request 0 submit Y", 90)
    majority = ("request 4 submit Z", 22, "heal", 50)
    sentences = key_moments(solved(18, "Replication", "sync", 6), *stale, *majority)
    assert {"Y", "Z"} <= set(re.findall(r"\w+", sentences[-1]))
    assert sentences[-1] == snapshot


@pytest.mark.slow
def test_a_restarted_acceptor_reports_its_value(snapshot):
    first = ("request 0 propose 1", 60, "restart 0", "restart 1", "restart 2", "partition 3 4")
    sentences = key_moments(solved(6, "PAXOS", "sync", 5), *first, "request 0 propose 9", 60)
    assert {1, 9} <= set(list_numbers(sentences[-1]))
    assert sentences[-1] == snapshot


@pytest.mark.slow
def test_a_restarted_proposer_takes_a_new_number(snapshot):
    first = ("request 0 propose 1", 3, "restart 0", "request 0 propose 9", 80)
    (moment,) = key_moments(solved(6, "PAXOS", "sync", 5), *first)
    assert "#5" in moment
    assert moment == snapshot


@pytest.mark.slow
def test_a_mapper_that_crashes_after_its_report_is_replaced(tmp_path, snapshot):
    settings = {"BOOKS_FOLDER": "tests/lectures/books", "RESULTS_FOLDER": str(tmp_path)}
    config = replace(solved(9, "BackupMapReduceNetwork", "sync", 6), settings=settings)
    (moment,) = key_moments(config, "request 0 start", 19, "crash 2", 100)
    assert set(list_numbers(moment)) == {2, 3}
    assert moment == snapshot


@pytest.mark.slow
def test_bad_news_about_a_route_comes_before_the_detour(snapshot):
    *_, bad_news, detour = key_moments(solved(2, "LinkFailureRip", "sync", 5), 150)
    assert {3, 2, 5} <= set(list_numbers(bad_news))
    assert {3, 5} <= set(list_numbers(detour))
    assert [bad_news, detour] == snapshot


@pytest.mark.slow
def test_a_log_without_majorities_loses_a_committed_entry(snapshot):
    stale = (6, "partition 0", "request 0 submit X", 14)
    actions = (*stale, "request 1 submit Y", 8, "heal", 16)
    moments = key_moments(solved(18, "Naive", "async", 5), *actions)
    assert [*moments[:3], moments[-1]] == snapshot


def test_a_bank_is_not_blocked_while_the_decision_is_on_its_way(snapshot):
    actions = ("request 0 begin", 9, "hold Decision", 8, "crash 0", 12)
    (moment,) = key_moments(solved(19, "TwoPhaseCommit", "async", 4), *actions)
    assert moment == snapshot


def test_two_phase_commit_says_why_it_blocks(snapshot):
    actions = ("request 0 begin", 9, "crash 0", 8, "restart 0", 6)
    moments = key_moments(solved(19, "TwoPhaseCommit", "async", 4), *actions)
    assert len(moments) == 3
    assert moments == snapshot


def test_a_bank_is_not_said_to_wait_if_another_can_tell_it_the_decision(snapshot):
    actions = ("lose Decision to 3", "request 0 begin", 17, "crash 0", 1)
    _, crash = key_moments(solved(19, "CooperativeCommit", "async", 4), *actions)
    assert 3 in list_numbers(crash)
    assert crash == snapshot


SET = solved(20, "SharedSet", "async", 3)
CONFLICT = ("request 0 add tea", 12, "isolate 0", "request 0 remove tea", "request 1 add tea", 4)


@pytest.mark.slow
def test_an_add_wins_over_a_concurrent_remove(snapshot):
    moments = key_moments(SET, *CONFLICT, "heal", 12)[1:]
    assert len(moments) == 5
    assert moments == snapshot


@pytest.mark.slow
def test_a_set_in_which_the_remove_wins_is_not_said_to_keep_the_add(tmp_path, snapshot):
    config = edited(SET, tmp_path, "(element, (self.index, self.adds))", "(element, (0, 0))")
    moments = key_moments(config, *CONFLICT, "heal", 12)
    assert "tea" not in moments[-1]
    assert moments == snapshot


DYNAMO = solved(20, "Dynamo", "sync", 7)


def test_an_answer_that_comes_after_a_put_has_returned_is_described(snapshot):
    (moment,) = key_moments(DYNAMO, "request 5 put tea", 13)
    assert moment == snapshot


@pytest.mark.slow
def test_siblings_can_be_merged_at_the_step_that_reads_them(snapshot):
    puts = ("partition 0 1 5 | 2 3 4 6", "request 5 put jam", 9, "request 6 put milk", 15)
    merge = ("request 5 get", 11, "request 5 put eggs", 12, "request 6 get", 11)
    assert key_moments(DYNAMO, *puts, "heal", 29, *merge)[-3:] == snapshot


@pytest.mark.slow
def test_raft_refuses_a_candidate_whose_log_is_behind_and_repairs_that_log(snapshot):
    commits = (10, "isolate 2", "request 0 submit X", 8, "request 0 submit Y", 5)
    actions = (*commits, "crash 0", "heal", "timeout 2", 30)
    assert key_moments(solved(18, "Replication", "sync", 4), *actions)[-3:] == snapshot


def test_chang_roberts_does_not_pass_on_a_smaller_candidate(snapshot):
    config = RunConfig(4, "ChangRoberts", "sync", 3, 1, PROJECT_ROOT / "exercises")
    moments = key_moments(config, "request 0 elect", "request 2 elect", 20)
    assert len(moments) == 2
    assert moments == snapshot


@pytest.mark.slow
def test_flooding_stops_at_a_relay_only_if_a_crash_has_hidden_the_value(snapshot):
    # With this seed, device 0 has the smallest value.
    config = replace(solved(6, "FResilientConsensus", "sync", 4), seed=2)
    (relay,) = key_moments(config, 2, "crash 0", 30, is_live=False)
    assert relay == snapshot
    assert key_moments(config, 50, is_live=False) == []


@pytest.mark.slow
def test_a_gfs_primary_resends_a_record_that_is_not_answered(snapshot):
    actions = ("lose ReplicateMessage to 3 for 1", "request 5 append A", 40)
    moments = key_moments(solved(8, "GfsNetwork", "sync", 6), *actions)
    assert len(moments) == 2
    assert moments == snapshot


def test_an_rpc_client_times_out_and_sends_its_call_again(snapshot):
    actions = ("lose Call for 0.3", "request 1 append x ha", 6)
    moments = key_moments(solved(17, "AtLeastOnce", "sync", 3), *actions)
    assert len(moments) == 2
    assert moments == snapshot


def test_a_chord_client_gives_up_a_lookup_that_is_lost(snapshot):
    actions = ("crash 4", "request 0 get 42", 6)
    moments = key_moments(solved(11, "ChordNetwork", "sync", 6), *actions)
    assert 42 in list_numbers(moments[-1])
    assert moments[-1] == snapshot


COUNTER = solved(20, "SharedCounter", "sync", 2)
STATE_IN_TRANSIT = ("request 0 increment 1", 3)


def test_a_duplicated_state_changes_nothing(snapshot):
    moments = key_moments(COUNTER, *STATE_IN_TRANSIT, "duplicate 2", 6)
    assert moments[-1] == snapshot


def test_an_outdated_state_changes_nothing(snapshot):
    actions = (*STATE_IN_TRANSIT, "hold 2", "request 0 increment 1", 12, "release", 6)
    moments = key_moments(COUNTER, *actions)
    assert moments[-1] == snapshot


@pytest.mark.parametrize("network", ["sync", "async"])
def test_cristian_claims_its_bound_only_for_a_clock_that_keeps_it(network, tmp_path, snapshot):
    config = solved(3, "Cristian", network, 3)
    with_bound = key_moments(config, 12, is_live=False)[0]
    config = edited(config, tmp_path, "answer.sent + round_trip / 2 - self.medium.now", "0.001")
    without_bound = key_moments(config, 12, is_live=False)[0]
    assert [with_bound, without_bound] == snapshot


def test_cristian_does_not_call_a_later_correction_a_jump_of_the_clock(snapshot):
    first, _, third, *_ = key_moments(solved(3, "Cristian", "async", 3), 40, is_live=False)
    assert [first, third] == snapshot


def test_paxos_suggests_the_value_that_a_device_prefers():
    config, stepper = in_steps(PAXOS)
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.do("live")
        step = lookahead.describe_step(config, stepper, 0)
    roles = [mark.text for view in step.devices for mark in view.marks if mark.kind == "role"]
    assert [list_numbers(role) for role in roles] == [
        [int(request.values[0])] for request in step.requests
    ]


@pytest.mark.slow
def test_a_message_whose_label_is_only_a_value_is_named_by_its_class(tmp_path):
    source = (PROJECT_ROOT / "exercises" / "exercise4.py").read_text(encoding="utf-8")
    numbered = source.replace("self._type = message_type", "self._type = 0")
    assert numbered != source
    (tmp_path / "exercise4.py").write_text(numbered, encoding="utf-8")
    config, stepper = in_steps(RunConfig(4, "TokenRing", "sync", 3, 1, tmp_path))
    with closing(stepper), closing(Lookahead()) as lookahead:
        lookahead.describe_step(config, stepper, 3)
        assert next(row.text for row in lookahead.rows if row.kind == "send") == "Mutex 0"


@pytest.mark.slow
def test_the_step_of_a_violation_shows_no_key_moment(tmp_path):
    source = (PROJECT_ROOT / "exercises" / "exercise4.py").read_text(encoding="utf-8")
    careless = source.replace("if self._state == State.HELD or (", "if (")
    (tmp_path / "exercise4.py").write_text(careless, encoding="utf-8")
    config, stepper = in_steps(RunConfig(4, "RicartAgrawala", "sync", 3, 1, tmp_path))
    with closing(stepper), closing(Lookahead()) as lookahead:
        steps = (lookahead.describe_step(config, stepper, number) for number in range(200))
        step = next(step for step in steps if step.failure)
        shown = promote_failure_to_headline(step, lookahead.rows)
    assert to_plain_text(step.key_moment.sentence) not in to_plain_text(shown.above)
    assert shown.key_moment is None


SHARDS = solved(21, "MovingTransactions", "async", 6)


@pytest.mark.slow
def test_a_locked_key_makes_a_get_wait(snapshot):
    actions = ("request 4 swap a b", 5, "crash 1", "request 5 get b", 4)
    moments = key_moments(SHARDS, *actions)
    assert len(moments) == 3
    assert moments == snapshot


@pytest.mark.slow
@pytest.mark.parametrize("forgets", [False, True], ids=["remembers", "forgets"])
def test_a_repeated_request_is_said_to_write_nothing_only_if_it_does(forgets, tmp_path, snapshot):
    check = "request.number <= last_number"
    config = edited(SHARDS, tmp_path, check, "False" if forgets else check)
    moments = key_moments(config, "lose Result", "request 4 append b 1", 10)
    assert len(moments) == (0 if forgets else 1)
    assert moments == snapshot


@pytest.mark.slow
def test_a_transaction_does_not_wait_for_its_own_lock(snapshot):
    (moment,) = key_moments(SHARDS, "crash 3", "request 4 swap b c", 20)
    assert moment == snapshot
