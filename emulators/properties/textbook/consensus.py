"""Properties of consensus: agreement, validity, integrity and termination ([CDK] 15.5.1)."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Mapping, Sequence
from types import MethodType
from typing import TYPE_CHECKING, Any

from emulators.events.model import CALL, AnyEvent, RawEvent
from emulators.inspection.attributes import variables_of
from emulators.kernel.time_units import Limits
from emulators.MessageStub import MessageStub
from emulators.properties import subjects as about
from emulators.properties.describe_violations import devices, listed
from emulators.properties.property import Property, frozen
from emulators.properties.subjects import Subject, Subjects

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView

_MOST_LIES = 8
"""So many messages of liars are shown with a violation."""


class Consensus(Property):
    """The base class of the properties of consensus. It records what each device proposes and
    decides.

    A device proposes by reading `initial_value` from its application, and decides by calling
    `consensus_reached(value)`. For other programs, pass a function as `decided`, such as
    `lambda device: device.value`. The function is called at the end of the run, and returns None if
    the device has not decided.

    The properties apply only to correct devices. The devices in `faulty`, and those that crash, may
    do anything. Because a device may crash after it has decided, and a proposal may become known
    late, all decisions are checked again whenever new information appears.
    """

    calls = ("initial_value", "consensus_reached")
    final = False
    safety = True
    vacuous = ("decisions", "no device has decided")
    requires_reading = True
    """Set this to False if devices may choose their values without asking their applications."""

    def __init__(
        self, decided: Callable[[Any], Any] | None = None, faulty: Collection[int] = ()
    ) -> None:
        super().__init__()
        self._decided = decided
        self.faulty = set(faulty)
        """The indices of the devices that are not checked, because they are Byzantine or have
        crashed.
        """
        self.proposals: dict[int, Hashable] = {}
        """The value that each device has proposed, by index."""
        self.decisions: dict[int, list[Hashable]] = {}
        """The values that each correct device has decided, by index."""
        self._events: dict[tuple[int, Hashable], RawEvent] = {}
        self._reasons: dict[int, str] = {}
        self._lies: list[RawEvent] = []
        self._ends: dict[int, RawEvent] = {}
        self._slip = ""
        self._asked: set[int] = set()
        self._replaced: set[Hashable] = set()

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind matter; messages and ends are only kept to be shown."""
        only_shown = kind == "end" or (kind == "send" and type(self).on_send is Consensus.on_send)
        return not only_shown and super().hears(kind)

    def ignores(self, kind: str) -> bool:
        """Return whether events of a kind are of no use: messages, where nobody lies."""
        return kind == "send" and not self.hears(kind) and not self.faulty

    def on_send(self, event: AnyEvent) -> None:
        """Keep what a liar sends."""
        if event[2] in self.faulty and event[2] not in self._reasons:
            self._lies.append(event)

    def on_end(self, event: AnyEvent) -> None:
        """Keep the end of a device, so that what is shown with lies leads up to its decision."""
        self._ends[event[2]] = event
        if self._lies and self.violation:
            self._judge()

    def on_crash(self, event: AnyEvent) -> None:
        """Leave a crashed device out of the check."""
        self.leave_out(event[2], "crashed")

    def leave_out(self, device: int, reason: str) -> None:
        """Treat a device as faulty from now on. The report gives the reason."""
        if device not in self.faulty:
            self._reasons[device] = reason
            self.faulty.add(device)
        self.decisions.pop(device, None)
        self._judge()

    def exempt(self) -> Mapping[int, str]:
        """Return the faulty devices, each with the reason."""
        return {device: self._reasons.get(device, "byzantine") for device in sorted(self.faulty)}

    def not_judged(self) -> str:
        """Return that no device is correct or that none has decided, where that is so."""
        is_nobody_left = self.number_of_devices and not self.correct
        return "no correct device is left" if is_nobody_left else super().not_judged()

    def looked_at(self) -> str:
        """Return how many devices have decided."""
        who = "correct devices" if self.faulty else "devices"
        return f"{len(self.decisions)} of {len(self.correct)} {who} decided"

    @property
    def correct(self) -> set[int]:
        """The indices of the devices that are checked."""
        return set(range(self.number_of_devices)) - self.faulty

    def on_request(self, event: AnyEvent) -> None:
        """Let a device propose anew: a person may have given it another value."""
        self._asked.add(event[2])

    def note_proposal(self, device: int, value: Hashable) -> bool:
        """Note the first value that a device reads, or the first after a request; return if so."""
        if device in self.proposals:
            if device not in self._asked:
                return False
            self._replaced.add(self.proposals[device])
        self._asked.discard(device)
        self.proposals[device] = value
        return True

    def on_call(self, event: AnyEvent) -> None:
        """Note that a device proposes or decides a value."""
        _, _, device, (name, value) = event
        if name == "initial_value" and self.note_proposal(device, frozen(value)):
            self._judge()
        elif name == "consensus_reached":
            self._slip = self._slip or _slip(value)
            self.note_decision(device, frozen(value), event)

    def note_decision(self, device: int, value: Hashable, *event: RawEvent) -> None:
        """Note that a device decides on a value, in an event if there is one."""
        known = self.decisions.get(device, [])
        if device in self.faulty or value in known:
            return
        self.decisions[device] = [*known, value]
        for one in event:
            self._events[device, value] = one
        self._judge()

    def _judge(self) -> None:
        self.violation = None
        decided = [(device, value) for device, all_ in self.decisions.items() for value in all_]
        if decided:
            self.judge(decided)

    def told(self, *decisions: tuple[int, Hashable]) -> list[RawEvent]:
        """Return what liars told some devices last, and the events in which these decided."""
        deciders = {device for device, _ in decisions}
        lies = [event for event in self._lies if event[3][3] in deciders]
        decided = [self._events[decision] for decision in decisions if decision in self._events]
        ends = [event for device, event in self._ends.items() if lies and device in deciders]
        return [*lies[-_MOST_LIES:], *decided, *ends]

    def deciding(self, *deciders: int) -> list[Subject]:
        """Return the calls by which some devices have told their decisions."""
        told = {device for device, _ in self._events}
        return [about.call(device, "consensus_reached") for device in deciders if device in told]

    def violated(
        self,
        reason: str,
        *events: RawEvent,
        hint: str = "",
        notes: Sequence[str] = (),
        about: Subjects = (),
    ) -> None:
        """Store a violation. If something was decided that is no value, that is its cause."""
        hint, notes = self._slip or hint, notes or _notes(events)
        super().violated(reason, *events, hint=hint, notes=notes, about=about)

    def judge(self, decided: list[tuple[int, Hashable]]) -> None:
        """Override this to check the decisions of the correct devices, which are passed as
        `(index, value)` pairs.
        """

    def end(self, run: RunView) -> None:
        """Read the decisions from attributes of the devices, where a program keeps them there."""
        for device in run.devices if self._decided else ():
            value = self._decided(device) if self._decided else None
            if value is not None:
                self.note_decision(device._id, frozen(value))

    def _sees_all_proposals(self, run: RunView) -> bool:
        """Return whether a device without a known proposal really has not read one."""
        if not self.requires_reading or "initial_value" in self.absent_calls:
            return False
        # Reading a plain attribute of an application leaves no trace.
        held = (value for device in run.devices for value in variables_of(device).values())
        return not any("initial_value" in getattr(value, "__dict__", ()) for value in held)

    def _report_unread(self, whose: str) -> None:
        """Report a decision that cannot depend on the proposals, because none of them was read."""
        device = min(self.decisions)
        value = self.decisions[device][0]
        self.violated(
            f"device {device} decides {value!r}, but no {whose} has read its proposal",
            *self.told((device, value)),
            hint="a device starts with its own value, the initial_value of its application",
            about=self.deciding(device),
        )


