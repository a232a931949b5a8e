"""Safe ways to write files, or to discard what is written.

A new file replaces the old one only once it is complete, and a temporary folder is removed however
the process ends.
"""

from __future__ import annotations

import contextlib
import errno
import os
import stat
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, BinaryIO, Self

from emulators.support.bootstrap.file_locations import IN_BROWSER

if TYPE_CHECKING:
    import subprocess

_MAX_PARTIAL_NAME_LENGTH = 50
"""How much of a file's name goes into the name of its partial file, which adds a suffix."""


class AtomicWriter:
    """A context manager that writes a file's new content beside it, and swaps it in on `commit`.

    Write to the binary stream `file`. If the context is left without `commit`, the partial file is
    removed and the old file stays. Raises `OSError`.

    These are written directly instead:

    - anything that is not an ordinary file, such as a pipe
    - a file that does not exist yet, if it is `useful_in_part`
    - an existing file in a folder where no other file can be created
    """

    def __init__(self, path: Path, useful_in_part: bool = False) -> None:
        """Open a partial file beside `path`, or `path` itself if it has to be written directly.

        `useful_in_part` says that an incomplete file is better than none, so a new file is written
        directly.
        """
        self.path = path
        self._target = Path(os.path.realpath(path))
        if path.is_file() and not os.access(path, os.W_OK):
            # Renaming would succeed in replacing a read-only file.
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(path))

        replaces_file = (
            self._target.is_file()
            and os.access(self._target.parent, os.W_OK)
            and not names_open_stream(path)
        )
        self._partial_path: Path | None = None
        """The file that `commit` moves into place, or None if there is nothing to move."""
        if replaces_file or (not useful_in_part and not path.exists()):
            short_name = self._target.name[:_MAX_PARTIAL_NAME_LENGTH]
            self._partial_path = self._target.with_name(f"{short_name}.{os.getpid()}.partial")

        try:
            self.file: BinaryIO = (self._partial_path or path).open("wb")
        except OSError as error:
            error.filename = f"{path}"  # the user does not know the partial file
            raise
        if replaces_file and self._partial_path is not None:
            _copy_permissions(self._target, self._partial_path)

    def commit(self) -> None:
        """Close the new file, and move it into the place of the old one."""
        self.file.close()
        if self._partial_path is not None:
            self._partial_path.replace(self._target)
            self._partial_path = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exc_info: object) -> None:
        """Close the file, and remove it if it is a partial file that was not committed."""
        with contextlib.suppress(OSError):  # if the disk is full, writing has already reported it
            self.file.close()
        if self._partial_path is not None:
            with contextlib.suppress(OSError):
                self._partial_path.unlink()


def names_open_stream(path: Path) -> bool:
    """Return whether a path is like /dev/stdout, which may be redirected to an ordinary file."""
    return os.path.abspath(path).startswith(("/dev/std", "/dev/fd/", "/proc/"))


def _copy_permissions(source: Path, destination: Path) -> None:
    with contextlib.suppress(OSError):  # not every file system has permissions
        os.chmod(destination, stat.S_IMODE(os.stat(source).st_mode))


def write_atomically(path: Path, content: bytes) -> None:
    """Write a whole file, or raise `OSError` and leave the old one as it is."""
    with AtomicWriter(path) as writer:
        writer.file.write(content)
        writer.commit()


_CLEANER_CODE = "import sys; sys.stdin.read(); import shutil; shutil.rmtree(sys.argv[1], True)"
"""A program that removes a folder when its input is closed, as happens if its parent is killed."""


@contextlib.contextmanager
def temporary_folder(prefix: str = "run-") -> Iterator[Path]:
    """Provide a temporary folder that is removed afterward, even if this process is killed."""
    import tempfile

    # The cleaner is stopped last, so that it still steps in if we are killed during the removal.
    with (
        contextlib.ExitStack() as cleaner_stack,
        tempfile.TemporaryDirectory(prefix=prefix, ignore_cleanup_errors=True) as name,
    ):
        folder = Path(name).resolve()
        _remove_if_killed(folder, cleaner_stack)
        yield folder


@contextlib.contextmanager
def removed_afterward(folder: Path) -> Iterator[None]:
    """Remove a folder that the caller may create, even if this process is killed.

    Unlike a `temporary_folder`, it has ordinary permissions, which its files inherit on Windows.
    """
    import shutil

    with contextlib.ExitStack() as stack:
        _remove_if_killed(folder.resolve(), stack)
        stack.callback(shutil.rmtree, folder, ignore_errors=True)
        yield


def _remove_if_killed(folder: Path, stack: contextlib.ExitStack) -> None:
    """Have a folder removed if this process dies before `stack` is closed."""
    if not IN_BROWSER:  # which has no processes
        with contextlib.suppress(OSError):
            cleaner = stack.enter_context(_start_cleaner(folder))
            stack.callback(cleaner.kill)


def _start_cleaner(folder: Path) -> subprocess.Popen[bytes]:
    """Start a detached process that removes `folder` when this process dies."""
    import subprocess

    # On Windows, the Python of a virtual environment starts another, which would open a console.
    # vars() hides the private attribute from the type checker.
    python = vars(sys)["_base_executable"] if os.name == "nt" else sys.executable
    return subprocess.Popen(
        [python, "-I", "-S", "-c", _CLEANER_CODE, folder],
        stdin=subprocess.PIPE,  # the cleaner waits for this pipe to close, as it does if we die
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
        creationflags=getattr(subprocess, "DETACHED_PROCESS", 0),
    )


def redirect_to_null(descriptor: int) -> None:
    """Make a file descriptor read as an empty file, and discard whatever is written to it."""
    null_descriptor = os.open(os.devnull, os.O_RDWR)
    if null_descriptor != descriptor:  # They are equal if `descriptor` was closed.
        os.dup2(null_descriptor, descriptor)
        os.close(null_descriptor)
