"""Chooses the runs for the suite of lecture 10, and fails a program that does no work in them.

A student may let some miners attack in every network. The sizes of the runs are then raised until
two miners are honest.
"""

from collections.abc import Collection
from contextlib import contextmanager
from typing import NamedTuple

from emulators.api.lectures import CannotTell, Limits, UsageError
from emulators.api.suites import CouldNotRun, Failed, NotAsked
from lectures.lecture10_blockchain.forged_chains import PROOF_BITS
from lectures.lecture10_blockchain.forgers import CrudeLiar, Forger, Stripper
from lectures.lecture10_blockchain.original import find_attackers
from lectures.lecture10_blockchain.properties import find_exempt_miners, read_honest_chains
from tests.lectures.lecture10.checks import find_missing_work, nothing_invalid_is_taken

SYNC = ("sync",)
ASYNC = ("async",)
BOTH_TYPES = ("sync", "async")

LONG = Limits(rounds=600, time=60)
EASY_BLOCKS = {"difficulty": 2}
"""With these settings, miners often find blocks at the same time."""
DEEP_FORKS = {"types": ASYNC, "latency": (0, 1), "settings": EASY_BLOCKS}
"""With these options, a branch can grow by several blocks before its miner hears of a rival."""
LARGEST_NETWORK = 20


# -- attackers


class MinerRoles(NamedTuple):
    """The indices of the miners that attack, and of those that do not."""

    attackers: Collection[int]
    honest_miners: Collection[int]


def inspect_roles(submission, devices):
    """Return which miners attack in a network of this size, as far as their classes show that."""
    run = submission.runs(types=SYNC, devices=(devices,), seeds=1, max_rounds=1).observe()
    return MinerRoles(find_exempt_miners(run).keys(), read_honest_chains(run).keys())


def choose_sizes(submission, sizes):
    """Return the network sizes to test with, so that each network has two honest miners.

    `sizes` is returned unchanged if the program has no attackers, or if it includes 2, which tests
    a lone miner. Otherwise, sizes that are too small are dropped. If none is left, the result is a
    single larger size.
    """
    try:
        if min(sizes) == 2 or not inspect_roles(submission, min(sizes)).attackers:
            return sizes
        min_size = find_size_with_two_honest_miners(submission, sizes)
    except CannotTell, UsageError:  # The runs of the case will report this.
        return sizes
    large_sizes = [size for size in sizes if size >= min_size]
    return large_sizes or [min_size]


def find_size_with_two_honest_miners(submission, sizes):
    """Return the first of `sizes` at which two miners are honest, or else a larger size."""
    for size in (*sizes, 10, LARGEST_NETWORK):
        if len(inspect_roles(submission, size).honest_miners) >= 2:
            return size
    return LARGEST_NETWORK


def find_attackers_among_ten(submission):
    """Return the indices of the miners that attack in a network of 10 devices."""
    attackers = inspect_roles(submission, 10).attackers
    if submission.is_original and not attackers:
        # In a file from the original course, attackers may differ only in their behavior.
        return find_attackers(submission, 10).keys()
    return attackers


@contextmanager
def excusing_a_lone_attacker(submission):
    """Turn a failure in the `with` block into `NotAsked` if miner 0 is an attacker.

    The block tests a network with only that miner, so there is no honest miner to check.
    """
    try:
        yield
    except Failed, CouldNotRun:
        if 0 in find_attackers_among_ten(submission):
            raise NotAsked("the only miner of two devices is an attacker") from None
        raise


# -- runs


def choose_edge_case(submission):
    """Return the options of runs that expose a miner which compares chains carelessly."""
    if submission.is_original:
        # Its genesis block has a timestamp, and may lack a proof of work.
        return {"starts_late": True, "devices": (4,), "seeds": 2}
    # The chains get more than ten blocks.
    settings = submission.known_settings(difficulty=2, TRANSACTIONS_PER_CLIENT=12)
    return {"devices": (4,), "seeds": 1, "settings": settings}


def choose_tie_options(submission):
    """Return run options that force a tie: each miner finds one block before any chain arrives."""
    settings = submission.known_settings(difficulty=2, TRANSACTIONS_PER_CLIENT=1)
    return {"types": ASYNC, "latency": (1.5, 1.5), "settings": settings}


def build_runs_with_liar(submission, liar_class, seeds):
    """Return runs in which one miner is Byzantine, with `liar_class` as its behavior."""

    def build_scenario(devices, seed):
        # Attackers have the lowest indices, so take the last miner but one, though never miner 0.
        liar = max(2, devices - 4)
        return {"byzantine": [{"device": liar, "class": liar_class}]}

    return submission.runs(
        devices=choose_sizes(submission, (4, 6)),
        seeds=seeds,
        network=build_scenario,
        settings={"difficulty": len(PROOF_BITS)},
        limits=LONG,
    )


def build_forging_clients(devices, seed):
    """Return a scenario in which an altered or unsigned copy precedes each transaction."""
    liars = []
    for number, client in enumerate(range(1, devices, 2)):
        liar_class = Stripper if (number + seed) % 2 == 0 else Forger
        liars.append({"device": client, "class": liar_class})
    return {"byzantine": liars}


# -- parts of several cases


def require_some_validation(submission):
    """Fail a program for which the longest chain wins even if no work has gone into it."""
    if submission.is_original:  # In the original course, nobody lies.
        return
    runs = build_runs_with_liar(submission.with_seeds(1), CrudeLiar, seeds=1)
    runs.satisfy_only(nothing_invalid_is_taken, "one miner makes its chain longer without mining")


def list_transaction_checks(submission):
    """Return the names of the properties that check what becomes of transactions.

    The original course lets a transaction vanish with its block, so `mining_ends` does not apply.
    """
    if submission.is_original:
        return ["no_transaction_lost"]
    return ["no_transaction_lost", "mining_ends"]


def satisfy_and_require_mining(runs, *checks, on_run=None):
    """Require that the checks hold in all runs, and that at least one run does real work.

    Real work means that transactions are sent, blocks are mined and chains are exchanged. A single
    such run is enough, because a client may quit before it has sent anything. `on_run` is called
    with each finished run.
    """
    idle_violations = []
    has_worked = False

    # This is passed as a check so that it sees every run, but it never fails. It has no docstring,
    # because reports would show that.
    def work(run):
        nonlocal has_worked
        if on_run is not None:
            on_run(run)
        if not has_worked:
            violation = find_missing_work(run)
            if violation is None:
                has_worked = True
            else:
                idle_violations.append(violation)
        # On its own, this check must not make a run count as checked.
        return None if run.judged else run.nothing_to_judge("nothing else was checked")

    try:
        runs.satisfy(*checks, work)
    except CouldNotRun:
        # If honest miners were idle and so left nothing to check, that is a failure instead.
        if has_worked or not idle_violations or not read_honest_chains(runs.first_run()):
            raise
    if not has_worked:
        raise runs.blame(runs.first_run(), "as in all others", idle_violations[0])
