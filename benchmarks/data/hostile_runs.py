"""Many short runs of a Raft over a hostile network, judged by two properties.

    python hostile_runs.py FILE RUNS [FOLDER]

It prints the messages that were sent, and the processor time. With a folder, it records the runs
there. It uses only what every release since 791e26b has, and is run with each of them.
"""

from __future__ import annotations

import random
import sys
import time
from functools import cache
from pathlib import Path
from typing import Any

from emulators.check.linearizable import Linearizable
from emulators.check.property import Property
from emulators.network.scenario import Network
from emulators.runs.run import RunConfig, prepared

SERVERS, DEVICES = 3, 5
SECONDS = 7.0


class OneLeader(Property):
    """In each term, only one server sends entries."""

    def __init__(self) -> None:
        super().__init__()
        self.leaders: dict[int, int] = {}

    def on_send(self, event: Any) -> None:
        """Note who sends entries."""
        _, _, sender, (_, _, _, _, kind, fields, _, _) = event
        if kind.__name__ == "AppendEntries":
            term = fields["term"]
            if self.leaders.setdefault(term, sender) != sender:
                self.violated(f"two leaders in term {term}", event)


@cache
def scenario(seed: int) -> Network:
    """Return a network with loss, duplicates, three crashes and two partitions."""
    draw = random.Random(seed)
    moments = [round(draw.uniform(second, second + 0.5), 2) for second in range(1, 6)]
    crashes = [
        {"device": draw.randrange(SERVERS), "at": moment, "recovery": 0.4}
        for moment in moments[::2]
    ]
    partitions = [
        {"groups": "random", "start": moment, "heal": moment + 0.7} for moment in moments[1::2]
    ]
    return Network.parse(
        {"loss": 0.05, "duplicate": 0.05, "crash": crashes, "partition": partitions}
    )


def run(file: Path, seed: int, folder: Path | None = None) -> int:
    """Do one run; return how many messages were sent."""
    config = RunConfig(
        0, "Raft", "async", DEVICES, seed, file, max_time=SECONDS, network=scenario(seed)
    )
    record = folder and folder / f"{seed}.jsonl"
    properties = [Linearizable(), OneLeader()]
    with prepared(config, quiet=True, properties=properties, record=record) as made:
        result = made.go()
    assert not [*result.failures, *result.violations, *result.faults]
    return result.statistics.sent


if __name__ == "__main__":
    raft, runs, *folders = sys.argv[1:]
    recordings = Path(folders[0]) if folders else None
    run(Path(raft), 0)  # imports what is needed
    began = time.process_time()
    messages = sum(run(Path(raft), seed, recordings) for seed in range(1, int(runs) + 1))
    print(messages, time.process_time() - began)
