"""Properties of consensus as this lecture has them: a traitor need not keep them."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import TYPE_CHECKING, Any

from emulators.check.describe_violations import listed
from emulators.check.factories import Constants, Declared, PropertyFactory
from emulators.check.properties import consensus
from emulators.check.property import Property, carried, frozen, is_a
from emulators.trace.events import RawEvent
from lectures.lecture06_consensus.paxos_rules import AcceptorRules, ProposerRules

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


class OwnVote(consensus.Consensus):
    """Property that the first message of a correct device carries the number that it proposes."""

    name = "own_vote"
    sentence = "The first vote of a correct device is the value that it proposes."
    final = True
    vacuous = ("_compared", "nobody has proposed a number, and then sent one")
    raw_events = True

    def __init__(self, faulty: Collection[int] = ()) -> None:
        super().__init__(faulty=faulty)
        self.senders: set[int] = set()
        self._compared = 0

    def on_call(self, event: RawEvent) -> None:
        """Note a proposal."""
        if event[3][0] == "initial_value":
            self.proposals.setdefault(event[2], frozen(event[3][1]))

    def on_crash(self, event: RawEvent) -> None:
        """Do nothing: a device votes before it crashes, as all others do."""

    def on_send(self, event: RawEvent) -> None:
        """Report a first message that has numbers, but not the proposal."""
        device = event[2]
        if device in self.senders or device in self.faulty:
            return
        self.senders.add(device)
        proposal = self.proposals.get(device)
        numbers = [part for part in carried(event[3]) if type(part) is int]
        if numbers and type(proposal) is int:
            self._compared += 1
            if proposal not in numbers:
                self.violated(
                    f"device {device} proposes {proposal}, and its first vote carries "
                    f"{listed(map(str, numbers))}",
                    event,
                    hint="a device begins with its own value, the initial_value of its application",
                )

    def looked_at(self) -> str:
        """Return how many votes were compared."""
        return f"{self._compared} first votes"


class DecisionOfAMajority(consensus.Decision):
    """Termination of Paxos, which needs a majority: a device leaves when it has decided.

    An acceptor that crashes while it tells the learners may have convinced only some of them.
    """

    raw_events = True

    def __init__(self) -> None:
        super().__init__()
        self._last_accept: dict[int, int] = {}
        self._is_cut_short = False

    def on_send(self, event: RawEvent) -> None:
        """Note when an acceptor tells what it has accepted."""
        if is_a(event[3], "AcceptMessage"):
            self._last_accept[event[2]] = event[1]

    def on_crash(self, event: RawEvent) -> None:
        """Note an acceptor that may not have told all."""
        self._is_cut_short |= self._last_accept.get(event[2]) == event[1]
        super().on_crash(event)

    def end(self, run: Simulation) -> None:
        """Report the devices that have not decided, unless the others have left them too few."""
        if self._is_cut_short and 2 * len(run.standing) <= self.number_of_devices:
            for device in run.standing.keys() - self.decisions.keys():
                self.leave_out(device, "after a crash the others have left it without a majority")
        super().end(run)


def _traitors(constants: Constants) -> set[int]:
    """Return the device that a constant such as ``TRAITOR = 2`` names, in a set."""
    traitor = constants.get("TRAITOR")
    return {traitor} if isinstance(traitor, int) and traitor >= 0 else set()


def _of_the_loyal(kind: type[Property], *liars: int, **options: Any) -> PropertyFactory:
    make: Callable[..., Property] = kind
    return PropertyFactory(
        kind, lambda constants: make(faulty={*liars, *_traitors(constants)}, **options)
    )


_KINDS = (consensus.Agreement, consensus.Validity, consensus.Decision, consensus.ByzantineIntegrity)
OF_ALL: tuple[Declared, ...] = (
    *map(_of_the_loyal, _KINDS),
    _of_the_loyal(OwnVote),
    consensus.OneChosen,
    consensus.OwnNumbers,
    ProposerRules,
    AcceptorRules,
)
OF_GENERALS = (_of_the_loyal(consensus.ByzantineIntegrity, proposers=(0,)),)
OF_KINGS = (_of_the_loyal(consensus.Validity, of_correct=True),)
OF_A_FAULTY_FIRST_KING = (
    *(_of_the_loyal(kind, 0) for kind in _KINDS if kind is not consensus.Validity),
    _of_the_loyal(consensus.Validity, 0, of_correct=True),
)
