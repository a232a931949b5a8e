"""Applies the checks of a case to the honest miners, and makes sure that they have met forks.

Without forks, a program in which one miner makes all blocks would pass every check.
"""

from emulators.api.suites import Failed, NotAsked
from lectures.lecture10_blockchain.chains import read_carried_chain, read_hash
from lectures.lecture10_blockchain.miners import blame_chain
from lectures.lecture10_blockchain.original import (
    NO_TRANSACTIONS,
    find_attackers_by_size,
    shorten_runs,
)
from lectures.lecture10_blockchain.properties import read_honest_chains
from tests.lectures.lecture10.runs import (
    DEEP_FORKS,
    EASY_BLOCKS,
    LONG,
    SYNC,
    choose_sizes,
    satisfy_and_require_mining,
)

MAX_START_DELAY = 20
"""In rounds. A miner that is paused for the whole run would show nothing."""


class HonestMiners:
    """Checks the honest miners of a submission, for the duration of one case.

    In a file from the original course, a failure may be the work of attackers. If trial runs find
    some, the check is repeated with those miners marked as exempt. The clients of that course also
    send the same text again and again, so they get `numbering_liar`, a `Liar` that numbers them.
    """

    def __init__(self, submission, numbering_liar):
        self._submission = submission
        self._numbering_liar = numbering_liar
        self._attackers_by_size = {}
        self._forks = ForkEvidence()

    def build_runs(self, *, devices, attackers_by_size=None, starts_late=False, **options):
        """Return runs in which only the honest miners are checked.

        `options` are those of `Submission.runs`. If `attackers_by_size` is given, its keys are used
        instead of `devices`, and its values map each attacker to the class that marks it as exempt.
        With `starts_late`, miner 0 is paused for the first few rounds.
        """
        submission = self._submission
        is_original = submission.is_original

        def build_scenario(size, seed):
            behaviors = {}
            if is_original:
                behaviors = dict.fromkeys(range(1, size, 2), self._numbering_liar)
            if attackers_by_size:
                behaviors |= attackers_by_size.get(size, {})
            entries = [{"device": index, "class": cls} for index, cls in behaviors.items()]
            scenario = {"byzantine": entries}
            if starts_late:
                delay = 1 + (seed - 1) % MAX_START_DELAY
                scenario["pause"] = [{"device": 0, "from": "0r", "to": f"{delay}r"}]
            return scenario

        if attackers_by_size:
            options["devices"] = list(attackers_by_size)
        else:
            options["devices"] = choose_sizes(submission, devices)
        if is_original:
            options = shorten_runs(submission, **options)
        return submission.runs(network=build_scenario, limits=LONG, **options)

    def satisfy(self, *checks, **options):
        """Require that the checks hold in the runs that `build_runs` returns for `options`.

        If a file from the original course fails, some of its miners may be attacking on purpose. If
        trial runs confirm that, the runs are repeated with those miners exempt. Later calls then
        exempt them from the start.
        """
        if not self._attackers_by_size:
            try:
                satisfy_and_require_mining(
                    self.build_runs(**options), *checks, on_run=self._forks.add_run
                )
                return
            except Failed:
                self._attackers_by_size = self._find_attackers(options["devices"])
                if not self._attackers_by_size:
                    raise
        marked_runs = self.build_runs(attackers_by_size=self._attackers_by_size, **options)
        satisfy_and_require_mining(marked_runs, *checks, on_run=self._forks.add_run)

    def _find_attackers(self, sizes):
        """Return the attackers by network size. Only a file of the original course may have any."""
        if not self._submission.is_original:
            return {}
        return find_attackers_by_size(self._submission, sizes)

    def satisfy_in_forks(self, *checks):
        """Require that the checks hold in runs with many forks: easy blocks and late chains."""
        if self._submission.is_original:  # The adversary cannot number the transactions.
            self.satisfy(*checks, devices=(6, 10), seeds=6, settings=EASY_BLOCKS)
            self.satisfy(*checks, devices=(4, 6), seeds=15, **DEEP_FORKS)
        else:
            sizes = choose_sizes(self._submission, (4, 6))
            self._submission.stress(runs=20, devices=sizes, faults=("delay",)).satisfy(*checks)

    def satisfy_in_rare_forks(self, *checks):
        """Require that the checks hold in runs with forks that are several blocks deep.

        Files of the original course are not tested in this way.
        """
        if self._submission.is_original:
            return
        self.satisfy(*checks, devices=(4, 6), seeds=12, **DEEP_FORKS)
        # A transaction of client 1 is easily mistaken for one of client 11.
        self.satisfy(*checks, devices=(12,), seeds=2, **DEEP_FORKS)

    def require_transactions_in_rounds(self):
        """Require that a run in rounds loses no transaction, whatever else goes wrong in it.

        Rounds belong to the case about ties. That does not look at transactions, because it would
        then charge every lost transaction a second time.
        """
        if self._submission.is_original:  # All its cases have rounds.
            return
        runs = self.build_runs(types=SYNC, devices=(6,), seeds=1, settings=EASY_BLOCKS)
        runs.satisfy_only("no_transaction_lost", "blocks are found in the same round")

    def require_forks(self, *checks):
        """Fail unless the runs of this case have shown forks that different miners have won.

        If the runs so far have not, a few more runs with deep forks are tried first. The `checks`
        must hold in those runs too.
        """
        if self._forks.is_sufficient():
            return
        self._submission = self._submission.with_seeds(None)
        options = {"devices": (6,), "seeds": 8, **DEEP_FORKS}
        self.satisfy(*checks, **options)
        if not self._forks.is_sufficient():
            runs = self.build_runs(**options)
            raise runs.blame(
                self._forks.last_run, "as in all others", self._forks.build_violation()
            )

    def skip_unless_transactions_are_accepted(self):
        """Raise `NotAsked` if the miners accept no transactions at all.

        That is how the first edition of the original course's template works.
        """
        if not self._submission.is_original:
            return
        runs = self.build_runs(types=SYNC, devices=(2,), seeds=1)
        run = runs.observe("no_transaction_lost")
        if run.unjudged.get("no_transaction_lost") == NO_TRANSACTIONS:
            raise NotAsked(NO_TRANSACTIONS)


