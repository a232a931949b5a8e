"""The checks of the suite for lecture 10, in the order of the tasks.

A check takes a finished run, and returns a violation or None. Reports show its name and docstring.
"""

from collections import defaultdict

from emulators.api.lectures import about, required
from lectures.lecture10_blockchain.chains import (
    describe_defect,
    find_genesis_hash,
    list_transaction_texts,
    list_transactions,
    read_carried_chain,
    read_hash,
)
from lectures.lecture10_blockchain.forged_chains import BLOCK_FIELDS, FORGED_TIMESTAMP
from lectures.lecture10_blockchain.forged_transactions import SIGNATURE_BYTES, collect_leaves
from lectures.lecture10_blockchain.miners import blame_chain, blame_pool, is_miner, read_difficulty
from lectures.lecture10_blockchain.properties import read_honest_chains

TEMPLATE_HINT = "the template already does this"


def list_chain_events(run, kind="send"):
    """Return the events of one kind, such as "send" or "receive", of all `BlockchainMessage`s."""
    return [event for event, _ in run.messages(kind, of="BlockchainMessage")]


def find_missing_work(run):
    """Return a violation if a run has no transactions, no blocks, or no exchange of chains."""
    if not any(run.messages(of="TransactionMessage")):
        return run.wrong(
            "no client sends a TransactionMessage",
            hint=TEMPLATE_HINT,
            about=about.missing(None, "TransactionMessage"),
        )
    chains = read_honest_chains(run)
    if chains and all(len(chain) < 2 for chain in chains.values()):
        return run.wrong(
            "no miner has found a block", hint=TEMPLATE_HINT, about=blame_chain(min(chains))
        )
    has_several_miners = run.config.devices > 2
    receivers = (message.destination for _, message in run.messages(of="BlockchainMessage"))
    if has_several_miners and not any(receiver in chains for receiver in receivers):
        return run.wrong(
            "no honest miner is sent a chain",
            hint=TEMPLATE_HINT,
            about=about.missing(None, "BlockchainMessage"),
        )
    return None


# -- task 3: the rule for the chains of other miners


def nothing_invalid_is_taken(run):
    """No miner takes a chain that is not valid."""
    genesis = find_genesis_hash(list_chain_events(run))  # A liar sends its true chain first.
    zeros = read_difficulty(run)

    def describe_lie(chain):
        return describe_defect(chain, zeros, genesis) if chain else ""

    return check_lies_are_rejected(run, describe_lie)


def check_lies_are_rejected(run, describe_lie):
    """Return a violation if an honest miner sends a bad chain, or ends with one.

    `describe_lie` takes a chain, and returns what is wrong with it or an empty string.
    """
    final_chains = read_honest_chains(run)
    require_block_fields(final_chains.values())
    lies = [
        receipt
        for receipt in list_chain_events(run, "receive")
        if receipt.device in final_chains
        and receipt.envelope.sender in run.liars
        and describe_lie(read_carried_chain(receipt))
    ]
    for miner, chain in iter_held_chains(run, final_chains):
        if defect := describe_lie(chain):
            received_lies = [lie for lie in lies if lie.device == miner]
            return report_bad_chain(run, miner, chain, defect, received_lies)
    if not lies:
        return run.nothing_to_judge("no lie has reached an honest miner")
    return None


def require_block_fields(chains):
    """Raise `Missing` if blocks lack one of the fields that a liar needs to forge them."""
    first_blocks = [chain[0] for chain in chains if chain]
    for name in BLOCK_FIELDS:
        for block in first_blocks:
            required(block, name)


def iter_held_chains(run, final_chains):
    """Yield `(miner, chain)` for every chain that a miner in `final_chains` has held.

    The chains that the miners have sent come first, followed by their final chains.
    """
    for send in list_chain_events(run):
        if send.device in final_chains:
            yield send.device, read_carried_chain(send)
    yield from final_chains.items()


def report_bad_chain(run, miner, chain, defect, received_lies):
    """Return the violation for a miner that holds an invalid `chain`.

    `received_lies` are the miner's receipts of forged chains. The one that is most similar to
    `chain` is blamed.
    """
    if not received_lies:
        reason = f"miner {miner} has a chain that is not valid: {defect}"
        return run.wrong(reason, about=blame_chain(miner))
    hashes = {read_hash(block) for block in chain}

    def count_differing_blocks(receipt):
        forged_hashes = {read_hash(block) for block in read_carried_chain(receipt)}
        return len(hashes ^ forged_hashes)

    closest_lie = min(received_lies, key=count_differing_blocks)
    reason = f"miner {miner} has adopted a forged chain: {defect}"
    return run.wrong(reason, closest_lie, about=about.ignored(closest_lie))


