"""The properties that forks are resolved: the longest chain wins, and all miners agree on it.

They check rules 4 and 5 of lecture 10. The tip of a chain is the hash of its last block.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from itertools import product
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Event, about, index_of, words
from lectures.lecture10_blockchain.chains import (
    Chain,
    describe_defect,
    find_fork,
    read_carried_chain,
    read_hash,
)
from lectures.lecture10_blockchain.miners import (
    blame_chain,
    is_miner,
    list_miners,
    read_difficulty,
    read_pool,
)
from lectures.lecture10_blockchain.properties import (
    MAX_STORED_EVENTS,
    REACTION_TIME,
    MinerProperty,
    compute_max_wait,
    find_liars,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


def _read_tip(chain: Chain) -> str:
    """Return the hash of the last block, which identifies a valid chain."""
    return read_hash(chain[-1])


def _select_valid_chains(run: RunView, chains: dict[int, Chain]) -> dict[int, Chain]:
    """Return the valid chains, by miner. Nobody has to agree with an invalid chain."""
    zeros = read_difficulty(run)
    return {miner: chain for miner, chain in chains.items() if not describe_defect(chain, zeros)}


class CommonPrefix(MinerProperty):
    """Property that all chains are equal except for their last blocks (Garay et al., 2015).

    Chains of the same length are a tie, which only the next block decides: then nobody has to give
    way. In a run that a limit has stopped, `unsettled` blocks at the end may differ, too. Not
    compared are miners that could not heed all messages before the end of the run or their own:
    they need not know of the last fork. A miner that is exempt may have shown its chain to some
    only: then a miner has to know just the chains that it was shown, and none of a liar.
    """

    name = "common_prefix"
    sentence = "A shorter chain is a prefix of every longer one."
    events_only = True

    def __init__(self, unsettled: int = 2) -> None:
        """Set how many blocks at the end of a chain may differ if a limit stops the run."""
        super().__init__()
        self._unsettled_blocks = unsettled
        self.messages_in_transit: Counter[Any] = Counter()
        """The number of messages on their way to each device."""
        self._arrival_times: dict[tuple[int, str], dict[int, int]] = {}
        """By miner and tip: when that chain first arrived from each sender."""
        self._first_receipts: dict[tuple[int, str], Event] = {}
        """By miner and tip: the first message that brought that chain."""
        self._was_partitioned = False
        self._uninformed_miners: set[int] = set()

    def on_partition(self, event: Event) -> None:
        """Record that the network has been partitioned."""
        self._was_partitioned = True

    def exempt(self) -> Mapping[int, str]:
        """Return the exempt miners. After a partition, these include all that were not compared."""
        cut_off_miners = self._uninformed_miners if self._was_partitioned else set()
        return {**dict.fromkeys(cut_off_miners, "missed messages"), **super().exempt()}

    def on_send(self, event: Event) -> None:
        """Count a message as in transit."""
        self.messages_in_transit[event.envelope.destination] += 1

    def on_duplicate(self, event: Event) -> None:
        """Count a duplicate as another message in transit."""
        self.on_send(event)

    def on_receive(self, event: Event) -> None:
        """Record that a message has arrived, and when a miner first received a chain."""
        super().on_receive(event)
        self.messages_in_transit[event.device] -= 1
        if not is_miner(event.device) or not event.envelope.is_a("BlockchainMessage"):
            return
        chain = read_carried_chain(event)
        if not chain:
            return
        key = (event.device, _read_tip(chain))
        time_by_sender = self._arrival_times.setdefault(key, {})
        time_by_sender.setdefault(event.envelope.sender, event.time)
        if len(self._first_receipts) < MAX_STORED_EVENTS:
            self._first_receipts.setdefault(key, event)

    def list_first_receipts(self, *pairs: tuple[int, Chain]) -> list[Event]:
        """Return the events in which certain miners first received certain chains, sorted by time.

        Each argument is a pair `(miner, chain)`. A pair is skipped if no receipt was stored for it.
        """
        receipts = []
        for miner, chain in pairs:
            if receipt := self._first_receipts.get((miner, _read_tip(chain))):
                receipts.append(receipt)
        return sorted(receipts, key=lambda receipt: receipt.time)

    def find_arrival_time(self, run: RunView, miner: int, chain: Chain) -> int | None:
        """Return when a miner first received a chain from a device that does not lie.

        Returns None if the miner never received the chain, or received it just as it stopped and so
        had no chance to react.
        """
        liars = find_liars(run)
        time_by_sender = self._arrival_times.get((miner, _read_tip(chain)), {})
        times = [time for sender, time in time_by_sender.items() if sender not in liars]
        first_time = min(times, default=None)
        return None if first_time == self.find_stop_time(run, miner) else first_time

    def select_informed(self, run: RunView, found: dict[int, Chain]) -> dict[int, Chain]:
        """Return the chains of the miners that have handled all messages sent to them.

        Both `found` and the result map a miner's index to its final chain.
        """
        chains = {}
        for miner, chain in found.items():
            has_received_all = self.messages_in_transit[miner] <= 0
            # A single final message may be the one that has made the miner stop.
            if has_received_all and len(self.list_final_receipts(run, miner)) <= 1:
                chains[miner] = chain
        return chains

    def check_chains(self, run: RunView, found: dict[int, Chain]) -> None:
        """Compare `found`, the final chains of the honest miners, with the longest among them."""
        valid_chains = _select_valid_chains(run, found)
        chains = self.select_informed(run, valid_chains)
        self._uninformed_miners = valid_chains.keys() - chains.keys()
        max_length = max((len(chain) for chain in chains.values()), default=0)
        # Several chains may tie for the longest. Keep one miner for each distinct chain.
        leader_by_tip = {
            _read_tip(chain): miner for miner, chain in chains.items() if len(chain) == max_length
        }
        longest_chains = {leader: chains[leader] for leader in leader_by_tip.values()}
        for miner, chain in chains.items():
            if len(chain) < max_length:
                self._check_prefix(run, miner, chain, longest_chains)

        self._coverage = f"{len(chains)} of {len(found)} chains compared"
        if len(found) < 2:
            self._unchecked_reason = "there is only one chain"
        elif len(chains) < 2:
            self._unchecked_reason = (
                "fewer than two miners with valid chains have read all their messages"
            )
        elif max_length < 2:
            self._unchecked_reason = "no miner has found a block"

    def _check_prefix(
        self, run: RunView, miner: int, chain: Chain, longest_chains: dict[int, Chain]
    ) -> None:
        """Report a miner whose chain is not a prefix of any of the longest chains.

        `longest_chains` maps miners to their chains. If a limit has stopped the run, the last few
        blocks of `chain` are ignored, because a recent fork may not have been resolved yet.
        """
        unsettled_blocks = self._unsettled_blocks if run.standing else 0
        settled_part = chain[: max(0, len(chain) - unsettled_blocks)]
        if any(find_fork(settled_part, longest) is None for longest in longest_chains.values()):
            return
        for leader, longest in longest_chains.items():
            # An exempt miner may have sent its chain to only some of the others.
            if self._exemptions and self.find_arrival_time(run, miner, longest) is None:
                continue
            receipts = self.list_first_receipts((miner, longest))
            ignored_messages = [about.ignored(receipt) for receipt in receipts]
            self.violated(
                f"from block {find_fork(settled_part, longest)} on, the chain of miner {miner} "
                f"differs from the chain of miner {leader}, which has {len(longest)} blocks",
                *receipts,
                hint="rule 4: a miner must adopt the longest valid chain" if receipts else "",
                about=[*ignored_messages, blame_chain(miner), blame_chain(leader)],
            )


class OneChain(CommonPrefix):
    """Property of a common prefix, where a tie does not last: mining ends with the transactions.

    Two miners are tied if each has seen the other's equally long chain and keeps its own. A tie is
    allowed only while one of them still has something to mine. If a limit stops the run, the last
    two blocks may differ. A miner that could not handle all its messages before the end is not
    compared, because it may not know about the last fork.
    """

    sentence = "All miners end up with the same chain, or with a prefix of it if they left early."

    def check_chains(self, run: RunView, found: dict[int, Chain]) -> None:
        """Report a fork, or a lasting tie, among `found`, the final chains of the honest miners."""
        super().check_chains(run, found)
        chains = _select_idle_miners(run, _select_valid_chains(run, found))
        # Comparing with the first miner that has each chain is enough. The order is reversed
        # because later entries overwrite earlier ones.
        miner_by_tip = {_read_tip(chain): miner for miner, chain in reversed(chains.items())}
        for miner, rival in product(chains, miner_by_tip.values()):
            if self._are_tied(run, miner, rival, chains):
                self._report_tie(miner, rival, chains)
                return

    def _are_tied(self, run: RunView, miner: int, rival: int, chains: dict[int, Chain]) -> bool:
        """Return whether two miners have equally long chains, and each has rejected the other's."""
        chain = chains[miner]
        rival_chain = chains[rival]
        return (
            len(chain) == len(rival_chain)
            and _read_tip(chain) != _read_tip(rival_chain)
            and self._has_rejected(run, miner, rival_chain)
            and self._has_rejected(run, rival, chain)
        )

    def _has_rejected(self, run: RunView, miner: int, rival_chain: Chain) -> bool:
        """Return whether a miner has received a rival chain, and has had time to adopt it."""
        arrival_time = self.find_arrival_time(run, miner, rival_chain)
        if arrival_time is None:
            return False
        has_ended = miner not in run.standing
        return has_ended or run.time - arrival_time > compute_max_wait(run)

    def _report_tie(self, miner: int, rival: int, chains: dict[int, Chain]) -> None:
        """Report that two miners end with different chains of the same length."""
        chain = chains[miner]
        rival_chain = chains[rival]
        receipts = self.list_first_receipts((miner, rival_chain), (rival, chain))
        if receipts:
            subjects = [about.ignored(receipt) for receipt in receipts]
        else:
            subjects = [blame_chain(miner), blame_chain(rival)]
        self.violated(
            f"miners {miner} and {rival} end with different chains of {len(chain)} "
            f"blocks, from block {find_fork(chain, rival_chain)} on",
            *receipts,
            about=subjects,
            hint="rule 5: of two equally long chains, all miners must choose the same one",
        )


