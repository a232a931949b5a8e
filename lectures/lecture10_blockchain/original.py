"""How lecture 10 grades files that are based on the original course.

The original course asks only that the longest chain wins. No miner has to expect a lie, a tie may
last, and a dropped block may take its transactions with it.

Some of its students let miners attack within `BlockchainNetwork`. An attacker ignores longer
chains, but so does a miner that is merely wrong. We accept a miner as an attacker if:

- it shows a sign of its purpose (see `conduct`) that the honest miners do not show,
- it does so run after run, whereas a mistake strikes different miners each time, and
- honest miners remain, which are checked in full.

The properties see one run, which shows only the clearest signs. `find_attackers` looks at several.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import EarlierTemplates, Event
from lectures.lecture10_blockchain import (
    fork_properties,
    transaction_properties,
    validity_properties,
)
from lectures.lecture10_blockchain.chains import Chain
from lectures.lecture10_blockchain.conduct import AttackSign, Conduct, observe_miners
from lectures.lecture10_blockchain.miners import is_miner
from lectures.lecture10_blockchain.properties import Attacking, MinerProperty

if TYPE_CHECKING:
    from emulators.api.lectures import RunView
    from emulators.api.suites import Submission

NO_TRANSACTIONS = "the miners accept no transactions, as in the first edition of the template"

_DELIBERATE_REWIND = 3
"""A miner that drops this many blocks for no reason does not do so by mistake."""
_MAX_CHAIN_EVENTS = 5_000

_TRIAL_SEEDS = 3
_TRIAL_RUNS = 2 * _TRIAL_SEEDS
"""The number of runs that show who attacks: a synchronous and an asynchronous one per seed."""
_LARGE_NETWORK = 10

_MAX_SEEDS = 5
_MAX_DIFFICULTY = 4
_MAX_ROUNDS = 600
_MAX_TOTAL_ROUNDS = 1200
"""The limit on the rounds of all devices together."""
_ROUNDS_PER_SECOND = 10


# -- marks for attackers. Scenarios in recordings refer to them by module and name.


class Rewinding(Attacking):
    """Marks a miner that drops blocks of its chain, although nobody has shown it another one."""

    reason = "it was observed going back and starting a fork"


class Hiding(Attacking):
    """Marks a miner that does not tell all others of its blocks."""

    reason = "it was observed hiding its blocks"


class Forging(Attacking):
    """Marks a miner that makes blocks without a proof of work."""

    reason = "it was observed forging blocks"


class Defecting(Attacking):
    """Marks a miner that ignores the longer chain of a miner whose chain it took before."""

    reason = "it was observed following the others at first, and then leaving them"


class Separate(Attacking):
    """Marks a miner that ignores longer chains, and runs other methods than the honest ones."""

    reason = "it runs different code, and was observed ignoring longer chains"


AttackerMark = type[Attacking]

_MARKS: dict[AttackSign, AttackerMark] = {
    AttackSign.REWINDING: Rewinding,
    AttackSign.HIDING: Hiding,
    AttackSign.FORGING: Forging,
    AttackSign.SEPARATE_CODE: Separate,
    AttackSign.DEFECTING: Defecting,
}


# -- the properties


def _find_obvious_attackers(conducts: dict[int, Conduct]) -> dict[int, AttackerMark]:
    """Return the miners whose conduct in a single run proves that they attack.

    Each attacker's index is mapped to the class that marks its kind of attack. If no other miner
    behaves honestly, the program is more likely to be faulty, so the result is empty.
    """
    attackers: dict[int, AttackerMark] = {}
    has_honest_miner = False
    for miner, conduct in conducts.items():
        is_deep_rewind = conduct.max_rewound_blocks >= _DELIBERATE_REWIND
        if AttackSign.REWINDING in conduct.signs and is_deep_rewind:
            attackers[miner] = Rewinding
        elif AttackSign.SEPARATE_CODE in conduct.signs:
            attackers[miner] = Separate
        elif not conduct.ignores_longer_chain:
            has_honest_miner = True
    return attackers if has_honest_miner else {}


class _ExemptsAttackers(MinerProperty):
    """A mixin for properties that, after a violation, exempt the miners that obviously attack."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._chain_events: list[Event] = []
        self._attacker_reasons: dict[int, str] = {}

    def on_send(self, event: Event) -> None:
        """Store a chain that a miner sends."""
        inherited_handler = getattr(super(), "on_send", None)  # Not every property has one.
        if inherited_handler is not None:
            inherited_handler(event)
        self._store_chain_event(event)

    def on_receive(self, event: Event) -> None:
        """Store a chain that a miner receives."""
        super().on_receive(event)
        self._store_chain_event(event)

    def _store_chain_event(self, event: Event) -> None:
        has_capacity = len(self._chain_events) < _MAX_CHAIN_EVENTS
        if has_capacity and is_miner(event.device) and event.envelope.is_a("BlockchainMessage"):
            self._chain_events.append(event)

    def find_exemptions(self, run: RunView) -> dict[int, str]:
        """Return the reason for each unchecked miner, including those observed attacking."""
        return self._attacker_reasons | super().find_exemptions(run)

    def end(self, run: RunView) -> None:
        """Check all miners. If that finds a violation, start over without the attackers."""
        super().end(run)
        if self.violation is None:
            return
        attackers = _find_obvious_attackers(observe_miners(self._chain_events, run))
        self._attacker_reasons = {miner: mark.reason for miner, mark in attackers.items()}
        self.violation = None
        self._unchecked_reason = ""
        super().end(run)


