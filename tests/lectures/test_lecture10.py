"""Lecture 10: a blockchain. The task is the rule for the chains of other miners.

Mining, the clients and the end are given. Signed transactions are the extra task.

The original course asks for the longest chain, and for nothing else. So in a file on its template
no miner has to expect a lie, and a block that is dropped may take its transactions with it.
"""

import copy
import re
from collections import Counter, defaultdict
from itertools import count, pairwise

from emulators.check.property import carried, is_a, parts
from emulators.grading import case
from emulators.grading.verdict import Failed, NotPassed
from emulators.kernel.time_units import ROUND
from emulators.network.byzantine import Liar
from lectures.lecture10_blockchain.properties import (
    NoTransactionLost,
    chain_in,
    chains,
    difficulty,
    flaw,
    miners_of,
)

LONG = {"max_rounds": 600, "max_time": 60}
FORKS = {"settings": {"difficulty": 2}, **LONG}  # easy blocks are found at the same time
SLOW = {"types": ("async",), "latency": (0, 0.5), **LONG}  # and so are those that nobody heard of
DEEP = {"types": ("async",), "latency": (0, 1), "settings": {"difficulty": 2}, **LONG}  # long forks
ALL_ROUNDS = 1200  # of all devices together, where every round sends whole chains
SIGNED = "SignedBlockchainNetwork"
HEEDED = 5 * ROUND  # after that time a miner has heeded what it was shown
LATE = (LONG["max_rounds"] - 100) * ROUND  # a transaction may still wait when the run is stopped


class Counting(Liar):
    """A client that tells its transactions apart: with a number where it says the same again."""

    said: Counter

    def sends(self, message):
        """Return the message; a transaction that was sent before gets its number."""
        text = getattr(message, "transaction", None)
        if isinstance(text, str):
            self.said = getattr(self, "said", Counter())
            self.said[text] += 1
            message.transaction += f" no. {self.said[text]}" if self.said[text] > 1 else ""
        return [message]


def is_original(submission):
    """Whether a file is written on the template of the original course."""
    return "consider_chain" not in submission.text


def about_transactions(submission, judgements):
    """What transactions are judged by: nothing on the first template of the original course.

    Its miners take no transaction from a client.
    """
    source = submission.text
    is_first = "self.medium()" in source and source.count("TransactionMessage") < 3
    return () if is_first else judgements


def has_both_sides(submission, size=20):
    """Whether there are attackers and honest miners among so many devices."""
    start = submission.runs(types=("sync",), devices=(size,), seeds=1, max_rounds=1)
    try:
        run = next(iter(start))
    except NotPassed:  # the case says so, if it is about that
        return False
    return 0 < len(chains(run)) < len(miners_of(run))


