"""How long a student waits, and how much is downloaded, on the first visit to the course's website.

This needs Chromium, and `npm ci` in web/site/. support/site.mjs serves the website on the loopback
interface and visits it. Times are wall-clock times from the request for the page, and each figure
is the median of several visits.

The visit is to lecture 1, with an empty cache and no compression. The slow link is simulated, with
10 Mbit/s and 20 ms of latency. Python's start is bound by the processor.

Without a folder, this also measures the CPU time of `site`, once each: for all lectures but the
last, and then for all of them in the same folder.
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import median

from benchmarks.support.command_line import make_parser, parse_positive_integer, run_main
from benchmarks.support.installations import CURRENT, RUNNER
from benchmarks.support.paths import ROOT
from benchmarks.support.tables import print_result, print_table
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.support.base.files import temporary_folder

SLOW_NETWORK = "10 Mbit/s, 20 ms"
"""The name of a network in support/site.mjs."""

Visit = Mapping[str, float]
"""The seconds until each part of the page was ready, and the megabytes that were downloaded."""


def report_publishing(folder: Path) -> None:
    """Publish the course in two steps, and print the CPU time of each."""
    CURRENT.write_bytecode()
    last_number = max(lecture.number for lecture in BUILTIN_COURSE.valid_lectures())
    rows = []
    for lectures in (f"0-{last_number - 1}", f"0-{last_number}"):
        seconds = CURRENT.measure_seconds(RUNNER, "site", folder, "--lectures", lectures)
        rows.append([lectures, f"{seconds:.1f} s"])
    print_table("Publishing, and publishing again", ["lectures", "CPU time"], rows)


def visit_site(folder: Path, visits: int) -> dict[str, Visit]:
    """Visit the website in a folder repeatedly, and return the median figures for each network."""
    script = ROOT / "benchmarks" / "support" / "site.mjs"
    output = subprocess.check_output(["node", str(script), str(visits), str(folder)])
    visits_by_network = json.loads(output)
    return {network: _take_medians(results) for network, results in visits_by_network.items()}


def _take_medians(visits: Sequence[Visit]) -> Visit:
    return {name: median(visit[name] for visit in visits) for name in visits[0]}


def report_visits(figures_by_network: Mapping[str, Visit]) -> None:
    """Print a table with a column for each network, and the result for the slow one."""
    slow_visit = figures_by_network[SLOW_NETWORK]
    rows = []
    for name in slow_visit:
        cells = [f"{figures[name]:.2f}" for figures in figures_by_network.values()]
        rows.append([name, *cells])
    print_table("The first visit to the website", ["", *figures_by_network], rows)

    content_seconds = max(slow_visit["text, s"], slow_visit["diagram, s"])
    python_seconds = slow_visit["Python, s"]
    megabytes = slow_visit["until Python is ready, MB"]
    print_result(f"{content_seconds:.1f} s; {python_seconds:.0f} s and {megabytes:.1f} MB")


def main(arguments: Sequence[str] = ()) -> None:
    """Build the website unless a folder is given, visit it, and print the figures."""
    parser = make_parser("site", __doc__)
    parser.add_argument("folder", nargs="?", type=Path, help="a website that `site` has written")
    parser.add_argument(
        "--visits", type=parse_positive_integer, default=3, help="visits over each network (3)"
    )
    options = parser.parse_args(arguments)
    if not (ROOT / "web" / "site" / "node_modules").is_dir():
        print("\nThe benchmark of the website needs its packages: run `npm ci` in web/site/.")
        return
    with temporary_folder() as scratch:
        folder = options.folder
        if folder is None:
            folder = scratch / "site"
            report_publishing(folder)
        report_visits(visit_site(folder, options.visits))


if __name__ == "__main__":
    run_main(main)