class ValidChains(_ExemptsAttackers, validity_properties.ValidChains):
    """Property of valid chains, of the miners that do not attack."""


class CommonPrefix(_ExemptsAttackers, fork_properties.CommonPrefix):
    """Property of a common prefix, of the miners that do not attack. A tie may stay."""


class LongestChain(_ExemptsAttackers, fork_properties.LongestChain):
    """Property of the longest chain, of the miners that do not attack."""


class NoTransactionLost(_ExemptsAttackers, transaction_properties.NoTransactionLost):
    """Property that a transaction gets into a block, which may be dropped with it."""

    sentence = "Every transaction is in a block or waiting for one, and none is in a chain twice."

    def __init__(self) -> None:
        super().__init__(dropped_with_blocks=True)

    def check_chains(self, run: RunView, found: dict[int, Chain]) -> None:
        """Check the transactions in `found`, the final chains of the honest miners.

        The check is skipped if the miners accept no transactions at all, as in the first edition of
        the template.
        """
        if self.send_counts and not self._has_accepted_transaction(run, found):
            self._unchecked_reason = NO_TRANSACTIONS
        else:
            super().check_chains(run, found)

    def _has_accepted_transaction(self, run: RunView, chains: dict[int, Chain]) -> bool:
        """Return whether any transaction from a client is in a pool, or has been in a block."""
        transactions = transaction_properties.collect_transactions(chains.values())
        transactions |= self.droppable_transactions
        transactions |= self.collect_pools(run)
        return not transactions.isdisjoint(self.send_counts)


# -- for the suite


