"""What a user can ask a client to do in a live run of lecture 17: append, get or put."""

from __future__ import annotations

from functools import partial

from emulators.api.lectures import ClientRequest, Workload
from lectures.lecture17_rpc.given import KEYS, StoreClient

_SUGGESTED_KEYS = ("x",)  # Calls affect each other only if they use the same key.
_CLIENT_CLASSES = ("StoreClient",)


def _perform_operation(name: str, client: StoreClient, key: str, word: str | None = None) -> None:
    """Let a client perform the operation `name`, which is "get", "put" or "append"."""
    client.perform(name, key, word)


def _explain_unknown_key(client: StoreClient, key: str, word: str = "") -> str:
    """Return why a request with this key is refused, or an empty string if the key is valid.

    As a `refuses` callback, this receives all arguments of the request, but it needs only `key`.
    """
    if key in KEYS:
        return ""
    return f"the store has the keys {' and '.join(KEYS)}, but not {key}"


def _close_client(device: object) -> None:
    """Let a client that has completed a call clean up at the end of a live run."""
    if isinstance(device, StoreClient) and device.calls_answered:
        device.close()


WORKLOAD = Workload(
    {
        "append": ClientRequest(
            partial(_perform_operation, "append"),
            values={"key": _SUGGESTED_KEYS, "word": ("ha", "ho", "hi", "hey", "hum")},
            to=_CLIENT_CLASSES,
            words="append {word} to {key}",
            refuses=_explain_unknown_key,
        ),
        "get": ClientRequest(
            partial(_perform_operation, "get"),
            values={"key": _SUGGESTED_KEYS},
            to=_CLIENT_CLASSES,
            refuses=_explain_unknown_key,
        ),
        "put": ClientRequest(
            partial(_perform_operation, "put"),
            values={"key": _SUGGESTED_KEYS, "word": ("tea", "jam", "milk")},
            to=_CLIENT_CLASSES,
            words="put {word} under {key}",
            refuses=_explain_unknown_key,
        ),
    },
    clients=_CLIENT_CLASSES,
    finish=_close_client,
)
