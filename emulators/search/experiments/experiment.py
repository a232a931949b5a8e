"""A finished experiment, which presents its results as text, a figure, data frames or files."""

from __future__ import annotations

import base64
import contextlib
import html
import json
import os
import sys
from collections.abc import Iterable
from functools import cached_property
from typing import TYPE_CHECKING, Any

from emulators.search.experiments import data_files, report
from emulators.search.experiments.findings import GrowthFinding, analyze_curve
from emulators.search.experiments.plan import DEVICES, PROGRAM_OPTIONS
from emulators.search.experiments.results import ExperimentResults
from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError, warn, write_bytes, write_text
from emulators.support.base.user_paths import anchor_path
from emulators.support.bootstrap.dependencies import install_group
from emulators.support.bootstrap.required_packages import SetupError
from emulators.views.visualization.missing_glyphs import format_glyph_warning

if TYPE_CHECKING:
    from matplotlib.figure import Figure

_BACKEND_VARIABLE = "MPLBACKEND"
_CSS_PIXELS_PER_INCH = 96


class Experiment:
    """The `results` of a sweep and their analysis. Growth rates are fitted only if `fits` is true.

    Printing it shows the table and the growth rates. A notebook also shows the figure.
    """

    def __init__(self, results: ExperimentResults, fits: bool) -> None:
        self.results = results
        self._fits = fits

    @cached_property
    def laws(self) -> list[GrowthFinding]:
        """The growth rate of each curve. An entry has the fitted `formula` and its `growth`, or
        else a `doubt`. `agrees` says whether it matches the cost that the lecture expects, and is
        None if the comparison is inconclusive.
        """
        if self.results.plan.axis in PROGRAM_OPTIONS:
            # The figure compares programs, but each program has its own growth rate.
            curves = self.results.curves_along(DEVICES)
        else:
            curves = self.results.curves
        return [analyze_curve(curve, self._fits) for curve in curves if not curve.is_proportion]

    @cached_property
    def figure(self) -> Figure:
        """The matplotlib figure, which you can modify. Raises `UsageError` if there is nothing to
        draw.
        """
        curves = self.results.curves
        if not curves:
            raise UsageError("there is no figure, because no run produced a value")
        measures = {curve.measure for curve in curves}
        input_limits.check_limit(
            len(measures), input_limits.MAX_FIGURE_PANELS, "measures for a figure"
        )
        ensure_matplotlib()
        from emulators.search.experiments.figure import draw_figure

        return draw_figure(self.results, self.laws)

    @property
    def points(self) -> Any:
        """A row for each combination of options: a DataFrame if pandas is installed, and otherwise
        a list of dictionaries.
        """
        return _to_data_frame(data_files.point_records(self.results))

    @property
    def runs(self) -> Any:
        """A row for each run, in the same form as `points`."""
        return _to_data_frame(data_files.run_records(self.results))

    def as_dict(self) -> dict[str, Any]:
        """Return what ``--json`` writes."""
        return data_files.results_to_json(self.results, self.laws)

    def save(self, file: str | os.PathLike[str], kind: str = "") -> None:
        """Write an `.svg`, `.png`, `.pdf`, `.csv` or `.json` file. `kind` overrides the suffix."""
        path = anchor_path(file)
        kind = kind or path.suffix[1:].lower()
        if kind == "csv":
            text = data_files.format_csv(self.results)
            # Excel needs a byte order mark to recognize UTF-8.
            encoding = "utf-8" if text.isascii() else "utf-8-sig"
            write_text(path, text, encoding)
        elif kind == "json":
            write_text(path, json.dumps(self.as_dict(), indent=2) + "\n")
        elif kind in ("svg", "png", "pdf"):
            content, missing_glyphs = self._render_figure(kind)
            write_bytes(path, content)
            if missing_glyphs:
                advice = "save the figure as .svg to keep them"
                warn(format_glyph_warning(path.name, missing_glyphs, advice))
        else:
            raise UsageError(f"{path} must end in .svg, .png, .pdf, .csv or .json")

    def text(self, is_short: bool = False) -> str:
        """Return the table, the bad runs and the growth rates.

        With `is_short`, the heading and the growth rates are left out.
        """
        results = self.results
        table = [] if is_short else [report.format_heading(results)]
        table += report.align_columns(report.table_cells(results))
        table += report.verdict_lines(results)
        sections = [table, list(report.bad_run_lines(results))]
        if not is_short:
            sections.append(list(report.growth_rate_lines(results, self.laws)))
        return "\n\n".join("\n".join(lines) for lines in sections if lines)

    def __repr__(self) -> str:
        return self.text()

    def _repr_html_(self) -> str:
        """Return what a notebook shows: the figure, the findings and the table."""
        lines = [
            *report.growth_rate_lines(self.results, self.laws),
            *report.verdict_lines(self.results),
            *report.bad_run_lines(self.results),
        ]
        try:
            figure = self._figure_html()
        except UsageError as error:
            figure = ""
            lines.append(str(error))
        return figure + _preformatted(lines) + self._table_html()

    def _figure_html(self) -> str:
        """Return the figure as an inline image. Raises `UsageError` if there is no figure."""
        png, _ = self._render_figure("png")
        encoded = base64.b64encode(png).decode()
        alt = html.escape(self.results.heading)
        width = round(_CSS_PIXELS_PER_INCH * self.figure.get_figwidth())
        return f'<img alt="{alt}" width="{width}" src="data:image/png;base64,{encoded}">'

    def _table_html(self) -> str:
        points = self.points
        if isinstance(points, list):  # pandas is not installed
            return _preformatted(report.align_columns(report.table_cells(self.results)))
        return str(points._repr_html_())

    def _render_figure(self, file_format: str) -> tuple[bytes, list[str]]:
        """Return the figure as the content of a file, and the characters that its font lacks."""
        figure = self.figure  # This installs matplotlib, so it must come before the import.
        from emulators.search.experiments.figure import render_figure

        return render_figure(figure, file_format)


def ensure_matplotlib() -> None:
    """Make matplotlib importable, installing it if necessary. Raises `UsageError` if that fails."""
    try:
        install_group("figures")
    except SetupError as error:
        raise UsageError(f"a figure needs matplotlib: {error}") from None
    if "matplotlib" in sys.modules:
        return

    # The import raises an error if MPLBACKEND names a backend that this Python lacks, so the
    # variable is hidden meanwhile. Writing a file needs no backend, but the caller's pyplot does.
    backend = os.environ.pop(_BACKEND_VARIABLE, "")
    if not backend:
        return
    try:
        import matplotlib as mpl
    finally:
        os.environ[_BACKEND_VARIABLE] = backend
    with contextlib.suppress(ValueError):
        mpl.rcParams["backend"] = backend


def _preformatted(lines: Iterable[str]) -> str:
    text = html.escape("\n".join(lines))
    return f"<pre>{text}</pre>"


def _to_data_frame(records: list[data_files.Record]) -> Any:
    """Return the records as a DataFrame, or unchanged if pandas is not installed."""
    try:
        import pandas as pd
    except ImportError:
        return records
    return pd.DataFrame(records)
