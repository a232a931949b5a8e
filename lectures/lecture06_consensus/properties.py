"""The properties of lecture 6, and the lists of them that its algorithms declare.

Most are the textbook properties of consensus, set up so that they exempt the devices which an
exercise itself makes lie. The rules of King and of Paxos have modules of their own.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    Declared,
    Event,
    Property,
    PropertyFactory,
    about,
    consensus,
    frozen,
    words,
)
from lectures.lecture06_consensus.king_rules import KingRules
from lectures.lecture06_consensus.paxos_rules import AcceptorRules, ProposerRules

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_COMMANDER = 0
_FIRST_KING = 0
_DEFAULT_NUMBER_OF_VALUES = 10


class OwnVote(consensus.Consensus):
    """Property that the first message of a correct device carries the number that it proposes."""

    name = "own_vote"
    sentence = "The first vote of a correct device is the value that it proposes."
    final = True
    vacuous = ("_checked_count", "no device proposed a number and then sent one")
    events_only = True

    def __init__(self, faulty: Collection[int] = ()) -> None:
        super().__init__(faulty=faulty)
        self.senders: set[int] = set()
        self._checked_count = 0

    def on_call(self, event: Event) -> None:
        """Record a proposal. Decisions do not matter to this property."""
        method, value = event.subject
        if method == "initial_value":
            self.note_proposal(event.device, frozen(value))

    def on_crash(self, event: Event) -> None:
        """Do not exempt a crashed device, because it was still correct when it voted."""

    def on_send(self, event: Event) -> None:
        """Report a device whose first message contains numbers, but not its proposal."""
        device = event.device
        if device in self.senders or device in self.faulty:
            return
        self.senders.add(device)
        proposal = self.proposals.get(device)
        numbers = [part for part in event.envelope.carried() if type(part) is int]
        if not numbers or type(proposal) is not int:
            return
        self._checked_count += 1
        if proposal not in numbers:
            self.violated(
                f"device {device} proposes {proposal}, but its first vote carries "
                f"{words.listed(numbers)}",
                event,
                hint="a device starts with its own value, the initial_value of its application",
                about=about.message(event, "value"),
            )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "5 first votes"."""
        return f"{self._checked_count} first votes"


class DecisionOfAMajority(consensus.Decision):
    """Termination of Paxos, which needs a majority: a device leaves when it has decided.

    In Paxos, an acceptor that crashes while notifying the learners may have reached only some of
    them. Those devices decide and end. If that leaves the others without a majority, they are
    exempt.
    """

    events_only = True
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self._last_acceptance_times: dict[int, int] = {}
        self._was_acceptor_interrupted = False

    def on_send(self, event: Event) -> None:
        """Record when an acceptor announces what it has accepted."""
        if event.envelope.is_a("AcceptMessage"):
            self._last_acceptance_times[event.device] = event.time

    def on_crash(self, event: Event) -> None:
        """Exempt a crashed device, and record whether it was just announcing an acceptance."""
        if self._last_acceptance_times.get(event.device) == event.time:
            self._was_acceptor_interrupted = True
        super().on_crash(event)

    def end(self, run: RunView) -> None:
        """Report the devices that have not decided, unless a crash has made that impossible.

        An acceptor that crashes in mid-broadcast lets only some devices decide and end. If the
        devices that still run are then no majority, they are exempt.
        """
        running_devices = run.standing.keys()
        has_majority = 2 * len(running_devices) > self.number_of_devices
        if self._was_acceptor_interrupted and not has_majority:
            reason = "after a crash, the others ended and left it without a majority"
            for device in running_devices - self.decisions.keys():
                self.leave_out(device, reason)
        super().end(run)

    def undecided(self, device: int) -> list[about.Subject]:
        """Return the subjects from which a report explains why a device has not decided.

        The likeliest cause is that it makes no new attempt, so the missing requests come first.
        """
        return [
            about.missing(device, "PrepareMessage"),
            about.missing(device, "RequestAcceptMessage"),
            *super().undecided(device),
        ]


def _declare_for_honest_devices(
    property_class: type[Property], liars: Collection[int] = (), **options: Any
) -> PropertyFactory:
    """Return a factory for a property that exempts `liars`, and the program's `TRAITOR` if any.

    `options` are further arguments for the constructor of the property.
    """
    constructor: Callable[..., Property] = property_class

    def create_property(constants: Mapping[str, Any]) -> Property:
        faulty_devices = set(liars)
        traitor = constants.get("TRAITOR")
        if isinstance(traitor, int) and traitor >= 0:
            faulty_devices.add(traitor)
        return constructor(faulty=faulty_devices, **options)

    return PropertyFactory(property_class, create_property)


def _declare_king_rules(liars: Collection[int] = ()) -> PropertyFactory:
    """Return a factory for `KingRules` that exempts `liars`, and uses the program's constants."""

    def create_property(constants: Mapping[str, Any]) -> Property:
        value_count = constants.get("NUMBER_OF_VALUES", _DEFAULT_NUMBER_OF_VALUES)
        return KingRules(faulty=liars, values=value_count)

    return PropertyFactory(KingRules, create_property)


COMMON_PROPERTIES: tuple[Declared, ...] = (
    _declare_for_honest_devices(consensus.Agreement),
    _declare_for_honest_devices(consensus.Validity),
    _declare_for_honest_devices(consensus.Decision),
    _declare_for_honest_devices(consensus.ByzantineIntegrity),
    _declare_for_honest_devices(OwnVote),
    _declare_king_rules(),
    consensus.OneChosen,
    consensus.OwnNumbers,
    ProposerRules,
    AcceptorRules,
)

# For their algorithms, the following replace the common properties of the same names.

GENERALS_PROPERTIES = (
    _declare_for_honest_devices(consensus.ByzantineIntegrity, proposers=(_COMMANDER,)),
)
KING_PROPERTIES = (_declare_for_honest_devices(consensus.Validity, of_correct=True),)
FAULTY_KING_PROPERTIES = (
    _declare_for_honest_devices(consensus.Agreement, liars=[_FIRST_KING]),
    _declare_for_honest_devices(consensus.Decision, liars=[_FIRST_KING]),
    _declare_for_honest_devices(consensus.ByzantineIntegrity, liars=[_FIRST_KING]),
    _declare_for_honest_devices(consensus.Validity, liars=[_FIRST_KING], of_correct=True),
    _declare_king_rules(liars=[_FIRST_KING]),
)
