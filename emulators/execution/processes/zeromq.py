"""A transport over ZeroMQ and TCP, between processes on one machine or on many.

Each device binds one PULL socket, on which it receives from all the others, and connects a PUSH
socket to each of them. ZeroMQ keeps reconnecting, and queues frames for a device that is not there
yet, so the devices can start in any order. Each frame begins with the index of its sender. With
CURVE keys, only the devices of the run can connect, and none can pose as another.
"""

from __future__ import annotations

import ipaddress
import math
import threading
from collections import Counter
from collections.abc import Callable
from typing import Any, NamedTuple

import zmq
import zmq.utils.monitor
from zmq.utils import z85

from emulators.execution.processes.transport import MAX_FRAME_BYTES, SEND_TIMEOUT
from emulators.support.base.clock import running_time
from emulators.support.base.errors import UsageError
from emulators.support.bootstrap.file_locations import command

_INDEX_BYTES = 4
"""The size of the sender's index at the start of each frame."""
_MAX_QUEUED_FRAMES = 100_000
"""The number of frames that may be queued for a device that is absent or does not read."""
_POLL_INTERVAL = 0.5
"""The seconds after which a device that is waiting to send can be interrupted."""
_HEARTBEAT_INTERVAL_MS = 1000
"""The time between the heartbeats that ZeroMQ itself sends on each connection."""
_HEARTBEAT_TIMEOUT_MS = 3000
"""The time without a heartbeat after which a connection is closed and opened again."""
_MIN_RECONNECT_INTERVAL_MS = 50
_MAX_RECONNECT_INTERVAL_MS = 1000
_NO_TIMEOUT = -1
_WAKEUP_ADDRESS = "inproc://own"
_WAKEUP_FRAME = b""
_WATCH_ORDER = b"watch"
_FORGET_ORDER = b"forget"
_END_ORDER = b"end"
_CONFIRMATION = b""
_GATEKEEPER_ADDRESS = "inproc://porter"
_ZAP_ADDRESS = "inproc://zeromq.zap.01"
_HANDSHAKE_FAILED = (
    zmq.EVENT_HANDSHAKE_FAILED_AUTH
    | zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL
    | zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL
)
"""The events of a connecting socket when the keys of the two sides do not match."""


class CurveKeys(NamedTuple):
    """Keys for encrypted connections: the secret key of a device, and the public keys of all."""

    secret: str
    public: list[str]


