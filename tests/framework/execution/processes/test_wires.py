"""What carries frames: in order, from whom they say they are, and nothing from strangers."""

import shutil
import socket
import sys
import threading
from contextlib import ExitStack, closing

import msgspec
import pytest
import zmq

from emulators.execution.processes import unix_sockets as sockets
from emulators.execution.processes import zeromq
from emulators.execution.processes.child_process import make_socket_folder, raise_open_file_limit
from emulators.execution.processes.unix_sockets import SocketTransport
from emulators.execution.processes.zeromq import CurveKeys, ZeroMQTransport, is_loopback
from emulators.support.base.errors import UsageError

SECRET = b"the secret of this run"
LONG = 60.0
"""Seconds after which something that has to come has not come."""


@pytest.fixture
def made():
    """Close what a test has made."""
    with ExitStack() as stack:

        def keep(end):
            stack.callback(end.close)
            return end

        yield keep


@pytest.fixture
def folder():
    """A folder for sockets that are files, with a path that is short enough for macOS."""
    made = None if sys.platform == "win32" else make_socket_folder("darwin")
    yield made
    if made:
        shutil.rmtree(made)


@pytest.fixture
def unix(folder, made):
    """Make ends with the sockets that this system is given."""
    given = None if sys.platform == "linux" else folder
    return lambda index, keep=made: keep(SocketTransport(index, SECRET, given))


@pytest.fixture(params=["sockets", "files", "loopback", "zeromq"])
def pair(request, folder, made, unix, monkeypatch):
    """Two ends that know each other."""
    if request.param == "files" and sys.platform == "win32":
        pytest.skip("Windows has no sockets that are files")
    if request.param == "loopback":
        plain = sockets._open_listener
        monkeypatch.setattr(
            sockets, "_open_listener", lambda *where: plain(*where, platform="none")
        )
    kinds = {
        "sockets": unix,
        "files": lambda index: made(SocketTransport(index, SECRET, folder)),
        "loopback": lambda index: made(SocketTransport(index, SECRET, None)),
        "zeromq": lambda index: made(ZeroMQTransport(index, "tcp://127.0.0.1:*")),
    }
    ends = [kinds[request.param](index) for index in range(2)]
    for transport in ends:
        transport.connect({0: ends[0].address, 1: ends[1].address})
    return ends


def taken(end, many, sender=None):
    """Return so many frames that arrive at an end; a sender may have to send the rest of them."""
    found = []
    for _ in range(10_000):  # some waits end with a connection, or with a part of a frame
        if sender is not None:
            sender.wait(0)
        arrived = end.wait(LONG if sender is None else 0.05)
        found += [(index, bytes(data)) for index, data in arrived]
        if len(found) >= many:
            break
    return found


def test_frames_go_both_ways_in_order_and_say_from_whom(pair):
    first, second = pair
    frames = [str(number).encode() * number for number in range(1, 300)]
    assert all(first.send(1, frame) for frame in frames)
    assert taken(second, len(frames), first) == [(0, frame) for frame in frames]
    second.send(0, b"pong")
    assert taken(first, 1) == [(1, b"pong")]


def test_a_large_frame_waits_until_its_receiver_reads(pair):
    first, second = pair
    large = b"x" * (4 << 20)
    assert first.send(1, large)
    assert first.send(1, b"after it")
    assert taken(second, 2, first) == [(0, large), (0, b"after it")]


def test_waiting_ends_when_it_is_told_to_or_its_time_is_over(pair):
    first, second = pair
    first.wake()
    assert first.wait(LONG) == second.wait(0.01) == []


def test_a_frame_over_the_limit_or_to_nobody_is_dropped_and_counted(pair, monkeypatch):
    for module in (sockets, zeromq):
        monkeypatch.setattr(module, "MAX_FRAME_BYTES", 100)
    assert not pair[0].send(1, b"x" * 101)
    assert not pair[0].send(7, b"hello")
    assert pair[0].dropped == {
        "messages over the size limit": 1,
        "messages to a device that is not there": 1,
    }


def test_a_slow_device_gets_everything_and_one_that_never_reads_holds_nobody_up(pair, monkeypatch):
    monkeypatch.setattr(sockets, "MAX_BUFFERED_BYTES", 1 << 20)
    first, second = pair
    reader = threading.Thread(target=lambda: found.extend(taken(second, 100)))
    found: list[object] = []
    reader.start()
    large = b"x" * 100_000
    assert all(first.send(1, large) for _ in range(100))
    first.flush(LONG)
    reader.join()
    assert found == [(0, large)] * 100
    if isinstance(first, sockets.SocketTransport):
        monkeypatch.setattr(sockets, "SEND_TIMEOUT", 0.1)
        # The system's own buffers fill up first, and their size varies.
        assert not all(first.send(1, large) for _ in range(2000))
        sent = [first.send(1, large) for _ in range(10)]
        assert first.dropped == {"messages to a device that does not read": 1 + sent.count(False)}


def test_a_channel_that_breaks_is_made_again_and_a_device_that_is_gone_is_no_error(unix):
    first = unix(0)
    second = unix(1, keep=lambda end: end)
    first.connect({1: second.address})
    first.send(1, b"first")
    assert taken(second, 1) == [(0, b"first")]
    first._outgoing[1].socket.shutdown(socket.SHUT_RDWR)
    assert first.send(1, b"second")
    assert taken(second, 1) == [(0, b"second")]
    assert first.dropped == {}
    second.close()
    assert [first.send(1, b"hello") for _ in range(3)][-1] is False


