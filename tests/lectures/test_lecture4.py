"""Lecture 4: mutual exclusion and election.

Five algorithms for mutual exclusion and two elections are provided, and must keep working. The
tasks with points are all a bonus: a token ring that survives failures, work in a thread, and steps
that break a flawed algorithm.

The checks and the runs that these cases use are in the package `lecture04` beside this file.
"""

from emulators.api.lectures import textbook
from emulators.api.suites import Bounds, Failed, case
from tests.lectures.lecture04.checks import (
    all_name_the_largest,
    everyone_works,
    late_messages_undo_nothing,
)
from tests.lectures.lecture04.excuses import excusing_timing_failures
from tests.lectures.lecture04.ring import (
    RING,
    check_ring,
    has_own_late_joiner,
    require_direct_handovers,
    require_heartbeats,
    require_message_driven_turns,
    require_newcomer_to_enter,
    require_recovery,
    require_single_token,
    those_that_live_go_on,
)
from tests.lectures.lecture04.runs import (
    ASYNC,
    BOTH_TYPES,
    LONG,
    SHORT,
    SOME_VERY_LATE,
    SYNC,
    crash_largest_device,
    crash_last_device_later,
    start_last_device_late,
)
from tests.lectures.lecture04.steps import read_steps, require_starvation, with_given_algorithms
from tests.lectures.lecture04.threads import (
    choose_threaded_class,
    require_named_algorithm,
    require_responsiveness,
    require_worker_thread,
)

DEADLOCK_FREE_LOCKS = ("Centralised", "TokenRing", "RicartAgrawala", "SuzukiKasami")
ALL_LOCKS = (*DEADLOCK_FREE_LOCKS, "Maekawa")
THREADED_LOCKS = tuple(f"Async{name}" for name in DEADLOCK_FREE_LOCKS)
TYPES_BY_ELECTION = {"ChangRoberts": BOTH_TYPES, "Bully": SYNC}  # Bully counts rounds.
RING_CHECKS = (textbook.MutualExclusion, those_that_live_go_on)


# -- provided: mutual exclusion


@case(ALL_LOCKS, given=True)
def test_never_two_are_inside(submission):
    """{algorithm}: at most one device is in the critical section (ME1)."""
    with excusing_timing_failures(submission):
        submission.runs(devices=(2, 3, 5), seeds=2, limits=LONG).satisfy(textbook.MutualExclusion)
        submission.stress(runs=24, devices=(3, 4, 6)).satisfy("mutual_exclusion")
        submission.schedules(devices=2, states=2_000).satisfy("mutual_exclusion")


@case(
    DEADLOCK_FREE_LOCKS,
    given=True,
    needs=[test_never_two_are_inside],
    hint="every request must be granted in the end",
)
def test_everyone_gets_in(submission):
    """{algorithm}: every device that wants to enter gets in, repeatedly (ME2)."""
    with excusing_timing_failures(submission):
        runs = submission.runs(devices=(2, 3, 5), seeds=4, max_rounds=300, max_time=30)
        runs.satisfy(textbook.EveryoneEnters, textbook.Fairness, everyone_works)
        submission.schedules(devices=3, states=4_000, bounds=Bounds(work=1)).satisfy("can_finish")


@case(
    DEADLOCK_FREE_LOCKS,
    given=True,
    needs=[test_everyone_gets_in],
    hint="an old message may arrive after a newer one, and must not undo its effect",
)
def test_late_messages_do_no_harm(submission):
    """{algorithm}: every device gets in, no matter how late some messages are."""
    with excusing_timing_failures(submission):
        runs = submission.runs(
            types=ASYNC, devices=(3,), seeds=8, network=SOME_VERY_LATE, max_time=200
        )
        runs.satisfy(textbook.MutualExclusion, late_messages_undo_nothing)


# -- provided: elections


@case(
    tuple(TYPES_BY_ELECTION),
    given=True,
    hint="every device has to learn who has won",
)
def test_all_agree_on_the_largest(submission):
    """{algorithm}: all devices name the same leader, the largest index."""
    types = TYPES_BY_ELECTION[submission.algorithm]
    submission.runs(types=types, devices=(2, 3, 5, 8), seeds=10).satisfy(all_name_the_largest)


@case(
    "Bully",
    given=True,
    needs=[test_all_agree_on_the_largest],
    hint="a device gives way only to a larger one that answers",
)
def test_the_largest_that_is_alive_leads(submission):
    """{algorithm}: when the largest device has failed, the others agree on the next largest."""
    runs = submission.runs(types=SYNC, devices=(3, 5), seeds=5, network=crash_largest_device)
    runs.satisfy(all_name_the_largest)


