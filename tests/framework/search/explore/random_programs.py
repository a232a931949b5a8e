"""Random programs: each device does a few steps, and keeps what it got."""

from __future__ import annotations

import random
from typing import Any

from emulators.Device import Device
from tests.framework.device_runs import Note

STEPS = (
    *("send", "send", "receive", "receive", "receive all", "answer all", "wait", "listen"),
    *("listen for a time", "draw", "reply", "loop", "poll", "forget"),
)


class Player(Device):
    """Does what its plan says."""

    plans: Any = ()
    stable = ("got",)

    def run(self):
        self.got = getattr(self, "got", [])
        for step in self.plans[self.index]:
            getattr(self, step.replace(" ", "_"))()
        self.got.append("end")

    def other(self):
        return (self.index + 1) % self.number_of_devices

    def send(self):
        self.medium.send(Note(self.index, self.other(), len(self.got)))

    def send_to_itself(self):
        self.medium.send(Note(self.index, self.index, len(self.got)))

    def keep(self, message):
        self.got.append(message if message is None else (message.source, message.text))

    def receive(self):
        self.keep(self.medium.receive())

    def receive_all(self):
        messages = self.medium.receive_all()  # `answer all` loops over the call itself
        self.got.append(tuple(message.text for message in messages))

    def answer_all(self):
        for message in self.medium.receive_all():
            self.keep(message)
            if message.text != "reply":
                self.medium.send(Note(self.index, message.source, "reply"))

    def wait(self):
        self.medium.wait_for_next_round()

    def listen(self):
        self.keep(self.medium.wait_for_message())

    def listen_for_a_time(self):
        self.keep(self.medium.wait_for_message(2))

    def receive_from_itself(self):
        self.keep(self.medium.receive_from([self.index]))

    def listen_from_the_other(self):
        self.keep(self.medium.wait_for_message_from([self.other()]))

    def draw(self):
        self.got.append(self.medium._emulator.draw(3))

    def reply(self):
        message = self.medium.receive()
        if message is not None:
            self.medium.send(Note(self.index, message.source, "reply"))

    def loop(self):
        for number in range(2):
            message = self.medium.receive()
            if message is not None:
                self.got.append((number, message.text))

    def poll(self):
        """Look again and again; what came does not matter after a while."""
        tries = 0
        while self.medium.receive() is None and tries < 2:
            tries += 1

    def forget(self):
        stale = self.medium.receive()
        self.medium.wait_for_next_round()
        stale = None
        self.medium.wait_for_next_round()
        self.got.append(stale)


WEAVER = f"""
import threading
from {__name__} import Player

class Weaver(Player):
    def run(self):
        self.lock = threading.Lock()
        self.threads = []
        super().run()

    def thread(self):
        self.threads.append(threading.Thread(target=self.work))
        self.threads[-1].start()

    def work(self):
        with self.lock:
            self.got.append("thread")
            self.medium.wait_for_next_round()
            self.got.append("thread ends")

    def timer(self):
        self.medium.set_timer(len(self.got) + 1, self.rings)

    def rings(self):
        self.got.append("rings")
        self.send()

    def join(self):
        for thread in self.threads:
            thread.join()

    def locked(self):
        with self.lock:
            self.got.append("locked")
"""
"""The head of a file: players that may start threads, set timers, and lock."""


def planned(plans: Any, head: str = f"from {__name__} import Player") -> str:
    """Return an exercise file with a class `Program` that has a plan for each device."""
    kind = "Weaver" if "class Weaver" in head else "Player"
    return f"{head}\n\nclass Program({kind}):\n    plans = {plans!r}\n"


def program(seed: int, devices: int, steps: int) -> str:
    """Return a program with a plan of at most so many steps for each device."""
    dice = random.Random(seed)
    return planned([dice.choices(STEPS, k=dice.randint(1, steps)) for _ in range(devices)])
