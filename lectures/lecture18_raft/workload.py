"""Workload of lecture 18: commands for a server, or operations of the clients of the store."""

from emulators.api.lectures import ClientRequest, Workload
from lectures.lecture18_raft.given import BaseClient, BaseServer


def _submit(server: BaseServer, command: str) -> str:
    return "" if server.submit(command) else f"refuses {command}"


def _put(client: BaseClient, key: str, value: str) -> None:
    client.do("put", key, value)


def _get(client: BaseClient, key: str) -> None:
    client.do("get", key)


OF_LOG = Workload(
    {"submit": ClientRequest(_submit, {"command": "XYZWVUTS"}, to=("BaseServer",))},
    clients=("Caller",),
)
OF_STORE = Workload(
    {
        "put": ClientRequest(_put, {"key": "x", "value": "123456789"}, to=("BaseClient",)),
        "get": ClientRequest(_get, {"key": "x"}, to=("BaseClient",)),
    },
    clients=("Caller",),
)
