"""Lecture 10: a blockchain. The task is the rule for the chains of other miners.

Mining, the clients and termination are provided. Signed transactions and an attack are bonus tasks.
The checks and the runs that these cases use are in the package `lecture10` beside this file.
"""

from collections import Counter

from emulators.api.lectures import Liar
from emulators.api.suites import case, every_case
from lectures.lecture10_blockchain.forgers import ForgingMiner, ThoroughLiar
from lectures.lecture10_blockchain.fork_properties import CommonPrefix
from tests.lectures.lecture10.checks import (
    everything_signed_is_in_the_chain,
    no_forged_transaction_is_taken,
    nothing_forged_is_taken,
    nothing_invalid_is_taken,
    only_messages_bring_transactions,
    transactions_are_signed,
)
from tests.lectures.lecture10.honest_miners import HonestMiners
from tests.lectures.lecture10.majority_attack import (
    build_attack_runs,
    require_rewritten_history,
    trying_built_in_attackers,
)
from tests.lectures.lecture10.runs import (
    ASYNC,
    BOTH_TYPES,
    EASY_BLOCKS,
    LARGEST_NETWORK,
    LONG,
    SYNC,
    build_forging_clients,
    build_runs_with_liar,
    choose_edge_case,
    choose_sizes,
    choose_tie_options,
    excusing_a_lone_attacker,
    list_transaction_checks,
    require_some_validation,
    satisfy_and_require_mining,
)

SIGNED = "SignedBlockchainNetwork"
ATTACKED = "AttackedBlockchainNetwork"
SIGNED_CHECKS = (
    "valid_chains",
    "common_prefix",
    transactions_are_signed,
    everything_signed_is_in_the_chain,
)


@every_case
def without_rounds(submission):
    """Rounds are an edge case, so a case has them only if it asks for them.

    The original course lacks the case about ties, which does that, so its files always have them.
    """
    yield submission.with_defaults(types=BOTH_TYPES if submission.is_original else ASYNC)


# -- the provided code


@case("BlockchainNetwork", given=True, hint="the template already handles a single miner")
def test_one_miner_alone_puts_everything_into_its_chain(submission):
    """A single miner finds valid blocks, and puts each transaction into one."""
    runs = HonestMiners(submission, Counting).build_runs(types=BOTH_TYPES, devices=(2,), seeds=3)
    with excusing_a_lone_attacker(submission):
        satisfy_and_require_mining(runs, "valid_chains", *list_transaction_checks(submission))


# -- task 3: the rule for the chains of other miners


@case(
    "BlockchainNetwork",
    task="3",
    hint="a miner that receives a longer valid chain adopts it (rule 4)",
)
def test_a_longer_chain_is_taken(submission):
    """A miner gives up its own chain for a longer one that has really been mined."""
    miners = HonestMiners(submission, Counting)
    miners.satisfy("longest_chain", devices=(4, 6), seeds=4)
    miners.satisfy("longest_chain", **choose_edge_case(submission))
    require_some_validation(submission)


@case("BlockchainNetwork", task="3", after=[test_a_longer_chain_is_taken])
def test_a_chain_that_is_not_valid_is_not_taken(submission):
    """A miner rejects any chain with a wrong genesis block, index, link or proof of work."""
    if submission.is_original:
        require_valid_chains_without_lies(submission)
        return
    runs = build_runs_with_liar(submission, ThoroughLiar, seeds=2)
    runs.satisfy(nothing_invalid_is_taken, "longest_chain", each=True)
    sizes = choose_sizes(submission, (4, 6))
    hostile_runs = submission.stress(runs=12, devices=sizes, faults=("byzantine",))
    hostile_runs.satisfy("valid_chains", "longest_chain")


@case("BlockchainNetwork", points=2, task="3", after=[test_a_longer_chain_is_taken])
def test_all_miners_agree_after_a_fork(submission):
    """After every fork, all miners have the same chain, except for a tie at its very end."""
    miners = HonestMiners(submission, Counting)
    checks = ["valid_chains", CommonPrefix]  # Unlike "common_prefix", this class allows a tie.
    miners.satisfy(*checks, "longest_chain", devices=(4, 6, 10), seeds=2)
    miners.satisfy_in_forks(*checks, only_messages_bring_transactions)
    if submission.is_original:  # Other files get this run in the next case.
        miners.satisfy(*checks, types=SYNC, devices=(LARGEST_NETWORK,), seeds=1)
    miners.require_forks(*checks)
    require_some_validation(submission)


