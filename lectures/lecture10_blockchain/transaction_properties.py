"""The properties that every transaction gets into the chain exactly once (rule 5 of lecture 10).

A transaction may be of any class, so it is identified by its text.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import TYPE_CHECKING

from emulators.api.lectures import Event, about, words
from lectures.lecture10_blockchain.chains import Chain, list_transaction_texts, read_carried_chain
from lectures.lecture10_blockchain.miners import blame_pool, is_miner, list_miners, read_pool
from lectures.lecture10_blockchain.properties import (
    MAX_STORED_EVENTS,
    MinerProperty,
    compute_max_wait,
    find_liars,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_LOSS_HINT = (
    "rule 5: a miner that adopts a chain must keep the transactions that the chain lacks, both "
    "from its pool and from dropped blocks"
)
_MAX_BLAMED_CHAINS = 2


def collect_transactions(chains: Iterable[Chain]) -> set[str]:
    """Return the texts of the transactions that are in at least one of the chains."""
    texts: set[str] = set()
    for chain in chains:
        texts.update(list_transaction_texts(chain))
    return texts


def _read_transaction(event: Event) -> str:
    """Return the text of the transaction in a `TransactionMessage`."""
    return str(event.envelope.required("transaction"))


class NoTransactionLost(MinerProperty):
    """Property that each transaction is in a chain, and not more often than it was sent.

    It does not matter which of several chains wins. If a limit stops the run or the clients give
    up, a transaction may also be in a miner's pool or in transit. A Byzantine miner may put a
    transaction into a second block, since that block is still valid.
    """

    name = "no_transaction_lost"
    sentence = "Every transaction is in the chain exactly once, or is waiting for a block."
    events_only = True

    def __init__(self, dropped_with_blocks: bool = False) -> None:
        """Set whether a transaction may be lost when its block is dropped in a fork.

        If `dropped_with_blocks` is true, any transaction that was in a sent chain may be missing.
        """
        super().__init__()
        self._may_drop_with_blocks = dropped_with_blocks
        self.droppable_transactions: set[str] = set()
        self.send_counts: Counter[str] = Counter()
        self.transit_counts: Counter[str] = Counter()
        self._first_sends: dict[str, Event] = {}
        self._other_messages: list[Event] = []
        """The sends and receipts of everything but transactions, to explain a violation."""

    def on_send(self, event: Event) -> None:
        """Count a transaction that is sent, or store any other message."""
        if event.envelope.is_a("TransactionMessage"):
            transaction = _read_transaction(event)
            self.send_counts[transaction] += 1
            self.transit_counts[transaction] += 1
            self._first_sends.setdefault(transaction, event)
            return
        self._store_other_message(event)
        if self._may_drop_with_blocks and event.envelope.is_a("BlockchainMessage"):
            self.droppable_transactions.update(list_transaction_texts(read_carried_chain(event)))

    def on_duplicate(self, event: Event) -> None:
        """Treat a duplicate as if the message had been sent again."""
        self.on_send(event)

    def on_receive(self, event: Event) -> None:
        """Record that a transaction has arrived, or store any other message."""
        super().on_receive(event)
        if event.envelope.is_a("TransactionMessage"):
            self.transit_counts[_read_transaction(event)] -= 1
        else:
            self._store_other_message(event)

    def _store_other_message(self, event: Event) -> None:
        if len(self._other_messages) < MAX_STORED_EVENTS:
            self._other_messages.append(event)

    def collect_pools(self, run: RunView) -> set[str]:
        """Return the texts of the transactions that are in the pool of any miner."""
        texts: set[str] = set()
        for miner in list_miners(run):
            texts.update(str(transaction) for transaction in read_pool(miner))
        return texts

    def check_chains(self, run: RunView, found: dict[int, Chain]) -> None:
        """Report a transaction that is missing or doubled in `found`, the honest miners' chains."""
        occurrences: Counter[str] = Counter()  # The highest count in any one chain.
        for chain in found.values():
            occurrences |= Counter(list_transaction_texts(chain))
        excused_transactions = self._collect_excused(run, honest_miners=found)
        liars = find_liars(run)
        has_lying_miner = any(is_miner(liar) for liar in liars)
        sends = self._select_honest_sends(liars)

        for transaction, send in sends.items():
            count = occurrences[transaction]
            if count > self.send_counts[transaction] and not has_lying_miner:
                self._report_duplicate(transaction, send, count)
            elif count == 0 and transaction not in excused_transactions:
                self._report_loss(transaction, send)

        sent_count = sum(self.send_counts[text] for text in sends)
        mined_count = sum(min(occurrences[text], self.send_counts[text]) for text in sends)
        self._coverage = f"{mined_count} of {sent_count} in a chain"
        if not sends:
            self._unchecked_reason = "no transaction was sent"
        elif not mined_count:
            self._unchecked_reason = "no transaction is in a block yet"

    def _collect_excused(self, run: RunView, honest_miners: Iterable[int]) -> set[str]:
        """Return the transactions that need not be in a chain at the end of a run.

        Such a transaction is in a pool, is in transit, or reached an honest miner just as the miner
        stopped. If transactions may be dropped with their blocks, those in any sent chain count
        too.
        """
        transactions = self.collect_pools(run) | self.droppable_transactions
        transactions.update(text for text, count in self.transit_counts.items() if count > 0)
        for miner in honest_miners:
            for receipt in self.list_final_receipts(run, miner):
                if receipt.envelope.is_a("TransactionMessage"):
                    transactions.add(_read_transaction(receipt))
        return transactions

    def _select_honest_sends(self, liars: set[int]) -> dict[str, Event]:
        """Return the first send of each transaction, in the order of the transactions' texts.

        Transactions from a lying client, or to an exempt miner, are left out.
        """
        return {
            transaction: send
            for transaction, send in sorted(self._first_sends.items())
            if send.envelope.destination not in self._exemptions and send.device not in liars
        }

    def _report_duplicate(self, transaction: str, send: Event, count: int) -> None:
        """Report a transaction that is in one chain `count` times, more often than it was sent."""
        subjects = []
        # The first chain that brought the transaction should have removed it from the miner's pool.
        for event in self._list_later_chain_events(send):
            if event.kind == "receive" and _has_transaction(event, transaction):
                subjects.append(about.ignored(event))
                break
        subjects.append(blame_pool(send.envelope.destination))

        send_count = self.send_counts[transaction]
        how_often = "once" if send_count == 1 else f"{send_count} times"
        self.violated(
            f"the transaction {transaction!r} is in the chain {count} times, but "
            f"was sent {how_often}",
            send,
            hint="rule 5: a transaction that is in the chain does not belong in the pool",
            about=subjects,
        )

    def _report_loss(self, transaction: str, send: Event) -> None:
        """Report a transaction that is in no chain and no pool. `send` is the client's message."""
        receipts = self._list_displacing_chains(transaction, send)
        subjects = [about.ignored(receipt) for receipt in receipts[:_MAX_BLAMED_CHAINS]]
        subjects.append(blame_pool(send.envelope.destination))
        self.violated(
            f"the transaction {transaction!r} is neither in the chain nor in the pool of a miner",
            send,
            hint=_LOSS_HINT if receipts else "",
            about=subjects,
        )

    def _list_displacing_chains(self, transaction: str, send: Event) -> list[Event]:
        """Return the receipts of chains that may have made a miner lose a transaction.

        `send` is the client's message with the transaction. A received chain is a suspect if it
        lacks the transaction. If the miner has sent chains with the transaction, a suspect must
        also arrive after the last of them, and be at least as long.
        """
        min_length = 0
        receipts: list[Event] = []
        for event in self._list_later_chain_events(send):
            length = len(read_carried_chain(event))
            has_transaction = _has_transaction(event, transaction)
            if event.kind == "send" and has_transaction:
                # The miner still has the transaction here, so earlier receipts are not to blame.
                min_length = length
                receipts.clear()
            elif event.kind == "receive" and not has_transaction and length >= min_length:
                receipts.append(event)
        return receipts

    def _list_later_chain_events(self, send: Event) -> list[Event]:
        """Return the events in which a miner sends or receives a chain, from the time of `send` on.

        `send` is a client's message with a transaction, and the miner is its destination.
        """
        return [
            event
            for event in self._other_messages
            if event.device == send.envelope.destination
            and event.time >= send.time
            and event.envelope.is_a("BlockchainMessage")
        ]


