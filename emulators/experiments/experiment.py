"""A finished experiment, in all the forms in which it answers: words, figure, data and files."""

from __future__ import annotations

import base64
import contextlib
import html
import json
import os
import sys
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.base import input_limits
from emulators.base.files import write_atomically
from emulators.base.usage_error import UsageError, warn, write_text
from emulators.bootstrap.dependencies import install_group
from emulators.bootstrap.required_packages import SetupError
from emulators.experiments import data_files, report
from emulators.experiments.findings import GrowthFinding, analyze_curve
from emulators.experiments.plan import DEVICES, PROGRAM_OPTIONS
from emulators.experiments.results import ExperimentResults
from emulators.visualization.missing_glyphs import glyph_warning

if TYPE_CHECKING:
    from matplotlib.figure import Figure

_BACKEND = "MPLBACKEND"


class Experiment:
    """The `results` of a sweep, and what they say. Laws are fitted only if it `fits`.

    As a text it is the table with its laws. A notebook shows the figure, the laws and the table.
    """

    def __init__(self, results: ExperimentResults, fits: bool) -> None:
        self.results, self._fits = results, fits

    @cached_property
    def laws(self) -> list[GrowthFinding]:
        """The growth rate of each curve. An entry has the fitted `formula` and its `growth`, or
        else a `doubt`. `agrees` says whether it matches the cost that the lecture expects, and is
        None if the comparison is inconclusive.
        """
        results = self.results
        is_by_program = results.plan.axis in PROGRAM_OPTIONS  # each has a law of its own
        curves = results.curves_along(DEVICES) if is_by_program else results.curves
        return [analyze_curve(curve, self._fits) for curve in curves if not curve.is_proportion]

    @cached_property
    def figure(self) -> Figure:
        """The matplotlib figure, which you can modify. Raises `UsageError` if there is nothing to
        draw.
        """
        curves = self.results.curves
        if not curves:
            raise UsageError("there is no figure, because no run produced a value")
        measures = len({curve.measure for curve in curves})
        input_limits.check_limit(measures, input_limits.MAX_FIGURE_PANELS, "measures for a figure")
        ensure_matplotlib()
        from emulators.experiments.figure import draw_figure

        return draw_figure(self.results, self.laws)

    @property
    def points(self) -> Any:
        """A row for each combination of options: a DataFrame if pandas is installed, and otherwise
        a list of dictionaries.
        """
        return _frame(data_files.point_records(self.results))

    @property
    def runs(self) -> Any:
        """A row for each run: a DataFrame if pandas is installed, and otherwise a list of
        dictionaries.
        """
        return _frame(data_files.run_records(self.results))

    def as_dict(self) -> dict[str, Any]:
        """Return what ``--json`` writes."""
        return data_files.results_to_json(self.results, self.laws)

    def save(self, file: str | os.PathLike[str], kind: str = "") -> None:
        """Write an `.svg`, `.png`, `.pdf`, `.csv` or `.json` file. `kind` overrides the suffix."""
        path = Path(file)
        kind = kind or path.suffix[1:].lower()
        if kind == "csv":
            text = data_files.format_csv(self.results)
            write_text(path, text, "utf-8" if text.isascii() else "utf-8-sig")  # for Excel
        elif kind == "json":
            write_text(path, json.dumps(self.as_dict(), indent=2) + "\n")
        elif kind in ("svg", "png", "pdf"):
            content, missing = self._picture(kind)
            try:
                path.parent.mkdir(parents=True, exist_ok=True)
                write_atomically(path, content)
            except OSError as error:
                raise UsageError(f"cannot write {path}: {error.strerror}") from None
            if missing:
                warn(glyph_warning(path.name, missing, "save the figure as .svg to keep them"))
        else:
            raise UsageError(f"{path} must end in .svg, .png, .pdf, .csv or .json")

    def text(self, is_short: bool = False) -> str:
        """Return the table, the bad runs and the laws; if it `is_short`, no heading and no laws."""
        results = self.results
        table = [report.format_heading(results)] * (not is_short)
        table += report.align_columns(report.table_cells(results))
        table += report.verdict_lines(results)
        laws = [] if is_short else [*report.growth_rate_lines(results, self.laws)]
        parts = (table, [*report.bad_run_lines(results)], laws)
        return "\n\n".join("\n".join(lines) for lines in parts if lines)

    def __repr__(self) -> str:
        return self.text()

    def _repr_html_(self) -> str:
        results = self.results
        words = [
            *report.growth_rate_lines(results, self.laws),
            *report.verdict_lines(results),
            *report.bad_run_lines(results),
        ]
        try:
            picture = base64.b64encode(self._picture("png")[0]).decode()
            about, width = html.escape(results.heading), round(96 * self.figure.get_figwidth())
            figure = f'<img alt="{about}" width="{width}" src="data:image/png;base64,{picture}">'
        except UsageError as error:
            figure, words = "", [*words, str(error)]
        points = self.points
        table = (
            "<pre>{}</pre>".format(
                html.escape("\n".join(report.align_columns(report.table_cells(results))))
            )
            if isinstance(points, list)
            else points._repr_html_()
        )
        return "{}<pre>{}</pre>{}".format(figure, html.escape("\n".join(words)), table)

    def _picture(self, kind: str) -> tuple[bytes, list[str]]:
        figure = self.figure
        from emulators.experiments.figure import render_figure

        return render_figure(figure, kind)


def ensure_matplotlib() -> None:
    """Make matplotlib ready, and install it if need be. Raises `UsageError` if that fails."""
    try:
        install_group("figures")
    except SetupError as error:
        raise UsageError(f"a figure needs matplotlib: {error}") from None
    if "matplotlib" not in sys.modules and (backend := os.environ.pop(_BACKEND, "")):
        try:
            import matplotlib as mpl  # would raise for a backend that this Python does not have
        finally:
            os.environ[_BACKEND] = backend
        with contextlib.suppress(ValueError):  # a file needs none; pyplot of the caller does
            mpl.rcParams["backend"] = backend


def _frame(records: list[data_files.Record]) -> Any:
    try:
        import pandas as pd
    except ImportError:
        return records
    return pd.DataFrame(records)
