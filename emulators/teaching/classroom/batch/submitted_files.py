"""The files of one submission, as a value that can be sent to the machine that grades them."""

from __future__ import annotations

import errno
import hashlib
import re
import sys
from dataclasses import dataclass
from pathlib import Path

from emulators.support.base.files import write_atomically

MAX_BYTES = 50_000_000
MAX_FILES = 2_000
_DIGEST_LENGTH = 16
_IMPORT_STATEMENT = re.compile(
    rb"^[ \t]*(?:lazy[ \t]+)?(from[ \t]+\w+|import[ \t][\w., \t]+)", re.MULTILINE
)
_NAME_IN_IMPORT = re.compile(rb"[ \t,](\w+)")
_FILE_NAME_ERRORS = frozenset(
    {
        errno.ENAMETOOLONG,
        errno.EINVAL,
        errno.EILSEQ,
        errno.ENOENT,
        errno.EEXIST,
        errno.ENOTDIR,
        errno.EISDIR,
    }
)
"""The errors for a file name that is invalid on this system, or that clashes with another one."""


class Unreadable(Exception):
    """Raised for a file that cannot be read. The message says why, and follows the file's name."""


@dataclass(frozen=True)
class Entry:
    """One student's submission, with one file chosen as the solution of the exercise."""

    name: str
    files: tuple[tuple[str, bytes], ...] = ()
    """The relative path and the contents of each file."""
    problem: str = ""
    """Why there are no files to grade."""
    remark: str = ""
    """A note for the instructor."""
    undecided: bool = False
    """Whether a person has to look at the `problem` and decide."""
    file: str = ""
    """The path under which the student has submitted the chosen file."""
    taken_for: str = ""
    """The name of the exercise file, if the chosen file has another name."""
    rivals: tuple[Entry, ...] = ()
    """The same submission with other files chosen, which might also be the solution."""
    passed_over: tuple[str, ...] = ()
    """The files that cannot be the solution, each with the reason."""
    unread: tuple[str, ...] = ()
    """A sentence about each file that could not be opened, and might be the solution."""
    claim: tuple[int, ...] = ()
    """A sort key: the lower it is, the more likely the chosen file is the solution."""
    is_guess: bool = False
    """Whether neither the name nor the classes of the file show that it is for this lecture."""
    is_extract: bool = False
    """Whether we have extracted, renamed, left out or chosen something, perhaps wrongly."""

    @property
    def digest(self) -> str:
        """A hash of the paths and contents of all files, including those of the rivals."""
        hasher = hashlib.sha256(self.problem.encode())
        for path, data in self.files:
            hasher.update(f"{path}\0{len(data)}\0".encode())
            hasher.update(data)
        for rival in self.rivals:
            hasher.update(rival.digest.encode())
        return hasher.hexdigest()[:_DIGEST_LENGTH]

    @property
    def imports(self) -> set[str]:
        """The modules that any of its Python files imports, except for the standard library."""
        names: set[str] = set()
        for version in (self, *self.rivals):
            for path, data in version.files:
                if path.endswith(".py"):
                    names |= _find_imported_names(data)
        return names - sys.stdlib_module_names

    def get_version(self, file: str) -> Entry:
        """Return the rival in which `file` is the chosen file, or else this submission itself."""
        for rival in self.rivals:
            if rival.file == file:
                return rival
        return self

    def write(self, folder: Path) -> None:
        """Write the files into a folder, and skip those whose names this system cannot use.

        Raises `OSError` for any other failure, such as a full disk.
        """
        for path, data in self.files:
            target = folder / path
            try:
                target.parent.mkdir(parents=True, exist_ok=True)
                write_atomically(target, data)
            except OSError as error:
                if error.errno not in _FILE_NAME_ERRORS:
                    raise


def _find_imported_names(source: bytes) -> set[str]:
    """Return roughly the top-level modules that some source imports. It need not be valid code."""
    names: set[str] = set()
    for statement in _IMPORT_STATEMENT.findall(source):
        names.update(name.decode() for name in _NAME_IN_IMPORT.findall(statement))
    return names
