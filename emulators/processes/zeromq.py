"""Transport over ZeroMQ and TCP, between processes of one machine or of many.

Each device binds one socket on which it hears all others, and has one to each of them. ZeroMQ
connects again and again, so nobody has to start first, and keeps what was sent to who is not there
yet. With CURVE keys only devices of the run are let in, and each speaks for itself only.
"""

from __future__ import annotations

import ipaddress
import math
import threading
import time
from collections import Counter
from collections.abc import Callable
from typing import Any, NamedTuple

import zmq
import zmq.utils.monitor
from zmq.utils import z85

from emulators.base.errors import UsageError
from emulators.bootstrap.file_locations import command
from emulators.processes.transport import MAX_FRAME_BYTES, SEND_TIMEOUT

_HEAD = 4
_MOST_FRAMES = 100_000
"""Frames that may wait for a device that does not read or is not there."""
_LOOK = 500
"""Milliseconds after which a device that waits to send can be interrupted."""
_BEAT = 1000
"""Milliseconds between two signs of life on each connection; ZeroMQ sends them by itself."""
_SILENCE = 3000
"""Milliseconds without one after which a connection is given up, and made again."""
_OWN = "inproc://own"
"""Where a device hears itself, to be woken."""
_WAKE = b""
_FAILED = (
    zmq.EVENT_HANDSHAKE_FAILED_AUTH
    | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL
    | zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL
)
"""What a socket that connects is told where the keys of both sides do not fit."""
_ZAP = "inproc://zeromq.zap.01"


class CurveKeys(NamedTuple):
    """Keys for encrypted connections: the secret key of a device, and the public keys of all."""

    secret: str
    public: list[str]


