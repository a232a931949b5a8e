"""Exports the results of an experiment: flat records for CSV and pandas, and a tree for JSON."""

from __future__ import annotations

import csv
import io
from collections import Counter
from collections.abc import Container, Sequence
from dataclasses import asdict
from typing import Any

from emulators.execution.course.declaration import NO_LECTURE
from emulators.search.experiments.findings import GrowthFinding
from emulators.search.experiments.measures import ROUNDS, TIME
from emulators.search.experiments.plan import SweepPoint, format_option_value, is_number
from emulators.search.experiments.report import option_columns
from emulators.search.experiments.results import BadRun, ExperimentResults, PointResults
from emulators.search.experiments.summary import Summary
from emulators.support.base.spreadsheet_cells import escape_formula

Record = dict[str, Any]
_SUMMARY_SUFFIXES = ("low", "high", "sd", "min", "max", "runs")
"""The fields of a `Summary` that get a column next to the mean, as in ``messages_low``."""
_RESERVED_COLUMNS = ("runs", "failed", "seed", "problem", "command")
_RESERVED_JSON_KEYS = (
    "algorithm",
    "devices",
    "settings",
    "options",
    "runs",
    "failed",
    "bad_runs",
    "undecided",
    "missed_faults",
    "published",
    "properties",
)


def point_records(results: ExperimentResults) -> list[Record]:
    """Return a record for each point: its options, and each measure with its interval."""
    columns = _name_columns(results)
    records = []
    for row in results.rows:
        record = _option_record(results, row.point)
        record["runs"] = len(row.samples)
        record["failed"] = row.failed_count
        for measure, column in columns.items():
            summary = row.summary(measure) if row.has_mean(measure) else None
            record[column] = None if summary is None else summary.mean
            for suffix in _SUMMARY_SUFFIXES:
                record[f"{column}_{suffix}"] = None if summary is None else getattr(summary, suffix)
        for measure, value in row.point.published_values.items():
            record[f"{columns.get(measure, measure)}_published"] = value
        records.append(record)
    return records


def run_records(results: ExperimentResults) -> list[Record]:
    """Return a record for each run: its options, its seed, its measures, and its problem."""
    columns = _name_columns(results)
    records = []
    for row in results.rows:
        values_by_column = {column: row.values(measure) for measure, column in columns.items()}
        for index, (seed, sample) in enumerate(row.samples.items()):
            record = _option_record(results, row.point)
            record["seed"] = seed
            for column, values in values_by_column.items():
                record[column] = values[index]
            record["problem"] = sample.problem
            records.append(record)
    return records


def _name_columns(results: ExperimentResults) -> dict[str, str]:
    """Map each measure and property to a column name that no other column has."""
    measures = [*results.measures, *results.properties]
    reserved_names = {*_RESERVED_COLUMNS, "algorithm", *option_columns(results)}
    for measure in measures:
        reserved_names.update(f"{measure}_{suffix}" for suffix in (*_SUMMARY_SUFFIXES, "published"))
    return {measure: _prefix_if_taken(measure, reserved_names, "measure") for measure in measures}


def _prefix_if_taken(name: str, used_names: Container[str], prefix: str) -> str:
    """Return the name, with a prefix if it is already taken, as in ``measure:failed``."""
    return f"{prefix}:{name}" if name in used_names else name


def format_csv(results: ExperimentResults) -> str:
    """Return the results as CSV: a header, a line for each point, and a line for each bad run."""
    records = point_records(results)
    for run in results.bad_runs:
        records.append(_option_record(results, run.point) | _bad_run_record(run))
    columns = list(dict.fromkeys(column for record in records for column in record))

    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(map(escape_formula, columns))
    for record in records:
        writer.writerow(_format_cell(record.get(column)) for column in columns)
    return text.getvalue()


def _format_cell(value: object) -> str:
    """Format a CSV cell so that a spreadsheet does not evaluate a string as a formula."""
    if value is None:
        return ""
    if isinstance(value, str):
        return escape_formula(value)
    return format_option_value(value)


def results_to_json(results: ExperimentResults, findings: Sequence[GrowthFinding]) -> Record:
    """Return the results as JSON data. The top-level options are those of the first point."""
    plan = results.plan
    config = plan.points[0].config
    return {
        "lecture": None if config.lecture == NO_LECTURE else config.lecture,
        "algorithm": config.algorithm,
        "type": config.type,
        "seed": plan.seeds[0],
        "seeds": len(plan.seeds),
        "complete": results.is_complete,
        "by": plan.axis,
        "rows": [_row_to_json(results, row) for row in results.rows],
        "laws": [_finding_to_json(results, finding) for finding in findings],
    }


def _row_to_json(results: ExperimentResults, row: PointResults) -> Record:
    config = row.point.config
    summaries = {measure: row.summary(measure) for measure in results.measures}
    is_duration_measured = ROUNDS in results.plan.measures or TIME in results.plan.measures
    if is_duration_measured and config.type == "async":
        # An asynchronous run has no rounds, but scripts expect the key.
        summaries[ROUNDS] = Summary(mean=0.0, sd=0.0, min=0.0, max=0.0, low=None, high=None, runs=0)

    record: Record = {
        "algorithm": config.algorithm,
        "devices": config.devices,
        "settings": {name: _option_to_json(value) for name, value in config.settings.items()},
        "options": {name: _option_to_json(value) for name, value in row.point.values.items()},
        "runs": len(row.samples),
        "failed": row.failed_count,
        "bad_runs": [_bad_run_record(run) for run in row.bad_runs],
        "undecided": dict(
            Counter(name for sample in row.samples.values() for name in sample.undecided)
        ),
        "missed_faults": dict(
            Counter(text for sample in row.samples.values() for text in sample.missed_faults)
        ),
    }
    for measure, summary in summaries.items():
        key = _prefix_if_taken(measure, _RESERVED_JSON_KEYS, "measure")
        record[key] = _summary_to_json(summary)
    record["published"] = dict(row.point.published_values)
    if row.tallies:
        record["properties"] = [
            asdict(tally) | {"share": _summary_to_json(row.summary(name))}
            for name, tally in row.tallies.items()
        ]
    return record


def _finding_to_json(results: ExperimentResults, finding: GrowthFinding) -> Record:
    curve = finding.curve
    options = _option_record(results, curve.rows[0].point)
    declared_growth = curve.declared_growth
    return {
        "options": {name: value for name, value in options.items() if name != curve.axis},
        "measure": curve.measure,
        "formula": finding.formula or None,
        "growth": finding.growth or None,
        "doubt": finding.doubt or None,
        "declared": None if declared_growth is None else declared_growth.text,
        "agrees": finding.agrees,
        "caveat": finding.caveat or None,
    }


def _bad_run_record(run: BadRun) -> Record:
    return {"seed": run.seed, "problem": run.problem, "command": run.command}


def _option_record(results: ExperimentResults, point: SweepPoint) -> Record:
    """Return a point's algorithm and options by column name, as numbers or strings."""
    record = {}
    for name in ("algorithm", *option_columns(results)):
        value = point.values[name]
        column = _prefix_if_taken(name, _RESERVED_COLUMNS, "option")
        record[column] = value if is_number(value) else format_option_value(value)
    return record


def _summary_to_json(summary: Summary | None) -> Record | None:
    return None if summary is None else summary._asdict()


def _option_to_json(value: Any) -> Any:
    if isinstance(value, (tuple, list)):
        return [_option_to_json(item) for item in value]
    if isinstance(value, dict):
        return {str(key): _option_to_json(item) for key, item in value.items()}
    if value is None or isinstance(value, (int, float, str)):
        return value
    return str(value)
