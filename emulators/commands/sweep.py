"""Command `sweep`: measures many runs, and answers with a table, a law and a figure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NoReturn

from emulators.base import input_limits
from emulators.base.outcomes import BAD, NOT_IMPLEMENTED, OPEN, describe_violated
from emulators.base.usage_error import warn
from emulators.bootstrap.dependencies import install_group
from emulators.bootstrap.file_locations import IN_BROWSER
from emulators.bootstrap.required_packages import SetupError
from emulators.commands.listener import Listener
from emulators.commands.result import CommandResult, Row, Table
from emulators.commands.run_request import RunRequest
from emulators.commands.sweep_plan import plan_sweep
from emulators.commands.sweep_request import SweepRequest
from emulators.experiments import report
from emulators.experiments.execution import ExecutionOptions, run_experiment
from emulators.experiments.experiment import Experiment, ensure_matplotlib
from emulators.experiments.findings import needs_fit
from emulators.experiments.plan import ExperimentPlan, distinct
from emulators.experiments.results import BadRun, ExperimentResults
from emulators.runs.signal_handlers import TERMINATION_SIGNALS, handle_signals
from emulators.runs.stuck_code import on_stuck_code, print_stuck_code


class SweepResult(Experiment, CommandResult):
    """The measurements of a sweep.

    A notebook shows the result as its figure, its growth rates and its table. `failed` is true if
    any of the runs failed. `passed` is never true for a sweep, but the result is always true in a
    Boolean context.
    """

    def __init__(self, results: ExperimentResults, fits: bool) -> None:
        Experiment.__init__(self, results, fits)
        rows, failed = results.rows, sum(row.failed_count for row in results.rows)
        violated = {
            name: None for row in rows for name, tally in row.tallies.items() if tally.is_bad
        }
        notes = [
            f"Measured {len(rows) * len(results.plan.seeds):,} runs",
            *([f"{failed:,} of them failed"] if failed else []),
            *(describe_violated(name) for name in violated),
            *(f"{NOT_IMPLEMENTED}: {text}" for text in results.todos),
        ]
        is_bad = any(row.is_bad for row in rows)
        CommandResult.__init__(
            self,
            "; ".join(notes),
            BAD if is_bad else OPEN,
            status=int(is_bad) if results.is_complete else 130,
            hint=self._theories(),
            table=_table(results),
        )

    def _theories(self) -> str:
        """Return what the lecture says about the curves."""
        first, are_several = self.results.rows[0].point.config, len(self.results.measures) > 1
        return " ".join(
            f"{law.curve.name or first.algorithm}"
            f"{f', {law.curve.measure}' * are_several}: {law.theory}."
            for law in self.laws
            if law.theory
        )

    @property
    def report(self) -> Sequence[str]:
        """The lines of its table and its laws."""
        return self.text().splitlines()

    @property
    def warnings(self) -> list[str]:
        """What its user has to know about the measurements."""
        return [*report.warning_lines(self.results)]

    def __bool__(self) -> bool:
        return True

    def __str__(self) -> str:
        return self.text()


class NothingMeasured(KeyboardInterrupt):
    """Raised for Ctrl-C before the first row is finished. Its text says how to go on."""


def sweep(
    request: SweepRequest, listener: Listener | None = None, has_files: bool = True
) -> SweepResult:
    """Measure many runs of an algorithm, or of several. Raises `UsageError`.

    After Ctrl-C, the result has the rows that are finished. It has not written its files yet.
    Without `has_files` its classes are those of this process, and no command can play a run.
    """
    is_here = not has_files or (listener is not None and listener.is_confined)
    with (
        request.in_course(),
        on_stuck_code(print_stuck_code),
        handle_signals(dict.fromkeys(TERMINATION_SIGNALS, _interrupt)),
    ):
        request.check()
        plan = plan_sweep(request, has_files)
        if request.plot:
            _check_figure(plan)
        fits = needs_fit(plan) and request.fit and _can_fit()
        results = run_experiment(
            plan, ExecutionOptions(request.jobs, request.cluster or "", is_here, request.again)
        )
        if not results.rows:
            raise NothingMeasured(describe_interruption(results))
        return SweepResult(results, fits)


def write_files(request: SweepRequest, result: SweepResult) -> None:
    """Write the files that a request names."""
    for path, kind in ((request.json, "json"), (request.csv, "csv")):
        if path is not None:
            result.save(path, kind)
    for path in request.plot:
        if result.results.curves:
            result.save(path)
        else:
            warn(f"{path} was not written, because no run produced a value")


def describe_interruption(results: ExperimentResults) -> str:
    """Return in words how far an interrupted experiment has come."""
    count = f"{len(results.rows):,} of {len(results.plan.points):,} rows"
    return f"Interrupted after {count}" + "; the same command resumes" * results.is_resumable


def _interrupt(number: int, frame: Any) -> NoReturn:
    raise KeyboardInterrupt


def _check_figure(plan: ExperimentPlan) -> None:
    """Raise `UsageError` before anything runs if there can be no figure."""
    others = [name for name in plan.varied_options if name != plan.axis]
    curves = distinct([point.values[name] for name in others] for point in plan.points)
    input_limits.check_limit(len(curves), input_limits.MAX_FIGURE_CURVES, "curves for a figure")
    ensure_matplotlib()


def _can_fit() -> bool:
    """Install what a fit needs; return False, with a warning, where that cannot be done."""
    try:
        if IN_BROWSER:
            raise SetupError("that needs Exercise Runner installed on your computer")
        install_group("laws")
    except SetupError as error:
        warn(f"no growth rate was fitted: {error}")
        return False
    return True


def _table(results: ExperimentResults) -> Table:
    """Return the table; a row with a bad run has the request for the first."""
    columns, *cells = report.table_cells(results)
    rows = (
        Row(texts, BAD if row.is_bad else OPEN, next(map(_request_for, row.bad_runs), None))
        for texts, row in zip(cells, results.rows, strict=False)
    )
    return Table(columns, [*rows])


def _request_for(run: BadRun) -> RunRequest:
    config = run.point.config
    chosen = {"seed": run.seed, "checks": config.checks, "load": config.load}
    return RunRequest(**{**run.point.run_options, **chosen})
