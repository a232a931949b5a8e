"""The memory of 100,000 devices, and how the time per message grows with the number of devices.

    python3 benchmarks scale

For the memory, each device sends to its neighbor in each of three rounds, in a separate process.
The time per message is that of the exchange in `throughput`, without creating the devices.
"""

from __future__ import annotations

import gc
from functools import partial

from benchmarks.support.command_line import make_parser
from benchmarks.support.exchange import EMULATORS, Ping, build_exchange, run_to_completion
from benchmarks.support.installations import CURRENT, build_call_arguments
from benchmarks.support.measuring import Stopwatch, take_turns
from benchmarks.support.tables import print_table
from emulators.Device import Device
from emulators.engine.events.model import Trace

DEVICES_FOR_MEMORY = 100_000
ROUNDS = 3
FEW_DEVICES = 10
MANY_DEVICES = 10_000
MESSAGES = 300_000
TURNS = 5


class Greeter(Device):
    """Greets the next device in each round, and counts the greetings that it receives."""

    def run(self) -> None:
        """Send and receive for `ROUNDS` rounds."""
        self.greetings = 0
        neighbor = (self.index + 1) % self.number_of_devices
        for _ in range(ROUNDS):
            self.medium.send(Ping(self.index, neighbor))
            self.medium.wait_for_next_round()
            self.greetings += len(self.medium.receive_all())

    def print_result(self) -> None:
        """Print nothing."""


def run_greeters(network_type: str, devices: int) -> None:
    """Run this many `Greeter` devices to the end."""
    simulation = EMULATORS[network_type](devices, Greeter, seed=1, quiet=True)
    run_to_completion(simulation)


def time_one_message(network_type: str, devices: int) -> float:
    """Run the exchange among this many devices, and return the CPU seconds per message."""
    simulation = build_exchange(network_type, devices, MESSAGES, seed=1, observers=[Trace()])
    gc.collect()
    with Stopwatch() as stopwatch:
        run_to_completion(simulation)
    return stopwatch.seconds / MESSAGES


def report_memory() -> None:
    """Print the peak memory and the CPU time of a very large run."""
    rows = []
    for network_type in EMULATORS:
        arguments = build_call_arguments(run_greeters, network_type, DEVICES_FOR_MEMORY)
        result, peak_bytes = CURRENT.measure_memory(*arguments)
        result.check()
        total = f"{peak_bytes / 1e9:.2f} GB"
        per_device = f"{peak_bytes / DEVICES_FOR_MEMORY / 1e3:.1f} kB"
        rows.append([network_type, total, per_device, f"{result.seconds:.1f} s"])
    headers = ["network", "peak memory", "per device", "CPU time"]
    print_table(f"{DEVICES_FOR_MEMORY:,} devices for {ROUNDS} rounds", headers, rows)


def report_time_per_message() -> None:
    """Print the CPU time per message among few and among many devices."""
    rows = []
    for network_type in EMULATORS:
        candidates = {
            "few": partial(time_one_message, network_type, FEW_DEVICES),
            "many": partial(time_one_message, network_type, MANY_DEVICES),
        }
        seconds = take_turns(candidates, TURNS, best=min)
        times = [f"{value * 1e6:.2f} µs" for value in seconds.values()]
        rows.append([network_type, *times, f"{seconds['many'] / seconds['few']:.2f}"])
    headers = ["network", f"{FEW_DEVICES} devices", f"{MANY_DEVICES:,} devices", "ratio"]
    print_table("CPU time per message", headers, rows)


def main() -> None:
    """Print the memory and the time per message."""
    CURRENT.write_bytecode()
    report_memory()
    report_time_per_message()


if __name__ == "__main__":
    make_parser("scale", __doc__).parse_args()
    main()
