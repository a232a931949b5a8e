"""Versions the files of a web site as an edition, and writes them to a folder.

An edition is one consistent set of files. Its page lists a digest for each file. The browser puts
that digest into the file's URL, and rejects content that does not match it, so no cache can mix two
editions. The browser's side is in web/site/src/offline.
"""

from __future__ import annotations

import base64
import hashlib
import json
import re
from collections.abc import Mapping
from pathlib import Path, PurePosixPath

import msgspec

from emulators.execution.course.update.transaction import apply_file_changes
from emulators.support.base.clutter import find_paths
from emulators.support.base.usage_error import UsageError
from emulators.views.export.html_page import insert_event_kinds

PAGE_FOLDER = "emulators/views/export/site/"
"""The folder of the framework that holds the built page, with its code and its player."""
_INDEX_FILE = "index.html"
_PLAYER_FILE = "player.html"
_WORKER_FILE = "worker.js"
_COURSE_FILE = "course.json"
"""Its presence also marks a folder as a site."""
_MANIFEST_FILE = "files.json"
_FILES_WITH_EDITION_NAME = (_WORKER_FILE, _INDEX_FILE, _COURSE_FILE)
"""These contain the edition's name, which depends on all digests, so they cannot have a digest.
They are written last, so that an edition is complete by the time that they announce it."""
_URL_IN_ATTRIBUTE = re.compile(r'(?:(?<= src=")|(?<= href="))[^"]+')
_SHORT_DIGEST_LENGTH = 16
"""How many characters of a digest go into a URL, or into the name of an edition."""
_FIRST_RELEASE_FILES = {"example.html", "pyodide.mjs", "pyodide.asm.mjs", "pictures/draw_runs.py"}
"""Files that only a site of the first release has."""


def prepare_page_files(given: Mapping[str, bytes]) -> dict[str, bytes]:
    """Take the page and its code from the `given` files of a handout, by their site paths."""
    files = {
        path.removeprefix(PAGE_FOLDER): content
        for path, content in given.items()
        if path.startswith(PAGE_FOLDER)
    }
    files[_PLAYER_FILE] = insert_event_kinds(files[_PLAYER_FILE].decode()).encode()
    return files


