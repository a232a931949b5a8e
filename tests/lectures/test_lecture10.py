"""Lecture 10: a blockchain. The task is the rule for the chains of other miners.

Mining, the clients and the end are given. Signed transactions and an attack are the extra tasks.
"""

from collections import Counter, defaultdict
from dataclasses import replace
from itertools import pairwise

from emulators.api.lectures import CannotTell, Liar, UsageError, about, required
from emulators.api.suites import (
    CouldNotRun,
    Failed,
    NotAsked,
    NotPassed,
    NotYetImplemented,
    case,
    graded_run,
)
from lectures.lecture10_blockchain import forgers, original
from lectures.lecture10_blockchain.forgers import FIELDS, FORGED, SIGNATURE, ZEROS, leaves
from lectures.lecture10_blockchain.properties import (
    Attacking,
    CommonPrefix,
    chain_at,
    chain_in,
    chains,
    counted,
    difficulty,
    exempt_miners,
    flaw,
    hash_of,
    pool_at,
    transactions,
)

LONG = {"max_rounds": 600, "max_time": 60}
FORKS = {"settings": {"difficulty": 2}, **LONG}  # easy blocks are found at the same time
DEEP = {"types": ("async",), "latency": (0, 1), "settings": {"difficulty": 2}, **LONG}  # long forks
TIES = {"types": ("async",), "latency": (1.5, 1.5), **LONG}
LATEST_START = 20  # in rounds; a miner that is paused for the whole run would show nothing
SIGNED = "SignedBlockchainNetwork"
GIVEN = "the template already does this: what have you changed?"


class Counting(Liar):
    """A client that tells its transactions apart: with a number where it says the same again."""

    is_truthful = True
    said: Counter

    def sends(self, message):
        """Return the message; a transaction that was sent before gets its number."""
        text = getattr(message, "transaction", None)
        if isinstance(text, str):
            self.said = getattr(self, "said", Counter())
            self.said[text] += 1
            message.transaction += f" no. {self.said[text]}" if self.said[text] > 1 else ""
        return [message]


def settable(submission, **settings):
    """Those of these settings for which the program has a constant."""
    return {name: settings[name] for name in settings if submission.has_constant(name)}


def at_the_start(submission, size):
    """The attackers and the honest miners among so many devices, as their classes tell."""
    start = replace(submission, evidence=False).runs(
        types=("sync",), devices=(size,), seeds=1, max_rounds=1
    )
    run = graded_run(start.configs[0])
    return exempt_miners(run).keys(), chains(run).keys()


def with_honest_miners(submission, sizes):
    """These numbers of devices; where some miners attack, those with two honest ones."""
    try:
        if min(sizes) == 2 or not at_the_start(submission, min(sizes))[0]:
            return sizes
        fitting = (size for size in (*sizes, 10, 20) if len(at_the_start(submission, size)[1]) > 1)
        first = next(fitting, 20)
    except (CannotTell, UsageError):  # the runs of the case say so
        return sizes
    return [size for size in sizes if size >= first] or [first]


def runs(submission, *, attackers=None, begins_late=False, **options):
    """Runs of a submission with honest miners; `attackers` are marked, by the number of devices."""
    is_original = submission.is_original

    def scenario(devices, seed):
        clients = range(1, devices, 2) if is_original else ()  # they send one text again and again
        marks = dict.fromkeys(clients, Counting) | (attackers or {}).get(devices, {})
        delay = 1 + (seed - 1) % LATEST_START
        late = {"pause": [{"device": 0, "from": "0r", "to": f"{delay}r"}]} if begins_late else {}
        return {"byzantine": [{"device": index, "class": marks[index]} for index in marks], **late}

    options["devices"] = list(attackers or with_honest_miners(submission, options["devices"]))
    if is_original:
        options = original.limited(submission, **options)
    return submission.runs(network=scenario, **options)


class Forks:
    """What the runs of a case have shown of the competition between miners."""

    def __init__(self):
        self.winners = set()  # the miners that have found a block of a final chain
        self.has_loser = False  # whether a miner has given up a block that it found
        self.last_run = None

    def are_seen(self):
        """Whether forks have arisen, and not always been settled for the same miner."""
        return self.has_loser and len(self.winners) > 1

    def note(self, run):
        """Note whose blocks have stayed in a run. A block is from whoever sends it first."""
        if self.are_seen():
            return
        self.last_run = run
        finders = {}
        for event, _ in run.messages(of="BlockchainMessage"):
            chain = chain_in(event)
            if len(chain) > 1:
                finders.setdefault(hash_of(chain[-1]), event.device)
        for miner, chain in chains(run).items():
            kept_blocks = set(map(hash_of, chain))
            for block, finder in finders.items():
                if block in kept_blocks:
                    self.winners.add(finder)
                elif finder == miner:
                    self.has_loser = True

    def violation(self):
        """What the runs have failed to show."""
        reason = "no miner ever gives up a block of its own, so no fork is resolved"
        if len(self.winners) == 1:
            reason = f"all blocks in the chains are from miner {min(self.winners)}"
        hint = "every miner mines its own client's transactions, and the longest chain wins"
        return self.last_run.wrong(reason, hint=hint, about=chain_at(min(self.winners, default=0)))


