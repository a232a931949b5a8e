"""The files of one submission, as a value that can travel to the machine that grades them."""

from __future__ import annotations

import errno
import hashlib
import re
import sys
from dataclasses import dataclass
from pathlib import Path

from emulators.base.files import write_atomically

MAX_BYTES = 50_000_000
MAX_FILES = 2_000
_IMPORT = re.compile(rb"^[ \t]*(from[ \t]+\w+|import[ \t][\w., \t]+)", re.MULTILINE)
_OF_NAMES = frozenset(
    {
        *(errno.ENAMETOOLONG, errno.EINVAL, errno.EILSEQ, errno.ENOENT),
        *(errno.EEXIST, errno.ENOTDIR, errno.EISDIR),
    }
)
"""Errors of a file whose name this system does not have, or has already."""


class Unreadable(Exception):
    """Raised for a file that cannot be read; the text says why, and follows the file's name."""


@dataclass(frozen=True)
class Entry:
    """One submission: its name, and the paths and contents of its files.

    `problem` says why there are none; if it is `undecided`, a person has to look. `remark` is for
    the instructor. `file` is the student's path of the work, which is `taken_for` the exercise file
    if that has another name. `rivals` are other files that may be the work, and `passed_over` those
    that are not, with the reasons. A lower `claim` is a better one. `is_guess`: neither its name
    nor its classes tell that the file is for this lecture. `is_extract`: it is not as it was
    handed in, since something was extracted, renamed, left out or chosen, perhaps wrongly.
    """

    name: str
    files: tuple[tuple[str, bytes], ...] = ()
    problem: str = ""
    remark: str = ""
    undecided: bool = False
    file: str = ""
    taken_for: str = ""
    rivals: tuple[Entry, ...] = ()
    passed_over: tuple[str, ...] = ()
    claim: tuple[int, ...] = ()
    is_guess: bool = False
    is_extract: bool = False

    @property
    def digest(self) -> str:
        """Hash of all files, equal for equal files."""
        digest = hashlib.sha256(self.problem.encode())
        for path, data in self.files:
            digest.update(f"{path}\0{len(data)}\0".encode())
            digest.update(data)
        digest.update("".join(rival.digest for rival in self.rivals).encode())
        return digest.hexdigest()[:16]

    @property
    def imports(self) -> set[str]:
        """The names in the imports of all its Python files, except those of Python's library."""
        files = (file for version in (self, *self.rivals) for file in version.files)
        lines = (
            line for name, data in files if name[-3:] == ".py" for line in _IMPORT.findall(data)
        )
        names = {name.decode() for line in lines for name in re.findall(rb"[ \t,](\w+)", line)}
        return names - sys.stdlib_module_names

    def get_version(self, file: str) -> Entry:
        """Return the rival that has this `file`, or else the submission itself."""
        return next((rival for rival in self.rivals if rival.file == file), self)

    def write(self, folder: Path) -> None:
        """Write the files of the submission into a folder.

        Raises `OSError` where the system cannot write: the disk is full.
        """
        for path, data in self.files:
            target = folder / path
            try:
                target.parent.mkdir(parents=True, exist_ok=True)
                write_atomically(target, data)
            except OSError as error:
                if error.errno not in _OF_NAMES:
                    raise
