"""Reads the new files for an update, from the installed package or from a handout."""

from __future__ import annotations

import os
import re
import zipfile
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from emulators.engine.scenarios.network import scenario_files
from emulators.execution.course import manual, module_copies
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.editor_settings import RUFF_FILE, RUFF_SETTINGS
from emulators.execution.course.ignored_files import GITIGNORE, GITIGNORE_FILE
from emulators.execution.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    decode_manifest,
    make_manifest_entry,
)
from emulators.support.base.clutter import find_paths
from emulators.support.base.input_limits import MAX_HANDOUT_BYTES, too_large_error
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import (
    LECTURES_FOLDER,
    SUITES_FOLDER,
    declaration_folders,
)

_FOR_ALL_LECTURES = ("exercises/*", "exercise_runner*.py", "docs/lectures/README.md")
_PICTURE_LINK = re.compile(r"\]\((pictures/[\w.-]+\.svg)\)")

_Reader = Callable[[str, int], bytes | None]
"""A function that reads up to a number of bytes from a handout's file; None if it is missing."""


class UpdateSource(NamedTuple):
    """A set of files for students: their `manifest`, and the `contents` of those that exist."""

    manifest: Manifest
    contents: Mapping[str, bytes]

    def without(self, name: str) -> UpdateSource:
        """Return the same source without one of its files."""
        entries = {path: entry for path, entry in self.manifest.files.items() if path != name}
        contents = {path: content for path, content in self.contents.items() if path != name}
        return UpdateSource(self.manifest._replace(files=entries), contents)


def read_installed_package() -> UpdateSource:
    """Return the files that a user of the installed framework works with."""
    root = Path(os.path.realpath(BUILTIN_COURSE.folder))
    contents = {name: file.read_bytes() for name, file in _package_files(root) if file.is_file()}
    contents[manual.CONTENTS_PAGE] = manual.format_contents(root, contents).encode()
    contents[RUFF_FILE] = RUFF_SETTINGS
    contents[GITIGNORE_FILE] = GITIGNORE.encode()
    _add_module_copies(root, contents)
    files = {name: make_manifest_entry(name, content) for name, content in contents.items()}
    return UpdateSource(Manifest(files), contents)


def _add_module_copies(root: Path, contents: dict[str, bytes]) -> None:
    """Copy the modules that the templates import or the texts link to, and link to the copies."""
    for number, lecture in BUILTIN_COURSE.items():
        name = f"docs/lectures/{number:02}.md"
        if name not in contents:
            continue
        template = contents.get(f"exercises/{lecture.file}.py", b"")
        for module in module_copies.modules_to_copy(contents[name], template):
            source = (root / LECTURES_FOLDER / module).read_bytes()
            contents[f"{module_copies.COPIES_FOLDER}/{module}"] = source
        contents[name] = module_copies.with_links_to_copies(contents[name])


def _package_files(root: Path) -> Iterator[tuple[str, Path]]:
    """Yield the package's files for students, each with its path in a student's folder.

    Suites are left out, because they run from the package.
    """
    yield from manual.files_for_instructors(root).items()
    files = [file for pattern in _FOR_ALL_LECTURES for file in find_paths(root, pattern)]
    for number in BUILTIN_COURSE:
        text = BUILTIN_COURSE.text_path(number)
        files += [BUILTIN_COURSE.template_path(number), text]
        if text.is_file():
            files += [text.parent / link for link in _PICTURE_LINK.findall(text.read_text("utf-8"))]
        files += [root / name for name in BUILTIN_COURSE.data_files(number)]
    for file in files:
        if not file.is_relative_to(root / SUITES_FOLDER):
            yield file.relative_to(root).as_posix(), file
    # Only the framework's own scenarios are included. Its folder is the last of all the courses'.
    other_course_folders = declaration_folders()[:-1]
    for file in scenario_files().values():
        if not str(file).startswith(other_course_folders):
            yield f"networks/{file.name}", file


def read_handout(path: Path) -> UpdateSource:
    """Return the files of a handout, which is a folder or a zip archive. Raises `UsageError`."""
    try:
        if path.is_dir():
            return _read_listed_files(path, _folder_reader(path))
        if not path.is_file():
            raise UsageError(f"there is no folder or zip archive {path}")
        with zipfile.ZipFile(path) as archive:
            return _read_listed_files(path, _archive_reader(path, archive))
    except UsageError, MemoryError:
        raise
    except OSError as error:
        reason = error.strerror or error
        raise UsageError(f"cannot read {error.filename or path}: {reason}") from None
    except Exception as error:  # a broken archive can raise anything
        raise UsageError(f"cannot unpack {path} ({error}): download it again") from None


def _read_listed_files(path: Path, read: _Reader) -> UpdateSource:
    """Read a handout's manifest and the files that it lists, within a limit on the total size."""
    remaining_bytes = MAX_HANDOUT_BYTES

    def read_within_limit(name: str) -> bytes | None:
        nonlocal remaining_bytes
        content = read(name, remaining_bytes + 1)  # One extra byte reveals an excess.
        if content is not None:
            remaining_bytes -= len(content)
        if remaining_bytes < 0:
            raise too_large_error(path, "a handout", MAX_HANDOUT_BYTES)
        return content

    encoded = read_within_limit(MANIFEST_NAME)
    if encoded is None:
        raise UsageError(
            f"{path} is not a handout: it lacks {MANIFEST_NAME}, which `handout` writes"
        )
    manifest = decode_manifest(encoded, path / MANIFEST_NAME, "download the handout again")
    if not manifest.handed_out:
        raise UsageError(f"{path} is not a handout: it was made by `new`")
    contents = {}
    for name in manifest.files:
        content = read_within_limit(name)
        if content is not None:
            contents[name] = content
    # `beside` is the path of an unmerged copy in one particular folder, so it is not passed on.
    entries = {name: entry._replace(beside="") for name, entry in manifest.files.items()}
    return UpdateSource(manifest._replace(files=entries), contents)


def _folder_reader(folder: Path) -> _Reader:
    """Return a reader for a handout in a folder, or in the subfolder that unpacking created."""
    if not (folder / MANIFEST_NAME).exists():
        nested_manifests = list(folder.glob(f"*/{MANIFEST_NAME}"))
        if len(nested_manifests) == 1:
            folder = nested_manifests[0].parent

    def read(name: str, max_bytes: int) -> bytes | None:
        file = folder / name
        if not file.is_file():
            return None
        if not file.resolve().is_relative_to(folder.resolve()):
            raise UsageError(f"{file} is a link that leads out of the handout")
        with file.open("rb") as stream:
            return stream.read(min(max_bytes, file.stat().st_size))

    return read


def _archive_reader(path: Path, archive: zipfile.ZipFile) -> _Reader:
    """Return a reader for the handout in an archive, whether at its top level or in a folder."""
    members = {member.filename.replace("\\", "/"): member for member in archive.infolist()}
    manifests = [name for name in members if name.split("/")[-1] == MANIFEST_NAME]
    if len(manifests) > 1:
        raise UsageError(f"{path} has several handouts: unpack it, and name one")
    prefix = manifests[0].removesuffix(MANIFEST_NAME) if manifests else ""

    def read(name: str, max_bytes: int) -> bytes | None:
        member = members.get(prefix + name)
        if member is None:
            return None
        if member.file_size >= max_bytes:  # The caller asks for one byte more than it allows.
            raise too_large_error(path, "a handout", MAX_HANDOUT_BYTES)
        with archive.open(member) as stream:
            return stream.read(member.file_size + 1)

    return read
