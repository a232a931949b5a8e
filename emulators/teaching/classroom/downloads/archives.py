"""Presents folders and archives as one kind of tree, whose files are read only on demand.

Nothing is ever extracted to a path that an archive supplies, so a hostile archive cannot write
outside its folder.
"""

from __future__ import annotations

import contextlib
import io
import os
import re
import shutil
import tarfile
import tempfile
import unicodedata
import zipfile
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import IO, NamedTuple

from emulators.support.base.clutter import is_clutter
from emulators.support.base.input_limits import MB
from emulators.teaching.classroom.batch.submitted_files import Unreadable

MAX_PACKED_BYTES = 2000 * MB
"""The limit for an archive inside another one, and for the contents of a tar archive."""
_SUPPORTED_SUFFIXES = (".zip", ".tar", ".tar.gz", ".tgz", ".tar.bz2", ".tar.xz")
_UNSUPPORTED_SUFFIXES = (".7z", ".rar", ".gz", ".bz2", ".xz", ".zst")
_MAX_FOLDER_DEPTH = 40
_DOTS_OR_DRIVE = re.compile(r"\.*|\w:")
_ZIP_ENCRYPTED_FLAG = 0x1
_ZIP_UTF8_FLAG = 0x800


@dataclass(frozen=True, slots=True)
class DownloadFile:
    """A file on a disk or in an archive."""

    name: str
    size: int
    open: Callable[[], IO[bytes]]
    is_old: bool = False
    """Whether the student has uploaded a newer version of the file."""

    @classmethod
    def from_bytes(cls, name: str, content: bytes) -> DownloadFile:
        """Return a file that exists only in memory."""
        return cls(name, len(content), partial(io.BytesIO, content))

    def read(self) -> bytes:
        """Return the content, but never more than the declared size. Raises `Unreadable`."""
        with _translate_read_errors(), self.open() as stream:
            return stream.read(self.size)


@dataclass(frozen=True, slots=True)
class DownloadFolder:
    """A folder on a disk or in an archive."""

    name: str
    list_items: Callable[[], list[DownloadItem]]
    """Returns the files and folders inside it. Raises `Unreadable`."""


DownloadItem = DownloadFile | DownloadFolder


class _ArchiveMember(NamedTuple):
    """An entry of a zip or tar archive. The last part of a folder's path is empty."""

    path_parts: list[str]
    size: int
    open: Callable[[], IO[bytes]]


def is_archive(name: str) -> bool:
    """Return whether a file is named like an archive, even of a kind that we cannot read."""
    return name.lower().endswith(_SUPPORTED_SUFFIXES + _UNSUPPORTED_SUFFIXES)


def strip_suffix(name: str) -> str:
    """Return a file name without its suffix, which may be a double one such as ``.tar.gz``."""
    return re.sub(r"(?i)(?<=.)(\.tar|\.py)?\.\w+$", "", name)


# -- files on a disk


def wrap_path(path: Path, follows_links: bool = False) -> DownloadItem:
    """Return the file or folder at a path.

    A folder leaves out symbolic links. With `follows_links`, it lists those directly inside it.
    """
    name = _normalize_name(_replace_undecodable(path.name))
    if path.is_dir():
        return DownloadFolder(name, partial(_list_disk_folder, path, follows_links))
    return DownloadFile(name, path.stat().st_size, lambda: path.open("rb"))


def _list_disk_folder(folder: Path, follows_links: bool) -> list[DownloadItem]:
    """Return the subfolders and regular files of a folder. Raises `Unreadable`."""
    items = []
    with _translate_read_errors():
        for path in folder.iterdir():
            if not follows_links and path.is_symlink():
                continue
            if path.is_dir() or path.is_file():
                items.append(wrap_path(path))
    return _sort_without_junk(items)


def _sort_without_junk(items: Iterable[DownloadItem]) -> list[DownloadItem]:
    return sorted((item for item in items if not is_clutter(item.name)), key=lambda item: item.name)


def _normalize_name(name: str) -> str:
    """Join each letter with its accent. macOS stores them as separate characters."""
    return unicodedata.normalize("NFC", name)


def _replace_undecodable(name: str) -> str:
    return os.fsencode(name).decode("utf-8", "replace")


class Damaged(Unreadable):
    """Raised if the contents of an archive are at fault, rather than the disk."""


