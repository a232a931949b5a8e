"""The rule for the proposals of ISIS, checked at the step that breaks it."""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any, NamedTuple, TypeGuard

from emulators.api.lectures import Event, Property, about, frozen, multicast, words


class _NumberedPayload(NamedTuple):
    """A payload, with the largest number that was proposed for it."""

    number: int
    payload: Hashable


def _is_pair(value: object) -> TypeGuard[tuple[Any, Any]]:
    return isinstance(value, tuple) and len(value) == 2


class RisingProposals(Property):
    """Property that no payload can come in before one that a device has delivered.

    The agreed number is at least the largest proposal, no matter how ties are broken. Only messages
    in the template's format are checked: the payload paired with its id, and a `Vote` whose order
    is (number, proposer).
    """

    name = "rising_proposals"
    sentence = "A device never proposes a number below that of a payload it has delivered."
    vacuous = ("_vote_count", "no Vote is in the template's format")
    calls = multicast.CONTENTS.calls
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.message_ids: dict[Hashable, Hashable] = {}  # by payload; None if it has several
        self.largest_proposals: dict[Hashable, int] = {}  # by message ID
        self.cast_votes: set[tuple[int, Hashable]] = set()  # the voter and the message ID
        # By device: the delivered payload with the highest number, and the event of its delivery.
        self.highest_deliveries: dict[int, _NumberedPayload] = {}
        self._delivery_events: dict[int, Event] = {}
        self._vote_count = 0

    def on_send(self, event: Event) -> None:
        """Note the ID of a payload that is multicast, or check the proposal in a `Vote`."""
        content = event.envelope.fields.get("_content")
        order = event.envelope.fields.get("_order")
        if _is_pair(content):
            message_id, payload = content
            self._note_message_id(frozen(payload), frozen(message_id))
        elif _is_pair(order) and event.envelope.is_a("Vote"):
            number, proposer = order
            if type(number) is int and proposer == event.device:
                self._note_vote(event, number)

    def _note_message_id(self, payload: Hashable, message_id: Hashable) -> None:
        """Store the ID of a payload, or None if it has been sent with different IDs."""
        known_id = self.message_ids.setdefault(payload, message_id)
        if known_id != message_id:
            self.message_ids[payload] = None

    def _note_vote(self, vote: Event, number: int) -> None:
        """Record the number that a device proposes for a message, and check that proposal.

        A repeated vote of the same device on the same message is ignored.
        """
        message_id = frozen(vote.envelope.fields.get("_message_id"))
        if (vote.device, message_id) in self.cast_votes:
            return
        self.cast_votes.add((vote.device, message_id))
        self._vote_count += 1
        largest_number = self.largest_proposals.get(message_id, number)
        self.largest_proposals[message_id] = max(number, largest_number)
        self._check_proposal(vote, number)

    def _check_proposal(self, vote: Event, number: int) -> None:
        """Report a proposal that is below the number of a payload that the voter has delivered."""
        delivery = self.highest_deliveries.get(vote.device)
        if delivery is not None and number < delivery.number:
            self.violated(
                f"device {vote.device} proposes number {number} after delivering "
                f"{words.format_value(delivery.payload)}, for which {delivery.number} "
                "was proposed (rule 5: P = max(A, P) + 1)",
                self._delivery_events[vote.device],
                vote,
                hint="an agreed number raises A (rule 7), and only an agreed payload with the "
                "smallest number is delivered (rule 8)",
                about=about.message(vote, "order"),
            )

    def on_call(self, event: Event) -> None:
        """Keep track of the highest-numbered payload that each device has delivered.

        The check cannot see the agreed number of a payload, so it uses the largest proposed number.
        """
        observation = multicast.seen_among(multicast.CONTENTS, event, self.message_ids)
        if observation is None:
            return
        action, device, payload = observation
        message_id = self.message_ids.get(payload)
        if action == "send" or message_id not in self.largest_proposals:
            return
        number = self.largest_proposals[message_id]
        previous_delivery = self.highest_deliveries.get(device)
        previous_number = 0 if previous_delivery is None else previous_delivery.number
        if number > previous_number:
            self.highest_deliveries[device] = _NumberedPayload(number, payload)
            self._delivery_events[device] = event

    def looked_at(self) -> str:
        """Summarize how many proposals there were."""
        return words.plural(self._vote_count, "proposal")
