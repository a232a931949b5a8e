"""The runs and checks of task 6, in which four of five miners rewrite the chain's history."""

from contextlib import contextmanager
from itertools import pairwise

from emulators.api.lectures import CannotTell, UsageError, about, words
from emulators.api.suites import Failed, NotPassed, NotYetImplemented
from lectures.lecture10_blockchain.chains import read_carried_chain
from lectures.lecture10_blockchain.miners import is_miner
from lectures.lecture10_blockchain.properties import Attacking, read_honest_chains
from tests.lectures.lecture10.checks import list_chain_events
from tests.lectures.lecture10.runs import BOTH_TYPES, LONG, find_attackers_among_ten

FRACTION_OF_ATTACKERS = 0.8
ATTACKERS = (0, 2, 4, 6)
"""The miners that attack with that fraction, among 10 devices."""


@contextmanager
def trying_built_in_attackers(submission):
    """Yield the submission to grade for the attack task, which may use `BlockchainNetwork`.

    A student may have built the attackers into `BlockchainNetwork` instead of writing the class
    that the task asks for. That network is then tried in its place. If it fails, the task counts as
    not implemented yet, rather than as failed.
    """
    candidate = submission.or_improved("BlockchainNetwork")
    if candidate is submission or not has_attackers(candidate):
        yield submission
        return
    try:
        yield candidate
    except Failed as failure:
        raise NotYetImplemented(
            f"{submission.file.name} has no class {submission.algorithm}; "
            f"with BlockchainNetwork in its place, {failure.happened}"
        ) from None


def has_attackers(submission):
    """Return whether some miners attack, or the program has a constant that makes them do so."""
    try:
        if submission.has_constant("FRACTION_OF_ATTACKERS"):
            return True
        return bool(find_attackers_among_ten(submission))
    except NotPassed, CannotTell, UsageError:  # The cases for BlockchainNetwork report this.
        return False


def build_attack_runs(submission, seeds):
    """Return runs with four attackers, one honest miner, and many transactions."""
    settings = submission.known_settings(
        FRACTION_OF_ATTACKERS=FRACTION_OF_ATTACKERS, TRANSACTIONS_PER_CLIENT=25
    )
    scenario = {"byzantine": [{"device": miner, "class": Attacking} for miner in ATTACKERS]}
    return submission.runs(
        types=BOTH_TYPES,
        devices=(10,),
        seeds=seeds,
        settings=settings,
        network=scenario,
        limits=LONG,
    )


def require_rewritten_history(runs, *checks, min_blocks):
    """Require that the checks hold in all runs, and that the attack succeeds in at least one.

    The attack succeeds if an honest miner drops at least `min_blocks` blocks at once.
    """
    max_dropped = 0
    last_run = None

    # Besides checking the roles of the devices, this records the most blocks dropped in any run.
    def blocks_are_dropped(run):
        """Devices with an even index are miners, as in the given network."""
        nonlocal max_dropped, last_run
        max_dropped = max(max_dropped, count_dropped_blocks(run))
        last_run = run
        for index in read_honest_chains(run):
            if not is_miner(index):
                reason = f"device {index} is a miner, but should be a client"
                return run.wrong(reason, about=about.value(index, "blockchain"))
        return None

    runs.satisfy(*checks, blocks_are_dropped, each=True)
    if max_dropped < min_blocks:
        violation = last_run.wrong(
            f"the honest miner has dropped {words.plural(max_dropped, 'block')} at most, "
            f"in {words.plural(len(runs), 'run')}",
            about=blame_last_offer(last_run),
        )
        raise runs.blame(last_run, "the last of them", violation)


def count_dropped_blocks(run):
    """Return the largest number of blocks that any honest miner has dropped at once.

    Each chain that a miner sends is compared with its next one, and the last with its final chain.
    """
    max_dropped = 0
    for miner, final_chain in read_honest_chains(run).items():
        sends = [send for send in list_chain_events(run) if send.device == miner]
        chains = [read_carried_chain(send) for send in sends]
        chains.append(final_chain)
        for old_chain, new_chain in pairwise(chains):
            new_hashes = {block.hash for block in new_chain}
            dropped_blocks = [block for block in old_chain if block.hash not in new_hashes]
            max_dropped = max(max_dropped, len(dropped_blocks))
    return max_dropped


def blame_last_offer(run):
    """Return the last chain that an honest miner has received, as the subject of a violation.

    If no honest miner has received a chain, the subject is the missing message.
    """
    honest_miners = read_honest_chains(run).keys()
    for receipt in reversed(list_chain_events(run, "receive")):
        if receipt.device in honest_miners:
            return about.message(receipt)
    return about.missing(0, "BlockchainMessage")