class ZeroMQTransport:
    """A `FrameTransport` over ZeroMQ and TCP, between processes on one machine or on many."""

    def __init__(
        self,
        index: int,
        bind: str,
        keys: CurveKeys | None = None,
        missing: Callable[[int, bool], object] = lambda index, lost: None,
        refused: Callable[[str], object] = lambda address: None,
        shut_out: Callable[[int], object] = lambda index: None,
    ) -> None:
        """Start to listen as device `index`. Without `keys`, only loopback addresses are allowed.

        `bind` is the address to listen at, such as ``tcp://127.0.0.1:*``. Three callbacks are
        called from another thread:

        - `missing(index, lost)` when the connection to a device is lost or restored.
        - `refused(address)` when a peer is refused because its key is unknown.
        - `shut_out(index)` when a device does not accept the keys of this one.
        """
        if keys is None and not is_loopback(bind):
            raise UsageError(
                f"{bind} is not a loopback address, and without keys anyone could connect to it: "
                f"generate keys with {command()} keys"
            )
        self.dropped: Counter[str] = Counter()
        self._index = index
        self._sender_prefix = index.to_bytes(_INDEX_BYTES, "big")
        self._keys = keys
        self._addresses: dict[int, str] = {}
        self._outgoing: dict[int, zmq.Socket[bytes]] = {}
        # What arrived while `send` was waiting. None stands for a wakeup or an invalid frame.
        self._arrived: list[tuple[int, Any] | None] = []
        self._stuck_devices: set[int] = set()  # they have read nothing for a long time
        self._context = zmq.Context()
        self._gatekeeper = _Gatekeeper(
            self._context,
            keys,
            on_connection_changed=missing,
            on_peer_refused=refused,
            on_key_mismatch=shut_out,
        )
        self._incoming = self._create_incoming_socket(bind)
        self.address = self._listen(bind)
        self._receive_timeout_ms = _NO_TIMEOUT

        # `wake` ends a wait by sending an empty frame to our own incoming socket.
        self._incoming.bind(_WAKEUP_ADDRESS)
        self._wakeup_socket = self._context.socket(zmq.PUSH)
        self._wakeup_socket.linger = 0
        self._wakeup_socket.connect(_WAKEUP_ADDRESS)
        self._wakeup_lock = threading.Lock()  # ZeroMQ sockets are not thread-safe

    def _create_socket(self, socket_type: int, address: str) -> zmq.Socket[bytes]:
        """Create a socket with the options for an address, without binding or connecting it."""
        socket = self._context.socket(socket_type)
        socket.linger = 0
        socket.ipv6 = "[" in address  # an IPv6 address is written in brackets
        # On one machine, heartbeats would only make a slow device lose the frames in transit.
        if not is_loopback(address):
            socket.heartbeat_ivl = _HEARTBEAT_INTERVAL_MS
            socket.heartbeat_timeout = _HEARTBEAT_TIMEOUT_MS
        socket.reconnect_ivl = _MIN_RECONNECT_INTERVAL_MS
        socket.reconnect_ivl_max = _MAX_RECONNECT_INTERVAL_MS
        return socket

    def _create_incoming_socket(self, address: str) -> zmq.Socket[bytes]:
        socket = self._create_socket(zmq.PULL, address)
        socket.maxmsgsize = MAX_FRAME_BYTES + _INDEX_BYTES
        socket.rcvhwm = 0  # no limit, because a socket that stops reading stops its heartbeats too
        if self._keys is not None:
            socket.curve_server = True
            socket.curve_secretkey = self._keys.secret.encode()
            socket.curve_publickey = self._keys.public[self._index].encode()
        return socket

    def _listen(self, address: str) -> str:
        """Bind the incoming socket, and return its address with the port that was chosen.

        If the address cannot be used, close the transport and raise `UsageError`.
        """
        try:
            self._incoming.bind(address)
        except zmq.ZMQError as error:
            self._incoming.close()
            self._gatekeeper.close()
            self._context.term()
            raise UsageError(f"cannot listen at {address}: {error.strerror}") from None
        return self._incoming.getsockopt_string(zmq.LAST_ENDPOINT)

    def connect(self, addresses: dict[int, str]) -> None:
        """Connect to the devices whose addresses are new or have changed."""
        for index, address in addresses.items():
            if index == self._index or self._addresses.get(index) == address:
                continue
            if self._keys is None and not is_loopback(address):
                raise UsageError(f"{address} is not a loopback address, and there are no keys")
            if index in self._outgoing:
                self._gatekeeper.forget(index, self._outgoing[index])
                self._outgoing.pop(index).close()
            self._addresses[index] = address
            self._open_outgoing(index, address)

    def _open_outgoing(self, index: int, address: str) -> None:
        socket = self._create_socket(zmq.PUSH, address)
        # Store it before anything can fail: `close` would wait forever for a socket that it missed.
        self._outgoing[index] = socket
        socket.sndhwm = _MAX_QUEUED_FRAMES
        if self._keys is not None:
            socket.curve_serverkey = self._keys.public[index].encode()
            socket.curve_secretkey = self._keys.secret.encode()
            socket.curve_publickey = self._keys.public[self._index].encode()
        self._gatekeeper.watch(index, socket)
        socket.connect(address)

    # -- frames

    def send(self, destination: int, data: bytes) -> bool:
        """Send a frame to a device. Return False if it was dropped.

        If the send queue is full, this waits up to `SEND_TIMEOUT` seconds for space.
        """
        if len(data) > MAX_FRAME_BYTES:
            return self._drop("messages over the size limit")
        socket = self._outgoing.get(destination)
        if socket is None:
            return self._drop("messages to a device that is not there")
        frame = self._sender_prefix + data
        try:
            socket.send(frame, zmq.NOBLOCK)
        except zmq.Again:
            if not self._wait_for_queue_space(destination, socket):
                return self._drop("messages to a device that is not there or does not read")
            socket.send(frame)
        return True

    def _wait_for_queue_space(self, destination: int, socket: zmq.Socket[bytes]) -> bool:
        """Wait until the send queue to a device has space. Return False after a timeout.

        A device that has timed out before is not waited for again until it reads something.
        """
        timeout = 0 if destination in self._stuck_devices else SEND_TIMEOUT
        deadline = running_time() + timeout
        while not socket.poll(0, zmq.POLLOUT):
            if running_time() >= deadline:
                self._stuck_devices.add(destination)
                return False
            readable, _, _ = zmq.select([self._incoming], [socket], [], _POLL_INTERVAL)
            if readable:  # keep receiving, or two devices could wait for each other
                self._arrived.append(self._receive_frame())
        self._stuck_devices.discard(destination)
        return True

    def _drop(self, reason: str) -> bool:
        """Count a dropped frame, and return False as the result for `send`."""
        self.dropped[reason] += 1
        return False

    def wait(self, timeout: float | None) -> list[tuple[int, Any]]:
        """Wait at most `timeout` seconds for frames, and return them as (sender, bytes)."""
        if self._arrived:
            frames = [frame for frame in self._arrived if frame is not None]
            self._arrived = []
            return frames
        timeout_ms = _NO_TIMEOUT if timeout is None else math.ceil(timeout * 1000)
        if timeout_ms != self._receive_timeout_ms:  # hot path: set the option only if it changes
            self._incoming.rcvtimeo = timeout_ms
            self._receive_timeout_ms = timeout_ms
        try:
            frame = self._receive_frame()
        except zmq.Again:
            return []
        return [] if frame is None else [frame]

    def _receive_frame(self) -> tuple[int, Any] | None:
        """Receive a frame as (sender, bytes). Return None for a wakeup or an invalid frame.

        A frame begins with the index of its sender. With keys, that claim is verified.
        """
        if self._keys is None:
            data = self._incoming.recv()
        else:
            frame = self._incoming.recv(copy=False)
            data = frame.bytes
            # The gatekeeper has set the User-Id to the index that belongs to the sender's key.
            if data != _WAKEUP_FRAME and frame["User-Id"] != data[:_INDEX_BYTES].hex():
                self.dropped["frames with a false sender"] += 1
                return None
        if self._incoming.rcvmore:
            self._incoming.recv_multipart()  # discard the remaining parts
            self.dropped["multipart frames"] += 1
            return None
        if len(data) < _INDEX_BYTES:
            if data != _WAKEUP_FRAME:
                self.dropped["frames that are not messages of this exercise"] += 1
            return None
        sender = int.from_bytes(data[:_INDEX_BYTES], "big")
        return sender, memoryview(data)[_INDEX_BYTES:]

    def wake(self) -> None:
        """Make `wait` return. This is meant to be called from another thread."""
        with self._wakeup_lock:
            if not self._wakeup_socket.closed:
                self._wakeup_socket.send(_WAKEUP_FRAME)

    # -- the end

    def flush(self, timeout: float) -> None:
        """Close the outgoing sockets, and give their queued frames `timeout` seconds to leave."""
        deadline = running_time() + timeout
        for index, socket in list(self._outgoing.items()):
            self._gatekeeper.forget(index, socket)
            milliseconds_left = int((deadline - running_time()) * 1000)
            socket.close(linger=max(0, milliseconds_left))
        self._outgoing.clear()

    def close(self) -> None:
        """Close all connections."""
        self.flush(0)
        self._gatekeeper.close()
        self._incoming.close()
        with self._wakeup_lock:
            self._wakeup_socket.close()
        self._context.term()


