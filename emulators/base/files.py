"""Files that the framework writes: each replaces the old one only when it is whole, and temporary
ones go away however the process ends.
"""

from __future__ import annotations

import contextlib
import errno
import os
import stat
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO


class AtomicWriter:
    """New content of a file: written beside the old one, and put in its place by `commit`.

    Left without `commit`, it is removed and the old file stays. What is no ordinary file, such as
    a pipe, is written directly; so is a new file that is `useful_in_part`, and an old one whose
    folder takes no other. Raises `OSError`.
    """

    def __init__(self, path: Path, useful_in_part: bool = False) -> None:
        self.path = path
        self._target = target = Path(os.path.realpath(path))
        self._partial: Path | None = None
        if path.is_file() and not os.access(path, os.W_OK):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(path))
        is_replaced = target.is_file() and os.access(target.parent, os.W_OK) and not _is_open(path)
        if is_replaced or not (useful_in_part or path.exists()):
            self._partial = target.with_name(f"{target.name[:50]}.{os.getpid()}.partial")
        try:
            self.file: BinaryIO = (self._partial or path).open("wb")
        except OSError as error:
            error.filename = str(path)
            raise
        if is_replaced and self._partial is not None:
            with contextlib.suppress(OSError):  # a file system without permissions
                os.chmod(self._partial, stat.S_IMODE(os.stat(target).st_mode))

    def commit(self) -> None:
        """Close the file, and let it take the place of the old one."""
        self.file.close()
        if self._partial is not None:
            self._partial.replace(self._target)
            self._partial = None

    def __enter__(self) -> AtomicWriter:  # noqa: PYI034  (Self is younger than Python 3.10)
        return self

    def __exit__(self, *problem: object) -> None:
        with contextlib.suppress(OSError):  # whoever writes has told that the disk is full
            self.file.close()
        if self._partial is not None:
            with contextlib.suppress(OSError):
                self._partial.unlink()


def _is_open(path: Path) -> bool:
    """Return whether a path names a stream of this process, which may lead into a file."""
    return os.path.abspath(path).startswith(("/dev/std", "/dev/fd/", "/proc/"))


def write_atomically(path: Path, content: bytes) -> None:
    """Write a file, or else leave the old one as it is. Raises `OSError`."""
    with AtomicWriter(path) as replacement:
        replacement.file.write(content)
        replacement.commit()


_CLEANER = "import sys; sys.stdin.read(); import shutil; shutil.rmtree(sys.argv[1], True)"
"""Waits until its input is closed, which the system does when a process is killed."""


@contextlib.contextmanager
def temporary_folder(prefix: str = "run-") -> Iterator[Path]:
    """Context manager: make a folder, and remove it at the end, also if this process is killed."""
    import subprocess
    import tempfile

    # On Windows the program in a virtual environment starts another, which would open a console.
    python = vars(sys)["_base_executable"] if os.name == "nt" else sys.executable
    with contextlib.ExitStack() as stack:
        cleaners = stack.enter_context(contextlib.ExitStack())
        made = tempfile.TemporaryDirectory(prefix=prefix, ignore_cleanup_errors=True)
        folder = Path(stack.enter_context(made)).resolve()
        with contextlib.suppress(OSError):  # a browser has no processes
            cleaner = subprocess.Popen(
                [python, "-I", "-S", "-c", _CLEANER, folder],
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                start_new_session=True,
                creationflags=getattr(subprocess, "DETACHED_PROCESS", 0),
            )
            cleaners.enter_context(cleaner)
            cleaners.callback(cleaner.kill)
        yield folder
