"""Picture of lecture 17: servers with their stores on the left, clients with their calls."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture17_rpc.key_moments import RpcMoments

_STORE, _VIEW_SERVER, _CLIENT = range(3)


def _column(device: object) -> int:
    if peek.attribute(device, "last_call") is not None:
        return _CLIENT
    return _VIEW_SERVER if peek.attribute(device, "store") is None else _STORE


def _places(devices: Sequence[object]) -> list[tuple[float, float]]:
    columns = [_column(device) for device in devices]
    places = []
    for index, column in enumerate(columns):
        others = columns.count(column) - 1
        y = columns[:index].count(column) / others if others else 0.5
        places.append((column / 2, 0 if column == _VIEW_SERVER else y))
    return places


def _partners(device: object) -> list[int]:
    view = _view(device)
    return [0] if view is None or view[1] != peek.index(device) else [0, view[2] or 0]


def _view(device: object) -> tuple[Any, ...] | None:
    view: tuple[Any, ...] = peek.attribute(device, "view", tuple) or ()
    return view if len(view) == 3 else None


def _marks(device: object) -> dict[str, Any]:
    if _column(device) == _CLIENT:
        call = str(peek.attribute(device, "last_call"))
        role = call.removesuffix("…")  # which would read as if the text had been cut
        return {"name": f"client {peek.index(device)}", "role": role, "bold": role != call}
    texts = {
        key: text for key, text in (peek.attribute(device, "store", dict) or {}).items() if text
    }
    if (view := _view(device)) is None:
        return (
            {"values": texts, "name": f"server {peek.index(device)}"}
            if _column(device) == _STORE
            else {}
        )
    number, primary, backup = view
    if _column(device) == _VIEW_SERVER:
        return {"values": {"view": number}, "points": {"primary": primary}}
    role = {backup: "backup", primary: "primary"}.get(peek.index(device), "spare")
    return {"role": role, "bold": role == "primary", "values": {"view": number, **texts}}


# -- labels


def _label_view(view: Any) -> str:
    backup = "no backup" if view.backup is None else f"backup {view.backup}"
    return f"view {view.number}, primary {view.primary}, {backup}"


PICTURE = Picture(
    places=_places,
    partners=_partners,
    marks=_marks,
    sentences={
        "view": "{device} is in view {value}",
        "x": "{device} now has {value} in x",
        "y": "{device} now has {value} in y",
        "invoke:get": "{device} asks for {key}",
        "invoke:put": "{device} wants to put {value} under {key}",
        "invoke:append": "{device} wants to append {value} to {key}",
        "respond:get": "{device} learns that {key} is {result}",
        "respond:put": "{device} has put {value} under {key}",
        "respond:append": "{device} has appended {value}: {key} is {result}",
    },
    key_moments=RpcMoments,
    labels={
        "Operation": lambda operation: f"{operation.name} {operation.key} {operation.word or ''}",
        "View": _label_view,
        "Request": "Request #{number} ({operation})",
        "Reply": "Reply #{number} {result!r}",
        "Done": "Done #{number}",
        "ViewIs": lambda message: _label_view(message.view).capitalize(),
        "Ping": lambda ping: f"Ping (view {ping.confirmed})" if ping.confirmed else "Ping",
        "WhichView": "Which view?",
        "Update": lambda update: f"Update {update.step} of view {update.view}",
        "Updated": "Ack {step} of view {view}",
        "Call": lambda call: f"Call ({call.operation})",
        "Answer": lambda answer: f"Answer {answer.result!r}",
    },
    reasons={
        "view.number <= view.number": "it already knows that view",
        "view.number > view.number": "",
        "message.view != view.number": "the message belongs to another view",
        "message.view == view.number": "",
        "message.step != step": "it is waiting for another update",
        "message.step == step": "",
    },
)
