"""Changes many files as one transaction: all new contents reach the disk before any is renamed."""

from __future__ import annotations

import errno
import os
import shutil
import signal
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from emulators.base.usage_error import UsageError


def apply_file_changes(folder: Path, changes: Mapping[str, bytes | None]) -> None:
    """Write new contents to files in order, or remove a file for None. Raises `UsageError`.

    A full disk, a missing permission or Ctrl-C leaves all files as they were.
    """
    with ExitStack() as rollback:
        staged: dict[Path, Path | None] = {}
        for number, (name, content) in enumerate(changes.items()):
            target = folder / name
            with _reporting_write_errors(target, "nothing was changed"):
                _check_writable(target)
                if content is None:
                    staged[target] = None
                else:
                    staged[target] = _stage(target, number, content, rollback)
        with _ignoring_ctrl_c():
            _commit(folder, staged)
            rollback.pop_all()


def _commit(folder: Path, staged: Mapping[Path, Path | None]) -> None:
    """Rename each staged file to its target, and remove the targets that have None."""
    consequence = "no work is lost, and the same command finishes the update"
    for target, temporary in staged.items():
        with _reporting_write_errors(target, consequence):
            if temporary is None:
                _remove_with_empty_parents(target, folder)
            else:
                temporary.replace(target)


@contextmanager
def _reporting_write_errors(target: Path, consequence: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise UsageError(f"cannot write {target}: {error.strerror}; {consequence}") from None


def _check_writable(target: Path) -> None:
    for path in (target, target.parent):
        if path.exists() and not os.access(path, os.W_OK):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))


def _stage(target: Path, number: int, content: bytes, rollback: ExitStack) -> Path:
    """Write content to a temporary file next to `target`, and return its path.

    `number` makes the name unique. The file and any new folders are removed on `rollback`.
    """
    missing_folders = [parent for parent in target.parents if not parent.is_dir()]
    for folder in reversed(missing_folders):
        rollback.callback(_discard_folder, folder)
        folder.mkdir()
    temporary = target.with_name(f".{os.getpid()}-{number}.partial")
    rollback.callback(_discard_file, temporary)
    with temporary.open("wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    with suppress(OSError):  # The target may be new, or the file system may have no permissions.
        shutil.copymode(target, temporary)
    return temporary


def _discard_file(file: Path) -> None:
    with suppress(OSError):
        file.unlink()


def _discard_folder(folder: Path) -> None:
    """Remove a folder if it is empty."""
    with suppress(OSError):
        folder.rmdir()


def _remove_with_empty_parents(file: Path, root: Path) -> None:
    file.unlink(missing_ok=True)
    for parent in file.relative_to(root).parents[:-1]:  # The last parent is the root itself.
        _discard_folder(root / parent)


@contextmanager
def _ignoring_ctrl_c() -> Iterator[None]:
    with ExitStack() as stack:
        with suppress(ValueError):  # Only the main thread can set handlers or be interrupted.
            previous_handler = signal.signal(signal.SIGINT, signal.SIG_IGN)
            stack.callback(signal.signal, signal.SIGINT, previous_handler)
        yield
