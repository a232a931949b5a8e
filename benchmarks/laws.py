"""How often the fit names the correct growth rate of a synthetic program.

    python3 -m benchmarks.laws [SEED]

The rows marked "held out" use programs and noise that the thresholds were not tuned on.
"""

from __future__ import annotations

import math
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import cache
from typing import Any, NamedTuple

import numpy as np

from benchmarks.measuring import report
from emulators.experiments.fit import GrowthFit, fit_growth_rate
from emulators.experiments.growth_curves import Array

Cost = Callable[[int], float]
Noise = Callable[[np.random.Generator, Array, float], Array]
"""Gives the values of one seed at all sizes, from their means and the relative noise."""


def harmonic(n: int) -> float:
    """Return the nth harmonic number."""
    return sum(1 / i for i in range(1, n + 1))


def depth(n: int, base: int = 2) -> int:
    """Return the logarithm, rounded up."""
    return math.ceil(math.log(n, base) - 1e-9)


@cache
def grid(n: int) -> float:
    """Return three times the mean size of a row and a column, with n devices in a square grid."""
    rows, columns = np.divmod(np.arange(n), math.ceil(math.sqrt(n)))
    return 3 * float(np.mean(np.bincount(rows)[rows] + np.bincount(columns)[columns] - 1))


PLAIN: dict[str, tuple[str, Cost]] = {
    "7": ("constant", lambda n: 7),
    "3 log n": ("logarithmic", lambda n: 3 * math.log2(n)),
    "4√n": ("square root", lambda n: 4 * math.sqrt(n)),
    "2n": ("linear", lambda n: 2 * n),
    "n log n": ("n log n", lambda n: n * math.log2(n)),
    "n²": ("quadratic", lambda n: n * n),
}
TEXTBOOK: dict[str, tuple[str, Cost]] = {
    "n·Hₙ": ("n log n", lambda n: n * harmonic(n)),
    "log n!": ("n log n", lambda n: math.lgamma(n + 1) / math.log(2)),
    "n(n - 1)/2": ("quadratic", lambda n: n * (n - 1) / 2),
    "(n - 1)⌈log n⌉": ("n log n", lambda n: (n - 1) * depth(n)),
    "sum of depths": ("n log n", lambda n: sum(i.bit_length() - 1 for i in range(1, n + 1))),
    "Hₙ": ("logarithmic", harmonic),
    "⌈log n⌉": ("logarithmic", depth),
    "2n - 2": ("linear", lambda n: 2 * n - 2),
    "grid quorum": ("square root", grid),
    "6√n - 3": ("square root", lambda n: 6 * math.sqrt(n) - 3),
}
HIDDEN: dict[str, tuple[str, Cost]] = {
    "1000 + n": ("linear", lambda n: 1000 + n),
    "n + n²/100": ("quadratic", lambda n: n + n * n / 100),
    "100 + log n": ("logarithmic", lambda n: 100 + math.log2(n)),
}
LAWLESS: dict[str, tuple[str, Cost]] = {
    "n^1.5": ("", lambda n: n**1.5),
    "n³": ("", lambda n: n**3),
    "2ⁿ": ("", lambda n: 2.0**n),
    "n² log n": ("", lambda n: n * n * math.log2(n)),
    "1/n": ("", lambda n: 1 / n),
    "1 - 1/n": ("", lambda n: 1 - 1 / n),
    "min(n, 12)": ("", lambda n: min(n, 12)),
    "n mod 5": ("", lambda n: n % 5),
    "a jump": ("", lambda n: 10 if n < 14 else 30),
}
ASIDE: dict[str, tuple[str, Cost]] = {
    "40": ("constant", lambda n: 40),
    "2⌈log₃ n⌉ + 1": ("logarithmic", lambda n: 2 * depth(n, 3) + 1),
    "mean depth": ("logarithmic", lambda n: sum(i.bit_length() for i in range(1, n + 1)) / n),
    "√(πn/2) + 2/3": ("square root", lambda n: math.sqrt(math.pi * n / 2) + 2 / 3),
    "⌈√(2n)⌉": ("square root", lambda n: math.ceil(math.sqrt(2 * n))),
    "3n + 2⌈log n⌉": ("linear", lambda n: 3 * n + 2 * depth(n)),
    "⌊2n/3⌋ + 1": ("linear", lambda n: 2 * n // 3 + 1),
    "quicksort": ("n log n", lambda n: 2 * (n + 1) * harmonic(n) - 4 * n),
    "merge sort": ("n log n", lambda n: n * depth(n) - 2 ** depth(n) + 1),
    "⌊n²/4⌋ + 3n": ("quadratic", lambda n: n * n // 4 + 3 * n),
    "n²(n - 1)": ("", lambda n: n * n * (n - 1)),
    "1.3ⁿ": ("", lambda n: 1.3**n),
    "n/(n + 4)": ("", lambda n: n / (n + 4)),
}


def walk(draws: np.random.Generator, means: Array, share: float) -> Array:
    """Return sums of the same draws: a random walk, with the share as its noise in the middle."""
    steps = np.abs(np.diff(means, prepend=0))
    errors = np.cumsum(draws.normal(0, np.sqrt(steps)))
    return means + errors * float(share * np.median(means) / np.sqrt(np.median(np.cumsum(steps))))


def poisson(draws: np.random.Generator, means: Array, share: float) -> Array:
    """Return counts, in such a unit that the share is their noise in the middle."""
    unit = np.median(means) * share**2
    return draws.poisson(np.minimum(means / unit, 1e15)).astype(float) * float(unit)


def drift(draws: np.random.Generator, means: Array, share: float) -> Array:
    """Return values with a factor that changes slowly from size to size."""
    errors = [draws.normal()]
    while len(errors) < len(means):
        errors.append(0.8 * errors[-1] + 0.6 * draws.normal())
    return means * (1 + share * np.array(errors))


NOISES: dict[str, Noise] = {
    "factor": lambda d, m, s: m * d.normal(1, s, len(m)),
    "added": lambda d, m, s: m + d.normal(0, s * np.median(m), len(m)),
    "Poisson": poisson,
    "binomial": lambda d, m, s: m * d.binomial(round(s**-2), 0.5, len(m)) * 2 / round(s**-2),
    "geometric": lambda d, m, s: m * (1 + s * (d.geometric(0.2, len(m)) - 5) / 4.5),
    "walk": walk,
    "same factor": lambda d, m, s: m * (d.normal(1, s) + d.normal(0, s / 4, len(m))),
    "same offset": lambda d, m, s: m + s * np.median(m) * (d.normal() + d.normal(0, 0.25, len(m))),
}
OUTLIERS: dict[str, Noise] = {
    "outliers": lambda d, m, s: m * d.normal(1, s, len(m)) * (1 + 9 * (d.random(len(m)) < 0.01))
}
WHOLE: dict[str, Noise] = {"rounded": lambda d, m, s: np.round(m + d.normal(0, 0.5, len(m)))}
NOISES_ASIDE: dict[str, Noise] = {
    "log-normal": lambda d, m, s: m * d.lognormal(0, s, len(m)),
    "Student": lambda d, m, s: m * (1 + s * d.standard_t(3, len(m)) / 1.7),
    "drift": drift,
}
NO_NOISE: dict[str, Noise] = {"none": lambda d, m, s: m}

USUAL = (range(3, 31), [4, 8, 16, 32, 64, 128, 256])
SCANT = (range(3, 11), range(17, 33), range(10, 41, 5), [3, 5, 8, 12, 20], [4, 16, 64], *USUAL)


class Group(NamedTuple):
    """A row of the table: each trial draws one of everything."""

    programs: dict[str, tuple[str, Cost]]
    noises: dict[str, Noise]
    trials: int
    shares: Sequence[float] = (0.05, 0.1, 0.2)
    seeds: Sequence[int] = (10, 20)
    sizes: Sequence[Sequence[int]] = USUAL


KNOWN = PLAIN | TEXTBOOK
GROUPS = {
    "with a rate, no noise": Group(KNOWN | HIDDEN, NO_NOISE, 100, seeds=[1, 3]),
    "the six, 5 % noise": Group(PLAIN, NOISES, 200, [0.05]),
    "the six, 10 %": Group(PLAIN, NOISES, 200, [0.1]),
    "the six, 20 %": Group(PLAIN, NOISES, 200, [0.2]),
    "textbook costs, 5-20 %": Group(TEXTBOOK, NOISES, 200),
    "10-60 %, 1-5 seeds, few sizes": Group(
        KNOWN, NOISES, 300, (0.1, 0.3, 0.6), (1, 2, 3, 5), SCANT
    ),
    "2-10 %, 1-5 seeds": Group(KNOWN, NOISES, 200, (0.02, 0.05, 0.1), (1, 2, 3, 5)),
    "whole numbers, 1-2 seeds, few sizes": Group(KNOWN, WHOLE, 200, seeds=(1, 2), sizes=SCANT),
    "rare outliers": Group(KNOWN, OUTLIERS, 100),
    "small leading term, 0.1-1 %": Group(HIDDEN, NOISES, 100, (0.001, 0.01)),
    "small leading term, 5-20 %": Group(HIDDEN, NOISES, 100),
    "without a rate, no noise": Group(LAWLESS, NO_NOISE, 50, seeds=[1, 3]),
    "without a rate, 5-20 %": Group(LAWLESS, NOISES, 200),
    "held out: no noise": Group(ASIDE, NO_NOISE, 100, seeds=[1, 3]),
    "held out: 5-20 %": Group(ASIDE, NOISES_ASIDE, 200),
    "held out: 10-60 %, 1-5 seeds, few sizes": Group(
        ASIDE, NOISES_ASIDE, 200, (0.1, 0.3, 0.6), (1, 2, 3, 5), SCANT
    ),
}
OUTCOMES = ("correct", "cannot tell", "none fits", "wrong")


class Trial(NamedTuple):
    """One measurement of a synthetic program."""

    program: str
    noise: str
    share: float
    seeds: int
    sizes: Sequence[int]

    def fitted(self, group: Group, draws: np.random.Generator) -> GrowthFit:
        """Measure and fit."""
        means = np.array([group.programs[self.program][1](n) for n in self.sizes], dtype=float)
        runs = [group.noises[self.noise](draws, means, self.share) for _ in range(self.seeds)]
        return fit_growth_rate(self.sizes, np.array(runs).T.tolist())


def trials(group: Group, draws: np.random.Generator) -> Iterator[Trial]:
    """Yield the trials of a group."""
    choices: list[Sequence[Any]] = [[*group.programs], [*group.noises]]
    choices += [group.shares, group.seeds, group.sizes]
    for _ in range(group.trials):
        yield Trial(*(choice[int(draws.integers(len(choice)))] for choice in choices))


def outcome(found: GrowthFit, growth: str) -> str:
    """Return the column in which an answer counts."""
    if found.growth:
        return "correct" if found.growth == growth else "wrong"
    return "cannot tell" if found.doubt.startswith("cannot tell") else "none fits"


def advised(trial: Trial, found: GrowthFit) -> Trial | None:
    """Return the trial with as many sizes up to the advised one, if one is advised."""
    _, advice, size = found.doubt.partition("measure up to ")
    if not advice:
        return None
    spaced = np.linspace if isinstance(trial.sizes, range) else np.geomspace
    sizes = spaced(trial.sizes[0], int(size), len(trial.sizes))
    return trial._replace(sizes=sorted({round(size) for size in sizes}))


def main(seed: int = 1) -> int:
    """Print the table, and the programs that were named wrongly or denied their law."""
    began = time.process_time()
    counts = {name: Counter[str]() for name in (*GROUPS, "the six, after “measure up to”")}
    *_, followed = counts.values()
    wrong = Counter[str]()
    for number, (name, group) in enumerate(GROUPS.items()):
        draws = np.random.default_rng([seed, number])
        for trial in trials(group, draws):
            growth = group.programs[trial.program][0]
            found = trial.fitted(group, draws)
            counts[name][outcome(found, growth)] += 1
            if outcome(found, growth) == "wrong" or (growth and not found.possible_growths):
                wrong[f"{trial.program} as {found.growth or 'no growth rate'} ({name})"] += 1
            if group.programs is PLAIN and (wider := advised(trial, found)):
                followed[outcome(wider.fitted(group, draws), growth)] += 1
    rows = [[name, *(str(count[each]) for each in OUTCOMES)] for name, count in counts.items()]
    report("Growth rates", ["programs", *OUTCOMES], rows)
    for case, count in wrong.items():
        print(f"- {count} × {case}")
    calls = sum(count.total() for count in counts.values())
    print(f"\nA call takes {1000 * (time.process_time() - began) / calls:.0f} ms.")
    return 0


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
