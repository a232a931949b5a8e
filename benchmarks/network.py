"""What network faults cost: messages per second without them, with loss, and with several kinds.

    python3 benchmarks network

The devices form the same ring as in `throughput`, but do not wait for a message that may be lost.
The second table is one run of 1,000 devices in the bundled scenario `lossy`.
"""

from __future__ import annotations

from functools import partial

from benchmarks.support.command_line import make_parser
from benchmarks.support.exchange import EMULATORS, Exchanger, Ping, build_exchange
from benchmarks.support.measuring import measure_rates, time_call
from benchmarks.support.tables import print_rates, print_table
from emulators.engine.events.model import Trace
from emulators.engine.scenarios.network import Network

DEVICE_COUNTS = (10, 100)
MESSAGES = 40_000
TURNS = 5
LARGE_RUN_DEVICES = 1_000
NETWORKS: dict[str, Network | None] = {
    "no faults": None,
    "loss": Network.parse({"loss": 0.05}),
    "loss, duplicates, latency": Network.parse(
        {"loss": 0.05, "duplicate": 0.05, "latency": "1r:2r"}
    ),
}


class LossTolerantExchanger(Exchanger):
    """Sends a message to the next device in each round, and receives whatever has arrived."""

    messages_to_send = 50

    def run(self) -> None:
        """Send `messages_to_send` messages, one per round."""
        neighbor = (self.index + 1) % self.number_of_devices
        for _ in range(self.messages_to_send):
            self.medium.send(Ping(self.index, neighbor))
            self.medium.wait_for_next_round()
            while self.medium.receive() is not None:
                pass


def run_exchange(network_type: str, devices: int, network: Network | None, messages: int) -> int:
    """Run the exchange over a network, with a trace, and return the number of messages sent."""
    simulation = build_exchange(
        network_type,
        devices,
        messages,
        LossTolerantExchanger,
        seed=1,
        observers=[Trace()],
        network=network,
    )
    simulation.run()
    return messages


def report_rates() -> None:
    """Print the messages per second over each of the `NETWORKS`."""
    rates = {}
    for network_type in EMULATORS:
        for devices in DEVICE_COUNTS:
            workloads = {
                name: partial(run_exchange, network_type, devices, network, MESSAGES)
                for name, network in NETWORKS.items()
            }
            rates[f"{network_type}, {devices} devices"] = measure_rates(workloads, TURNS)
    print_rates("Messages per second with network faults", rates, baseline="no faults")


def report_large_run() -> None:
    """Print the message counts and the CPU time of a large run over a lossy network."""
    rows = []
    for network_type, emulator in EMULATORS.items():
        network = Network.load("lossy")
        simulation = emulator(
            LARGE_RUN_DEVICES, LossTolerantExchanger, seed=1, quiet=True, network=network
        )
        seconds = time_call(simulation.run)
        statistics = simulation.statistics
        counts = (statistics.sent, statistics.lost, statistics.duplicated, statistics.received)
        count_cells = [f"{count:,}" for count in counts]
        rows.append([network_type, *count_cells, f"{seconds:.2f} s"])
    headers = ["network", "sent", "lost", "duplicated", "received", "CPU time"]
    print_table(f"{LARGE_RUN_DEVICES:,} devices in the scenario lossy", headers, rows)


def main() -> None:
    """Print both tables."""
    report_rates()
    report_large_run()


if __name__ == "__main__":
    make_parser("network", __doc__).parse_args()
    main()
