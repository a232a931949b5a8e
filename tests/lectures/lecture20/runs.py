"""Chooses the runs for the suite of lecture 20, and groups the properties that they must satisfy.

All ordinary runs are asynchronous. Rounds would add nothing, and a solution that waits with
`time.sleep` would never end one.
"""

from functools import partial

from emulators.api.lectures import Limits, about
from lectures.lecture20_eventual_consistency.given import BUSY_FOR, HOME, STAND_INS
from tests.lectures.lecture20.data_type_stories import the_replicas_follow_a_script
from tests.lectures.lecture20.replicas import read_value

ASYNC = ("async",)
WHILE_BUSY = Limits(time=BUSY_FOR + 1)
"""Ends a run soon after the users have made their last update."""

# -- properties

VALUE_CHECKS = ("right_values", "convergence", "no_update_lost")
SAFETY_CHECKS = ("right_values", "available", "few_messages")
"""These hold at every step, so they also apply to a story or to a run that is cut short."""
DYNAMO_SAFETY_CHECKS = (*SAFETY_CHECKS, "quorums", "node_rules", "get_rule")
HOME_FIRST = ("sloppy_rule",)
"""This is only a rule, because no put is lost if a client asks the stand-ins at once."""

# -- networks

REORDERING = {"latency": "0s:1s", "duplicate": 0.3}
"""Messages overtake each other, and many updates are concurrent."""
CONSTANT_LATENCIES = ({"latency": "0s"}, {"latency": "0.02s"})
"""These expose a replica that gets its turn to send only thanks to random delays."""
SLOW_ANSWERS = {"latency": "0.55s"}
"""Each answer arrives after the client has asked again."""

# -- mixes of corner cases

SIMULTANEOUS_UPDATES = ("busy_users", "equal_times")
"""The clocks agree, and many updates happen at the same instant."""
ODD_VALUES = ("busy_users", "empty_values", "equal_values", "extra_states", "similar_values")
WITH_DELTAS = ("other_data_type",)
"""Replaces `GrowingSet` with a set that can shrink, and whose updates return deltas."""


def isolate_last_client(devices, seed):
    """Return a scenario in which the last client reaches only two nodes for six seconds.

    For two seeds in three, these are the stand-ins. Otherwise, one of them is a home node.
    """
    reachable_nodes = STAND_INS
    if seed % 3 == 0:
        reachable_nodes = (HOME[seed % 2], STAND_INS[seed % 2])
    last_client = devices - 1
    client_side = [*reachable_nodes, last_client]
    other_side = [device for device in range(devices) if device not in client_side]
    return {"partition": [{"groups": [other_side, client_side], "heal": "6s"}]}


# -- runs


def build_runs(submission, devices, seeds=1, **options):
    """Return asynchronous runs, by default one for each number of devices."""
    return submission.runs(types=ASYNC, devices=devices, seeds=seeds, **options)


# -- parts of several cases


def require_script(submission, script):
    """Fail unless three replicas follow a script, both with whole states and with deltas.

    All messages take equally long, so a delta never precedes anything that its replica had seen.
    """
    network = {"latency": "0.1s", "fifo": True}
    state_story = partial(the_replicas_follow_a_script, script=script)
    state_runs = build_runs(submission, devices=(3,), story=state_story, network=network)
    state_runs.satisfy("right_values", "convergence")

    delta_story = partial(the_replicas_follow_a_script, script=script, with_deltas=True)
    build_runs(submission, devices=(3,), story=delta_story, network=network).satisfy("available")


def require_operations(submission, devices):
    """Require that the replicas answer operations in a short run.

    Without this, a program that does nothing would earn the points for sending few messages.
    """
    runs = build_runs(submission, devices=(devices,), limits=WHILE_BUSY, max_messages=2_000)
    runs.satisfy("available")


def require_order_independence(submission, seeds):
    """Fail a data type whose value depends on the order of its merges, or on their repetition.

    `seeds` is the number of seeds for the runs that reorder messages. The runs that also lose
    messages get half as many.
    """
    build_runs(submission, devices=(2,)).satisfy(*VALUE_CHECKS)
    for mix in (SIMULTANEOUS_UPDATES, ODD_VALUES):
        build_runs(submission, devices=(3,), mix=mix).satisfy(*VALUE_CHECKS)
    build_runs(submission, devices=(2, 3), seeds=seeds, network=REORDERING).satisfy(*VALUE_CHECKS)

    # `SendOnce` does not repair losses, so here the replicas need not converge.
    with_losses = {"network": REORDERING | {"loss": 0.3}, "mix": ("busy_users", "extra_states")}
    build_runs(submission, devices=(3,), seeds=seeds // 2, **with_losses).satisfy("right_values")
    build_runs(submission, devices=(5,), **with_losses).satisfy("right_values")
    submission.stress(runs=3).satisfy(*VALUE_CHECKS)


def require_convergence_despite_faults(submission):
    """Check all promises across a partition, and against the adversary."""
    network = {"partition": [{"groups": "halves", "start": "0.5s", "heal": "2s"}]}
    runs = build_runs(submission, devices=(4,), network=network, mix=("busy_users",))
    runs.satisfy("all", the_replicas_end_up_equal)
    submission.stress(runs=2, devices=(3, 4)).satisfy("all")


def the_replicas_end_up_equal(run):
    """When nothing more happens, all replicas show the same value."""
    # Replicas that never resend can end a run before the 10 seconds that `convergence` allows.
    first, *others = run.devices
    for other in others:
        if read_value(other) != read_value(first):
            return run.wrong(
                f"in the end, device {first.index} shows {read_value(first)}, "
                f"and device {other.index} shows {read_value(other)}",
                hint="rule 5: once a partition has healed, every update must reach every replica",
                about=about.missing(None, "State"),
            )
    return None


def require_replica_story(submission, story, devices, seeds=1, mix=()):
    """Run a story with `devices` replicas, and check safety throughout."""
    runs = build_runs(submission, devices=(devices,), seeds=seeds, story=story, mix=mix)
    runs.satisfy(*SAFETY_CHECKS)


def require_dynamo_story(submission, story, clients=2, **options):
    """Run a story with Dynamo's nodes and a number of `clients`, and check safety throughout."""
    devices = len(HOME) + len(STAND_INS) + clients
    runs = build_runs(submission, devices=(devices,), story=story, **options)
    runs.satisfy(*DYNAMO_SAFETY_CHECKS, rules=HOME_FIRST)
