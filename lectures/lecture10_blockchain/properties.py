"""Properties of lecture 10: valid blocks, one chain for all, and no transaction lost.

Nakamoto, "Bitcoin: A Peer-to-Peer Electronic Cash System", 2008, sections 3 to 5. A device with a
``blockchain`` is a miner. Not judged are miners that have crashed, that the scenario makes
byzantine, and those of the published class ``BlockchainAttacker``.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    ROUND,
    Event,
    Liar,
    Missing,
    Property,
    about,
    attribute,
    index_of,
    required,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

Chain = Sequence[Any]
ATTACKER = "BlockchainAttacker"
HEEDED = 5 * ROUND
"""After this time a miner has heeded what it was shown."""
_PATIENCE = 25
"""So many times the rounds that a block should take, a tie may last."""
_MOST_EVENTS = 2_000
"""So many messages with chains are kept, to show them in a report."""
_KEEPS = (
    "rule 5: a miner that adopts a chain must keep the transactions that the chain lacks, both "
    "from its pool and from dropped blocks"
)


class Attacking(Liar):
    """Marks a miner in a scenario as an attacker, for a `reason`. Its messages stay as they are."""

    is_truthful = True
    reason = "the task lets it attack"


def counted(number: int, noun: str) -> str:
    """Return a number with its noun, as ``1 block`` or ``2 blocks``."""
    return f"{number:,} {noun}{'s' * (number != 1)}"


def miners_of(run: RunView) -> list[Any]:
    """Return the devices that have a chain. Raises `Missing` if there is none."""
    miners = [device for device in run.devices if attribute(device, "blockchain") is not None]
    if not miners:
        raise Missing("the miner", "blockchain")
    return miners


def _of_blockchain(miner: Any, name: str) -> Any:
    return required(attribute(miner, "blockchain"), name)


def chain_of(miner: Any) -> Chain:
    """Return the chain of a miner. Raises `Missing` if it, or its first block, lacks something."""
    chain = list(_of_blockchain(miner, "chain") or ())
    for name in ("index", "transactions", "previous_hash", "hash") if chain else ():
        required(chain[0], name)
    return chain


def chain_at(miner: int) -> about.Subject:
    """Return the chain of a miner as the subject of a violation."""
    return about.value(miner, "blockchain", "chain")


def pool_at(miner: int) -> about.Subject:
    """Return the transactions that wait at a miner as the subject of a violation."""
    return about.value(miner, "blockchain", "unconfirmed_transactions")


def _byzantine(run: RunView) -> Mapping[int, Liar]:
    liars: Mapping[int, Liar] = getattr(run, "behaviours", {})
    return liars


def _liars(run: RunView) -> set[int]:
    return set(getattr(run, "liars", ()))


def exempt_miners(run: RunView) -> dict[int, str]:
    """Return the miners that need not keep the rules, each with the reason."""
    exempt = dict(getattr(run, "exempted", {}))  # a graded run knows what its properties found
    byzantine, liars = _byzantine(run), _liars(run)
    for miner in miners_of(run):
        if any(base.__name__ == ATTACKER for base in type(miner).__mro__):
            exempt[index_of(miner)] = f"it is a {ATTACKER}"
        elif index_of(miner) in liars:
            exempt[index_of(miner)] = "it lies"
        elif isinstance(mark := byzantine.get(index_of(miner)), Attacking):
            exempt[index_of(miner)] = mark.reason
    return exempt


def chains(run: RunView) -> dict[int, Chain]:
    """Return the chain of each miner that is not exempt."""
    exempt = exempt_miners(run)
    return {
        index_of(miner): chain_of(miner)
        for miner in miners_of(run)
        if index_of(miner) not in exempt
    }


def chain_in(event: Event) -> Chain:
    """Return the blocks in a BlockchainMessage, which may carry them in a whole Blockchain."""
    found = event.envelope.required("chain")
    blocks = getattr(found, "chain", found)
    return blocks if isinstance(blocks, (list, tuple)) else ()


def hash_of(block: Any) -> str:
    """Return the hash of a block, or an empty text for what is no block."""
    return str(getattr(block, "hash", ""))


def transactions(chain: Chain) -> list[Any]:
    """Return all transactions in a chain."""
    return [found for block in chain for found in getattr(block, "transactions", ())]


def difficulty(run: RunView) -> int:
    """Return how many zeros a valid proof of work begins with."""
    return int(_of_blockchain(miners_of(run)[0], "difficulty"))


def has_work(block: Any, zeros: int) -> bool:
    """Return whether the hash of a block begins with so many zero bits."""
    return f"{int(hash_of(block) or 'f' * 64, 16):0256b}".startswith("0" * zeros)


def flaw(chain: Chain, zeros: int, genesis: str = "") -> str:
    """Return in words what is wrong with a chain, or an empty text; `genesis` is a hash."""
    if not chain:
        return "it has no block"
    if not all(hasattr(block, "previous_hash") for block in chain):
        return "it contains something that is not a block"
    if chain[0].index != 0:
        return f"it begins with block {chain[0].index} instead of the genesis block"
    if genesis and chain[0].hash != genesis:
        return "it does not begin with the genesis block"
    for before, block in pairwise(chain):
        if block.index != before.index + 1:
            return f"block {before.index} is followed by block {block.index}"
        if block.previous_hash != before.hash:
            return f"block {block.index} does not carry the hash of block {before.index}"
        if not has_work(block, zeros):
            return f"block {block.index} has no proof of work: its hash lacks {zeros} leading zeros"
    return ""


class OfMiners(Property):
    """Base class for properties of the chains that the miners have in the end.

    What a device receives at the very time at which it ends, or at which a limit stops the run, it
    may not have heeded.
    """

    events_only = True
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.crashed: set[int] = set()
        self._latest: dict[int, list[Event]] = {}
        self._ended: dict[int, int] = {}
        self._exempt: dict[int, str] = {}
        self._looked_at = ""
        self._idle = ""

    def on_crash(self, event: Event) -> None:
        """Note a device that owes nothing any more."""
        self.crashed.add(event.device)

    def on_receive(self, event: Event) -> None:
        """Store the messages that a device receives at the same time."""
        latest = self._latest.setdefault(event.device, [])
        if latest and latest[-1].time != event.time:
            latest.clear()
        latest.append(event)

    def on_end(self, event: Event) -> None:
        """Note when a device has ended."""
        self._ended[event.device] = event.time

    def last_moment(self, run: RunView, device: int) -> int | None:
        """Return the time at which a device has ended or was stopped."""
        return run.time if device in run.standing else self._ended.get(device)

    def came_last(self, run: RunView, device: int) -> list[Event]:
        """Return the messages that a device received in its last moment."""
        moment = self.last_moment(run, device)
        return [event for event in self._latest.get(device, []) if event.time == moment]

    def excused(self, run: RunView) -> dict[int, str]:
        """Return the miners that are not judged, each with the reason."""
        crashed = {index: "it has crashed" for index in self.crashed if index % 2 == 0}
        return crashed | exempt_miners(run)

    def end(self, run: RunView) -> None:
        """Judge the chains of the miners that are not exempt."""
        self._exempt = self.excused(run)
        judged = (miner for miner in miners_of(run) if index_of(miner) not in self._exempt)
        if found := {index_of(miner): chain_of(miner) for miner in judged}:
            self.judge(run, found)
        else:
            self._idle = "no honest miner is left"

    def judge(self, run: RunView, found: dict[int, Chain]) -> None:
        """Report what is wrong with the chains of the honest miners; note what was looked at."""
        raise NotImplementedError

    def exempt(self) -> Mapping[int, str]:
        """Return the miners that were not judged."""
        return self._exempt

    def looked_at(self) -> str:
        """Return how much was judged."""
        return self._looked_at

    def not_judged(self) -> str:
        """Return why there was nothing to judge."""
        return self._idle


class ValidChains(OfMiners):
    """Property that every block has a link to the previous one and a valid proof of work."""

    name = "valid_chains"
    sentence = "Every chain begins with the genesis block, and each block has its proof of work."

    def judge(self, run: RunView, found: dict[int, Chain]) -> None:
        """Check the chain of each miner, and report the first invalid block."""
        zeros = difficulty(run)
        for miner, chain in found.items():
            may_come = miner in run.standing or self._exempt  # the first block, from another miner
            if (chain or not may_come) and (wrong := flaw(chain, zeros)):
                self.violated(
                    f"the chain of miner {miner} is not valid: {wrong}", about=chain_at(miner)
                )
        if len({chain[0].hash for chain in found.values() if chain}) > 1:
            firsts = {chain[0].hash: chain_at(miner) for miner, chain in found.items() if chain}
            reason = "the miners do not begin with the same genesis block"
            self.violated(reason, about=firsts.values())
        most = max(map(len, found.values()))
        self._idle = "" if most > 1 else "no miner has found a block"
        self._looked_at = f"{counted(len(found), 'chain')} of up to {most} blocks"


class AlwaysValid(ValidChains):
    """Property of valid chains, also of those that a miner sends and drops later.

    This applies to every chain that an honest miner sends, as well as to its final chain.
    """

    def __init__(self) -> None:
        super().__init__()
        self._sent: list[Event] = []

    def on_send(self, event: Event) -> None:
        """Keep a chain that is sent."""
        if event.envelope.is_a("BlockchainMessage") and len(self._sent) < _MOST_EVENTS:
            self._sent.append(event)

    def judge(self, run: RunView, found: dict[int, Chain]) -> None:
        """Check what each miner has sent, if a liar may have made it, and then what it has."""
        zeros, sent = difficulty(run), self._sent if _liars(run) else []
        held = [(event.device, chain_in(event), [event]) for event in sent if event.device in found]
        genesis = next((hash_of(chain[0]) for _, chain, _ in held if chain), "")
        for miner, chain, events in (*held, *((*pair, []) for pair in found.items())):
            if chain and (wrong := flaw(chain, zeros, genesis)):
                subjects = [about.message(event, "chain") for event in events] or [chain_at(miner)]
                reason = f"the chain of miner {miner} is not valid: {wrong}"
                self.violated(reason, *events, about=subjects)
        super().judge(run, found)


class CommonPrefix(OfMiners):
    """Property that all chains are equal except for their last blocks (Garay et al., 2015).

    Chains of the same length are a tie, which only the next block decides: then nobody has to give
    way. In a run that a limit has stopped, `unsettled` blocks at the end may differ, too. Not
    compared are miners that could not heed all messages before the end of the run or their own:
    they need not know of the last fork. A miner that is exempt may have shown its chain to some
    only: then a miner has to know just the chains that it was shown, and none of a liar.
    """

    name = "common_prefix"
    sentence = "A shorter chain is a prefix of every longer one."

    def __init__(self, unsettled: int = 2) -> None:
        super().__init__()
        self._unsettled = unsettled
        self.unheeded: Counter[Any] = Counter()
        self._shown: dict[tuple[int, str], dict[int, int]] = {}  # by whom first, and when
        self._events: dict[tuple[int, str], Event] = {}

    def on_send(self, event: Event) -> None:
        """Note a message in transit."""
        self.unheeded[event.envelope.destination] += 1

    def on_duplicate(self, event: Event) -> None:
        """Note one more message in transit."""
        self.on_send(event)

    def on_receive(self, event: Event) -> None:
        """Note that a message has arrived, and when a chain was first shown to a miner."""
        super().on_receive(event)
        self.unheeded[event.device] -= 1
        if (
            event.device % 2 == 0
            and event.envelope.is_a("BlockchainMessage")
            and (chain := chain_in(event))
        ):
            key = event.device, hash_of(chain[-1])
            self._shown.setdefault(key, {}).setdefault(event.envelope.sender, event.time)
            if len(self._events) < _MOST_EVENTS:
                self._events.setdefault(key, event)

    def showing(self, *pairs: tuple[int, Chain]) -> list[Event]:
        """Return the messages that have shown these chains to these miners."""
        events = (self._events.get((miner, hash_of(chain[-1]))) for miner, chain in pairs)
        return sorted(filter(None, events), key=lambda event: event.time)

    def shown_at(self, run: RunView, miner: int, chain: Chain) -> int | None:
        """Return when a miner was first shown a chain, if that was before its last moment."""
        times, liars = self._shown.get((miner, hash_of(chain[-1])), {}), _liars(run)
        time = min((times[sender] for sender in times if sender not in liars), default=None)
        return None if time == self.last_moment(run, miner) else time

    def informed(self, run: RunView, found: dict[int, Chain]) -> dict[int, Chain]:
        """Return the chains of the miners that have heeded all that was sent to them."""
        return {
            miner: chain
            for miner, chain in found.items()
            if self.unheeded[miner] <= 0 and len(self.came_last(run, miner)) <= 1
        }

    def judge(self, run: RunView, found: dict[int, Chain]) -> None:
        """Compare all chains with the longest, and report one that differs too early."""
        informed = self.informed(run, _valid(run, found))
        open_blocks = self._unsettled if run.standing else 0
        most = max(map(len, informed.values()), default=0)
        longest = {
            hash_of(chain[-1]): miner for miner, chain in informed.items() if 0 < len(chain) == most
        }
        for miner, chain in informed.items():
            settled = chain[: max(0, len(chain) - open_blocks)] if len(chain) < most else ()
            forks = {other: _fork(settled, found[other]) for other in longest.values()}
            for other, block in () if None in forks.values() else forks.items():
                if not self._exempt or self.shown_at(run, miner, found[other]) is not None:
                    shown = self.showing((miner, found[other]))
                    self.violated(
                        f"from block {block} on, the chain of miner {miner} differs from "
                        f"the chain of miner {other}, which has {most} blocks",
                        *shown,
                        hint="rule 4: a miner must adopt the longest valid chain" if shown else "",
                        about=[*map(about.ignored, shown), chain_at(miner), chain_at(other)],
                    )
        self._looked_at = f"{len(informed)} of {len(found)} chains compared"
        if len(found) < 2:
            self._idle = "there is only one chain"
        elif len(informed) < 2:
            self._idle = "fewer than two miners with valid chains have read all their messages"
        elif most < 2:
            self._idle = "no miner has found a block"


class OneChain(CommonPrefix):
    """Property of a common prefix, where a tie does not last: mining ends with the transactions.

    Two miners are tied if each has seen the other's equally long chain and keeps its own. A tie is
    allowed only while one of them still has something to mine. If a limit stops the run, the last
    two blocks may differ. A miner that could not handle all its messages before the end is not
    compared, because it may not know about the last fork.
    """

    sentence = "All miners end up with the same chain, or with a prefix of it if they left early."

    def judge(self, run: RunView, found: dict[int, Chain]) -> None:
        """Report a fork, or else a tie that nothing will break."""
        super().judge(run, found)
        resting = dict(self._resting(run, _valid(run, found)))
        kinds = {hash_of(chain[-1]): miner for miner, chain in reversed(resting.items())}
        for miner, chain in resting.items():
            for other in kinds.values():
                theirs = resting[other]
                is_tie = len(chain) == len(theirs) and hash_of(chain[-1]) != hash_of(theirs[-1])
                if is_tie and self._keeps(run, miner, theirs) and self._keeps(run, other, chain):
                    shown = self.showing((miner, theirs), (other, chain))
                    self.violated(
                        f"miners {miner} and {other} end with different chains of {len(chain)} "
                        f"blocks, from block {_fork(chain, theirs)} on",
                        *shown,
                        about=[*map(about.ignored, shown)] or [chain_at(miner), chain_at(other)],
                        hint="rule 5: each has seen the other's chain; which of two equally long "
                        "chains wins? All miners must make the same choice",
                    )
                    return

    def _resting(self, run: RunView, found: dict[int, Chain]) -> Iterator[tuple[int, Chain]]:
        """Return the miners that wait for no news and will find no more blocks."""
        for miner in miners_of(run):
            index = index_of(miner)
            is_over = index not in run.standing
            is_idle = is_over or not _of_blockchain(miner, "unconfirmed_transactions")
            if found.get(index) and is_idle:
                yield index, found[index]

    def _keeps(self, run: RunView, miner: int, other: Chain) -> bool:
        """Return whether a miner has seen another chain, and has had the time to give way."""
        since = self.shown_at(run, miner, other)
        if since is None or miner not in run.standing:
            return since is not None
        return bool(run.time - since > _PATIENCE * 2 ** difficulty(run) * ROUND)


def _valid(run: RunView, found: dict[int, Chain]) -> dict[int, Chain]:
    """Return the chains without a flaw: nobody has to agree with another one."""
    zeros = difficulty(run)
    return {miner: chain for miner, chain in found.items() if not flaw(chain, zeros)}


def _fork(chain: Chain, other: Chain) -> int | None:
    """Return the place of the first block in which a chain differs from another one, or None."""
    pairs = enumerate(zip(chain, other, strict=False))
    return next((place for place, (own, theirs) in pairs if hash_of(own) != hash_of(theirs)), None)


class LongestChain(OfMiners):
    """Property that no miner keeps a chain after it has received a longer valid one.

    Chains sent by a Byzantine device are ignored, because a miner may have reasons to reject them
    that this property does not know about.
    """

    name = "longest_chain"
    sentence = "No miner keeps a chain that is shorter than a valid one it was shown."

    def __init__(self) -> None:
        super().__init__()
        self.longest: dict[int, dict[int, int]] = {}  # miner -> sender -> length
        self._shown: dict[int, list[Event]] = {}
        self._behind: list[Event] = []  # chains that were sent after a longer one had come
        self._received: Counter[int] = Counter()

    def on_receive(self, event: Event) -> None:
        """Note a chain that is longer than all before from its sender: a lie hides no other one."""
        if not event.envelope.is_a("BlockchainMessage"):
            return
        length, longest = len(chain_in(event)), self.longest.setdefault(event.device, {})
        self._received[event.device] += 1
        if length > longest.get(event.envelope.sender, 0):
            longest[event.envelope.sender] = length
            self._shown.setdefault(event.device, []).append(event)

    def on_send(self, event: Event) -> None:
        """Keep a chain that is shorter than one which its sender was shown."""
        longest = self.longest.get(event.device)
        is_chain = event.envelope.is_a("BlockchainMessage") and len(self._behind) < _MOST_EVENTS
        if longest and is_chain and len(chain_in(event)) < max(longest.values()):
            self._behind.append(event)

    def _better(self, run: RunView, miner: int, chain: Chain) -> Iterator[Event]:
        """Return the messages that have shown a miner a longer valid chain, the latest first."""
        genesis, liars = hash_of(chain[0]) if chain else "", _liars(run)
        for event in reversed(self._shown.get(miner, [])):
            shown = chain_in(event)
            counts = len(shown) > len(chain) and event.envelope.sender not in liars
            if counts and not flaw(shown, difficulty(run), genesis):
                yield event

    def _report(self, shown: Event, does: str, chain: Chain, *sent: Event) -> None:
        own = [about.message(event, "chain") for event in sent] or [chain_at(shown.device)]
        self.violated(
            f"miner {shown.device} {does} with {counted(len(chain), 'block')}, although it "
            f"was shown a valid chain of {len(chain_in(shown))} by device "
            f"{shown.envelope.sender}",
            shown,
            *sent,
            hint="rule 4: a miner must adopt a longer valid chain",
            about=[about.ignored(shown), *own],
        )

    def judge(self, run: RunView, found: dict[int, Chain]) -> None:
        """Report a miner that sends, or ends with, a shorter chain than one that it received."""
        for sent in () if self.has_own_clocks else self._behind:
            if sent.device in found and self.violation is None:
                for shown in self._better(run, sent.device, chain_in(sent)):
                    if shown.time < sent.time - HEEDED:
                        self._report(shown, "continues", chain_in(sent), sent)
        for miner, chain in found.items():
            for shown in self._better(run, miner, chain):
                if shown.time != self.last_moment(run, miner):
                    self._report(shown, "ends", chain)
        received = sum(self._received[miner] for miner in found)
        self._idle = "" if received else "no miner was shown a chain"
        self._looked_at = f"{counted(received, 'chain')} shown"


class NoTransactionLost(OfMiners):
    """Property that each transaction is in a chain, and not more often than it was sent.

    It does not matter which of several chains wins. If a limit stops the run or the clients give
    up, a transaction may also be in a miner's pool or in transit. A Byzantine miner may put a
    transaction into a second block, since that block is still valid.
    """

    # With `dropped_with_blocks`, it is enough that it was in a chain that a miner has sent.

    name = "no_transaction_lost"
    sentence = "Every transaction is in the chain exactly once, or is waiting for a block."

    def __init__(self, dropped_with_blocks: bool = False) -> None:
        super().__init__()
        self._dropped_with_blocks = dropped_with_blocks
        self.mined: set[str] = set()
        self.sent: Counter[str] = Counter()
        self.on_links: Counter[str] = Counter()
        self._events: dict[str, Event] = {}
        self._chains: list[Event] = []  # that miners send and receive

    def on_send(self, event: Event) -> None:
        """Note a transaction that a client sends."""
        if event.envelope.is_a("TransactionMessage"):
            text = _text(event)
            self.sent[text] += 1
            self.on_links[text] += 1
            self._events.setdefault(text, event)
            return
        self._keep_chain(event)
        if self._dropped_with_blocks and event.envelope.is_a("BlockchainMessage"):
            self.mined.update(map(str, transactions(chain_in(event))))

    def _keep_chain(self, event: Event) -> None:
        if len(self._chains) < _MOST_EVENTS:
            self._chains.append(event)

    def on_duplicate(self, event: Event) -> None:
        """Note a transaction that the network sends once more."""
        self.on_send(event)

    def on_receive(self, event: Event) -> None:
        """Note that a transaction has arrived at a miner."""
        super().on_receive(event)
        if event.envelope.is_a("TransactionMessage"):
            self.on_links[_text(event)] -= 1
        else:
            self._keep_chain(event)

    def _chains_after(self, sent: Event) -> list[tuple[Event, bool]]:
        """Return the chains that a miner has dealt with since a transaction; which have it?"""
        miner, text = sent.envelope.destination, _text(sent)
        return [
            (event, text in map(str, transactions(chain_in(event))))
            for event in self._chains
            if event.device == miner
            and event.time >= sent.time
            and event.envelope.is_a("BlockchainMessage")
        ]

    def _doubling(self, sent: Event) -> list[about.Subject]:
        """Return the first chain with a transaction that its miner has received, and the pool."""
        chains = self._chains_after(sent)
        shown = [about.ignored(event) for event, has in chains if has and event.kind == "receive"]
        return [*shown[:1], pool_at(sent.envelope.destination)]

    def _rivals(self, sent: Event) -> list[about.Subject]:
        """Return the chains without a transaction that can have replaced its miner's own."""
        length = 0
        rivals: list[about.Subject] = []
        for event, has in self._chains_after(sent):
            if has and event.kind == "send":
                length, rivals = len(chain_in(event)), []
            elif not has and event.kind == "receive" and len(chain_in(event)) >= length:
                rivals.append(about.ignored(event))
        return rivals

    def waiting(self, run: RunView) -> set[str]:
        """Return the transactions in the pools of the miners."""
        pools = (_of_blockchain(miner, "unconfirmed_transactions") for miner in miners_of(run))
        return {str(transaction) for pool in pools for transaction in pool}

    def judge(self, run: RunView, found: dict[int, Chain]) -> None:
        """Count each transaction in chains and pools; report one that is missing or doubled."""
        counts: Counter[str] = Counter()
        for chain in found.values():
            counts |= Counter(map(str, transactions(chain)))
        last = (event for miner in found for event in self.came_last(run, miner))
        unheeded = {_text(event) for event in last if event.envelope.is_a("TransactionMessage")}
        elsewhere, liars = self.waiting(run) | self.mined | unheeded, _liars(run)
        owed = {
            text: event
            for text, event in sorted(self._events.items())
            if event.envelope.destination not in self._exempt and event.device not in liars
        }
        for text, sent in owed.items():
            if counts[text] > self.sent[text] and not any(liar % 2 == 0 for liar in liars):
                often = "once" if self.sent[text] == 1 else f"{self.sent[text]} times"
                self.violated(
                    f"the transaction {text!r} is in the chain {counts[text]} times, but "
                    f"was sent {often}",
                    sent,
                    hint="rule 5: a transaction that is in the chain does not belong in the pool",
                    about=self._doubling(sent),
                )
            elif not counts[text] and text not in elsewhere and self.on_links[text] <= 0:
                rivals = self._rivals(sent)
                self.violated(
                    f"the transaction {text!r} is neither in the chain nor in the pool of a miner",
                    sent,
                    hint=_KEEPS if rivals else "",
                    about=[*rivals[:2], pool_at(sent.envelope.destination)],
                )
        mined = sum(min(counts[text], self.sent[text]) for text in owed)
        self._looked_at = f"{mined} of {sum(self.sent[text] for text in owed)} in a chain"
        if not mined:
            self._idle = "no transaction is in a block yet" if owed else "no transaction was sent"


