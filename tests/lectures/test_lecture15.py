"""Lecture 15: the replication game, a register that has to behave like a single copy.

The cases check what the clients see, and what a node knows when it answers them. Their checks, runs
and stories are in the package `lecture15` beside this file. The gateway and three clients come
before the nodes, so 7 devices include 3 nodes.

A bug that shows only in an edge case costs one case. So only one case has seven nodes, and only one
case of each class awards points for runs in rounds.
"""

from functools import partial
from itertools import product

from emulators.api.suites import CouldNotRun, case
from tests.lectures.lecture15.checks import (
    ATOMICITY,
    CONSISTENT_COPIES,
    FRESH_READS,
    QUORUMS,
    answers_at_least,
    every_request_goes_to_a_node,
    nothing_stale_is_read,
    one_node_gets_all,
    written_values_are_read,
)
from tests.lectures.lecture15.game import TAKEOVER_ROUNDS
from tests.lectures.lecture15.leader_stories import the_leader_is_cut_off
from tests.lectures.lecture15.runs import (
    ASYNC,
    BOTH_TYPES,
    LOSSY,
    LOSSY_WITH_DUPLICATES,
    OVERTAKING,
    SYNC,
    VERY_LATE,
    build_full_game,
    build_hostile_runs,
    build_short_games,
    check_story,
    generate_crash_games,
    require_answers,
    require_atomicity_despite_delays,
    require_crash_tolerance,
    require_replication,
    require_story,
)
from tests.lectures.lecture15.stories import (
    a_node_is_behind,
    a_write_is_lost,
    a_write_reaches_few,
    an_older_write_arrives_last,
    an_overtaken_write_arrives,
    an_overtaken_write_is_read,
    older_writes_arrive_last_at_a_majority,
    operations_are_overtaken,
    the_nodes_split_in_halves,
    values_travel_in_messages,
    writes_arrive_during_a_read,
    writes_meet,
)

GAME = "ReplicationNetwork"
LEADER = "LeaderNetwork"
LEADER_ROUTING = {"ROUTING": "leader"}


# -- provided: the gateway and the clients


@case(
    GAME,
    given=True,
    parts=("next_node",),
    hint="the gateway is given: each request goes to one node, once",
)
def test_the_gateway_hands_on_requests(submission):
    """The gateway forwards every client request to one node."""
    runs = build_short_games(submission, level=1, devices=(7,), types=BOTH_TYPES, mix=())
    runs.satisfy(every_request_goes_to_a_node)


# -- task 1: one copy each


@case(
    GAME,
    task="1",
    hint="whatever an endpoint returns is sent back as the reply; if it returns None, none is sent",
)
def test_without_faults_clients_are_answered(submission):
    """Without faults, reads and writes are answered."""
    game = build_full_game(submission, level=1, devices=(7,))
    game.satisfy(answers_at_least(0.9), written_values_are_read)
    require_answers(submission)


# -- task 2: write to all, read your own


@case(
    GAME,
    points=1.25,
    task="2",
    after=[test_without_faults_clients_are_answered],
    hint="nodes share no memory, so a value gets from one to another only in a message",
)
def test_what_is_written_can_be_read_everywhere(submission):
    """Without faults, a read finds what was written before, no matter which node is asked."""
    check_story(submission, a_node_is_behind, *CONSISTENT_COPIES, devices=(7, 8))
    check_story(submission, an_older_write_arrives_last, *CONSISTENT_COPIES, mix=())
    check_story(submission, older_writes_arrive_last_at_a_majority, *FRESH_READS, mix=())
    require_replication(submission)
    games = build_short_games(submission, level=1, devices=(8,), mix=())
    games.satisfy(answers_at_least(0.5), nothing_stale_is_read)


@case(
    GAME,
    points=0.75,
    task="2",
    needs=[test_what_is_written_can_be_read_everywhere],  # A single copy would pass.
    hint="two writes can arrive in either order, and all nodes must agree on which is newer",
)
def test_concurrent_writes_leave_one_value(submission):
    """After concurrent writes, all nodes have the same value."""
    check_story(submission, writes_meet, *CONSISTENT_COPIES, devices=(7, 8), seeds=2)
    for larger_first in (False, True):
        story = partial(an_overtaken_write_arrives, larger_first=larger_first)
        check_story(submission, story, *CONSISTENT_COPIES, mix=())
    runs = build_short_games(submission, network=OVERTAKING, devices=(8,), operations=10, mix=())
    runs.satisfy(*CONSISTENT_COPIES)


