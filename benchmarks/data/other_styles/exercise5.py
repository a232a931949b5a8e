"""Lecture 5, with a helper class that holds messages back, and a generator."""

# `send` and `deliver` call their parameter `content` in some classes and `message` in others.
import random
import threading
import time
from collections import defaultdict

from emulators.Device import Device
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub


class MulticastMessage(MessageStub):
    """Carries a content, which the multicast does not look into."""

    def __init__(self, sender: int, destination: int, content):
        super().__init__(sender, destination)
        self._content = content

    def content(self):
        return self._content

    def __str__(self):
        return f"MulticastMessage {self.source} -> {self.destination}: {self._content}"


class MulticastListener:
    """What stands above a multicast: an application, or another multicast."""

    def deliver(self, content) -> None:  # the grader reads these calls
        """The multicast hands up a content, as its sender has handed it down."""
        raise NotImplementedError

    def forward(self, message) -> None:
        """The multicast hands up a message of a kind that it does not know."""
        raise NotImplementedError

    def summary(self) -> str:
        """What print_result says about this listener."""
        return type(self).__name__


class MulticastService:
    """What stands below an application: a multicast."""

    def send(self, content) -> None:  # the grader reads these calls
        """Give this content to every device of the group."""
        raise NotImplementedError


class Multicaster(MulticastListener):
    """The application: a thread that sends at random times. "2#1" is the first content of device 2.

    `history` lists what happened here: ("send", content) and ("deliver", content).
    """

    CONTENTS = 0  # how many contents each device sends; 0: it never stops (the grader reads this)
    PAUSE = 0.5  # how long it waits before each of them, on average, in virtual seconds

    def __init__(self, index, multicast):
        self._index = index
        self._multicast = multicast
        self._mid = 0
        self.history = []
        self._thread = threading.Thread(target=self.run, daemon=True)
        self._thread.start()

    def run(self) -> None:
        while self.CONTENTS == 0 or self._mid < self.CONTENTS:
            time.sleep(random.uniform(0, 2 * self.PAUSE))
            self._mid += 1
            content = f"{self._index}#{self._mid}"
            self.note("send", content)
            self._multicast.send(content)

    def deliver(self, content) -> None:
        self.note("deliver", content)

    def note(self, event: str, content) -> None:
        self.history.append((event, content))
        self._multicast.medium.log(f"{event} {content}")

    def forward(self, message) -> None:
        """No kind of message is left that the application would know."""

    def delivered(self) -> list[str]:
        return [content for event, content in self.history if event == "deliver"]

    def overtaken(self) -> int:
        """How many contents came after a later one of their sender. In FIFO order: none."""
        newest = {}
        overtaken = 0
        for content in self.delivered():
            sender, number = map(int, content.split("#"))
            overtaken += number < newest.get(sender, 0)
            newest[sender] = max(number, newest.get(sender, 0))
        return overtaken

    def summary(self) -> str:
        delivered = self.delivered()
        first = " ".join(delivered[:12]) + (" ..." if len(delivered) > 12 else "")
        return (
            f"sent {self._mid}, delivered {len(delivered)}, overtaken {self.overtaken()}: {first}"
        )


class BasicMulticast(Device, MulticastService):
    """Sends one message to each device, itself included, and delivers what arrives.

    Validity and integrity hold ([CDK] 15.4.1): every device delivers each content once, as long as
    no message is lost and the sender does not crash half way.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: MulticastListener | None = None,
    ):
        super().__init__(index, number_of_devices, medium)
        self._outbox = []
        self._application = Multicaster(index, self) if application is None else application

    def run(self) -> None:
        while True:
            for ingoing in self.medium.receive_all():
                self.handle_ingoing(ingoing)
            while self._outbox:
                self.send_to_all(self._outbox.pop(0))
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> None:
        if isinstance(ingoing, MulticastMessage):
            self._application.deliver(ingoing.content())
        else:
            self._application.forward(ingoing)

    def send_to_all(self, content) -> None:
        for device in self.medium.ids:
            self.medium.send(MulticastMessage(self.index, device, content))

    def send(self, message) -> None:
        """May be called at any time, also by a thread: `run` sends when its turn comes."""
        self._outbox.append(message)

    def print_result(self) -> None:
        print(f"Device {self.index}: {self._application.summary()}")


class LayeredMulticast(MulticastListener, MulticastService, Device):
    """What the multicasts below share: an application above them, a basic multicast under them."""

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        medium: Medium,
        application: MulticastListener | None = None,
    ):
        super().__init__(index, number_of_devices, medium)
        self._b_multicast = BasicMulticast(index, number_of_devices, medium, application=self)
        self._application = Multicaster(index, self) if application is None else application

    def run(self) -> None:
        self._b_multicast.run()

    def forward(self, message) -> None:
        self._application.forward(message)

    def print_result(self) -> None:
        print(f"Device {self.index}: {self._application.summary()}")


class Order:
    """A content that says: the message with this id has this place in the order."""

    def __init__(self, message_id: tuple, order: int):
        self._message_id = message_id
        self._order = order

    def order(self):
        return self._order

    def message_id(self):
        return self._message_id

    def __repr__(self):
        return f"Order({self._message_id} is number {self._order})"


class TOSEQMulticast(LayeredMulticast):
    """Total order by a sequencer: device 0 numbers all messages.

    [CDK] figure 15.13:
        to send m:                         B-multicast m (it carries its sender and number)
        sequencer, B-deliver m:            B-multicast Order(m, s), s = s + 1
        all, B-deliver m or an Order:      hold it back; deliver the message with the number that is
                                           next here, as soon as both it and its Order have arrived

    A total order, but not a FIFO order: the sequencer numbers in the order of arrival.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self._l_seq = 0  # local number: how many messages I have sent
        self._g_seq = 0  # global number: which message is to be delivered next
        self._s_seq = 0  # at the sequencer: which number is to be given next
        self._order = {}  # global number -> message id
        self._received = {}  # message id -> content

    def send(self, content) -> None:
        self._l_seq += 1
        self._b_multicast.send(((self.index, self._l_seq), content))

    def deliver(self, message) -> None:
        if isinstance(message, Order):
            self._order[message.order()] = message.message_id()
        else:
            message_id, content = message
            self._received[message_id] = content
            if self.index == 0:
                self.give_order(message_id)
        self.try_deliver()

    def give_order(self, message_id: tuple) -> None:
        """Only at the sequencer: this message gets the next number."""
        self._b_multicast.send(Order(message_id, self._s_seq))
        self._s_seq += 1

    def try_deliver(self) -> None:
        while self._g_seq in self._order and self._order[self._g_seq] in self._received:
            content = self._received.pop(self._order.pop(self._g_seq))
            self._g_seq += 1
            self._application.deliver(content)


class Lane:
    """The numbers of one sender that have reached the sequencer."""

    def __init__(self):
        self.expected = 1
        self.early = set()

    def admit(self, number):
        """Yield the numbers whose turn has come."""
        self.early.add(number)
        while self.expected in self.early:
            self.early.remove(self.expected)
            yield self.expected
            self.expected += 1


class FifoTOSEQMulticast(TOSEQMulticast):
    """Total order that is a FIFO order too."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium, application=None):
        super().__init__(index, number_of_devices, medium, application)
        self.lanes = defaultdict(Lane)

    def give_order(self, message_id: tuple) -> None:
        sender, number = message_id
        ready = [(sender, turn) for turn in self.lanes[sender].admit(number)]
        for ready_id in ready:
            super().give_order(ready_id)
