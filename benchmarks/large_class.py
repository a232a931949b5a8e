"""How grading grows with a class: time and memory for 2,000 submissions, beside those for 200.

    python3 benchmarks large_class

Each class is a download of Moodle, graded by the whole command: pages, gradebook, worksheet and
feedback. No two files are equal, and a third of them are wrong. The lecture is the small one of the
tests' own course, so that the suite does not hide what the grader itself costs.
"""

from __future__ import annotations

import contextlib
import io
import os
import sys
import tempfile
import time
import zipfile
from pathlib import Path

from benchmarks.measuring import ROOT, in_process, report

COURSE = ROOT / "tests" / "contract" / "own_course"
SIZES = (200, 2_000)


def write_class(size: int) -> None:
    """Write a download and its worksheet into the current folder."""
    right = (COURSE / "tests" / "solutions" / "exercise42.py").read_text("utf-8")
    wrong = right.replace("max(self.largest", "min(self.largest")
    rows = ["Identifier,Full name,Status,Grade,Maximum Grade,Feedback comments"]
    with zipfile.ZipFile("download.zip", "w", zipfile.ZIP_DEFLATED) as archive:
        for number in range(1, size + 1):
            folder = f"Student {number}_{number}_assignsubmission_file"
            source = right if number % 3 else wrong
            archive.writestr(f"{folder}/exercise42.py", f"{source}\nNUMBER = {number}\n")
            archive.writestr(f"{folder}/data.bin", os.urandom(100_000))
            rows.append(f"Participant {number},Student {number},Submitted,,3,")
    Path("worksheet.csv").write_text("\n".join(rows), "utf-8")


def grade_class(size: int) -> None:
    """Grade a class in this process; print the real seconds, and the grader's own peak in bytes."""
    import resource

    from emulators.cli.main import main as run

    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        write_class(size)
        files = ("--submissions", "download.zip", "--fill", "worksheet.csv", "--feedback", "f.zip")
        began = time.perf_counter()
        with contextlib.redirect_stdout(io.StringIO()) as said:
            status = run(["grade", "--course", str(COURSE), "--lecture=42", "--seeds=1", *files])
        seconds = time.perf_counter() - began
        assert (status, f"\n{size} rows of the" in said.getvalue()) == (0, True), said.getvalue()
        os.chdir(ROOT)
    unit = 1 if sys.platform == "darwin" else 1024
    print(seconds, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * unit)


def main() -> None:
    """Measure and print."""
    measured = [in_process("benchmarks.large_class", size) for size in SIZES]
    small, large = ([*map(float, run.output.split()), run.seconds] for run in measured)
    units = {"real time, s": 1, "memory of the grader, MB": 2**20, "processor time, s": 1}
    rows = [
        [what, f"{few / unit:.0f}", f"{many / unit:.0f}", f"{many / few:.2f}"]
        for (what, unit), few, many in zip(units.items(), small, large, strict=True)
    ]
    report("A class and one that is ten times as large", ["", *map(str, SIZES), "ratio"], rows)


if __name__ == "__main__":
    grade_class(int(sys.argv[1]))
