"""How often does `grade --locate` name a line of a wrong program, and how often a faulty one?

Programs that pass all cases are left out. A line that is named but not faulty may allow the same
repair nearby, or may only hide the mistake from the suite. A busy computer finds fewer lines.
"""

from __future__ import annotations

import json
import time
from collections import defaultdict
from collections.abc import Sequence
from typing import NamedTuple

from benchmarks.support.command_line import make_parser, run_main
from benchmarks.support.installations import CURRENT, RUNNER
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.tables import format_share, print_table
from benchmarks.support.wrong_programs import WrongProgram, add_program_options, choose_programs
from emulators.support.base.files import temporary_folder


class LocatedLines(NamedTuple):
    """The lines that ``--locate`` named in a program, and the lines that really are faulty."""

    named_lines: Sequence[int]
    faulty_lines: Sequence[int]

    def are_within(self, distance: int) -> bool:
        """Return whether every named line is at most `distance` lines away from a faulty one."""
        for named_line in self.named_lines:
            nearest = min(abs(named_line - faulty_line) for faulty_line in self.faulty_lines)
            if nearest > distance:
                return False
        return True


def locate(program: WrongProgram) -> LocatedLines | None:
    """Run `grade --locate` on a program, and print a line about it. Return None if it passes."""
    with temporary_folder() as recordings, Stopwatch(time.perf_counter) as stopwatch:
        options = ["--lecture", program.lecture, *program.grade_arguments, "--jobs=1"]
        folders = ["--exercises", program.folder, "--record", recordings]
        result = CURRENT.run(RUNNER, "grade", "--locate", "--json", *options, *folders)
    if not result.stdout:
        print(f"{program.name}: no report: {result.stderr.strip()}", flush=True)
        return LocatedLines([], program.faulty_lines)

    report = json.loads(result.stdout)
    search = report["locating"]
    named_lines = [location["line"] for location in report["located"]]
    print(
        f"{program.name}: named {named_lines}, faulty {list(program.faulty_lines)}; "
        f"{search['ended']} after {search['tried']} of {search['changes']} changes, "
        f"{stopwatch.seconds:.0f} s with grading",
        flush=True,
    )
    if search["ended"] == "nothing fails":
        return None
    return LocatedLines(named_lines, program.faulty_lines)


def _summarize_results(results: Sequence[LocatedLines]) -> list[str]:
    """Return three table cells: how often a line is named, is faulty, and is at most one off."""
    answers = [result for result in results if result.named_lines]
    exact_count = sum(answer.are_within(distance=0) for answer in answers)
    close_count = sum(answer.are_within(distance=1) for answer in answers)
    return [
        format_share(len(answers), len(results)),
        format_share(exact_count, len(answers)),
        format_share(close_count, len(answers)),
    ]


def main(arguments: Sequence[str] = ()) -> None:
    """Print the success of ``--locate``, by kind of program and in total. Raises `UsageError`."""
    parser = make_parser("locate", __doc__)
    add_program_options(parser)
    options = parser.parse_args(arguments)

    results_by_kind: dict[str, list[LocatedLines]] = defaultdict(list)
    all_results = []
    with temporary_folder() as scratch:
        programs = choose_programs(options, scratch)
        CURRENT.write_bytecode()
        for program in programs:
            result = locate(program)
            if result is not None:
                results_by_kind[program.kind].append(result)
                all_results.append(result)
    if len(results_by_kind) > 1:
        results_by_kind["all"] = all_results

    rows = [[kind, *_summarize_results(results)] for kind, results in results_by_kind.items()]
    headers = ["programs", "a line is named", "it is a faulty one", "or next to one"]
    print_table("Lines that --locate names", headers, rows)


if __name__ == "__main__":
    run_main(main)
