"""Figure of an experiment: a panel for each measure, with its curves and their theory.

Curves differ in colour, in marker and in dashes, so that any of the three tells them apart.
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

from emulators.base.phrases import replace_unprintable
from emulators.experiments.findings import GrowthFinding
from emulators.experiments.labels import shorten_labels
from emulators.experiments.measures import MESSAGE_CLASS_PREFIX, NOT_FINITE_WARNING, measure_label
from emulators.experiments.plan import DEVICES, format_option_value
from emulators.experiments.results import ExperimentResults, MeasuredCurve, PointResults
from emulators.properties.property_verdict import describe_holds

_COLORS = ("#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#555555")
"""After Okabe and Ito, for the colour-blind; without their yellow, which is pale in print."""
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
_UNDATED: dict[str, dict[str, Any]] = {"svg": {"Date": None}, "pdf": {"CreationDate": None}}
_MOST_TICKS = 12
_TICK_LETTERS = 30
_WIDE_RANGE = 100
"""Values that differ by this factor get a logarithmic scale."""
_THEORY_POINTS = 200
_MISSING_GLYPH = re.compile(r"Glyph (\d+) .*missing from")


class _Figure(Figure):
    """A figure that a notebook shows without pyplot."""

    def _repr_png_(self) -> tuple[bytes, dict[str, int]]:
        return figure_to_bytes(self, "png"), {"width": round(96 * self.get_figwidth())}


def draw_figure(results: ExperimentResults, findings: Sequence[GrowthFinding]) -> Figure:
    """Return the figure of some results, which must have a curve."""
    growths = {(found.curve.name, found.curve.measure): found.growth for found in findings}
    panels = _panels(results)
    columns = min(len(panels), 2 if len(panels) in (2, 4) else 3)
    lines = math.ceil(len(panels) / columns)
    names = dict.fromkeys(name for curves in panels.values() for name in curves)
    styles = {name: _style(number) for number, name in enumerate(names)}
    legend = 0.21 * (max(map(len, panels.values())) + 1)
    with _styled():
        size = max(7.0, 4.4 * columns), (3.3 + legend) * lines + 0.7
        figure = _Figure(figsize=size, layout="constrained", facecolor="white")
        figure.suptitle(_title(results, round(size[0] * 11.5)), fontsize=10.5)
        for number, (label, curves) in enumerate(panels.items(), 1):
            panel = _Panel(
                figure.add_subplot(lines, columns, number), results, 80 if columns == 1 else 46
            )
            for name, curve in curves.items():
                panel.add(curve, name, growths.get((curve.name, curve.measure), ""), styles[name])
            panel.finish(label, [*curves.values()])
    return figure


def figure_to_bytes(figure: Figure, kind: str) -> bytes:
    """Return a figure as a file of the kind ``png``, ``svg`` or ``pdf``; each time the same."""
    return render_figure(figure, kind)[0]


def render_figure(figure: Figure, kind: str) -> tuple[bytes, list[str]]:
    """Return the content of such a file, and the characters that it shows as boxes."""
    file = io.BytesIO()
    with _styled(), warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        figure.savefig(file, format=kind, dpi=200, metadata=_UNDATED.get(kind))
    if kind == "svg":  # it keeps text as text, for the viewer's fonts
        return file.getvalue(), []
    matches = (_MISSING_GLYPH.match(str(warning.message)) for warning in caught)
    missing = dict.fromkeys(chr(int(match[1])) for match in matches if match)
    return file.getvalue(), list(missing)


@contextlib.contextmanager
def _styled() -> Iterator[None]:
    """Context manager: draw in our style, not the user's, and without matplotlib's warnings."""
    logging.getLogger("matplotlib").setLevel(logging.ERROR)
    with style_context(["default", _STYLE]), warnings.catch_warnings():
        warnings.simplefilter("ignore")
        yield


def _panels(results: ExperimentResults) -> dict[str, dict[str, MeasuredCurve]]:
    """Return the curves by the label of their panel and their name in it."""
    panels: dict[str, dict[str, MeasuredCurve]] = {}
    for curve in results.curves:
        label, name = measure_label(curve.measure, results.plan.lecture_measures), curve.name
        if curve.measure in results.properties:
            holds = describe_holds(curve.measure)
            label, name = (
                (f"fraction of runs: {holds}", name) if name else ("fraction of runs", holds)
            )
        elif curve.measure.startswith(MESSAGE_CLASS_PREFIX) and "/" not in curve.measure:
            kind = curve.measure.removeprefix(MESSAGE_CLASS_PREFIX)
            is_alone = (
                name
                or sum(other.startswith(MESSAGE_CLASS_PREFIX) for other in results.measures) == 1
            )
            label, name = (f"messages: {kind}", name) if is_alone else ("messages by class", kind)
        panels.setdefault(label, {})[name] = curve
    return panels


def _style(number: int) -> dict[str, Any]:
    """Return the looks of a curve. Every second one is hollow, so that it hides no other."""
    return {
        "markerfacecolor": "none" if number % 2 else None,
        "markersize": 8 if number % 2 else 5,
        "color": _COLORS[number % len(_COLORS)],
        "marker": _MARKERS[number % len(_MARKERS)],
        "linestyle": _DASHES[number % len(_DASHES)],
    }


def _title(results: ExperimentResults, width: int) -> str:
    runs = len(results.plan.seeds)
    are_fewer = any(told.runs < runs for curve in results.curves for _, told in curve.measured_rows)
    mean = f"Mean of {'up to ' * are_fewer}{runs} runs, with its 95 % interval"
    notes = ["NOT IMPLEMENTED YET"] * bool(results.todos) + [mean if runs > 1 else "One run each"]
    notes += results.plan.fixed_conditions
    if failed := sum(row.failed_count for row in results.rows):
        notes.append(f"{failed:,} of {runs * len(results.rows):,} runs failed")
    if infinite := sum(NOT_FINITE_WARNING in sample.flaws.values() for sample in results.samples):
        notes.append(f"the values of {infinite:,} runs are not finite, and are left out")
    lines = (results.heading, "; ".join(notes))
    return "\n".join(textwrap.fill(replace_unprintable(line), width, max_lines=2) for line in lines)


class _Panel:
    """One pair of axes, with its curves and their legend, whose lines have so many `letters`."""

    def __init__(self, axes: Axes, results: ExperimentResults, letters: int) -> None:
        self._letters = letters
        self._axes, self._results, self._axis = axes, results, results.plan.axis
        values = results.plan.values[self._axis]
        self._is_scale = results.plan.is_numeric(self._axis)
        self._is_ordered = results.plan.is_ordered(self._axis)
        self._values: list[Any] = (
            sorted(values) if self._is_scale else [*map(format_option_value, values)]
        )
        self._legend: dict[str, Any] = {}
        self._notes: dict[str, Any] = {}

    def add(self, curve: MeasuredCurve, name: str, growth: str, style: dict[str, Any]) -> None:
        """Draw a curve with its intervals, its theory and its published figures."""
        rows, summaries = zip(*curve.measured_rows, strict=True)
        places, means = [*map(self._place, rows)], [told.mean for told in summaries]
        below = [told.mean - told.low if told.low is not None else 0 for told in summaries]
        above = [told.high - told.mean if told.high is not None else 0 for told in summaries]
        style = style if self._is_ordered else style | {"linestyle": "none"}
        size, color = style["markersize"] * (0.8 if len(places) > 12 else 1), style["color"]
        (line,) = self._axes.plot(places, means, linewidth=1.6, **style | {"markersize": size})
        if any(below) or any(above):
            self._axes.errorbar(
                places, means, (below, above), fmt="none", ecolor=color, elinewidth=1, capsize=2.5
            )
        laws = f": {growth}" * bool(growth) + self._theory(curve)
        if name or laws:
            self._legend[(name or rows[0].point.config.algorithm) + laws] = line
        cut = [
            (self._place(row), told.mean)
            for row, told in curve.measured_rows
            if curve.truncating_limit(row)
        ]
        self._mark(cut, "cut short by a limit", "x", "black")
        published = ((row, row.point.published_values.get(curve.measure)) for row in curve.rows)
        figures = [(self._place(row), figure) for row, figure in published if figure is not None]
        self._mark(figures, "published", "*", color)

    def finish(self, label: str, curves: Sequence[MeasuredCurve]) -> None:
        """Give the axes their scales and words, and add the legend."""
        axes = self._axes
        axes.set_xlabel("devices (n)" if self._axis == DEVICES else self._axis)
        axes.set_ylabel(textwrap.fill(replace_unprintable(label), 38))
        self._scale_places()
        self._scale_values(curves)
        if entries := self._legend | self._notes:
            turned = [
                len(tick.get_text()) for tick in axes.get_xticklabels() if tick.get_rotation()
            ]
            inches = 0.55 + 0.033 * max(turned, default=0)
            below = ScaledTranslation(0, -inches, axes.figure.dpi_scale_trans)
            names = shorten_labels([*map(replace_unprintable, entries)], 2 * self._letters)
            axes.legend(
                entries.values(),
                [textwrap.fill(name, self._letters) for name in names],
                loc="upper left",
                bbox_to_anchor=(0, 0),
                bbox_transform=axes.transAxes + below,
                borderaxespad=0,
                frameon=False,
                handlelength=3.5,
                fontsize=9,
            )

    def _place(self, row: PointResults) -> Any:
        value = row.point.values[self._axis]
        return value if self._is_scale else self._values.index(format_option_value(value))

    def _theory(self, curve: MeasuredCurve) -> str:
        """Draw the law that the lecture declares, if it has a formula; return it in words."""
        if (law := curve.declared_growth) is None:
            return ""
        points = [(self._place(row), row.point.config.devices) for row, _ in curve.measured_rows]
        if self._axis == DEVICES:
            first, last = points[0][0], points[-1][0]
            ratio = (last / first) ** (1 / _THEORY_POINTS)
            points = [(first * ratio**step,) * 2 for step in range(_THEORY_POINTS + 1)]
        known = [(place, value) for place, n in points if (value := law.evaluate(n)) is not None]
        if known:
            is_point = known[0][0] == known[-1][0] or not self._is_ordered
            looks: Any = {"marker": "_", "markersize": 24, "linestyle": "none"} if is_point else {}
            places, values = zip(*known, strict=True)
            (line,) = self._axes.plot(
                places, values, color="black", linewidth=0.6, zorder=3, **looks
            )
            self._notes["theory"] = line
        return f" (theory: {law.text})"

    def _mark(self, points: list[tuple[Any, float]], name: str, marker: str, color: str) -> None:
        looks: Any = {"marker": marker, "markersize": 12, "linestyle": "none", "mfc": "none"}
        if points:
            self._axes.plot(*zip(*points, strict=True), color=color, **looks)
            self._notes[name] = Line2D([], [], color="black", **looks)

    def _scale_places(self) -> None:
        axes, values = self._axes, self._values
        if not self._is_scale:
            is_long = len(values) * max(map(len, values)) > 60
            names = shorten_labels([*map(replace_unprintable, values)], _TICK_LETTERS)
            looks: Any = {"rotation": 25, "ha": "right"} if is_long else {}
            axes.set_xticks(range(len(values)), names, **looks)
            axes.set_xlim(-0.5, len(values) - 0.5)
            return
        gaps = [later - earlier for earlier, later in pairwise(values)]
        is_crowded = bool(gaps) and min(gaps) < (values[-1] - values[0]) / 25
        if values[0] > 0 and values[-1] >= _WIDE_RANGE * values[0] and gaps[-1] > 10 * gaps[0]:
            axes.set_xscale("log")
            axes.set_xlabel(f"{axes.get_xlabel()}, logarithmic scale")
            axes.xaxis.set_minor_locator(NullLocator())
            axes.xaxis.set_major_formatter(_PLAIN)
            is_crowded = False
        elif all(type(value) is int for value in values):
            axes.xaxis.set_major_locator(MaxNLocator(integer=True, steps=[1, 2, 5, 10]))
        if len(values) <= _MOST_TICKS and not is_crowded:
            axes.set_xticks(values, [*map(format_option_value, values)])

    def _scale_values(self, curves: Sequence[MeasuredCurve]) -> None:
        axes, means = self._axes, [told.mean for curve in curves for _, told in curve.measured_rows]
        if curves[0].is_proportion:
            axes.set_ylim(-0.04, 1.04)
            axes.yaxis.set_major_formatter(PercentFormatter(1, symbol=" %"))
            return
        if min(means) > 0 and max(means) >= _WIDE_RANGE * min(means) and self._is_log(curves):
            axes.set_yscale("log")
            axes.set_ylabel(f"{axes.get_ylabel()}\n(logarithmic scale)")
        elif min(means) >= 0:
            top = max(axes.get_ylim()[1], 1.1 * max(means)) if max(means) else 1
            axes.set_ylim(-0.02 * top, top)
            axes.yaxis.set_major_locator(MaxNLocator(7, steps=[1, 2, 5, 10], integer=top > 3))
        axes.yaxis.set_major_formatter(_PLAIN)

    def _is_log(self, curves: Sequence[MeasuredCurve]) -> bool:
        """Return whether a linear scale would bend a straight line, or hide a whole curve."""
        tops = [max(told.mean for _, told in curve.measured_rows) for curve in curves]
        return self._axes.get_xscale() == "log" or max(tops) >= _WIDE_RANGE * min(tops)


_PLAIN = FuncFormatter(lambda value, _: f"{value:,.10g}")
