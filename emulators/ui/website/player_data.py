"""Encodes a run for the site's player: its story and, if a student can act, the device menus."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from msgspec import Struct

from emulators.engine.events.wording import format_action_title
from emulators.views.explanation.answer import Why
from emulators.views.export.html_page import encode_json_for_html
from emulators.views.visualization.description import Refusal, Step
from emulators.views.visualization.device_menu import Offer, list_offers
from emulators.views.visualization.packing import pack_description
from emulators.views.visualization.story import Story, illustrate_story

ActionLabel = tuple[int, str, str]
"""An action for the player: the first step that shows it, its kind, and its description."""
_Menu = tuple[Offer, ...]
_MenuCache = dict[tuple[int, tuple[str, ...], tuple[Refusal, ...]], _Menu]
"""Menus by the index of their device, its flags, and the actions that are refused for it."""


class Playing(Struct, frozen=True):
    """What a student can do in a story. web/site/src/player/offers.ts reads these fields."""

    menus: tuple[tuple[_Menu, ...], ...]
    """For each step, the menu of each device."""
    deeds: tuple[ActionLabel, ...]
    """The actions so far."""
    has_earlier: bool
    """Whether the run has steps before those of this page."""
    has_later: bool
    """Whether the run has steps after those of this page."""
    undo: str
    """The description of the action that Undo would take back, or an empty string."""
    redo: str
    """The description of the action that Redo would restore, or an empty string."""
    titles: tuple[tuple[str, str], ...] = tuple(
        (kind, format_action_title(kind)) for kind in ("pick", "drop", "repeat", "hold", "release")
    )
    """Each kind of action on a message, with the text of its button."""


def encode_story(story: Story, why: Why | None = None, playing: Playing | None = None) -> str:
    """Return the JSON that web/site/src/player/main.ts reads. `why` explains the run's failure."""
    data: dict[str, object] = {"story": pack_description(illustrate_story(story))}
    if why is not None:
        data["why"] = why.as_dict()
    if playing is not None:
        data["playing"] = pack_description(playing)
    return encode_json_for_html(data)


def encode_story_with_menus(
    story: Story,
    why: Why | None = None,
    actions: Sequence[ActionLabel] = (),
    *,
    has_earlier: bool = False,
    has_later: bool = False,
    undo: str = "",
    redo: str = "",
) -> str:
    """Return a story as JSON for the player, with the menus of its devices.

    `why` explains the failure of the run. `Playing` describes the other parameters.
    """
    menus = tuple(_iter_menus(story.steps))
    playing = Playing(menus, tuple(actions), has_earlier, has_later, undo, redo)
    return encode_story(story, why, playing)


def _iter_menus(steps: Sequence[Step]) -> Iterator[tuple[_Menu, ...]]:
    """Yield for each step the menus of all devices. Few steps change one, so they are cached."""
    cache: _MenuCache = {}
    previous_context = None
    for step in steps:
        device_names = [view.name for view in step.devices]
        context = (step.network.splits, step.requests, device_names)  # All menus depend on these.
        if context != previous_context:
            cache.clear()
            previous_context = context
        yield _build_menus(step, cache)


def _build_menus(step: Step, cache: _MenuCache) -> tuple[_Menu, ...]:
    refusals_by_device: defaultdict[int, list[Refusal]] = defaultdict(list)
    for refusal in step.refusals:
        refusals_by_device[refusal.device].append(refusal)
    for request in step.requests:
        if request.also_offered_at is not None:
            refusals_by_device[request.also_offered_at] += refusals_by_device[request.device]
    menus = []
    for view in step.devices:
        key = (view.index, view.flags, tuple(refusals_by_device[view.index]))
        if key not in cache:
            cache[key] = tuple(list_offers(step, view.index))
        menus.append(cache[key])
    return tuple(menus)