class Honest:
    """Judges the honest miners of a submission, for one case.

    On the original template a failure may be the work of attackers, which runs have to show.
    """

    def __init__(self, submission):
        self.submission = submission
        self.seen = {}
        self.forks = Forks()

    def satisfy(self, *judgements, **options):
        """Demand all judgements of all runs with these options."""
        submission, sizes = self.submission, options["devices"]
        try:
            if not self.seen:
                return satisfy(runs(submission, **options), *judgements, forks=self.forks)
        except Failed:
            self.seen = original.both_sides(submission, sizes) if submission.is_original else {}
            if not self.seen:
                raise
        attacked = runs(submission, attackers=self.seen, **options)
        return satisfy(attacked, *judgements, forks=self.forks)

    def require_forks(self, *judgements):
        """Demand that the judgements have held in real forks; add runs if there were none yet."""
        if self.forks.are_seen():
            return
        self.submission = replace(self.submission, seeds=None, in_turns=False)
        options = {"devices": (6,), "seeds": 8, **DEEP}
        self.satisfy(*judgements, **options)
        if not self.forks.are_seen():
            asked = runs(self.submission, **options)
            raise asked.blame(self.forks.last_run, "as in all others", self.forks.violation())

    def satisfy_in_forks(self, *judgements):
        """Demand all judgements of runs in which blocks are easy, and chains come late."""
        if self.submission.is_original:  # its clients need marks, which the adversary has not
            self.satisfy(*judgements, devices=(6, 10), seeds=6, **FORKS)
            self.satisfy(*judgements, devices=(4, 6), seeds=15, **DEEP)
        else:
            sizes = with_honest_miners(self.submission, (4, 6))
            self.submission.stress(runs=20, devices=sizes, faults=("delay",)).satisfy(*judgements)


def only_messages_bring_transactions(run):
    """A miner sends no chain with a client's transaction that no message has brought to it."""
    miners = chains(run)
    sent = {
        str(message.transaction)
        for event, message in run.messages(of="TransactionMessage")
        if event.device % 2
    }
    # Any message may bring all transactions that its sender knows, in whatever form.
    known = defaultdict(frozenset)
    in_transit = {}
    for event in run.trace.of("send", "receive"):
        device = event.device
        message = event.envelope
        if event.kind == "receive":
            known[device] |= in_transit.get(message.serial, frozenset())
            continue
        if device % 2 and message.is_a("TransactionMessage"):
            known[device] |= {str(message.field("transaction"))}
        in_transit[message.serial] = known[device]
        if device in miners and message.is_a("BlockchainMessage"):
            unheard = sent.intersection(map(str, transactions(chain_in(event)))) - known[device]
            if unheard:
                return run.wrong(
                    f"miner {device} has “{min(unheard)}” in its chain before a message brings it",
                    event,
                    hint="what do all miners share that each should have its own copy of?",
                    about=[pool_at(device), about.message(event, "chain")],
                )
    return None


def idleness(run):
    """What a run lacks to be of any use: transactions, chains that are sent, or blocks."""
    if not any(run.messages(of="TransactionMessage")):
        reason = "no client sends a TransactionMessage"
        return run.wrong(reason, hint=GIVEN, about=about.missing(None, "TransactionMessage"))
    honest = chains(run)
    if honest and all(len(chain) < 2 for chain in honest.values()):
        return run.wrong("no miner has found a block", hint=GIVEN, about=chain_at(min(honest)))
    receivers = (message.destination for _, message in run.messages(of="BlockchainMessage"))
    if run.config.devices > 2 and not any(receiver in honest for receiver in receivers):
        reason = "no honest miner is sent a chain"
        return run.wrong(reason, hint=GIVEN, about=about.missing(None, "BlockchainMessage"))
    return None


