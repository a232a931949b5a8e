"""Reference solution for lecture 5: multicast.

This file implements the missing parts and imports the rest from the template. Rule numbers refer to
docs/lectures/05.md.
"""

from emulators.api.students import Medium
from exercises.exercise5 import (
    BasicMulticast,  # noqa: F401 (so that it can be run from this folder)
    COMulticast,  # noqa: F401 (for the scene in docs/lectures/scenes.md)
    FifoGroupMulticast,
    IPMulticast,  # noqa: F401 (so that it can be run from this folder)
    Order,
    ReliableIPMulticast,  # noqa: F401 (so that it can be run from this folder)
    ReliableMulticast,
    TOSEQMulticast,
)
from exercises.exercise5 import ISISMulticast as ISISWithTies


class FifoTOSEQMulticast(TOSEQMulticast):
    """Total order that also preserves each sender's FIFO order (task 3).

    This changes rule 2: the sequencer numbers a sender's message k only after it has numbered that
    sender's message k - 1. A message that arrives too early waits at the sequencer.

    All devices still deliver in sequence number order, and those numbers now respect
    each sender's order. The change adds some delay but no extra messages.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._early = set()  # IDs of messages waiting for a sequence number
        self._next = [1] * number_of_devices  # the next message number expected from each sender

    def give_order(self, message_id: tuple[int, int]) -> None:
        self._early.add(message_id)
        sender, _ = message_id
        # This message may fill a gap and unblock several later ones.
        while (sender, self._next[sender]) in self._early:
            next_id = (sender, self._next[sender])
            self._early.remove(next_id)
            self._next[sender] += 1
            super().give_order(next_id)


class ReliableFifoTOSEQMulticast(FifoTOSEQMulticast):
    """FIFO total order on top of reliable multicast (the last question of task 3).

    On top of `BasicMulticast`, the algorithm is not reliable. If a sender crashes halfway through
    a multicast, some devices may deliver its payload while the others know its sequence number
    and wait for it forever. On top of `ReliableMulticast`, each message and each `Order` reaches
    either all correct devices or none, so they all deliver the same payloads.

    The sequencer is still a single point of failure. If it crashes, a new one must be elected.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._b_multicast = ReliableMulticast(index, number_of_devices, medium, application=self)


class ISISMulticast(ISISWithTies):
    """ISIS that breaks ties (task 5).

    A tie occurs when the largest proposals for two messages are equal. They then come from two
    different devices because no device proposes the same number twice.

    This class therefore applies rules 5 to 8 to (number, proposer) pairs. Pairs are compared by
    number first, and no two messages can get the same pair.
    """

    def propose(self, message_id: tuple[int, int], content) -> None:
        super().propose(message_id, content)
        self._order[message_id] = (self._p_seq, self.index)

    def count_votes(self, message_id: tuple[int, int]) -> Order:
        return Order(message_id, max(self._votes.pop(message_id)))

    def agree(self, message_id: tuple[int, int], order: tuple[int, int]) -> None:
        number, _ = order
        self._a_seq = max(self._a_seq, number)
        self._order[message_id] = order
        self._agreed.add(message_id)
        self.try_deliver()


class FifoOverlapMulticast(FifoGroupMulticast):
    """FIFO order for each sender, even across groups (task 4).

    `FifoGroupMulticast` numbers a sender's messages separately for each group, so a device in both
    groups cannot tell which of two messages was sent first.

    Here, a stamp counts the messages that the sender has sent to every group. A receiver delivers
    a message once it has delivered all earlier ones in its own groups. It must not wait for
    messages to any other group because it will never receive them.
    """

    def stamp(self, group: str) -> dict[str, int]:
        # Return a copy because the counts may change while the message is in the outbox.
        return dict(self._sent)

    def is_next(self, sender: int, group: str, stamp: dict[str, int]) -> bool:
        sent_before = {**stamp, group: stamp[group] - 1}  # the stamp counts this message too
        return all(self._delivered[sender, name] == sent_before[name] for name in self.my_groups())
