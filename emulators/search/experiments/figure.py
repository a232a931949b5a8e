"""Draws the figure of an experiment: a panel for each measure, with measured and expected curves.

Curves differ in color, marker and dash pattern, so any one of the three is enough to tell them
apart.
"""

from __future__ import annotations

import contextlib
import io
import logging
import math
import re
import textwrap
import warnings
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Any

from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.lines import Line2D
from matplotlib.style import context as style_context
from matplotlib.ticker import FuncFormatter, MaxNLocator, NullLocator, PercentFormatter
from matplotlib.transforms import ScaledTranslation

from emulators.execution.course.laws import CostLaw
from emulators.search.experiments.findings import GrowthFinding
from emulators.search.experiments.measures import (
    MESSAGE_CLASS_PREFIX,
    NOT_FINITE_WARNING,
    counts_message_class,
    measure_label,
)
from emulators.search.experiments.plan import DEVICES, format_option_value
from emulators.search.experiments.results import ExperimentResults, MeasuredCurve, PointResults
from emulators.support.base.outcomes import NOT_IMPLEMENTED, describe_holds
from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.traversal import common_prefix_length

_COLORS = ("#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#555555")
"""Based on Okabe and Ito's colorblind-safe palette, without the yellow, which is pale in print."""
_MARKERS = "os^DvPX<>ph"
_DASHES = ("-", (0, (5, 2)), (0, (1, 1.2)), (0, (6, 1.5, 1, 1.5)), (0, (2.5, 2.5)))
_STYLE: dict[Any, Any] = {
    "font.size": 10,
    "axes.spines.top": False,
    "axes.spines.right": False,
    "axes.grid": True,
    "axes.grid.axis": "y",
    "axes.axisbelow": True,
    "grid.color": "#e4e4e4",
    "text.parse_math": False,
    "text.usetex": False,
    "svg.fonttype": "none",
    "svg.hashsalt": "sweep",
    "pdf.fonttype": 42,
}
_METADATA_WITHOUT_DATE: dict[str, dict[str, Any]] = {
    "svg": {"Date": None},
    "pdf": {"CreationDate": None},
}
_MISSING_GLYPH = re.compile(r"Glyph (\d+) .*missing from")
_NUMBER_FORMATTER = FuncFormatter(lambda value, _: f"{value:,.10g}")
_CSS_PIXELS_PER_INCH = 96

# Dimensions in inches.
_MIN_FIGURE_WIDTH = 7.0
_TITLE_HEIGHT = 0.7
_PANEL_WIDTH = 4.4
_PANEL_HEIGHT = 3.3
_LEGEND_LINE_HEIGHT = 0.21
_LEGEND_OFFSET = 0.55
_ROTATED_CHARACTER_HEIGHT = 0.033

# Widths of text in characters.
_TITLE_CHARACTERS_PER_INCH = 11.5
_WIDE_LEGEND_WIDTH = 80
_NARROW_LEGEND_WIDTH = 46
_Y_LABEL_WIDTH = 38
_MAX_TICK_WIDTH = 30
_MAX_UNROTATED_TICKS_WIDTH = 60

_MAX_TICKS = 12
_MAX_FULL_SIZE_MARKERS = 12
_MAX_PANEL_COLUMNS = 3
_MAX_TICK_LABELS_PER_AXIS = 25
"""Tick labels are crowded if they are closer than this many evenly spaced ones would be."""
_ROUND_TICK_STEPS = (1, 2, 5, 10)
_LOG_SCALE_RATIO = 100
"""Values that differ by this factor may get a logarithmic scale."""
_THEORY_SEGMENTS = 200
"""The number of straight segments that approximate the curve of a declared formula."""


class _Figure(Figure):
    """A figure that a notebook can display without pyplot."""

    def _repr_png_(self) -> tuple[bytes, dict[str, int]]:
        png = figure_to_bytes(self, "png")
        return png, {"width": round(_CSS_PIXELS_PER_INCH * self.get_figwidth())}


