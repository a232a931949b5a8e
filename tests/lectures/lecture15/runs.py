"""Chooses the runs for the suite of lecture 15, and has the steps that several cases share.

The gateway and three clients come before the nodes, so 7 devices include 3 nodes. The rules expose
a mistake within a few operations, so most runs are short. Only availability takes whole games.
"""

from contextlib import suppress
from functools import partial

from emulators.api.lectures import Limits, Network
from emulators.api.suites import CouldNotRun
from tests.lectures.lecture15.checks import ATOMICITY, FRESH_READS, answers_at_least
from tests.lectures.lecture15.clients import IDLE_CLIENTS
from tests.lectures.lecture15.game import CLIENT_COUNT, FIRST_NODE, GATEWAY, TAKEOVER_ROUNDS
from tests.lectures.lecture15.small_runs import (
    SMALL_SAFETY_RUNS,
    a_write_and_a_read,
    build_story_options,
)
from tests.lectures.lecture15.stories import a_node_is_lost, values_travel_in_messages

SYNC = ("sync",)
ASYNC = ("async",)
BOTH_TYPES = ("sync", "async")
LIMITS = Limits(rounds=5000, time=500, messages=60_000)
CRASH_ROUND = 40


# -- networks, in which "r" stands for rounds


def build_occasional_delay(rounds, probability):
    """Return a latency model for a scenario, in which some messages are late.

    A message takes `rounds` rounds with the given `probability`, and otherwise one round.
    """
    return {
        "model": "sometimes",
        "delay": f"{rounds}r",
        "probability": probability,
        "otherwise": "1r",
    }


RELIABLE_GATEWAY = {
    "delay_self": False,
    "link": [{"from": GATEWAY, "both": True, "latency": "0.5r:1r", "loss": 0}],
}
"""Keeps the faults of a network to the messages between two different nodes."""
OVERTAKING = {"latency": "0.5r:4r", **RELIABLE_GATEWAY}
OFTEN_LATE = {"latency": build_occasional_delay(8, probability=0.4), **RELIABLE_GATEWAY}
VERY_LATE = {"latency": build_occasional_delay(40, probability=0.5), **RELIABLE_GATEWAY}
LOSSY = {"latency": "1r:2r", "loss": 0.3, **RELIABLE_GATEWAY}
LOSSY_WITH_DUPLICATES = {**LOSSY, "duplicate": 0.2}


# -- runs


def build_runs(submission, *, level=None, network=None, settings=(), types=ASYNC, **options):
    """Return runs with three clients, either on a `level` of the game or in a `network`."""
    constants = {"NUMBER_OF_CLIENTS": CLIENT_COUNT, **dict(settings)}
    if level is not None:
        constants["level"] = level
        network = Network.load(f"game-{level}").plain()
    return submission.runs(
        types=types,
        network=network,
        settings=select_needed_settings(submission, constants),
        max_messages=LIMITS.messages,
        **options,
    )


def select_needed_settings(submission, constants):
    """Return the entries of `constants` that would change the student's program.

    A constant is left out if the program lacks it, or already has that value. This keeps the
    command that repeats a run short.
    """
    return {
        name: value
        for name, value in submission.known_settings(**constants).items()
        if submission.constant(name, usual=None) != value
    }


def build_short_games(submission, *, operations=6, seeds=1, **options):
    """Return runs in which each client performs a few `operations`, half of which are writes."""
    workload = {"OPERATIONS_PER_CLIENT": operations, "SHARE_OF_READS": 0.5}
    return build_runs(submission, settings=workload, seeds=seeds, **options)


def build_full_game(submission, *, network=None, settings=(), **options):
    """Return `Runs` with one game that has the usual workload."""
    # A failure is reported with a small run if possible. That run's network loses nothing, so
    # its story imitates a lossy network with a short outage, in seconds.
    outage = 0.3 if network is LOSSY else 0
    story = partial(a_write_and_a_read, outage=outage)
    small_run_options = build_story_options(story, devices=(7,), network=OVERTAKING)
    return build_runs(
        submission,
        seeds=1,
        network=network,
        settings=settings,
        mix=(),
        smaller=select_small_runs([small_run_options], settings),
        **options,
    )