def satisfy(asked, *judgements, forks=None):
    """Demand all judgements of every run, and work of some: a client may quit before it has any."""
    idle = []

    def work(run):
        if forks:
            forks.note(run)
        idle.append(idleness(run) if all(idle) else None)
        return None if run.judged else run.nothing_to_judge("nothing else was checked")

    try:
        asked.satisfy(*judgements, work)
    except CouldNotRun:
        if not idle or not all(idle) or not chains(next(iter(asked))):
            raise
    if all(idle):
        raise asked.blame(next(iter(asked)), "as in all others", idle[0])


# -- chains that are lies

LIES = {"settings": {"difficulty": len(ZEROS)}, **LONG}


def one_lies(submission, kind, **options):
    """Runs in which one miner lies in this way; those before it may be attackers."""

    def scenario(devices, seed):
        return {"byzantine": [{"device": max(2, devices - 4), "class": kind}]}

    sizes = with_honest_miners(submission, (4, 6))
    return submission.runs(devices=sizes, network=scenario, **LIES, **options)


def lie_taken(run, wrong_with):
    """The violation if an honest miner sends, or ends with, a chain of which something is wrong."""
    miners = chains(run)
    for name in FIELDS:
        for chain in filter(None, miners.values()):
            required(chain[0], name)
    shown = [
        event
        for event, _ in run.messages("receive", of="BlockchainMessage")
        if event.device in miners and event.envelope.sender in run.liars
    ]
    sent = (event for event, _ in run.messages(of="BlockchainMessage") if event.device in miners)
    held = [*((event.device, chain_in(event)) for event in sent), *miners.items()]
    for miner, chain in held:
        if wrong := wrong_with(chain):
            blocks = {*map(hash_of, chain)}
            lies = [
                event for event in shown if event.device == miner and wrong_with(chain_in(event))
            ]
            lies.sort(key=lambda event: len(blocks ^ {*map(hash_of, chain_in(event))}))
            what = "has adopted a forged chain" if lies else "has a chain that is not valid"
            subjects = [*map(about.ignored, lies[:1])] or chain_at(miner)
            return run.wrong(f"miner {miner} {what}: {wrong}", *lies[:1], about=subjects)
    if any(wrong_with(chain_in(event)) for event in shown):
        return None
    return run.nothing_to_judge("no lie has reached an honest miner")


def nothing_invalid_is_taken(run):
    """No miner takes a chain that is not valid."""
    sent = (chain_in(event) for event, _ in run.messages(of="BlockchainMessage"))
    genesis = next((hash_of(chain[0]) for chain in sent if chain), "")  # the truth comes first
    zeros = difficulty(run)
    return lie_taken(run, lambda chain: chain and flaw(chain, zeros, genesis))


def nothing_forged_is_taken(run):
    """No miner takes a block with a forged transaction."""

    def forgery(chain):
        is_forged = any(block.timestamp == FORGED and block.transactions for block in chain)
        return "one of its transactions is forged" if is_forged else ""

    return lie_taken(run, forgery)


# -- the cases


def takes_transactions(submission):
    """Whether a miner puts what its client sends into its pool: not so in the first edition."""
    alone = runs(submission, types=("sync",), devices=(2,), seeds=1, **LONG)
    run = graded_run(alone.configs[0], ["no_transaction_lost"])
    return run.unjudged.get("no_transaction_lost") != original.NO_TRANSACTIONS


@case("BlockchainNetwork", given=True, hint="the template already handles a single miner")
def test_one_miner_alone_puts_everything_into_its_chain(submission):
    """A single miner finds valid blocks, and puts each transaction into one."""
    alone = runs(submission, devices=(2,), seeds=3, **LONG)
    try:
        satisfy(alone, "valid_chains", *kept(submission))
    except (Failed, CouldNotRun):
        if 0 in attackers_among_ten(submission):
            raise NotAsked("the only miner of two devices is an attacker") from None
        raise


def kept(submission):
    """What must become of a transaction: on the original template it may go with its block."""
    return ("no_transaction_lost", *["mining_ends"] * (not submission.is_original))


def attackers_among_ten(submission):
    """The miners that attack where there are 10 devices."""
    named = at_the_start(submission, 10)[0]
    return original.attackers(submission, 10) if submission.is_original and not named else named


@case("BlockchainNetwork", task="3", hint="when should a miner prefer another chain to its own?")
def test_a_longer_chain_is_taken(submission):
    """A miner that is shown a longer valid chain does not keep its own."""
    honest = Honest(submission)
    honest.satisfy("longest_chain", devices=(4, 6), seeds=4, **LONG)
    if submission.is_original:  # its genesis block has a time stamp, and a proof of work by luck
        honest.satisfy("longest_chain", begins_late=True, devices=(4,), seeds=2, **LONG)
    else:  # more than ten blocks
        settings = settable(submission, difficulty=2, TRANSACTIONS_PER_CLIENT=12)
        honest.satisfy("longest_chain", devices=(4,), seeds=1, settings=settings, **LONG)