# -- task 3: a majority


@case(
    GAME,
    points=2,
    task="3",
    after=[test_what_is_written_can_be_read_everywhere],
    hint="rules 2 and 3: a write reaches a majority and a read asks one, so the two overlap",
)
def test_no_read_misses_a_finished_write(submission):
    """A read finds the last completed write, even when messages are late and reordered."""
    # The number of nodes is odd here, so that taking half for a majority costs only the next case.
    check_story(submission, operations_are_overtaken, *QUORUMS, devices=(7, 9))
    build_short_games(submission, level=2, devices=(7, 9), operations=3).satisfy(*QUORUMS)
    check_story(submission, values_travel_in_messages, *FRESH_READS)
    require_crash_tolerance(submission)
    require_answers(submission)


@case(
    GAME,
    task="3",
    needs=[test_no_read_misses_a_finished_write],  # A node that waits for all would pass.
    after=[test_concurrent_writes_leave_one_value],
    hint="rule 2: a node answers only after hearing from more than half of the nodes, "
    "itself included",
)
def test_nothing_is_answered_without_a_majority(submission):
    """Every answer rests on a majority, even when writes collide or nodes are cut off for long."""
    check_story(submission, writes_meet, *QUORUMS, devices=(7, 9))
    check_story(submission, a_write_reaches_few, *QUORUMS, devices=(8,))
    build_short_games(submission, network=VERY_LATE, devices=(7, 8), seeds=2).satisfy(*QUORUMS)
    # Exactly half of the nodes can be enough with a tie-breaker, so a majority is only a rule.
    check_story(
        submission, the_nodes_split_in_halves, *FRESH_READS, rules=["majorities"], devices=(8,)
    )
    build_short_games(submission, level=2, devices=(8, 10), operations=3).satisfy(*QUORUMS)


# -- task 4: the remaining bug


@case(
    GAME,
    points=2,
    task="4",
    after=[test_nothing_is_answered_without_a_majority],
    hint="once a read has returned a value, no later read may return an older one",
)
def test_the_register_is_linearizable(submission):
    """The register is linearizable, even when writes are slow."""
    try:
        require_story(submission, a_write_reaches_few, *ATOMICITY, devices=(7, 9), seeds=2)
    except CouldNotRun:
        require_atomicity_despite_delays(submission)
    require_replication(submission)


@case(
    GAME,
    task="4",
    needs=[test_the_register_is_linearizable],  # A single copy would pass.
    hint="while an operation waits, other operations may change its node's copy",
)
def test_overtaken_operations_are_linearizable(submission):
    """The register is linearizable, even when operations overtake each other or nodes are many."""
    check_story(submission, operations_are_overtaken, *ATOMICITY, devices=(7, 9))
    for larger_first in (False, True):
        slow_read = partial(writes_arrive_during_a_read, larger_first=larger_first)
        check_story(submission, slow_read, *ATOMICITY, devices=(9,), mix=())
        slow_write = partial(an_overtaken_write_is_read, larger_first=larger_first)
        check_story(submission, slow_write, *ATOMICITY, mix=())
    require_atomicity_despite_delays(submission)
    runs = build_short_games(submission, network=OVERTAKING, devices=(11,), operations=10, mix=())
    runs.satisfy(*ATOMICITY)


# -- task 3, continued: a node crashes


@case(
    GAME,
    points=2,
    task="3",
    after=[test_what_is_written_can_be_read_everywhere, test_no_read_misses_a_finished_write],
    hint="a crashed node never replies, so the replies of a majority must be enough",
)
def test_a_node_may_crash(submission):
    """Reads and writes continue when any one node crashes."""
    availability = answers_at_least(0.3, since=TAKEOVER_ROUNDS)
    for game in generate_crash_games(submission, types_by_victim=[ASYNC] * 4):
        game.satisfy(availability, *QUORUMS)
    check_story(submission, values_travel_in_messages, *FRESH_READS)


