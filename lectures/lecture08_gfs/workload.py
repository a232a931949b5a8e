"""The workload of lecture 8, with which a user makes a client append a record in a live run."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, index_of, live

_MASTER = 0
_CLIENT_CLASSES = ("GfsClient",)
_ORIGINAL_FILENAME = "myfile.txt"
_TIMEOUT_ROUNDS = 40
"""How long a client of the original template waits for an answer."""


def _append(client: Any, record: str) -> str:
    """Make a client append a record, and return the outcome in words."""
    bracketed_record = f"[{record}]"
    if hasattr(client, "append_records"):
        is_stored = _append_with_client_code(client, bracketed_record)
    else:
        is_stored = _append_with_messages(client, bracketed_record)
    return f"has stored {bracketed_record}" if is_stored else f"gives up on {bracketed_record}"


def _append_with_client_code(client: Any, record: str) -> bool:
    """Run the client's own loop for a single record, and return whether it was told ok."""
    initial_count = client.records_stored

    def is_stored() -> bool:
        return bool(client.records_stored > initial_count)

    # The instance attributes hide the methods that choose the record and end the loop.
    client.attempts = 0
    client.present_record = lambda: record
    client.is_done = lambda: is_stored() or client.has_given_up()
    client.append_records()
    del client.is_done  # Uncover the client's own method again.
    return is_stored()


def _append_with_messages(client: Any, record: str) -> bool:
    """Send the requests for a record in a client's name, and return whether it was told ok.

    This is for the original template, whose client can append only one fixed record.
    """
    chunk_index = 0
    create_if_missing = True
    chunk = _call(client, "File2Chunk", _MASTER, _ORIGINAL_FILENAME, chunk_index, create_if_missing)
    if chunk is None or not chunk.locations:
        return False
    primary = chunk.locations[0]
    answer = _call(client, "RecordAppend", primary, chunk.chunkhandle, record)
    return answer is not None and answer.result != "fail"


def _call(client: Any, operation: str, server: int, *fields: object) -> Any:
    """Send the request for an operation, and return the response, or None after a timeout."""
    request_class = live.defined(client, f"{operation}ReqMessage")
    response_class = live.defined(client, f"{operation}RspMessage")
    client.medium.send(request_class(index_of(client), server, *fields))
    return live.await_answer(
        client, lambda message: isinstance(message, response_class), _TIMEOUT_ROUNDS
    )


def _keep_serving(server: Any) -> None:
    """Let a server that has stopped go on, as if no client had quit yet."""
    if hasattr(server, "clients_done"):
        server.clients_done.clear()
    server.run()


def _finish(device: Any) -> None:
    """Make a client tell the master that it is done, so that the servers stop."""
    if hasattr(device, "say_goodbye"):
        device.say_goodbye()


WORKLOAD = Workload(
    {"append": ClientRequest(_append, {"record": "ABCDEFGH"}, to=_CLIENT_CLASSES)},
    clients=_CLIENT_CLASSES,
    finish=_finish,
    resume=_keep_serving,
)
