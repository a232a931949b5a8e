"""How often the curve fitting of `sweep` names the correct growth rate of a synthetic program.

The rows marked "held out" use programs and noise that the thresholds were not tuned on.

In the held-out row with 5 to 20% noise, the sizes are 3 to 30 or 4 to 256, with 10 or 20 seeds.
With more noise, few seeds and few sizes, the fit nearly always cannot tell. Two of the held-out
programs are among the exact formulas that the fit knows.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import TypeVar

import numpy as np
from numpy.random import Generator

from benchmarks.support.command_line import make_parser, run_main
from benchmarks.support.measuring import Stopwatch
from benchmarks.support.synthetic_costs import (
    BASIC_COSTS,
    COMMON_NOISE_MODELS,
    COSTS_WITHOUT_KNOWN_RATE,
    HELD_OUT_COSTS,
    HELD_OUT_NOISE_MODELS,
    SMALL_LEADING_TERM_COSTS,
    TEXTBOOK_COSTS,
    CostFunction,
    NoiseModel,
    add_no_noise,
    add_outliers,
    add_rounding_noise,
)
from benchmarks.support.tables import print_table
from emulators.search.experiments.fit import GrowthFit, fit_growth_rate

T = TypeVar("T")

OUTCOMES = ("correct", "cannot tell", "none fits", "wrong")
ADVICE_ROW = "the six, after following the advice to measure larger sizes"
USUAL_SIZES = (range(3, 31), [4, 8, 16, 32, 64, 128, 256])
MOSTLY_FEW_SIZES = (
    range(3, 11),
    range(17, 33),
    range(10, 41, 5),
    [3, 5, 8, 12, 20],
    [4, 16, 64],
    *USUAL_SIZES,
)
FEW_SEEDS = (1, 2, 3, 5)
HIGH_NOISE_LEVELS = (0.1, 0.3, 0.6)
COMMON_COSTS = BASIC_COSTS + TEXTBOOK_COSTS


@dataclass(frozen=True)
class SyntheticSweep:
    """A sweep of a synthetic program: a cost function, measured with noise at several sizes."""

    cost: CostFunction
    noise_model: NoiseModel
    noise_level: float
    seed_count: int
    sizes: Sequence[int]

    def fit(self, rng: Generator) -> GrowthFit:
        """Draw the noisy measurements, and fit a growth rate to them."""
        costs = np.array([self.cost.evaluate(size) for size in self.sizes], dtype=float)
        values_by_seed = [
            self.noise_model(rng, costs, self.noise_level) for _ in range(self.seed_count)
        ]
        values_by_size = np.transpose(values_by_seed).tolist()
        return fit_growth_rate(self.sizes, values_by_size)

    def follow_advice(self, fit: GrowthFit) -> SyntheticSweep | None:
        """Return a sweep up to the larger size that a fit asks for, or None if it asks for none.

        The new sweep has about as many sizes, which are spaced evenly or geometrically as before.
        """
        _, _, advised_size = fit.doubt.partition("measure up to ")
        if not advised_size:
            return None
        make_sizes = np.linspace if isinstance(self.sizes, range) else np.geomspace
        sizes = make_sizes(self.sizes[0], int(advised_size), len(self.sizes))
        return replace(self, sizes=sorted({round(size) for size in sizes}))


@dataclass(frozen=True)
class SweepGroup:
    """A row of the table, which counts the outcomes of `sweep_count` random sweeps.

    The other fields list the choices from which the parameters of each sweep are drawn.
    """

    costs: Sequence[CostFunction]
    sweep_count: int
    noise_models: Sequence[NoiseModel] = COMMON_NOISE_MODELS
    noise_levels: Sequence[float] = (0.05, 0.1, 0.2)
    seed_counts: Sequence[int] = (10, 20)
    size_series: Sequence[Sequence[int]] = USUAL_SIZES

    def draw_sweep(self, rng: Generator) -> SyntheticSweep:
        """Return a random sweep from this group."""

        def choose(items: Sequence[T]) -> T:
            return items[int(rng.integers(len(items)))]

        return SyntheticSweep(
            cost=choose(self.costs),
            noise_model=choose(self.noise_models),
            noise_level=choose(self.noise_levels),
            seed_count=choose(self.seed_counts),
            sizes=choose(self.size_series),
        )


def make_noiseless_group(costs: Sequence[CostFunction], sweep_count: int) -> SweepGroup:
    """Return a group of sweeps that measure these costs exactly."""
    return SweepGroup(costs, sweep_count, noise_models=[add_no_noise], seed_counts=(1, 3))


GROUPS = {
    "with a growth rate, no noise": make_noiseless_group(
        COMMON_COSTS + SMALL_LEADING_TERM_COSTS, 100
    ),
    "the six growth rates, 5%": SweepGroup(BASIC_COSTS, 200, noise_levels=[0.05]),
    "the six growth rates, 10%": SweepGroup(BASIC_COSTS, 200, noise_levels=[0.1]),
    "the six growth rates, 20%": SweepGroup(BASIC_COSTS, 200, noise_levels=[0.2]),
    "textbook costs, 5-20%": SweepGroup(TEXTBOOK_COSTS, 200),
    "10-60%, 1-5 seeds, few sizes": SweepGroup(
        COMMON_COSTS,
        300,
        noise_levels=HIGH_NOISE_LEVELS,
        seed_counts=FEW_SEEDS,
        size_series=MOSTLY_FEW_SIZES,
    ),
    "2-10%, 1-5 seeds": SweepGroup(
        COMMON_COSTS, 200, noise_levels=(0.02, 0.05, 0.1), seed_counts=FEW_SEEDS
    ),
    "integers, 1-2 seeds, few sizes": SweepGroup(
        COMMON_COSTS,
        200,
        noise_models=[add_rounding_noise],
        seed_counts=(1, 2),
        size_series=MOSTLY_FEW_SIZES,
    ),
    "rare outliers": SweepGroup(COMMON_COSTS, 100, noise_models=[add_outliers]),
    "small leading term, 0.1-1%": SweepGroup(
        SMALL_LEADING_TERM_COSTS, 100, noise_levels=(0.001, 0.01)
    ),
    "small leading term, 5-20%": SweepGroup(SMALL_LEADING_TERM_COSTS, 100),
    "none of the six, no noise": make_noiseless_group(COSTS_WITHOUT_KNOWN_RATE, 50),
    "none of the six, 5-20%": SweepGroup(COSTS_WITHOUT_KNOWN_RATE, 200),
    "held out, no noise": make_noiseless_group(HELD_OUT_COSTS, 100),
    "held out, 5-20%": SweepGroup(HELD_OUT_COSTS, 200, noise_models=HELD_OUT_NOISE_MODELS),
    "held out, 10-60%, 1-5 seeds, few sizes": SweepGroup(
        HELD_OUT_COSTS,
        200,
        noise_models=HELD_OUT_NOISE_MODELS,
        noise_levels=HIGH_NOISE_LEVELS,
        seed_counts=FEW_SEEDS,
        size_series=MOSTLY_FEW_SIZES,
    ),
}
"""The rows of the table. A group's position is part of its seed, so add new ones at the end."""


