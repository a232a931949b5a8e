"""A transport for one machine, over Unix sockets where they exist and over loopback TCP elsewhere.

Each device listens on a socket. A sender connects when it has its first message for a device, and
identifies itself with a secret that only the processes of this run know. A connection carries
frames in one direction only, in order, and each frame is preceded by its length.
"""

from __future__ import annotations

import contextlib
import hmac
import math
import os
import selectors
import socket
import sys
from collections import Counter
from functools import partial
from pathlib import Path

import msgspec

from emulators.execution.processes.transport import (
    MAX_BUFFERED_BYTES,
    MAX_FRAME_BYTES,
    SEND_TIMEOUT,
)
from emulators.support.base.clock import running_time

_LENGTH_BYTES = 4
"""The size of the length prefix before each frame."""
_CHUNK_BYTES = 1 << 16
"""How much is read at once. From 128 kB on, the C library gets each buffer from the system, which
takes ten times as long as reading a small message."""
_MAX_WAKEUP_BYTES = 4096
"""How many pending wakeups, of one byte each, are discarded at once."""

_BACKLOG = 1024
_SENDERS_PER_LISTENER = 64
"""A busy device accepts no connections, and macOS refuses more than 128 that wait on one socket.
That refusal looks like a crash, so a device in a large run listens on several sockets."""
_CONNECT_TIMEOUT = 1.0
"""The seconds that it may take to connect to a device on the same machine."""
_POLL_INTERVAL = 0.5
"""The seconds after which a device that is waiting to send can be interrupted."""

# The prefixes of addresses.
_TCP = "tcp "  # a port on the loopback interface
_ABSTRACT = "abstract "  # a Unix socket without a file, which only Linux has
_FILE = "file "  # a Unix socket that is a file
_SEPARATOR = "\n"
"""Stands between the addresses of the sockets on which one device listens."""


class _Hello(msgspec.Struct, array_like=True):
    """The first frame on a connection, in which the sender identifies itself."""

    secret: bytes
    index: int


_decode_hello = msgspec.msgpack.Decoder(_Hello).decode


class _IncomingChannel:
    """A connection from another device to this one."""

    def __init__(self, connection: socket.socket) -> None:
        self.socket = connection
        self.sender: int | None = None  # unknown until its hello has arrived
        self._buffer = bytearray()  # the start of a frame that has not arrived completely

    def extract_frames(self, data: bytes) -> list[bytes]:
        """Add newly received bytes, and return the frames that are now complete.

        Raises ValueError for a frame that is too large.
        """
        buffer = self._buffer
        if not buffer:  # hot path: nearly always, the data is exactly one frame
            length = int.from_bytes(data[:_LENGTH_BYTES], "big")
            if len(data) == _LENGTH_BYTES + length and length <= MAX_FRAME_BYTES:
                return [data[_LENGTH_BYTES:]]
        buffer += data
        frames = []
        offset = 0
        while len(buffer) - offset >= _LENGTH_BYTES:
            frame_start = offset + _LENGTH_BYTES
            length = int.from_bytes(buffer[offset:frame_start], "big")
            if length > MAX_FRAME_BYTES:
                raise ValueError("frames over the size limit")
            frame_end = frame_start + length
            if frame_end > len(buffer):
                break
            frames.append(bytes(buffer[frame_start:frame_end]))
            offset = frame_end
        del buffer[:offset]
        return frames


class _OutgoingChannel:
    """A connection from this device to another one."""

    def __init__(self, connection: socket.socket) -> None:
        self.socket = connection
        self.unsent = bytearray()
        self.is_stuck = False  # the other device has read nothing for a long time


