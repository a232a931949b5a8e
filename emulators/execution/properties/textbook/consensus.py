"""Properties of consensus: agreement, validity, integrity and termination ([CDK] 15.5.1)."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Mapping, Sequence
from types import MethodType
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import as_envelope
from emulators.engine.events.model import CALL, AnyEvent, RawEvent
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import variables_of
from emulators.execution.properties import subjects as about
from emulators.execution.properties.property import Property, frozen
from emulators.execution.properties.subjects import Subject, Subjects
from emulators.MessageStub import MessageStub
from emulators.support.base.phrases import devices, listed

if TYPE_CHECKING:
    from emulators.engine.simulation.run_view import RunView

_MAX_BYZANTINE_SENDS_SHOWN = 8
"""The number of messages from Byzantine devices that a violation shows at most."""


def format_decision(value: object) -> str:
    """Return a decided or proposed value as text. Floats are exact, as decisions have to be."""
    return format_value(value, exact=True)


def format_decisions(first: object, second: object) -> tuple[str, str]:
    """Return texts that show how two decided or proposed values differ."""
    from emulators.engine.events.differences import format_pair  # only a violation needs it

    return format_pair(first, second, exact=True)


class Consensus(Property):
    """The base class of the properties of consensus. It records what each device proposes and
    decides.

    A device proposes by reading `initial_value` from its application, and decides by calling
    `consensus_reached(value)`. For other programs, pass a function as `decided`, such as
    `lambda device: device.value`. The function is called at the end of the run, and returns None if
    the device has not decided.

    The devices in `faulty`, and those that crash, may do anything. Because a device may crash after
    it has decided, and a proposal may become known late, all decisions are checked again whenever
    new information appears.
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
        self._read_decision = decided
        self.faulty = set(faulty)
        """The indices of the devices that are not checked, because they are Byzantine or have
        crashed.
        """
        self.proposals: dict[int, Hashable] = {}
        """The value that each device has proposed, by index."""
        self.decisions: dict[int, list[Hashable]] = {}
        """The values that each correct device has decided, by index."""
        self._decision_events: dict[tuple[int, Hashable], RawEvent] = {}
        self._exemption_reasons: dict[int, str] = {}
        self._byzantine_sends: list[RawEvent] = []
        self._end_events: dict[int, RawEvent] = {}
        self._non_value_hint = ""
        self._may_propose_again: set[int] = set()
        self._earlier_proposals: set[Hashable] = set()

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run. A faulty device that this run does not have excuses nothing."""
        super().begin(number_of_devices)
        self.faulty = {device for device in self.faulty if device in range(number_of_devices)}

    def hears(self, kind: str) -> bool:
        """Return whether events of this kind can change the verdict.

        Sends and ends are stored only for the report, unless a subclass has its own `on_send`.
        """
        if kind == "end":
            return False
        if kind == "send" and type(self).on_send is Consensus.on_send:
            return False
        return super().hears(kind)

    def ignores(self, kind: str) -> bool:
        """Return whether the handler for this kind of event can be skipped in this run.

        Sends can be skipped if they cannot change the verdict (see `hears`), and there is no
        faulty device whose messages a report would show.
        """
        return kind == "send" and not self.hears(kind) and not self.faulty

    def on_send(self, event: AnyEvent) -> None:
        """Store the messages of Byzantine devices, to show them with a violation."""
        _, _, sender, _ = event
        # A faulty device is Byzantine unless `leave_out` has recorded another reason.
        if sender in self.faulty and sender not in self._exemption_reasons:
            self._byzantine_sends.append(event)

    def on_end(self, event: AnyEvent) -> None:
        """Store the event in which a device ends, so that a report can show it.

        A report that shows Byzantine messages to a device also shows the end of that device.
        """
        _, _, device, _ = event
        self._end_events[device] = event
        if self._byzantine_sends and self.violation:
            self._recheck()  # Builds the report again, so that it can include this event.

    def on_crash(self, event: AnyEvent) -> None:
        """Leave a crashed device out of the check."""
        _, _, device, _ = event
        self._may_propose_again.add(device)  # If it restarts, it gets a new application.
        self.leave_out(device, "crashed")

    def leave_out(self, device: int, reason: str) -> None:
        """Treat a device as faulty from now on. The report gives the reason."""
        if device not in self.faulty:
            self._exemption_reasons[device] = reason
            self.faulty.add(device)
        self.decisions.pop(device, None)
        self._recheck()

    def exempt(self) -> Mapping[int, str]:
        """Return the faulty devices, each with the reason."""
        return {
            device: self._exemption_reasons.get(device, "byzantine")
            for device in sorted(self.faulty)
        }

    def not_judged(self) -> str:
        """Return why there is nothing to check, or an empty string if there is something."""
        if self.number_of_devices and not self.correct:
            return "no correct device is left"
        return super().not_judged()

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "3 of 4 devices decided"."""
        noun = "correct devices" if self.faulty else "devices"
        return f"{len(self.decisions)} of {len(self.correct)} {noun} decided"

    @property
    def correct(self) -> set[int]:
        """The indices of the devices that are checked."""
        return set(range(self.number_of_devices)) - self.faulty

    def on_request(self, event: AnyEvent) -> None:
        """Allow a device to propose again, because the user may have given it another value."""
        _, _, device, _ = event
        self._may_propose_again.add(device)

    def note_proposal(self, device: int, value: Hashable) -> bool:
        """Record a value that a device has read as its proposal, and return whether it counts.

        Only the first value counts, and the first one after each crash or request of the user.
        """
        if device in self.proposals:
            if device not in self._may_propose_again:
                return False
            self._earlier_proposals.add(self.proposals[device])
        self._may_propose_again.discard(device)
        self.proposals[device] = value
        return True

    def on_call(self, event: AnyEvent) -> None:
        """Note that a device proposes or decides a value."""
        _, _, device, (method_name, value) = event
        if method_name == "initial_value":
            if self.note_proposal(device, frozen(value)):
                self._recheck()
        elif method_name == "consensus_reached":
            if not self._non_value_hint:
                self._non_value_hint = _hint_if_not_a_value(value)
            self.note_decision(device, frozen(value), event)

    def note_decision(self, device: int, value: Hashable, *event: RawEvent) -> None:
        """Record that a device decides a value, and check all decisions again.

        `event` is optional. Pass the event of the decision if there is one, so that a report can
        show it. Decisions of faulty devices, and repetitions of a decision, are ignored.
        """
        earlier_values = self.decisions.get(device, [])
        if device in self.faulty or value in earlier_values:
            return
        self.decisions[device] = [*earlier_values, value]
        if event:
            self._decision_events[device, value] = event[-1]
        self._recheck()

    def _recheck(self) -> None:
        """Discard the verdict so far, and check all decisions of correct devices from scratch."""
        self.violation = None
        decided = [(device, value) for device, values in self.decisions.items() for value in values]
        if decided:
            self.judge(decided)

    def told(self, *decisions: tuple[int, Hashable]) -> list[RawEvent]:
        """Return the events that a report shows for these `(device, value)` decisions.

        These are the calls that announced them. If Byzantine devices have sent messages to the
        deciding devices, the latest of those come first, and the ends of the devices come last.
        """
        deciders = {device for device, _ in decisions}
        byzantine_sends = []
        for event in self._byzantine_sends:
            _, _, _, envelope = event
            if as_envelope(envelope).destination in deciders:
                byzantine_sends.append(event)
        calls = [
            self._decision_events[decision]
            for decision in decisions
            if decision in self._decision_events
        ]
        if not byzantine_sends:
            return calls
        ends = [event for device, event in self._end_events.items() if device in deciders]
        return byzantine_sends[-_MAX_BYZANTINE_SENDS_SHOWN:] + calls + ends

    def _original_decision(self, device: int, value: Hashable) -> object:
        """Return the original object that a device has decided, given its frozen form `value`.

        A report should show the original, because freezing turns lists into tuples. If the original
        is unknown or has changed since, `value` is returned.
        """
        event = self._decision_events.get((device, value))
        if event is None:
            return value
        kind, _, _, subject = event
        if kind != CALL:
            return value
        _method_name, original = subject
        return original if frozen(original) == value else value

    def deciding(self, *deciders: int) -> list[Subject]:
        """Return the `consensus_reached` calls of these devices, as the subjects of a violation."""
        callers = {device for device, _ in self._decision_events}
        return [about.call(device, "consensus_reached") for device in deciders if device in callers]

    def violated(
        self,
        reason: str,
        *events: RawEvent,
        hint: str = "",
        notes: Sequence[str] = (),
        about: Subjects = (),
    ) -> None:
        """Report a violation, by default with a note beside each decision among the events.

        If a device has decided a message or a method instead of a value, that is the likely cause,
        so the hint about it replaces `hint`.
        """
        hint = self._non_value_hint or hint
        if not notes:
            notes = [_describe_decision(event) for event in events]
        super().violated(reason, *events, hint=hint, notes=notes, about=about)

    def judge(self, decided: list[tuple[int, Hashable]]) -> None:
        """Override this to check the decisions of the correct devices, which are passed as
        `(index, value)` pairs.
        """

    def end(self, run: RunView) -> None:
        """Read the decisions from the devices, if a `decided` function was passed."""
        if not self._read_decision:
            return
        for device in run.devices:
            value = self._read_decision(device)
            if value is not None:
                self.note_decision(device._id, frozen(value))

    def _sees_all_proposals(self, run: RunView) -> bool:
        """Return whether we can be sure that a device with no recorded proposal never read one."""
        if not self.requires_reading or "initial_value" in self.absent_calls:
            return False
        # If an application has `initial_value` as a plain attribute, reading it causes no event.
        for device in run.devices:
            for value in variables_of(device).values():
                if "initial_value" in getattr(value, "__dict__", ()):
                    return False
        return True

    def _report_unread_proposals(self, expected_reader: str) -> None:
        """Report a decision that cannot depend on the proposals, because none of them was read.

        `expected_reader` says who should have read one, such as "correct device".
        """
        device = min(self.decisions)
        value = self.decisions[device][0]  # the first value that it decided
        self.violated(
            f"device {device} decides {format_decision(value)}, "
            f"but no {expected_reader} has read its proposal",
            *self.told((device, value)),
            hint="a device starts with its own value, the initial_value of its application",
            about=self.deciding(device),
        )


