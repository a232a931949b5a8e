"""Lecture 20: three replicated data types, anti-entropy, and sloppy quorums.

A bug that shows only with two replicas costs the last case of its task, and nothing in task 5. In
task 6, only the first case has a single client, or more than three.

The runs and the stories that these cases use are in the package `lecture20` beside this file.
"""

from emulators.api.suites import case
from tests.lectures.lecture20.anti_entropy_stories import (
    a_replica_is_cut_off_for_long,
    a_replica_is_cut_off_repeatedly,
    an_update_overtakes_the_answers,
    elements_are_added_and_removed,
    updates_cross_faulty_links,
)
from tests.lectures.lecture20.data_type_stories import (
    ScriptStep,
    add,
    decrement,
    increment,
    old_writes_arrive_last,
    remove,
    script_writes,
    the_replicas_write_in_random_turns,
)
from tests.lectures.lecture20.dynamo_stories import (
    a_client_puts_and_gets,
    a_get_finds_less_than_the_one_before,
    a_get_reaches_only_the_stand_ins,
    a_put_overtakes_a_confirmation,
    each_call_reaches_two_random_nodes,
    one_home_node_gets_the_handoff,
    one_node_is_not_enough,
    the_outages_are_long,
)
from tests.lectures.lecture20.runs import (
    CONSTANT_LATENCIES,
    DYNAMO_SAFETY_CHECKS,
    HOME_FIRST,
    SIMULTANEOUS_UPDATES,
    SLOW_ANSWERS,
    VALUE_CHECKS,
    WHILE_BUSY,
    WITH_DELTAS,
    build_runs,
    isolate_last_client,
    require_convergence_despite_faults,
    require_dynamo_story,
    require_operations,
    require_order_independence,
    require_replica_story,
    require_script,
)

# -- task 1: a counter


@case(
    "CounterOnce",
    task="1",
    hint="rule 1: the value is the sum of all updates that a replica has seen, each counted once",
)
def test_the_counter_counts(submission):
    """The counter goes up and down, and all concurrent updates count."""
    script = [
        ScriptStep([increment(0, by=3)], value=3),
        ScriptStep([increment(1, by=2)], value=5),
        ScriptStep([decrement(0, by=7)], value=-2),
        ScriptStep([increment(0, by=4), increment(1, by=4)], value=6),
        ScriptStep([decrement(0, by=1), decrement(1, by=1)], value=4),
    ]
    require_script(submission, script)


@case("CounterOnce", task="1", after=[test_the_counter_counts])
def test_the_counter_in_any_order(submission):
    """The sum is correct with 2 to 5 replicas, even if states are late, lost or repeated."""
    require_order_independence(submission, seeds=2)


# -- task 2: a register


@case(
    "RegisterOnce",
    points=1.25,
    task="2",
    hint="rule 2: a write comes after every write that its replica has seen, "
    "and no merge changes that",
)
def test_the_last_writer_wins(submission):
    """A write replaces every write its replica has seen, and the old value does not return."""
    writes = script_writes(writers=[0, 0, 0, 1, 0, 1, 1, 0], texts=list("tsrwbzta"))
    require_script(submission, writes)
    require_replica_story(submission, old_writes_arrive_last, devices=3)


@case("RegisterOnce", points=0.75, task="2", after=[test_the_last_writer_wins])
def test_the_register_in_any_order(submission):
    """The same write wins at each of 2 to 5 replicas, even if states are late, lost or repeated."""
    repeated_writes = script_writes(writers=[0, 1, 0, 1, 0], texts=["a", "", "a", "a", "b"])
    require_script(submission, repeated_writes)
    build_runs(submission, devices=(2, 3), mix=SIMULTANEOUS_UPDATES).satisfy(*VALUE_CHECKS)
    runs = build_runs(submission, devices=(4,), seeds=2, story=the_replicas_write_in_random_turns)
    runs.satisfy(*VALUE_CHECKS)
    require_order_independence(submission, seeds=3)


# -- task 3: a set in which an add wins


@case(
    "SetOnce",
    task="3",
    hint="rule 3: a remove undoes exactly those adds of the element that its replica has seen",
)
def test_the_set_adds_and_removes(submission):
    """An element can be added, removed at another replica, and added again."""
    script = [
        ScriptStep([add(0, "tea")], value=["tea"]),
        ScriptStep([add(1, "jam")], value=["jam", "tea"]),
        ScriptStep([remove(1, "tea")], value=["jam"]),
        ScriptStep([add(0, "tea")], value=["jam", "tea"]),
        ScriptStep([remove(0, "egg")], value=["jam", "tea"]),
        ScriptStep([add(1, "tea")], value=["jam", "tea"]),
        ScriptStep([remove(0, "tea")], value=["jam"]),
        ScriptStep([add(1, "egg")], value=["egg", "jam"]),
        ScriptStep([remove(0, "egg"), remove(1, "jam")], value=[]),
    ]
    require_script(submission, script)


@case("SetOnce", task="3", after=[test_the_set_adds_and_removes])
def test_an_add_wins(submission):
    """An add wins over a remove that has not seen it."""
    for first, second in ((0, 1), (1, 0)):  # Each replica plays each role once.
        # The replica that removes makes more updates, so it would win by any logical clock.
        restores = [remove(first, "tea"), add(first, "tea")]
        removes = [remove(second, "tea"), add(second, "tea"), remove(second, "tea")]
        script = [
            ScriptStep([add(first, "tea")], value=["tea"]),
            ScriptStep([*restores, *removes], value=["tea"]),
        ]
        require_script(submission, script)


