"""Messages per second in a ring of 10, 100 and 1,000 devices, compared with SimPy and threads.

    python3 benchmarks throughput

The framework copies and traces every message. SimPy does neither, and uses its natural interface: a
process for each device, a process with a delay for each message, and a store as the inbox. The
second comparison replaces the framework's greenlets with one thread for each device.
"""

from __future__ import annotations

import random
import time
from collections.abc import Generator
from functools import partial

import simpy

from benchmarks.support.command_line import make_parser
from benchmarks.support.exchange import EMULATORS, Ping, build_exchange, run_to_completion
from benchmarks.support.measuring import measure_rates
from benchmarks.support.tables import print_rates
from benchmarks.support.thread_carrier import ThreadCarrier
from emulators.engine.events.model import Trace

DEVICE_COUNTS = (10, 100, 1000)
MESSAGES = 60_000
MIN_MESSAGES_ON_THREADS = 6_000
"""Threads are much slower, so their runs are shorter."""
MIN_MESSAGES_PER_DEVICE = 10
TURNS = 7
ROUND_SECONDS = 0.1
MAX_LATENCY_SECONDS = 0.05

SimPyProcess = Generator[simpy.Event, object]


def run_on_greenlets(network_type: str, devices: int, messages: int) -> int:
    """Run the exchange in the framework, with a trace, and return the number of messages."""
    simulation = build_exchange(network_type, devices, messages, seed=1, observers=[Trace()])
    run_to_completion(simulation)
    return messages


def run_on_threads(network_type: str, devices: int, messages: int) -> int:
    """Run the exchange with a thread for each device, and return the number of messages."""
    simulation = build_exchange(
        network_type, devices, messages, seed=1, observers=[Trace()], carrier=ThreadCarrier()
    )
    run_to_completion(simulation)
    return messages


def run_in_simpy(network_type: str, devices: int, messages: int) -> int:
    """Run the exchange in SimPy, and return the number of messages."""
    environment = simpy.Environment()
    rng = random.Random(1)
    inboxes = [simpy.Store(environment) for _ in range(devices)]
    has_rounds = network_type == "sync"

    def deliver(message: Ping) -> SimPyProcess:
        delay = ROUND_SECONDS if has_rounds else rng.uniform(0, MAX_LATENCY_SECONDS)
        yield environment.timeout(delay)
        inboxes[message.destination].put(message)

    def run_device(index: int) -> SimPyProcess:
        neighbor = (index + 1) % devices
        for _ in range(messages // devices):
            environment.process(deliver(Ping(index, neighbor)))
            yield inboxes[index].get()

    for index in range(devices):
        environment.process(run_device(index))
    environment.run()
    return messages


def compare_with_simpy() -> None:
    """Print the messages per second of CPU time in the framework and in SimPy."""
    rates = {}
    for network_type in EMULATORS:
        for devices in DEVICE_COUNTS:
            workloads = {
                "framework": partial(run_on_greenlets, network_type, devices, MESSAGES),
                "SimPy": partial(run_in_simpy, network_type, devices, MESSAGES),
            }
            rates[f"{network_type}, {devices:,} devices"] = measure_rates(workloads, TURNS)
    print_rates("Messages per second, compared with SimPy", rates, baseline="SimPy")


def compare_with_threads() -> None:
    """Print the messages per second of wall-clock time on greenlets and on threads."""
    rates = {}
    for devices in DEVICE_COUNTS:
        messages = max(MIN_MESSAGES_ON_THREADS, MIN_MESSAGES_PER_DEVICE * devices)
        workloads = {
            "greenlets": partial(run_on_greenlets, "async", devices, messages),
            "threads": partial(run_on_threads, "async", devices, messages),
        }
        rates[f"async, {devices:,} devices"] = measure_rates(workloads, TURNS, time.perf_counter)
    print_rates("Messages per second, compared with threads", rates, baseline="threads")


def main() -> None:
    """Print both comparisons."""
    compare_with_simpy()
    compare_with_threads()


if __name__ == "__main__":
    make_parser("throughput", __doc__).parse_args()
    main()
