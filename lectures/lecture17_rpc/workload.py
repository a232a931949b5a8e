"""Workload of lecture 17: the calls of the clients."""

from __future__ import annotations

from functools import partial

from emulators.api.lectures import ClientRequest, Workload
from lectures.lecture17_rpc.given import KEYS, StoreClient

_KEY = {"key": KEYS[:1]}
_CLIENTS = ("StoreClient",)


def _perform(name: str, client: StoreClient, key: str, word: str | None = None) -> None:
    client.perform(name, key, word)


def _no_key(client: StoreClient, key: str, word: str = "") -> str:
    if key in KEYS:
        return ""
    return f"the store has the keys {' and '.join(KEYS)}, but not {key}"


def _close(device: object) -> None:
    if isinstance(device, StoreClient) and device.calls_answered:
        device.close()


WORKLOAD = Workload(
    {
        "append": ClientRequest(
            partial(_perform, "append"),
            {**_KEY, "word": ("ha", "ho", "hi", "hey", "hum")},
            _CLIENTS,
            "append {word} to {key}",
            _no_key,
        ),
        "get": ClientRequest(partial(_perform, "get"), _KEY, _CLIENTS, refuses=_no_key),
        "put": ClientRequest(
            partial(_perform, "put"),
            {**_KEY, "word": ("tea", "jam", "milk")},
            _CLIENTS,
            "put {word} under {key}",
            _no_key,
        ),
    },
    clients=_CLIENTS,
    finish=_close,
)
