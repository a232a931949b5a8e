"""Picture of lecture 13: balances, money and tokens on their way, and what nodes have recorded."""

from __future__ import annotations

from typing import Any

from emulators.course import Picture

_MOST_RECORDS = 2


def _marks(device: object) -> dict[str, Any]:
    from lectures.lecture13_bank.nodes import Node, Record

    state = vars(device)
    if not isinstance(device, Node) or not state.get("_is_created"):
        return {}
    kept = device.records.items() if isinstance(device.records, dict) else ()
    records = {snapshot: record for snapshot, record in kept if isinstance(record, Record)}
    values: dict[str, object] = {"balance": device.balance}
    for snapshot, record in [*records.items()][-_MOST_RECORDS:]:
        caught = [amount for amounts in record.channels.values() for amount in amounts]
        values[f"snapshot {snapshot}"] = f"{record.balance}{f' + {sum(caught)}' * bool(caught)}"
    is_recording = any(record.open for record in records.values())
    role = "recording" if is_recording else "complete" if records else None
    return {"role": role, "bold": is_recording, "values": values}


def _message_marks(message: object) -> dict[str, Any]:
    kinds = {kind.__name__ for kind in type(message).__mro__}
    if "Transfer" in kinds and hasattr(message, "amount"):
        return {"holds": [f"${message.amount}"]}
    return {"holds": ["token"]} if "SnapshotToken" in kinds else {}


PICTURE = Picture(
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "snapshot *": "{device} has recorded {value} for {name}",
        "complete": "{device} records no channel any more",
    },
)
