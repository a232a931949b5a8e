"""How a run of lecture 17 is drawn: the stores on the left, and the clients on the right."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from emulators.api.lectures import Picture, peek
from lectures.lecture17_rpc.key_moments import RpcMoments, peek_view

_SERVER = 0  # Importing it from `given` would slow down every command that lists lectures.

_STORE = "store"
_VIEW_SERVER = "view server"
_CLIENT = "client"
_X_BY_KIND = {_STORE: 0.0, _VIEW_SERVER: 0.5, _CLIENT: 1.0}


def _classify_device(device: object) -> str:
    """Return whether a device is a client, a server with a store, or the view server."""
    if peek.attribute(device, "last_call") is not None:
        return _CLIENT
    if peek.attribute(device, "store") is not None:
        return _STORE
    return _VIEW_SERVER


def _lay_out_devices(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the (x, y) of each device, with one column for each kind of device."""
    kinds = [_classify_device(device) for device in devices]
    positions = []
    for index, kind in enumerate(kinds):
        row = kinds[:index].count(kind)
        row_count = kinds.count(kind)
        y: float
        if kind == _VIEW_SERVER:
            y = 0  # At the top, it is out of the way of messages between clients and replicas.
        elif row_count == 1:
            y = 0.5
        else:
            y = row / (row_count - 1)
        positions.append((_X_BY_KIND[kind], y))
    return positions


def _list_partners(device: object) -> list[int]:
    """Return the devices to which the picture links a device.

    Every device is linked to the server, and a primary is also linked to its backup.
    """
    view = peek_view(device)
    if view is None or view.primary != peek.index(device):
        return [_SERVER]
    # Without a backup, the server is listed twice, which draws no additional link.
    return [_SERVER, view.backup or _SERVER]


def _annotate_device(device: object) -> dict[str, Any]:
    """Return a device's annotations: a client's call, a store's strings, or the current view."""
    kind = _classify_device(device)
    if kind == _CLIENT:
        return _annotate_client(device)
    if kind == _STORE:
        return _annotate_store(device)
    view = peek_view(device)
    if view is None:
        return {}
    return {"values": {"view": view.number}, "points": {"primary": view.primary}}


def _annotate_client(client: object) -> dict[str, Any]:
    """Return annotations that show a client's last call, in bold while it is pending.

    A client marks a pending call with a trailing ellipsis in `last_call`.
    """
    last_call = str(peek.attribute(client, "last_call"))
    return {
        "name": f"client {peek.index(client)}",
        "role": last_call.removesuffix("…"),  # The ellipsis would look like truncated text.
        "bold": last_call.endswith("…"),
    }


def _annotate_store(server: object) -> dict[str, Any]:
    """Return annotations with a server's non-empty strings, and a replica's view and role."""
    index = peek.index(server)
    store = peek.attribute(server, "store", dict) or {}
    strings = {key: text for key, text in store.items() if text}
    view = peek_view(server)
    if view is None:
        return {"values": strings, "name": f"server {index}"}

    if index == view.primary:
        role = "primary"
    elif index == view.backup:
        role = "backup"
    else:
        role = "spare"
    return {"role": role, "bold": role == "primary", "values": {"view": view.number, **strings}}


def _format_view(view: Any) -> str:
    backup = "no backup" if view.backup is None else f"backup {view.backup}"
    return f"view {view.number}, primary {view.primary}, {backup}"


PICTURE = Picture(
    places=_lay_out_devices,
    partners=_list_partners,
    marks=_annotate_device,
    sentences={
        "view": "{device} is in view {value}",
        "x": "{device} now has {value} in x",
        "y": "{device} now has {value} in y",
        "invoke:get": "{device} asks for {key}",
        "invoke:put": "{device} wants to put {value} under {key}",
        "invoke:append": "{device} wants to append {value} to {key}",
        "respond:get": "{device} gets {result} for {key}",
        "respond:put": "{device} returns from its put of {value} under {key}",
        "respond:append": "{device} gets {result} for its append of {value} to {key}",
    },
    key_moments=RpcMoments,
    labels={
        "Operation": lambda operation: f"{operation.name} {operation.key} {operation.word or ''}",
        "View": _format_view,
        "Request": "Request #{number} ({operation})",
        "Reply": "Reply #{number} {result!r}",
        "Done": "Done #{number}",
        "ViewIs": lambda message: _format_view(message.view).capitalize(),
        "Ping": lambda ping: f"Ping (view {ping.confirmed})" if ping.confirmed else "Ping",
        "WhichView": "Which view?",
        "Update": lambda update: f"Update {update.step} of view {update.view}",
        "Updated": "Updated {step} of view {view}",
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
