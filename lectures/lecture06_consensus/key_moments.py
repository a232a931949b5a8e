"""The key moments of lecture 6: rejections, adopted and chosen values, kings, and decisions."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import ROUND, Event, KeyMoments, Turn, peek, words

Moments = Iterator[tuple[Event, str, str]]
"""Events, each with its caption and its topic."""

_COMMANDER = 0


class _RequestKind(NamedTuple):
    """A kind of message that a proposer sends to the acceptors."""

    class_name: str
    label: str
    answer_class_name: str


_REQUEST_KINDS = (
    _RequestKind("PrepareMessage", "Prepare", "PromiseMessage"),
    _RequestKind("RequestAcceptMessage", "RequestAccept", "AcceptMessage"),
)


class _DeviceState(NamedTuple):
    """What the captions need to know about a device before and after its turn."""

    promised_number: int | None
    preference: int | None
    decision: Any
    known_values: frozenset[int]
    """The values that a device of `FResilientConsensus` has heard of."""


def _peek_number(event: Event) -> int | None:
    """Return the proposal number in the Paxos message of an event, if it is an integer."""
    return peek.whole(event.envelope.field("uid"))


def _peek_decision(device: object) -> Any:
    """Return the value that a device has decided, or None."""
    application = peek.attribute(device, "application")
    return peek.attribute(application, "decision")


def _select_integers(values: object) -> frozenset[int]:
    """Return the integers in a collection, or none if `values` is anything else."""
    if not isinstance(values, peek.COLLECTIONS):
        return frozenset()
    return frozenset(value for value in values if isinstance(value, int))


def _peek_known_values(device: object) -> frozenset[int]:
    return _select_integers(peek.attribute(device, "v"))


class ConsensusMoments(KeyMoments):
    """Finds the key moments of Paxos, and the decisions of the algorithms that work in rounds."""

    max_per_topic = 1  # Every acceptor rejects the same proposals, for the same reason.

    def __init__(self) -> None:
        self._promises_by_number: defaultdict[int | None, list[Event]] = defaultdict(list)
        # The devices that have accepted each proposal, by its number and its value.
        self._acceptors: defaultdict[tuple[int | None, str], set[int]] = defaultdict(set)
        self._chosen_values: set[str] = set()
        self._broadcast_counts: Counter[int] = Counter()  # by device
        self._has_named_king = False
        self._proposals_in_transit: dict[int, Event] = {}  # the send, by serial number

    def read(self, device: Any) -> _DeviceState:
        """Return what a device has promised, prefers and has decided."""
        acceptor = peek.attribute(device, "acceptor")
        proposer = peek.attribute(device, "proposer")
        return _DeviceState(
            promised_number=peek.attribute(acceptor, "promised_id", int),
            preference=peek.attribute(proposer, "preference", int),
            decision=_peek_decision(device),
            known_values=_peek_known_values(device),
        )

    def describe(self, turn: Turn) -> Moments:
        """Yield the key moments in one turn of a device."""
        is_paxos = peek.has(turn.device, "acceptor")
        if is_paxos:
            yield from _describe_rejections(turn)
            self._record_promises(turn)
            yield from self._describe_adoption(turn)
            yield from self._describe_choice(turn)
            return
        if peek.is_a(turn.device, "King"):
            yield from self._describe_king(turn)
        if peek.is_a(turn.device, "FResilientConsensus"):
            yield from self._describe_relay(turn)
            self._track_proposals(turn)
        has_just_decided = turn.before.decision is None and turn.after.decision is not None
        if has_just_decided and not self._has_named_king:
            caption = _explain_decision(turn)
            if caption:
                yield turn.last, caption, f"decision for {turn.after.decision}"

    def _track_proposals(self, turn: Turn) -> None:
        for send in turn.sent("Propose"):
            self._proposals_in_transit[send.envelope.serial] = send
        for event in turn.received() + turn.of_kind("lose"):
            self._proposals_in_transit.pop(event.envelope.serial, None)

    def _describe_relay(self, turn: Turn) -> Moments:
        """Yield a caption if a device relays a value that others would otherwise not hear of.

        The caption is at the first send, where a crash can still hide the value from some devices.
        """
        sends = turn.sent("Propose")
        if not sends:
            return
        sent_values = _select_integers(sends[0].envelope.field("value"))
        relayed_values = sent_values & (turn.after.known_values - turn.before.known_values)
        values_by_device = {
            index: _peek_known_values(device)
            for index, device in enumerate(turn.devices)
            if index not in turn.crashed
        }
        for send in self._proposals_in_transit.values():
            receiver = send.envelope.destination
            if receiver in values_by_device:
                values_by_device[receiver] |= _select_integers(send.envelope.field("value"))
        for value in sorted(relayed_values):
            unaware = [index for index, values in values_by_device.items() if value not in values]
            if unaware:
                action = f"device {turn.actor} relays the value {value}"
                caption = f"{action}, which has not reached {words.devices(unaware)}"
                yield sends[0], caption, f"relay of {value} to {unaware}"
                return

    def _describe_king(self, turn: Turn) -> Moments:
        """Yield a caption if the king of a phase sends its value, with the votes that it has got.

        Device i is the king of phase i. It sends in the second round of that phase, and has voted
        i + 1 times by then. A program that departs from this gets no caption.
        """
        sends = turn.sent("VoteMessage")
        if not sends:
            return
        self._broadcast_counts[turn.actor] += 1
        is_kings_turn = self._broadcast_counts[turn.actor] == turn.actor + 2
        if not is_kings_turn or turn.last.time != (2 * turn.actor + 1) * ROUND:
            return
        self._has_named_king = True

        values = sorted({str(send.envelope.field("value")) for send in sends})
        votes = [str(vote.envelope.field("value")) for vote in turn.received("VoteMessage")]
        king = f"device {turn.actor} is the king"
        if len(values) > 1:
            caption = f"{king}, and sends different values: {words.listed(values)}"
        else:
            count = f"{votes.count(values[0])} of {words.plural(len(votes), 'vote')}"
            caption = f"{king}, and sends {values[0]}, for which it has got {count}"
        yield sends[-1], caption, f"king {turn.actor}"

    def _record_promises(self, turn: Turn) -> None:
        for promise in turn.received("PromiseMessage"):
            self._promises_by_number[_peek_number(promise)].append(promise)

    def _describe_adoption(self, turn: Turn) -> Moments:
        """Yield a caption if a proposer sends a value from a promise instead of its own value.

        The caption names the acceptor whose promise has reported that value.
        """
        requests = turn.sent("RequestAcceptMessage")
        if not requests:
            return
        request = requests[-1]
        value = request.envelope.field("value")
        own_value = turn.before.preference
        if own_value is None or value == own_value:
            return
        for promise in self._promises_by_number[_peek_number(request)]:
            if promise.device == turn.actor and promise.envelope.field("prev_value") == value:
                sender = promise.envelope.sender
                acceptor = "it" if sender == turn.actor else f"device {sender}"
                action = f"device {turn.actor} adopts value {value}, not its own {own_value}"
                yield request, f"{action}: {acceptor} has accepted {value}", "adoption"
                return

    def _describe_choice(self, turn: Turn) -> Moments:
        """Record the proposals that a device accepts, and yield a caption if a value is chosen.

        A value is chosen when a majority has accepted it under the same number. Each value gets
        this caption only once.
        """
        device_count = len(turn.devices)
        answers = {_peek_number(event): event for event in turn.sent("AcceptMessage")}
        requests = {_peek_number(event): event for event in turn.received("RequestAcceptMessage")}
        for number, answer in answers.items():
            value = str(answer.envelope.field("value"))
            acceptors = self._acceptors[number, value]
            acceptors.add(turn.actor)
            if 2 * len(acceptors) > device_count and value not in self._chosen_values:
                self._chosen_values.add(value)
                reason = f"{len(acceptors)} of {device_count} devices have accepted it"
                caption = f"value {value} is chosen: {reason} under #{number}"
                yield requests.get(number, answer), caption, f"choice of {value}"


def _describe_rejections(turn: Turn) -> Moments:
    """Yield a caption for each request that an acceptor ignores because of an earlier promise."""
    # The promise may rise during the turn, so it is followed from one receipt to the next.
    promised_number = turn.before.promised_number
    final_number = turn.after.promised_number
    if promised_number is None or final_number is None:
        return
    for receipt in turn.received():
        for kind in _REQUEST_KINDS:
            if not receipt.envelope.is_a(kind.class_name):
                continue
            number = _peek_number(receipt)
            if number is None:
                continue
            answers = turn.sent(kind.answer_class_name)
            if any(_peek_number(answer) == number for answer in answers):
                promised_number = max(promised_number, number)  # An answer is also a promise.
            elif number < promised_number <= final_number:
                action = f"device {turn.actor} rejects {kind.label} #{number}"
                caption = f"{action}: it has promised #{promised_number}"
                yield receipt, caption, f"rejected {kind.label}"


def _explain_decision(turn: Turn) -> str:
    """Return a caption for a device that has just decided.

    The caption gives the reason for the decision, if that is known. Otherwise, it says how many
    devices agree, or is empty if no other device has decided that value.
    """
    decision = turn.after.decision
    action = f"device {turn.actor} decides {decision}"
    if _is_smallest_known_value(turn.device, decision):
        return f"{action}: that is the smallest value it has heard of"

    if orders := _list_relayed_orders(turn.device):
        votes = orders.count(decision)
        if 2 * votes > len(orders):
            return f"{action}: {votes} of {len(orders)} lieutenants report that order"
        if all(2 * orders.count(order) <= len(orders) for order in orders):
            return f"{action}, the default: no order has a majority"

    supporters = [device for device in turn.devices if _peek_decision(device) == decision]
    if len(supporters) > 1:
        return f"{action}: {len(supporters)} of {len(turn.devices)} devices now agree"
    return ""


def _is_smallest_known_value(device: object, decision: object) -> bool:
    """Return whether a decision is the minimum of the values that `FResilientConsensus` knows."""
    known_values = peek.attribute(device, "v", set)
    if not known_values or not all(isinstance(value, int) for value in known_values):
        return False
    return bool(decision == min(known_values))


def _list_relayed_orders(device: object) -> list[Any]:
    """Return the orders that lieutenants have relayed to a device of `SingleByzantine`.

    The list is empty for a device of any other algorithm.
    """
    if not peek.is_a(device, "SingleByzantine"):
        return []
    orders_by_sender = peek.attribute(device, "heard", dict) or {}
    return [order for sender, order in orders_by_sender.items() if sender != _COMMANDER]