def draw_figure(results: ExperimentResults, findings: Sequence[GrowthFinding]) -> Figure:
    """Draw a grid of panels for the results, which must have at least one curve."""
    growths = {(finding.curve.name, finding.curve.measure): finding.growth for finding in findings}
    panels: dict[str, dict[str, MeasuredCurve]] = {}  # by their label, then by a curve's name
    for curve in results.curves:
        label, name = _choose_panel(results, curve)
        panels.setdefault(label, {})[name] = curve

    # A curve has the same style in every panel.
    names = dict.fromkeys(name for curves in panels.values() for name in curves)
    styles = {name: _curve_style(index) for index, name in enumerate(names)}

    # Four panels form a square, so that the last one is not alone in its row.
    columns = 2 if len(panels) == 4 else min(len(panels), _MAX_PANEL_COLUMNS)
    rows = math.ceil(len(panels) / columns)
    legend_width = _WIDE_LEGEND_WIDTH if columns == 1 else _NARROW_LEGEND_WIDTH
    legend_lines = max(len(curves) for curves in panels.values()) + 1
    width = max(_MIN_FIGURE_WIDTH, _PANEL_WIDTH * columns)
    height = (_PANEL_HEIGHT + _LEGEND_LINE_HEIGHT * legend_lines) * rows + _TITLE_HEIGHT

    with _framework_style():
        figure = _Figure(figsize=(width, height), layout="constrained", facecolor="white")
        title = _format_title(results, round(width * _TITLE_CHARACTERS_PER_INCH))
        figure.suptitle(title, fontsize=10.5)
        for number, (label, curves) in enumerate(panels.items(), 1):
            panel = _Panel(figure.add_subplot(rows, columns, number), results, legend_width)
            for name, curve in curves.items():
                growth = growths.get((curve.name, curve.measure), "")
                panel.add_curve(curve, name, growth, styles[name])
            panel.finish(label, list(curves.values()))
    return figure


def figure_to_bytes(figure: Figure, kind: str) -> bytes:
    """Render a figure as ``png``, ``svg`` or ``pdf``. The bytes are the same every time."""
    content, _ = render_figure(figure, kind)
    return content


def render_figure(figure: Figure, kind: str) -> tuple[bytes, list[str]]:
    """Render a figure as ``png``, ``svg`` or ``pdf``.

    Returns the content of the file, and the characters that appear as boxes because the font lacks
    them.
    """
    file = io.BytesIO()
    with _framework_style(), warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        figure.savefig(file, format=kind, dpi=200, metadata=_METADATA_WITHOUT_DATE.get(kind))
    if kind == "svg":  # SVG keeps text as text, so the viewer's fonts are used.
        return file.getvalue(), []
    matches = (_MISSING_GLYPH.match(str(warning.message)) for warning in caught)
    missing_glyphs = dict.fromkeys(chr(int(match[1])) for match in matches if match)
    return file.getvalue(), list(missing_glyphs)


@contextlib.contextmanager
def _framework_style() -> Iterator[None]:
    """Replace the user's matplotlib style with the framework's, and silence its warnings."""
    logging.getLogger("matplotlib").setLevel(logging.ERROR)
    with style_context(["default", _STYLE]), warnings.catch_warnings():
        warnings.simplefilter("ignore")
        yield


def _choose_panel(results: ExperimentResults, curve: MeasuredCurve) -> tuple[str, str]:
    """Return the label of the panel that a curve belongs in, and its name in the legend.

    Usually each measure has a panel. But if a measure has only a single curve, `curve.name` is
    empty. All properties then share one panel, and so do all message classes.
    """
    if curve.measure in results.properties:
        holds = describe_holds(curve.measure)
        if curve.name:
            return f"fraction of runs: {holds}", curve.name
        return "fraction of runs", holds
    if counts_message_class(curve.measure):
        class_name = curve.measure.removeprefix(MESSAGE_CLASS_PREFIX)
        class_count = sum(measure.startswith(MESSAGE_CLASS_PREFIX) for measure in results.measures)
        if curve.name or class_count == 1:
            return f"messages: {class_name}", curve.name
        return "messages by class", class_name
    return measure_label(curve.measure, results.plan.lecture_measures), curve.name


def _curve_style(index: int) -> dict[str, Any]:
    """Return the matplotlib style of the curve with this index.

    Every second curve has larger, hollow markers, so that coinciding points stay visible.
    """
    is_hollow = index % 2 == 1
    return {
        "markerfacecolor": "none" if is_hollow else None,
        "markersize": 8 if is_hollow else 5,
        "color": _COLORS[index % len(_COLORS)],
        "marker": _MARKERS[index % len(_MARKERS)],
        "linestyle": _DASHES[index % len(_DASHES)],
    }


