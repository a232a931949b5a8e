"""Where the modules and names of earlier releases are today, from the tables in this folder.

`emulators.compat.import_hook` makes Python follow them. modules.txt and names.txt are read only
when a program asks for something that does not exist. members.txt is read at every start: Python
does not report a missing method unless its class has a `__getattr__`, which would slow it down.

The tables write the framework's modules without ``emulators.``, and those of a lecture in full.
They are plain text, since a student's files may hide the standard library's parsers.
"""

import os

_FOLDER = os.path.dirname(__file__)
_PACKAGE = os.path.dirname(os.path.dirname(_FOLDER))

FILES_OF_EARLIER_RELEASES = ("base/former_names.py", "trace/__init__.py")
"""Each release with a module that is gone today had one of these files."""
HAS_LEFTOVERS = any(os.path.exists(f"{_PACKAGE}/{name}") for name in FILES_OF_EARLIER_RELEASES)
"""Whether this release was unpacked over an earlier one, so that a file may be a former module."""

_successors: dict[str, list[str]] = {}
_renamed: dict[str, dict[str, dict[str, str]]] = {}


def read_successors() -> dict[str, list[str]]:
    """Return, for each module that is gone or has lost names, the modules that have them now."""
    if not _successors:
        _successors.update({module: names.split() for module, names in _read_rows("modules.txt")})
    return _successors


def is_gone(module: str) -> bool:
    """Return whether a module existed in an earlier release, but no longer does."""
    successors = read_successors()
    return module in successors and module not in successors[module]


def read_renamed_names() -> dict[str, dict[str, str]]:
    """Return, for each module, the current name of each renamed function, class and constant."""
    return _read_renamed("names.txt")


def read_renamed_members() -> dict[str, dict[str, str]]:
    """Return, for each module, the current name of each ``Class.member`` that was renamed."""
    return _read_renamed("members.txt")


def read_renamed_labels() -> dict[str, dict[str, str]]:
    """Return, for each lecture's package, its former labels by the first word of today's."""
    return _read_renamed("labels.txt")


def _read_renamed(table: str) -> dict[str, dict[str, str]]:
    if table not in _renamed:
        modules: dict[str, dict[str, str]] = {}
        for former, current_name in _read_rows(table):
            module, former_name = former.split(": ")
            modules.setdefault(module, {})[former_name] = current_name
        _renamed[table] = modules
    return _renamed[table]


def _read_rows(table: str) -> list[list[str]]:
    with open(os.path.join(_FOLDER, table), "rb") as file:
        lines = file.read().decode().splitlines()
    return [line.split(" -> ") for line in lines if line and not line.startswith("#")]
