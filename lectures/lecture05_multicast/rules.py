"""The rule for the proposals of ISIS, judged at the step that breaks it."""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any, TypeGuard

from emulators.api.lectures import Event, Property, about, frozen, multicast, words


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
    vacuous = ("_votes", "no Vote is in the template's format")
    calls = multicast.CONTENTS.calls
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.ids: dict[Hashable, Hashable] = {}  # by payload; None if it has several
        self.largest: dict[Hashable, int] = {}  # proposal, by id
        self.voters: set[tuple[int, Hashable]] = set()
        self.delivered: dict[int, tuple[int, Hashable]] = {}  # the largest number, and its payload
        self._deliveries: dict[int, Event] = {}
        self._votes = 0

    def on_send(self, event: Event) -> None:
        """Note the id of a payload, or judge a proposal."""
        fields, device = event.envelope.fields, event.device
        if _is_pair(carried := fields.get("_content")):
            name: Hashable = frozen(carried[0])
            content = frozen(carried[1])
            if self.ids.setdefault(content, name) != name:
                self.ids[content] = None
        elif _is_pair(order := fields.get("_order")) and event.envelope.is_a("Vote"):
            (number, proposer), name = order, frozen(fields.get("_message_id"))
            if type(number) is int and proposer == device and (device, name) not in self.voters:
                self.voters.add((device, name))
                self.largest[name] = max(number, self.largest.get(name, number))
                self._judge(number, event)

    def _judge(self, number: int, event: Event) -> None:
        self._votes += 1
        agreed, content = self.delivered.get(event.device, (number, None))
        if number < agreed:
            self.violated(
                f"device {event.device} proposes number {number} after delivering "
                f"{words.format_value(content)}, for which {agreed} "
                "was proposed (rule 5: P = max(A, P) + 1)",
                self._deliveries[event.device],
                event,
                hint="does an agreed number raise A (rule 7)? Or was that payload delivered too "
                "early (rule 8)?",
                about=about.message(event, "order"),
            )

    def on_call(self, event: Event) -> None:
        """Note the number of a payload that is delivered."""
        seen = multicast.seen_among(multicast.CONTENTS, event, self.ids)
        if seen and seen[0] != "send" and (name := self.ids.get(seen[2])) in self.largest:
            _, device, content = seen
            if self.largest[name] > self.delivered.get(device, (0,))[0]:
                self.delivered[device] = self.largest[name], content
                self._deliveries[device] = event

    def looked_at(self) -> str:
        """Return how many proposals there were."""
        return f"{self._votes:,} proposal{'s' * (self._votes > 1)}"
