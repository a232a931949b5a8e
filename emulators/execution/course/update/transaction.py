"""Changes many files as one transaction: all new contents reach the disk before any is renamed.

They wait in a hidden staging folder, in the layout of their targets. So a new folder arrives with a
single rename, and a process that is killed leaves no temporary files among the real ones.
"""

from __future__ import annotations

import errno
import os
import shutil
import signal
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from emulators.support.base.files import removed_afterward
from emulators.support.base.usage_error import UsageError

_STAGING_PREFIX = ".partial-"
_STOP_SIGNALS = ("SIGINT", "SIGTERM", "SIGHUP")


def apply_file_changes(folder: Path, changes: Mapping[str, bytes | None]) -> None:
    """Write new contents to files in order, or remove a file for None. Raises `UsageError`.

    A full disk, a missing permission or Ctrl-C leaves all files as they were.
    """
    for leftover in folder.glob(f"{_STAGING_PREFIX}[0-9]*"):  # The computer has crashed.
        shutil.rmtree(leftover, ignore_errors=True)
    if not changes:
        return
    staging = folder / f"{_STAGING_PREFIX}{os.getpid()}"
    with ExitStack() as cleanup:
        for parent in reversed(staging.parents):
            if not parent.exists():
                cleanup.callback(_discard_folder, parent)
        cleanup.enter_context(removed_afterward(staging))
        for name, content in changes.items():
            target = folder / name
            with _reporting_write_errors(target, "nothing was changed"):
                _check_writable(target)
                if content is not None:
                    _stage(staging / name, target, content)
        with _ignoring_stop_signals():
            _commit(folder, staging, changes)


def _commit(folder: Path, staging: Path, changes: Mapping[str, bytes | None]) -> None:
    """Move each staged file to its target, and remove the targets that have None."""
    consequence = "no work is lost, and the same command finishes the update"
    moved_folders: set[Path] = set()
    for name, content in changes.items():
        path = Path(name)
        with _reporting_write_errors(folder / path, consequence):
            if content is None:
                _remove_with_empty_parents(folder / path, folder)
            elif moved_folders.isdisjoint(path.parents):
                new_folders = [parent for parent in path.parents if not (folder / parent).exists()]
                if new_folders:
                    path = new_folders[-1]
                    moved_folders.add(path)
                _move(staging / path, folder / path)


def _move(source: Path, target: Path) -> None:
    try:
        source.replace(target)
    except OSError as error:
        if error.errno != errno.EXDEV:
            raise
        shutil.move(source, target)  # A linked folder may be on another disk.


@contextmanager
def _reporting_write_errors(target: Path, consequence: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise UsageError(f"cannot write {target}: {error.strerror}; {consequence}") from None


def _check_writable(target: Path) -> None:
    parent = next(folder for folder in target.parents if folder.exists())
    if not parent.is_dir():
        raise NotADirectoryError(errno.ENOTDIR, os.strerror(errno.ENOTDIR))
    for path in (target, parent):
        if path.exists() and not os.access(path, os.W_OK):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))


def _stage(temporary: Path, target: Path, content: bytes) -> None:
    """Write the new content of `target` to a temporary file that can take its place."""
    temporary.parent.mkdir(parents=True, exist_ok=True)
    with temporary.open("wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    with suppress(OSError):  # The target may be new, or the file system may have no permissions.
        shutil.copymode(target, temporary)


def _discard_folder(folder: Path) -> None:
    """Remove a folder if it is empty."""
    with suppress(OSError):
        folder.rmdir()


def _remove_with_empty_parents(file: Path, root: Path) -> None:
    file.unlink(missing_ok=True)
    for parent in file.relative_to(root).parents[:-1]:  # The last parent is the root itself.
        _discard_folder(root / parent)


@contextmanager
def _ignoring_stop_signals() -> Iterator[None]:
    with ExitStack() as stack:
        with suppress(ValueError):  # Only the main thread can set handlers or be interrupted.
            for number in signal.Signals:
                if number.name in _STOP_SIGNALS:  # Windows has no SIGHUP.
                    previous_handler = signal.signal(number, signal.SIG_IGN)
                    stack.callback(signal.signal, number, previous_handler)
        yield
