"""The hosts file of a run on several machines, and the files with the CURVE keys of its devices."""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from emulators.engine.scenarios.config_table import reject_unknown_keys
from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import command
from emulators.support.bootstrap.virtualenv import format_pip_command

HOSTS_EXAMPLE = 'devices = ["192.168.0.10:5550", "192.168.0.11:5550"]'
_SETTINGS = ("devices", "keys")
"""The keys that a hosts file may contain."""
_MAX_PORT = 65535
_KEY_LENGTH = 40
"""The number of characters of a CURVE key in the Z85 encoding."""


@dataclass(frozen=True)
class Hosts:
    """The addresses of all devices, as ``tcp://host:port``, and the folder with their keys."""

    addresses: tuple[str, ...]
    key_folder: Path | None = None

    @classmethod
    def load(cls, path: Path) -> Hosts:
        """Read a hosts file. Raise `UsageError` if it contains a mistake."""
        settings = input_limits.read_toml(path, "hosts")
        reject_unknown_keys(settings, _SETTINGS, f"{path}")
        folder = settings.get("keys")
        if folder is not None and not isinstance(folder, str):
            raise UsageError(f"{path}: keys is {folder!r}; it must be the folder with the keys")
        key_folder = None if folder is None else path.parent / folder
        addresses = _parse_addresses(path, settings.get("devices"))
        return cls(tuple(addresses), key_folder)

    def read_keys(self, index: int) -> tuple[str, list[str]]:
        """Return the secret key of device `index`, and the public keys of all devices.

        Raises `UsageError` if a file is missing or does not contain a key.
        """
        assert self.key_folder is not None
        public_keys = [
            _read_key(public_key_file(self.key_folder, device))
            for device in range(len(self.addresses))
        ]
        secret_key = _read_key(secret_key_file(self.key_folder, index))
        return secret_key, public_keys


def _parse_addresses(path: Path, entries: Any) -> list[str]:
    """Check the list `devices` of the hosts file at `path`, and return it as ZeroMQ addresses."""
    if not isinstance(entries, list) or len(entries) < 2:
        raise UsageError(
            f"{path}: devices must be a list of at least 2 addresses, as in {HOSTS_EXAMPLE}"
        )
    input_limits.check_limit(len(entries), input_limits.MAX_HOSTS, f"devices in {path}")
    for entry in entries:
        if not _is_address(entry):
            raise UsageError(
                f"{path}: {entry!r} is not an address; write HOST:PORT, as in {HOSTS_EXAMPLE}"
            )
    seen = set()
    for entry in entries:
        if entry in seen:
            raise UsageError(f"{path}: the address {entry} appears twice")
        seen.add(entry)
    return [f"tcp://{entry}" for entry in entries]


def _is_address(entry: object) -> bool:
    if not isinstance(entry, str):
        return False
    host, _, port = entry.rpartition(":")
    return host != "" and port.isdecimal() and 1 <= int(port) <= _MAX_PORT


def public_key_file(folder: Path, index: int) -> Path:
    """Return the path of the file with the public key of a device."""
    return folder / f"device-{index}.public"


def secret_key_file(folder: Path, index: int) -> Path:
    """Return the path of the file with the secret key of a device."""
    return folder / f"device-{index}.secret"


def _read_key(path: Path) -> str:
    """Read a key file. Raise `UsageError` if it is missing or does not contain a key."""
    try:
        key = input_limits.read_bytes(path, "key").decode("ascii").strip()
    except UsageError as error:
        raise UsageError(f"{error}; generate keys with {command()} keys") from None
    except UnicodeDecodeError:
        key = ""  # fails the length check below
    if len(key) != _KEY_LENGTH:
        raise UsageError(f"{path} is not a key; generate keys with {command()} keys")
    return key


def write_keys(folder: Path, devices: int) -> list[Path]:
    """Create a key pair for each device, and return the files that were written.

    Raises `UsageError` if pyzmq is missing, or if a file exists already or cannot be written.
    """
    try:
        import zmq
    except ImportError:
        raise UsageError(f"keys need the package pyzmq: {format_pip_command('pyzmq')}") from None
    files = []
    for index in range(devices):
        files.append(public_key_file(folder, index))
        files.append(secret_key_file(folder, index))
    for file in files:
        if file.exists():
            raise UsageError(f"{file} already exists: choose another folder, or remove it")
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for index in range(devices):
            public_key, secret_key = zmq.curve_keypair()
            public_key_file(folder, index).write_text(public_key.decode("ascii") + "\n")
            _write_secret(secret_key_file(folder, index), secret_key.decode("ascii") + "\n")
    except OSError as error:
        raise UsageError(f"cannot write keys into {folder}: {error.strerror}") from None
    return files


def _write_secret(path: Path, text: str) -> None:
    """Create a file that only its owner can read."""
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    with os.fdopen(descriptor, "w") as file:
        file.write(text)