class ForkEvidence:
    """What the runs of a case have shown of the competition between miners."""

    def __init__(self):
        self.winners = set()
        """The miners that have found a block that is in a final chain."""
        self.has_loser = False
        """Whether a miner has given up a block that it had found."""
        self.last_run = None

    def is_sufficient(self):
        """Return whether forks have been resolved, and not always in favor of the same miner."""
        return self.has_loser and len(self.winners) > 1

    def add_run(self, run):
        """Record whose blocks have stayed in the final chains of a run, and whose have not."""
        if self.is_sufficient():
            return
        self.last_run = run
        finder_by_hash = identify_finders(run)
        for miner, chain in read_honest_chains(run).items():
            final_hashes = {read_hash(block) for block in chain}
            for block_hash, finder in finder_by_hash.items():
                if block_hash in final_hashes:
                    self.winners.add(finder)
                elif finder == miner:
                    self.has_loser = True

    def build_violation(self):
        """Return a violation of the last run that says what all runs have failed to show."""
        if len(self.winners) == 1:
            reason = f"all blocks in the chains are from miner {min(self.winners)}"
        else:
            reason = "no miner ever gives up a block of its own, so no fork is resolved"
        return self.last_run.wrong(
            reason,
            hint="every miner mines its own client's transactions, and the longest chain wins",
            about=blame_chain(min(self.winners, default=0)),
        )


def identify_finders(run):
    """Map the hash of each mined block to the miner that has found it.

    The finder is taken to be the first device that sends a chain ending in that block.
    """
    finder_by_hash = {}
    for event, _ in run.messages(of="BlockchainMessage"):
        chain = read_carried_chain(event)
        if len(chain) > 1:
            finder_by_hash.setdefault(read_hash(chain[-1]), event.device)
    return finder_by_hash