def classify_fit(fit: GrowthFit, cost: CostFunction) -> str:
    """Return which of the `OUTCOMES` a fit has, given the cost function that was measured."""
    if fit.growth:
        return "correct" if fit.growth == cost.growth_rate else "wrong"
    if fit.doubt.startswith("cannot tell"):
        return "cannot tell"
    return "none fits"


def is_misleading(fit: GrowthFit, cost: CostFunction) -> bool:
    """Return whether a fit names a wrong growth rate, or rules out all although one applies."""
    if classify_fit(fit, cost) == "wrong":
        return True
    return bool(cost.growth_rate) and not fit.possible_growths


class FitTally:
    """Counts the outcomes of fits for each row of the table, and the misleading fits."""

    def __init__(self) -> None:
        self.outcomes_by_row: dict[str, Counter[str]] = defaultdict(Counter)
        self.misleading_fits: Counter[str] = Counter()

    def add_group(self, label: str, group: SweepGroup, rng: Generator) -> None:
        """Draw and fit the sweeps of a group, and count them in the row with this label."""
        for _ in range(group.sweep_count):
            sweep = group.draw_sweep(rng)
            fit = sweep.fit(rng)
            self.outcomes_by_row[label][classify_fit(fit, sweep.cost)] += 1
            if is_misleading(fit, sweep.cost):
                answer = fit.growth or "no growth rate"
                self.misleading_fits[f"{sweep.cost.name} as {answer} ({label})"] += 1
            if group.costs is BASIC_COSTS:
                self._add_advised_sweep(sweep, fit, rng)

    def _add_advised_sweep(self, sweep: SyntheticSweep, fit: GrowthFit, rng: Generator) -> None:
        """If a fit advises measuring larger sizes, do that, and count the new fit in its row."""
        larger_sweep = sweep.follow_advice(fit)
        if larger_sweep is not None:
            outcome = classify_fit(larger_sweep.fit(rng), sweep.cost)
            self.outcomes_by_row[ADVICE_ROW][outcome] += 1


def main(arguments: Sequence[str] = ()) -> None:
    """Print the outcomes for each group of sweeps, and list the misleading fits."""
    parser = make_parser("laws", __doc__)
    parser.add_argument("seed", nargs="?", type=int, default=1, help="seed of all draws (1)")
    options = parser.parse_args(arguments)

    tally = FitTally()
    with Stopwatch() as stopwatch:
        for position, (label, group) in enumerate(GROUPS.items()):
            tally.add_group(label, group, np.random.default_rng([options.seed, position]))

    rows = []
    for label in [*GROUPS, ADVICE_ROW]:
        counts = tally.outcomes_by_row[label]
        count_cells = [str(counts[outcome]) for outcome in OUTCOMES]
        rows.append([label, *count_cells])
    print_table("Growth rates", ["programs", *OUTCOMES], rows)
    print()
    for description, count in tally.misleading_fits.items():
        print(f"- {count} × {description}")
    fit_count = sum(counts.total() for counts in tally.outcomes_by_row.values())
    print(f"\nA fit takes {1e3 * stopwatch.seconds / fit_count:.0f} ms.")


if __name__ == "__main__":
    run_main(main)