def runs(submission, *, begins_late=False, **options):
    """Runs of a submission in which no two transactions are the same.

    The client of the first generation sends one text again and again.
    """

    def counting(devices, seed):
        clients = range(1, devices, 2)
        late = {"pause": [{"device": 0, "from": "0r", "to": f"{seed}r"}]} if begins_late else {}
        return {"byzantine": [{"device": one, "class": Counting} for one in clients], **late}

    if min(options["devices"]) > 2 and has_both_sides(submission):  # of few, all may attack
        sizes = [size for size in options["devices"] if has_both_sides(submission, size)]
        options["devices"] = sizes or [10 if has_both_sides(submission, 10) else 20]
    if is_original(submission):  # its clients ask for the chain all the time: slow runs
        options["seeds"] = min(options["seeds"], 5)
        rounds = min(LONG["max_rounds"], ALL_ROUNDS // max(options["devices"]))
        options |= {"max_rounds": rounds, "max_time": rounds / 10}
        if submission.constant("difficulty", 4) > 4:
            options.setdefault("settings", {"difficulty": 4})
    return submission.runs(network=counting, **options)


def no_transaction_waits(run):
    """No transaction waits for ever at a miner that is still there."""
    there = {str(one) for found in chains(run).values() for one in transactions(found)}
    there_still = chains(run).keys() - {event.device for event in run.trace.of("end")}
    for event, message in run.messages(of="TransactionMessage"):
        is_waiting = event.time < LATE and message.destination in there_still
        if is_waiting and str(message.transaction) not in there:
            return run.wrong(
                f"the transaction “{message.transaction}” is in no chain", event, at_end=True
            )
    return None


def transactions(chain):
    """All transactions in a chain."""
    return [one for block in chain for one in block.transactions]


def only_messages_bring_transactions(run):
    """A miner sends no chain with a client's transaction that no message has brought to it."""
    sent = {str(message.transaction) for _, message in run.messages(of="TransactionMessage")}
    brought, miners = defaultdict(set), chains(run)
    for event in run.trace:
        if event.device not in miners:
            continue
        if event.kind == "receive":
            brought[event.device].update(map(str, carried(event.subject)))
        elif event.kind == "send" and is_a(event.subject, "BlockchainMessage"):
            own = {*map(str, transactions(chain_in(event)))}
            for one in own & sent - brought[event.device]:
                if one not in "\n".join(brought[event.device]):
                    return run.wrong(
                        f"miner {event.device} has “{one}” in its chain before a message brings it",
                        event,
                        hint="what do all miners have in common that only one of them should have?",
                    )
    return None


def work_is_done(run):
    """Blocks are found, and clients send transactions."""
    if not any(run.messages(of="TransactionMessage")):
        return "no client sends a TransactionMessage"
    honest = chains(run)
    if honest and all(len(chain) < 2 for chain in honest.values()):
        return "no miner has found a block"
    return None


def satisfy(asked, *judgements):
    """Demand all judgements of every run, and work of some: a client may quit before it has any."""
    idle = []
    asked.satisfy(*judgements, lambda run: idle.append(work_is_done(run)))
    if all(idle):
        first = next(iter(asked))
        raise asked.blame(first, "as in all others", first.wrong(idle[0]))


def no_shorter_chain_goes_on(run):
    """No miner goes on with a chain that is shorter than a valid one it was shown."""
    shown, miners = defaultdict(list), chains(run)
    for event in run.trace.of("send", "receive"):
        if event.device not in miners or not is_a(event.subject, "BlockchainMessage"):
            continue
        chain = chain_in(event)
        if event.kind == "receive":
            shown[event.device].append((event, chain))
            continue
        for before, longer in shown[event.device]:
            late = before.time < event.time - HEEDED
            if late and len(longer) > len(chain) and not flaw(longer, difficulty(run)):
                return run.wrong(
                    f"miner {event.device} goes on with {len(chain)} blocks, and was shown a valid "
                    f"chain of {len(longer)}",
                    before,
                    event,
                )
    return None


# -- chains that are lies

FORGED = 123456.0  # the time stamp of forged blocks
ZEROS = "0" * 4


def block_after(before, transactions, *, work=True):
    """A forged block on top of another one; without `work` surely without a proof of work."""
    make = type(before)
    for nonce in count():
        block = make(before.index + 1, transactions, FORGED, before.hash, nonce)
        bits = f"{int(block.hash, 16):0256b}"
        if bits.startswith(ZEROS) if work else bits.startswith("1"):
            return block


def without_work(chain):
    """Longer by two blocks, and nobody has worked for the first of them."""
    one = block_after(chain[-1], ["all to me"], work=False)
    return [*chain, one, block_after(one, [])]


def rewritten(chain):
    """The first block is exchanged for another, and nothing of what stands on it fits any more."""
    if len(chain) < 2:
        return without_work(chain)
    first = block_after(chain[0], ["all to me"])
    return [chain[0], first, *chain[2:], block_after(chain[-1], [])]


def with_another_beginning(chain):
    """All is right, and longer, but it does not begin with the block that everyone knows."""
    made = [type(chain[0])(0, ["all to me"], FORGED, "0")]
    for _ in chain:
        made.append(block_after(made[-1], []))
    return made


class LyingMiner(Liar):
    """Sends a forged chain after each true one."""

    lies = (without_work, rewritten, with_another_beginning)

    def sends(self, message):
        """Return the message, and where it is for a miner, a lie."""
        if not getattr(message, "chain", None) or message.destination % 2:
            return [message]
        forged = copy.copy(message)
        forged.chain = self.lies[self.choices.below(len(self.lies))](message.chain)
        return [message, forged]


def one_lies(kind):
    """A scenario: miner 2 lies in this way."""
    return lambda devices, seed: {"byzantine": [{"device": 2, "class": kind}]}


def nothing_forged_is_taken(run):
    """No miner takes a block of a forged chain."""
    for miner, chain in chains(run).items():
        forged = {block.hash for block in chain if block.timestamp == FORGED}
        if not forged:
            continue
        wrong = flaw(chain, difficulty(run)) or "one of its transactions is forged"
        if chain[0].timestamp == FORGED:
            wrong = "it does not begin with the genesis block"
        shown = [
            event
            for event, message in run.messages("receive", of="BlockchainMessage")
            if event.device == miner and forged & {block.hash for block in message.chain}
        ]
        return run.wrong(f"miner {miner} has taken a chain that is a lie: {wrong}", *shown[:1])
    return None


# -- the cases


@case("BlockchainNetwork", given=True, hint="what a miner does without other miners is given")
def test_one_miner_alone_puts_everything_into_its_chain(submission):
    """One miner alone finds valid blocks, and puts each transaction into one."""
    kept = about_transactions(submission, ("no_transaction_lost",))
    if has_both_sides(submission):  # the only miner attacks
        kept = ()
    satisfy(runs(submission, devices=(2,), seeds=5, **LONG), "valid_chains", *kept)


@case("BlockchainNetwork", task="3", hint="when is a chain better than one's own?")
def test_a_longer_chain_is_taken(submission):
    """A miner that is shown a longer valid chain does not keep its own."""
    satisfy(
        runs(submission, devices=(4, 6), seeds=6, **LONG), "longest_chain", no_shorter_chain_goes_on
    )
    if "attack" in submission.source().lower():  # among few miners none may be honest
        runs(submission, devices=(10,), seeds=2, **LONG).satisfy(
            "longest_chain", no_shorter_chain_goes_on
        )
    if is_original(submission):  # its genesis block has a time stamp, and a proof of work by luck
        runs(submission, begins_late=True, devices=(4,), seeds=2, **LONG).satisfy("longest_chain")


@case(
    "BlockchainNetwork",
    points=2,
    task="3",
    needs=[test_a_longer_chain_is_taken],
    hint="what makes a chain valid? Check it from its first block to its last",
)
def test_a_chain_that_is_not_valid_is_not_taken(submission):
    """A miner takes no chain without proofs of work, links, and the genesis block."""
    if is_original(submission):
        runs(submission, devices=(4, 6), seeds=5, **FORKS).satisfy("valid_chains")
        return
    submission.runs(devices=(4, 6), seeds=8, network=one_lies(LyingMiner), **LONG).satisfy(
        nothing_forged_is_taken
    )


@case(
    "BlockchainNetwork",
    points=2,
    task="3",
    needs=[test_a_longer_chain_is_taken],
    hint="who has the shorter chain gives way, to its last block",
)
def test_all_miners_agree_after_a_fork(submission):
    """After every fork all miners have one chain, but for a tie at its very end."""
    same = ("valid_chains", "common_prefix")
    runs(submission, devices=(4, 6, 10), seeds=6, **LONG).satisfy(*same)
    runs(submission, devices=(6, 10), seeds=6, **FORKS).satisfy(*same)
    runs(submission, devices=(4, 6), seeds=15, **DEEP).satisfy(
        *same, only_messages_bring_transactions
    )
    runs(submission, types=("sync",), devices=(20,), seeds=3, **LONG).satisfy(*same)


@case(
    "BlockchainNetwork",
    points=2,
    task="3",
    needs=[test_a_longer_chain_is_taken],
    hint="a block of yours is dropped: what was in it? What of your pool is in the new chain?",
)
def test_no_transaction_is_lost_in_a_fork(submission):
    """Every transaction of every client gets into the chain, and none is there twice."""
    kept = ("no_transaction_lost", no_transaction_waits)
    if is_original(submission):
        kept = about_transactions(submission, (NoTransactionLost(dropped_with_blocks=True),))
    runs(submission, devices=(4, 6, 10), seeds=6, **LONG).satisfy(*kept)
    runs(submission, devices=(6, 10), seeds=6, **FORKS).satisfy(*kept)
    runs(submission, devices=(4, 6), seeds=4, **SLOW).satisfy(*kept)
    runs(submission, devices=(4, 6), seeds=15, **DEEP).satisfy(*kept)


# -- bonus: signed transactions


def leaves(value):
    """All texts, numbers and bytes of a transaction, whatever it is made of."""
    return {one for one in parts(value) if isinstance(one, (str, int, float, bytes))}


def altered(value, kind=str):
    """A copy in which all values of a kind are changed, but not what looks like a key."""
    if type(value) is kind:
        return ALTER[kind](value)
    if isinstance(value, (list, tuple)):
        items = [altered(one, kind) for one in value]
        return type(value)(*items) if hasattr(value, "_fields") else type(value)(items)
    if isinstance(value, dict):
        return {key: altered(one, kind) for key, one in value.items()}
    if hasattr(value, "__dict__") and not isinstance(value, type):
        made = copy.copy(value)
        made.__dict__.update(altered(vars(value), kind))
        return made
    return value


ALTER = {
    str: lambda text: re.sub(
        r"[\w+/=-]{40,}|\d", lambda found: found[0] if len(found[0]) > 1 else f"7{found[0]}7", text
    ),
    int: lambda number: number + 700_000,
    bytes: lambda code: code[:-1] + bytes([code[-1] ^ 1]) if code else b"7",
}


def forged_like(transaction):
    """Another transaction with the same signature: its text says something else."""
    for kind in ALTER:
        made = altered(transaction, kind)
        if leaves(made) != leaves(transaction):
            return made
    return "all to me"


class Forger(Liar):
    """Sends a forged transaction before each true one."""

    def sends(self, message):
        """Return the message; before a transaction one with the same signature."""
        if not hasattr(message, "transaction"):
            return [message]
        forged = copy.copy(message)
        forged.transaction = forged_like(message.transaction)
        return [forged, message]


def with_a_forged_transaction(chain):
    """Longer by two blocks with proofs of work; the first has a forged transaction."""
    known = transactions(chain) or ["all to me"]
    one = block_after(chain[-1], [forged_like(known[-1])])
    return [*chain, one, block_after(one, [])]


class ForgingMiner(LyingMiner):
    """Sends a chain with a forged transaction after each true one."""

    lies = (with_a_forged_transaction,)


def clients_forge(devices, seed):
    """A scenario: before each transaction of a client somebody sends a forged one."""
    return {"byzantine": [{"device": one, "class": Forger} for one in range(1, devices, 2)]}


def in_chains(run):
    """The leaves of each transaction in each chain, with the miner."""
    for miner, chain in chains(run).items():
        for transaction in transactions(chain):
            yield miner, leaves(transaction)


def everything_signed_is_in_the_chain(run):
    """Every transaction that a client has signed is in the longest chain."""
    everywhere = defaultdict(list)
    for miner, found in in_chains(run):
        everywhere[miner].append(found)
    longest = max(everywhere.values(), key=len, default=[])
    for event, message in run.messages(of="TransactionMessage"):
        if not any(leaves(message.transaction) <= found for found in longest):
            return run.wrong(
                f"a transaction of client {event.device} is in no block", event, at_end=True
            )
    return None


def no_forged_transaction_is_taken(run):
    """What somebody has altered is in no chain."""
    sent = defaultdict(list)
    for event, message in run.messages(of="TransactionMessage"):
        sent[event.device].append((event, message))
    for client, messages in sent.items():
        for (event, forged), (_, true) in zip(messages[::2], messages[1::2], strict=False):
            lie = leaves(forged.transaction) - leaves(true.transaction)
            for miner, found in in_chains(run):
                if lie & found:
                    return run.wrong(
                        f"a transaction of client {client} was altered on its way, and is in the "
                        f"chain of miner {miner}",
                        event,
                    )
    return None


@case(SIGNED, bonus=True, task="5", hint="does a block keep the signatures of its transactions?")
def test_signed_transactions_get_into_the_chain(submission):
    """SignedBlockchainNetwork: every signed transaction gets into the chain; all miners agree."""
    satisfy(
        submission.runs(devices=(2, 4, 6), seeds=4, **LONG),
        "valid_chains",
        "common_prefix",
        everything_signed_is_in_the_chain,
    )


@case(
    SIGNED,
    bonus=True,
    points=2,
    task="5",
    needs=[test_signed_transactions_get_into_the_chain],
    hint="what does the signature cover, and who verifies it before the pool?",
)
def test_no_forged_transaction_is_taken_from_a_client(submission):
    """SignedBlockchainNetwork: a transaction that was altered after it was signed gets nowhere."""
    satisfy(
        submission.runs(devices=(2, 4), seeds=4, network=clients_forge, **LONG),
        no_forged_transaction_is_taken,
    )


@case(
    SIGNED,
    bonus=True,
    points=2,
    task="5",
    needs=[test_no_forged_transaction_is_taken_from_a_client],
    hint="a miner can lie, too: what do you verify before you take its chain?",
)
def test_no_chain_with_a_forged_transaction_is_taken(submission):
    """SignedBlockchainNetwork: a chain with a forged transaction is not taken, long as it is."""
    submission.runs(devices=(4, 6), seeds=5, network=one_lies(ForgingMiner), **LONG).satisfy(
        nothing_forged_is_taken
    )


# -- bonus: a majority attack

ATTACKED = "AttackedBlockchainNetwork"
ATTACKERS = 0.8  # of 10 devices: the miners 0, 2, 4 and 6
REWRITTEN = 5  # blocks


def rewritten_blocks(run):
    """How many blocks that an honest miner had are not in a chain that it has later."""
    most = 0
    for miner, last in chains(run).items():
        if miner < ATTACKERS * run.config.devices:
            continue
        shown = [
            chain_in(event)
            for event, _ in run.messages(of="BlockchainMessage")
            if event.device == miner
        ]
        for before, after in pairwise([*shown, last]):
            there = {block.hash for block in after}
            most = max(most, sum(block.hash not in there for block in before))
    return most


@case(
    ATTACKED,
    bonus=True,
    points=3,
    task="6",
    hint="who mines on which chain, and when do the others get to see the fork?",
)
def test_a_majority_rewrites_history(submission):
    """AttackedBlockchainNetwork: a majority of miners makes the others drop their last 5 blocks."""
    source = submission.text
    constants = {"FRACTION_OF_ATTACKERS": ATTACKERS, "TRANSACTIONS_PER_CLIENT": 30}
    there = {name: constants[name] for name in constants if name in source}
    dropped = []
    words = "" if has_both_sides(submission.or_improved("BlockchainNetwork")) else "attack"
    with submission.or_built_into("BlockchainNetwork", words) as own:
        own.runs(devices=(10,), seeds=3, settings=there, **LONG).satisfy(
            "valid_chains",
            "longest_chain",
            no_shorter_chain_goes_on,
            lambda run: dropped.append(rewritten_blocks(run)),
        )
        if max(dropped) < REWRITTEN:
            raise Failed(f"an honest miner has dropped {max(dropped)} blocks at most, in 6 runs")