def _has_transaction(event: Event, transaction: str) -> bool:
    """Return whether the chain in a `BlockchainMessage` contains a transaction."""
    return transaction in list_transaction_texts(read_carried_chain(event))


class MiningEnds(MinerProperty):
    """Property that a miner which stays gets each transaction of its client into a block.

    A transaction may wait up to 25 times the average time that it takes to mine a block.
    Transactions from a Byzantine device are exempt.
    """

    name = "mining_ends"
    sentence = "No transaction waits forever at a miner that is still running."
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self._receipts: list[Event] = []

    def on_receive(self, event: Event) -> None:
        """Store the receipt of a transaction."""
        if event.envelope.is_a("TransactionMessage"):
            self._receipts.append(event)

    def check_chains(self, run: RunView, found: dict[int, Chain]) -> None:
        """Report an overdue transaction that is not in `found`, the honest miners' chains."""
        mined_transactions = collect_transactions(found.values())
        max_wait = compute_max_wait(run)
        liars = find_liars(run)
        for receipt in self._receipts:
            is_running_miner = receipt.device in found and receipt.device in run.standing
            is_overdue = run.time - receipt.time > max_wait
            if not is_running_miner or not is_overdue or receipt.envelope.sender in liars:
                continue
            if _read_transaction(receipt) not in mined_transactions:
                self._report_overdue(receipt)
        self._unchecked_reason = "" if mined_transactions else "no transaction is in a block"
        self._coverage = f"{words.plural(len(mined_transactions), 'transaction')} in a chain"

    def _report_overdue(self, receipt: Event) -> None:
        self.violated(
            f"the transaction {_read_transaction(receipt)!r} is not in any chain",
            receipt,
            hint=f"miner {receipt.device} has received it and is still running; a miner packs its "
            "whole pool into a block (rule 2)",
            about=[blame_pool(receipt.device), about.ignored(receipt)],
        )
