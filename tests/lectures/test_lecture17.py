"""Lecture 17: remote procedure calls.

The tasks are a client that retries, a server that executes once, a server that forgets and, as a
bonus, primary-backup replication.

A bug that shows only in an edge case costs one case of a task. So in each task, only one case has a
single client, only one has more than ten, and only one has runs in rounds.

The stories, checks and runs that these cases use are in the package `lecture17` beside this file.
"""

from functools import partial

from emulators.api.suites import case
from tests.lectures.lecture17.call_stories import (
    LosesDone,
    all_old_replies_come_again,
    equal_calls_and_their_duplicates,
    old_replies_keep_coming,
    the_first_replies_are_lost,
    the_server_is_cut_off,
)
from tests.lectures.lecture17.checks import (
    a_retry_keeps_its_number,
    all_calls_are_made,
    by_hand,
    few_messages,
    nothing_is_sent_twice,
)
from tests.lectures.lecture17.replication_steps import BACKUP, PRIMARY
from tests.lectures.lecture17.replication_stories import (
    a_replaced_backup_acknowledges_late,
    a_replica_is_cut_off_from_the_start,
    the_backup_is_not_heard,
    the_backups_take_turns,
    the_primary_hears_of_no_view,
    the_primary_is_alone_for_a_while,
    the_primary_is_cut_off,
    the_state_does_not_arrive,
    the_view_server_hears_nobody,
    two_replicas_crash,
)
from tests.lectures.lecture17.runs import (
    ASYNC,
    CALL_RULES,
    CLIENT_GUARANTEES,
    ECHOING_NETWORK,
    SERVER_GUARANTEES,
    SHORT,
    STORE_GUARANTEES,
    SYNC,
    build_long_run,
    build_short_run,
    check_replication,
    check_replication_story,
    check_story,
    require_duplicate_detection,
    require_single_execution,
)
from tests.lectures.lecture17.settings import BUSY_CLIENTS, MANY_CALLS, RETRY_TIME, SLOW_CLIENTS
from tests.lectures.lecture17.view_change_search import search_change_of_view

# -- task 1: retry


@case("Retrying", task="1", hint="send a Request, wait for its Reply, and return the result")
def test_a_call_returns_its_result(submission):
    """Without faults, a call sends one request and returns its result."""
    rules = (*CALL_RULES, nothing_is_sent_twice, few_messages)
    for settings in (BUSY_CLIENTS, SLOW_CLIENTS):
        runs = submission.runs(types=ASYNC, devices=(3,), seeds=1, settings=settings, limits=SHORT)
        runs.satisfy("all", all_calls_are_made, by_hand, rules=rules)


@case("Retrying", task="1", after=[test_a_call_returns_its_result])
def test_the_client_asks_until_it_is_answered(submission):
    """A client retries, neither too often nor too rarely, until it is answered."""
    guarantees = (*CLIENT_GUARANTEES, a_retry_keeps_its_number)
    check_story(submission, the_server_is_cut_off, guarantees, settings=BUSY_CLIENTS)


@case("Retrying", points=1.5, task="1", after=[test_the_client_asks_until_it_is_answered])
def test_an_old_reply_changes_nothing(submission):
    """A late or duplicated reply is not mistaken for another one and triggers no request."""
    check_story(submission, old_replies_keep_coming, CLIENT_GUARANTEES)
    check_story(submission, the_first_replies_are_lost, CLIENT_GUARANTEES)
    settings = {**MANY_CALLS, "PAUSE": 0.1}
    check_story(submission, all_old_replies_come_again, CLIENT_GUARANTEES, settings=settings)


@case(
    "Retrying",
    points=0.5,
    task="1",
    needs=[test_a_call_returns_its_result],  # Making no calls would pass.
    after=[test_an_old_reply_changes_nothing],
)
def test_calls_survive_an_adversary(submission):
    """Despite faults, every call returns its own result, also in rounds or with a single client."""
    submission.stress(runs=16, devices=(2, 3)).satisfy(rules=CALL_RULES)
    runs = submission.runs(types=SYNC, devices=(2, 3), seeds=1, settings=SLOW_CLIENTS, limits=SHORT)
    runs.satisfy("all", all_calls_are_made, rules=(*CALL_RULES, nothing_is_sent_twice))
    short_outage = partial(the_server_is_cut_off, outage=RETRY_TIME)
    check_story(submission, short_outage, CLIENT_GUARANTEES, settings=BUSY_CLIENTS, types=SYNC)


# -- task 2: exactly once


@case("ExactlyOnce", points=2.5, task="2", after=[test_calls_survive_an_adversary])
def test_a_copy_is_answered_but_not_executed(submission):
    """A retried request is not executed and gets the original result."""
    runs = build_short_run(submission, devices=4)
    runs.satisfy("all", all_calls_are_made, rules=(*CALL_RULES, few_messages))
    require_duplicate_detection(submission)


@case("ExactlyOnce", points=1.5, task="2", after=[test_a_copy_is_answered_but_not_executed])
def test_the_store_is_linearizable(submission):
    """The store is linearizable and answers: under faults, in rounds, with one client or many."""
    require_single_execution(submission)
    submission.stress(runs=24, devices=(2, 3, 4)).satisfy(rules=CALL_RULES)
    check_story(submission, equal_calls_and_their_duplicates, STORE_GUARANTEES)
    runs = submission.runs(types=SYNC, devices=(2, 4), seeds=1, settings=BUSY_CLIENTS, limits=SHORT)
    runs.satisfy("all", all_calls_are_made, rules=CALL_RULES)


