"""Results of an experiment as data: flat records for CSV and pandas, and a tree for JSON."""

from __future__ import annotations

import csv
import io
from collections.abc import Container, Sequence
from dataclasses import asdict
from typing import Any

from emulators.base.spreadsheet_cells import escape_formula
from emulators.course.declaration import NO_LECTURE
from emulators.experiments.findings import GrowthFinding
from emulators.experiments.measures import ROUNDS, TIME
from emulators.experiments.plan import SweepPoint, format_option_value, is_number
from emulators.experiments.report import option_columns
from emulators.experiments.results import BadRun, ExperimentResults, PointResults
from emulators.experiments.summary import Summary

Record = dict[str, Any]
_NO_ROUNDS = Summary(0.0, 0.0, 0.0, 0.0, None, None, 0)
"""Programs that ask for the rounds of an asynchronous network find zeros, from no run."""
_PARTS = ("low", "high", "sd", "min", "max", "runs")
_OWN_COLUMNS = ("runs", "failed", "seed", "problem", "command")
_OWN_KEYS = (
    *("algorithm", "devices", "settings", "options", "runs", "failed", "bad_runs", "published"),
    "properties",
)


def point_records(results: ExperimentResults) -> list[Record]:
    """Return a record for each point: its options, and each measure with its interval."""
    records, columns = [], _columns(results)
    for row in results.rows:
        record = _options(results, row.point) | {
            "runs": len(row.samples),
            "failed": row.failed_count,
        }
        for measure, column in columns.items():
            told = row.summary(measure) if row.has_mean(measure) else None
            record[column] = told and told.mean
            record |= {f"{column}_{part}": told and getattr(told, part) for part in _PARTS}
        published = row.point.published_values.items()
        records.append(
            record | {f"{columns.get(name, name)}_published": x for name, x in published}
        )
    return records


def run_records(results: ExperimentResults) -> list[Record]:
    """Return a record for each run: its options, its seed, its measures, and its problem."""
    records, names = [], _columns(results)
    for row in results.rows:
        columns = {name: row.values(measure) for measure, name in names.items()}
        for place, (seed, sample) in enumerate(row.samples.items()):
            values = {name: column[place] for name, column in columns.items()}
            record = _options(results, row.point) | {"seed": seed}
            records.append(record | values | {"problem": sample.problem})
    return records


def _columns(results: ExperimentResults) -> dict[str, str]:
    """Return the name of the column of each measure and property; no two columns have the same."""
    measures = [*results.measures, *results.properties]
    parts = (f"{measure}_{part}" for measure in measures for part in (*_PARTS, "published"))
    taken = {*_OWN_COLUMNS, "algorithm", *option_columns(results), *parts}
    return {measure: _free(measure, taken, "measure") for measure in measures}


def _free(name: str, taken: Container[str], kind: str) -> str:
    """Return a name, with its kind in front if it is taken, as in ``measure:failed``."""
    return f"{kind}:{name}" if name in taken else name


def format_csv(results: ExperimentResults) -> str:
    """Return a line for each point, and after them one for each bad run."""
    bad_runs = [_options(results, run.point) | _bad_run(run) for run in results.bad_runs]
    records = [*point_records(results), *bad_runs]
    names = [*dict.fromkeys(name for record in records for name in record)]
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(map(escape_formula, names))
    writer.writerows([_cell(record.get(name)) for name in names] for record in records)
    return text.getvalue()


def results_to_json(results: ExperimentResults, findings: Sequence[GrowthFinding]) -> Record:
    """Return all results as values for JSON. At the top stand the options of the first point."""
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
        "rows": [_row(results, row) for row in results.rows],
        "laws": [_law(results, finding) for finding in findings],
    }


def _row(results: ExperimentResults, row: PointResults) -> Record:
    config, tallies = row.point.config, row.tallies
    summaries = {name: row.summary(name) for name in results.measures}
    is_expected = ROUNDS in results.plan.measures or TIME in results.plan.measures
    if is_expected and config.type == "async":  # the key of a synchronous row, which scripts read
        summaries[ROUNDS] = _NO_ROUNDS
    verdicts = [asdict(tallies[name]) | {"share": _tree(row.summary(name))} for name in tallies]
    return {
        "algorithm": config.algorithm,
        "devices": config.devices,
        "settings": {name: _plain(value) for name, value in config.settings.items()},
        "options": {name: _plain(value) for name, value in row.point.values.items()},
        "runs": len(row.samples),
        "failed": row.failed_count,
        "bad_runs": [*map(_bad_run, row.bad_runs)],
        **{_free(name, _OWN_KEYS, "measure"): _tree(told) for name, told in summaries.items()},
        "published": dict(row.point.published_values),
        **({"properties": verdicts} if verdicts else {}),
    }


def _law(results: ExperimentResults, finding: GrowthFinding) -> Record:
    curve, *_ = finding
    options = _options(results, curve.rows[0].point)
    return {
        "options": {name: value for name, value in options.items() if name != curve.axis},
        "measure": curve.measure,
        "formula": finding.formula or None,
        "growth": finding.growth or None,
        "doubt": finding.doubt or None,
        "declared": curve.declared_growth and curve.declared_growth.text,
        "agrees": finding.agrees,
        "caveat": finding.caveat or None,
    }


def _bad_run(run: BadRun) -> Record:
    return {"seed": run.seed, "problem": run.problem, "command": run.command}


def _options(results: ExperimentResults, point: SweepPoint) -> Record:
    names = dict.fromkeys(["algorithm", *option_columns(results)])
    values = ((_free(name, _OWN_COLUMNS, "option"), point.values[name]) for name in names)
    return {
        name: value if is_number(value) else format_option_value(value) for name, value in values
    }


def _tree(told: Summary | None) -> Record | None:
    return None if told is None else told._asdict()


def _plain(value: Any) -> Any:
    """Return the value of an option as JSON can hold it."""
    if isinstance(value, (tuple, list)):
        return [*map(_plain, value)]
    if isinstance(value, dict):
        return {str(key): _plain(inner) for key, inner in value.items()}
    return value if value is None or isinstance(value, (int, float, str)) else str(value)


def _cell(value: object) -> str:
    return (
        ""
        if value is None
        else escape_formula(value)
        if isinstance(value, str)
        else format_option_value(value)
    )