def _select_idle_miners(run: RunView, chains: dict[int, Chain]) -> dict[int, Chain]:
    """Return the chains of those miners that have ended, or have nothing left to mine."""
    idle_chains = {}
    for miner in list_miners(run):
        index = index_of(miner)
        is_idle = index not in run.standing or not read_pool(miner)
        if is_idle and index in chains:
            idle_chains[index] = chains[index]
    return idle_chains


class LongestChain(MinerProperty):
    """Property that no miner keeps a chain after it has received a longer valid one.

    Chains sent by a Byzantine device are ignored, because a miner may have reasons to reject them
    that this property does not know about.
    """

    name = "longest_chain"
    sentence = "No miner keeps a chain that is shorter than a valid one it was shown."
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.max_lengths: dict[int, dict[int, int]] = {}
        """By receiver and sender: the length of the longest chain so far."""
        self._offers: dict[int, list[Event]] = {}
        """By receiver: the messages that have raised one of the `max_lengths`."""
        self._outdated_sends: list[Event] = []
        """The messages with a chain that is shorter than one which their sender had received."""
        self._receipt_counts: Counter[int] = Counter()

    def on_receive(self, event: Event) -> None:
        """Store a chain that is longer than all earlier ones from the same sender.

        Senders are kept apart, so that a long forged chain does not hide a shorter valid one.
        """
        if not event.envelope.is_a("BlockchainMessage"):
            return
        length = len(read_carried_chain(event))
        length_by_sender = self.max_lengths.setdefault(event.device, {})
        self._receipt_counts[event.device] += 1
        if length > length_by_sender.get(event.envelope.sender, 0):
            length_by_sender[event.envelope.sender] = length
            self._offers.setdefault(event.device, []).append(event)

    def on_send(self, event: Event) -> None:
        """Store a chain that is shorter than one which its sender has received."""
        length_by_sender = self.max_lengths.get(event.device)
        if not length_by_sender or not event.envelope.is_a("BlockchainMessage"):
            return
        has_capacity = len(self._outdated_sends) < MAX_STORED_EVENTS
        if has_capacity and len(read_carried_chain(event)) < max(length_by_sender.values()):
            self._outdated_sends.append(event)

    def check_chains(self, run: RunView, found: dict[int, Chain]) -> None:
        """Report a miner that sends, or ends with, a shorter chain than one that it has received.

        `found` has the final chains of the honest miners.
        """
        if not self.has_own_clocks:  # Otherwise, the times say nothing about a miner's reaction.
            for send in self._outdated_sends:
                if send.device in found and self.violation is None:
                    self._check_sent_chain(run, send)
        for miner, chain in found.items():
            for offer in self._iter_better_offers(run, miner, chain):
                # A miner cannot react to a chain that arrives just as it stops.
                if offer.time != self.find_stop_time(run, miner):
                    self._report(offer, "ends", chain, blame_chain(miner))

        receipt_count = sum(self._receipt_counts[miner] for miner in found)
        self._unchecked_reason = "" if receipt_count else "no miner was shown a chain"
        self._coverage = f"{words.plural(receipt_count, 'chain')} shown"

    def _check_sent_chain(self, run: RunView, send: Event) -> None:
        """Report a miner that sends a chain although it has had time to adopt a longer one."""
        chain = read_carried_chain(send)
        for offer in self._iter_better_offers(run, send.device, chain):
            if offer.time < send.time - REACTION_TIME:
                self._report(offer, "continues", chain, about.message(send, "chain"), send)

    def _iter_better_offers(self, run: RunView, miner: int, chain: Chain) -> Iterator[Event]:
        """Yield the receipts of valid chains that are longer than a miner's `chain`, latest first.

        Chains from Byzantine devices are skipped.
        """
        genesis = read_hash(chain[0]) if chain else ""
        liars = find_liars(run)
        for offer in reversed(self._offers.get(miner, [])):
            offered_chain = read_carried_chain(offer)
            if len(offered_chain) <= len(chain) or offer.envelope.sender in liars:
                continue
            if not describe_defect(offered_chain, read_difficulty(run), genesis):
                yield offer

    def _report(
        self, offer: Event, verb: str, chain: Chain, subject: about.Subject, *proof: Event
    ) -> None:
        """Report that a miner has kept its `chain`, although `offer` has brought it a longer one.

        `verb` is "ends" or "continues", for the sentence. `subject` locates the shorter chain, and
        `proof` has any further events to show.
        """
        self.violated(
            f"miner {offer.device} {verb} with {words.plural(len(chain), 'block')}, although it "
            f"was shown a valid chain of {len(read_carried_chain(offer))} by device "
            f"{offer.envelope.sender}",
            offer,
            *proof,
            hint="rule 4: a miner must adopt a longer valid chain",
            about=[about.ignored(offer), subject],
        )
