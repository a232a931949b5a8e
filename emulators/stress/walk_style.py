"""Style of a walk: what it draws once, so that its episodes are alike.

Many mistakes need the same thing to happen several times, to one device after another. Episodes
that were drawn one by one would seldom do that.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from random import Random
from typing import NamedTuple

NEVER = 1000


class Plot(NamedTuple):
    """What happens in an episode, after the first turning point of its favored device.

    That device has `beats` more timeouts, then gets `requests`, and has `last_beats`. From turning
    point number `cut` on it reaches only `few` others, and if it `is_deaf` hears none of them.
    """

    beats: int
    requests: int
    last_beats: int
    cut: int
    few: int
    is_deaf: bool

    @classmethod
    def drawn(cls, luck: Random) -> Plot:
        """Return a random plot."""
        return cls(
            luck.choice((0, 1, 2, 3)),
            luck.choice((0, 1, 1, 1, 2, 3)),
            luck.choice((0, 0, 1)),
            luck.choice((1, 2, 2, 2, 3, NEVER)),
            luck.choice((0, 0, 0, 1)),
            luck.random() < 0.5,
        )


class Style(NamedTuple):
    """The style of a walk. Each float is a probability."""

    episodes: int
    plot: Plot
    reminders: float
    """That a device gets late or old messages after a timeout or a request."""
    of_requests: float
    """That these are requests, and not messages of victims."""
    variety: float
    """That an episode has a plot of its own."""
    rivals: Sequence[int]
    """The victims that take turns as favored devices."""
    shuffle: float
    """That a message overtakes others."""
    lag: float
    """That a message within the group is late."""
    repeats: bool
    """Whether messages that have arrived may do so again."""
    minority: float
    """That a favored device reaches one victim too few for a majority."""
    mercy: int
    """How many favored devices that only answer are left in peace, for four that are cut off."""
    rivalry: float
    """That another victim times out together with the favored device."""
    revival: float
    """That all late messages within the group arrive."""
    reboots: float
    """That a victim which has heard the last favored device crashes."""
    cuts_short: float
    """That a victim crashes right after a send."""


def first_style(
    luck: Random, victims: Sequence[int], faults: Collection[str], has_others: bool
) -> Style:
    """Return the style of a walk from the beginning. With others, some have much work instead."""
    episodes, plot = luck.choice((4, 5, 7)), Plot.drawn(luck)
    start = episodes, plot, luck.choice((0, 0, 0.4, 0.8)), 0.2
    if has_others and luck.random() < 0.25:
        start = 2, Plot(0, luck.choice((8, 14)), 0, NEVER, 0, False), 0.5, 0.8
    return _completed(start, luck, victims, faults)


def later_style(luck: Random, victims: Sequence[int], faults: Collection[str]) -> Style:
    """Return the style of a walk that goes on from a rare state.

    Most only keep a request within a minority, and give the favored device old messages.
    """
    episodes, plot = luck.choice((1, 1, 2)), Plot.drawn(luck)
    start = episodes, plot, luck.choice((0.4, 1, 1)), 0.2
    if luck.random() >= 0.7:
        return _completed(start, luck, victims, faults)
    few = luck.randrange(max(1, len(victims) // 2))
    plot = Plot(luck.choice((1, 1, 2)), 1, 0, 2, few, False)
    style = _completed((episodes, plot, 1, 0), luck, victims, faults)
    style = style._replace(variety=0, lag=0, minority=0, rivalry=0, revival=0, cuts_short=0)
    return style._replace(reboots=style.reboots / 4, repeats="duplicate" in faults)


def _completed(
    start: tuple[int, Plot, float, float],
    luck: Random,
    victims: Sequence[int],
    faults: Collection[str],
) -> Style:
    may_crash = "crash" in faults or "restart" in faults
    return Style(
        *start,
        variety=luck.choice((0, 0.2, 0.5)),
        rivals=luck.sample(victims, 2) if luck.random() < 0.6 and len(victims) > 2 else victims,
        shuffle=luck.choice((0, 0, 0.3, 1)),
        lag=luck.choice((0, 0, 0, 0.1)),
        repeats=luck.choice((False, True, True, True)) and "duplicate" in faults,
        minority=luck.choice((0, 0, 0, 0, 0.8)),
        mercy=luck.choice((0, 0, 2, 12)),
        rivalry=luck.choice((0, 0, 0.3)),
        revival=luck.choice((0, 0, 0, 0.5)),
        reboots=luck.choice((0, 0.2, 0.8)) * may_crash,
        cuts_short=luck.choice((0, 0, 0, 0.1)) * may_crash,
    )
