"""The requests that a user can make in a live run: commands for the log, or store operations."""

from __future__ import annotations

from functools import partial

from emulators.api.lectures import ClientRequest, Workload, peek
from emulators.api.students import request
from lectures.lecture18_raft.given import PATIENCE, BaseClient, BaseProposer, BaseServer
from lectures.lecture18_raft.messages import Submit

_ATTEMPTS_PER_SERVER = 4


def _submit(device: BaseServer | BaseProposer, command: str) -> str:
    """Submit a command at a server or through a proposer.

    Return an empty string on success, or else a phrase that tells the user why it failed.
    """
    if not isinstance(device, BaseServer):
        return _submit_through_proposer(device, command)
    if device.submit(command):
        return ""
    return f"refuses {command}, since it does not lead"


def _submit_through_proposer(proposer: BaseProposer, command: str) -> str:
    """Let a proposer offer a command to the servers in turn, until a leader accepts it.

    Return an empty string on success, or else a phrase that tells the user why it failed.
    """
    response = request(
        proposer,
        Submit(proposer.index, proposer.server, command),
        PATIENCE,
        to=proposer.servers,
        attempts=_ATTEMPTS_PER_SERVER * len(proposer.servers),
        accepts=lambda reply: reply.ok,
    )
    if response is None:
        return f"finds no leader that takes {command}"
    proposer.server = response.source  # The next command goes to this leader first.
    proposer.done += 1
    return ""


def _perform(name: str, client: BaseClient, key: str, value: str | None = None) -> None:
    """Let a client perform the operation `name`, which is "get", "put" or "append"."""
    # The count `done` numbers the operations, and a restart resets it. Restore it, because the
    # servers would skip an operation whose number they have already seen.
    last_number = peek.attribute(client, "last_request_id", int) or 0
    client.done = max(client.done, last_number)
    client.do(name, key, value)


def _describe_invalid_server(client: BaseClient, server: int) -> str:
    """Return an error message if a user has chosen a device that is not a server, or else ""."""
    if server in client.servers:
        return ""
    return f"the servers are {client.servers[0]} to {client.servers[-1]}"


_CLIENTS = ("BaseClient",)

LOG_WORKLOAD = Workload(
    {"submit": ClientRequest(_submit, values={"command": "XYZWVUTS"})},
    clients=("Caller",),
)
STORE_WORKLOAD = Workload(
    {
        "put": ClientRequest(
            partial(_perform, "put"),
            values={"key": "x", "value": "123456789"},
            to=_CLIENTS,
            words="put {value} under {key}",
        ),
        "append": ClientRequest(
            partial(_perform, "append"),
            values={"key": "x", "value": "stuvw"},
            to=_CLIENTS,
            words="append {value} to {key}",
        ),
        "get": ClientRequest(partial(_perform, "get"), values={"key": "x"}, to=_CLIENTS),
        "prefer": ClientRequest(
            BaseClient.ask_first,
            values={"server": lambda client: client.servers},
            to=_CLIENTS,
            words="try server {server} first",
            refuses=_describe_invalid_server,
        ),
    },
    clients=("Caller",),
)
