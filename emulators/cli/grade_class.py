"""Command `grade --submissions DIR`: grades all submissions of a class."""

from __future__ import annotations

import argparse
import re
import sys
from importlib.util import find_spec
from pathlib import Path

from emulators.cli.terminal_output import progress_bar
from emulators.errors import UsageError
from emulators.grading.batch import isolated_process as box
from emulators.grading.batch.gradebook import Class, note, table, write_table
from emulators.grading.batch.isolated_process import cores
from emulators.grading.batch.sandbox import Limits, strongest, weakness
from emulators.grading.batch.submitted_files import Entry
from emulators.grading.reports.course_platforms import FORMS
from emulators.grading.suites import suite
from emulators.start.required_packages import PACKAGES


def grade_many(options: argparse.Namespace) -> int:
    """Run the command for a whole class; return 0 if every submission got a grade."""
    gradebook = options.gradebook or Path("grades.csv")
    results = options.results or gradebook.with_suffix(".results")
    limits = Limits(options.cpu, options.time, options.memory)
    cases = suite(options.lecture)
    graded = Class(options.lecture, options.submissions, results, options.seeds, limits)
    jobs = graded.jobs()
    count = min(options.jobs or len(jobs), cores(), len(jobs))  # more would only wait in turn
    _announce(options, [job.entry for job in jobs], count)
    try:
        with progress_bar(total=len(jobs), unit=" submissions") as bar:
            records = graded.grade(jobs, count, options.cluster, lambda record: bar.update())
    except KeyboardInterrupt:
        box.end_all()
        print(f"Interrupted; the same command goes on from what {results} has", file=sys.stderr)
        return 130
    reports = [(record, graded.report(record, cases)) for record in records]
    write_table(gradebook, table(reports, cases))
    graded.write_pages(records)
    for record in records:
        if words := note(record):
            print(f"  {record.name}: {words}")
    print(f"Grades: {gradebook}; a page for each student: {results}", flush=True)
    left = [record.name for record in records if record.trouble]
    if left:
        print(f"Not graded, give the same command again: {', '.join(left)}", file=sys.stderr)
    return 1 if left else 0


def prepare(entries: list[Entry]) -> None:
    """Install the packages that submissions import, since they cannot do so in isolation. Say
    where the system does not hold them.
    """
    for module in PACKAGES:
        importing = re.compile(rf"^\s*(import|from)\s+{module}\b".encode(), re.MULTILINE)
        if any(importing.search(data) for entry in entries for _, data in entry.files):
            find_spec(module)  # installs it: emulators/start/bootstrap.py
    if weak := weakness(strongest()):
        print(weak)


def _announce(options: argparse.Namespace, entries: list[Entry], count: int) -> None:
    where = f"the cluster at {options.cluster}" if options.cluster else f"{count} at a time"
    print(f"Grading lecture {options.lecture}, {len(entries)} submissions, {where}")
    if not options.cluster:
        prepare(entries)


def check(options: argparse.Namespace) -> None:
    """Raise `UsageError` for options that exclude each other."""
    alone = ("algorithm", *FORMS)
    many = ("gradebook", "results", "jobs", "cluster")
    wrong = [name for name in (alone if options.submissions else many) if getattr(options, name)]
    if wrong and options.submissions:
        raise UsageError(f"--{wrong[0]} is for one submission; --gradebook and --results for many")
    if wrong:
        raise UsageError(f"--{wrong[0]} is for many submissions: --submissions DIR is missing")
