"""The types with which a lecture declares its key moments, the steps that a class has to see.

A lecture inspects a run turn by turn, and not message by message. A device that calls
`receive_all` receives several messages before it handles any, so only the end of its turn shows
what they have led to.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from emulators.engine.events.model import Event


class Turn(NamedTuple):
    """All that one device has done between two waits, as passed to `KeyMoments.describe`.

    A fault that hits a waiting device, such as a crash, is a turn of that device too.
    """

    device: Any
    """The device, as it is at the end of the turn."""
    events: Sequence[Event]
    """The events of the device, in order. There is at least one."""
    before: Any
    """What `KeyMoments.read` returned for the device after its previous turn, or at the start."""
    after: Any
    """What `KeyMoments.read` returns for the device now."""
    devices: Sequence[Any]
    """All devices, by index, as they are at the end of the turn."""
    crashed: frozenset[int]
    """The indices of the devices that are down."""

    @property
    def actor(self) -> int:
        """The index of the device."""
        return int(self.events[0].device)

    @property
    def last(self) -> Event:
        """The last event of the turn. Its step shows the device as it is now."""
        return self.events[-1]

    def received(self, *class_names: str) -> list[Event]:
        """Return the receipts of messages of these classes or their subclasses, or of all."""
        return self._message_events("receive", class_names)

    def sent(self, *class_names: str) -> list[Event]:
        """Return the sends of messages of these classes or their subclasses, or of all."""
        return self._message_events("send", class_names)

    def of_kind(self, kind: str) -> list[Event]:
        """Return the events of one kind, such as `"enter"` or `"crash"`."""
        return [event for event in self.events if event.kind == kind]

    def _message_events(self, kind: str, class_names: tuple[str, ...]) -> list[Event]:
        events = self.of_kind(kind)
        if not class_names:
            return events
        return [event for event in events if event.envelope.is_a(*class_names)]


class KeyMoments:
    """Finds the key moments of a run. Extend it, and pass your class as `Picture.key_moments`.

    A key moment's sentence stays visible until the next one, a failure, or an action of the user.
    Each run gets a new instance, which sees every turn from the start, so it can remember earlier
    turns in its attributes. Keep both methods quick, since they also run during a jump.

    The program may be any student's. Read it with `peek`, describe only what the turn proves, and
    otherwise say nothing.
    """

    max_per_topic = 3
    """How many sentences on one topic are key moments. Later ones are only the headlines of their
    steps. The count begins anew with each action of the user, and with each crash, restart,
    partition or heal. If the user makes more requests in a row, there is room for one for each.
    """

    def read(self, device: Any) -> Any:
        """Return the part of a device's state that `describe` gets as `turn.before` and
        `turn.after`. Copy whatever the device may change later.
        """
        return None

    def describe(self, turn: Turn) -> Iterable[tuple[Event, str] | tuple[Event, str, str]]:
        """Yield the key moments of a turn, each as one of `turn.events` and a sentence.

        If a run can have many of the same kind, add a topic such as `"rejection"` as a third item.
        Only the first `max_per_topic` of them are then key moments.

        Write devices as in "device 2" or "devices 1 and 2". They get their names.
        A sentence of up to 60 characters fits into one line in a lecture hall.
        """
        return ()
