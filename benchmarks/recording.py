"""What it costs to record a run to disk, in time and in memory, and to export its page.

    python3 benchmarks recording

The run is the exchange of `throughput`, in which each message causes two events. The memory is the
peak of a separate process, for two lengths of the run. It should not grow with the length.

The time of ``--html`` is that of the whole command, for runs of 1,000 to 3,500 messages.
"""

from __future__ import annotations

from functools import partial
from pathlib import Path

from benchmarks.support.command_line import make_parser
from benchmarks.support.exchange import EMULATORS, build_exchange, run_to_completion
from benchmarks.support.installations import CURRENT, RUNNER, build_call_arguments
from benchmarks.support.measuring import measure_rates, take_turns
from benchmarks.support.paths import ROOT, SOLUTIONS
from benchmarks.support.tables import print_result, print_table
from emulators.engine.events.model import Trace
from emulators.engine.events.recorder import Recorder
from emulators.engine.events.recording import RecordingHeader
from emulators.engine.kernel.decisions import Recording, Seeded
from emulators.engine.kernel.scheduler import Scheduler
from emulators.support.base.files import temporary_folder

DEVICES = 100
TIMED_MESSAGES = 10_000
SHORT_RUN_MESSAGES = 50_000
LONG_RUN_MESSAGES = 500_000
TURNS = 50
"""With many short turns, each side gets some turn during which the machine is undisturbed."""
EXPORTED_RUNS = {
    "Store": ["--file", ROOT / "benchmarks/data/store.py", "--type", "async", "--devices", 11],
    "RicartAgrawala": [
        "--lecture",
        4,
        "--exercises",
        SOLUTIONS,
        "--type",
        "async",
        "--devices",
        16,
    ],
    "King": ["--lecture", 6, "--exercises", SOLUTIONS, "--type", "sync", "--devices", 17],
}
"""The options of the runs that are timed with ``--html``, by their algorithm."""
EXPORT_TURNS = 3


def run_unrecorded(network_type: str, messages: int, *, has_trace: bool = False) -> int:
    """Run the exchange without recording it, and return the number of messages."""
    observers = [Trace()] if has_trace else []
    simulation = build_exchange(network_type, DEVICES, messages, seed=1, observers=observers)
    run_to_completion(simulation)
    return messages


def run_recorded(
    network_type: str, messages: int, path: Path | str, *, has_trace: bool = False
) -> int:
    """Run the exchange, record it to a file, and return the number of messages."""
    decisions = Recording(Seeded(1))
    scheduler = Scheduler(decisions)
    header = RecordingHeader(
        lecture=0, algorithm="Exchanger", type=network_type, devices=DEVICES, seed=1, program=""
    )
    with open(path, "wb") as file:
        recorder = Recorder(file, header, decisions)
        observers = [recorder, Trace()] if has_trace else [recorder]
        simulation = build_exchange(
            network_type, DEVICES, messages, scheduler=scheduler, observers=observers
        )
        run_to_completion(simulation)
        recorder.close("done", scheduler.now)
    return messages


def compare_rates(
    network_type: str, messages: int, path: Path, *, has_trace: bool, turns: int = TURNS
) -> dict[str, float]:
    """Return the messages per second of an ``unrecorded`` and of a ``recorded`` run."""
    workloads = {
        "unrecorded": partial(run_unrecorded, network_type, messages, has_trace=has_trace),
        "recorded": partial(run_recorded, network_type, messages, path, has_trace=has_trace),
    }
    return measure_rates(workloads, turns)


def report_time(path: Path) -> float:
    """Print the share of a run's time that recording takes, and return the largest share."""
    rows = []
    shares = []
    for network_type in EMULATORS:
        for has_trace in (False, True):
            rates = compare_rates(network_type, TIMED_MESSAGES, path, has_trace=has_trace)
            share = 1 - rates["recorded"] / rates["unrecorded"]
            shares.append(share)
            label = f"{network_type}, with a trace" if has_trace else network_type
            rate_cells = [f"{rate:,.0f}" for rate in rates.values()]
            rows.append([label, *rate_cells, f"{share:.0%}"])
    headers = ["run", "unrecorded", "recorded", "share of the time spent on recording"]
    print_table("Messages per second", headers, rows)
    return max(shares)


def measure_megabytes(network_type: str, messages: int, path: Path) -> float:
    """Record the exchange in a new process, and return its peak memory in megabytes."""
    arguments = build_call_arguments(run_recorded, network_type, messages, str(path))
    result, peak_bytes = CURRENT.measure_memory(*arguments)
    result.check()
    return peak_bytes / 1e6


def report_memory(path: Path) -> float:
    """Print the memory for recording a short and a long run. Return the largest growth in MB."""
    rows = []
    growths = []
    for network_type in EMULATORS:
        short_run = measure_megabytes(network_type, SHORT_RUN_MESSAGES, path)
        long_run = measure_megabytes(network_type, LONG_RUN_MESSAGES, path)
        growth = long_run - short_run
        growths.append(growth)
        rows.append([network_type, f"{short_run:.1f}", f"{long_run:.1f}", f"{growth:+.1f}"])
    lengths = [f"{SHORT_RUN_MESSAGES:,} messages", f"{LONG_RUN_MESSAGES:,} messages"]
    print_table("Peak memory of a recorded run, in MB", ["network", *lengths, "growth"], rows)
    return max(0.0, *growths)


def report_export(page: Path) -> None:
    """Print how long commands take without and with ``--html``."""
    rows = []
    for algorithm, options in EXPORTED_RUNS.items():
        run = partial(
            CURRENT.measure_seconds, RUNNER, *options, "--algorithm", algorithm, "--seed", 1
        )
        commands = {"plain": run, "page": partial(run, "--html", page)}
        plain, with_page = take_turns(commands, EXPORT_TURNS, best=min).values()
        rows.append([algorithm, f"{plain:.2f}", f"{with_page:.2f}", f"{with_page / plain:.1f}"])
    print_table("Seconds for a command", ["run", "without --html", "with it", "ratio"], rows)


def main() -> None:
    """Print the time and the memory that recording takes, and the time of ``--html``."""
    CURRENT.write_bytecode()
    with temporary_folder() as folder:
        path = folder / "run.jsonl"
        share = report_time(path)
        growth = report_memory(path)
        report_export(folder / "run.html")
    print_result(f"up to {share:.0%}; {growth:.1f} MB")


if __name__ == "__main__":
    make_parser("recording", __doc__).parse_args()
    main()
