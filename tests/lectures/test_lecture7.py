"""Lecture 7: the Bully algorithm chooses a new primary. All of it is the bonus task.

Device 0 crashes in only one case, and only the last case has two devices, more than ten, or an
async network. The checks and the runs that these cases use are in the package `lecture07` beside
this file.
"""

from emulators.api.suites import case
from tests.lectures.lecture07.checks import (
    all_know_a_leader,
    followers_fall_silent,
    list_election_checks,
    the_largest_alive_wins,
    the_leader_is_an_index,
    the_living_agree,
)
from tests.lectures.lecture07.runs import (
    crash_two_largest_devices,
    excusing_original_files,
    require_election_among_eleven,
    require_election_despite_crashes,
    require_election_without_starter,
    require_that_answers_count,
    stress_election,
    use_async_network,
    use_sync_network,
)

# "election_ends" is only a rule, because a leader that sends heartbeats does no harm.
ALL_RULES = ["election_rules", "election_ends"]


# -- task 3 (bonus): the election


@case(
    "Bully",
    bonus=True,
    task="3",
    hint="a device asks all larger ones, and announces itself if none of them answers (rules 1 "
    "and 4)",
)
def test_the_largest_becomes_the_leader(submission):
    """All devices follow the one with the largest index."""
    # The last case has 11 devices, unless the file is from the original course.
    sizes = (3, 5, 11) if submission.is_original else (3, 5)
    runs = use_sync_network(submission).runs(devices=sizes, seeds=3, max_messages=20_000)
    runs.satisfy(the_leader_is_an_index, the_largest_alive_wins)


@case(
    "Bully",
    bonus=True,
    task="3",
    after=[test_the_largest_becomes_the_leader],
    hint="a device that receives an announcement is done (rule 5)",
)
def test_every_election_ends(submission):
    """The election ends once all devices know their leader."""
    runs = use_sync_network(submission).runs(devices=(5, 8), seeds=2)
    runs.satisfy(all_know_a_leader, followers_fall_silent, rules=["election_ends"])


@case(
    "Bully",
    bonus=True,
    task="3",
    after=[test_the_largest_becomes_the_leader],
    hint="a device that gets no answer within PATIENCE rounds becomes the leader (rule 4)",
)
def test_the_largest_alive_becomes_the_leader(submission):
    """When a device with a large index has failed, the others follow the largest live one."""
    require_election_despite_crashes(use_sync_network(submission))


@case(
    "Bully",
    bonus=True,
    task="3",
    after=[test_the_largest_alive_becomes_the_leader],
    hint="a device that waits in vain for an announcement starts an election (rule 6)",
)
def test_a_leader_that_fails_in_the_election(submission):
    """If a device fails just before it leads or starts the election, the others elect a leader."""
    submission = use_sync_network(submission)
    runs = submission.runs(devices=(3, 5), seeds=12, network=crash_two_largest_devices)
    runs.satisfy(the_living_agree, *list_election_checks(submission), rules=["election_rules"])
    require_that_answers_count(submission)
    require_election_without_starter(submission)
    stress_election(submission, runs=20, devices=(3, 4), rules=ALL_RULES)


@case(
    "Bully",
    bonus=True,
    task="3",
    after=[test_every_election_ends, test_the_largest_alive_becomes_the_leader],
    hint="in async, an answer may take more than two rounds",
)
def test_in_an_async_network(submission):
    """With 2 or 11 devices, or in async, too, the largest leads, and the election ends."""
    pair_runs = use_sync_network(submission).runs(devices=(2,), seeds=2)
    pair_runs.satisfy(the_largest_alive_wins, followers_fall_silent, rules=["election_ends"])
    require_election_among_eleven(use_sync_network(submission))
    submission = use_async_network(submission)
    with excusing_original_files(submission):
        runs = submission.runs(devices=(2, 3, 5, 9), seeds=4)
        runs.satisfy(the_largest_alive_wins, followers_fall_silent, rules=ALL_RULES)
        require_election_despite_crashes(submission)