def _format_title(results: ExperimentResults, width: int) -> str:
    """Return the heading and the notes on how to read the figure, wrapped to `width` characters."""
    notes = []
    if results.todos:
        notes.append(NOT_IMPLEMENTED.upper())
    notes.append(_describe_averaging(results))
    notes += results.plan.fixed_conditions
    if failed_count := sum(row.failed_count for row in results.rows):
        total = len(results.plan.seeds) * len(results.rows)
        notes.append(f"{failed_count:,} of {total:,} runs failed")
    non_finite_count = sum(
        1 for sample in results.samples if NOT_FINITE_WARNING in sample.flaws.values()
    )
    if non_finite_count:
        notes.append(f"the values of {non_finite_count:,} runs are not finite, and are left out")
    lines = (results.heading, "; ".join(notes))
    return "\n".join(textwrap.fill(replace_unprintable(line), width, max_lines=2) for line in lines)


def _describe_averaging(results: ExperimentResults) -> str:
    runs = len(results.plan.seeds)
    if runs <= 1:
        return "One run each"
    summaries = (summary for curve in results.curves for _, summary in curve.measured_rows)
    if any(summary.runs < runs for summary in summaries):
        return f"Mean of up to {runs} runs, with its 95 % interval"
    return f"Mean of {runs} runs, with its 95 % interval"


