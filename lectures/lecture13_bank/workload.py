"""Workload of lecture 13: transfers and snapshots, in place of those that nodes and master make."""

from __future__ import annotations

import time

from emulators.api.lectures import ClientRequest, Workload, peek
from lectures.lecture13_bank.nodes import Node
from lectures.lecture13_bank.script_runner import Master


def _others(node: Node) -> list[int]:
    """Return the other nodes, beginning with the next one."""
    nodes = node.number_of_devices - 2
    return [(node.index + step) % nodes for step in range(1, nodes)]


def _is_scripted(node: Node) -> str:
    if peek.attribute(node, "commanders"):
        return "a script controls this bank; start again with --live, or without --script"
    return ""


def _cannot_pay(node: Node, amount: int, receiver: int) -> str:
    if reason := _is_scripted(node):
        return reason
    if receiver not in _others(node):
        others = ", ".join(map(str, sorted(_others(node))))
        return f"node {node.index} has no channel to {receiver}; the other nodes are {others}"
    if amount < 1:
        return f"the amount must be at least 1, not {amount}"
    if node.is_in_business and amount > node.balance:
        return f"node {node.index} has only {node.balance}"
    return ""


def _await_business(node: Node) -> None:
    """Wait until a node can transfer, or turns out to be one of a script."""
    if not node.is_in_business:
        node.medium.log("waits until the master has opened it, at the beginning of the run")
    while not (node.is_in_business or _is_scripted(node)):
        time.sleep(0.1)


def _transfer(node: Node, amount: int, receiver: int) -> str:
    _await_business(node)
    if not (reason := _cannot_pay(node, amount, receiver)):
        node.send_money(receiver, amount)
    return reason


def _snapshot(node: Node) -> None:
    _await_business(node)
    node.take_snapshot()


def _go_by_hand(device: object) -> None:
    if isinstance(device, (Node, Master)):
        device.go_by_hand()


WORKLOAD = Workload(
    {
        "transfer": ClientRequest(
            _transfer,
            {"amount": (100, 50, 20, 5), "receiver": _others},
            ("Node",),
            "transfer {amount} to node {receiver}",
            _cannot_pay,
            unavailable=_is_scripted,
        ),
        "snapshot": ClientRequest(
            _snapshot, to=("Node",), words="take a snapshot", refuses=_is_scripted, only_live=True
        ),
    },
    stop=_go_by_hand,
    is_set_up=lambda devices: devices[-1].has_opened_bank,
)