def _notes(events: Sequence[RawEvent]) -> list[str]:
    """Return for each event what is decided in it, or an empty text."""
    calls = (subject if kind == CALL else ("", None) for kind, _, _, subject in events)
    return [f"decides {frozen(value)!r}" * (name == "consensus_reached") for name, value in calls]


def _slip(decision: object) -> str:
    """Return a hint if a decision is a message or a method and not a value, or an empty text."""
    if isinstance(decision, MessageStub):
        return "the decision is a whole message: decide on the value inside it"
    if isinstance(decision, MethodType):
        name = decision.__name__
        return f"the decision is the method {name}, not its result: write {name}()"
    return ""


class Agreement(Consensus):
    """Checks agreement: no two correct devices decide different values.

    A decision is final, so a device must not decide a second, different value either. Only correct
    devices count: a device that decides and later crashes violates nothing, and what a Byzantine
    device decides is not checked. This applies both to the Byzantine devices of a scenario and to
    any traitor that the exercise itself defines. The report names the devices that were left out.
    """

    name = "agreement"
    sentence = "No two correct devices decide different values."

    def judge(self, decided: list[tuple[int, Hashable]]) -> None:
        """Report a decision that differs from the first one."""
        for device, (before, *later) in self.decisions.items():
            for value in later:
                self.violated(
                    f"device {device} decides {value!r}, but it already decided {before!r}",
                    *self.told((device, before), (device, value)),
                    hint="a decision is final",
                    about=self.deciding(device),
                )
        other, first = decided[0]
        for device, value in decided:
            if value != first:
                self.violated(
                    f"device {device} decides {value!r}, but device {other} has decided {first!r}",
                    *self.told(decided[0], (device, value)),
                    about=self.deciding(device, other),
                )
                return

    def not_judged(self) -> str:
        """Return that there are no two decisions to compare, where that is so."""
        is_alone = len(self.decisions) == 1 < len(self.correct)
        return "only one device has decided" if is_alone else super().not_judged()


