"""What the user can ask of the bank while stepping: to transfer money, and to take a snapshot.

In a live run, these requests replace the random transfers and the master's snapshots.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, peek
from lectures.lecture13_bank.nodes import Node
from lectures.lecture13_bank.script_runner import Master

_POLL_SECONDS = 0.1


def _list_receivers(node: Node) -> list[int]:
    """Return the indices of the other nodes, starting with the one after `node`."""
    node_count = node.number_of_devices - 2  # The last two devices are the observer and the master.
    return [(node.index + offset) % node_count for offset in range(1, node_count)]


def _is_scripted(node: Node) -> bool:
    """Return whether a script controls a node, which then obeys only the master and observer."""
    return bool(peek.attribute(node, "commanders"))


def _check_availability(node: Node) -> str:
    """Return why a node accepts no requests from the user, or an empty string if it does."""
    if _is_scripted(node):
        return "a script controls this bank; start again with --live, or without --script"
    return ""


def _check_transfer(node: Node, amount: int, receiver: int) -> str:
    """Return why a node cannot make a transfer, or an empty string if it can."""
    if reason := _check_availability(node):
        return reason
    receivers = _list_receivers(node)
    if receiver not in receivers:
        choices = ", ".join(str(index) for index in sorted(receivers))
        return f"node {node.index} has no channel to {receiver}; the other nodes are {choices}"
    if amount < 1:
        return f"the amount must be at least 1, not {amount}"
    if node.is_in_business and amount > node.balance:
        return f"node {node.index} has only {node.balance}"
    return ""


def _wait_until_open(node: Node) -> None:
    """Wait until the master has opened a node, or has turned out to run a script."""
    if not node.is_in_business:
        node.medium.log("waits until the master has opened it, at the beginning of the run")
    while not node.is_in_business and not _is_scripted(node):
        time.sleep(_POLL_SECONDS)


def _transfer(node: Node, amount: int, receiver: int) -> str:
    """Send money once the node is open. Return why that is impossible, or an empty string."""
    _wait_until_open(node)
    # The balance is not known before the node is open, so the request has to be checked again.
    if reason := _check_transfer(node, amount, receiver):
        return reason
    node.send_money(receiver, amount)
    return ""


def _take_snapshot(node: Node) -> None:
    """Start a snapshot at a node, as soon as the master has opened that node."""
    _wait_until_open(node)
    node.take_snapshot()


def _stop_automatic_work(device: object) -> None:
    """Keep a node from making random transfers, and the master from starting snapshots."""
    if isinstance(device, (Node, Master)):
        device.go_by_hand()


def _is_bank_open(devices: Sequence[Any]) -> bool:
    """Return whether the master, which is the last device, has set up all nodes."""
    master: Master = devices[-1]
    return master.has_opened_bank


WORKLOAD = Workload(
    {
        "transfer": ClientRequest(
            _transfer,
            values={"amount": (100, 50, 20, 5), "receiver": _list_receivers},
            to=("Node",),
            words="transfer {amount} to node {receiver}",
            refuses=_check_transfer,
            unavailable=_check_availability,
        ),
        "snapshot": ClientRequest(
            _take_snapshot,
            to=("Node",),
            words="take a snapshot",
            refuses=_check_availability,
            only_live=True,
        ),
    },
    stop=_stop_automatic_work,
    is_set_up=_is_bank_open,
)
