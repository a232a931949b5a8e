"""Summarizes a measure over several runs by its mean and a 95% confidence interval."""

from __future__ import annotations

import math
import statistics
from collections.abc import Sequence
from typing import NamedTuple

_Z_95 = 1.960
"""The critical value of the normal distribution for a two-sided 95% interval."""
# fmt: off
_T_95 = (
    12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228,
    2.201, 2.179, 2.160, 2.145, 2.131, 2.120, 2.110, 2.101, 2.093, 2.086,
    2.080, 2.074, 2.069, 2.064, 2.060, 2.056, 2.052, 2.048, 2.045, 2.042,
)
"""The same for Student's t with 1 to 30 degrees of freedom. A browser has no scipy to ask."""
# fmt: on


class Summary(NamedTuple):
    """Statistics of a measure over several runs. The field names are JSON keys.

    - `mean`: The sample mean.
    - `sd`: The sample standard deviation.
    - `min`: The smallest value.
    - `max`: The largest value.
    - `low`: The lower end of the 95% confidence interval for the true mean, if there is one.
    - `high`: The upper end of that interval.
    - `runs`: The number of values.
    """

    mean: float
    sd: float
    min: float
    max: float
    low: float | None
    high: float | None
    runs: int

    @property
    def margin(self) -> float:
        """The margin of error, which is half the width of the interval, or 0 if there is none."""
        if self.low is None or self.high is None:
            return 0.0
        return (self.high - self.low) / 2


def summarize_values(values: Sequence[float]) -> Summary:
    """Summarize numbers with Student's t interval. A single value has no interval."""
    count = len(values)
    if count == 1:
        value = values[0]
        return Summary(mean=value, sd=0.0, min=value, max=value, low=None, high=None, runs=1)
    mean = statistics.mean(values)
    deviation = statistics.stdev(values)
    degrees_of_freedom = count - 1
    if degrees_of_freedom <= len(_T_95):
        critical_t = _T_95[degrees_of_freedom - 1]
    else:  # Interpolate in 1 / degrees of freedom toward the normal distribution.
        critical_t = _Z_95 + (_T_95[-1] - _Z_95) * len(_T_95) / degrees_of_freedom
    margin = critical_t * deviation / math.sqrt(count)
    return Summary(mean, deviation, min(values), max(values), mean - margin, mean + margin, count)


def summarize_proportion(values: Sequence[float]) -> Summary:
    """Summarize zeros and ones with Wilson's score interval.

    Student's interval would have zero width for ten successes in ten runs, which prove little.
    """
    summary = summarize_values(values)
    proportion = summary.mean
    weight = _Z_95**2 / len(values)  # how strongly the center is pulled toward 1/2
    center = (proportion + weight / 2) / (1 + weight)
    margin = math.sqrt(weight * (proportion * (1 - proportion) + weight / 4)) / (1 + weight)
    low = max(0.0, center - margin)
    high = min(1.0, center + margin)
    # At 0 and 1, floating-point error could put the proportion just outside the interval.
    return summary._replace(low=min(low, proportion), high=max(high, proportion))