@case("BlockchainNetwork", task="3", after=[test_all_miners_agree_after_a_fork])
def test_a_tie_does_not_last(submission):
    """All miners end with the same chain, even after a tie, in rounds, or with 20 devices."""
    miners = HonestMiners(submission, Counting)
    miners.satisfy(
        "common_prefix", types=BOTH_TYPES, devices=(6, 10), seeds=2, settings=EASY_BLOCKS
    )
    miners.satisfy("common_prefix", devices=(4, 6), seeds=4, **choose_tie_options(submission))
    # No edge cases: with a long backlog, so many miners would send megabytes of chains.
    miners.satisfy("common_prefix", types=SYNC, devices=(4, LARGEST_NETWORK), seeds=1, mix=())
    miners.require_forks("common_prefix")


@case("BlockchainNetwork", points=2, task="3", after=[test_all_miners_agree_after_a_fork])
def test_no_transaction_is_lost_in_a_fork(submission):
    """Every transaction from every client gets into the chain, and none appears twice."""
    miners = HonestMiners(submission, Counting)
    miners.skip_unless_transactions_are_accepted()
    checks = list_transaction_checks(submission)
    miners.satisfy(*checks, devices=(4, 6, 10), seeds=2)
    miners.satisfy_in_forks(*checks)
    miners.satisfy_in_rare_forks(*checks)
    miners.require_transactions_in_rounds()
    miners.require_forks(*checks)


# -- task 5 (bonus): signed transactions


@case(SIGNED, bonus=True, task="5")
def test_signed_transactions_get_into_the_chain(submission):
    """SignedBlockchainNetwork: every signed transaction gets into the chain; all miners agree."""
    runs = submission.runs(devices=(4, 6), seeds=2, limits=LONG)
    satisfy_and_require_mining(runs, *SIGNED_CHECKS)


@case(
    SIGNED,
    bonus=True,
    points=2,
    task="5",
    needs=[test_signed_transactions_get_into_the_chain],
    review="Read how a transaction is signed: that must need the client's secret key, but a "
    "checksum that anyone can compute passes too.",
)
def test_no_forged_transaction_is_taken_from_a_client(submission):
    """SignedBlockchainNetwork: a forged transaction is rejected, also in rounds or by one miner."""
    submission = submission.with_defaults(types=BOTH_TYPES, devices=(2, 4), limits=LONG)
    runs = submission.runs(seeds=2, network=build_forging_clients)
    satisfy_and_require_mining(runs, no_forged_transaction_is_taken)
    satisfy_and_require_mining(submission.runs(seeds=1), *SIGNED_CHECKS)


@case(
    SIGNED,
    bonus=True,
    points=2,
    task="5",
    needs=[test_signed_transactions_get_into_the_chain],
    after=[test_no_forged_transaction_is_taken_from_a_client],
)
def test_no_chain_with_a_forged_transaction_is_taken(submission):
    """SignedBlockchainNetwork: a chain with a forged transaction is rejected, however long."""
    runs = build_runs_with_liar(submission, ForgingMiner, seeds=3)
    runs.satisfy(nothing_forged_is_taken, "valid_chains", "longest_chain", each=True)


# -- task 6 (bonus): a majority attack


@case(ATTACKED, bonus=True, points=3, task="6")
def test_a_majority_rewrites_history(submission):
    """AttackedBlockchainNetwork: a majority of miners makes the others drop their last 5 blocks."""
    with trying_built_in_attackers(submission) as candidate:
        runs = build_attack_runs(candidate, seeds=3)
        require_rewritten_history(runs, "valid_chains", "longest_chain", min_blocks=5)


# -- for files from the original course


class Counting(Liar):
    """A client that tells its transactions apart: with a number where it says the same again."""

    # Recordings refer to this class by its module and name, so it must stay in this file.
    is_truthful = True

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.send_counts = Counter()

    def sends(self, message):
        """Append a number to a transaction whose text has been sent before."""
        text = getattr(message, "transaction", None)
        if isinstance(text, str):
            self.send_counts[text] += 1
            if self.send_counts[text] > 1:
                message.transaction += f" no. {self.send_counts[text]}"
        return [message]


def require_valid_chains_without_lies(submission):
    """Require that chains stay valid through many forks. In the original course, nobody lies."""
    miners = HonestMiners(submission, Counting)
    miners.satisfy("valid_chains", devices=(4, 6), seeds=5, settings=EASY_BLOCKS)
    miners.require_forks("valid_chains")