class ZeroMQTransport:
    """Transport between processes of one machine or many, by ZeroMQ over TCP. `bind` is an address
    as ``tcp://127.0.0.1:*``.

    From another thread `missing` is told who is lost or back, `refused` which address was refused,
    `shut_out` which device does not take the keys of this one.
    """

    def __init__(
        self,
        index: int,
        bind: str,
        keys: CurveKeys | None = None,
        missing: Callable[[int, bool], object] = lambda index, lost: None,
        refused: Callable[[str], object] = lambda address: None,
        shut_out: Callable[[int], object] = lambda index: None,
    ) -> None:
        if keys is None and not is_loopback(bind):
            raise UsageError(
                f"{bind} is not a loopback address, and without keys anyone could connect to it: "
                f"generate keys with {command()} keys"
            )
        self.dropped: Counter[str] = Counter()
        self._index = index
        self._head = index.to_bytes(_HEAD, "big")
        self._keys = keys
        self._addresses: dict[int, str] = {}
        self._outgoing: dict[int, zmq.Socket[bytes]] = {}
        self._arrived: list[tuple[int, Any] | None] = []
        self._stuck: set[int] = set()  # devices that have read nothing for a long time
        self._context = zmq.Context()
        self._porter = _Gatekeeper(self._context, keys, missing, refused, shut_out)
        self._incoming = self._socket(zmq.PULL, bind)
        self._incoming.maxmsgsize = MAX_FRAME_BYTES + _HEAD
        self._incoming.rcvhwm = 0  # no limit: who stops reading gives no signs of life either
        if keys is not None:
            self._incoming.curve_server = True
            self._incoming.curve_secretkey = keys.secret.encode()
            self._incoming.curve_publickey = keys.public[index].encode()
        self.address = self._bound(bind)
        self._incoming.bind(_OWN)
        self._patience = -1
        self._waker = self._context.socket(zmq.PUSH)
        self._waker.linger = 0
        self._waker.connect(_OWN)
        self._waking = threading.Lock()

    def _bound(self, bind: str) -> str:
        try:
            self._incoming.bind(bind)
        except zmq.ZMQError as error:
            self._incoming.close()
            self._porter.close()
            self._context.term()
            raise UsageError(f"cannot listen at {bind}: {error.strerror}") from None
        return self._incoming.getsockopt_string(zmq.LAST_ENDPOINT)

    def _socket(self, kind: int, address: str) -> zmq.Socket[bytes]:
        made = self._context.socket(kind)
        made.linger = 0
        made.ipv6 = "[" in address
        if not is_loopback(address):  # on one machine a slow device would lose what is on its way
            made.heartbeat_ivl = _BEAT
            made.heartbeat_timeout = _SILENCE
        made.reconnect_ivl = 50
        made.reconnect_ivl_max = 1000
        return made

    def connect(self, addresses: dict[int, str]) -> None:
        """Set the addresses of devices, and connect to them."""
        for index, address in addresses.items():
            if index == self._index or self._addresses.get(index) == address:
                continue
            if self._keys is None and not is_loopback(address):
                raise UsageError(f"{address} is not a loopback address, and there are no keys")
            if index in self._outgoing:
                self._porter.forget(index)
                self._outgoing.pop(index).close()
            self._addresses[index] = address
            self._outgoing[index] = self._connected(index, address)

    def _connected(self, index: int, address: str) -> zmq.Socket[bytes]:
        made = self._socket(zmq.PUSH, address)
        made.sndhwm = _MOST_FRAMES
        keys = self._keys
        if keys is not None:
            made.curve_serverkey = keys.public[index].encode()
            made.curve_secretkey = keys.secret.encode()
            made.curve_publickey = keys.public[self._index].encode()
        self._porter.watch(index, made)
        made.connect(address)
        return made

    # -- frames

    def send(self, destination: int, data: bytes) -> bool:
        """Send the bytes of a message to a device; return False if they were dropped.

        If the send queue is full, this waits up to `SEND_TIMEOUT` seconds for room.
        """
        if len(data) > MAX_FRAME_BYTES:
            return self._drop("messages over the size limit")
        out = self._outgoing.get(destination)
        if out is None:
            return self._drop("messages to a device that is not there")
        frame = self._head + data
        try:
            out.send(frame, zmq.NOBLOCK)
        except zmq.Again:
            if not self._has_read(destination, out):
                return self._drop("messages to a device that is not there or does not read")
            out.send(frame)
        return True

    def _has_read(self, destination: int, out: zmq.Socket[bytes]) -> bool:
        """Wait until the send queue to a device has room; return False after a timeout."""
        end = time.monotonic() + (0 if destination in self._stuck else SEND_TIMEOUT)
        while not out.poll(0, zmq.POLLOUT):
            if time.monotonic() >= end:
                self._stuck.add(destination)
                return False
            ready = zmq.select([self._incoming], [out], [], _LOOK / 1000)
            if ready[0]:  # or two devices would wait for each other
                self._arrived.append(self._taken())
        self._stuck.discard(destination)
        return True

    def _drop(self, reason: str) -> bool:
        self.dropped[reason] += 1
        return False

    def wait(self, timeout: float | None) -> list[tuple[int, Any]]:
        """Wait for a frame, and return it with its sender in a list, which may be empty."""
        if self._arrived:
            arrived, self._arrived = self._arrived, []
            return [one for one in arrived if one is not None]
        patience = -1 if timeout is None else math.ceil(timeout * 1000)
        if patience != self._patience:
            self._incoming.rcvtimeo = self._patience = patience
        try:
            taken = self._taken()
        except zmq.Again:
            return []
        return [] if taken is None else [taken]

    def _taken(self) -> tuple[int, Any] | None:
        """Return the next frame with its sender, or None if the frame is invalid."""
        if self._keys is None:
            data = self._incoming.recv()
        else:
            frame = self._incoming.recv(copy=False)
            data = frame.bytes
            if data != _WAKE and frame["User-Id"] != data[:_HEAD].hex():
                self.dropped["frames with a false sender"] += 1
                return None
        if self._incoming.rcvmore:
            self._incoming.recv_multipart()
            self.dropped["multipart frames"] += 1
        elif len(data) >= _HEAD:
            return int.from_bytes(data[:_HEAD], "big"), memoryview(data)[_HEAD:]
        elif data != _WAKE:
            self.dropped["frames that are not messages of this exercise"] += 1
        return None

    def wake(self) -> None:
        """End a call of `wait` from another thread."""
        with self._waking:
            if not self._waker.closed:
                self._waker.send(_WAKE)

    # -- the end

    def flush(self, timeout: float) -> None:
        """Send all frames that are still queued, for at most `timeout` seconds."""
        end = time.monotonic() + timeout
        for index, out in list(self._outgoing.items()):
            self._porter.forget(index)
            out.close(linger=max(0, int((end - time.monotonic()) * 1000)))
        self._outgoing.clear()

    def close(self) -> None:
        """Close all connections."""
        self.flush(0)
        self._porter.close()
        self._incoming.close()
        with self._waking:
            self._waker.close()
        self._context.term()


