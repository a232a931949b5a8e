"""Many short runs of a Raft over a hostile network, judged by two properties.

    python hostile_runs.py time|share|record FOLDER

The folder has the Raft as ``demo.py``. The script uses only what every release since 791e26b has,
because it is run with each of them.
"""

from __future__ import annotations

import hashlib
import random
import signal
import sys
import time
from functools import cache
from pathlib import Path
from typing import Any

from emulators.check.linearizability.linearizable import Linearizable
from emulators.check.property import Property
from emulators.network.scenario import Network
from emulators.runs.run import RunConfig, prepared

SERVERS, DEVICES = 3, 5
SECONDS = 7.0
SEEDS = range(1, 41)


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


def run(folder: Path, seed: int, record: Path | None = None) -> int:
    """Do one run; return how many messages were sent."""
    config = RunConfig(
        0, "Raft", "async", DEVICES, seed, folder, max_time=SECONDS, network=scenario(seed)
    )
    properties = [Linearizable(), OneLeader()]
    with prepared(config, quiet=True, properties=properties, record=record) as made:
        result = made.go()
    assert not [*result.failures, *result.violations, *result.faults]
    return result.statistics.sent


def messages_a_second(folder: Path) -> float:
    """Return the speed of all runs, with all that it takes to prepare and to judge them."""
    began = time.process_time()
    return sum(run(folder, seed) for seed in SEEDS) / (time.process_time() - began)


def share_of_raft(folder: Path) -> float:
    """Return the share of the time in which a line of the Raft itself is at work, by samples."""
    files: list[str] = []
    signal.signal(signal.SIGPROF, lambda _, at: files.append(at.f_code.co_filename if at else ""))
    signal.setitimer(signal.ITIMER_PROF, 0.001, 0.001)
    for _ in range(4):
        messages_a_second(folder)
    signal.setitimer(signal.ITIMER_PROF, 0)
    return sum(file.endswith("demo.py") for file in files) / len(files)


def digest_of_recordings(folder: Path) -> str:
    """Record all runs; return a hash of all lines after the headers."""
    digest, file = hashlib.sha256(), folder / "run.jsonl"
    for seed in SEEDS:
        run(folder, seed, file)
        digest.update(file.read_bytes().partition(b"\n")[2])
    return digest.hexdigest()


if __name__ == "__main__":
    measure = {"time": messages_a_second, "share": share_of_raft, "record": digest_of_recordings}
    for warming in SEEDS:
        scenario(warming)
    run(Path(sys.argv[2]), 0)  # imports what is needed
    print(measure[sys.argv[1]](Path(sys.argv[2])))
