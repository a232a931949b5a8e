"""How a run of the bank is drawn: the balances, the tokens, and what the nodes have recorded.

The bank's classes are imported late, because every command loads this module.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments
    from lectures.lecture13_bank.nodes import Node, Record

_SHOWN_SNAPSHOTS = 2
"""A device shows only this many snapshots, the latest ones."""

_OBSERVER_POSITION = (0.0, 0.0)
_MASTER_POSITION = (1.0, 0.0)
_TOP_MARGIN = 0.15
_CIRCLE_HEIGHT = 0.85


# -- devices


def _arrange_devices(devices: Sequence[object]) -> list[tuple[float, float]]:
    """Place the nodes on a circle, and the observer and the master in the corners above it."""
    from emulators.api.lectures import layout

    node_count = len(devices) - 2  # The last two devices are the observer and the master.
    if node_count <= 0:
        return []
    node_positions = [(x, _TOP_MARGIN + _CIRCLE_HEIGHT * y) for x, y in layout.circle(node_count)]
    return [*node_positions, _OBSERVER_POSITION, _MASTER_POSITION]


def _list_connected_nodes(device: object) -> list[int]:
    """Return the nodes to which a device has a channel. The observer and the master have none."""
    return peek.attribute(device, "others", list) or []


def _annotate_device(device: object) -> dict[str, Any]:
    """Return what to show at a device: totals at the observer, and records at a node."""
    from lectures.lecture13_bank.nodes import Node, Observer

    if isinstance(device, Observer):
        return {"values": _format_totals(device.totals)}
    if isinstance(device, Node) and peek.attribute(device, "is_created"):
        return _annotate_node(device)
    return {}


def _format_totals(totals: Mapping[int, tuple[Any, Any]]) -> dict[str, str]:
    """Return a sum such as "917 + 53 = 970" for each of the latest snapshots, by label.

    `totals` has the money in the nodes and in the channels. The labels match those of the nodes'
    records, so that a table shows both in the same place.
    """
    latest_totals = list(totals.items())[-_SHOWN_SNAPSHOTS:]
    return {
        f"snapshot {snapshot}": f"{in_nodes} + {in_channels} = {in_nodes + in_channels}"
        for snapshot, (in_nodes, in_channels) in latest_totals
    }


def _annotate_node(node: Node) -> dict[str, Any]:
    """Show a node's balance and its latest records, and whether it is still recording."""
    records = _get_records(node)
    values: dict[str, object] = {"balance": node.balance}
    for snapshot, record in list(records.items())[-_SHOWN_SNAPSHOTS:]:
        values[f"snapshot {snapshot}"] = _format_recorded_money(record)

    is_recording = any(record.open for record in records.values())
    role = None
    if is_recording:
        role = "recording"
    elif records:
        role = "complete"
    return {"role": role, "bold": is_recording, "values": values}


def _get_records(node: Node) -> dict[int, Record]:
    """Return a node's records by snapshot, skipping any value that is not a `Record`."""
    from lectures.lecture13_bank.nodes import Record

    records = peek.attribute(node, "records", dict) or {}
    return {snapshot: record for snapshot, record in records.items() if isinstance(record, Record)}


def _format_recorded_money(record: Record) -> str:
    """Return the recorded balance, and any money in transit after it, as in "917 + 53"."""
    amounts_in_transit = []
    for amounts in record.channels.values():
        amounts_in_transit.extend(amounts)
    if not amounts_in_transit:
        return str(record.balance)
    return f"{record.balance} + {sum(amounts_in_transit)}"


# -- messages

_COMMAND_LABELS = {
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
"""A format string for the arguments of each command."""
_CONFIRMATION_LABELS = {
    "Create": "Created",
    "Connect": "Connected",
    "Receive": "Received",
    "Start": "Started",
    "Begin": "Begun",
    "Go": "Going",
    "Done": "Done",
}
"""The labels of the replies whose values are not shown."""


def _annotate_message(message: object) -> dict[str, Any]:
    """Draw a snapshot's marker as a message that holds a token."""
    return {"holds": ["token"]} if peek.is_a(message, "SnapshotToken") else {}


def _label_command(command: Any) -> str:
    """Return the label of a `Command` message, such as "Begin (snapshot 1)"."""
    return _COMMAND_LABELS[command.name].format(*command.arguments)


def _label_reply(reply: Any) -> str:
    """Return the label of a `Reply` message, such as "Sent (700 left)"."""
    values = reply.values
    if reply.name in _CONFIRMATION_LABELS:
        return _CONFIRMATION_LABELS[reply.name]
    if reply.name == "Send":
        is_sent, balance = values
        return f"Sent ({balance} left)" if is_sent else f"Not sent (only {balance} left)"
    # A node's record starts with the number of its snapshot. The observer sends a list per node.
    is_single_record = bool(values) and isinstance(values[0], int)
    return _label_record(*values) if is_single_record else "Records of all nodes"


def _label_record(
    snapshot: int, exists: bool, balance: Any, channels: Any, open_sources: Any
) -> str:
    """Return a label such as "Record 1 (917 + 53 in transit)" for a node's record.

    Each item of `channels` is a list that holds a source, followed by the amounts from it.
    """
    if not exists:
        return f"No record of snapshot {snapshot}"
    in_transit = sum(sum(amounts) for _source, *amounts in channels)
    title = "Unfinished record" if open_sources else "Record"
    return f"{title} {snapshot} ({balance} + {in_transit} in transit)"


def _create_key_moments() -> KeyMoments:
    from lectures.lecture13_bank.key_moments import SnapshotMoments

    return SnapshotMoments()


PICTURE = Picture(
    results={"complete": "{devices} completed the snapshot"},
    key_moments=_create_key_moments,
    places=_arrange_devices,
    partners=_list_connected_nodes,
    marks=_annotate_device,
    message_marks=_annotate_message,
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
