"""Summary of a measure over several runs: its mean, and the 95 % confidence interval of that."""

from __future__ import annotations

import math
import statistics
from collections.abc import Sequence
from typing import NamedTuple

_NORMAL = 1.960
_STUDENT = (
    *(12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228),
    *(2.201, 2.179, 2.160, 2.145, 2.131, 2.120, 2.110, 2.101, 2.093, 2.086),
    *(2.080, 2.074, 2.069, 2.064, 2.060, 2.056, 2.052, 2.048, 2.045, 2.042),
)
"""The textbook's table of Student's t for 1 to 30 degrees of freedom: a browser has no scipy."""


class Summary(NamedTuple):
    """The values of some `runs`. `low` and `high` bound their true mean; one run bounds nothing."""

    mean: float
    sd: float
    min: float
    max: float
    low: float | None
    high: float | None
    runs: int

    @property
    def margin(self) -> float:
        """Half the width of the interval."""
        return 0.0 if self.low is None or self.high is None else (self.high - self.low) / 2


def summarize_values(values: Sequence[float]) -> Summary:
    """Return the summary of some numbers, with Student's interval."""
    count, least, most = len(values), min(values), max(values)
    if count == 1:
        return Summary(least, 0.0, least, most, None, None, 1)
    mean, deviation = statistics.mean(values), statistics.stdev(values)
    margin = _student(count - 1) * deviation / math.sqrt(count)
    return Summary(mean, deviation, least, most, mean - margin, mean + margin, count)


def summarize_proportion(values: Sequence[float]) -> Summary:
    """Return the summary of zeros and ones, with Wilson's interval: ten of ten prove little."""
    plain, weight = summarize_values(values), _NORMAL**2 / len(values)
    middle = (plain.mean + weight / 2) / (1 + weight)
    margin = math.sqrt(weight * (plain.mean * (1 - plain.mean) + weight / 4)) / (1 + weight)
    low, high = max(0.0, middle - margin), min(1.0, middle + margin)
    return plain._replace(low=min(low, plain.mean), high=max(high, plain.mean))


def _student(freedom: int) -> float:
    if freedom <= len(_STUDENT):
        return _STUDENT[freedom - 1]
    return _NORMAL + (_STUDENT[-1] - _NORMAL) * len(_STUDENT) / freedom  # as tables say to
