"""The hosts file of a run on several machines, and the keys of its devices."""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from emulators.base import input_limits
from emulators.base.usage_error import UsageError, closest_match
from emulators.bootstrap.file_locations import command
from emulators.bootstrap.virtualenv import format_pip_command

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
