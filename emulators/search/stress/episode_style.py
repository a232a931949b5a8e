"""The random parameters that the step adversary draws once for a run, so its episodes are alike.

Many bugs need the same thing to happen several times, to one device after another. Episodes that
were drawn independently would rarely do that. `step_adversary` explains episodes, favored devices
and turning points.

A value that appears several times among the choices of a draw is that much more likely.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from random import Random
from typing import NamedTuple

NO_CUT = 1000
"""A value for `cut_at_turn` that is never reached, so the favored device is not cut off."""
_BUSY_RUN_SHARE = 0.25
"""The share of initial runs with clients that have few episodes with many requests."""
_FOCUSED_RUN_SHARE = 0.7
"""The share of resumed runs that are focused. See `draw_resumed_style`."""
_TWO_CANDIDATES_SHARE = 0.6
"""The share of runs in which only two victims take turns as the favored device."""


class EpisodePlan(NamedTuple):
    """What happens in an episode after the first turning point of its favored device."""

    timeouts_before: int
    """How often the favored device times out before it gets requests."""
    requests: int
    """How many requests it gets from clients."""
    timeouts_after: int
    """How often it times out after the requests."""
    cut_at_turn: int
    """The number of the turning point at which it is cut off."""
    peers_after_cut: int
    """How many other victims it still reaches after the cut."""
    cuts_incoming: bool
    """Whether it also stops hearing from those victims."""

    @classmethod
    def draw(cls, luck: Random) -> EpisodePlan:
        """Draw a plan from the random number generator `luck`. Repeated choices are more likely."""
        return cls(
            timeouts_before=luck.choice((0, 1, 2, 3)),
            requests=luck.choice((0, 1, 1, 1, 2, 3)),
            timeouts_after=luck.choice((0, 0, 1)),
            cut_at_turn=luck.choice((1, 2, 2, 2, 3, NO_CUT)),
            peers_after_cut=luck.choice((0, 0, 0, 1)),
            cuts_incoming=luck.random() < 0.5,
        )


class EpisodeStyle(NamedTuple):
    """The parameters that all episodes of a run share."""

    episodes: int
    """How many episodes the run has."""
    plan: EpisodePlan
    """The plan that most of them follow."""
    stale_message_rate: float
    """The probability that a device gets late or repeated messages after a timeout or a request."""
    stale_request_share: float
    """The probability that those messages are requests of clients, not messages of victims."""
    new_plan_rate: float
    """The probability that an episode draws a different plan."""
    candidates: Sequence[int]
    """The victims that take turns as the favored device."""
    reorder_rate: float
    """The probability that a message overtakes others."""
    delay_rate: float
    """The probability that a message is late even though both of its ends are connected."""
    allows_duplicates: bool
    """Whether a message that has arrived may arrive again."""
    minority_rate: float
    """The probability that the favored device reaches one victim too few for a majority."""
    no_cut_weight: int
    """How many favored devices that only answer requests are spared, for four that are cut off."""
    rival_timeout_rate: float
    """The probability that another victim times out together with the favored device."""
    late_delivery_rate: float
    """The probability that an episode starts by releasing the late messages within its group."""
    crash_rate: float
    """The probability that a victim crashes if it has heard from the last favored device."""
    crash_after_send_rate: float
    """The probability that a victim crashes right after a send."""


def draw_initial_style(
    luck: Random, victims: Sequence[int], faults: Collection[str], has_others: bool
) -> EpisodeStyle:
    """Draw the style of a run that starts from the beginning, using the generator `luck`.

    `has_others` says whether there are clients besides the victims. If so, some runs have two
    episodes with many requests instead of many episodes.
    """
    episodes = luck.choice((4, 5, 7))
    plan = EpisodePlan.draw(luck)
    stale_message_rate = luck.choice((0, 0, 0.4, 0.8))
    if has_others and luck.random() < _BUSY_RUN_SHARE:
        busy_plan = EpisodePlan(
            timeouts_before=0,
            requests=luck.choice((8, 14)),
            timeouts_after=0,
            cut_at_turn=NO_CUT,
            peers_after_cut=0,
            cuts_incoming=False,
        )
        style = _draw_style(luck, victims, faults, busy_plan, episodes=2, stale_message_rate=0.5)
        return style._replace(stale_request_share=0.8)
    return _draw_style(luck, victims, faults, plan, episodes, stale_message_rate)


def draw_resumed_style(
    luck: Random, victims: Sequence[int], faults: Collection[str]
) -> EpisodeStyle:
    """Draw the style of a run that resumes from a rare state, using the generator `luck`.

    Most such runs are focused: they keep one request within a minority, give the favored device
    stale messages, and have few other faults.
    """
    episodes = luck.choice((1, 1, 2))
    plan = EpisodePlan.draw(luck)
    stale_message_rate = luck.choice((0.4, 1, 1))
    is_focused = luck.random() < _FOCUSED_RUN_SHARE
    if not is_focused:
        return _draw_style(luck, victims, faults, plan, episodes, stale_message_rate)

    minority_peers = luck.randrange(max(1, len(victims) // 2))
    focused_plan = EpisodePlan(
        timeouts_before=luck.choice((1, 1, 2)),
        requests=1,
        timeouts_after=0,
        cut_at_turn=2,
        peers_after_cut=minority_peers,
        cuts_incoming=False,
    )
    style = _draw_style(luck, victims, faults, focused_plan, episodes, stale_message_rate=1)
    return style._replace(
        stale_request_share=0,
        new_plan_rate=0,
        delay_rate=0,
        allows_duplicates="duplicate" in faults,
        minority_rate=0,
        rival_timeout_rate=0,
        late_delivery_rate=0,
        crash_rate=style.crash_rate / 4,
        crash_after_send_rate=0,
    )


def _draw_style(
    rng: Random,
    victims: Sequence[int],
    faults: Collection[str],
    plan: EpisodePlan,
    episodes: int,
    stale_message_rate: float,
) -> EpisodeStyle:
    """Draw the remaining parameters of a style, and switch off what the `faults` do not allow."""
    # A value that appears several times among the choices is that much more likely.
    style = EpisodeStyle(
        episodes=episodes,
        plan=plan,
        stale_message_rate=stale_message_rate,
        stale_request_share=0.2,
        new_plan_rate=rng.choice((0, 0.2, 0.5)),
        candidates=_draw_candidates(rng, victims),
        reorder_rate=rng.choice((0, 0, 0.3, 1)),
        delay_rate=rng.choice((0, 0, 0, 0.1)),
        allows_duplicates=rng.choice((False, True, True, True)) and "duplicate" in faults,
        minority_rate=rng.choice((0, 0, 0, 0, 0.8)),
        no_cut_weight=rng.choice((0, 0, 2, 12)),
        rival_timeout_rate=rng.choice((0, 0, 0.3)),
        late_delivery_rate=rng.choice((0, 0, 0, 0.5)),
        crash_rate=rng.choice((0, 0.2, 0.8)),
        crash_after_send_rate=rng.choice((0, 0, 0, 0.1)),
    )
    if "crash" in faults or "restart" in faults:
        return style
    return style._replace(crash_rate=0, crash_after_send_rate=0)


def _draw_candidates(rng: Random, victims: Sequence[int]) -> Sequence[int]:
    """Draw the victims that take turns as the favored device: often just two, and otherwise all."""
    if rng.random() < _TWO_CANDIDATES_SHARE and len(victims) > 2:
        return rng.sample(victims, 2)
    return victims