class SocketTransport:
    """A `FrameTransport` between the processes of one machine, over the system's own sockets.

    `secret` is the secret of the run. `folder` holds the Unix sockets on systems where they are
    files.
    """

    def __init__(
        self, index: int, secret: bytes, folder: Path | None, number_of_devices: int = 1
    ) -> None:
        self.dropped: Counter[str] = Counter()
        self._index = index
        self._secret = secret
        # Each socket is registered with the function to call when it is ready.
        self._selector = selectors.DefaultSelector()
        self._addresses: dict[int, str] = {}
        self._outgoing: dict[int, _OutgoingChannel] = {}
        self._arrived: list[tuple[int, bytes]] = []
        own_addresses = []
        for number in range(math.ceil(number_of_devices / _SENDERS_PER_LISTENER)):
            listener, address = _open_listener(f"{index}-{number}", folder)
            listener.setblocking(False)
            on_connection = partial(self._accept_connection, listener)
            self._selector.register(listener, selectors.EVENT_READ, on_connection)
            own_addresses.append(address)
        self.address = _SEPARATOR.join(own_addresses)
        self._wakeup_sender, self._wakeup_receiver = socket.socketpair()
        self._wakeup_sender.setblocking(False)
        self._wakeup_receiver.setblocking(False)
        self._selector.register(self._wakeup_receiver, selectors.EVENT_READ, self._drain_wakeups)

    def connect(self, addresses: dict[int, str]) -> None:
        """Set the addresses of some devices. A connection is opened only for the first message."""
        for index, address in addresses.items():
            if index in self._addresses and self._addresses[index] != address:
                self._close_outgoing(index)
            self._addresses[index] = address

    # -- sending

    def send(self, destination: int, data: bytes) -> bool:
        """Send a frame to a device. Return False if it was dropped.

        Bytes that the socket does not take at once are buffered. If the buffer is full, this waits
        for the device to read.
        """
        if len(data) > MAX_FRAME_BYTES:
            return self._drop("messages over the size limit")
        channel = self._outgoing.get(destination)
        if channel is not None and len(channel.unsent) + len(data) > MAX_BUFFERED_BYTES:
            if not self._wait_for_buffer_space(channel, MAX_BUFFERED_BYTES - len(data)):
                return self._drop("messages to a device that does not read")
            channel = self._outgoing.get(destination)  # it may have been closed in the meantime
        frame = len(data).to_bytes(_LENGTH_BYTES, "big") + data
        if channel is not None:
            if channel.unsent:
                channel.unsent += frame
                return True
            if self._start_sending(destination, channel, frame):
                return True
        # There is no channel yet, or the old one was broken.
        channel = self._open_outgoing(destination)
        if channel is not None and self._start_sending(destination, channel, frame):
            return True
        return self._drop("messages to a device that is not there")

    def _wait_for_buffer_space(self, channel: _OutgoingChannel, max_unsent: int) -> bool:
        """Wait until at most `max_unsent` bytes are buffered. Return False after a timeout.

        The timeout restarts whenever the receiver reads something. After a timeout, the channel is
        marked as stuck. Later calls then give up at once, unless the receiver has read something.
        """
        unsent_bytes = len(channel.unsent)
        deadline = running_time() + (0 if channel.is_stuck else SEND_TIMEOUT)
        while unsent_bytes > max_unsent:
            timeout = _POLL_INTERVAL if running_time() < deadline else 0
            self._handle_ready_sockets(timeout)  # this sends whatever the socket takes
            if len(channel.unsent) < unsent_bytes:
                unsent_bytes = len(channel.unsent)
                deadline = running_time() + SEND_TIMEOUT
            elif running_time() >= deadline:
                channel.is_stuck = True
                return False
        channel.is_stuck = False
        return True

    def _start_sending(self, destination: int, channel: _OutgoingChannel, frame: bytes) -> bool:
        """Send as much of a frame as the socket takes without blocking, and buffer the rest.

        If the connection is broken, close it and return False.
        """
        try:
            bytes_sent = channel.socket.send(frame)
        except BlockingIOError, InterruptedError:
            bytes_sent = 0
        except OSError:
            self._close_outgoing(destination)
            return False
        if bytes_sent < len(frame):
            channel.unsent += frame[bytes_sent:]
            on_writable = partial(self._continue_sending, destination, channel)
            self._selector.register(channel.socket, selectors.EVENT_WRITE, on_writable)
        return True

    def _continue_sending(self, destination: int, channel: _OutgoingChannel) -> None:
        """Send some of the buffered bytes of a channel whose socket has become writable."""
        try:
            bytes_sent = channel.socket.send(memoryview(channel.unsent)[:_CHUNK_BYTES])
        except BlockingIOError, InterruptedError:
            return
        except OSError:
            self._close_outgoing(destination)
            return
        del channel.unsent[:bytes_sent]
        if not channel.unsent:
            self._selector.unregister(channel.socket)

    def _open_outgoing(self, destination: int) -> _OutgoingChannel | None:
        """Connect to a device and identify ourselves. Return None if it cannot be reached."""
        if destination not in self._addresses:
            return None
        listeners = self._addresses[destination].split(_SEPARATOR)
        address = listeners[self._index % len(listeners)]
        connection = None
        try:
            connection = _open_connection(address)
            hello = msgspec.msgpack.encode(_Hello(self._secret, self._index))
            connection.sendall(len(hello).to_bytes(_LENGTH_BYTES, "big") + hello)
            connection.setblocking(False)
        except OSError:
            if connection is not None:
                connection.close()
            return None
        channel = _OutgoingChannel(connection)
        self._outgoing[destination] = channel
        return channel

    def _close_outgoing(self, destination: int) -> None:
        """Close the connection to a device, if there is one, and discard its unsent bytes."""
        channel = self._outgoing.pop(destination, None)
        if channel is None:
            return
        with contextlib.suppress(KeyError, ValueError):  # registered only while bytes are unsent
            self._selector.unregister(channel.socket)
        channel.socket.close()
        channel.unsent.clear()

    def _drop(self, reason: str) -> bool:
        """Count a dropped frame, and return False as the result for `send`."""
        self.dropped[reason] += 1
        return False

    # -- receiving

    def wait(self, timeout: float | None) -> list[tuple[int, bytes]]:
        """Wait at most `timeout` seconds for frames, and return them as (sender, bytes)."""
        # Frames may have arrived already, while `send` was waiting.
        self._handle_ready_sockets(0 if self._arrived else timeout)
        frames = self._arrived
        self._arrived = []
        return frames

    def _handle_ready_sockets(self, timeout: float | None) -> None:
        for key, _ in self._selector.select(timeout):
            handler = key.data
            handler()

    def wake(self) -> None:
        """Make `wait` return. This is meant to be called from another thread."""
        # If the socket is full, a wakeup is pending already. If it is closed, nobody is waiting.
        with contextlib.suppress(OSError):
            self._wakeup_sender.send(b"!")

    def _drain_wakeups(self) -> None:
        with contextlib.suppress(BlockingIOError):
            self._wakeup_receiver.recv(_MAX_WAKEUP_BYTES)

    def _accept_connection(self, listener: socket.socket) -> None:
        try:
            connection, _ = listener.accept()
        except OSError:
            return  # the peer has gone away already
        connection.setblocking(False)
        on_readable = partial(self._read_frames, _IncomingChannel(connection))
        self._selector.register(connection, selectors.EVENT_READ, on_readable)

    def _read_frames(self, channel: _IncomingChannel) -> None:
        """Read from a channel that has data, and queue its complete frames for `wait`.

        The first frame of a channel must identify its sender. The channel is closed if it does not,
        if a frame is too large, or if the connection has ended.
        """
        try:
            data = channel.socket.recv(_CHUNK_BYTES)
        except BlockingIOError, InterruptedError:
            return
        except OSError:
            data = b""
        if not data:  # the connection is broken, or the sender has closed it
            self._close_incoming(channel)
            return
        try:
            frames = channel.extract_frames(data)
        except ValueError as error:  # a frame is too large
            self.dropped[str(error)] += 1
            self._close_incoming(channel)
            return
        for frame in frames:
            if channel.sender is not None:
                self._arrived.append((channel.sender, frame))
            elif not self._authenticate(channel, frame):
                self._close_incoming(channel)
                return

    def _authenticate(self, channel: _IncomingChannel, frame: bytes) -> bool:
        """Check the secret in the first frame of a channel, and store the index of its sender.

        Return False, and count the connection as dropped, if the frame lacks the secret of this
        run.
        """
        try:
            hello = _decode_hello(frame)
        except msgspec.MsgspecError, UnicodeDecodeError, RecursionError:
            hello = None
        if hello is None or not hmac.compare_digest(hello.secret, self._secret):
            self.dropped["connections from unknown peers"] += 1
            return False
        channel.sender = hello.index
        return True

    def _close_incoming(self, channel: _IncomingChannel) -> None:
        self._selector.unregister(channel.socket)
        channel.socket.close()

    # -- the end

    def flush(self, timeout: float) -> None:
        """Spend at most `timeout` seconds on sending the frames that are still queued."""
        deadline = running_time() + timeout
        while any(channel.unsent for channel in self._outgoing.values()):
            seconds_left = deadline - running_time()
            if seconds_left <= 0:
                return
            self.wait(seconds_left)

    def close(self) -> None:
        """Close all connections, and remove the files of the Unix sockets."""
        for destination in list(self._outgoing):
            self._close_outgoing(destination)
        for key in list(self._selector.get_map().values()):
            key.fileobj.close()  # type: ignore[union-attr]
        self._wakeup_sender.close()
        self._selector.close()
        for address in self.address.split(_SEPARATOR):
            if address.startswith(_FILE):
                with contextlib.suppress(OSError):
                    os.unlink(address.removeprefix(_FILE))


