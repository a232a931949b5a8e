"""Processor instructions per message, compared with SimPy. The count does not depend on the load.

    python3 benchmarks instructions

Valgrind counts the instructions of a short and a long run of the exchange in `throughput`. The
difference is the cost of the extra messages, without that of starting Python.

The exchange has 100 devices. Use this benchmark to see the effect of a small change.
"""

from __future__ import annotations

import os
import re
import shutil
import sys

from benchmarks.support.command_line import make_parser
from benchmarks.support.exchange import EMULATORS
from benchmarks.support.installations import CURRENT, TimedProcess, build_call_arguments
from benchmarks.support.paths import ROOT
from benchmarks.support.tables import print_result, print_table
from benchmarks.throughput import run_in_simpy, run_on_greenlets

DEVICES = 100
SHORT_RUN_MESSAGES = 3_000
LONG_RUN_MESSAGES = 9_000
SIMULATORS = {"framework": run_on_greenlets, "SimPy": run_in_simpy}
VALGRIND = ("valgrind", "--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null")


def count_instructions(simulator: str, network_type: str, messages: int) -> int:
    """Return the instructions of a Python process that runs the exchange in a simulator."""
    arguments = build_call_arguments(SIMULATORS[simulator], network_type, DEVICES, messages)
    environment = {**os.environ, "PYTHONHASHSEED": "0"}
    process = TimedProcess([*VALGRIND, sys.executable, *arguments], ROOT, environment)
    summary = process.wait().check().stderr
    match = re.search(r"I +refs: +([\d,]+)", summary)
    assert match is not None, summary
    return int(match[1].replace(",", ""))


def count_instructions_per_message(simulator: str, network_type: str) -> float:
    """Return the instructions that each additional message costs in a simulator."""
    short_run = count_instructions(simulator, network_type, SHORT_RUN_MESSAGES)
    long_run = count_instructions(simulator, network_type, LONG_RUN_MESSAGES)
    return (long_run - short_run) / (LONG_RUN_MESSAGES - SHORT_RUN_MESSAGES)


def main() -> None:
    """Print the instructions per message in both types of network."""
    if shutil.which("valgrind") is None:
        print("\nCounting instructions needs the program valgrind.")
        return
    CURRENT.write_bytecode()
    # The first process caches bytecode, which would make the short run look more expensive.
    CURRENT.read_output(*build_call_arguments(run_on_greenlets, "async", DEVICES, DEVICES))

    rows = []
    results = []
    for network_type in EMULATORS:
        in_framework = count_instructions_per_message("framework", network_type)
        in_simpy = count_instructions_per_message("SimPy", network_type)
        ratio = in_simpy / in_framework
        rows.append([network_type, f"{in_framework:,.0f}", f"{in_simpy:,.0f}", f"{ratio:.2f}"])
        results.append(f"{network_type} {in_framework:,.0f} (SimPy: {in_simpy:,.0f})")
    headers = ["network", "framework", "SimPy", "SimPy / framework"]
    print_table(f"Instructions per message, with {DEVICES} devices", headers, rows)
    print_result(", ".join(results))


if __name__ == "__main__":
    make_parser("instructions", __doc__).parse_args()
    main()
