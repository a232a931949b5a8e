"""The ring of ring.py in SimPy, with a process for each device and for each message."""

import random
from collections.abc import Generator
from dataclasses import dataclass

import simpy

DEVICES = 100
Process = Generator[simpy.Event, object, None]


@dataclass
class Ping:
    """A message."""

    source: int
    destination: int
    is_ping: bool


def deliver(message: Ping) -> Process:
    """Put a message into its inbox after a random delay."""
    yield environment.timeout(rng.uniform(0, 0.05))
    inboxes[message.destination].put(message)


def run_device(index: int) -> Process:
    """Exchange 1,000 messages."""
    for _ in range(1_000):
        environment.process(deliver(Ping(index, (index + 1) % DEVICES, True)))
        yield inboxes[index].get()


environment = simpy.Environment()
rng = random.Random(1)
inboxes = [simpy.Store(environment) for _ in range(DEVICES)]
for device in range(DEVICES):
    environment.process(run_device(device))
environment.run()