def _describe_decision(event: RawEvent) -> str:
    """Return a note such as "decides 1" if the event is a decision, or else an empty string."""
    kind, _, _, subject = event
    if kind != CALL:
        return ""
    method_name, value = subject
    if method_name != "consensus_reached":
        return ""
    return f"decides {format_decision(value)}"


def _hint_if_not_a_value(decision: object) -> str:
    """Return a hint if a device has decided a message or a method, or else an empty string."""
    if isinstance(decision, MessageStub):
        return "the decision is a whole message: decide on the value inside it"
    if isinstance(decision, MethodType):
        name = decision.__name__
        return f"the decision is the method {name}, not its result: write {name}()"
    return ""


class Agreement(Consensus):
    """Checks agreement: no two correct devices decide different values.

    A decision is final, so a device must not decide a second, different value either. A device that
    crashes, even after it has decided, does not count. Neither does a Byzantine device, whether the
    scenario or the exercise defines it. The report names the devices that were left out.
    """

    name = "agreement"
    sentence = "No two correct devices decide different values."

    def judge(self, decided: list[tuple[int, Hashable]]) -> None:
        """Report a device that changes its decision, or two devices that decide differently."""
        for device, (original, *later_values) in self.decisions.items():
            for value in later_values:  # Of several violations, only the first one counts.
                later, earlier = format_decisions(
                    self._original_decision(device, value),
                    self._original_decision(device, original),
                )
                self.violated(
                    f"device {device} decides {later}, but it already decided {earlier}",
                    *self.told((device, original), (device, value)),
                    hint="a decision is final",
                    about=self.deciding(device),
                )
        first_device, first_value = decided[0]
        for device, value in decided:
            if value != first_value:
                later, earlier = format_decisions(
                    self._original_decision(device, value),
                    self._original_decision(first_device, first_value),
                )
                self.violated(
                    f"device {device} decides {later}, "
                    f"but device {first_device} has decided {earlier}",
                    *self.told((first_device, first_value), (device, value)),
                    about=self.deciding(device, first_device),
                )
                return

    def not_judged(self) -> str:
        """Return why there are no two decisions to compare, or an empty string if there are."""
        if len(self.decisions) == 1 and len(self.correct) > 1:
            return "only one device has decided"
        return super().not_judged()


