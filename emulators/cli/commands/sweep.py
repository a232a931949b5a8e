"""Command `sweep`: measures many runs, and answers with a table, a law and a figure."""

from __future__ import annotations

import argparse
import sys
from typing import Any, NoReturn

from emulators.base import input_limits
from emulators.base.usage_error import warn
from emulators.check.judgement import BAD, OPEN
from emulators.cli.caller import TableRow, hand_over_table, hand_over_verdict, has_caller
from emulators.cli.commands.listing import print_if_asked
from emulators.cli.options import sweep_options
from emulators.cli.options.parser import write_json
from emulators.cli.options.sweep_options import parser
from emulators.cli.options.sweep_plan import Axes, plan_from
from emulators.cli.terminal.closed_pipe import outlive_reader
from emulators.experiments import report
from emulators.experiments.conduct import Means, conduct
from emulators.experiments.experiment import Experiment, provide_figures
from emulators.experiments.findings import needs_fit
from emulators.experiments.plan import Plan, distinct
from emulators.experiments.results import Results
from emulators.runs.signal_handlers import ENDINGS, handling
from emulators.start.bootstrap import install
from emulators.start.file_locations import IN_BROWSER
from emulators.start.required_packages import SetupError


def main(arguments: list[str]) -> int:
    """Run the command `sweep`, and return the exit status."""
    options = parser().read(arguments)
    axes = sweep_options.take_choices(options)
    if not options.list and print_if_asked(options):
        return 0
    with handling(dict.fromkeys(ENDINGS, _interrupt)):
        experiment = experiment_from(options, axes)
    results = experiment.results
    if results.rows:
        _answer(experiment, options)
    if not results.is_complete:
        print(interruption(results), file=sys.stderr)
        return 130
    return 1 if any(row.is_bad for row in results.rows) else 0


def experiment_from(options: argparse.Namespace, axes: Axes, has_files: bool = True) -> Experiment:
    """Do the experiment that some options describe, and return it.

    Without `has_files` its classes are in a notebook: only this process can run them.
    """
    sweep_options.check(options, axes)
    plan = plan_from(options, axes, has_files)
    if options.plot:
        _check_figure(plan)
    shows_laws = not options.quiet or options.plot or options.json or options.json_file
    fits = needs_fit(plan) and bool(shows_laws) and _can_fit()
    is_here = has_caller() or not has_files
    means = Means(options.jobs, options.cluster or "", is_here, options.again)
    return Experiment(conduct(plan, means), fits)


def interruption(results: Results) -> str:
    """Return in words how far an interrupted experiment has come."""
    count = f"{len(results.rows):,} of {len(results.plan.points):,} rows"
    return f"Interrupted after {count}" + "; the same command goes on" * results.is_kept


def _interrupt(number: int, frame: Any) -> NoReturn:
    raise KeyboardInterrupt


def _check_figure(plan: Plan) -> None:
    """Raise `UsageError` before anything runs if there can be no figure."""
    others = [name for name in plan.varied if name != plan.axis]
    curves = distinct([point.values[name] for name in others] for point in plan.points)
    input_limits.at_most(len(curves), input_limits.FIGURE_CURVES, "curves for a figure")
    provide_figures()
    outlive_reader()


def _can_fit() -> bool:
    """Install what a fit needs; return False, with a warning, where that cannot be done."""
    try:
        if IN_BROWSER:
            raise SetupError("that needs an installation on your computer")
        install("laws")
    except SetupError as error:
        warn(f"no law is fitted: {error}")
        return False
    return True


def _answer(experiment: Experiment, options: argparse.Namespace) -> None:
    results = experiment.results
    if not options.json:
        print(experiment.text(is_short=options.quiet), flush=True)
    for line in report.remarks(results):
        print(line, file=sys.stderr)
    _hand_over(experiment)
    if options.json or options.json_file:
        write_json(options, experiment.as_dict())
    if options.csv:
        experiment.save(options.csv, "csv")
    for path in options.plot:
        if results.curves:
            experiment.save(path)
        else:
            warn(f"{path} is not written, because no run has given a value")


def _hand_over(experiment: Experiment) -> None:
    """Give the table to a caller; a row with a bad run has the command that plays the first."""
    if not has_caller():
        return
    results = experiment.results
    columns, *cells = report.table_of(results)
    tones = [BAD if row.is_bad else OPEN for row in results.rows]
    commands = [next((run.words for run in row.bad_runs), ()) for row in results.rows]
    hand_over_table(columns, map(TableRow, cells, tones, commands))
    rows, failed = results.rows, sum(row.failed for row in results.rows)
    violated = {name: None for row in rows for name, tally in row.tallies.items() if tally.is_bad}
    notes = [
        f"Measured {len(rows) * len(results.plan.seeds):,} runs",
        *([f"{failed:,} of them failed"] if failed else []),
        *(f"{name} is violated" for name in violated),
        *(f"not implemented yet: {text}" for text in results.todos),
    ]
    first, are_several = rows[0].point.config.algorithm, len(results.measures) > 1
    theories = (
        f"{law.curve.name or first}{f', {law.curve.measure}' * are_several}: {law.theory}."
        for law in experiment.laws
        if law.theory
    )
    hand_over_verdict("; ".join(notes), BAD if BAD in tones else OPEN, " ".join(theories))
