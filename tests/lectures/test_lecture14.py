"""Lecture 14: a distributed monitor, built on the token of Suzuki and Kasami.

Students write the four methods that ask for the token and pass it on. They must guarantee that
there is one token, that every device gets in, that no task is lost, and that the token moves only
on request. How requests are numbered and queued, and what an entry costs, are only rules.

The checks and the runs that these cases use are in the package `lecture14` beside this file.
"""

from emulators.api.lectures import textbook
from emulators.api.suites import case, every_case
from tests.lectures.lecture14.bonus_checks import (
    READER_WRITER_ENTRIES,
    SAFE_MONITOR_CHECKS,
    all_read_and_write,
    nobody_works_unheard,
)
from tests.lectures.lecture14.checks import (
    asks_enough,
    asks_everybody,
    build_consumption_check,
    build_task_check,
    gives_it_away,
    one_request_for_an_entry,
    the_token_is_used,
)
from tests.lectures.lecture14.runs import (
    ASYNC,
    BOTH_TYPES,
    BRIEF,
    BUSY,
    LONG,
    SAFE_MONITOR_LIMITS,
    SAFE_MONITOR_SETTINGS,
    STRESS_LIMITS,
    SYNC,
    build_hostile_runs,
    build_runs_with_idle_holder,
    require_concurrent_readers,
    require_demand_driven_token,
    require_message_driven_turns,
    require_one_successor_in_rounds,
)
from tests.lectures.lecture14.scenarios import ONE_SLOW_LINK, ONLY_ONE_WRITER, mute_one_device

REQUEST_METHODS = ("MonitorDevice.request", "MonitorDevice.handle_request")
ALL_METHODS = (*REQUEST_METHODS, "MonitorDevice.handle_token", "MonitorDevice.release")
RULES = ("request_rule", "token_rules")
SHORT_READS = {"ENTRIES": READER_WRITER_ENTRIES, "THINKING": 8}


@every_case
def without_rounds(submission):
    """Rounds are an edge case, so a case has them only if it asks for them."""
    yield submission.with_defaults(types=ASYNC)


# -- task 2: ask for the token


@case(
    "MonitorDevice",
    points=1,
    task="2",
    parts=("MonitorDevice.request",),
    hint="add one to your own rn, and send it to all of self.medium.ids except yourself",
)
def test_who_needs_the_token_asks_all_others(submission):
    """A device that needs the token asks every other device and numbers its requests."""
    runs = submission.runs(devices=(3, 5), seeds=2, limits=BRIEF)
    runs.satisfy(asks_enough, rules=["request_rule", asks_everybody])


@case(
    "MonitorDevice",
    points=1,
    task="2",
    parts=REQUEST_METHODS,
    after=[test_who_needs_the_token_asks_all_others],
    hint="rule 2: "
    "a device that does not need its token answers an open request with it immediately",
)
def test_a_token_that_is_not_used_is_given_away(submission):
    """A device that has the token but does not need it gives it to a device that asks."""
    build_runs_with_idle_holder(submission, devices=(3,)).satisfy("one_token", gives_it_away)
    submission.runs(devices=(3,), seeds=4, limits=BRIEF).satisfy("one_token", gives_it_away)
    require_demand_driven_token(submission)


# -- task 3: pass it on


@case(
    ("MonitorDevice", "BoundedBuffer"),
    points=1,
    task="3",
    parts=ALL_METHODS,
    after=[test_a_token_that_is_not_used_is_given_away],
    hint="a device that has sent the token does not have it anymore",
)
def test_never_two_are_inside(submission):
    """{algorithm}: one token is passed around, and at most one device is inside."""
    runs = submission.runs(devices=(3, 5), seeds=1, limits=LONG)
    runs.satisfy(textbook.MutualExclusion, "one_token", the_token_is_used)
    build_hostile_runs(submission, runs=5).satisfy("mutual_exclusion", "one_token")


@case(
    ("MonitorDevice", "BoundedBuffer"),
    points=2,
    task="3",
    parts=ALL_METHODS,
    after=[test_never_two_are_inside],
    hint="rules 2 and 4: device j has an open request if rn[j] is ln[j] + 1, "
    "and must then get the token in its turn",
)
def test_everybody_gets_in(submission):
    """{algorithm}: every device executes all its tasks, and the run ends by itself."""
    all_tasks_are_executed = build_task_check(submission)
    runs = submission.runs(devices=(3, 8), seeds=1, limits=LONG)
    runs.satisfy(textbook.Termination, all_tasks_are_executed, rules=["token_rules"])
    build_hostile_runs(submission, runs=10).satisfy("termination", rules=["token_rules"])
    require_demand_driven_token(submission)


@case(
    "MonitorDevice",
    points=1,
    task="3",
    parts=ALL_METHODS,
    after=[test_everybody_gets_in],
    hint="rule 4: after each task, the holder queues every device that has an open request, "
    "and sends the token to the first",
)
def test_everybody_gets_in_when_all_want_to(submission):
    """No device starves, even if all keep asking, in rounds, or with 2 or 12 devices."""
    runs = submission.runs(
        types=BOTH_TYPES, devices=(2, 5, 12), seeds=1, settings=BUSY, limits=LONG
    )
    runs += submission.runs(types=SYNC, devices=(2, 3), seeds=2, limits=LONG)
    runs.satisfy(textbook.Termination, "no_task_lost", "no_starvation", rules=RULES)
    submission.stress(runs=8, settings=BUSY, limits=STRESS_LIMITS).satisfy(rules=RULES)
    submission.stress(runs=4, devices=(2,), limits=STRESS_LIMITS).satisfy(rules=RULES)
    submission.stress(runs=4, types=SYNC, limits=STRESS_LIMITS).satisfy(rules=RULES)
    require_demand_driven_token(submission, the_token_is_used)