# -- task 5: survive loss


@case(
    GAME,
    points=2,
    task="5",
    after=[test_no_read_misses_a_finished_write],
    hint="the server never resends a request, so the node has to; "
    "a node that replies twice counts once",
)
def test_lost_messages_are_sent_again(submission):
    """When 30% of the messages between nodes are lost, many operations are still answered."""
    game = build_full_game(submission, network=LOSSY, devices=(8,))
    game.satisfy(answers_at_least(0.4), *QUORUMS)
    require_replication(submission)


@case(
    GAME,
    points=2,
    task="5",
    after=[test_overtaken_operations_are_linearizable],
)
def test_all_levels_are_linearizable(submission):
    """Despite all kinds of faults, the register answers and stays linearizable, also in rounds."""
    check_story(submission, a_write_is_lost, *ATOMICITY, devices=(8, 9))
    games = build_short_games(submission, network=LOSSY_WITH_DUPLICATES, devices=(9,), seeds=2)
    games.satisfy(*ATOMICITY)
    build_hostile_runs(submission, runs=6, devices=(7, 8), longest_delay=4).satisfy(*ATOMICITY)
    build_short_games(submission, level=6, devices=(8,), mix=()).satisfy(*ATOMICITY)
    require_replication(submission)

    busy_game = build_short_games(submission, level=1, devices=(7,), operations=20, types=SYNC)
    busy_game.satisfy(*ATOMICITY)
    calm_game = build_full_game(submission, level=1, devices=(7,), types=SYNC)
    calm_game.satisfy(answers_at_least(0.9), written_values_are_read)
    build_short_games(submission, level=5, devices=(8,), types=SYNC, mix=()).satisfy(*ATOMICITY)
    # A register that never resends is safe too, so this case also has to ask for answers.
    lossy_game = build_full_game(submission, network=LOSSY, devices=(8,), types=SYNC)
    lossy_game.satisfy(answers_at_least(0.4), *QUORUMS)


# -- task 6 (bonus): a leader


@case(
    LEADER,
    bonus=True,
    task="6",
    hint="a leader keeps sending a LeaderMessage, "
    "and the gateway forwards requests to the sender of the last one",
)
def test_a_leader_gets_the_requests(submission):
    """A leader announces itself to the gateway and answers the clients."""
    game = build_full_game(submission, level=1, devices=(7,), settings=LEADER_ROUTING)
    game.satisfy(one_node_gets_all, answers_at_least(0.8))


@case(
    LEADER,
    bonus=True,
    points=2,
    task="6",
    needs=[test_a_leader_gets_the_requests],  # Without a leader, any register would pass.
    hint="if the leader crashes, another node takes over and sends the gateway a LeaderMessage",
)
def test_another_leader_takes_over(submission):
    """Reads and writes continue when the leader or any other node crashes, also in rounds."""
    availability = answers_at_least(0.3, since=TAKEOVER_ROUNDS)
    for game in generate_crash_games(submission, settings=LEADER_ROUTING):
        game.satisfy(availability, *ATOMICITY)
    game = build_full_game(submission, level=1, devices=(7,), types=SYNC, settings=LEADER_ROUTING)
    game.satisfy(one_node_gets_all, answers_at_least(0.8))


@case(
    LEADER,
    bonus=True,
    points=2,
    task="6",
    needs=[test_a_leader_gets_the_requests],
    hint="a leader can be replaced without knowing it, and must still give no outdated answer",
)
def test_two_leaders_do_no_harm(submission):
    """The register stays linearizable when leaders are cut off and come back."""
    check_story(submission, a_write_is_lost, *ATOMICITY, devices=(8,), settings=LEADER_ROUTING)
    for rank, operations in product((0, 1), [("write", "read"), ("read", "write")]):
        story = partial(the_leader_is_cut_off, follower_rank=rank, operations=operations)
        check_story(submission, story, *ATOMICITY, settings=LEADER_ROUTING)
    check_story(submission, writes_meet, *ATOMICITY, settings=LEADER_ROUTING)
    faults = ("delay", "loss", "partition")
    build_hostile_runs(submission, runs=5, devices=(7,), faults=faults).satisfy(*ATOMICITY)
