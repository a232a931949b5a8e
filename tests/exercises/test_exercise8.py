"""Lecture 8: the given parts of GFS."""

import pytest

from exercises import exercise8 as given
from tests.exercise_runs import EXERCISES, run

pytestmark = pytest.mark.slow
SHORT = {"PATIENCE": 20, "ATTEMPTS": 1}  # the clients give up soon


def servers_with_chunk(result):
    return [device for device in result.devices if getattr(device, "localchunks", None)]


def clients(result):
    return [device for device in result.devices if hasattr(device, "records_stored")]


def messages(result, kind: str, name: str):
    return [
        event.message
        for event in result.trace
        if event.kind == kind and type(event.message).__name__ == name
    ]


class Outbox:
    """A medium for a device that is tested alone: keeps what it sends."""

    def __init__(self):
        self.sent = []

    def send(self, message):
        self.sent.append(message)

    def take(self):
        taken, self.sent = self.sent, []
        return taken


@pytest.fixture
def outbox():
    yield Outbox()
    given.GfsNetwork.gfsmaster.clear()
    given.GfsNetwork.gfschunkserver.clear()


@pytest.mark.parametrize("kind", ["sync", "async"])
@pytest.mark.parametrize("devices", [6, 20])
def test_the_master_knows_exactly_the_servers_that_hold_the_chunk(devices, kind):
    result = run(8, "GfsNetwork", kind, devices=devices, settings=SHORT)
    assert (result.ended, result.failures) == ("done", [])
    handle, locations = result.devices[0]._metadata[("log.txt", 0)]
    assert len(set(locations)) == 3
    assert sorted(locations) == [server.index for server in servers_with_chunk(result)]
    for server in servers_with_chunk(result):
        assert server.chunkservers == {handle: locations}
    for client in clients(result):
        assert (client.chunkhandle, client.locations) == (handle, locations)


def test_all_clients_send_their_records_to_the_first_location():
    result = run(8, "GfsNetwork", "async", devices=10, seed=2, settings=SHORT)
    primary = result.devices[0]._metadata[("log.txt", 0)][1][0]
    requests = messages(result, "send", "RecordAppendReqMessage")
    assert {request.source for request in requests} == {5, 6, 7, 8, 9}
    assert {request.destination for request in requests} == {primary}


def test_a_missing_chunk_is_not_created_unasked(outbox):
    master = given.GfsMaster(0, 6, outbox)
    master.handle_ingoing(given.File2ChunkReqMessage(5, 0, "other.txt", 0))
    (answer,) = outbox.take()
    assert (answer.destination, answer.locations) == (5, [])
    assert master._metadata == {}


def test_a_client_that_asks_again_makes_the_master_ask_the_silent_servers_again(outbox):
    master = given.GfsMaster(0, 6, outbox)
    given.GfsNetwork.gfschunkserver.extend([1, 2, 3])
    master.handle_ingoing(given.File2ChunkReqMessage(5, 0, "log.txt", 0, True))
    first = outbox.take()
    master.handle_ingoing(given.AllocateChunkRspMessage(2, 0, 0, "ok"))
    master.handle_ingoing(given.File2ChunkReqMessage(5, 0, "log.txt", 0, True))
    assert sorted(message.destination for message in first) == [1, 2, 3]
    assert sorted(message.destination for message in outbox.take()) == [1, 3]


def test_a_second_request_for_space_does_not_wipe_the_chunk(outbox):
    server = given.GfsChunkserver(1, 6, outbox)
    server.do_allocate_chunk(0, [1, 2, 3])
    server.localchunks[0] += "[5.1]"
    server.do_allocate_chunk(0, [1, 2, 3])
    assert server.localchunks == {0: "[5.1]"}


def test_the_master_stops_the_chunk_servers_with_the_last_client_only(outbox):
    given.GfsNetwork.gfschunkserver.extend([1, 2, 3, 4])
    master = given.GfsMaster(0, 7, outbox)
    assert master.handle_ingoing(given.QuitMessage(5, 0))
    assert master.handle_ingoing(given.QuitMessage(5, 0))
    assert outbox.take() == []
    assert not master.handle_ingoing(given.QuitMessage(6, 0))
    assert [message.destination for message in outbox.take()] == [1, 2, 3, 4]


def test_a_client_tries_again_when_it_hears_fail(outbox):
    given.GfsMaster(0, 6, outbox)
    client = given.GfsClient(5, 6, outbox)
    client.handle_ingoing(given.File2ChunkRspMessage(0, 5, 0, [1, 2, 3]))
    client.handle_ingoing(given.RecordAppendRspMessage(1, 5, "fail"))
    append, question = outbox.take()
    assert (append.destination, append.data) == (1, "[5.1]")
    assert isinstance(question, given.File2ChunkReqMessage)
    assert client.records_stored == 0


def test_messages_can_be_read():
    request = given.File2ChunkReqMessage(5, 0, "log.txt", 0, True)
    assert str(request) == "File2ChunkReq 5 -> 0: log.txt, chunk 0, create it if missing"
    assert str(given.QuitMessage(5, 0)) == "Quit 5 -> 0"


SECOND_DEFINITIONS = """
RECORDS_PER_CLIENT = 2


@dataclass
class StoredMessage(RecordAppendRspMessage):
    data: str


class GfsChunkserver(GfsChunkserver):
    def handle_ingoing(self, ingoing):
        if isinstance(ingoing, RecordAppendReqMessage):
            self.medium.send(StoredMessage(self.index, ingoing.source, "ok", ingoing.data))
            return True
        return super().handle_ingoing(ingoing)
"""


def test_definitions_below_the_template_replace_its_own(tmp_path):
    template = (EXERCISES / "exercise8.py").read_text("utf-8")
    (tmp_path / "exercise8.py").write_text(template + SECOND_DEFINITIONS, "utf-8")
    result = run(8, "GfsNetwork", "sync", devices=6, exercises=tmp_path)
    assert (result.ended, result.failures, result.todos) == ("done", [], [])
    assert "Client 5: 2 of 2 records stored" in result.output
