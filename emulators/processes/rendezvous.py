"""Hosts of a run on several machines: their addresses and keys, and the rendezvous of all devices.

Before the run each device greets all others until they answer. A greeting contains the time of its
sender, by which the clocks are set to the one that is ahead, and a digest of the exercise file,
which must be the same on all machines.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import dataclass
from enum import IntEnum
from pathlib import Path
from typing import Any

import msgspec

from emulators.base import input_limits
from emulators.base.usage_error import UsageError, closest_match
from emulators.bootstrap.file_locations import command
from emulators.bootstrap.virtualenv import format_pip_command
from emulators.kernel.time_units import seconds
from emulators.processes.codec import FrameTransport, MalformedMessage, MessageFrame

_KEYS = ("devices", "keys")
HOSTS_EXAMPLE = 'devices = ["192.168.0.10:5550", "192.168.0.11:5550"]'


@dataclass(frozen=True)
class Hosts:
    """The addresses of all devices, as ``tcp://host:port``, and the folder with their keys."""

    addresses: tuple[str, ...]
    key_folder: Path | None = None

    @classmethod
    def load(cls, path: Path) -> Hosts:
        """Read the file with the addresses of all devices; raises `UsageError` for a mistake."""
        given = input_limits.read_toml(path, "hosts")
        for key in given:
            if key not in _KEYS:
                hint = closest_match(key, _KEYS)
                raise UsageError(
                    f"{path}: unknown key {key}"
                    + (f" (did you mean {hint}?)" if hint else f"; choose from {', '.join(_KEYS)}")
                )
        folder = given.get("keys")
        if folder is not None and not isinstance(folder, str):
            raise UsageError(f"{path}: keys is {folder!r}; it must be the folder with the keys")
        keys = None if folder is None else path.parent / folder
        return cls(tuple(_addresses(path, given.get("devices"))), keys)

    def read_keys(self, index: int) -> tuple[str, list[str]]:
        """Return the secret key of a device and the public keys of all.

        Raises `UsageError` where one is missing or is no key.
        """
        assert self.key_folder is not None
        public = [
            _key(public_key_file(self.key_folder, other)) for other in range(len(self.addresses))
        ]
        return _key(secret_key_file(self.key_folder, index)), public


def _addresses(path: Path, given: Any) -> list[str]:
    if not isinstance(given, list) or len(given) < 2:
        raise UsageError(
            f"{path}: devices must be a list of at least 2 addresses, as in {HOSTS_EXAMPLE}"
        )
    input_limits.check_limit(len(given), input_limits.MAX_PROCESSES, f"devices in {path}")
    found = [_address(path, one) for one in given]
    twice = [one for number, one in enumerate(found) if one in found[:number]]
    if twice:
        raise UsageError(f"{path}: the address {twice[0].removeprefix('tcp://')} appears twice")
    return found


def _address(path: Path, given: Any) -> str:
    host, _, port = str(given).rpartition(":")
    if not isinstance(given, str) or not host or not port.isdecimal() or not 0 < int(port) < 65536:
        raise UsageError(
            f"{path}: {given!r} is not an address; write HOST:PORT, as in {HOSTS_EXAMPLE}"
        )
    return f"tcp://{given}"


def public_key_file(folder: Path, index: int) -> Path:
    """Return the path of the file with the public key of a device."""
    return folder / f"device-{index}.public"


def secret_key_file(folder: Path, index: int) -> Path:
    """Return the path of the file with the secret key of a device."""
    return folder / f"device-{index}.secret"


_LENGTH = 40
"""Characters of a key in Z85, as CURVE has them."""


def _key(path: Path) -> str:
    try:
        text = input_limits.read_bytes(path, "key").decode("ascii").strip()
    except UsageError as error:
        raise UsageError(f"{error}; generate keys with {command()} keys") from None
    except UnicodeDecodeError:
        text = ""
    if len(text) != _LENGTH:
        raise UsageError(f"{path} is not a key; generate keys with {command()} keys")
    return text


