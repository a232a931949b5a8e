"""How often does ``grade --locate`` name a line of a wrong program, and how often the right one?

    python3 benchmarks locate
    python3 -m benchmarks.locate [--lecture N] [--sample N] [--seed S] [--only NAME,NAME]
    python3 -m benchmarks.locate --folder FOLDER

Programs that pass are left out.
"""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from benchmarks.measuring import ROOT, report
from benchmarks.wrong_programs import Program, choose_programs, format_share, make_parser
from emulators.base.files import temporary_folder

HEADS = ("programs", "failing", "a line is named", "it is a faulty one", "or next to one")


class Measurement(NamedTuple):
    """The lines that were named in a program."""

    program: Program
    named: Sequence[int]

    def is_right(self, tolerance: int = 0) -> bool:
        """Return whether lines were named, each at most so far from a faulty one."""
        faulty = self.program.lines
        distances = [min(abs(line - other) for other in faulty) for line in self.named]
        return bool(distances) and max(distances) <= tolerance


def measure(program: Program, scratch: Path) -> Measurement | None:
    """Grade a program as a student would, and print the result. Return None if it passes."""
    command = [sys.executable, str(ROOT / "exercise_runner.py"), "grade", "--locate", "--json"]
    command += ["--lecture", str(program.lecture), "--exercises", str(program.folder.resolve())]
    command += ["--jobs", "1", "--record", str(scratch / "runs"), *program.arguments]
    began = time.monotonic()
    done = subprocess.run(command, capture_output=True, encoding="utf-8", check=False, cwd=ROOT)
    seconds = time.monotonic() - began
    if not done.stdout:
        print(f"{program.name}: no report: {done.stderr.strip()}", flush=True)
        return Measurement(program, [])
    result = json.loads(done.stdout)
    search = result["locating"]
    measurement = Measurement(program, [found["line"] for found in result["located"]])
    print(
        f"{program.name}: named {list(measurement.named)}, faulty {list(program.lines)}; "
        f"{search['ended']} after {search['tried']} of {search['changes']} changes, "
        f"{seconds:.0f} s with grading",
        flush=True,
    )
    return None if search["ended"] == "nothing fails" else measurement


def _row(kind: str, measurements: Sequence[Measurement]) -> list[str]:
    named = [measurement for measurement in measurements if measurement.named]
    right = sum(measurement.is_right() for measurement in named)
    near = sum(measurement.is_right(tolerance=1) for measurement in named)
    return [
        kind,
        str(len(measurements)),
        format_share(len(named), len(measurements)),
        format_share(right, len(named)),
        format_share(near, len(named)),
    ]


def main(arguments: Sequence[str] = ()) -> None:
    """Measure and print."""
    options = make_parser("locate", __doc__).parse_args(arguments)
    by_kind: dict[str, list[Measurement]] = defaultdict(list)
    with temporary_folder() as scratch:
        for program in choose_programs(options, scratch):
            if measurement := measure(program, scratch):
                by_kind[program.kind].append(measurement)
    rows = [_row(kind, measurements) for kind, measurements in by_kind.items()]
    if len(rows) > 1:
        rows.append(_row("all", [entry for group in by_kind.values() for entry in group]))
    report("Lines found by experiment", HEADS, rows)


if __name__ == "__main__":
    main(sys.argv[1:])