class Validity(Consensus):
    """Checks validity: every value that is decided was proposed by some device.

    Only the decisions of correct devices count, as for `agreement`. If the application offers an
    `initial_value` that no device ever reads, nothing was proposed, and any decision is a
    violation.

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
        """Whether validity is promised only if all devices are correct."""
        self._or_default = or_default
        """Whether a default value may be decided, so that validity is not promised at all."""

    def not_judged(self) -> str:
        """Return why validity is not required or cannot be checked, or else an empty string."""
        if self._of_correct and self.faulty:
            return f"{devices(self.faulty)} may lie, or say nothing"
        if self._or_default:
            return "if the votes are split, a default value may be decided"
        if reason := super().not_judged():
            return reason
        return "" if self.proposals else "no device has proposed a value"

    def judge(self, decided: list[tuple[int, Hashable]]) -> None:
        """Report a decided value that no device has proposed."""
        proposed_values = set(self.proposals.values()) | self._earlier_proposals
        if not proposed_values or not self._is_required:
            return
        for device, value in decided:
            if value not in proposed_values:
                self.violated(
                    f"device {device} decides {format_decision(value)}, which nobody proposed; "
                    "the proposed values were "
                    f"{listed(sorted(map(format_decision, proposed_values)))}",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )
                return

    @property
    def _is_required(self) -> bool:
        """Whether the algorithm promises validity in this run."""
        if self._or_default:  # It may decide a default value that nobody has proposed.
            return False
        # With `of_correct`, it promises validity only if all devices are correct.
        return not (self._of_correct and self.faulty)

    def end(self, run: RunView) -> None:
        """Report a decision in a run in which no device has read its proposal."""
        super().end(run)
        if not self._is_required:
            return
        if self.decisions and not self.proposals and self._sees_all_proposals(run):
            self._report_unread_proposals("device")


class ByzantineIntegrity(Consensus):
    """Checks integrity: if all correct devices propose the same value, they decide it.

    There is nothing to check if the correct devices propose different values. What a Byzantine or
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
        """The devices whose proposals count, or None for all correct devices."""

    def judge(self, decided: list[tuple[int, Hashable]]) -> None:
        """Report a decision that differs from the value that all correct devices propose.

        `decided` lists the decisions of the correct devices as `(device, value)` pairs.
        """
        proposers, proposed_values = self._collect_proposals()
        if len(proposed_values) != 1:
            return  # Integrity requires nothing unless the proposals are known and unanimous.
        (proposal,) = proposed_values
        for device, value in decided:
            if value not in proposed_values:
                decision_text, proposal_text = format_decisions(value, proposal)
                self.violated(
                    f"device {device} decides {decision_text}, "
                    f"although {devices(proposers)} proposed {proposal_text}",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )
                return

    def end(self, run: RunView) -> None:
        """Check the decisions of a run in which some proposers never read their proposals.

        An unread proposal could have been any value, including the one that the others proposed.
        """
        super().end(run)
        proposers = set(self._proposers or self.correct)
        readers = proposers & self.proposals.keys()
        if readers == proposers:
            return  # `judge` has dealt with this case.
        has_faulty_proposer = bool(self.faulty & proposers)
        if has_faulty_proposer or not self.decisions:
            return
        if not self._sees_all_proposals(run):
            return
        proposed_values = {self.proposals[reader] for reader in readers}
        # If only faulty devices have read a proposal, they may be the only ones that propose.
        expects_correct_reader = bool(self._proposers) or not self.proposals
        if not proposed_values and expects_correct_reader:
            expected_reader = "proposing device" if self._proposers else "correct device"
            self._report_unread_proposals(expected_reader)
        elif len(proposed_values) == 1:
            self._check_against_read_proposal(readers, proposed_values.pop())

    def _check_against_read_proposal(self, readers: set[int], proposal: Hashable) -> None:
        """Report a device whose first decision differs from the only proposal that was read.

        `readers` are the devices that have read `proposal` as their input.
        """
        for device, values in self.decisions.items():
            value = values[0]
            if value != proposal:
                decision_text, proposal_text = format_decisions(value, proposal)
                others = "proposer read its proposal" if self._proposers else "proposal was read"
                self.violated(
                    f"device {device} decides {decision_text}, "
                    f"although {devices(readers)} proposed {proposal_text} and no other {others}",
                    *self.told((device, value)),
                    about=self.deciding(device),
                )

    def _collect_proposals(self) -> tuple[set[int], set[Hashable]]:
        """Return the devices whose proposals count, and the values that they have proposed.

        There are no values if one of these devices is faulty or has not proposed yet.
        """
        proposers = set(self._proposers or self.correct)
        if self.faulty & proposers or not proposers.issubset(self.proposals):
            return proposers, set()
        return proposers, {self.proposals[device] for device in proposers}

    def not_judged(self) -> str:
        """Return why there is nothing to check, such as differing proposals, or an empty string."""
        if reason := super().not_judged():
            return reason
        proposers, proposed_values = self._collect_proposals()
        if len(proposed_values) == 1:
            return ""
        if not self._proposers:
            return "no value was proposed by all correct devices"
        if faulty_proposers := self.faulty & proposers:
            return f"{devices(faulty_proposers)} may lie, or say nothing"
        return f"no single value was proposed by {devices(proposers)}"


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
        undecided = set(run.ids) - self.decisions.keys() - self.faulty
        if not undecided:
            return
        device = min(undecided)
        is_running = run.standing.get(device)  # The steps then say where it waits.
        hint = "" if is_running else f"device {device} returned without a decision"
        self.violated(
            f"{devices(undecided)} had not decided when the run ended",
            hint=hint,
            about=self.undecided(device),
        )

    def undecided(self, device: int) -> list[Subject]:
        """Return the subjects of a violation by this device: its missing call, and the device."""
        return [about.missing(device, "consensus_reached"), about.device(device)]
