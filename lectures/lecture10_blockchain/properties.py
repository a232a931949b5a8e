"""Properties of lecture 10: valid blocks, one chain for all, and no transaction lost.

Nakamoto, "Bitcoin: A Peer-to-Peer Electronic Cash System", 2008, sections 3 to 5. Looked at are the
published classes: a device with a ``blockchain`` is a miner; blocks have ``index``, ``hash``,
``previous_hash`` and ``transactions``.
"""

from __future__ import annotations

import ast
import inspect
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from itertools import pairwise
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any

from emulators.check.describe_violations import listed
from emulators.check.property import Property, attribute, field, has_flag, is_a
from emulators.trace.events import RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

Chain = Sequence[Any]
_MANY_MINERS = 5
_ATTACK = re.compile(
    r"(?i)attack|malicious|evil|cheat|rogue|honest|selfish|collu[ds]|adversar"
    r"|(secret|private|hidden)_?(chain|fork)|- ?[56]\b|range\(5\)|\[0?:[^\]\n]*-(?! ?1\])"
)
"""Signs of an attack in code: a name for it, or that the last blocks of a chain are cut off."""
_HARMLESS = re.compile(r"(?i)print|(\b|_)log|debug|sleep|create_genesis")
_INDEX = {"index", "_id"}
_PURE = {"index", "number_of_devices", "int", "len", "round", "range", "ceil", "floor", "max"}


def attacks(device: Any) -> bool:
    """Return whether a device calls itself an attacker: nobody expects it to keep the rules."""
    if has_flag(device, "attacker malicious", value=False):  # one class for all miners
        return False
    names = " ".join(kind.__name__ for kind in type(device).__mro__).lower()
    names += " ".join(name.lower() for name, value in vars(device).items() if value is True)
    return any(word in names for word in ("attack", "malicious", "evil"))


@lru_cache(maxsize=256)
def _parsed(code: CodeType) -> ast.AST:
    """Return the syntax tree of a method, or an empty one where its text is not known."""
    try:
        text = inspect.getsource(code)
        return ast.parse(f"if True:\n{text}" if text[0].isspace() else text)
    except (OSError, SyntaxError):
        return ast.Pass()


def _is_harmless(node: ast.AST) -> bool:
    """Return whether code is about printing, sleeping, or who makes the genesis block."""
    if isinstance(node, ast.If):
        begins = isinstance(node.body[0], ast.Expr) and "genesis" in ast.unparse(node.body[0])
        return begins or all(map(_is_harmless, node.body + node.orelse))
    if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
        return bool(_HARMLESS.search(ast.unparse(node.value.func)))
    return isinstance(node, ast.FunctionDef) and bool(_HARMLESS.search(node.name))


