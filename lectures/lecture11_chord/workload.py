"""Workload of lecture 11: the client stores data, looks keys up, and lets device 1 join."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live, peek

_NEWCOMER, _ENTRY = 1, 2
_PARTS = (0.66, 0.2, 0.9, 0.42, 0.08, 0.55, 0.78, 0.31)
"""Places on the circle to suggest."""


def _stored(client: Any) -> dict[int, str]:
    """Return what the client has stored. That of the original template does not note it."""
    stored: dict[int, str] = vars(client).setdefault("stored", {})
    return stored


def _addresses(client: Any) -> int:
    return int(2 ** live.defined(client, "address_size"))


def _new_keys(client: Any) -> list[int]:
    keys = [_addresses(client) * round(100 * part) // 100 for part in _PARTS]
    stored = attribute(client, "stored") or ()
    free = (key for row in (keys, range(_addresses(client))) for key in row if key not in stored)
    return [next(free, keys[0])]


def _known_keys(client: Any) -> list[int]:
    return [*(attribute(client, "stored") or ())][-1:] or _new_keys(client)


def _lacks(client: Any, *names: str) -> str:
    missing = (name for name in names if not live.defines(client, name))
    return next((f"this program has no {name}" for name in missing), "")


def _no_address(client: Any, key: int) -> str:
    last = _addresses(client) - 1
    return "" if 0 <= key <= last else f"key must be an address from 0 to {last}, not {key}"


def _refuses_put(client: Any, key: int, data: str) -> str:
    if key in (attribute(client, "stored") or ()):
        return f"key {key} already has data, and this exercise does not replace data"
    return _no_address(client, key)


def _refuses_join(client: Any) -> str:
    if hasattr(client, "has_invited"):
        return f"device {_NEWCOMER} has already been asked to join"
    return _lacks(client, "StartJoinMessage", "JoinDoneMessage")


def _send(client: Any, name: str, *fields: object) -> None:
    entry = live.defined(client, "entry_node") if live.defines(client, "entry_node") else _ENTRY
    client.medium.send(live.defined(client, name)(index_of(client), entry, *fields))


def _patience(client: Any) -> int:
    """Return the rounds for which the given client waits."""
    return 10 * peek.number_of_devices(client)


def _put(client: Any, key: int, data: str) -> None:
    _stored(client)[key] = data
    _send(client, "PutMessage", key, data)


def _get(client: Any, key: int) -> str:
    """Ask until the stored data comes, as the given client does: a GET may overtake its PUT."""
    response, wanted = live.defined(client, "GetRspMessage"), _stored(client).get(key)

    def is_answer(message: Any) -> bool:
        if not isinstance(message, response) or message.guid != key:
            return False
        if wanted not in (None, message.data):
            _send(client, "GetReqMessage", key)
        return wanted in (None, message.data)

    _send(client, "GetReqMessage", key)
    answer = live.await_answer(client, is_answer, _patience(client))
    if answer is None:
        return f"gives up on key {key}"
    if wanted is not None and hasattr(client, "found"):
        client.found[key] = wanted
    return f"finds {answer.data or 'nothing'} under {key}"


def _join(client: Any) -> str:
    """Let the PUTs arrive first: the exercise has no JOIN while requests are under way."""
    done, client.has_invited = live.defined(client, "JoinDoneMessage"), True
    if _stored(client):
        live.await_answer(client, lambda message: False, _patience(client))
    client.medium.send(live.defined(client, "StartJoinMessage")(index_of(client), _NEWCOMER))
    if live.await_answer(client, lambda message: isinstance(message, done), _patience(client)):
        client.joined = True
        return f"hears that device {_NEWCOMER} has joined"
    return f"hears nothing from device {_NEWCOMER}"


_CLIENT = ("ChordClient",)
OF_CLIENT = Workload(
    {
        "put": ClientRequest(
            _put,
            {"key": _new_keys, "data": ("apple", "pear", "plum", "fig", "lime", "kiwi")},
            to=_CLIENT,
            words="put {data} under {key}",
            refuses=_refuses_put,
            unavailable=lambda client: _lacks(client, "PutMessage"),
        ),
        "get": ClientRequest(
            _get,
            {"key": _known_keys},
            to=_CLIENT,
            words="look up key {key}",
            refuses=_no_address,
            unavailable=lambda client: _lacks(client, "GetReqMessage", "GetRspMessage"),
        ),
        "join": ClientRequest(
            _join, to=_CLIENT, words=f"let device {_NEWCOMER} join", refuses=_refuses_join
        ),
    },
    clients=_CLIENT,
    from_start=True,
)
