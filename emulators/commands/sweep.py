"""The command `sweep`: measures many runs, and reports a table, growth rates and a figure.

`sweep_plan` turns the request into a plan, and `emulators.search.experiments` executes and
evaluates it.
"""

from __future__ import annotations

import signal
from collections.abc import Sequence
from typing import Any

from emulators.commands.listener import Listener
from emulators.commands.result import EXIT_INTERRUPTED, CommandResult, Row, Table
from emulators.commands.run_request import RunRequest
from emulators.commands.sweep_plan import plan_sweep
from emulators.commands.sweep_request import SweepRequest
from emulators.execution.runs.signal_handlers import TERMINATION_SIGNALS, handle_signals
from emulators.execution.runs.stuck_code import on_stuck_code, print_stuck_code
from emulators.search.experiments import report
from emulators.search.experiments.execution import ExecutionOptions, run_experiment
from emulators.search.experiments.experiment import Experiment, ensure_matplotlib
from emulators.search.experiments.findings import needs_fit
from emulators.search.experiments.plan import ExperimentPlan, distinct
from emulators.search.experiments.results import ExperimentResults
from emulators.support.base import input_limits
from emulators.support.base.outcomes import BAD, NOT_IMPLEMENTED, OPEN, UNDECIDED, VIOLATED
from emulators.support.base.phrases import listed
from emulators.support.base.usage_error import warn
from emulators.support.bootstrap.dependencies import install_group
from emulators.support.bootstrap.file_locations import IN_BROWSER
from emulators.support.bootstrap.required_packages import SetupError


class SweepResult(Experiment, CommandResult):
    """The measurements of a sweep.

    A notebook shows the result as its figure, its growth rates and its table. `failed` is true if
    any of the runs failed or violated a property. `passed` is never true for a sweep, but the
    result is always true in a Boolean context.
    """

    def __init__(self, results: ExperimentResults, fits: bool) -> None:
        Experiment.__init__(self, results, fits)
        has_bad_row = any(row.is_bad for row in results.rows)
        CommandResult.__init__(
            self,
            _summarize(results),
            BAD if has_bad_row else OPEN,
            hint=self._describe_theory(),
            table=_build_table(results),
        )
        if not results.is_complete:
            self.status = EXIT_INTERRUPTED

    def _describe_theory(self) -> str:
        """Return a sentence for each curve about whose growth the lecture makes a prediction."""
        default_name = self.results.rows[0].point.config.algorithm
        has_several_measures = len(self.results.measures) > 1
        sentences = []
        for law in self.laws:
            if not law.theory:
                continue
            subject = law.curve.name or default_name
            if has_several_measures:
                subject += f", {law.curve.measure}"
            sentences.append(f"{subject}: {law.theory}.")
        return " ".join(sentences)

    @property
    def report(self) -> Sequence[str]:
        """The lines of the table and of the growth rates."""
        return self.text().splitlines()

    @property
    def warnings(self) -> list[str]:
        """The lines that warn of problems with the measurements, such as failed runs."""
        return list(report.warning_lines(self.results))

    def __bool__(self) -> bool:
        return True

    def __str__(self) -> str:
        return self.text()


def _summarize(results: ExperimentResults) -> str:
    """Return one line with the number of runs and everything that went wrong in them."""
    run_count = len(results.rows) * len(results.plan.seeds)
    parts = [f"Measured {run_count:,} runs"]
    if failed_count := sum(row.failed_count for row in results.rows):
        parts.append(f"{failed_count:,} of them failed")
    violated_names = [name for sample in results.samples for name in sample.violated]
    for row in results.rows:
        violated_names += [name for name, tally in row.tallies.items() if tally.is_bad]
    if violated_names:
        parts.append(f"{VIOLATED}: {listed(distinct(violated_names))}")
    undecided_names = distinct(name for sample in results.samples for name in sample.undecided)
    parts += [f"{name}: {UNDECIDED}" for name in undecided_names]
    parts += [f"{NOT_IMPLEMENTED}: {todo}" for todo in results.todos]
    return "; ".join(parts)


def _build_table(results: ExperimentResults) -> Table:
    """Return the table of results. A row with bad runs has a request that repeats the first one."""
    headings, *cells_by_row = report.table_cells(results)
    rows = []
    for cells, row in zip(cells_by_row, results.rows, strict=False):
        request = None
        if run := next(iter(row.bad_runs), None):
            config = run.point.config
            options: dict[str, Any] = dict(
                run.point.run_options, seed=run.seed, checks=run.point.checks, load=config.load
            )
            request = RunRequest(**options)
        rows.append(Row(cells, BAD if row.is_bad else OPEN, request))
    return Table(headings, rows)


class NothingMeasured(KeyboardInterrupt):
    """Raised for Ctrl-C before the first row is finished. Its message says how to resume."""


def sweep(
    request: SweepRequest, listener: Listener | None = None, is_reloadable: bool = True
) -> SweepResult:
    """Measure many runs of one or more algorithms. Raises `UsageError` for invalid input.

    After Ctrl-C, the result has the rows that were finished. Call `write_files` to save it.

    `is_reloadable` is false for classes that exist only in this process. Their runs cannot be
    passed to workers, and no command line can repeat them.
    """
    is_confined = listener is not None and listener.is_confined
    with (
        request.in_course(),
        on_stuck_code(print_stuck_code),
        handle_signals(dict.fromkeys(TERMINATION_SIGNALS, signal.default_int_handler)),
    ):
        request.check()
        plan = plan_sweep(request, is_playable=is_reloadable)
        if request.plot:
            _check_figure(plan)
        should_fit = needs_fit(plan) and request.fit and _try_install_curve_fitting()
        execution = ExecutionOptions(
            processes=request.jobs,
            cluster=request.cluster or "",
            in_process=is_confined or not is_reloadable,
            start_over=request.again,
        )
        results = run_experiment(plan, execution)
        if not results.rows:
            raise NothingMeasured(describe_interruption(results))
        return SweepResult(results, should_fit)


def write_files(request: SweepRequest, result: SweepResult) -> None:
    """Write the JSON file, the CSV file and the figures that a request asks for."""
    if request.json is not None:
        result.save(request.json, "json")
    if request.csv is not None:
        result.save(request.csv, "csv")
    for path in request.plot:
        if result.results.curves:
            result.save(path)
        else:
            warn(f"{path} was not written, because no run produced a value")


def describe_interruption(results: ExperimentResults) -> str:
    """Say how far an interrupted experiment has come, and whether it can be resumed."""
    text = f"Interrupted after {len(results.rows):,} of {len(results.plan.points):,} rows"
    if results.is_resumable:
        text += "; the same command resumes"
    return text


def _check_figure(plan: ExperimentPlan) -> None:
    """Raise `UsageError` before anything runs if the figure could not be drawn afterward."""
    # Each combination of the options that are not on the x-axis is one curve.
    legend_options = [name for name in plan.varied_options if name != plan.axis]
    curves = distinct([point.values[name] for name in legend_options] for point in plan.points)
    input_limits.check_limit(len(curves), input_limits.MAX_FIGURE_CURVES, "curves for a figure")
    ensure_matplotlib()


def _try_install_curve_fitting() -> bool:
    """Install the packages that fit growth rates. If that fails, warn and return False."""
    try:
        if IN_BROWSER:
            raise SetupError("that needs Exercise Runner installed on your computer")
        install_group("laws")
    except SetupError as error:
        warn(f"no growth rate was fitted: {error}")
        return False
    return True