# -- task 5 (bonus): a token ring that survives failures
#
# So that one slip costs one case, only the first case has two devices, and only the third needs the
# ring to outlive device 0. Only the fourth needs it to work in `sync`, or without the last device.


@case(RING, bonus=True, points=1, task="5.1")
def test_the_ring_works_while_nobody_fails(submission):
    """Without failures, 2 to 5 devices send heartbeats and keep working, never two at once."""
    check_ring(submission, *RING_CHECKS, types=ASYNC, devices=(2, 3, 5), seeds=2)
    require_message_driven_turns(submission)
    require_heartbeats(submission)


@case(
    RING,
    bonus=True,
    points=2,
    task="5.2",
    after=[test_the_ring_works_while_nobody_fails],
    hint="two things have to be repaired when a device fails: the ring, and perhaps the token",
)
def test_the_ring_survives_a_failure(submission):
    """When a device fails, with or without the token, the others continue as a ring."""
    require_recovery(submission)
    require_direct_handovers(submission)
    require_message_driven_turns(submission)


@case(
    RING,
    bonus=True,
    points=2,
    task="5.2",
    after=[test_the_ring_survives_a_failure],
    hint="exactly one device creates the new token, and an old one that turns up must not count",
)
def test_a_lost_token_is_replaced_by_one_only(submission):
    """After failures, even of device 0, exactly one new token is created, and work goes on."""
    require_single_token(submission)
    require_message_driven_turns(submission)


@case(
    RING,
    bonus=True,
    points=2,
    task="5.3",
    after=[test_the_ring_works_while_nobody_fails],
    hint="messages sent to a device before it starts are lost, so it and the others have yet to "
    "learn of each other",
)
def test_a_new_device_joins_the_ring(submission):
    """The last device may start late and join the ring, or fail. All others work, also in sync."""
    options = {"types": BOTH_TYPES, "devices": (3, 5)}
    if has_own_late_joiner(submission):
        check_ring(submission, *RING_CHECKS, seeds=1, **options)
    else:
        check_ring(submission, *RING_CHECKS, seeds=3, network=start_last_device_late, **options)
        if submission.is_original:
            require_newcomer_to_enter(submission)
    check_ring(submission, *RING_CHECKS, seeds=1, network=crash_last_device_later, **options)
    require_message_driven_turns(submission)


# -- task 6 (bonus): work in a thread
#
# Only the second case has two devices, or `sync`.


@case(THREADED_LOCKS, bonus=True, points=1, task="6")
def test_work_beside_lets_never_two_in(submission):
    """{algorithm}: the work is done in a thread, and at most one device is inside."""
    submission = choose_threaded_class(submission)
    rules = ["kept_while_inside"]
    runs = submission.runs(types=ASYNC, devices=(3, 4), seeds=1, limits=SHORT)
    runs.satisfy("mutual_exclusion", rules=rules)
    submission.stress(runs=12, devices=(3, 4, 5)).satisfy("mutual_exclusion", rules=rules)
    require_named_algorithm(submission)
    require_worker_thread(submission)


@case(
    THREADED_LOCKS,
    bonus=True,
    points=1,
    task="6",
    needs=[test_work_beside_lets_never_two_in],
    hint="the thread calls release() after its work, and every request is answered in the end",
)
def test_work_beside_lets_everyone_in(submission):
    """{algorithm}: every device gets in, repeatedly, also in sync and with only two devices."""
    submission = choose_threaded_class(submission)
    runs = submission.runs(devices=(2, 3, 5), seeds=1, mix=(), limits=LONG)
    runs.satisfy(textbook.EveryoneEnters, everyone_works)
    low_load_runs = submission.runs(devices=(3,), seeds=1, mix=("low_load",), limits=LONG)
    low_load_runs.satisfy("everyone_enters")
    submission.stress(runs=12).satisfy("deadlock", "everyone_enters")
    require_named_algorithm(submission)
    require_responsiveness(submission)


# -- task 7 (bonus): break an algorithm
#
# The case is about `SuzukiKasami`, which every template has. If it named `Hasty`, the grader would
# look for a substitute among the student's classes in a file from an earlier template.


@case("SuzukiKasami", bonus=True, points=2, task="7", counterexample=True)
def test_your_steps_break_hasty(submission):
    """With your steps, a device of Hasty never enters, while every device of Careful does."""
    steps = read_steps(submission)
    require_starvation(submission, steps)
    if not with_given_algorithms(submission).passes(lambda given: require_starvation(given, steps)):
        raise Failed(
            "your steps work only because your file changes Hasty, Careful or the code they use",
            hint="undo those changes: the steps have to break Hasty as you got it",
        )
