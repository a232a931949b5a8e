from emulators.api.students import Device, Medium
from lectures.lecture07_bully.given import Vote

# Keep these names unchanged. The grader depends on them:
# Vote, STARTER, FAILED, Bully, Bully._leader

# To override a constant for a single run, use an option such as --set FAILED=4.
STARTER = 0  # the device that starts the first election, or -1 for all devices at once
FAILED = -1  # a device that is down from the start, or -1 for none
PATIENCE = 25  # the number of rounds to wait for an answer


class Bully(Device):
    # everybody starts, everybody answers, and whoever hears nothing of a larger one takes over

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._leader: int = None
        self._shut_up = False
        self._election = False

    def largest(self) -> bool:
        """Return True if this device has the largest index of all devices, alive or not."""
        return self.index == max(self.medium.ids)

    def run(self):
        self.elect()
        while True:  # I stay, and tell who asks later
            m = self.medium().receive()
            if m is None:
                self.medium().wait_for_next_round()
            elif not m.decided() and m.source < self.index():
                self.medium().send(Vote(self.index(), m.source, self._leader, True))

    def elect(self):
        self.start_election()
        quiet = 0
        since_answer = 0
        while self._leader is None:
            m = self.medium().receive()
            while m is not None:
                if m.decided():
                    self._leader = m.vote()
                    return
                if m.source < self.index():
                    self.medium().send(Vote(self.index(), m.source, self.index(), False))
                else:
                    self._shut_up = True
                    since_answer = 0
                m = self.medium().receive()
            self.medium().wait_for_next_round()
            quiet += 1
            since_answer += 1
            if not self._shut_up and quiet > 30:
                self.lead()
            if self._shut_up and since_answer > 80:
                self._shut_up = False
                quiet = 0
                self.start_election()

    def start_election(self):
        if not self._election:
            self._election = True
        if self.largest():
            self.lead()
            return
        for i in self.medium().ids():
            if i > self.index():
                self.medium().send(Vote(self.index(), i, self.index(), False))

    def lead(self):
        self._leader = self.index()
        for i in self.medium().ids():
            if i != self.index():
                self.medium().send(Vote(self.index(), i, self.index(), True))

    def print_result(self) -> None:
        result = "knows no leader" if self._leader is None else f"the leader is {self._leader}"
        print(f"Device {self.index}: {result}")
