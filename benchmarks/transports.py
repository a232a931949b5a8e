"""Round trips per second between two devices in real processes, compared with the bare transport.

    python3 benchmarks transports

One message object goes there and back, one round trip after another. The baselines are what a
program without a framework would use: a `multiprocessing.Pipe`, or pickles over ZeroMQ sockets on
the loopback interface. The times are wall-clock times, because the processes wait for each other.
"""

from __future__ import annotations

import multiprocessing
import re
import time
from collections.abc import Callable
from functools import partial
from multiprocessing.connection import Connection

import zmq

from benchmarks.data.demo import Ping
from benchmarks.support.command_line import make_parser
from benchmarks.support.installations import CURRENT, RUNNER
from benchmarks.support.measuring import Stopwatch, take_turns
from benchmarks.support.paths import DATA
from benchmarks.support.tables import print_rates, print_result

ROUND_TRIPS = 5_000
TURNS = 5
_LOOPBACK = "tcp://127.0.0.1"
_SPAWN = multiprocessing.get_context("spawn")


def measure_framework(network_type: str, round_trips: int) -> float:
    """Return the round trips per second of data/demo.py in a network of real processes."""
    output = CURRENT.read_output(
        RUNNER,
        f"--exercises={DATA}",
        "--lecture=0",
        "--algorithm=PingPong",
        f"--type={network_type}",
        "--devices=2",
        f"--set=TRIPS={round_trips}",
        f"--max-messages={10 * round_trips}",
        "--quiet",
    )
    match = re.search(r"([0-9.]+) round trips a second", output)
    assert match is not None, output
    return float(match[1])


def _measure_round_trips(
    send: Callable[[Ping], object], receive: Callable[[], object], round_trips: int
) -> float:
    """Exchange messages with a process that echoes them, and return the round trips per second.

    An additional first round trip is not timed, because it waits for the other process to start.
    """
    message = Ping(sender=0, destination=1, number=0)
    send(message)
    receive()
    with Stopwatch(time.perf_counter) as stopwatch:
        for number in range(round_trips):
            message.number = number
            send(message)
            receive()
    return round_trips / stopwatch.seconds


def _echo_over_pipe(connection: Connection, messages: int) -> None:
    for _ in range(messages):
        connection.send(connection.recv())


def measure_bare_pipe(round_trips: int) -> float:
    """Return the round trips per second over a pipe between two processes."""
    parent_end, child_end = _SPAWN.Pipe()
    child = _SPAWN.Process(target=_echo_over_pipe, args=(child_end, round_trips + 1), daemon=True)
    child.start()
    rate = _measure_round_trips(parent_end.send, parent_end.recv, round_trips)
    child.join()
    return rate


def _echo_over_zeromq(request_port: int, reply_port: int, messages: int) -> None:
    with (
        zmq.Context() as context,
        context.socket(zmq.PULL) as requests,
        context.socket(zmq.PUSH) as replies,
    ):
        requests.connect(f"{_LOOPBACK}:{request_port}")
        replies.connect(f"{_LOOPBACK}:{reply_port}")
        for _ in range(messages):
            replies.send_pyobj(requests.recv_pyobj())


def measure_bare_zeromq(round_trips: int) -> float:
    """Return the round trips per second over ZeroMQ sockets between two processes."""
    with (
        zmq.Context() as context,
        context.socket(zmq.PUSH) as requests,
        context.socket(zmq.PULL) as replies,
    ):
        request_port = requests.bind_to_random_port(_LOOPBACK)
        reply_port = replies.bind_to_random_port(_LOOPBACK)
        arguments = (request_port, reply_port, round_trips + 1)
        child = _SPAWN.Process(target=_echo_over_zeromq, args=arguments, daemon=True)
        child.start()
        rate = _measure_round_trips(requests.send_pyobj, replies.recv_pyobj, round_trips)
        child.join()
    return rate


def main() -> None:
    """Print the round trips per second in both types of network of real processes."""
    CURRENT.write_bytecode()
    baselines = {"process": measure_bare_pipe, "zeromq": measure_bare_zeromq}
    rates_by_type = {}
    results = []
    for network_type, measure_baseline in baselines.items():
        candidates = {
            "framework": partial(measure_framework, network_type, ROUND_TRIPS),
            "bare": partial(measure_baseline, ROUND_TRIPS),
        }
        rates = take_turns(candidates, TURNS, best=max)
        rates_by_type[network_type] = rates
        results.append(f"{network_type} {rates['framework'] / rates['bare']:.2f}")
    print_rates("Round trips per second between real processes", rates_by_type, baseline="bare")
    print_result(", ".join(results))


if __name__ == "__main__":
    make_parser("transports", __doc__).parse_args()
    main()