def _walk(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes of a syntax tree in the order of the text, without harmless code."""
    if not _is_harmless(node):
        yield node
        for child in ast.iter_child_nodes(node):
            yield from _walk(child)


def _attributes(tree: ast.AST, use: type = ast.Load) -> set[str]:
    """Return the attributes of ``self`` that code reads, or sets."""
    found = (one for one in _walk(tree) if isinstance(one, ast.Attribute))
    return {
        one.attr
        for one in found
        if isinstance(one.ctx, use) and getattr(one.value, "id", "") == "self"
    }


@lru_cache(maxsize=16)
def _shows_attack(kind: str, methods: tuple[CodeType, ...]) -> bool:
    """Return whether the name of a class or the code of its methods has a sign of an attack."""
    return bool(_ATTACK.search("\n".join([kind, *(ast.unparse(_parsed(one)) for one in methods)])))


@lru_cache(maxsize=16)
def _switches(methods: tuple[CodeType, ...]) -> list[tuple[CodeType, str, str]]:
    """Return what may turn on an attack in a class: flags, and comparisons of the own index.

    Each is a method, an expression that no run changes, and the local name that it gets, if any.
    """
    later = [one for one in methods if one.co_name != "__init__"]
    changing = {"blockchain"}.union(*(_attributes(_parsed(one), ast.Store) for one in later))

    def is_fixed(value: ast.AST) -> bool:
        calls = (ast.unparse(one.func) for one in ast.walk(value) if isinstance(one, ast.Call))
        return {one.split(".")[-1] for one in calls} <= _PURE and not _attributes(value) & changing

    found = []
    for method in later:
        flags = _attributes(_parsed(method)) - changing
        found += [(method, f"vars(self).get({flag!r}) is True", "") for flag in flags]
        for node in _walk(_parsed(method)):
            match node:
                case ast.Assign(targets=[ast.Name(id=name)], value=value) if is_fixed(value):
                    found.append((method, ast.unparse(value), name))
                case ast.Compare() if _attributes(node) & _INDEX and is_fixed(node):
                    found.append((method, ast.unparse(node), ""))
    return found


def _role(miner: Any) -> tuple[type, list[bool]] | None:
    """Return a miner's class and how the switches of its attack stand; None if it has no attack."""
    scopes = {
        method.__code__: {**method.__globals__, "self": miner}
        for kind in type(miner).__mro__
        if not kind.__module__.startswith("emulators.")
        for member in vars(kind).values()
        if isinstance(method := getattr(member, "fget", member), FunctionType)
    }
    if not _shows_attack(type(miner).__name__, tuple(scopes)):
        return None
    positions = []
    for method, expression, name in _switches(tuple(scopes)):
        with suppress(Exception):  # it depends on a message, or on another local variable
            value = eval(expression, scopes[method])
            if name:
                scopes[method][name] = value
            else:
                positions.append(bool(value))
    return type(miner), positions


def miners_of(run: Simulation) -> list[Any]:
    """Return the devices that have a chain."""
    return [one for one in run.devices if hasattr(attribute(one, "blockchain"), "chain")]


def chains(run: Simulation) -> dict[int, Chain]:
    """Return the chain of each miner that does not attack.

    Attackers have the small indices. So where names do not tell miners apart, those are honest that
    have the role of the last one; of many alike in a class of attackers, only the last one is.
    """
    miners = miners_of(run)
    honest = [one for one in miners if not attacks(one)]
    if miners and len(honest) in (0, len(miners)):
        given = [one for one in miners if type(one).__name__ == "BlockchainMiner"]
        usual = _role((given or miners)[-1])
        alike = [one for one in miners if _role(one) == usual]
        honest = alike if len(alike) < len(miners) else honest
    if not honest and len(miners) >= _MANY_MINERS and not has_flag(miners[-1], "attacker"):
        honest = miners[-1:]
    return {one._id: list(attribute(one, "blockchain").chain) for one in honest}


def chain_in(event: RawEvent) -> Chain:
    """Return the blocks in a BlockchainMessage, which may carry them in a whole Blockchain."""
    found = field(event[3], "chain")
    return getattr(found, "chain", found) or ()


def difficulty(run: Simulation) -> int:
    """Return how many zeros a valid proof of work begins with."""
    found = (attribute(device, "blockchain") for device in run.devices)
    return next((int(one.difficulty) for one in found if hasattr(one, "difficulty")), 0)


def flaw(chain: Chain, zeros: int) -> str:
    """Return in words what is wrong with a chain, or an empty text."""
    if not chain:
        return "it has no block"
    if chain[0].index != 0:
        return f"it begins with block {chain[0].index} instead of the genesis block"
    for before, block in pairwise(chain):
        if block.index != before.index + 1:
            return f"block {before.index} is followed by block {block.index}"
        if block.previous_hash != before.hash:
            return f"block {block.index} does not carry the hash of block {before.index}"
        if not f"{int(block.hash, 16):0256b}".startswith("0" * zeros):
            return f"block {block.index} has no proof of work: its hash lacks {zeros} leading zeros"
    return ""


class ValidChains(Property):
    """Property that every block has a link to the previous one and a valid proof of work."""

    name = "valid_chains"
    sentence = "Every chain begins with the genesis block, and each block has its proof of work."

    def end(self, run: Simulation) -> None:
        """Check the chain of each miner, and report the first invalid block."""
        zeros = difficulty(run)
        genesis = {chain[0].hash for chain in chains(run).values() if chain}
        for miner, chain in chains(run).items():
            wrong = flaw(chain, zeros)
            if wrong:
                self.violated(
                    f"the chain of miner {miner} is not valid: {wrong}",
                    hint="check every block of a foreign chain before you take it",
                )
        if len(genesis) > 1:
            self.violated("the miners do not begin with the same genesis block")


class _IgnoresLastMessages(Property):
    """Base class for properties that ignore messages which arrive together with the end of a
    miner.
    """

    def __init__(self) -> None:
        super().__init__()
        self._latest: dict[int, list[RawEvent]] = {}

    def on_receive(self, event: RawEvent) -> None:
        """Store the messages that a device receives at the same time."""
        latest = self._latest.setdefault(event[2], [])
        if latest and latest[-1][1] != event[1]:
            latest.clear()
        latest.append(event)

    def came_with(self, end: RawEvent) -> list[RawEvent]:
        """Return the messages that a device received at the time of its end."""
        return [event for event in self._latest.get(end[2], []) if event[1] == end[1]]


class CommonPrefix(_IgnoresLastMessages):
    """Property that all chains are equal except for their last blocks (Garay et al., 2015).

    Chains of the same length are a tie, which only the next block decides: then nobody has to give
    way. In a run that a limit has stopped, `unsettled` blocks at the end may differ, too. Not
    compared are miners that could not heed all messages before the end of the run or their own:
    they need not know of the last fork.
    """

    name = "common_prefix"
    sentence = "A chain that is shorter than another one is its beginning."

    def __init__(self, unsettled: int = 2) -> None:
        super().__init__()
        self._unsettled = unsettled
        self.unheeded: Counter[Any] = Counter()

    def on_send(self, event: RawEvent) -> None:
        """Note a message in transit."""
        self.unheeded[event[3][3]] += 1

    def on_receive(self, event: RawEvent) -> None:
        """Note that a message has arrived."""
        super().on_receive(event)
        self.unheeded[event[2]] -= 1

    def on_end(self, event: RawEvent) -> None:
        """Treat messages that arrived at the time of the miner's end as not received."""
        self.unheeded[event[2]] += max(0, len(self.came_with(event)) - 1)

    def end(self, run: Simulation) -> None:
        """Compare all chains with the longest, and report one that differs too early."""
        found = chains(run)
        all_chains = {miner: found[miner] for miner in found if self.unheeded[miner] <= 0}
        open_blocks = self._unsettled if run.standing else 0
        most = max(map(len, all_chains.values()), default=0)
        longest = {miner: chain for miner, chain in all_chains.items() if len(chain) == most}
        for miner, chain in all_chains.items():
            settled = chain[: len(chain) - open_blocks]
            forks = {other: _fork(settled, theirs) for other, theirs in longest.items()}
            if miner not in longest and None not in forks.values():
                other, block = next(iter(forks.items()))
                self.violated(
                    f"from block {block} on, the chain of miner {miner} is another one than that "
                    f"of miner {other}, which has {most} blocks",
                    hint="the longest valid chain takes the place of one's own",
                )


def _fork(chain: Chain, other: Chain) -> int | None:
    """Return the index of the first block in which a chain differs from a longer one, or None."""
    pairs = zip(chain, other, strict=False)
    return next((one.index for one, theirs in pairs if one.hash != theirs.hash), None)


class LongestChain(Property):
    """Property that no miner keeps a chain after it has received a longer valid one."""

    name = "longest_chain"
    sentence = "No miner keeps a chain that is shorter than a valid one it was shown."
    vacuous = ("longest", "no miner was shown a chain")

    def __init__(self) -> None:
        super().__init__()
        self._shown: dict[int, list[RawEvent]] = {}
        self.longest: dict[int, int] = {}

    def on_receive(self, event: RawEvent) -> None:
        """Note a message that contains a longer chain than all before."""
        if not is_a(event[3], "BlockchainMessage"):
            return
        length = len(chain_in(event))
        if length > self.longest.get(event[2], 0):
            self.longest[event[2]] = length
            self._shown.setdefault(event[2], []).append(event)

    def on_end(self, event: RawEvent) -> None:
        """Forget messages that arrived at the time of the miner's end."""
        shown = self._shown.get(event[2], [])
        self._shown[event[2]] = [one for one in shown if one[1] != event[1]]

    def end(self, run: Simulation) -> None:
        """Report a miner whose chain is shorter than one that it received."""
        zeros = difficulty(run)
        for miner, chain in chains(run).items():
            for event in reversed(self._shown.get(miner, [])):
                shown = chain_in(event)
                if len(shown) > len(chain) and not flaw(shown, zeros):
                    self.violated(
                        f"miner {miner} ends with {len(chain)} blocks, and was shown a valid "
                        f"chain of {len(shown)} by device {event[3][2]}",
                        event,
                        hint="a longer valid chain takes the place of one's own",
                    )
                    break


class NoTransactionLost(_IgnoresLastMessages):
    """Property that each transaction is in a chain, and not more often than it was sent.

    Which of several chains wins is not asked here. In a run that a limit has stopped, or whose
    clients gave up, it may also wait in a miner's pool, or be on its way. With
    `dropped_with_blocks` it is enough that it was in a chain that a miner has sent.
    """

    name = "no_transaction_lost"
    sentence = "Every transaction is in the chain exactly once, or waits for its block."
    vacuous = ("sent", "no transaction was sent")

    def __init__(self, dropped_with_blocks: bool = False) -> None:
        super().__init__()
        self._dropped_with_blocks = dropped_with_blocks
        self.mined: set[str] = set()
        self.sent: Counter[str] = Counter()
        self.on_links: Counter[str] = Counter()
        self._events: dict[str, RawEvent] = {}

    def on_send(self, event: RawEvent) -> None:
        """Note a transaction that a client sends."""
        if is_a(event[3], "TransactionMessage"):
            text = str(field(event[3], "transaction"))
            self.sent[text] += 1
            self.on_links[text] += 1
            self._events.setdefault(text, event)
        elif self._dropped_with_blocks and is_a(event[3], "BlockchainMessage"):
            for block in chain_in(event):
                self.mined.update(map(str, block.transactions))

    def on_receive(self, event: RawEvent) -> None:
        """Note that a transaction has arrived at a miner."""
        super().on_receive(event)
        self._count(event, -1)

    def on_end(self, event: RawEvent) -> None:
        """Forget transactions that arrived at the time of the miner's end."""
        for one in self.came_with(event):
            self._count(one, 1)

    def _count(self, event: RawEvent, change: int) -> None:
        if is_a(event[3], "TransactionMessage"):
            self.on_links[str(field(event[3], "transaction"))] += change

    def end(self, run: Simulation) -> None:
        """Count each transaction in chains and pools; report one that is missing or doubled."""
        counts: Counter[str] = Counter()
        for chain in chains(run).values():
            counts |= Counter(str(one) for block in chain for one in block.transactions)
        pools = {
            str(one)
            for device in run.devices
            for one in getattr(attribute(device, "blockchain"), "unconfirmed_transactions", ())
        }
        attackers = {device._id for device in miners_of(run)} - {*chains(run)}
        for text in sorted(self.sent):
            sent = self._events[text]
            if sent[3][3] in attackers:
                continue
            if counts[text] > self.sent[text]:
                often = "once" if self.sent[text] == 1 else f"{self.sent[text]} times"
                self.violated(
                    f"the transaction {text!r} is in the chain {counts[text]} times, "
                    f"and was sent {often}",
                    sent,
                    hint="what is in the chain already does not stay in the pool",
                )
            elif not counts[text] and text not in pools | self.mined and self.on_links[text] <= 0:
                self.violated(
                    f"the transaction {text!r} is neither in the chain nor in the pool of "
                    f"miners {listed(sorted(chains(run)))}",
                    sent,
                    hint="transactions of a block that is dropped have to go back into the pool",
                )