def only_messages_bring_transactions(run):
    """A miner sends no chain with a client's transaction that no message has brought to it."""
    honest_miners = read_honest_chains(run).keys()
    client_transactions = {
        str(message.transaction)
        for event, message in run.messages(of="TransactionMessage")
        if not is_miner(event.device)
    }
    for send, known_transactions in iter_sends_with_knowledge(run):
        if send.device not in honest_miners or not send.envelope.is_a("BlockchainMessage"):
            continue
        mined_transactions = set(list_transaction_texts(read_carried_chain(send)))
        leaked_transactions = (mined_transactions & client_transactions) - known_transactions
        if leaked_transactions:
            return run.wrong(
                f"miner {send.device} has “{min(leaked_transactions)}” in its chain before a "
                "message brings it",
                send,
                hint="each miner has its own pool and chain, and learns of transactions only "
                "from messages",
                about=[blame_pool(send.device), about.message(send, "chain")],
            )
    return None


def iter_sends_with_knowledge(run):
    """Yield each send event with the texts of all transactions that its sender can know by then.

    Any message may carry everything that its sender knows, in whatever form.
    """
    knowledge_by_device = defaultdict(frozenset)
    knowledge_by_serial = {}
    for event in run.trace.of("send", "receive"):
        device = event.device
        message = event.envelope
        if event.kind == "receive":
            knowledge_by_device[device] |= knowledge_by_serial.get(message.serial, frozenset())
            continue
        if not is_miner(device) and message.is_a("TransactionMessage"):
            knowledge_by_device[device] |= {str(message.field("transaction"))}
        knowledge_by_serial[message.serial] = knowledge_by_device[device]
        yield event, knowledge_by_device[device]


# -- task 5 (bonus): signed transactions


def collect_mined_leaves(run):
    """Return the contents of the transactions in each honest miner's chain, by miner.

    The class of a transaction is up to the student. So each transaction is represented by the set
    of its leaves, which are the strings, numbers and bytes inside it.
    """
    leaves_by_miner = {}
    for miner, chain in read_honest_chains(run).items():
        transactions = list_transactions(chain)
        leaves_by_miner[miner] = [collect_leaves(transaction) for transaction in transactions]
    return leaves_by_miner


def transactions_are_signed(run):
    """Every transaction of a client carries a signature."""
    for event, message in run.messages(of="TransactionMessage"):
        # A transaction whose parts cannot be read is measured by its own text.
        leaves = collect_leaves(message.transaction) or {message.transaction}
        total_length = sum(len(str(leaf)) for leaf in leaves)
        if total_length < SIGNATURE_BYTES:
            return run.wrong(
                f"client {event.device} sends a transaction that has no room for a signature",
                event,
                hint="an Ed25519 signature is 64 bytes long, and travels in message.transaction",
                about=about.message(event, "transaction"),
            )
    return None


def everything_signed_is_in_the_chain(run):
    """Every transaction that a client has signed is in the longest chain."""
    fullest_chain = max(collect_mined_leaves(run).values(), key=len, default=[])
    for event, message in run.messages(of="TransactionMessage"):
        # A miner may wrap a transaction, so it is enough that all its parts are in a mined one.
        sent_leaves = collect_leaves(message.transaction)
        if not any(sent_leaves.issubset(mined_leaves) for mined_leaves in fullest_chain):
            return run.wrong(
                f"a transaction from client {event.device} is not in any block",
                event,
                about=about.ignored(event),
                at_end=True,
            )
    return None


def no_forged_transaction_is_taken(run):
    """What somebody has altered is in no chain."""
    if not any(run.messages(of="TransactionMessage")):
        return run.nothing_to_judge("no client sends a transaction")
    leaves_by_miner = collect_mined_leaves(run)
    for send, forged_leaves in iter_forgeries(run):
        for miner, transactions in leaves_by_miner.items():
            # `forged_leaves` are values that only the forgery has, so any of them gives it away.
            if any(forged_leaves & mined_leaves for mined_leaves in transactions):
                return run.wrong(
                    f"a transaction from client {send.device} was altered in transit, but "
                    f"is in the chain of miner {miner}",
                    send,
                    about=about.ignored(send),
                )
    return None


def iter_forgeries(run):
    """Yield `(send, leaves)` for each forged transaction.

    The leaves are the strings, numbers and bytes that only the forgery has. This relies on the
    scenario, in which every client sends a forgery right before each true transaction.
    """
    sends_by_client = defaultdict(list)
    for event, message in run.messages(of="TransactionMessage"):
        sends_by_client[event.device].append((event, message.transaction))
    for sends in sends_by_client.values():
        forged_sends = sends[::2]
        true_sends = sends[1::2]
        for (event, forgery), (_, original) in zip(forged_sends, true_sends, strict=False):
            yield event, collect_leaves(forgery) - collect_leaves(original)


def nothing_forged_is_taken(run):
    """No miner takes a block with a forged transaction."""

    def describe_lie(chain):
        """Return what is forged in a chain, or an empty string if nothing is."""
        if any(block.timestamp == FORGED_TIMESTAMP and block.transactions for block in chain):
            return "one of its transactions is forged"
        return ""

    return check_lies_are_rejected(run, describe_lie)