def framed(body):
    return len(body).to_bytes(4, "big") + body


HELLO = framed(msgspec.msgpack.encode([SECRET, 1]))
STRANGERS = {
    "without the secret": framed(msgspec.msgpack.encode([b"a guess", 1])) + framed(b"evil"),
    "without a greeting": framed(b"evil"),
    "with garbage": b"GET / HTTP/1.1\r\n\r\n",
    "with a greeting of another kind": framed(msgspec.msgpack.encode({"secret": 1})),
    "with deep nesting": framed(b"\x91" * 50_000),
    "with a length that is too long": HELLO + b"\xff\xff\xff\xff",
    "that hangs up in the middle": HELLO + framed(b"half")[:-1],
    "that says nothing": b"",
}


@pytest.mark.parametrize("data", STRANGERS.values(), ids=STRANGERS.keys())
def test_strangers_get_nothing_in_and_break_nothing(unix, data):
    receiver = unix(0)
    honest = unix(1)
    with sockets._open_connection(receiver.address) as stranger:
        stranger.sendall(data)
    honest.connect({0: receiver.address})
    honest.send(0, b"hello")
    assert taken(receiver, 1) == [(1, b"hello")]


# -- ZeroMQ


@pytest.mark.parametrize(
    ("host", "stays"),
    [
        *(("127.0.0.1:*", True), ("127.1.2.3:5550", True), ("localhost:5550", True)),
        *(("[::1]:5550", True), ("0.0.0.0:5550", False), ("192.0.2.1:5550", False)),
        *(("*:5550", False), ("example.org:5550", False)),
    ],
)
def test_only_loopback_stays_on_this_machine(host, stays):
    assert is_loopback(f"tcp://{host}") is stays


def test_without_keys_an_address_that_others_reach_is_refused(monkeypatch):
    monkeypatch.setattr(zeromq, "is_loopback", lambda address: False)
    with pytest.raises(
        UsageError, match=r"127\.0\.0\.1:\* is not a loopback address.*generate keys with"
    ):
        ZeroMQTransport(0, "tcp://127.0.0.1:*")


def test_flushed_frames_reach_a_device_that_starts_to_listen_afterward(made):
    with closing(ZeroMQTransport(1, "tcp://127.0.0.1:*")) as earlier:
        address = earlier.address
    sender = made(ZeroMQTransport(0, "tcp://127.0.0.1:*"))
    sender.connect({1: address})
    sender.send(1, b"last words")
    sender.flush(LONG)
    arrived = made(ZeroMQTransport(1, address)).wait(LONG)
    assert [(index, bytes(data)) for index, data in arrived] == [(0, b"last words")]


@pytest.mark.slow
def test_a_device_that_restarts_at_a_new_address_is_reached_there(made):
    sender = made(ZeroMQTransport(0, "tcp://127.0.0.1:*"))
    receivers = [made(ZeroMQTransport(1, "tcp://127.0.0.1:*")) for _ in range(2)]
    for receiver in receivers * 100:  # ZeroMQ closes the old socket in the background: a race
        sender.connect({1: receiver.address})
        assert sender.send(1, b"hello")
        assert taken(receiver, 1) == [(0, b"hello")]


def test_with_keys_a_device_speaks_for_itself_only(made):
    pairs = [[key.decode() for key in zmq.curve_keypair()] for _ in range(3)]
    public = [public_key for public_key, _ in pairs]
    ends = [
        made(ZeroMQTransport(index, "tcp://127.0.0.1:*", CurveKeys(secret, public)))
        for index, (_, secret) in enumerate(pairs)
    ]
    for end in ends:
        end.connect({index: other.address for index, other in enumerate(ends)})
    ends[1]._sender_prefix = (2).to_bytes(4, "big")  # it says that it is device 2
    ends[1].send(0, b"as another")
    ends[2].send(0, b"honest")
    found = []
    while not found or not ends[0].dropped:
        found += [(sender, bytes(data)) for sender, data in ends[0].wait(LONG)]
    assert found == [(2, b"honest")]
    assert ends[0].dropped == {"frames with a false sender": 1}


@pytest.mark.parametrize("parts", [[b"abc"], [b"\0\0\0\1hello", b"more"]], ids=["short", "parts"])
def test_what_is_no_frame_is_dropped_and_counted(made, parts):
    end = made(ZeroMQTransport(0, "tcp://127.0.0.1:*"))
    with zmq.Context() as context, context.socket(zmq.PUSH) as push:
        push.connect(end.address)
        push.send_multipart(parts)
        push.send(b"\0\0\0\1honest")
        assert taken(end, 1) == [(1, b"honest")]
    assert sum(end.dropped.values()) == 1


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no sockets that are files")
def test_a_busy_device_loses_no_first_message_where_few_connections_can_wait(
    folder, made, monkeypatch
):
    listen = socket.socket.listen
    monkeypatch.setattr(socket.socket, "listen", lambda self, _: listen(self, 128))  # as on macOS
    raise_open_file_limit()
    devices = 150
    busy = made(SocketTransport(0, SECRET, folder, devices))
    for index in range(1, devices):
        with closing(SocketTransport(index, SECRET, folder)) as sender:
            sender.connect({0: busy.address})
            assert sender.send(0, b"first")
    assert len(taken(busy, devices - 1)) == devices - 1