def generate_crash_games(submission, settings=(), types_by_victim=(ASYNC, SYNC, SYNC, ASYNC)):
    """Yield a full game for each of four nodes, in which that node crashes.

    No message is very late, so a correct register can go on answering.
    """
    small_run_options = build_story_options(
        partial(a_write_and_a_read, start_round=TAKEOVER_ROUNDS)
    )
    for node, types in enumerate(types_by_victim, start=FIRST_NODE):
        yield build_runs(
            submission,
            types=types,
            devices=(8,),
            seeds=1,
            network={"latency": "1r:3r", "crash": [{"device": node, "at": f"{CRASH_ROUND}r"}]},
            settings=settings,
            mix=(),
            smaller=select_small_runs([small_run_options], settings),
        )


def select_small_runs(small_runs, settings):
    """Return `small_runs`, or an empty list if the `settings` send all requests to a leader.

    The stories of the small runs choose a node for each request, which does not work with a leader.
    """
    return [] if "ROUTING" in settings else small_runs


def build_hostile_runs(submission, **options):
    """Return runs against the adversary, with limits that cut a flood of messages short."""
    small_runs = []
    if submission.algorithm == "ReplicationNetwork":  # The small runs do not suit a leader.
        small_runs = [
            {**small_run_options, "network": OVERTAKING} for small_run_options in SMALL_SAFETY_RUNS
        ]
    return submission.stress(limits=LIMITS, smaller=small_runs, **options)


# -- parts of several cases


def require_story(
    submission, story, *checks, rules=(), devices=(7,), seeds=1, settings=(), **options
):
    """Require that the runs of a story satisfy the checks.

    Raises `CouldNotRun` if the provided clients have changed too much for a story to direct them.
    """
    if not submission.has_constant("LONGEST_BREAK"):
        raise CouldNotRun("the clients differ from the template")
    runs = build_runs(
        submission,
        story=story,
        devices=devices,
        seeds=seeds,
        network=OVERTAKING,
        settings={**IDLE_CLIENTS, **dict(settings)},
        smaller=select_small_runs(SMALL_SAFETY_RUNS, settings),
        **options,
    )
    runs.satisfy(*checks, rules=rules)


def check_story(submission, story, *checks, **options):
    """As `require_story`, but a story that cannot run is skipped."""
    with suppress(CouldNotRun):
        require_story(submission, story, *checks, **options)


def require_answers(submission):
    """Fail a program that answers fewer than half of the operations on the easiest level.

    Otherwise, a program that never answers would pass every safety check.
    """
    build_short_games(submission, level=1, devices=(8,), mix=()).satisfy(answers_at_least(0.5))


def require_atomicity_despite_delays(submission):
    """Check games in which chance or the adversary delays messages."""
    runs = build_short_games(submission, network=OFTEN_LATE, devices=(8, 9), operations=12, seeds=2)
    runs.satisfy(*ATOMICITY)
    build_hostile_runs(submission, runs=8, faults=("delay",)).satisfy(*ATOMICITY)


def require_replication(submission):
    """Fail a register that is not copied by messages, or that depends on one central node."""
    check_story(submission, values_travel_in_messages, *FRESH_READS)

    # Crash each of the three nodes in turn, as a trial that does not fail the case.
    trial = submission.aside()
    failing_stories = []
    for node in range(FIRST_NODE, FIRST_NODE + 3):
        story = partial(a_node_is_lost, node=node, operations=("read",))
        if not trial.passes(partial(check_story, story=story)):
            failing_stories.append(story)
    # If exactly one crash stops the reads, that node is a central server. If several do, the
    # register is replicated but does not tolerate crashes, which only task 3 requires.
    if len(failing_stories) == 1:
        check_story(submission, failing_stories[0])  # This fails again, now with a report.


def require_crash_tolerance(submission):
    """Fail a register that stops answering reads or writes when one of four nodes crashes."""
    for node in range(FIRST_NODE, FIRST_NODE + 4):
        story = partial(a_node_is_lost, node=node, operations=("read", "write"))
        check_story(submission, story, *FRESH_READS, devices=(8,))