class Validity(Consensus):
    """Checks validity: every value that is decided was proposed by some device.

    Only the decisions of correct devices count. The report names the devices that were left out
    because they crashed or are Byzantine. If the application offers an `initial_value` that no
    device ever reads, nothing was proposed, and any decision is a violation.

    Some algorithms promise less. With `of_correct`, validity is required only if no device is
    faulty, because Byzantine devices can make it impossible to satisfy. With `or_default`, it is
    not required at all, because a default value may be decided when the votes are split.
    """

    name = "validity"
    sentence = "Every decided value was proposed."

    def __init__(
        self,
        decided: Callable[[Any], Any] | None = None,
        faulty: Collection[int] = (),
        of_correct: bool = False,
        or_default: bool = False,
    ) -> None:
        super().__init__(decided, faulty)
        self._of_correct = of_correct
        self._or_default = or_default

    def not_judged(self) -> str:
        """Return that a device was faulty, where nothing is asked then."""
        if self._of_correct and self.faulty:
            return f"{devices(self.faulty)} may lie, or say nothing"
        if self._or_default:
            return "if the votes are split, a default value may be decided"
        return super().not_judged() or ("" if self.proposals else "no device has proposed a value")

    def judge(self, decided: list[tuple[int, Hashable]]) -> None:
        """Report a decided value that no device has proposed."""
        proposed = {*self.proposals.values(), *self._replaced}
        for device, value in decided if proposed and self._is_required else ():
            if value not in proposed:
                self.violated(
                    f"device {device} decides {value!r}; the proposed values were "
                    f"{listed(sorted(map(repr, proposed)))}",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )
                return

    @property
    def _is_required(self) -> bool:
        return not (self._or_default or (self._of_correct and self.faulty))

    def end(self, run: RunView) -> None:
        """Report a decision in a run in which no device has read its proposal."""
        super().end(run)
        is_unfounded = self._is_required and self.decisions and not self.proposals
        if is_unfounded and self._sees_all_proposals(run):
            self._report_unread("device")


