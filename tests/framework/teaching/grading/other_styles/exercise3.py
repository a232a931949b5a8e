"""Lecture 3 in another style: dictionaries, polling, sleeping, and the corrected clock itself."""

import time

from emulators.api.students import System
from lectures.lecture03_time import chat
from lectures.lecture03_time import time_service as service


class LamportClocks(chat.Chatter):
    """Holds the stamp of the next event, begins at 0, and takes large steps."""

    upcoming = 0

    def stamp_send(self):
        stamp, self.upcoming = self.upcoming, self.upcoming + 10
        return stamp

    def stamp_receive(self, stamp):
        while self.upcoming <= stamp:
            self.upcoming += 1
        return self.stamp_send()


class VectorClocks(chat.ComparingChatter):
    """Keeps only the entries that are not 0, and hands out its own dictionary."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.seen = {}

    def stamp_send(self):
        self.seen[self.index] = self.seen.get(self.index, 0) + 1
        return self.seen

    def stamp_receive(self, stamp):
        self.stamp_send()
        for device, count in stamp.items():
            if count > self.seen.get(device, 0):
                self.seen[device] = count
        return self.seen

    def happened_before(self, first, second):
        gaps = [second.get(device, 0) - first.get(device, 0) for device in {*first, *second}]
        return min(gaps) >= 0 and max(gaps) > 0


class Poller(service.TimeClient):
    """Reads time.monotonic, polls, sleeps, and asks every two seconds."""

    def keep_time(self):
        while True:
            before = time.monotonic()
            self.medium.send(service.Request(self.index, 0))
            while (answer := self.medium.receive()) is None:
                self.medium.wait_for_next_round()
            self.correction = answer.received - (before + time.monotonic()) / 2
            time.sleep(2)


class Cristian(System):
    roles = {service.TimeServer: 1, Poller: ...}


class Reactor(service.TimeClient):
    """Is driven by timers, sends its first stamp as the number, and uses late answers, too."""

    def keep_time(self):
        self.samples = []
        self.again = self.medium.timer(self.ask)
        self.ask()
        while True:
            self.medium.wait_for_next_round()
            for answer in self.medium.receive_all():
                self.take(answer)

    def ask(self):
        self.is_asking = True
        self.medium.send(service.Request(self.index, 0, self.medium.now))
        self.again.start(1.0)

    def take(self, answer):
        if not self.is_asking:
            return
        there, back = answer.received - answer.number, self.medium.now - answer.sent
        self.samples.append((there + back, (there - back) / 2))
        if len(self.samples) < 4:
            self.ask()
        else:
            self.correction = sorted(self.samples)[0][1]
            self.samples, self.is_asking = [], False
            self.again.start(3.5)


class Ntp(System):
    roles = {service.BusyTimeServer: 1, Reactor: ...}