def _open_listener(
    name: str, folder: Path | None, platform: str = sys.platform
) -> tuple[socket.socket, str]:
    """Open a socket on which a device accepts connections, and return it with its address.

    With a folder, it is the Unix socket `name` in that folder. Without one, it is an abstract Unix
    socket on Linux, and a loopback TCP socket elsewhere.
    """
    if folder is None and platform != "linux":
        listener = socket.create_server(("127.0.0.1", 0), backlog=_BACKLOG)
        _, port = listener.getsockname()
        return listener, f"{_TCP}{port}"
    listener = socket.socket(socket.AF_UNIX)
    if folder is None:
        listener.bind("")  # the system chooses the name
        address = _ABSTRACT + bytes(listener.getsockname()).hex()
    else:
        path = str(folder / name)
        with contextlib.suppress(OSError):
            os.unlink(path)  # left behind if the device has crashed before
        listener.bind(path)
        address = _FILE + path
    listener.listen(_BACKLOG)
    return listener, address


def _open_connection(address: str) -> socket.socket:
    if address.startswith(_TCP):
        port = int(address.removeprefix(_TCP))
        connection = socket.create_connection(("127.0.0.1", port), _CONNECT_TIMEOUT)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection
    name: str | bytes
    if address.startswith(_ABSTRACT):
        name = bytes.fromhex(address.removeprefix(_ABSTRACT))
    else:
        name = address.removeprefix(_FILE)
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(_CONNECT_TIMEOUT)
    try:
        connection.connect(name)
    except OSError:
        connection.close()
        raise
    return connection
