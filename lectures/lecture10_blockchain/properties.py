"""What all properties of lecture 10 share: their base class, and which miners they check.

Only honest miners are checked. A miner is exempt if it has crashed, if it lies, if the scenario
marks it as `Attacking`, or if it is a `BlockchainAttacker`, the class that task 6 asks for.

The properties follow Nakamoto, "Bitcoin: A Peer-to-Peer Electronic Cash System", 2008, sections 3
to 5. They are in `validity_properties`, `fork_properties` and `transaction_properties`.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from typing import TYPE_CHECKING

from emulators.api.lectures import ROUND, Event, Liar, Property, index_of, peek
from lectures.lecture10_blockchain.chains import Chain
from lectures.lecture10_blockchain.miners import is_miner, list_miners, read_chain, read_difficulty

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

ATTACKER_CLASS = "BlockchainAttacker"
REACTION_TIME = 5 * ROUND
"""A miner must have acted on a chain this long after receiving it."""
MAX_STORED_EVENTS = 2_000
"""A property stores at most this many messages with chains, because chains can be long."""
_MAX_WAIT_IN_BLOCKS = 25


class Attacking(Liar):
    """Marks a miner in a scenario as an attacker, for a `reason`. Its messages stay as they are."""

    # Recordings refer to this class by its module and name, so it must stay here.
    is_truthful = True
    reason = "the task lets it attack"


def find_liars(run: RunView) -> set[int]:
    """Return the indices of the Byzantine devices that lie in a run."""
    return set(getattr(run, "liars", ()))


def find_exempt_miners(run: RunView) -> dict[int, str]:
    """Return the miners that need not follow the rules, as a map from index to reason."""
    # A graded run has the exemptions that its properties have found, but no `behaviours`.
    reasons = dict(getattr(run, "exempted", {}))
    behaviors = getattr(run, "behaviours", {})
    liars = find_liars(run)
    for miner in list_miners(run):
        index = index_of(miner)
        behavior = behaviors.get(index)
        if peek.is_a(miner, ATTACKER_CLASS):
            reasons[index] = f"it is a {ATTACKER_CLASS}"
        elif index in liars:
            reasons[index] = "it lies"
        elif isinstance(behavior, Attacking):
            reasons[index] = behavior.reason
    return reasons


def read_honest_chains(run: RunView) -> dict[int, Chain]:
    """Return the chain of each miner that has to follow the rules, by the miner's index."""
    return _read_chains_except(run, find_exempt_miners(run))


def _read_chains_except(run: RunView, exempt_miners: Container[int]) -> dict[int, Chain]:
    return {
        index_of(miner): read_chain(miner)
        for miner in list_miners(run)
        if index_of(miner) not in exempt_miners
    }


def compute_max_wait(run: RunView) -> int:
    """Return the time within which a miner that has something to mine must find a block."""
    average_rounds_per_block = 2 ** read_difficulty(run)
    return int(_MAX_WAIT_IN_BLOCKS * average_rounds_per_block * ROUND)


class MinerProperty(Property):
    """The base class of properties that check the honest miners' chains when the run is over.

    A subclass overrides `check_chains`. It must allow for messages that a device received just as
    it ended or was stopped, because the device may not have handled them.
    """

    events_only = True
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.crashed_devices: set[int] = set()
        self._latest_receipts: dict[int, list[Event]] = {}
        self._end_times: dict[int, int] = {}
        self._exemptions: dict[int, str] = {}
        self._coverage = ""
        self._unchecked_reason = ""

    def on_crash(self, event: Event) -> None:
        """Record that a device has crashed, which exempts it."""
        self.crashed_devices.add(event.device)

    def on_receive(self, event: Event) -> None:
        """Record a receipt, keeping only those from the latest time at which the device had any."""
        receipts = self._latest_receipts.setdefault(event.device, [])
        if receipts and receipts[-1].time != event.time:
            receipts.clear()
        receipts.append(event)

    def on_end(self, event: Event) -> None:
        """Record when a device has ended."""
        self._end_times[event.device] = event.time

    def find_stop_time(self, run: RunView, device: int) -> int | None:
        """Return when a device ended or a limit stopped it, or None if neither happened."""
        if device in run.standing:
            return run.time
        return self._end_times.get(device)

    def list_final_receipts(self, run: RunView, device: int) -> list[Event]:
        """Return the messages that a device received just as it ended or was stopped."""
        stop_time = self.find_stop_time(run, device)
        receipts = self._latest_receipts.get(device, [])
        return [receipt for receipt in receipts if receipt.time == stop_time]

    def find_exemptions(self, run: RunView) -> dict[int, str]:
        """Return the miners that this property does not check, as a map from index to reason."""
        crashes = {index: "it has crashed" for index in self.crashed_devices if is_miner(index)}
        return crashes | find_exempt_miners(run)

    def end(self, run: RunView) -> None:
        """Check the chains of the miners that are not exempt."""
        self._exemptions = self.find_exemptions(run)
        chains = _read_chains_except(run, self._exemptions)
        if chains:
            self.check_chains(run, chains)
        else:
            self._unchecked_reason = "no honest miner is left"

    def check_chains(self, run: RunView, found: dict[int, Chain]) -> None:
        """Override this to check `found`, which maps each honest miner's index to its final chain.

        Also set `_coverage`, and `_unchecked_reason` if there was nothing to check.
        """
        raise NotImplementedError

    def exempt(self) -> Mapping[int, str]:
        """Return the miners that were not checked, as a map from index to reason."""
        return self._exemptions

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "3 of 4 chains compared"."""
        return self._coverage

    def not_judged(self) -> str:
        """Return why there was nothing to check, or an empty string."""
        return self._unchecked_reason