def build_edition(course: Mapping[str, object], files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Stamp the files of a site with their digests, and add `course.json` with the `course` data.

    The result is in the order in which the files must be written.
    """
    digests = {path: _compute_digest(files[path]) for path in sorted(files)}
    overall_digest = hashlib.sha256(msgspec.json.encode([course, digests])).hexdigest()
    name = overall_digest[:_SHORT_DIGEST_LENGTH]
    for path in _FILES_WITH_EDITION_NAME:
        digests[path] = ""
    script = f"self.EDITION={_encode_for_script({'name': name, 'files': digests})};"

    edition = {}
    for path, content in files.items():
        if path in _FILES_WITH_EDITION_NAME:
            continue
        edition[path] = content
        # Some servers inject code into HTML, so a browser looks for a comment instead of hashing.
        if path.endswith(".html"):
            edition[path] += f"<!--{digests[path]}-->".encode()

    versions = {path: digest[:_SHORT_DIGEST_LENGTH] or name for path, digest in digests.items()}
    urls = {path: f"{path}?{version}" for path, version in versions.items()}
    edition[_WORKER_FILE] = script.encode() + files[_WORKER_FILE]
    edition[_INDEX_FILE] = _fill_in_index(files[_INDEX_FILE].decode(), script, urls).encode()
    edition[_COURSE_FILE] = msgspec.json.encode({"version": name, "edition": name, **course})
    return edition


def _compute_digest(content: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode()


def _fill_in_index(html: str, script: str, urls: Mapping[str, str]) -> str:
    """Insert the edition's `script` into the page, and make it load each file from its URL."""
    html = _URL_IN_ATTRIBUTE.sub(lambda match: urls.get(match[0], match[0]), html)
    modules = {f"./{path}": f"./{url}" for path, url in urls.items() if path.endswith(".js")}
    import_map = f'<script type="importmap">{_encode_for_script({"imports": modules})}</script>'
    return html.replace(
        '<script id="edition"></script>', f"<script>{script}</script>\n{import_map}"
    )


def _encode_for_script(value: object) -> str:
    """Encode a value as JSON without the characters that end a script element or a statement."""
    text = json.dumps(value, separators=(",", ":"))
    return text.replace("<", "\\u003c").replace(";", "\\u003b")


# -- the folder of a site


def check_folder(folder: Path) -> None:
    """Raise `UsageError` unless the folder is new, has only hidden files, or holds a site."""
    if not folder.exists():
        return
    if not folder.is_dir():
        raise UsageError(f"{folder} is a file; the site needs a folder")
    has_visible_files = any(not path.name.startswith(".") for path in find_paths(folder, "*"))
    # Anybody may have a course.json. Ours stays empty until the manifest has been written.
    course_file = folder / _COURSE_FILE
    holds_site = course_file.is_file() and (
        course_file.stat().st_size == 0 or (folder / _MANIFEST_FILE).is_file()
    )
    if has_visible_files and not holds_site:
        raise UsageError(f"{folder} contains other files; name a new folder")


def read_site_lectures(folder: Path) -> list[int]:
    """Return the lectures of the site in a folder. There are none unless it was finished."""
    course_file = folder / _COURSE_FILE
    if not course_file.is_file() or course_file.stat().st_size == 0:
        return []
    try:
        return [int(entry["number"]) for entry in json.loads(course_file.read_bytes())["lectures"]]
    except OSError, ValueError, LookupError, TypeError:
        raise UsageError(f"{course_file} is damaged: restore it, or name a new folder") from None


def write_edition(folder: Path, files: Mapping[str, bytes]) -> None:
    """Write an edition's files and their manifest, and remove what only the previous one had.

    That is one transaction. Its order lets the next call clean up even if this process is killed:
    the manifest lists each file for as long as it exists.
    """
    withdrawn_files = [
        name
        for name in sorted(_list_previous_files(folder) - set(files))
        if (folder / name).is_file() and (folder / name).resolve().is_relative_to(folder.resolve())
    ]
    changes: dict[str, bytes | None] = dict.fromkeys(withdrawn_files)
    # If only the case of a name has changed, removing the old file may remove the new one.
    withdrawn_names = {name.casefold() for name in withdrawn_files}
    manifest = json.dumps(["./", *sorted(files)]).encode()
    for name, content in {_MANIFEST_FILE: manifest, **files}.items():
        path = folder / name
        # An unchanged file keeps its modification time, so an upload can skip it.
        if not path.is_file() or path.read_bytes() != content or name.casefold() in withdrawn_names:
            changes[name] = content

    course_file = folder / _COURSE_FILE
    if not course_file.exists():
        folder.mkdir(parents=True, exist_ok=True)
        course_file.touch()  # so that `check_folder` accepts the folder after an interruption
    apply_file_changes(folder, changes)


def _list_previous_files(folder: Path) -> set[str]:
    """Return the names of the files that belong to the edition that a folder holds now."""
    manifest_file = folder / _MANIFEST_FILE
    if not manifest_file.exists():
        return set()
    try:
        manifest = msgspec.json.decode(manifest_file.read_bytes(), type=set[str])
    except msgspec.DecodeError:
        raise UsageError(f"{manifest_file} is damaged: restore it, or name a new folder") from None
    if manifest.isdisjoint(_FIRST_RELEASE_FILES):
        return manifest
    # A manifest of the first release lists the whole folder, including the instructor's own files.
    # Count only what was certainly generated: that release's known files, and the pictures that its
    # texts show.
    texts = (folder / _COURSE_FILE).read_text("utf-8", "replace")
    pictures = {name for name in manifest if name.startswith("pictures/")}
    used_pictures = {name for name in pictures if f"/{PurePosixPath(name).name}" in texts}
    return _FIRST_RELEASE_FILES | used_pictures
