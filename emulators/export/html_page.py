"""A run as an HTML page that plays it."""

from __future__ import annotations

import html
from pathlib import Path
from typing import Any

import msgspec

from emulators.explanation.answer import Why
from emulators.visualization.packing import pack_description
from emulators.visualization.story import Story, illustrated

PLAYER = Path(__file__).with_name("player.html")
"""The page without a run, built from `player/`."""


def page_of(story: Story, why: Why | None = None, playing: object = None) -> str:
    """Return the HTML page of a story, with `why` it fails, and what `playing` it needs."""
    data = {
        "title": story.title,
        "about": story.about,
        "story": pack_description(illustrated(story)),
    }
    data |= {} if playing is None else {"playing": pack_description(playing)}
    return page(data | {"why": why.as_dict()} if why else data)


def page(data: dict[str, Any]) -> str:
    """Return the HTML page of a run. Texts of the program stay texts, whatever they contain."""
    title = html.escape(f"{data['title']}: {data['about']}")
    before, _, after = PLAYER.read_text(encoding="utf-8").partition(">DATA<")
    return (
        before.replace("<title>A run</title>", f"<title>{title}</title>")
        + f">{for_player(data)}<"
        + after
    )


def for_player(data: dict[str, Any]) -> str:
    """Return what the player reads of the data of a run. Not every run has a ``why``."""
    return in_html({name: data[name] for name in ("story", "why", "playing") if name in data})


def in_html(value: Any) -> str:
    """Return a value as JSON that stays text within a page, even in a script."""
    json = msgspec.json.encode(value).decode()
    for sign, code in (("<", "\\u003c"), (">", "\\u003e"), ("&", "\\u0026")):
        json = json.replace(sign, code)
    return json