# -- task 3: forget


@case("Forgetful", points=2, task="3", after=[test_calls_survive_an_adversary])
def test_the_memory_is_bounded(submission):
    """The server's state does not grow with the number of requests, from one client or two."""
    require_duplicate_detection(submission)
    guarantees = ("all_answered", "bounded_memory")
    # The state may grow a little for each client, so a single client shows a slow leak best.
    build_long_run(submission, devices=2).satisfy(*SERVER_GUARANTEES, *guarantees, each=True)
    # Executing a late duplicate costs only the last case of this task.
    build_long_run(submission, devices=3, network=ECHOING_NETWORK).satisfy(*guarantees, each=True)


@case("Forgetful", task="3", after=[test_the_memory_is_bounded])
def test_answers_that_have_arrived_are_forgotten(submission):
    """Once all clients have terminated, the server holds none of their answers, also in rounds."""
    runs = submission.runs(devices=(3, 5), seeds=2, settings=BUSY_CLIENTS, limits=SHORT)
    guarantees = (*STORE_GUARANTEES, "termination", "answers_forgotten", all_calls_are_made)
    runs.satisfy(*guarantees, rules=(*CALL_RULES, few_messages), each=True)
    run_without_done = build_short_run(submission, devices=4, adversary=LosesDone)
    run_without_done.satisfy(*SERVER_GUARANTEES, "answers_forgotten", rules=CALL_RULES)
    require_duplicate_detection(submission)


@case("Forgetful", points=2, task="3", after=[test_calls_survive_an_adversary])
def test_what_is_forgotten_is_not_executed_again(submission):
    """Even with many clients, a forgotten call is not executed again, and every call returns."""
    require_single_execution(submission)
    check_story(submission, equal_calls_and_their_duplicates, SERVER_GUARANTEES)
    echoing_run = build_short_run(submission, devices=4, network=ECHOING_NETWORK)
    echoing_run.satisfy(*SERVER_GUARANTEES, "answers_forgotten", rules=CALL_RULES)
    runs = submission.stress(runs=16, devices=(3, 4), constants={"OPERATIONS": (3, 8)})
    guarantees = (*STORE_GUARANTEES, "all_answered", "termination", "answers_forgotten")
    runs.satisfy(*guarantees, rules=CALL_RULES, each=True)


# -- task 4 (bonus): primary and backup


@case(
    "PrimaryBackup",
    bonus=True,
    points=2,
    task="4",
    hint="a new backup needs the store and the table of results before the view is confirmed",
)
def test_the_store_survives_crashes(submission):
    """The store works in rounds too. If two replicas crash in turn, each call counts once."""
    runs = submission.runs(devices=(6,), seeds=1, settings=BUSY_CLIENTS, limits=SHORT)
    check_replication(runs, "answered_unless_stuck", "termination", all_calls_are_made)
    check_replication_story(submission, two_replicas_crash(PRIMARY, BACKUP, write="append"))
    check_replication_story(submission, two_replicas_crash(BACKUP, PRIMARY, write="put"))
    check_replication_story(submission, the_primary_is_alone_for_a_while)
    check_replication_story(submission, a_replica_is_cut_off_from_the_start(PRIMARY))
    check_replication_story(submission, a_replica_is_cut_off_from_the_start(BACKUP))


@case(
    "PrimaryBackup",
    bonus=True,
    points=2,
    task="4",
    after=[test_the_store_survives_crashes],
    hint="a replica that is cut off is still alive, and believes that its old view is current",
)
def test_no_two_primaries_answer(submission):
    """A replaced primary answers nothing, and a backup without the state does not take over."""
    check_replication_story(submission, the_primary_is_cut_off)
    check_replication_story(submission, the_primary_hears_of_no_view("get", "x"))
    check_replication_story(submission, the_primary_hears_of_no_view("append", "x", "q"))
    check_replication_story(submission, the_state_does_not_arrive)
    check_replication_story(submission, the_view_server_hears_nobody)
    search_change_of_view(submission)


@case(
    "PrimaryBackup",
    bonus=True,
    points=2,
    task="4",
    after=[test_no_two_primaries_answer],
    hint="any message may be delayed or duplicated, including a view, the state and an "
    "acknowledgment",
)
def test_the_replicated_store_is_linearizable(submission):
    """The replicated store is linearizable despite all faults, even with a single client."""
    check_replication_story(submission, the_backup_is_not_heard)
    check_replication_story(submission, the_backups_take_turns)
    check_replication_story(submission, a_replaced_backup_acknowledges_late)
    check_replication(submission.stress(runs=10), "answered_unless_stuck")
    network = {"crash": [{"device": PRIMARY, "at": "1s"}]}
    settings = {"OPERATIONS": 3, "PAUSE": 2.0}  # The calls go on after the crash.
    runs = submission.runs(
        types=ASYNC, devices=(5,), seeds=1, network=network, settings=settings, mix=()
    )
    check_replication(runs, "answered_unless_stuck")
