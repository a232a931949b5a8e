"""An edition of a web site: its files, which know each other by digests, and their folder.

A browser takes a file only with the digest that its page has for it, and asks for it at an address
with that digest. So no cache can mix two editions. The browser's side is in site/src/offline.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import re
from collections.abc import Mapping
from pathlib import Path, PurePosixPath

import msgspec

from emulators.base.files import write_atomically
from emulators.base.usage_error import UsageError

PAGE_FOLDER = "emulators/export/site/"
"""Where the framework has the page and its code."""
_INDEX = "index.html"
_WORKER = "worker.js"
_MARK = "course.json"
_LIST = "files.json"
_NAMING = (_WORKER, _INDEX, _MARK)
"""The files that have the name of the edition in them, and so no digest. They are written last."""
_PLACE = '<script id="edition"></script>'
_ADDRESS = re.compile(r'(?:(?<= src=")|(?<= href="))[^"]+')
_LENGTH = 16
"""How much of a digest is in an address or a name."""
_OF_RELEASE = {"example.html", "pyodide.mjs", "pyodide.asm.mjs", "pictures/draw_runs.py"}


def select_page_files(given: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the page and its code from the files of a handout."""
    return {
        name.removeprefix(PAGE_FOLDER): given[name]
        for name in given
        if name.startswith(PAGE_FOLDER)
    }


def build_edition(course: Mapping[str, object], files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return some files as an edition, with the data of the course in one more."""
    digests = {name: _digest(files[name]) for name in sorted(files)}
    name = hashlib.sha256(msgspec.json.encode([course, digests])).hexdigest()[:_LENGTH]
    digests |= dict.fromkeys(_NAMING, "")
    script = f"self.EDITION={_in_script({'name': name, 'files': digests})};"
    addresses = {file: f"{file}?{(digests[file] or name)[:_LENGTH]}" for file in digests}
    return {
        **{file: _marked(file, files[file]) for file in files if file not in _NAMING},
        _WORKER: script.encode() + files[_WORKER],
        _INDEX: _page(files[_INDEX].decode(), script, addresses).encode(),
        _MARK: msgspec.json.encode({"version": name, "edition": name, **course}),
    }


def _digest(content: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode()


def _marked(file: str, content: bytes) -> bytes:
    """Return a file; a page gets its digest as a comment, which stays if a server adds to it."""
    return content + f"<!--{_digest(content)}-->".encode() if file.endswith(".html") else content


def _in_script(value: object) -> str:
    """Return a value as JSON in which nothing ends a script or a statement."""
    return json.dumps(value, separators=(",", ":")).replace("<", "\\u003c").replace(";", "\\u003b")


def _page(page: str, script: str, addresses: Mapping[str, str]) -> str:
    """Return the page with its edition, and with the addresses of this for all that it loads."""
    page = _ADDRESS.sub(lambda found: addresses.get(found[0], found[0]), page)
    modules = {f"./{file}": f"./{addresses[file]}" for file in addresses if file.endswith(".js")}
    imports = f'<script type="importmap">{_in_script({"imports": modules})}</script>'
    return page.replace(_PLACE, f"<script>{script}</script>\n{imports}")


def check_folder(folder: Path) -> None:
    """Refuse a folder that is neither empty nor a site."""
    if folder.exists() and not folder.is_dir():
        raise UsageError(f"{folder} is a file; the site needs a folder")
    is_taken = folder.is_dir() and any(file.name[0] != "." for file in folder.iterdir())
    if is_taken and not (folder / _MARK).is_file():
        raise UsageError(f"{folder} contains other files; name a new folder")


def write_edition(folder: Path, files: Mapping[str, bytes]) -> None:
    """Write the files and their list, and remove those that only an earlier edition had."""
    folder.mkdir(parents=True, exist_ok=True)
    if not (folder / _MARK).exists():
        (folder / _MARK).touch()  # so that the folder is known again if this is interrupted
    for name in _earlier_files(folder) - set(files):
        _remove(folder, name)
    for name, content in {_LIST: json.dumps(["./", *sorted(files)]).encode(), **files}.items():
        file = folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        if not file.is_file() or file.read_bytes() != content:  # an upload can skip the others
            write_atomically(file, content)


def _earlier_files(folder: Path) -> set[str]:
    """Return the files that the edition in a folder has brought there."""
    try:
        listed = msgspec.json.decode((folder / _LIST).read_bytes(), type=set[str])
    except (OSError, msgspec.DecodeError):
        return set()
    if not listed & _OF_RELEASE:
        return listed
    # The first release listed all that it found in the folder, also the teacher's own files.
    texts = (folder / _MARK).read_text("utf-8", "replace")
    pictures = {name for name in listed if name.startswith("pictures/")}
    return _OF_RELEASE | {name for name in pictures if f"/{PurePosixPath(name).name}" in texts}


def _remove(folder: Path, name: str) -> None:
    """Remove a file that is in the folder, and the folders that it leaves empty."""
    file = folder / name
    if file.is_file() and file.resolve().is_relative_to(folder.resolve()):
        file.unlink()
        with contextlib.suppress(OSError):  # one has other files, at last the folder of the site
            for parent in file.parents:
                parent.rmdir()
