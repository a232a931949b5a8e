"""Style of a walk: what it draws once, so that its episodes are alike.

Many mistakes need the same thing to happen several times, to one device after another. Episodes
that were drawn one by one would seldom do that.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from random import Random
from typing import NamedTuple

NO_CUT = 1000


class EpisodePlan(NamedTuple):
    """What happens in an episode, after the first turning point of its favored device.

    That device has `timeouts_before` more timeouts, then gets `requests`, and has `timeouts_after`. From turning
    point number `cut_at_turn` on it reaches only `peers_after_cut` others, and if it `cuts_incoming` hears none of them.
    """

    timeouts_before: int
    requests: int
    timeouts_after: int
    cut_at_turn: int
    peers_after_cut: int
    cuts_incoming: bool

    @classmethod
    def draw(cls, luck: Random) -> EpisodePlan:
        """Return a random plot."""
        return cls(
            luck.choice((0, 1, 2, 3)),
            luck.choice((0, 1, 1, 1, 2, 3)),
            luck.choice((0, 0, 1)),
            luck.choice((1, 2, 2, 2, 3, NO_CUT)),
            luck.choice((0, 0, 0, 1)),
            luck.random() < 0.5,
        )


class EpisodeStyle(NamedTuple):
    """The style of a walk. Each float is a probability."""

    episodes: int
    plan: EpisodePlan
    stale_message_rate: float
    """That a device gets late or old messages after a timeout or a request."""
    stale_request_share: float
    """That these are requests, and not messages of victims."""
    new_plan_rate: float
    """That an episode has a plot of its own."""
    candidates: Sequence[int]
    """The victims that take turns as favored devices."""
    reorder_rate: float
    """That a message overtakes others."""
    delay_rate: float
    """That a message within the group is late."""
    allows_duplicates: bool
    """Whether messages that have arrived may do so again."""
    minority_rate: float
    """That a favored device reaches one victim too few for a majority."""
    no_cut_weight: int
    """How many favored devices that only answer are left in peace, for four that are cut off."""
    rival_timeout_rate: float
    """That another victim times out together with the favored device."""
    late_delivery_rate: float
    """That all late messages within the group arrive."""
    crash_rate: float
    """That a victim which has heard the last favored device crashes."""
    crash_after_send_rate: float
    """That a victim crashes right after a send."""


def draw_initial_style(
    luck: Random, victims: Sequence[int], faults: Collection[str], has_others: bool
) -> EpisodeStyle:
    """Return the style of a walk from the beginning. With others, some have much work instead."""
    episodes, plot = luck.choice((4, 5, 7)), EpisodePlan.draw(luck)
    start = episodes, plot, luck.choice((0, 0, 0.4, 0.8)), 0.2
    if has_others and luck.random() < 0.25:
        start = 2, EpisodePlan(0, luck.choice((8, 14)), 0, NO_CUT, 0, False), 0.5, 0.8
    return _completed(start, luck, victims, faults)


def draw_resumed_style(
    luck: Random, victims: Sequence[int], faults: Collection[str]
) -> EpisodeStyle:
    """Return the style of a walk that goes on from a rare state.

    Most only keep a request within a minority, and give the favored device old messages.
    """
    episodes, plot = luck.choice((1, 1, 2)), EpisodePlan.draw(luck)
    start = episodes, plot, luck.choice((0.4, 1, 1)), 0.2
    if luck.random() >= 0.7:
        return _completed(start, luck, victims, faults)
    few = luck.randrange(max(1, len(victims) // 2))
    plot = EpisodePlan(luck.choice((1, 1, 2)), 1, 0, 2, few, False)
    style = _completed((episodes, plot, 1, 0), luck, victims, faults)
    style = style._replace(
        new_plan_rate=0,
        delay_rate=0,
        minority_rate=0,
        rival_timeout_rate=0,
        late_delivery_rate=0,
        crash_after_send_rate=0,
    )
    return style._replace(crash_rate=style.crash_rate / 4, allows_duplicates="duplicate" in faults)


def _completed(
    start: tuple[int, EpisodePlan, float, float],
    luck: Random,
    victims: Sequence[int],
    faults: Collection[str],
) -> EpisodeStyle:
    may_crash = "crash" in faults or "restart" in faults
    return EpisodeStyle(
        *start,
        new_plan_rate=luck.choice((0, 0.2, 0.5)),
        candidates=luck.sample(victims, 2) if luck.random() < 0.6 and len(victims) > 2 else victims,
        reorder_rate=luck.choice((0, 0, 0.3, 1)),
        delay_rate=luck.choice((0, 0, 0, 0.1)),
        allows_duplicates=luck.choice((False, True, True, True)) and "duplicate" in faults,
        minority_rate=luck.choice((0, 0, 0, 0, 0.8)),
        no_cut_weight=luck.choice((0, 0, 2, 12)),
        rival_timeout_rate=luck.choice((0, 0, 0.3)),
        late_delivery_rate=luck.choice((0, 0, 0, 0.5)),
        crash_rate=luck.choice((0, 0.2, 0.8)) * may_crash,
        crash_after_send_rate=luck.choice((0, 0, 0, 0.1)) * may_crash,
    )
