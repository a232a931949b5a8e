"""The page of a run in which a student can act. player/src/offers.ts reads what it has for that."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from msgspec import Struct

from emulators.explanation.answer import Why
from emulators.export.html_page import render_story_page
from emulators.visualization.description import Step
from emulators.visualization.device_menu import Offer, list_offers
from emulators.visualization.refusal import Refusal
from emulators.visualization.story import Story

_Menu = tuple[Offer, ...]


class Playing(Struct, frozen=True):
    """What a student can do in a story. `menus` has for each step the menu of each device.

    `deeds` are the actions so far: the step that shows each, its kind and its words. There is a
    page before this one if the run `has_earlier` steps, and one after it if it `has_later` ones.
    `undo` and `redo` describe the actions that these buttons are about, if there are any.
    """

    menus: tuple[tuple[_Menu, ...], ...]
    deeds: tuple[tuple[int, str, str], ...]
    has_earlier: bool
    has_later: bool
    undo: str
    redo: str


def site_page(
    story: Story,
    why: Why | None = None,
    deeds: Sequence[tuple[int, str, str]] = (),
    *,
    has_earlier: bool = False,
    has_later: bool = False,
    undo: str = "",
    redo: str = "",
) -> str:
    """Return the page of a story with the menus of its devices."""
    playing = Playing(tuple(_menus(story.steps)), tuple(deeds), has_earlier, has_later, undo, redo)
    return render_story_page(story, why, playing=playing)


def _menus(steps: Sequence[Step]) -> Iterator[tuple[_Menu, ...]]:
    """Return the menus of each step. Few steps change one, and what is unchanged is made once."""
    cache: dict[tuple[int, tuple[str, ...], tuple[Refusal, ...]], _Menu] = {}
    previous_situation = None
    for step in steps:
        situation = (step.network.splits, step.requests, [view.name for view in step.devices])
        if situation != previous_situation:
            cache.clear()
            previous_situation = situation
        refusals: defaultdict[int, list[Refusal]] = defaultdict(list)
        for refusal in step.refusals:
            refusals[refusal.device].append(refusal)
        menus = []
        for view in step.devices:
            key = (view.index, view.flags, tuple(refusals[view.index]))
            if key not in cache:
                cache[key] = tuple(list_offers(step, view.index))
            menus.append(cache[key])
        yield tuple(menus)
