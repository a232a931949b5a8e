"""The sockets of a monitor process, which publishes at its address and subscribes to all others.

The publisher is an XPUB socket. To other processes it looks like a PUB socket, but it also learns
who subscribes. Each process ignores the frames that do not concern it.

When a connection breaks, the address of its process is probed. If it refuses a new connection, the
process is certainly dead. With CURVE keys, only the processes of the group can connect. The frames
are the same with and without keys.
"""

from __future__ import annotations

import errno
import ipaddress
import logging
import socket
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from time import monotonic
from typing import Any

from emulators.monitor.mutual_exclusion_messages import is_token_subscription, subscription_topics

log = logging.getLogger("emulators.monitor")

MAX_FRAME_BYTES = 64 * 1024 * 1024
"""The size of the largest frame. A connection that sends a larger one is closed."""
_LINGER_MS = 500
"""How long a closed socket keeps trying to send its queued frames."""
_MIN_RECONNECT_INTERVAL_MS = 50
_MAX_RECONNECT_INTERVAL_MS = 500
_PROBE_INTERVAL = 0.1
"""The seconds between two probes of the address of a disconnected process."""
_PROBE_TIMEOUT = 2.0
"""The seconds that one probe may take."""
_MAX_WAKEUP_BYTES = 4096
"""How many pending wakeups, of one byte each, are discarded at once."""

_MAX_PORT = 65535
_SUBSCRIBE_MARKER = b"\1"
"""The byte before the topic when an XPUB socket reports a new subscription."""
_ZAP_ADDRESS = "inproc://zeromq.zap.01"
_CONNECTION_REFUSED = {errno.ECONNREFUSED, getattr(errno, "WSAECONNREFUSED", errno.ECONNREFUSED)}


@dataclass(frozen=True)
class MonitorKeys:
    """Keys for encrypted connections: this process's secret key, and everyone's public key."""

    secret: bytes
    public: Sequence[bytes]


@dataclass(frozen=True)
class FrameArrived:
    """Event: a frame has arrived from a process."""

    sender: int
    frame: bytes


@dataclass(frozen=True)
class ProcessDied:
    """Event: the address of a process refuses connections, so the process is dead."""

    index: int


@dataclass
class _Link:
    """The connection on which this process receives from another one."""

    index: int
    host: str
    port: int
    subscriber: Any
    """The SUB socket that receives the frames."""
    event_socket: Any
    """The socket on which ZeroMQ reports when the subscriber connects and disconnects."""
    needs_probing: bool = False
    """Whether the connection is broken, and it is not known yet if the process is dead."""
    probe_deadline: float = 0.0
    """When the running probe times out."""
    next_probe_at: float = 0.0
    """When the next probe is due, if none is running."""
    probe: socket.socket | None = field(default=None, repr=False)

    def close_probe(self) -> None:
        """Close the socket of the running probe, if there is one."""
        if self.probe is not None:
            self.probe.close()
            self.probe = None


def import_zmq() -> Any:
    """Import pyzmq and return it. Raises `MonitorError` if it is not installed."""
    try:
        import zmq
    except ImportError as error:
        text = "a distributed monitor needs pyzmq; install it with: pip install pyzmq"
        if sys.platform == "emscripten":
            text = "a distributed monitor needs real sockets, which the browser does not have"
        raise MonitorError(text) from error
    return zmq


def parse_address(address: str) -> tuple[str, int]:
    """Split ``host:port`` or ``[IPv6]:port`` into host and port, or raise `MonitorError`."""
    host, _, port = address.removeprefix("tcp://").rpartition(":")
    if not host or not port.isdigit() or not 1 <= int(port) <= _MAX_PORT:
        raise MonitorError(
            f"{address!r} is not an address; write it as host:port, as in localhost:8001"
        )
    return host.strip("[]"), int(port)


def resolve_host(host: str) -> str:
    """Return the numeric address of a host. Raise `MonitorError` if the host is unknown."""
    try:
        candidates = socket.getaddrinfo(host, port=None, type=socket.SOCK_STREAM)
    except OSError as error:
        raise MonitorError(f"the host {host!r} is not known: {error}") from error
    # A candidate ends with its socket address, which begins with the numeric host.
    socket_address = candidates[0][-1]
    return str(socket_address[0])


def is_loopback(host: str) -> bool:
    """Return whether a host can be reached only from this computer."""
    address, _, _ = resolve_host(host).partition("%")  # without the zone of an IPv6 address
    return ipaddress.ip_address(address).is_loopback


def _is_ipv6(host: str) -> bool:
    return ":" in host


def _format_url(host: str, port: int) -> str:
    return f"tcp://[{host}]:{port}" if _is_ipv6(host) else f"tcp://{host}:{port}"


