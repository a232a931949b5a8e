"""Workload of lecture 18: commands for the log, or operations of the clients of the store."""

from __future__ import annotations

from functools import partial

from emulators.api.lectures import ClientRequest, Workload, peek
from emulators.api.students import request
from lectures.lecture18_raft.given import PATIENCE, BaseClient, BaseProposer, BaseServer
from lectures.lecture18_raft.messages import Submit

_LAPS = 4
"""So often does a proposer ask each server for one command of a person."""


def _submit(device: BaseServer | BaseProposer, command: str) -> str:
    """Hand a command to a server, or let a proposer look for a leader that takes it."""
    if isinstance(device, BaseServer):
        return "" if device.submit(command) else f"refuses {command}, since it does not lead"
    message, attempts = Submit(device.index, device.server, command), _LAPS * len(device.servers)
    answer = request(device, message, PATIENCE, device.servers, attempts, lambda said: said.ok)
    if answer is None:
        return f"finds no leader that takes {command}"
    device.server, device.done = answer.source, device.done + 1
    return ""


def _operate(name: str, client: BaseClient, key: str, value: str | None = None) -> None:
    """Do an operation. A client that has restarted goes on with the numbers of its requests."""
    client.done = max(client.done, peek.attribute(client, "last_request_id", int) or 0)
    client.do(name, key, value)


def _no_server(client: BaseClient, server: int) -> str:
    servers = client.servers
    return f"the servers are {servers[0]} to {servers[-1]}" * (server not in servers)


_KEY = {"key": "x"}
_CLIENTS = ("BaseClient",)

OF_LOG = Workload({"submit": ClientRequest(_submit, {"command": "XYZWVUTS"})}, clients=("Caller",))
OF_STORE = Workload(
    {
        "put": ClientRequest(
            partial(_operate, "put"),
            {**_KEY, "value": "123456789"},
            _CLIENTS,
            "put {value} under {key}",
        ),
        "append": ClientRequest(
            partial(_operate, "append"),
            {**_KEY, "value": "stuvw"},
            _CLIENTS,
            "append {value} to {key}",
        ),
        "get": ClientRequest(partial(_operate, "get"), _KEY, _CLIENTS),
        "prefer": ClientRequest(
            BaseClient.ask_first,
            {"server": lambda client: client.servers},
            _CLIENTS,
            "try server {server} first",
            _no_server,
        ),
    },
    clients=("Caller",),
)
