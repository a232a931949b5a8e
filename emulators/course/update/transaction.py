"""Changes of many files as one: all new contents are on the disk before any file is replaced."""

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
    """Give files their new contents, in order; None removes one. Raises `UsageError`.

    A full disk, a missing permission or Ctrl-C leaves all files as they were.
    """
    with ExitStack() as undo:
        staged: dict[Path, Path | None] = {}
        for number, (name, content) in enumerate(changes.items()):
            target = folder / name
            with _explained(target, "nothing was changed"):
                _check_writable(target)
                staged[target] = None if content is None else _stage(target, number, content, undo)
        with _uninterrupted():
            for target, partial in staged.items():
                with _explained(
                    target, "no work is lost, and the same command finishes the update"
                ):
                    if partial is None:
                        _remove(target, folder)
                    else:
                        partial.replace(target)
            undo.pop_all()


@contextmanager
def _explained(target: Path, state: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise UsageError(f"cannot write {target}: {error.strerror}; {state}") from None


def _check_writable(target: Path) -> None:
    if any(path.exists() and not os.access(path, os.W_OK) for path in (target, target.parent)):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))


def _stage(target: Path, number: int, content: bytes, undo: ExitStack) -> Path:
    """Write the new content of a file beside it, and return where. `undo` takes it away."""
    for parent in reversed([parent for parent in target.parents if not parent.is_dir()]):
        undo.callback(_discard_folder, parent)
        parent.mkdir()
    partial = target.with_name(f".{os.getpid()}-{number}.partial")
    undo.callback(_discard_file, partial)
    with partial.open("wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    with suppress(OSError):  # a new file, or a file system without permissions
        shutil.copymode(target, partial)
    return partial


def _discard_file(file: Path) -> None:
    with suppress(OSError):
        file.unlink()


def _discard_folder(folder: Path) -> None:
    """Remove a folder if it is empty."""
    with suppress(OSError):
        folder.rmdir()


def _remove(file: Path, top: Path) -> None:
    """Remove a file, and the folders below `top` that it leaves empty."""
    file.unlink(missing_ok=True)
    for parent in file.relative_to(top).parents[:-1]:
        _discard_folder(top / parent)


@contextmanager
def _uninterrupted() -> Iterator[None]:
    """Context manager: ignore Ctrl-C, for the moment in which files take their places."""
    with ExitStack() as stack:
        with suppress(ValueError):  # another thread gets no signals
            before = signal.signal(signal.SIGINT, signal.SIG_IGN)
            stack.callback(signal.signal, signal.SIGINT, before)
        yield
