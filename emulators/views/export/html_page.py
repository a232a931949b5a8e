"""Renders a run as a self-contained HTML page that plays it."""

from __future__ import annotations

import html
from pathlib import Path
from typing import Any

import msgspec

from emulators.engine.events.wording import wording_of
from emulators.engine.scenarios.fault_kinds import NETWORK_FAULT_EVENTS
from emulators.views.visualization.causes import DEVICE_ACTION_KINDS
from emulators.views.visualization.description import STRUCTURAL_FAULT_KINDS
from emulators.views.visualization.diagram.events import ERROR_KINDS, KINDS_WITHOUT_MARKER
from emulators.views.visualization.failure.chain_focus import HIGHLIGHTED_FAULTS
from emulators.views.visualization.history import ON_ARROW_KINDS
from emulators.views.visualization.sentences import LABELED_ACTIONS

PLAYER_PATH = Path(__file__).with_name("player.html")
"""The page as it is built from `web/player/`, with placeholders for its data."""
PLAYER_EVENT_KINDS = {
    "on_arrow": sorted(ON_ARROW_KINDS),
    "network_changes": sorted(NETWORK_FAULT_EVENTS),
    "without_marker": sorted(KINDS_WITHOUT_MARKER),
    "errors": sorted(ERROR_KINDS),
    "device_actions": sorted(DEVICE_ACTION_KINDS),
    "highlighted_faults": sorted(HIGHLIGHTED_FAULTS),
    "structural_faults": sorted(STRUCTURAL_FAULT_KINDS),
    "action_labels": {kind: wording_of(kind).label for kind in sorted(LABELED_ACTIONS)},
}
"""The `EventKinds` of web/player/src/description.ts, so that the page keeps no list of faults."""

_PLAYER_KEYS = ("story", "why")
_JSON_ESCAPES = {"<": "\\u003c", ">": "\\u003e", "&": "\\u0026"}


def render_page(data: dict[str, Any]) -> str:
    """Return the HTML page for the data of a run. All texts from the program are escaped."""
    before_data, _, after_data = render_player().partition(">DATA<")
    title = html.escape(f"{data['title']}: {data['about']}")
    before_data = before_data.replace("<title>A run</title>", f"<title>{title}</title>")
    return f"{before_data}>{encode_player_data(data)}<{after_data}"


def render_player() -> str:
    """Return the page without a run. Its data takes the place of ``DATA`` in ``>DATA<``."""
    return insert_event_kinds(PLAYER_PATH.read_text(encoding="utf-8"))


def insert_event_kinds(template: str) -> str:
    """Return a built player, this one or the website's, with `PLAYER_EVENT_KINDS` filled in."""
    return template.replace(">KINDS<", f">{encode_json_for_html(PLAYER_EVENT_KINDS)}<")


def encode_player_data(data: dict[str, Any]) -> str:
    """Return the parts of a run's data that the player reads, as JSON to embed in a page."""
    player_data = {key: data[key] for key in _PLAYER_KEYS if key in data}
    return encode_json_for_html(player_data)


def encode_json_for_html(value: Any) -> str:
    """Return a value as JSON that cannot be mistaken for markup, even inside a script element."""
    text = msgspec.json.encode(value).decode()
    for character, escape in _JSON_ESCAPES.items():
        text = text.replace(character, escape)
    return text