class _Gatekeeper:
    """Thread that accepts only devices with a known key, and watches their connections.

    It answers the questions of ZeroMQ's authentication (ZAP, RFC 27) and reads the monitors of the
    sockets that send; it waits without looking again and again.
    """

    def __init__(
        self,
        context: zmq.Context[zmq.Socket[bytes]],
        keys: CurveKeys | None,
        missing: Callable[[int, bool], object],
        refused: Callable[[str], object],
        shut_out: Callable[[int], object],
    ) -> None:
        self._known = {}
        if keys is not None:
            self._known = {z85.decode(key.encode()): index for index, key in enumerate(keys.public)}
        self._missing = missing
        self._refused = refused
        self._shut_out = shut_out
        self._lost: set[int] = set()
        self._context = context
        self._here = context.socket(zmq.PAIR)
        self._here.linger = 0
        self._here.bind("inproc://porter")
        self._thread = threading.Thread(target=self._serve, name="porter", daemon=True)
        self._ready = threading.Event()
        self._thread.start()
        self._ready.wait()

    def watch(self, index: int, out: zmq.Socket[bytes]) -> None:
        """Begin to watch the connection to a device."""
        name = f"inproc://monitor-{index}-{id(out)}"
        out.monitor(name, zmq.EVENT_HANDSHAKE_SUCCEEDED | zmq.EVENT_DISCONNECTED | _FAILED)
        self._here.send_multipart([b"watch", str(index).encode(), name.encode()])
        self._here.recv()

    def forget(self, index: int) -> None:
        """Stop watching the connection to a device."""
        self._here.send_multipart([b"forget", str(index).encode()])
        self._here.recv()

    def close(self) -> None:
        """End the thread."""
        self._here.send_multipart([b"end"])
        self._thread.join()
        self._here.close()

    # -- the thread

    def _serve(self) -> None:
        there = self._context.socket(zmq.PAIR)
        there.linger = 0
        there.connect("inproc://porter")
        zap = self._context.socket(zmq.REP)
        zap.linger = 0
        zap.bind(_ZAP)
        self._monitors: dict[int, zmq.Socket[bytes]] = {}
        self._ready.set()
        poller = zmq.Poller()
        poller.register(there, zmq.POLLIN)
        poller.register(zap, zmq.POLLIN)
        try:
            while True:
                ready = dict(poller.poll())
                if zap in ready:
                    self._answer(zap)
                for index, monitor in list(self._monitors.items()):
                    if monitor in ready:
                        self._see(index, monitor)
                if there in ready and not self._carry_out(there, poller):
                    return
        finally:
            for one in (there, zap, *self._monitors.values()):
                one.close(linger=0)

    def _carry_out(self, there: zmq.Socket[bytes], poller: zmq.Poller) -> bool:
        """Carry out an order to watch or forget a connection; return False for the order to end."""
        what, *rest = there.recv_multipart()
        if what == b"end":
            return False
        index = int(rest[0])
        if what == b"watch":
            monitor = self._monitors[index] = self._context.socket(zmq.PAIR)
            monitor.connect(rest[1].decode())
            poller.register(monitor, zmq.POLLIN)
        elif index in self._monitors:
            monitor = self._monitors.pop(index)
            poller.unregister(monitor)
            monitor.close(linger=0)
        there.send(b"")
        return True

    def _see(self, index: int, monitor: zmq.Socket[bytes]) -> None:
        event = zmq.utils.monitor.recv_monitor_message(monitor)["event"]
        if event & _FAILED:
            if self._known:
                self._shut_out(index)
            return
        lost = event == zmq.EVENT_DISCONNECTED
        if lost != (index in self._lost):
            (self._lost.add if lost else self._lost.discard)(index)
            self._missing(index, lost)

    def _answer(self, zap: zmq.Socket[bytes]) -> None:
        """Accept or refuse a new connection, by its key."""
        version, number, _, address, _, mechanism, *credentials = zap.recv_multipart()
        index = self._known.get(credentials[0]) if mechanism == b"CURVE" and credentials else None
        if index is None:
            self._refused(address.decode("ascii", "replace"))
            zap.send_multipart([version, number, b"400", b"unknown key", b"", b""])
        else:
            name = index.to_bytes(_HEAD, "big").hex().encode()
            zap.send_multipart([version, number, b"200", b"OK", name, b""])


def is_loopback(address: str) -> bool:
    """Return whether an address such as ``tcp://127.0.0.1:5550`` is on this machine."""
    host = address.removeprefix("tcp://").rpartition(":")[0].strip("[]")
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False