@contextlib.contextmanager
def _translate_read_errors() -> Iterator[None]:
    """Turn any error of a disk or a damaged archive into `Unreadable`."""
    try:
        yield
    except Unreadable:
        raise
    except NotImplementedError:  # `zipfile` does not know the compression method.
        raise Unreadable("is packed in a way that cannot be read here: unpack it") from None
    except Exception as error:
        if reason := getattr(error, "strerror", None):
            raise Unreadable(f"cannot be read: {reason}") from None
        raise Damaged("is damaged") from None


# -- archives


def open_archive(file: DownloadFile, opened: contextlib.ExitStack) -> list[DownloadItem]:
    """Return the top-level files and folders of an archive. Raises `Unreadable`.

    They can be read until the exit stack `opened` is closed.
    """
    name = file.name.lower()
    if not name.endswith(_SUPPORTED_SUFFIXES):
        raise Unreadable("is a kind of archive that cannot be read here: unpack it")
    with _translate_read_errors():
        stream = opened.enter_context(_open_seekable(file))
        if name.endswith(".zip"):
            members = _list_zip_members(opened.enter_context(zipfile.ZipFile(stream)))
        else:
            tar_archive = tarfile.open(fileobj=stream)  # noqa: SIM115 - the exit stack closes it
            members = _list_tar_members(opened.enter_context(tar_archive))
        return _build_tree(members)


@contextlib.contextmanager
def _open_seekable(file: DownloadFile) -> Iterator[IO[bytes]]:
    """Open a file for random access. One inside an archive is copied, as seeking there is slow."""
    with file.open() as stream:
        is_on_disk = type(stream) is io.BufferedReader  # A member of a tar archive is a subclass.
        if is_on_disk:
            yield stream
            return
        _check_packed_size(file.size)
        with tempfile.TemporaryFile() as copy:
            shutil.copyfileobj(stream, copy)
            copy.seek(0)
            yield copy


def _check_packed_size(size: int) -> None:
    if size > MAX_PACKED_BYTES:
        raise Unreadable(f"is larger than {MAX_PACKED_BYTES // MB:,} MB: unpack it")


def _list_zip_members(archive: zipfile.ZipFile) -> Iterator[_ArchiveMember]:
    for member in archive.infolist():
        name = member.filename
        if not member.flag_bits & _ZIP_UTF8_FLAG:
            # Many programs write UTF-8 without setting the flag, and Python decodes it as cp437.
            with contextlib.suppress(UnicodeError):
                name = name.encode("cp437").decode()
        open_member = partial(_open_zip_member, archive, member)
        yield _ArchiveMember(_split_member_path(name), member.file_size, open_member)


def _open_zip_member(archive: zipfile.ZipFile, member: zipfile.ZipInfo) -> IO[bytes]:
    if member.flag_bits & _ZIP_ENCRYPTED_FLAG:
        raise Unreadable("is in a password-protected archive")
    return archive.open(member)


def _list_tar_members(archive: tarfile.TarFile) -> Iterator[_ArchiveMember]:
    """Yield the regular files of a tar archive. Raises `Unreadable` if it expands too far."""
    for member in archive:
        _check_packed_size(member.offset + member.size)
        if member.isfile():
            path_parts = _split_member_path(_replace_undecodable(member.name))
            open_member = partial(_open_tar_member, archive, member)
            yield _ArchiveMember(path_parts, member.size, open_member)


def _open_tar_member(archive: tarfile.TarFile, member: tarfile.TarInfo) -> IO[bytes]:
    return archive.extractfile(member) or io.BytesIO()


def _split_member_path(path: str) -> list[str]:
    """Split a path in an archive into names, without folders such as ``..`` and ``C:``."""
    *folders, name = re.split(r"[/\\]", _normalize_name(path))
    safe_folders = [folder for folder in folders if not _DOTS_OR_DRIVE.fullmatch(folder)]
    return [*safe_folders[:_MAX_FOLDER_DEPTH], name]


def _build_tree(members: Iterable[_ArchiveMember], depth: int = 0) -> list[DownloadItem]:
    """Return the items of one folder, from the archive members whose paths lead through it.

    `depth` is the number of parts in that folder's own path. Subfolders are built on demand.
    """
    files: dict[str, DownloadFile] = {}
    members_by_subfolder: dict[str, list[_ArchiveMember]] = defaultdict(list)
    for member in members:
        name, *deeper_parts = member.path_parts[depth:]
        if deeper_parts:
            members_by_subfolder[name].append(member)
        elif name:
            files[name] = DownloadFile(name, member.size, member.open)
    folders = [
        DownloadFolder(name, partial(_build_tree, inner_members, depth + 1))
        for name, inner_members in members_by_subfolder.items()
    ]
    return _sort_without_junk([*files.values(), *folders])