@case("SetOnce", task="3", after=[test_an_add_wins])
def test_the_set_in_any_order(submission):
    """The set is correct for any updates at 2 to 5 replicas, and late, lost or repeated states."""
    for first, second in ((0, 1), (1, 0)):
        script = [
            ScriptStep([add(second, "tea")], value=["tea"]),
            ScriptStep([add(first, "tea"), remove(second, "tea")], value=["tea"]),
            ScriptStep([remove(second, "tea"), add(first, "tea")], value=["tea"]),
            ScriptStep([remove(first, "tea"), remove(second, "tea")], value=[]),
            ScriptStep(
                [add(first, "tea"), add(second, "tea"), remove(second, "tea")], value=["tea"]
            ),
        ]
        require_script(submission, script)
    require_order_independence(submission, seeds=6)


# -- task 4: anti-entropy


@case(
    "AntiEntropy",
    task="4",
    hint="the replicas keep exchanging their states, and each merges those that it receives",
)
def test_updates_spread(submission):
    """Every update reaches every replica, without a flood of messages."""
    require_operations(submission, devices=3)
    build_runs(submission, devices=(5,)).satisfy("all")
    for network in CONSTANT_LATENCIES:
        build_runs(submission, devices=(3,), network=network).satisfy("all")
    require_replica_story(submission, elements_are_added_and_removed, devices=3, mix=WITH_DELTAS)


@case(
    "AntiEntropy",
    task="4",
    after=[test_updates_spread],
    hint="rule 5: nobody tells the replicas that a partition has healed, "
    "yet they must agree 10 seconds later",
)
def test_replicas_catch_up(submission):
    """Replicas respond during a long partition and catch up afterward."""
    require_replica_story(submission, a_replica_is_cut_off_for_long, devices=3)
    require_replica_story(submission, a_replica_is_cut_off_repeatedly, devices=4, mix=WITH_DELTAS)
    require_replica_story(submission, an_update_overtakes_the_answers, devices=3)
    require_replica_story(submission, an_update_overtakes_the_answers, devices=3, mix=WITH_DELTAS)
    require_replica_story(submission, updates_cross_faulty_links, devices=3, seeds=3)


# The adversary's faults end early, so a replica that stops resending after a while would pass.
@case("AntiEntropy", task="4", needs=[test_replicas_catch_up])
def test_anti_entropy_against_an_adversary(submission):
    """Two or more replicas eventually agree, despite lost, delayed and duplicated messages."""
    submission.stress(runs=6).satisfy("all")
    for network in CONSTANT_LATENCIES:
        build_runs(submission, devices=(2,), network=network).satisfy("all")
    require_replica_story(
        submission, updates_cross_faulty_links, devices=2, seeds=4, mix=WITH_DELTAS
    )


# -- task 5: each data type with anti-entropy


@case("SharedCounter", task="5", after=[test_the_counter_in_any_order, test_replicas_catch_up])
def test_the_shared_counter(submission):
    """With anti-entropy, the counter loses no update in a hostile network."""
    require_convergence_despite_faults(submission)


@case("SharedRegister", task="5", after=[test_the_register_in_any_order, test_replicas_catch_up])
def test_the_shared_register(submission):
    """With anti-entropy, the register converges to a latest write in a hostile network."""
    require_convergence_despite_faults(submission)


@case("SharedSet", task="5", after=[test_the_set_in_any_order, test_replicas_catch_up])
def test_the_shared_set(submission):
    """With anti-entropy, the set loses no add or remove in a hostile network."""
    require_convergence_despite_faults(submission)


# -- task 6 (bonus): sloppy quorums


@case("Dynamo", bonus=True, task="6")
def test_concurrent_puts_are_siblings(submission):
    """A put replaces what its client has read or written and nothing else, with 1 to 7 clients."""
    require_operations(submission, devices=6)
    rules = (*HOME_FIRST, "fresh_reads")  # A get that the stand-ins answer may miss a put.
    build_runs(submission, devices=(6, 7)).satisfy("all", rules=rules)
    mix_by_size = {7: ("long_backlog",), 8: ("equal_times", "blind_puts"), 12: ()}
    for size, mix in mix_by_size.items():
        runs = build_runs(submission, devices=(size,), mix=mix, limits=WHILE_BUSY)
        runs.satisfy(*DYNAMO_SAFETY_CHECKS, rules=rules)


@case("Dynamo", bonus=True, task="6", after=[test_concurrent_puts_are_siblings])
def test_stand_ins_hand_off(submission):
    """A client needs two nodes, any two will do, and the stand-ins hand off what they hold."""
    runs = build_runs(submission, devices=(7,), seeds=2, network=isolate_last_client)
    runs.satisfy("all", rules=HOME_FIRST)
    require_dynamo_story(submission, a_put_overtakes_a_confirmation)
    require_dynamo_story(submission, one_home_node_gets_the_handoff)
    require_dynamo_story(submission, a_get_finds_less_than_the_one_before)
    require_dynamo_story(submission, a_get_reaches_only_the_stand_ins)
    require_dynamo_story(submission, the_outages_are_long)
    require_dynamo_story(submission, one_node_is_not_enough)
    require_dynamo_story(submission, a_client_puts_and_gets, network=SLOW_ANSWERS)


@case("Dynamo", bonus=True, task="6", after=[test_stand_ins_hand_off])
def test_dynamo_against_an_adversary(submission):
    """No put is lost, even if messages are lost, delayed or duplicated."""
    network = {"duplicate": 0.5}
    require_dynamo_story(submission, each_call_reaches_two_random_nodes, seeds=3, network=network)
    submission.stress(runs=3, devices=(7,)).satisfy("all", rules=HOME_FIRST)
