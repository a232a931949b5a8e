"""The two election algorithms for lecture 4. Both elect the device with the largest index."""

from emulators.api.students import Device, Medium, MessageStub

__per_run__ = True  # so that `--set` can change the constants and the algorithms can run by name

STARTER = -1
"""The device that starts the election, or -1 if all devices start at once."""
RING_STEP = 1
"""The direction of the ring in `ChangRoberts`: 1 for increasing indices, -1 for decreasing ones."""
ANSWER_ROUNDS = 30
"""The number of rounds that `Bully` waits for an answer. Two are enough in a synchronous network,
but rounds can be very short in an asynchronous one."""


class Vote(MessageStub):
    """Nominates a candidate or, once the election is decided, announces the leader."""

    def __init__(self, sender: int, destination: int, vote: int, decided: bool) -> None:
        super().__init__(sender, destination)
        self._vote = vote
        self._decided = decided

    def vote(self) -> int:
        """Return the index of the candidate or leader."""
        return self._vote

    def decided(self) -> bool:
        """Return whether this message announces the leader."""
        return self._decided

    def __str__(self) -> str:
        role = "leader" if self._decided else "candidate"
        return f"Vote {self.source} -> {self.destination}: {role} {self._vote}"


class ChangRoberts(Device):
    """A ring election in which only the largest index makes it all the way around.

    A device starts an election by sending its index to its neighbor, and it becomes a participant
    as soon as it sends or forwards an index. A device always forwards an index larger than its own.
    A participant drops a smaller index, whereas a nonparticipant substitutes its own. The device
    that gets its own index back becomes the leader and sends an announcement around the ring.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._participated = False
        self._leader: int | None = None
        self._done = False  # whether the announcement has arrived; the leader is the last to get it

    def run(self) -> None:
        """Handle votes until the leader has been announced."""
        while not self._done:
            for message in self.medium.receive_all():
                self.handle_vote(message)
            if not self._participated and STARTER in (-1, self.index):
                self._participated = True
                self._pass_on(self.index, False)
            self.medium.wait_for_next_round()

    def handle_vote(self, message: Vote) -> None:
        """Forward, replace, or drop a vote."""
        if message.decided():
            self._leader = message.vote()
            self._done = True
            if self._leader != self.index:
                self._pass_on(self._leader, True)
        elif message.vote() == self.index:
            self._leader = self.index
            self._pass_on(self.index, True)
        elif message.vote() > self.index or not self._participated:
            self._participated = True
            self._pass_on(max(message.vote(), self.index), False)

    def _pass_on(self, vote: int, decided: bool) -> None:
        neighbor = (self.index + RING_STEP) % self.number_of_devices
        self.medium.send(Vote(self.index, neighbor, vote, decided))

    def print_result(self) -> None:
        """Print the leader according to this device."""
        print(f"Device {self.index}: the leader is {self._leader}")


class Bully(Device):
    """A timeout-based election in which the live device with the largest index wins.

    A device starts an election by sending a vote to all higher-numbered devices. Each of them
    answers and starts its own election if it has not already done so. A device that gets no answer
    in time concludes that they have all failed and declares itself the leader. A device that does
    get an answer waits for an announcement and starts over if none arrives.

    This is the textbook version, which assumes a synchronous network and counts time in rounds. If
    messages take longer than the timeout, there can be two leaders.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._leader: int | None = None
        self._election = False  # whether this device has started an election
        self._shut_up = False  # whether a higher-numbered device has answered
        self._rounds_waited = 0

    def largest(self) -> bool:
        """Return whether this device has the largest index."""
        return self.index == max(self.medium.ids)

    def run(self) -> None:
        """Handle votes and timeouts until the leader is known."""
        if STARTER in (-1, self.index):
            self.start_election()
        while self._leader is None:
            self.medium.wait_for_next_round()
            for message in self.medium.receive_all():
                self.handle_vote(message)
            if self._election and self._leader is None:
                self.check_time()

    def start_election(self) -> None:
        """Send a vote to all higher-numbered devices, or win immediately if there are none."""
        self._election = True
        self._shut_up = False
        self._rounds_waited = 0
        if self.largest():
            self._announce()
            return
        for other in self.medium.ids:
            if other > self.index:
                self.medium.send(Vote(self.index, other, self.index, False))

    def handle_vote(self, message: Vote) -> None:
        """Handle an announcement, an answer, or a vote from a lower-numbered device."""
        if message.decided():
            self._leader = message.vote()
        elif message.vote() > self.index:
            self._shut_up = True
        else:
            self.medium.send(Vote(self.index, message.source, self.index, False))
            if not self._election and self._leader is None:
                self.start_election()

    def check_time(self) -> None:
        """Count a round. On a timeout, win if no device has answered, and otherwise start over."""
        self._rounds_waited += 1
        if not self._shut_up and self._rounds_waited >= ANSWER_ROUNDS:
            self._announce()
        elif self._rounds_waited >= 3 * ANSWER_ROUNDS:
            self.start_election()

    def _announce(self) -> None:
        self._leader = self.index
        for other in self.medium.ids:
            if other < self.index:
                self.medium.send(Vote(self.index, other, self.index, True))

    def print_result(self) -> None:
        """Print the leader according to this device."""
        print(f"Device {self.index}: the leader is {self._leader}")