def write_keys(folder: Path, devices: int) -> list[Path]:
    """Create a pair of keys for each device; return the files written. Raises `UsageError`."""
    try:
        import zmq
    except ImportError:
        raise UsageError(f"keys need the package pyzmq: {format_pip_command('pyzmq')}") from None
    files = [
        name(folder, index)
        for index in range(devices)
        for name in (public_key_file, secret_key_file)
    ]
    there = [file for file in files if file.exists()]
    if there:
        raise UsageError(f"{there[0]} already exists: choose another folder, or remove it")
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for index in range(devices):
            public, secret = zmq.curve_keypair()
            public_key_file(folder, index).write_text(public.decode("ascii") + "\n")
            _write_secret(secret_key_file(folder, index), secret.decode("ascii") + "\n")
    except OSError as error:
        raise UsageError(f"cannot write keys into {folder}: {error.strerror}") from None
    return files


def _write_secret(path: Path, text: str) -> None:
    """Write a file that only its owner can read."""
    with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w") as file:
        file.write(text)


class GreetingKind(IntEnum):
    """Kinds of greetings between devices on different machines, such as a goodbye."""

    HELLO = 0  # I am here: answer me
    ANSWER = 1  # I am here, too
    BYE = 2  # I have ended: do not miss me


_encode = msgspec.msgpack.encode
_decode_digest: Callable[[Any], str] = msgspec.msgpack.Decoder(str).decode
_MOST_STRANGERS = 20


class Rendezvous:
    """Finds the devices on other machines, and reports which are connected or missing.

    `digest` is that of the exercise file. `note` takes lines for the report of the run; `clock`
    returns the time of the run in ticks.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        digest: str,
        clock: Callable[[], int],
        note: Callable[[str], object],
    ) -> None:
        self.absent = set(range(number_of_devices)) - {index}
        self.transport: FrameTransport | None = None
        self._began = False
        self._others = sorted(self.absent)
        self._digest = digest
        self._clock = clock
        self._note = note
        self._ended: set[int] = set()
        self._strangers: set[str] = set()
        self._noted: set[object] = set()  # what is noted only once

    def greet(self, greeting: GreetingKind, others: list[int] | None = None) -> None:
        """Send a greeting to some devices, or to all."""
        assert self.transport is not None
        digest = msgspec.Raw(_encode(self._digest))
        for other in self._others if others is None else others:
            self.transport.send(other, _encode(MessageFrame(0, self._clock(), greeting, digest)))

    def receive_greeting(self, sender: int, frame: MessageFrame) -> None:
        """Note that a device is present or has ended, and answer it. Raises `MalformedMessage`."""
        try:
            greeting, digest = GreetingKind(frame.delay), _decode_digest(frame.message)
        except ValueError as error:
            raise MalformedMessage(str(error)) from None
        if digest != self._digest:
            self._note_once(
                sender, f"Device {sender} runs a different version of the exercise file"
            )
        elif greeting is GreetingKind.BYE:
            self._ended.add(sender)
        else:
            self._ended.discard(sender)
            if sender in self.absent and self._began:
                self._note(f"Device {sender} connected at {self._now()}")
            self.absent.discard(sender)
        if greeting is GreetingKind.HELLO:
            self.greet(GreetingKind.ANSWER, [sender])

    def begin(self) -> None:
        """Start the run, and report which devices are missing."""
        self._began = True
        for other in sorted(self.absent):
            self._note(f"Device {other} is missing: it had not connected by {self._now()}")

    def _now(self) -> str:
        return f"{seconds(self._clock()):.1f} s"

    def _note_once(self, key: object, text: str) -> None:
        if key not in self._noted:
            self._noted.add(key)
            self._note(text)

    # -- called by the transport, from a thread of its own

    def on_connection_changed(self, index: int, lost: bool) -> None:
        """Report that the connection to a device is lost or restored."""
        if index not in self._ended and index not in self.absent:
            how = "has been missing since" if lost else "is back at"
            self._note(f"Device {index} {how} {self._now()}")

    def on_peer_refused(self, address: str) -> None:
        """Report an address that was refused because its key is unknown."""
        if address not in self._strangers and len(self._strangers) < _MOST_STRANGERS:
            self._strangers.add(address)
            self._note(f"Refused an unknown peer from {address}: its key is not known here")

    def on_key_mismatch(self, index: int) -> None:
        """Report that another device refuses the key of this one."""
        if index in self.absent:
            text = f"Device {index} has different keys: copy the same keys to all machines"
            self._note_once(("keys", index), text)
