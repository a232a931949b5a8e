"""Workload of lecture 8: the records that clients append."""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, index_of, live

_MASTER = 0
_PATIENCE = 40
"""Rounds for which a client of the original template waits for an answer."""


def _append(client: Any, record: str) -> str:
    record = f"[{record}]"
    append = _by_client if hasattr(client, "append_records") else _by_messages
    return f"has stored {record}" if append(client, record) else f"gives up on {record}"


def _by_client(client: Any, record: str) -> bool:
    """Let the program's client append one record; return whether it has been told ok."""
    before, client.attempts = client.records_stored, 0
    client.present_record = lambda: record
    client.is_done = lambda: client.records_stored > before or client.has_given_up()
    client.append_records()
    del client.is_done
    return bool(client.records_stored > before)


def _by_messages(client: Any, record: str) -> bool:
    """Do the same for the original template, whose client has a fixed record and then quits."""
    chunk = _call(client, "File2Chunk", _MASTER, "myfile.txt", 0, True)
    if chunk is None or not chunk.locations:
        return False
    answer = _call(client, "RecordAppend", chunk.locations[0], chunk.chunkhandle, record)
    return answer is not None and answer.result != "fail"


def _call(client: Any, name: str, server: int, *fields: object) -> Any:
    """Send a request; return the response, or None if none comes in time."""
    request, response = (live.defined(client, f"{name}{end}Message") for end in ("Req", "Rsp"))
    client.medium.send(request(index_of(client), server, *fields))
    return live.await_answer(client, lambda message: isinstance(message, response), _PATIENCE)


def _finish(device: Any) -> None:
    if hasattr(device, "say_goodbye"):
        device.say_goodbye()


_CLIENTS = ("GfsClient",)
OF_CLIENTS = Workload(
    {"append": ClientRequest(_append, {"record": "ABCDEFGH"}, to=_CLIENTS)},
    clients=_CLIENTS,
    finish=_finish,
)
