"""`stress` on a Raft with planted mistakes: the time to find and to shrink each counterexample.

python -m benchmarks.stress_raft [--group classic|more] [--mistake NAME] [--seeds N]
"""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from statistics import mean

from benchmarks.measuring import report
from emulators.base.input_limits import read_toml
from emulators.course.declaration import NO_LECTURE
from emulators.runs.config import RunConfig
from emulators.runs.failure_model import FailureModel
from emulators.stress.counterexamples import shrink_failure
from emulators.stress.model import models_of
from emulators.stress.search import stress
from emulators.stress.series_runner import SeriesRunner

DATA = Path(__file__).resolve().parent / "data"
MISTAKES = read_toml(DATA / "raft_bugs.toml", "file of mistakes")
FAULTS = ("loss", "duplicate", "delay", "partition", "restart")
MOST_RUNS = 3_000


def raft_models(folder: Path, old: str = "", new: str = "") -> list[FailureModel]:
    """Write Raft with one text replaced; return its models: three servers and two clients."""
    text = (DATA / "raft.py").read_text(encoding="utf-8")
    assert not old or text.count(old) == 1, old
    file = folder / "raft.py"
    file.write_text(text.replace(old, new), encoding="utf-8")
    checks = ("linearizable", f"{DATA / 'raft_safety.py'}:RaftSafety")
    config = RunConfig(NO_LECTURE, "Raft", exercises=file, max_time=10, checks=checks)
    return models_of(config, faults=FAULTS, victims=(0, 1, 2), devices=(5,))


def _row(name: str, mistake: dict[str, str], seeds: range) -> list[str]:
    searching, shrinking, runs, before, after = 0.0, 0.0, 0, [], []
    with tempfile.TemporaryDirectory() as folder:
        models = raft_models(Path(folder), **mistake)
        for seed in seeds:
            began = time.process_time()
            answer = stress(models, seed=seed, runs=MOST_RUNS, effort=0)
            searching, runs = searching + time.process_time() - began, runs + answer.tally.runs
            began = time.process_time()
            if find := answer.found and shrink_failure(answer.found, SeriesRunner(models)):
                shrinking += time.process_time() - began
                before.append(find.original_size.messages)
                after.append(find.run.size.messages)
    if not after:
        return [name, f"0 of {len(seeds)}", f"none in {runs:,}", f"{searching:.0f} s", "", "", ""]
    return [
        name,
        f"{len(after)} of {len(seeds)}",
        f"{runs / len(after):.0f}",
        f"{searching / len(after):.1f} s",
        f"{mean(before):.0f}",
        f"{min(after)} to {max(after)}",
        f"{shrinking / len(after):.0f} s",
    ]


def main(arguments: Sequence[str] = ()) -> None:
    """Search for each mistake with several seeds, in one process, and print a table."""
    parser = argparse.ArgumentParser(description="stress on a Raft with planted mistakes")
    parser.add_argument("--group", choices=[*MISTAKES])
    parser.add_argument("--mistake", action="append")
    parser.add_argument("--seeds", type=int, default=4)
    options = parser.parse_args(arguments)
    seeds = range(101, 101 + options.seeds)
    heads = ("mistake", "found", "runs", "time", "messages", "after shrinking", "time to shrink")
    for group in [options.group] if options.group else MISTAKES:
        chosen = [name for name in MISTAKES[group] if name in (options.mistake or [name])]
        rows = [_row(name, MISTAKES[group][name], seeds) for name in chosen]
        report(f"Mistakes in Raft ({group}): means per counterexample", heads, rows)


if __name__ == "__main__":
    main(sys.argv[1:])
