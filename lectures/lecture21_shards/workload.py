"""What a user can ask for in a live run of lecture 21: operations, and changes of the owners."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, peek
from lectures.lecture21_shards.store import KEYS, NUMBER_OF_SHARDS, Operation

_CLIENTS = ("Client",)
_CONTROLLER = ("RestlessController",)


def _perform(client: Any, text: str) -> None:
    client.perform(str(Operation.parse(text)))  # with the usual spacing, however it was typed


def _refuse_keys(client: object, text: str) -> str:
    """Return why keys such as ``a,c`` cannot be used in one operation, or an empty string."""
    keys = [key.strip() for key in text.split(",")]
    if len(set(keys) & set(KEYS)) != len(keys):
        return f"choose different keys from {KEYS[0]} to {KEYS[-1]}, with commas between them"
    if len(keys) > 1 and not peek.is_a(client, "TransactionClient"):
        return "in this task, an operation has only one key"
    return ""


def _refuse_append(client: object, keys: str, digits: int) -> str:
    return "digits cannot be negative" if digits < 0 else _refuse_keys(client, keys)


def _refuse_swap(client: object, first: str, second: str) -> str:
    if first == second or first not in KEYS or second not in KEYS:
        return f"choose two different keys from {KEYS[0]} to {KEYS[-1]}"
    return ""


def _list_absent_groups(controller: Any) -> list[int]:
    all_groups = range(1, controller.number_of_devices - 2)
    return [group for group in all_groups if group not in controller.groups]


def _list_other_owners(controller: Any) -> list[int]:
    """Return the groups to which shard 1, the one that the menu offers, could move."""
    owner = controller.configurations[-1][1]
    return [group for group in reversed(controller.groups) if group != owner] or [owner]


def _refuse_join(controller: Any, group: int) -> str:
    return "" if group in _list_absent_groups(controller) else f"group {group} has not left"


def _refuse_leave(controller: Any, group: int) -> str:
    if controller.groups == (group,):
        return "the last group cannot leave"
    return "" if group in controller.groups else f"group {group} does not take part"


def _refuse_move(controller: Any, shard: int, group: int) -> str:
    if shard not in range(NUMBER_OF_SHARDS):
        return f"the shards are 0 to {NUMBER_OF_SHARDS - 1}"
    if controller.configurations[-1][shard] == group:
        return f"group {group} already owns shard {shard}"
    return "" if group in controller.groups else f"group {group} does not take part"


def _stop_changes(device: Any) -> None:
    if peek.is_a(device, "RestlessController"):
        device.is_restless = False


WORKLOAD = Workload(
    {
        "get": ClientRequest(
            lambda client, keys: _perform(client, f"get({keys})"),
            values={"keys": "bacde"},
            to=_CLIENTS,
            words="get({keys})",
            refuses=_refuse_keys,
        ),
        "append": ClientRequest(
            lambda client, keys, digits: _perform(client, f"append({keys}, {digits})"),
            values={"keys": "b", "digits": range(1, 10)},
            to=_CLIENTS,
            words="append({keys}, {digits})",
            refuses=_refuse_append,
        ),
        "swap": ClientRequest(
            lambda client, first, second: client.perform(f"swap({first}, {second})"),
            values={"first": "abc", "second": "bca"},
            to=("TransactionClient",),
            words="swap({first}, {second})",
            refuses=_refuse_swap,
        ),
        "leave": ClientRequest(
            lambda controller, group: controller.leave(group),
            values={"group": lambda controller: controller.groups[-1:]},
            to=_CONTROLLER,
            words="let group {group} leave",
            refuses=_refuse_leave,
        ),
        "join": ClientRequest(
            lambda controller, group: controller.join(group),
            values={"group": lambda controller: _list_absent_groups(controller) or [1]},
            to=_CONTROLLER,
            words="let group {group} join",
            refuses=_refuse_join,
            unavailable=lambda controller: (
                "" if _list_absent_groups(controller) else "all take part"
            ),
        ),
        "move": ClientRequest(
            lambda controller, shard, group: controller.move(shard, group),
            values={"shard": (1,), "group": _list_other_owners},
            to=_CONTROLLER,
            words="move shard {shard} to group {group}",
            refuses=_refuse_move,
        ),
    },
    clients=_CLIENTS,
    stop=_stop_changes,
    quiet_after=2.5,  # The groups never come to rest, since they call `resend` once a second.
)
