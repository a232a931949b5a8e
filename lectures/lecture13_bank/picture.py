"""Picture of lecture 13: balances, tokens on their way, and what the nodes have recorded."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments

_MOST_RECORDS = 2


def _places(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Return the nodes on a circle, and observer and master in the corners above it."""
    from emulators.api.lectures import layout

    nodes = [(x, 0.15 + 0.85 * y) for x, y in layout.circle(max(0, len(devices) - 2))]
    return [*nodes, (0.0, 0.0), (1.0, 0.0)] if nodes else []


def _channels(device: object) -> list[int]:
    return peek.attribute(device, "others", list) or []


def _totals(totals: Mapping[int, tuple[Any, Any]]) -> dict[str, str]:
    """Return the money in the nodes and in the channels, for the latest snapshots.

    The marks have the same names as the records of the nodes, so a table shows them as their sum.
    """
    return {
        f"snapshot {snapshot}": f"{in_nodes} + {in_channels} = {in_nodes + in_channels}"
        for snapshot, (in_nodes, in_channels) in list(totals.items())[-_MOST_RECORDS:]
    }


def _marks(device: object) -> dict[str, Any]:
    from lectures.lecture13_bank.nodes import Node, Observer, Record

    if isinstance(device, Observer):
        return {"values": _totals(device.totals)}
    if not isinstance(device, Node) or not peek.attribute(device, "is_created"):
        return {}
    found = peek.attribute(device, "records", dict) or {}
    records = {snapshot: record for snapshot, record in found.items() if isinstance(record, Record)}
    values: dict[str, object] = {"balance": device.balance}
    for snapshot, record in [*records.items()][-_MOST_RECORDS:]:
        caught = [amount for amounts in record.channels.values() for amount in amounts]
        recorded = f"{record.balance} + {sum(caught)}" if caught else str(record.balance)
        values[f"snapshot {snapshot}"] = recorded
    is_recording = any(record.open for record in records.values())
    role = "recording" if is_recording else "complete" if records else None
    return {"role": role, "bold": is_recording, "values": values}


def _message_marks(message: object) -> dict[str, Any]:
    return {"holds": ["token"]} if peek.is_a(message, "SnapshotToken") else {}


# -- labels

_COMMANDS = {
    "Create": "Create node {0} with {1}",
    "Connect": "Connect (device {0})",
    "Send": "Send ({1} for device {0})",
    "Receive": "Receive (device {0})",
    "Start": "Start (snapshot {0} at device {1})",
    "Begin": "Begin (snapshot {0})",
    "Collect": "Collect (snapshot {0})",
    "Go": "Go",
    "Kill": "Kill",
}
"""A template over the arguments of each command."""
_CONFIRMATIONS = {
    "Create": "Created",
    "Connect": "Connected",
    "Receive": "Received",
    "Start": "Started",
    "Begin": "Begun",
    "Go": "Going",
    "Done": "Done",
}


def _label_command(command: Any) -> str:
    return _COMMANDS[command.name].format(*command.arguments)


def _label_reply(reply: Any) -> str:
    values = reply.values
    if reply.name in _CONFIRMATIONS:
        return _CONFIRMATIONS[reply.name]
    if reply.name == "Send":
        is_sent, balance = values
        return f"Sent ({balance} left)" if is_sent else f"Not sent (only {balance} left)"
    if values and isinstance(values[0], int):
        return _format_record(*values)
    return "Records of all nodes"  # the observer's reply to Collect


def _format_record(
    snapshot: int, exists: bool, balance: Any, channels: Any, still_open: Any
) -> str:
    if not exists:
        return f"No record of snapshot {snapshot}"
    in_channels = sum(sum(amounts) for _source, *amounts in channels)
    kind = "Unfinished record" if still_open else "Record"
    return f"{kind} {snapshot} ({balance} + {in_channels} in transit)"


def _key_moments() -> KeyMoments:
    from lectures.lecture13_bank.key_moments import SnapshotMoments

    return SnapshotMoments()


PICTURE = Picture(
    key_moments=_key_moments,
    places=_places,
    partners=_channels,
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "snapshot *": "{device} has recorded {value} for {name}",
        "complete": "{device} has stopped recording its channels",
    },
    labels={
        "Transfer": "Transfer {amount}",
        "SnapshotToken": "Marker {snapshot}",
        "Command": _label_command,
        "Reply": _label_reply,
    },
)