def shorten_runs(submission: Submission, **options: Any) -> dict[str, Any]:
    """Return the `options` for `Submission.runs` with fewer seeds, fewer rounds and easier blocks.

    The original clients ask for the whole chain in every round, which makes their runs slow.
    """
    rounds = min(_MAX_ROUNDS, _MAX_TOTAL_ROUNDS // max(options["devices"]))
    options["max_rounds"] = rounds
    options["max_time"] = rounds / _ROUNDS_PER_SECOND
    options["seeds"] = min(options["seeds"], _MAX_SEEDS)
    if submission.constant("difficulty", _MAX_DIFFICULTY) > _MAX_DIFFICULTY:
        options["settings"] = {"difficulty": _MAX_DIFFICULTY, **options.get("settings", {})}
    return options


def find_attackers_by_size(
    submission: Submission, sizes: Sequence[int]
) -> dict[int, dict[int, AttackerMark]]:
    """Return the attackers in a network of each of the `sizes`, by number of devices.

    Sizes without attackers are left out. In a small network every miner may attack, and then none
    can be recognized. So if no size shows any attackers, a larger network is tried as well.
    """
    attackers_by_size = {size: find_attackers(submission, size) for size in sizes if size > 2}
    if not any(attackers_by_size.values()) and max(sizes) < _LARGE_NETWORK:
        attackers_by_size[_LARGE_NETWORK] = find_attackers(submission, _LARGE_NETWORK)
    return {size: attackers for size, attackers in attackers_by_size.items() if attackers}


def find_attackers(submission: Submission, devices: int) -> dict[int, AttackerMark]:
    """Return the miners that attack in at least half of some trial runs with `devices` devices.

    Each attacker's index is mapped to the class that marks its kind of attack. A faulty program can
    look like an attack. So the result is empty unless some honest miner has adopted a longer chain,
    which shows that the program is able to.
    """
    conducts_by_miner = _observe_trial_runs(submission, devices)
    attackers = {}
    honest_conducts = []
    for miner, conducts in conducts_by_miner.items():
        suspicious_runs = [conduct for conduct in conducts if conduct.signs]
        if len(suspicious_runs) >= _TRIAL_RUNS / 2:
            attackers[miner] = _choose_mark(conducts)
        if not any(conduct.signs or conduct.ignores_longer_chain for conduct in conducts):
            honest_conducts.extend(conducts)

    if Defecting in attackers.values():
        # A miner that is unable to leave a fork would also seem to defect, so ask for more.
        is_program_capable = any(conduct.abandons_fork for conduct in honest_conducts)
    else:
        is_program_capable = any(conduct.adopts_longer_chain for conduct in honest_conducts)
    return attackers if is_program_capable else {}


def _observe_trial_runs(submission: Submission, devices: int) -> dict[int, list[Conduct]]:
    """Do some trial runs, and return a list for each miner with its conduct in each run.

    The runs do not depend on `--seeds`. The result is empty if a run fails, or if the first two
    runs show no sign of an attack.
    """
    from emulators.api.suites import graded_run

    submission = replace(submission.with_seeds(None), first=1)
    options = shorten_runs(submission, devices=(devices,), seeds=_TRIAL_SEEDS)
    conducts_by_miner: dict[int, list[Conduct]] = {}
    has_seen_sign = False
    for run_number, config in enumerate(submission.runs(**options).configs, start=1):
        run: Any = graded_run(config)
        if run.hangs or run.failures:
            return {}
        for miner, conduct in observe_miners(run.trace.of("send", "receive"), run).items():
            conducts_by_miner.setdefault(miner, []).append(conduct)
            if conduct.signs:
                has_seen_sign = True
        if run_number == 2 and not has_seen_sign:
            return {}
    return conducts_by_miner


def _choose_mark(conducts: Sequence[Conduct]) -> AttackerMark:
    """Return the mark for the sign of attack that a miner shows in the most runs.

    Among equally frequent signs, the strongest wins, because it comes first in `AttackSign`.
    """
    run_counts: Counter[AttackSign] = Counter()
    for conduct in conducts:
        run_counts.update(conduct.signs)
    most_frequent_sign = max(AttackSign, key=lambda sign: run_counts[sign])
    return _MARKS[most_frequent_sign]


EARLIER = EarlierTemplates(
    left_open={
        "BlockchainMiner.handle_ingoing": "36784c18 c2758f98",
    },
    not_asked={"a_tie_does_not_last": "the original course has no rule for equally long chains"},
    sentences={
        "one_miner_alone_puts_everything_into_its_chain": (
            "A single miner finds valid blocks, and loses no transaction that it accepts."
        ),
        "a_chain_that_is_not_valid_is_not_taken": (
            "Chains stay valid through many forks (in the original course no miner lies)."
        ),
        "no_transaction_is_lost_in_a_fork": (
            "Every transaction gets into a block, which may be dropped, and none appears twice."
        ),
    },
    properties=(ValidChains, CommonPrefix, LongestChain, NoTransactionLost),
)