class MiningEnds(OfMiners):
    """Property that a miner which stays gets each transaction of its client into a block.

    A transaction may wait up to 25 times the average time that it takes to mine a block.
    Transactions from a Byzantine device are exempt.
    """

    name = "mining_ends"
    sentence = "No transaction waits forever at a miner that is still running."

    def __init__(self) -> None:
        super().__init__()
        self._sent: list[Event] = []

    def on_receive(self, event: Event) -> None:
        """Keep a transaction that a miner receives."""
        if event.envelope.is_a("TransactionMessage"):
            self._sent.append(event)

    def judge(self, run: RunView, found: dict[int, Chain]) -> None:
        """Report a transaction that has waited for much longer than a block takes."""
        mined = {
            str(transaction) for chain in found.values() for transaction in transactions(chain)
        }
        long_ago = run.time - _PATIENCE * 2 ** difficulty(run) * ROUND
        for event in self._sent:
            is_waiting = (
                event.device in found and event.device in run.standing and event.time < long_ago
            )
            if (
                is_waiting
                and _text(event) not in mined
                and event.envelope.sender not in _liars(run)
            ):
                self.violated(
                    f"the transaction {_text(event)!r} is not in any chain",
                    event,
                    hint=f"miner {event.device} is still running: why does it not mine this "
                    "transaction?",
                    about=[pool_at(event.device), about.ignored(event)],
                )
        self._idle = "" if mined else "no transaction is in a block"
        self._looked_at = f"{counted(len(mined), 'transaction')} in a chain"


def _text(event: Event) -> str:
    return str(event.envelope.required("transaction"))