class _Panel:
    """One pair of axes, with its curves and a legend that is `legend_width` characters wide."""

    def __init__(self, axes: Axes, results: ExperimentResults, legend_width: int) -> None:
        plan = results.plan
        self._axes = axes
        self._legend_width = legend_width
        self._x_option = plan.axis
        self._is_numeric = plan.is_numeric(plan.axis)
        self._is_ordered = plan.is_ordered(plan.axis)
        self._x_values: list[Any]
        if self._is_numeric:
            self._x_values = sorted(plan.values[plan.axis])
        else:
            self._x_values = [format_option_value(value) for value in plan.values[plan.axis]]
        # The legend lists the curves first, and then explains symbols such as "published".
        self._curve_entries: dict[str, Line2D] = {}
        self._symbol_entries: dict[str, Line2D] = {}

    def add_curve(
        self, curve: MeasuredCurve, name: str, growth: str, style: dict[str, Any]
    ) -> None:
        """Draw a curve with its error bars, its expected cost and its published values.

        Its legend entry has its `name` and its fitted `growth` rate, either of which may be empty.
        """
        line = self._draw_means(curve, style)
        suffix = f": {growth}" if growth else ""
        if (law := curve.declared_growth) is not None:
            self._draw_theory(curve, law)
            suffix += f" (theory: {law.text})"
        if name or suffix:
            first_row, _ = curve.measured_rows[0]
            label = name or first_row.point.config.algorithm
            self._curve_entries[label + suffix] = line

        truncated_points = [
            (self._x_position(row), summary.mean)
            for row, summary in curve.measured_rows
            if curve.truncating_limit(row)
        ]
        self._draw_symbols(truncated_points, "cut short by a limit", marker="x", color="black")
        published_points = []
        for row in curve.rows:
            value = row.point.published_values.get(curve.measure)
            if value is not None:
                published_points.append((self._x_position(row), value))
        self._draw_symbols(published_points, "published", marker="*", color=style["color"])

    def finish(self, label: str, curves: Sequence[MeasuredCurve]) -> None:
        """Label and scale the axes, and add the legend. Call this after adding all curves."""
        self._axes.set_xlabel("devices (n)" if self._x_option == DEVICES else self._x_option)
        self._axes.set_ylabel(textwrap.fill(replace_unprintable(label), _Y_LABEL_WIDTH))
        if self._is_numeric:
            self._set_numeric_x_axis()
        else:
            self._set_categorical_x_axis()
        self._set_y_axis(curves)
        self._draw_legend()

    def _x_position(self, row: PointResults) -> Any:
        """Return a row's x coordinate: the option's value, or its index if it is not a number."""
        value = row.point.values[self._x_option]
        if self._is_numeric:
            return value
        return self._x_values.index(format_option_value(value))

    def _draw_means(self, curve: MeasuredCurve, style: dict[str, Any]) -> Line2D:
        """Draw the means of a curve with their confidence intervals, and return the line."""
        xs = [self._x_position(row) for row, _ in curve.measured_rows]
        summaries = [summary for _, summary in curve.measured_rows]
        means = [summary.mean for summary in summaries]

        style = dict(style)
        if not self._is_ordered:
            style["linestyle"] = "none"
        if len(xs) > _MAX_FULL_SIZE_MARKERS:
            style["markersize"] *= 0.8
        (line,) = self._axes.plot(xs, means, linewidth=1.6, **style)

        errors_below = [
            0 if summary.low is None else summary.mean - summary.low for summary in summaries
        ]
        errors_above = [
            0 if summary.high is None else summary.high - summary.mean for summary in summaries
        ]
        if any(errors_below) or any(errors_above):
            color = style["color"]
            self._axes.errorbar(
                xs,
                means,
                (errors_below, errors_above),
                fmt="none",
                ecolor=color,
                elinewidth=1,
                capsize=2.5,
            )
        return line

    def _draw_theory(self, curve: MeasuredCurve, law: CostLaw) -> None:
        """Draw the cost that the lecture declares as a thin line, wherever it has a value."""
        xs = []
        ys = []
        for x, devices in self._theory_positions(curve):
            expected = law.evaluate(devices)
            if expected is not None:
                xs.append(x)
                ys.append(expected)
        if not xs:
            return
        style: dict[str, Any] = {}
        if xs[0] == xs[-1] or not self._is_ordered:  # There is nothing to join, so draw dashes.
            style = {"marker": "_", "markersize": 24, "linestyle": "none"}
        (line,) = self._axes.plot(xs, ys, color="black", linewidth=0.6, zorder=3, **style)
        self._symbol_entries["theory"] = line

    def _theory_positions(self, curve: MeasuredCurve) -> list[tuple[Any, float]]:
        """Return where to evaluate a declared cost, as pairs of x and the number of devices."""
        rows = [row for row, _ in curve.measured_rows]
        if self._x_option != DEVICES:
            return [(self._x_position(row), row.point.config.devices) for row in rows]
        # Geometric spacing looks smooth on both a linear and a logarithmic axis.
        first = self._x_position(rows[0])
        last = self._x_position(rows[-1])
        ratio = (last / first) ** (1 / _THEORY_SEGMENTS)
        sizes = [first * ratio**step for step in range(_THEORY_SEGMENTS + 1)]
        return [(size, size) for size in sizes]

    def _draw_symbols(
        self, points: list[tuple[Any, float]], meaning: str, marker: str, color: str
    ) -> None:
        """Draw a hollow marker at each point, and explain its `meaning` in the legend."""
        if not points:
            return
        style: Any = {"marker": marker, "markersize": 12, "linestyle": "none", "mfc": "none"}
        xs, ys = zip(*points, strict=True)
        self._axes.plot(xs, ys, color=color, **style)
        self._symbol_entries[meaning] = Line2D([], [], color="black", **style)

    def _draw_legend(self) -> None:
        """Put the legend below the axes, far enough down to clear rotated tick labels."""
        entries = self._curve_entries | self._symbol_entries
        if not entries:
            return
        axes = self._axes
        rotated_labels = [tick.get_text() for tick in axes.get_xticklabels() if tick.get_rotation()]
        longest_label = max(map(len, rotated_labels), default=0)
        offset_inches = _LEGEND_OFFSET + _ROTATED_CHARACTER_HEIGHT * longest_label
        shift_down = ScaledTranslation(0, -offset_inches, axes.figure.dpi_scale_trans)
        names = [replace_unprintable(name) for name in entries]
        labels = shorten_labels(names, 2 * self._legend_width)  # two lines each
        axes.legend(
            entries.values(),
            [textwrap.fill(label, self._legend_width) for label in labels],
            loc="upper left",
            bbox_to_anchor=(0, 0),
            bbox_transform=axes.transAxes + shift_down,
            borderaxespad=0,
            frameon=False,
            handlelength=3.5,
            fontsize=9,
        )

    def _set_categorical_x_axis(self) -> None:
        """Give each value a tick, and rotate the labels if they would not fit side by side."""
        values = self._x_values
        labels = shorten_labels([replace_unprintable(value) for value in values], _MAX_TICK_WIDTH)
        style: dict[str, Any] = {}
        if len(values) * max(map(len, values)) > _MAX_UNROTATED_TICKS_WIDTH:
            style = {"rotation": 25, "ha": "right"}
        self._axes.set_xticks(range(len(values)), labels, **style)
        self._axes.set_xlim(-0.5, len(values) - 0.5)

    def _set_numeric_x_axis(self) -> None:
        """Choose a linear or logarithmic scale, with ticks at the measured values if they fit."""
        axes = self._axes
        values = self._x_values
        gaps = [right - left for left, right in pairwise(values)]
        has_wide_range = values[0] > 0 and values[-1] >= _LOG_SCALE_RATIO * values[0]
        if has_wide_range and gaps[-1] > 10 * gaps[0]:  # the gaps grow, as in 1, 10, 100, 1000
            axes.set_xscale("log")
            axes.set_xlabel(f"{axes.get_xlabel()}, logarithmic scale")
            axes.xaxis.set_minor_locator(NullLocator())
            axes.xaxis.set_major_formatter(_NUMBER_FORMATTER)
            is_crowded = False
        else:
            if all(type(value) is int for value in values):
                axes.xaxis.set_major_locator(MaxNLocator(integer=True, steps=_ROUND_TICK_STEPS))
            min_readable_gap = (values[-1] - values[0]) / _MAX_TICK_LABELS_PER_AXIS
            is_crowded = any(gap < min_readable_gap for gap in gaps)
        if len(values) <= _MAX_TICKS and not is_crowded:
            axes.set_xticks(values, [format_option_value(value) for value in values])

    def _set_y_axis(self, curves: Sequence[MeasuredCurve]) -> None:
        """Choose a percent, logarithmic or linear scale.

        A linear scale starts at zero unless a mean is negative. The limits leave a small margin, so
        that markers at the ends are not cut off.
        """
        axes = self._axes
        if curves[0].is_proportion:
            axes.set_ylim(-0.04, 1.04)
            axes.yaxis.set_major_formatter(PercentFormatter(1, symbol=" %"))
            return
        means = [summary.mean for curve in curves for _, summary in curve.measured_rows]
        has_wide_range = min(means) > 0 and max(means) >= _LOG_SCALE_RATIO * min(means)
        # On a linear scale, a much lower curve would lie flat on the x axis. And if that axis is
        # logarithmic, linear growth would look curved.
        peaks = [max(summary.mean for _, summary in curve.measured_rows) for curve in curves]
        has_low_curve = max(peaks) >= _LOG_SCALE_RATIO * min(peaks)
        if has_wide_range and (has_low_curve or axes.get_xscale() == "log"):
            axes.set_yscale("log")
            axes.set_ylabel(f"{axes.get_ylabel()}\n(logarithmic scale)")
        elif min(means) >= 0:
            _, automatic_top = axes.get_ylim()
            top = max(automatic_top, 1.1 * max(means)) if max(means) > 0 else 1
            axes.set_ylim(-0.02 * top, top)
            has_enough_integers = top > 3
            locator = MaxNLocator(nbins=7, steps=_ROUND_TICK_STEPS, integer=has_enough_integers)
            axes.yaxis.set_major_locator(locator)
        axes.yaxis.set_major_formatter(_NUMBER_FORMATTER)


def shorten_labels(names: Sequence[str], letters: int) -> list[str]:
    """Shorten each name to at most `letters` characters.

    If two labels become equal, a number is appended to every label, beyond that length.
    """
    labels = [_shorten(name, names, letters) for name in names]
    if len(set(labels)) == len(labels):
        return labels
    return [f"{label} ({number})" for number, label in enumerate(labels, 1)]


def _shorten(name: str, all_names: Sequence[str], width: int) -> str:
    """Shorten a name to `width` characters, keeping the part that distinguishes it.

    The label is centered on the first position where the name differs from the most similar of
    `all_names`. An ellipsis marks each end that was cut off.
    """
    if len(name) <= width:
        return name
    prefix_lengths = [common_prefix_length(name, other) for other in all_names if other != name]
    first_difference = max(prefix_lengths, default=0)
    latest_start = len(name) - width + len("…")
    start = min(first_difference - width // 2, latest_start)
    label = "…" + name[start:] if start > 0 else name
    if len(label) > width:
        label = label[: width - len("…")] + "…"
    return label