class _Gatekeeper:
    """A thread that admits only peers with a known key, and watches the outgoing connections.

    It answers ZeroMQ's authentication requests (ZAP, RFC 27), and reads the monitors of the
    outgoing sockets. Its orders also come over a socket, so that one blocking poll covers all this.
    """

    def __init__(
        self,
        context: zmq.Context[zmq.Socket[bytes]],
        keys: CurveKeys | None,
        on_connection_changed: Callable[[int, bool], object],
        on_peer_refused: Callable[[str], object],
        on_key_mismatch: Callable[[int], object],
    ) -> None:
        """Start the thread, and wait until it is ready to authenticate peers.

        The callbacks are called from that thread.
        """
        self._index_by_key = {}
        if keys is not None:
            for index, key in enumerate(keys.public):
                self._index_by_key[z85.decode(key.encode())] = index
        self._on_connection_changed = on_connection_changed
        self._on_peer_refused = on_peer_refused
        self._on_key_mismatch = on_key_mismatch
        self._disconnected: set[int] = set()
        self._monitors: dict[int, zmq.Socket[bytes]] = {}  # only the thread uses them
        self._monitor_count = 0
        self._context = context
        self._control = context.socket(zmq.PAIR)
        self._control.linger = 0
        self._control.bind(_GATEKEEPER_ADDRESS)
        self._thread = threading.Thread(target=self._serve, name="porter", daemon=True)
        self._ready = threading.Event()
        self._thread.start()
        self._ready.wait()

    def watch(self, index: int, socket: zmq.Socket[bytes]) -> None:
        """Start to watch the socket that sends to device `index`."""
        # ZeroMQ closes a socket in the background, so the address of an earlier monitor for this
        # device may still be in use. Each monitor therefore gets a new number.
        self._monitor_count += 1
        address = f"inproc://monitor-{self._monitor_count}"
        events = zmq.EVENT_HANDSHAKE_SUCCEEDED | zmq.EVENT_DISCONNECTED | _HANDSHAKE_FAILED
        socket.monitor(address, events)
        self._control.send_multipart([_WATCH_ORDER, str(index).encode(), address.encode()])
        self._control.recv()  # wait for the thread to confirm

    def forget(self, index: int, socket: zmq.Socket[bytes]) -> None:
        """Stop watching the socket that sends to device `index`."""
        # A report that nobody reads would block ZeroMQ's own thread, and so all connections.
        socket.disable_monitor()
        self._control.send_multipart([_FORGET_ORDER, str(index).encode()])
        self._control.recv()  # wait for the thread to confirm

    def close(self) -> None:
        """End the thread."""
        self._control.send_multipart([_END_ORDER])
        self._thread.join()
        self._control.close()

    # -- in the thread

    def _serve(self) -> None:
        """Handle authentication requests, connection events and orders, until told to end."""
        orders = self._context.socket(zmq.PAIR)
        orders.linger = 0
        orders.connect(_GATEKEEPER_ADDRESS)
        zap = self._context.socket(zmq.REP)
        zap.linger = 0
        zap.bind(_ZAP_ADDRESS)
        self._ready.set()
        poller = zmq.Poller()
        poller.register(orders, zmq.POLLIN)
        poller.register(zap, zmq.POLLIN)
        try:
            while True:
                ready = dict(poller.poll())
                if zap in ready:
                    self._authenticate(zap)
                for index, monitor in list(self._monitors.items()):
                    if monitor in ready:
                        self._handle_connection_event(index, monitor)
                if orders in ready and not self._handle_order(orders, poller):
                    return
        finally:
            for socket in (orders, zap, *self._monitors.values()):
                socket.close(linger=0)

    def _handle_order(self, orders: zmq.Socket[bytes], poller: zmq.Poller) -> bool:
        """Carry out the next order to this thread. Return False if the thread should end.

        An order is ``watch INDEX ADDRESS``, ``forget INDEX`` or ``end``. The first two are
        confirmed with an empty reply, for which the caller waits.
        """
        order, *arguments = orders.recv_multipart()
        if order == _END_ORDER:
            return False
        index = int(arguments[0])
        if order == _WATCH_ORDER:
            address = arguments[1].decode()
            monitor = self._context.socket(zmq.PAIR)
            self._monitors[index] = monitor
            monitor.connect(address)
            poller.register(monitor, zmq.POLLIN)
        elif index in self._monitors:  # the order is "forget"
            monitor = self._monitors.pop(index)
            poller.unregister(monitor)
            monitor.close(linger=0)
        orders.send(_CONFIRMATION)
        return True

    def _handle_connection_event(self, index: int, monitor: zmq.Socket[bytes]) -> None:
        """Read one event from the monitor of the connection to device `index`.

        Call the matching callback if the keys do not match, or if the connection has just been lost
        or restored. An event that repeats the known state is ignored.
        """
        event = zmq.utils.monitor.recv_monitor_message(monitor)["event"]
        if event & _HANDSHAKE_FAILED:
            if self._index_by_key:  # without keys, the failure has another cause
                self._on_key_mismatch(index)
            return
        is_lost = event == zmq.EVENT_DISCONNECTED
        was_lost = index in self._disconnected
        if is_lost == was_lost:
            return
        if is_lost:
            self._disconnected.add(index)
        else:
            self._disconnected.discard(index)
        self._on_connection_changed(index, is_lost)

    def _authenticate(self, zap: zmq.Socket[bytes]) -> None:
        """Answer a ZAP request: accept a new connection if its key is known, else refuse it.

        ZAP is ZeroMQ's authentication protocol (RFC 27).
        """
        version, request_id, _, address, _, mechanism, *credentials = zap.recv_multipart()
        index = None
        if mechanism == b"CURVE" and credentials:
            index = self._index_by_key.get(credentials[0])
        if index is None:
            self._on_peer_refused(address.decode("ascii", "replace"))
            status_code, status_text = b"400", b"unknown key"
            user_id = b""
        else:
            status_code, status_text = b"200", b"OK"
            # ZeroMQ attaches this ID to each frame from the peer, so its sender can be verified.
            user_id = index.to_bytes(_INDEX_BYTES, "big").hex().encode()
        metadata = b""
        zap.send_multipart([version, request_id, status_code, status_text, user_id, metadata])


def is_loopback(address: str) -> bool:
    """Return whether an address such as ``tcp://127.0.0.1:5550`` is on this machine."""
    host, _, _ = address.removeprefix("tcp://").rpartition(":")
    host = host.strip("[]")  # an IPv6 address is written in brackets
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False