class ByzantineIntegrity(Consensus):
    """Checks integrity: if all correct devices propose the same value, they decide it.

    There is nothing to judge if the correct devices propose different values. What a Byzantine or
    crashed device decides is not checked. A proposal that is never read could have been any value,
    so the decision must match the proposals that were read, and at least one must have been read.

    `proposers` restricts whose proposals count. In the Byzantine generals problem, only the
    commander's proposal counts. If one of the proposers is faulty, nothing is required.
    """

    name = "byzantine_integrity"
    sentence = "If all correct devices propose the same value, they decide it."

    def __init__(
        self,
        decided: Callable[[Any], Any] | None = None,
        faulty: Collection[int] = (),
        proposers: Collection[int] | None = None,
    ) -> None:
        super().__init__(decided, faulty)
        self._proposers = proposers

    def judge(self, decided: list[tuple[int, Hashable]]) -> None:
        """Report a decision that differs from the value that all correct devices propose."""
        proposers, proposed = self._proposed()
        for device, value in decided if len(proposed) == 1 else ():
            if value not in proposed:
                self.violated(
                    f"device {device} decides {value!r}, although {devices(proposers)} proposed "
                    f"{next(iter(proposed))!r}",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )
                return

    def end(self, run: RunView) -> None:
        """Report a decision that is wrong for some values of the proposals that were not read."""
        super().end(run)
        proposers = set(self._proposers or self.correct)
        readers = proposers & self.proposals.keys()
        if readers == proposers or self.faulty & proposers or not self.decisions:
            return
        if not self._sees_all_proposals(run):
            return
        proposed = {self.proposals[reader] for reader in readers}
        # If only faulty devices have read a proposal, they may be the only ones that propose.
        if not proposed and (self._proposers or not self.proposals):
            self._report_unread("proposing device" if self._proposers else "correct device")
        elif len(proposed) == 1:
            self._judge_by_readers(readers, proposed.pop())

    def _judge_by_readers(self, readers: set[int], proposal: Hashable) -> None:
        for device, (value, *_) in self.decisions.items():
            if value != proposal:
                self.violated(
                    f"device {device} decides {value!r}, although {devices(readers)} proposed "
                    f"{proposal!r} and no other proposal was read",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )

    def _proposed(self) -> tuple[set[int], set[Hashable]]:
        """Return who proposes, and the values; none where a faulty or silent device proposes."""
        proposers = set(self._proposers or self.correct)
        if self.faulty & proposers or not proposers <= self.proposals.keys():
            return proposers, set()
        return proposers, {self.proposals[one] for one in proposers}

    def not_judged(self) -> str:
        """Return that the correct devices did not propose one value, where that is so."""
        proposed = self._proposed()[1]
        differ = "no value was proposed by all correct devices" if len(proposed) != 1 else ""
        return super().not_judged() or differ


class Decision(Consensus):
    """Checks termination of consensus: every correct device decides.

    A device must have decided by the end of the run, even if a limit stops the run. Byzantine
    devices and devices that crash are exempt.
    """

    name = "termination"
    sentence = "Every correct device decides."
    safety = False
    vacuous = ("", "")

    def end(self, run: RunView) -> None:
        """Report the devices that have not decided."""
        super().end(run)
        silent = set(run.ids) - self.decisions.keys() - self.faulty
        if silent:
            stood = run.standing.get(min(silent))
            is_cut = run.stopped_by in Limits._fields and not run.standstill
            question = "Does it need longer?" if is_cut else "Which message was it waiting for?"
            self.violated(
                f"{devices(silent)} had not decided when the run ended",
                hint=f"device {min(silent)} was at {stood}. {question}"
                if stood
                else f"device {min(silent)} returned without a decision",
                about=self.undecided(min(silent)),
            )

    def undecided(self, device: int) -> list[Subject]:
        """Return what is missing at a device that has not decided."""
        return [about.missing(device, "consensus_reached"), about.device(device)]
