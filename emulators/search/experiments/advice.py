"""Says what to measure next when the data leaves the growth rate open.

Noise calls for more seeds, and rates that look alike call for larger sizes. To find out how large,
the fitted curves are extrapolated until the gap between them would exceed the noise.
"""

from __future__ import annotations

from itertools import permutations

import numpy as np

from emulators.search.experiments.growth_curves import CONSTANT, curve_family, rival_family
from emulators.search.experiments.noisy_means import (
    P_REJECTED,
    FittedCurve,
    NoisyMeans,
    fit_nonnegative,
)

MAX_ADVICE_FACTOR = 100
"""The advice never suggests a size beyond this multiple of the largest measured size."""
ADVICE_MARGIN = 1.15
"""The advice aims at this multiple of the gap that just rejects a rival, so it usually suffices."""


def advise_more_data(sample: NoisyMeans) -> str:
    """Advise more seeds, or larger sizes if all seeds give the same values."""
    if sample.is_repeated and not sample.is_noisy:
        return advise_larger_sizes(sample)
    return "use more seeds"


def advise_larger_sizes(sample: NoisyMeans) -> str:
    """Return advice such as "measure up to 200", for at least four times the largest size."""
    target = list_round_sizes(4 * sample.sizes[-1])[0]
    return f"measure up to {target}"


def advise_separating_size(sample: NoisyMeans, contenders: dict[int, FittedCurve]) -> str:
    """Return advice on how to tell the remaining rates apart, such as "measure up to 200".

    `contenders` maps each rate to its fitted curve. The advised size is large enough whichever rate
    is the true one. If there is no such size, the advice is to collect more data.
    """
    if CONSTANT in contenders:
        return advise_more_data(sample)
    largest = sample.sizes[-1]
    for size in list_round_sizes(2 * largest):
        if size > MAX_ADVICE_FACTOR * largest:
            break
        if all(
            _would_reject_rival(sample, size, rate, contenders[rate], rival)
            for rate, rival in permutations(contenders, 2)
        ):
            return f"measure up to {size}"
    return advise_more_data(sample)


def _would_reject_rival(
    sample: NoisyMeans, max_size: int, rate: int, curve: FittedCurve, rival: int
) -> bool:
    """Predict whether measuring up to `max_size` would rule out the `rival` growth rate.

    This is a power analysis. It assumes that `curve`, the fit of `rate`, is the truth, and that the
    new experiment has the same number of sizes, similar spacing and the same relative noise.
    """
    sizes = sample.sizes
    # Even spacing puts the median near half the largest size, and geometric spacing far below it.
    is_evenly_spaced = np.median(sizes) > sizes[-1] / 3
    if is_evenly_spaced:
        new_sizes = np.linspace(sizes[0], max_size, len(sizes)).round()
    else:
        new_sizes = np.geomspace(sizes[0], max_size, len(sizes)).round()

    # Extrapolate the fitted curve to the new sizes.
    old_values = curve.values / sample.weights
    term_changes = np.subtract(curve_family(rate, new_sizes, sizes), curve_family(rate, sizes))
    new_values = old_values + curve.factors @ term_changes
    # The floor keeps the weights finite for a curve that passes through zero.
    floor = np.abs(old_values).max() / MAX_ADVICE_FACTOR
    weights = sample.weights * (np.abs(old_values) + floor) / (np.abs(new_values) + floor)

    # Test whether the rival's best imitation would miss it by more than the noise explains.
    imitation = fit_nonnegative(new_values * weights, rival_family(rival, rate, new_sizes), weights)
    expected_distance = np.sqrt(imitation.misfit) / ADVICE_MARGIN
    gap = sample.gap(curve, rival_family(rival, rate, sizes))
    direction = gap / np.linalg.norm(gap)
    return sample.tail_probability(expected_distance, direction, curve) < P_REJECTED


def list_round_sizes(minimum: float) -> list[int]:
    """Return the round sizes (1, 2, 5, 10, 20, 50 and so on) that are at least `minimum`.

    The list is ascending, and spans up to four powers of ten.
    """
    decade = int(np.log10(minimum))
    sizes = (digit * 10**power for power in range(decade, decade + 4) for digit in (1, 2, 5))
    return [size for size in sizes if size >= minimum]
