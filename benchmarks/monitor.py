"""Entries per second into a distributed monitor, compared with passing a bare token.

    python3 benchmarks monitor

Two processes run on this computer. In the baseline, a token of the same size goes back and forth
over two PUB-SUB connections of pyzmq, and each hop counts as an entry. The monitor is measured
twice. When both processes enter as fast as they can, the token moves, and each entry takes a
request and an acknowledgment. When only one does, the token stays, and each entry waits until the
other process has a copy of the state.
"""

from __future__ import annotations

import struct
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from functools import partial

import zmq

from benchmarks.support.command_line import make_parser
from benchmarks.support.installations import build_call_arguments
from benchmarks.support.measuring import Stopwatch, take_turns
from benchmarks.support.paths import ROOT
from benchmarks.support.tables import print_result, print_table
from docs.examples.monitor.starting import free_addresses
from emulators.monitor import DistributedMonitor

ENTRIES = 4_000
TURNS = 3
_BARE_TOKEN = bytes(20)
"""As many bytes as the monitor's token has."""
_CONNECT_POLL_MS = 10
_DRAIN_TIMEOUT_MS = 200
_ECHO_TIMEOUT_MS = 2_000


class SharedCounter:
    """The state that the monitor protects."""

    def __init__(self) -> None:
        self.value = 0

    def serialize(self) -> bytes:
        """Return the value as four bytes."""
        return struct.pack(">i", self.value)

    def deserialize(self, data: bytes) -> None:
        """Restore the value from the result of `serialize`."""
        (self.value,) = struct.unpack(">i", data)

    def increment(self) -> None:
        """Add one to the value."""
        self.value += 1


def enter_monitor(index: int, entries: int, *addresses: str) -> float:
    """Enter the monitor repeatedly as process `index`, and return the seconds that this took."""
    with DistributedMonitor(SharedCounter, index, list(addresses)) as monitor:
        # The timing starts once every process has entered for the first time.
        monitor.execute(None, SharedCounter.increment)
        monitor.execute(lambda counter: counter.value >= len(addresses), lambda counter: None)
        with Stopwatch(time.perf_counter) as stopwatch:
            for _ in range(entries):
                monitor.execute(None, SharedCounter.increment)
        sys.stdin.read()  # Keep serving the other process until the parent closes this pipe.
    return stopwatch.seconds


def pass_bare_token(index: int, hops: int, *addresses: str) -> float:
    """Pass a token back and forth as process 0 or 1. Return the seconds, or 0 in process 1."""
    with zmq.Context() as context:
        publisher = context.socket(zmq.PUB)
        publisher.bind(f"tcp://{addresses[index]}")
        subscriber = context.socket(zmq.SUB)
        subscriber.subscribe(b"")
        subscriber.connect(f"tcp://{addresses[1 - index]}")
        with publisher, subscriber:
            if index == 0:
                return _time_round_trips(publisher, subscriber, hops)
            while subscriber.poll(_ECHO_TIMEOUT_MS):
                publisher.send(subscriber.recv())
            return 0.0


def _time_round_trips(
    publisher: zmq.Socket[bytes], subscriber: zmq.Socket[bytes], round_trips: int
) -> float:
    """Send the token to a process that echoes it, and return the seconds of all round trips."""
    # A publisher drops messages until its subscriber has connected, so probe until one comes back.
    while not subscriber.poll(_CONNECT_POLL_MS):
        publisher.send(b"?")
    while subscriber.poll(_DRAIN_TIMEOUT_MS):
        subscriber.recv()
    with Stopwatch(time.perf_counter) as stopwatch:
        for _ in range(round_trips):
            publisher.send(_BARE_TOKEN)
            subscriber.recv()
    return stopwatch.seconds


def measure_entry_rate(participant: Callable[..., float], entry_counts: Sequence[int]) -> float:
    """Run `participant` in one process for each count, and return their total entries per second.

    `participant` is `enter_monitor` or `pass_bare_token`.
    """
    addresses = free_addresses(len(entry_counts))
    processes = []
    for index, entries in enumerate(entry_counts):
        command = [sys.executable, *build_call_arguments(participant, index, entries, *addresses)]
        process = subprocess.Popen(command, cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        processes.append(process)
    durations = []
    for process in processes:
        output, _ = process.communicate()
        durations.append(float(output))
    return sum(entry_counts) / max(durations)


def main() -> None:
    """Print the entries per second of the monitor and of the baseline."""
    half = ENTRIES // 2
    candidates = {
        "bare token": partial(measure_entry_rate, pass_bare_token, [half, half]),
        "token moves": partial(measure_entry_rate, enter_monitor, [half, half]),
        "token stays": partial(measure_entry_rate, enter_monitor, [ENTRIES, 0]),
    }
    rates = take_turns(candidates, TURNS, best=max)
    ratios = {name: rate / rates["bare token"] for name, rate in rates.items()}
    rows = [[name, f"{rates[name]:,.0f}", f"{ratios[name]:.2f}"] for name in rates]
    headers = ["", "entries per second", "/ bare token"]
    print_table("A distributed monitor with two processes", headers, rows)
    print_result(f"{ratios['token moves']:.2f} ({rates['token moves']:,.0f} entries per second)")


if __name__ == "__main__":
    make_parser("monitor", __doc__).parse_args()
    main()