@case("BlockchainNetwork", task="3", after=[test_a_longer_chain_is_taken])
def test_a_chain_that_is_not_valid_is_not_taken(submission):
    """A miner rejects any chain with a wrong genesis block, index, link or proof of work."""
    if submission.is_original:
        honest = Honest(submission)
        honest.satisfy("valid_chains", devices=(4, 6), seeds=5, **FORKS)
        honest.require_forks("valid_chains")
        return
    one_lies(submission, forgers.ThoroughLiar, seeds=2).satisfy(
        nothing_invalid_is_taken, "longest_chain", each=True
    )
    sizes = with_honest_miners(submission, (4, 6))
    submission.stress(runs=12, devices=sizes, faults=("byzantine",)).satisfy(
        "valid_chains", "longest_chain"
    )


@case("BlockchainNetwork", points=2, task="3", after=[test_a_longer_chain_is_taken])
def test_all_miners_agree_after_a_fork(submission):
    """After every fork, all miners have the same chain, except for a tie at its very end."""
    honest, same = Honest(submission), ("valid_chains", CommonPrefix)
    honest.satisfy(*same, "longest_chain", devices=(4, 6, 10), seeds=2, **LONG)
    honest.satisfy_in_forks(*same, only_messages_bring_transactions)
    honest.satisfy(*same, types=("sync",), devices=(20,), seeds=1, **LONG)
    honest.require_forks(*same)


@case("BlockchainNetwork", task="3", after=[test_all_miners_agree_after_a_fork])
def test_a_tie_does_not_last(submission):
    """All miners end with the same chain, even if two chains were equally long."""
    honest = Honest(submission)
    honest.satisfy("common_prefix", devices=(6, 10), seeds=2, **FORKS)
    settings = settable(submission, difficulty=2, TRANSACTIONS_PER_CLIENT=1)
    # all find their only block before they hear of another one
    honest.satisfy("common_prefix", devices=(4, 6), seeds=4, settings=settings, **TIES)
    honest.require_forks("common_prefix")


@case("BlockchainNetwork", points=2, task="3", after=[test_all_miners_agree_after_a_fork])
def test_no_transaction_is_lost_in_a_fork(submission):
    """Every transaction from every client gets into the chain, and none appears twice."""
    if submission.is_original and not takes_transactions(submission):
        raise NotAsked(original.NO_TRANSACTIONS)
    honest = Honest(submission)
    honest.satisfy(*kept(submission), devices=(4, 6, 10), seeds=2, **LONG)
    honest.satisfy_in_forks(*kept(submission))
    if not submission.is_original:  # rare: a miner drops two of its own blocks at once
        honest.satisfy(*kept(submission), devices=(4, 6), seeds=12, **DEEP)
        honest.satisfy(*kept(submission), devices=(12,), seeds=2, **DEEP)  # clients 1 and 11
    honest.require_forks(*kept(submission))


# -- bonus: signed transactions


