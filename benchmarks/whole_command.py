"""The CPU time of large runs as a user types them, including the start, the checks and the output.

Each is compared with the same command that does less, and the ring also with a script for SimPy.
They run at the same time on one core, so that a machine whose speed drifts slows all alike.

The ring has 100 asynchronous devices and checks no properties. Most lines of its output are
formatted only if they are shown. `DescribedRing` is the same with a message that has `__str__`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from statistics import median

from benchmarks.support.command_line import make_parser
from benchmarks.support.installations import CURRENT, RUNNER
from benchmarks.support.paths import DATA, SOLUTIONS
from benchmarks.support.tables import print_table

TURNS = 9
_RUN = (RUNNER, "--type=async", "--seed=1")
RING = (*_RUN, "--file", DATA / "ring.py", "--devices=100", "--max-messages=200000")
STORE = (*_RUN, "--file", DATA / "store.py", "--algorithm=Store", "--devices=11")
BANK = (*_RUN, "--exercises", SOLUTIONS, "--lecture=13", "--algorithm=Bank", "--devices=60")


def compare(title: str, commands: Mapping[str, Sequence[object]], turns: int = TURNS) -> None:
    """Print the median time of each command, and how many times as long the first one takes."""
    times: dict[str, list[float]] = {name: [] for name in commands}
    for _ in range(turns):
        processes = {name: CURRENT.start(*arguments) for name, arguments in commands.items()}
        for process in processes.values():
            process.pin_to_last_core()
        for name, process in processes.items():
            times[name].append(process.wait().check().seconds)

    first_name = next(iter(times))
    rows = []
    for name, seconds in times.items():
        ratios = [first / this for first, this in zip(times[first_name], seconds, strict=True)]
        rows.append([name, f"{median(seconds):.2f} s", f"{median(ratios):.2f}"])
    print_table(title, ["", "CPU time", f"{first_name} / this"], rows)


def main() -> None:
    """Print all comparisons."""
    CURRENT.write_bytecode()
    for algorithm in ("Ring", "DescribedRing"):
        ring = (*RING, "--algorithm", algorithm)
        commands = {
            "default": ring,
            "--quiet": (*ring, "--quiet"),
            "SimPy": (DATA / "ring_in_simpy.py",),
        }
        compare(f"100,000 messages in {algorithm}", commands)
    for rows, writes in ((10, 1_000), (1_000, 100)):
        store = (*STORE, f"--set=ROWS={rows}", f"--set=WRITES={writes}")
        compare(f"Messages with {rows:,} rows", {"default": store, "--quiet": (*store, "--quiet")})
    compare("The bank with 60 devices", {"default": BANK, "--check none": (*BANK, "--check=none")})


if __name__ == "__main__":
    make_parser("whole_command", __doc__).parse_args()
    main()
