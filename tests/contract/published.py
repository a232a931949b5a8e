"""What the tests of this folder share: the sentence with which they fail, and old command lines."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import msgspec
import pytest
from packaging.version import Version

FOLDER = Path(__file__).resolve().parent
FIXTURES = FOLDER / "fixtures.zip"
RELEASES = FOLDER / "releases"
COMMANDS = msgspec.toml.decode((FOLDER / "commands.toml").read_bytes())
VERSIONS = msgspec.toml.decode((FOLDER / "versions.toml").read_bytes())


@contextmanager
def published(what: str) -> Iterator[None]:
    """Let whatever goes wrong inside end the test with what was promised."""
    try:
        yield
        return
    except (Exception, SystemExit) as error:
        reason = f"{type(error).__name__}: {error}"
    pytest.fail(f"this is published: {what}\n{reason}", pytrace=False)


def words_of(line: str, folder: Path) -> tuple[list[str], str]:
    """Return the words of a command line, and the lines that are typed after it."""
    command, _, typed = line.replace("HERE", folder.as_posix()).partition(" < ")
    return shlex.split(command), typed.replace(";", "\n")


def list_saved_runs(commit: str) -> dict[str, dict[str, Any]]:
    """Return the entries of `[saved]` that a release can write, by the name of the recording."""
    return {
        f"saved-{name}": entry
        for name, entry in COMMANDS["saved"].items()
        if Version(entry["since"]) <= Version(VERSIONS[commit])
    }


def without_folder(recording: bytes, folder: Path) -> bytes:
    """Return a recording as it is in any folder."""
    return recording.replace(folder.as_posix().encode(), b"HERE")


def answer(printed: str, folder: Path) -> Any:
    """Return the JSON that a command has printed, or written to new.json; None where it has not."""
    file = folder / "new.json"
    if file.exists():
        printed = file.read_text(encoding="utf-8")
        file.unlink()
    printed = printed.replace(folder.as_posix(), "HERE")
    return json.loads(printed) if printed.startswith(("{", "[")) else None


def keys_in(value: Any, path: str = "") -> set[str]:
    """Return the paths of all keys in a value of JSON, such as ``.rows[].rounds.mean``."""
    if isinstance(value, list):
        return {key for item in value for key in keys_in(item, f"{path}[]")}
    paths = (
        {f"{path}.{key}": item for key, item in value.items()} if isinstance(value, dict) else {}
    )
    return {key for inner, item in paths.items() for key in (inner, *keys_in(item, inner))}