@case(
    ("MonitorDevice", "BoundedBuffer"),
    points=2,
    task="3",
    parts=ALL_METHODS,
    after=[test_everybody_gets_in],
    hint="rule 3: the state travels in the token, and a device restores it when the token arrives",
)
def test_no_task_is_lost(submission):
    """{algorithm}: the state in the token reflects every task that was executed."""
    build_hostile_runs(submission, runs=4).satisfy("no_task_lost")
    require_demand_driven_token(submission, the_token_is_used)


@case(
    "BoundedBuffer",
    points=1,
    task="3",
    parts=ALL_METHODS,
    after=[test_no_task_is_lost],
    hint="restore the state from the token's bytes, and send the current state with the token",
)
def test_every_item_is_consumed_once(submission):
    """Every item that is produced is consumed once, also in rounds and with 2 devices."""
    each_item_is_consumed_once = build_consumption_check(submission)
    runs = submission.runs(types=BOTH_TYPES, devices=(2, 3, 6), seeds=1, limits=LONG)
    runs.satisfy(each_item_is_consumed_once, "one_token")
    require_demand_driven_token(submission)


@case(
    "MonitorDevice",
    points=1,
    task="3",
    parts=ALL_METHODS,
    after=[test_everybody_gets_in],
    hint="a request that was already served must not be served again, even if it arrives late",
)
def test_an_entry_costs_no_more_than_it_must(submission):
    """An entry costs at most one request to every other device, plus the token."""
    runs = build_hostile_runs(submission, runs=6)
    runs.satisfy("termination", rules=[one_request_for_an_entry])
    require_demand_driven_token(submission, the_token_is_used)


@case(
    "MonitorDevice",
    points=1,
    task="3",
    parts=ALL_METHODS,
    after=[test_no_task_is_lost],
    hint="rule 2: rn[j] never decreases, and only an open request gets the token",
)
def test_late_requests_do_no_harm(submission):
    """Late requests change nothing: the token goes only to devices that wait for it."""
    for thinking in (3, 20):
        runs = submission.runs(
            devices=(3, 4),
            seeds=5,
            network=ONE_SLOW_LINK,
            settings={"FINISH_ROUNDS": 400, "THINKING": thinking, "ENTRIES": 8},
            limits=LONG,
        )
        runs.satisfy(textbook.Termination, "no_task_lost", rules=RULES)
    require_demand_driven_token(submission, the_token_is_used)


# -- task 5 (bonus): readers and writers


@case(
    "ReadersWriters", bonus=True, task="5", hint="a writer waits until the number of readers is 0"
)
def test_a_writer_is_alone(submission):
    """ReadersWriters: every device does its reads or writes, and a writer is alone."""
    runs = submission.runs(devices=(3, 6), seeds=1, settings=SHORT_READS, limits=LONG)
    runs.satisfy("mutual_exclusion", "writer_alone", all_read_and_write)
    build_hostile_runs(submission, runs=8).satisfy("mutual_exclusion", "writer_alone")
    muted_runs = submission.runs(devices=(3,), seeds=2, network=mute_one_device, limits=BRIEF)
    muted_runs.satisfy(nobody_works_unheard)


@case(
    "ReadersWriters",
    bonus=True,
    task="5",
    needs=[test_a_writer_is_alone],
    hint="a reader does not keep the token while it reads: it counts itself, reads, and leaves",
)
def test_readers_work_at_the_same_time(submission):
    """ReadersWriters: reads can overlap, and the rest also works in rounds or with 2 devices."""
    long_reads = {"ENTRIES": READER_WRITER_ENTRIES, "THINKING": 20}
    runs = submission.runs(
        types=SYNC,
        devices=(6,),
        seeds=10,
        network=ONLY_ONE_WRITER,
        settings=long_reads,
        limits=LONG,
    )
    require_concurrent_readers(runs)
    submission = submission.with_defaults(seeds=1, settings=SHORT_READS, limits=LONG)
    runs = submission.runs(devices=(2,)) + submission.runs(types=SYNC, devices=(2, 3, 6))
    runs.satisfy("mutual_exclusion", "writer_alone", all_read_and_write)


# -- task 6 (bonus): failures


@case(
    "SafeMonitorDevice",
    bonus=True,
    points=1,
    task="6",
    hint="any message can be lost, even the token; a request may be repeated with the same number",
)
def test_lost_messages_stop_nobody(submission):
    """Every device executes all its tasks, even when messages are lost, with or without rounds."""
    runs = submission.runs(
        types=BOTH_TYPES,
        devices=(3, 4),
        seeds=3,
        network={"loss": 0.05},
        settings=SAFE_MONITOR_SETTINGS,
        limits=SAFE_MONITOR_LIMITS,
    )
    runs.satisfy(*SAFE_MONITOR_CHECKS)
    require_message_driven_turns(submission)


@case(
    "SafeMonitorDevice",
    bonus=True,
    points=2,
    task="6",
    hint="the token can be lost in a crash, and still only one device may be inside at a time",
)
def test_a_device_that_fails_stops_nobody(submission):
    """When a device crashes, with or without the token, the others continue, one at a time."""
    runs = submission.stress(
        runs=16,
        faults=("crash",),
        settings=SAFE_MONITOR_SETTINGS,
        limits=SAFE_MONITOR_LIMITS,
    )
    runs.satisfy(*SAFE_MONITOR_CHECKS)
    require_one_successor_in_rounds(submission)
    require_message_driven_turns(submission)