class MonitorSockets:
    """The sockets of one process, which publish its frames and receive those of all the others.

    Only one thread may call `poll` and `close`, but any thread may call `publish`. The constructor
    raises `MonitorError` if the address of this process cannot be used.
    """

    def __init__(
        self, index: int, addresses: Sequence[str], keys: MonitorKeys | None = None
    ) -> None:
        self._zmq = import_zmq()
        self._keys = keys
        self._index = index
        self._process_count = len(addresses)
        self._context = self._zmq.Context()
        self._poller = self._zmq.Poller()
        self._wakeup_sender, self._wakeup_receiver = socket.socketpair()
        self._poller.register(self._wakeup_receiver, self._zmq.POLLIN)
        self._links: list[_Link] = []
        try:
            self._zap_socket = self._open_zap_socket() if keys else None
            self._publisher = self._open_publisher(*parse_address(addresses[index]))
            for other, address in enumerate(addresses):
                if other != index:
                    self._subscribe_to(other, *parse_address(address))
        except BaseException:
            self.close()
            raise

    # -- opening

    def _create_socket(self, socket_type: int, host: str) -> Any:
        """Create a ZeroMQ socket that suits `host`, without binding or connecting it.

        If the monitor has keys, the socket gets the key pair of this process.
        """
        new_socket = self._context.socket(socket_type)
        new_socket.setsockopt(self._zmq.LINGER, _LINGER_MS)
        if _is_ipv6(host):
            new_socket.setsockopt(self._zmq.IPV6, 1)
        if self._keys:
            new_socket.setsockopt(self._zmq.CURVE_SECRETKEY, self._keys.secret)
            new_socket.setsockopt(self._zmq.CURVE_PUBLICKEY, self._keys.public[self._index])
        return new_socket

    def _open_publisher(self, host: str, port: int) -> Any:
        """Create and bind the socket on which this process publishes its frames."""
        host = resolve_host(host)
        publisher = self._create_socket(self._zmq.XPUB, host)
        publisher.setsockopt(self._zmq.XPUB_VERBOSE, 1)  # report repeated subscriptions too
        if self._keys:
            publisher.setsockopt(self._zmq.CURVE_SERVER, 1)
        try:
            publisher.bind(_format_url(host, port))
        except self._zmq.ZMQError as error:
            publisher.close()
            raise MonitorError(f"the address {host}:{port} cannot be used: {error}") from error
        return publisher

    def _subscribe_to(self, other: int, host: str, port: int) -> None:
        """Subscribe to the frames of process `other`, and start to watch that connection."""
        zmq = self._zmq
        host = resolve_host(host)
        subscriber = self._create_socket(zmq.SUB, host)
        subscriber.setsockopt(zmq.MAXMSGSIZE, MAX_FRAME_BYTES)
        subscriber.setsockopt(zmq.RECONNECT_IVL, _MIN_RECONNECT_INTERVAL_MS)
        subscriber.setsockopt(zmq.RECONNECT_IVL_MAX, _MAX_RECONNECT_INTERVAL_MS)
        if self._keys:
            subscriber.setsockopt(zmq.CURVE_SERVERKEY, self._keys.public[other])
        for topic in subscription_topics(self._index, self._process_count):
            subscriber.setsockopt(zmq.SUBSCRIBE, topic)
        event_socket = subscriber.get_monitor_socket(
            zmq.EVENT_DISCONNECTED | zmq.EVENT_HANDSHAKE_SUCCEEDED
        )
        self._links.append(_Link(other, host, port, subscriber, event_socket))
        self._poller.register(subscriber, zmq.POLLIN)
        self._poller.register(event_socket, zmq.POLLIN)
        subscriber.connect(_format_url(host, port))

    # -- sending and receiving

    def publish(self, frame: bytes) -> None:
        """Send a frame to all processes."""
        self._publisher.send(frame)

    def new_subscribers(self) -> set[int]:
        """Return the third-party processes that have subscribed to tokens since the last call."""
        subscribers = set()
        for notification, *_ in self._drain(self._publisher):
            if not notification.startswith(_SUBSCRIBE_MARKER):
                continue
            topic = notification.removeprefix(_SUBSCRIBE_MARKER)
            for index in range(self._process_count):
                if index != self._index and is_token_subscription(topic, index):
                    subscribers.add(index)
        return subscribers

    def wake(self) -> None:
        """Make `poll` return. This is meant to be called from another thread."""
        with suppress(OSError):  # The polling thread may have woken by itself, and closed us.
            self._wakeup_sender.send(b"!")

    def poll(self, timeout: float) -> list[FrameArrived | ProcessDied]:
        """Wait at most `timeout` seconds, and return the frames and deaths since the last call."""
        if any(link.needs_probing for link in self._links):
            timeout = min(timeout, _PROBE_INTERVAL)
        timeout_ms = max(0.0, timeout) * 1000
        ready = dict(self._poller.poll(timeout_ms))

        if self._wakeup_receiver.fileno() in ready:
            self._wakeup_receiver.recv(_MAX_WAKEUP_BYTES)  # discard what `wake` has sent
        if self._zap_socket in ready:
            self._authenticate_peers(self._zap_socket)
        events: list[FrameArrived | ProcessDied] = []
        for link in self._links:
            if link.subscriber in ready:
                events.extend(self._receive_frames(link))
        for link in self._links:
            if link.event_socket in ready:
                self._handle_connection_events(link)
        for link in self._links:
            if link.needs_probing and self._probe_for_death(link):
                events.extend(self._receive_frames(link))  # its last frames precede its death
                events.append(ProcessDied(link.index))
        return events

    def _drain(self, receiver: Any) -> Iterator[list[bytes]]:
        """Yield the multipart messages that are waiting on a socket, without blocking."""
        while receiver.getsockopt(self._zmq.EVENTS) & self._zmq.POLLIN:
            yield receiver.recv_multipart(self._zmq.NOBLOCK)

    def _receive_frames(self, link: _Link) -> list[FrameArrived]:
        """Return the frames that are waiting on a link."""
        return [FrameArrived(link.index, b"".join(parts)) for parts in self._drain(link.subscriber)]

    # -- detecting dead processes

    def _handle_connection_events(self, link: _Link) -> None:
        """Start to probe a link that has disconnected, and stop when it has reconnected.

        A probe is an attempt to connect, which shows whether the other process is dead.
        """
        for header, *_ in self._drain(link.event_socket):
            event = int.from_bytes(header[:2], "little")  # the type of event, in 16 bits
            link.needs_probing = event == self._zmq.EVENT_DISCONNECTED
            link.probe_deadline = 0.0  # a running probe is out of date
            link.next_probe_at = 0.0  # the next one is due at once
            if not link.needs_probing:
                link.close_probe()

    def _probe_for_death(self, link: _Link) -> bool:
        """Take the next step in probing a broken link. Return whether its process is dead.

        A probe is a plain TCP connection, which is opened without blocking and so may take several
        calls. Only a refusal proves that the process is dead. After any other result, we try again.
        """
        now = monotonic()
        error_code = 0  # no error so far
        if link.probe is None:
            if now < link.next_probe_at:
                return False
            family = socket.AF_INET6 if _is_ipv6(link.host) else socket.AF_INET
            link.probe = socket.socket(family, socket.SOCK_STREAM)
            link.probe.setblocking(False)
            link.probe_deadline = now + _PROBE_TIMEOUT
            error_code = link.probe.connect_ex((link.host, link.port))
        if error_code not in _CONNECTION_REFUSED:  # a refusal can come at once, or later
            poller = self._zmq.Poller()
            poller.register(link.probe, self._zmq.POLLOUT | self._zmq.POLLERR)
            is_still_connecting = not poller.poll(0)
            if is_still_connecting and now < link.probe_deadline:
                return False
            error_code = link.probe.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
        link.close_probe()
        link.next_probe_at = now + _PROBE_INTERVAL
        is_dead = error_code in _CONNECTION_REFUSED
        link.needs_probing = not is_dead
        return is_dead

    # -- authentication

    def _open_zap_socket(self) -> Any:
        """Open the socket on which ZeroMQ asks whether to accept a key (ZAP)."""
        zap_socket = self._context.socket(self._zmq.REP)
        zap_socket.bind(_ZAP_ADDRESS)
        self._poller.register(zap_socket, self._zmq.POLLIN)
        return zap_socket

    def _authenticate_peers(self, zap_socket: Any) -> None:
        """Answer the waiting ZAP requests: accept the keys of the group, and refuse all others.

        ZAP is ZeroMQ's authentication protocol (RFC 27).
        """
        from zmq.utils import z85

        assert self._keys is not None
        known_keys = {z85.decode(key) for key in self._keys.public}
        for request in self._drain(zap_socket):
            version, request_id, _, address, _, mechanism, *credentials = request
            if mechanism == b"CURVE" and credentials[0] in known_keys:
                status = [b"200", b"OK"]
            else:
                status = [b"400", b"unknown key"]
                log.warning("refused a process at %s: its key is not known", address.decode())
            user_id = metadata = b""
            zap_socket.send_multipart([version, request_id, *status, user_id, metadata])

    # -- closing

    def close(self) -> None:
        """Close all sockets. Frames that are still queued get half a second to be sent."""
        for link in self._links:
            link.close_probe()
            link.subscriber.disable_monitor()
            link.subscriber.close(linger=0)
        self._context.destroy(linger=_LINGER_MS)
        self._wakeup_sender.close()
        self._wakeup_receiver.close()


class MonitorError(RuntimeError):
    """Raised if a monitor cannot be created or cannot continue; the text is one line."""


class MonitorClosed(MonitorError):
    """Raised in `execute` and `when` after the monitor was closed with `die`."""


class UpdateLost(MonitorError):
    """Raised if a change is lost because the other processes took this one for crashed.

    The task may be executed again.
    """