def clients_forge(devices, seed):
    """A scenario: before each transaction of a client somebody sends a forged or unsigned one."""
    kinds = {
        client: (forgers.Forger, forgers.Stripper)[(client // 2 + seed + 1) % 2]
        for client in range(1, devices, 2)
    }
    return {"byzantine": [{"device": client, "class": kind} for client, kind in kinds.items()]}


def in_chains(run):
    """The leaves of each transaction in each chain, with the miner."""
    for miner, chain in chains(run).items():
        for transaction in transactions(chain):
            yield miner, leaves(transaction)


def transactions_are_signed(run):
    """Every transaction of a client carries a signature."""
    for event, message in run.messages(of="TransactionMessage"):
        pieces = leaves(message.transaction) or {message.transaction}
        if sum(len(str(piece)) for piece in pieces) < SIGNATURE[bytes][0]:
            return run.wrong(
                f"client {event.device} sends a transaction that has no room for a signature",
                event,
                hint="an Ed25519 signature is 64 bytes long: is it part of message.transaction?",
                about=about.message(event, "transaction"),
            )
    return None


def everything_signed_is_in_the_chain(run):
    """Every transaction that a client has signed is in the longest chain."""
    everywhere = defaultdict(list)
    for miner, found in in_chains(run):
        everywhere[miner].append(found)
    longest = max(everywhere.values(), key=len, default=[])
    for event, message in run.messages(of="TransactionMessage"):
        if not any(leaves(message.transaction) <= found for found in longest):
            return run.wrong(
                f"a transaction from client {event.device} is not in any block",
                event,
                about=about.ignored(event),
                at_end=True,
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
                        f"a transaction from client {client} was altered in transit, but "
                        f"is in the chain of miner {miner}",
                        event,
                        about=about.ignored(event),
                    )
    return None if sent else run.nothing_to_judge("no client sends a transaction")


@case(SIGNED, bonus=True, task="5")
def test_signed_transactions_get_into_the_chain(submission):
    """SignedBlockchainNetwork: every signed transaction gets into the chain; all miners agree."""
    satisfy(
        submission.runs(devices=(2, 4, 6), seeds=2, **LONG),
        "valid_chains",
        "common_prefix",
        transactions_are_signed,
        everything_signed_is_in_the_chain,
    )


@case(
    SIGNED,
    bonus=True,
    points=2,
    task="5",
    needs=[test_signed_transactions_get_into_the_chain],
)
def test_no_forged_transaction_is_taken_from_a_client(submission):
    """SignedBlockchainNetwork: a transaction that is altered or unsigned is rejected."""
    satisfy(
        submission.runs(devices=(2, 4), seeds=2, network=clients_forge, **LONG),
        no_forged_transaction_is_taken,
    )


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
    one_lies(submission, forgers.ForgingMiner, seeds=3).satisfy(
        nothing_forged_is_taken, "valid_chains", "longest_chain", each=True
    )


# -- bonus: a majority attack

ATTACKED = "AttackedBlockchainNetwork"
ATTACKERS = 0.8  # of 10 devices: the miners 0, 2, 4 and 6
REWRITTEN = 5  # blocks


def rewritten_blocks(run):
    """How many blocks that an honest miner had are not in a chain that it has later."""
    most = 0
    for miner, last in chains(run).items():
        shown = [
            chain_in(event)
            for event, _ in run.messages(of="BlockchainMessage")
            if event.device == miner
        ]
        for before, after in pairwise([*shown, last]):
            there = {block.hash for block in after}
            most = max(most, sum(block.hash not in there for block in before))
    return most


def history_is_rewritten(submission):
    """Demand that the one honest miner of five keeps the rules, and drops blocks in some run."""
    settings = settable(submission, FRACTION_OF_ATTACKERS=ATTACKERS, TRANSACTIONS_PER_CLIENT=30)
    majority = [{"device": miner, "class": Attacking} for miner in range(0, 8, 2)]
    attacks = submission.runs(
        devices=(10,), seeds=3, settings=settings, network={"byzantine": majority}, **LONG
    )
    dropped, last = [], []

    def blocks_are_dropped(run):
        """Devices with an even index are miners, as in the given network."""
        dropped.append(rewritten_blocks(run))
        last[:] = [run]
        for odd in (miner for miner in chains(run) if miner % 2):
            reason = f"device {odd} is a miner, but should be a client"
            return run.wrong(reason, about=about.value(odd, "blockchain"))
        return None

    rules = ("valid_chains", "longest_chain")
    attacks.satisfy(*rules, blocks_are_dropped, each=True)
    if max(dropped) < REWRITTEN:
        run = last[0]
        shown = [
            about.message(event)
            for event, _ in run.messages("receive", of="BlockchainMessage")
            if event.device in chains(run)
        ]
        too_few = run.wrong(
            f"the honest miner has dropped {counted(max(dropped), 'block')} at most, "
            f"in {counted(len(attacks), 'run')}",
            about=shown[-1:] or about.missing(0, "BlockchainMessage"),
        )
        raise attacks.blame(run, "the last of them", too_few)


@case(ATTACKED, bonus=True, points=3, task="6")
def test_a_majority_rewrites_history(submission):
    """AttackedBlockchainNetwork: a majority of miners makes the others drop their last 5 blocks."""
    built_in = submission.or_improved("BlockchainNetwork")
    if built_in is submission or not has_attackers(built_in):
        history_is_rewritten(submission)
        return
    try:
        history_is_rewritten(built_in)
    except Failed as failed:
        raise NotYetImplemented(
            f"{submission.file.name} has no class {ATTACKED}; "
            f"with BlockchainNetwork in its place, {failed.happened}"
        ) from None


def has_attackers(submission):
    """Whether some miners attack, or a constant says which of them shall."""
    try:
        is_prepared = settable(submission, FRACTION_OF_ATTACKERS=ATTACKERS)
        return bool(is_prepared or attackers_among_ten(submission))
    except (NotPassed, CannotTell, UsageError):  # the cases of BlockchainNetwork say so
        return False
