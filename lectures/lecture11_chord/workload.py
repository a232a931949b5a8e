"""The requests that a user can give the client in a live run: put, get, and let device 1 join.

The client may be a student's own, so its messages and constants are looked up in its program.
"""

from itertools import chain
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live, peek
from lectures.lecture11_chord.ring import NEWCOMER

_CLIENT_CLASSES = ("ChordClient",)
_DEFAULT_ENTRY_NODE = 2
_TIMEOUT_ROUNDS_PER_DEVICE = 10
_SUGGESTED_PERCENTAGES = (66, 20, 90, 42, 8, 55, 78, 31)
"""Where on the circle the first suggested keys lie. They are spread out to reach many nodes."""


def _ensure_stored_data(client: Any) -> dict[int, str]:
    """Return the client's record of its PUTs. The original client has none, so one is added."""
    stored_data: dict[int, str] = vars(client).setdefault("stored", {})
    return stored_data


def _list_used_keys(client: Any) -> list[int]:
    """Return the keys under which the client has stored data, oldest first."""
    return list(attribute(client, "stored") or ())


def _count_addresses(client: Any) -> int:
    return int(2 ** live.defined(client, "address_size"))


def _compute_timeout(client: Any) -> int:
    """Return the number of rounds for which the provided client waits for an answer."""
    return _TIMEOUT_ROUNDS_PER_DEVICE * peek.number_of_devices(client)


# -- suggestions and refusals


def _suggest_new_key(client: Any) -> list[int]:
    """Return a list with one key to offer for a PUT. It is unused, unless the circle is full."""
    address_count = _count_addresses(client)
    preferred_keys = [address_count * percentage // 100 for percentage in _SUGGESTED_PERCENTAGES]
    used_keys = _list_used_keys(client)
    for key in chain(preferred_keys, range(address_count)):
        if key not in used_keys:
            return [key]
    return [preferred_keys[0]]


def _suggest_stored_key(client: Any) -> list[int]:
    """Return a list with one key to offer for a GET: the latest stored key, or else a new one."""
    used_keys = _list_used_keys(client)
    return [used_keys[-1]] if used_keys else _suggest_new_key(client)


def _check_definitions(client: Any, *names: str) -> str:
    """Return a refusal if the client's program lacks one of the names, or else an empty string."""
    for name in names:
        if not live.defines(client, name):
            return f"this program has no {name}"
    return ""


def _check_key(client: Any, key: int) -> str:
    """Return a refusal if a key is not on the circle, or else an empty string."""
    last_address = _count_addresses(client) - 1
    if 0 <= key <= last_address:
        return ""
    return f"key must be an address from 0 to {last_address}, not {key}"


def _check_put(client: Any, key: int, data: str) -> str:
    """Return why the client cannot store data under a key, or an empty string."""
    if key in _list_used_keys(client):
        return f"key {key} already has data, and this exercise does not replace data"
    return _check_key(client, key)


def _check_join(client: Any) -> str:
    """Return why the client cannot ask device 1 to join, or an empty string."""
    # The provided client asks by itself as soon as it has the results of its first lookups.
    if hasattr(client, "has_invited") or attribute(client, "results"):
        return f"device {NEWCOMER} has already been asked to join"
    return _check_definitions(client, "StartJoinMessage", "JoinDoneMessage")


# -- requests


def _send_to_entry_node(client: Any, class_name: str, *fields: object) -> None:
    """Send a message of the program's class `class_name` from the client to its entry node."""
    entry_node = _DEFAULT_ENTRY_NODE
    if live.defines(client, "entry_node"):
        entry_node = live.defined(client, "entry_node")
    message_class = live.defined(client, class_name)
    client.medium.send(message_class(index_of(client), entry_node, *fields))


def _put(client: Any, key: int, data: str) -> None:
    """Send a PUT, and remember its data to recognize the right answer to a later GET."""
    _ensure_stored_data(client)[key] = data
    _send_to_entry_node(client, "PutMessage", key, data)


def _get(client: Any, key: int) -> str:
    """Look a key up, and describe the outcome.

    A GET may overtake its PUT. So, like the provided client, this asks again after a wrong answer.
    """
    response_class = live.defined(client, "GetRspMessage")
    expected_data = _ensure_stored_data(client).get(key)

    def accept_or_retry(message: Any) -> bool:
        """Return whether a message is the right answer. After a wrong answer, ask again."""
        if not isinstance(message, response_class) or message.guid != key:
            return False
        if expected_data in (None, message.data):
            return True
        _send_to_entry_node(client, "GetReqMessage", key)
        return False

    _send_to_entry_node(client, "GetReqMessage", key)
    answer = live.await_answer(client, accept_or_retry, _compute_timeout(client))
    if answer is None:
        return f"gives up on key {key}"
    if expected_data is not None and hasattr(client, "found"):
        client.found[key] = expected_data
    return f"finds {answer.data or 'nothing'} under {key}"


def _request_join(client: Any) -> str:
    """Ask device 1 to join the ring, wait for its confirmation, and describe the outcome."""
    done_class = live.defined(client, "JoinDoneMessage")
    client.has_invited = True
    timeout = _compute_timeout(client)
    if _ensure_stored_data(client):
        # Let the PUTs arrive first. The exercise has no JOIN while requests are in transit.
        live.await_answer(client, lambda message: False, timeout)

    start_class = live.defined(client, "StartJoinMessage")
    client.medium.send(start_class(index_of(client), NEWCOMER))
    if live.await_answer(client, lambda message: isinstance(message, done_class), timeout):
        client.joined = True
        return f"hears that device {NEWCOMER} has joined"
    return f"hears nothing from device {NEWCOMER}"


def _ignore_quitting(node: Any) -> None:
    """Keep a node that has begun from quitting, which would drop the messages of that round."""

    def handle_ingoing(message: object) -> bool:
        type(node).handle_ingoing(node, message)
        return True

    if live.has_begun(node) and hasattr(node, "handle_ingoing"):
        node.handle_ingoing = handle_ingoing


WORKLOAD = Workload(
    {
        "put": ClientRequest(
            _put,
            {"key": _suggest_new_key, "data": ("apple", "pear", "plum", "fig", "lime", "kiwi")},
            to=_CLIENT_CLASSES,
            words="put {data} under {key}",
            refuses=_check_put,
            unavailable=lambda client: _check_definitions(client, "PutMessage"),
        ),
        "get": ClientRequest(
            _get,
            {"key": _suggest_stored_key},
            to=_CLIENT_CLASSES,
            words="look up key {key}",
            refuses=_check_key,
            unavailable=lambda client: _check_definitions(client, "GetReqMessage", "GetRspMessage"),
        ),
        "join": ClientRequest(
            _request_join,
            to=_CLIENT_CLASSES,
            words=f"let device {NEWCOMER} join",
            refuses=_check_join,
            also_offered_at=NEWCOMER,
        ),
    },
    clients=_CLIENT_CLASSES,
    stop=_ignore_quitting,
    from_start=True,
    resume=lambda node: node.run(),
)
