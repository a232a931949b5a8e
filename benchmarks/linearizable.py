"""How long the linearizability checker takes for histories of growing length.

    python3 benchmarks linearizable

Clients read and write one register. Each operation takes effect at a random time between its
invocation and its response, and one write in twenty gets no response. Each history is checked as it
is, and again with a stale read near its end.
"""

from __future__ import annotations

import random
from typing import NamedTuple

from benchmarks.support.command_line import make_parser
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.tables import print_table
from emulators.execution.properties.linearizability.checker import linearize
from emulators.execution.properties.linearizability.history import Operation

CLIENT_COUNTS = (5, 10)
HISTORY_LENGTHS = (100, 300, 1_000, 3_000, 10_000)
MAX_OPERATION_SECONDS = 3
READ_PROBABILITY = 0.5
PENDING_PROBABILITY = 0.05
"""The probability that a write gets no response."""
PENDING_EFFECT_PROBABILITY = 0.5
"""The probability that a write without a response takes effect anyway."""


class OperationTimes(NamedTuple):
    """When an operation of a client takes effect, is invoked and returns."""

    effect: float
    start: float
    end: float
    client: int


def _draw_operation_times(length: int, clients: int, rng: random.Random) -> list[OperationTimes]:
    """Draw the times of `length` operations, and return them in the order of their effects."""
    operations = []
    idle_since = [0.0] * clients
    for _ in range(length):
        # The client that has been idle the longest goes next, after a random pause.
        client = idle_since.index(min(idle_since))
        start = idle_since[client] + rng.random()
        end = start + MAX_OPERATION_SECONDS * rng.random()
        idle_since[client] = end
        operations.append(OperationTimes(rng.uniform(start, end), start, end, client))
    return sorted(operations)


def generate_history(length: int, clients: int = 5, seed: int = 1) -> list[Operation]:
    """Return a random linearizable history of a register, in which no value is written twice."""
    rng = random.Random(seed)
    timeline = _draw_operation_times(length, clients, rng)
    # The checker wants the rank of each invocation and response, rather than its time.
    instants = [times.start for times in timeline] + [times.end for times in timeline]
    ranks = {instant: rank for rank, instant in enumerate(sorted(instants), start=1)}

    register = None
    history = []
    for unique_value, times in enumerate(timeline):
        start = ranks[times.start]
        if rng.random() < READ_PROBABILITY:
            history.append(Operation(times.client, "read", None, register, start, ranks[times.end]))
            continue
        has_response = rng.random() > PENDING_PROBABILITY
        if has_response or rng.random() < PENDING_EFFECT_PROBABILITY:
            register = unique_value
        end = ranks[times.end] if has_response else None
        history.append(Operation(times.client, "write", unique_value, None, start, end))
    return sorted(history, key=lambda operation: operation.start)


def make_last_read_stale(history: list[Operation]) -> list[Operation]:
    """Return a copy of a history in which the last read returns a long overwritten value."""
    written_values = [
        operation.argument
        for operation in history
        if operation.name == "write" and operation.end is not None
    ]
    # Nine tenths of all writes come after this value, so no read near the end can return it.
    early_value = written_values[len(written_values) // 10]
    last_read = max(index for index, operation in enumerate(history) if operation.name == "read")
    stale_history = history.copy()
    stale_history[last_read] = history[last_read]._replace(result=early_value)
    return stale_history


def time_check(history: list[Operation], *, is_linearizable: bool) -> float:
    """Return the CPU seconds that the checker takes. It must reach the expected verdict."""
    with Stopwatch() as stopwatch:
        verdict = linearize(history)
    assert verdict.linearizable == is_linearizable, f"wrong verdict on {len(history)} operations"
    return stopwatch.seconds


def main() -> None:
    """Print the checker's time for each number of clients and each length of history."""
    rows = []
    for clients in CLIENT_COUNTS:
        for length in HISTORY_LENGTHS:
            history = generate_history(length, clients)
            valid_seconds = time_check(history, is_linearizable=True)
            stale_seconds = time_check(make_last_read_stale(history), is_linearizable=False)
            rows.append(
                [str(clients), f"{length:,}", f"{valid_seconds:.3f}", f"{stale_seconds:.3f}"]
            )
    headers = ["clients", "operations", "linearizable", "with a stale read"]
    print_table("CPU seconds to check the history of a register", headers, rows)


if __name__ == "__main__":
    make_parser("linearizable", __doc__).parse_args()
    main()
