"""Isolates a grading process with Linux namespaces, with or without bubblewrap.

There are three kinds of isolation. `BUBBLEWRAP` cuts off the network and other processes, makes the
file system read-only, and hides the solutions. `NAMESPACES` only cuts off the network and other
processes. With `LIMITS_ONLY`, nothing but the protections inside the process applies.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import sys
import tempfile
from collections.abc import Iterable, Iterator
from functools import lru_cache
from pathlib import Path

from emulators.base.clock import run_up_to
from emulators.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.grading.isolation.access_rules import (
    SOLUTION_FOLDERS,
    SOLUTION_SUBFOLDERS,
    find_package_folders,
)

BUBBLEWRAP = "bubblewrap"
NAMESPACES = "namespaces"
LIMITS_ONLY = "limits only"

_UNSHARE_COMMAND = (
    "unshare",
    "--user",
    "--map-root-user",
    "--net",
    "--ipc",
    "--pid",
    "--fork",
    "--kill-child",
)
# With an init process of its own, or with a new session, bubblewrap would hide the CPU time of the
# command. So whoever starts it has to give it a session without a terminal.
_BUBBLEWRAP_COMMAND = ("bwrap", "--unshare-all", "--die-with-parent", "--as-pid-1")
_BASIC_MOUNTS = ("--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc")
_PROBE_TIMEOUT = 20

_WEAK_ISOLATION = "a submission is confined only by limits and rules, see docs/reference/sandbox.md"
_APPARMOR_SWITCH = Path("/proc/sys/kernel/apparmor_restrict_unprivileged_userns")
"""Contains 1 if AppArmor permits namespaces only to programs with a profile, as in Ubuntu 23.10."""

_FRAMEWORK_ROOT = Path(PROVIDED_COURSE_DIR).resolve()


@lru_cache(maxsize=1)
def find_strongest_isolation() -> str:
    """Return the strongest kind of isolation that works on this machine."""
    return next(find_available_isolations())


def find_available_isolations() -> Iterator[str]:
    """Yield the kinds of isolation that work on this machine, the strongest first."""
    if sys.platform == "linux":
        if _runs_successfully([*_BUBBLEWRAP_COMMAND, *_BASIC_MOUNTS, "true"]):
            yield BUBBLEWRAP
        if _runs_successfully([*_UNSHARE_COMMAND, "true"]):
            yield NAMESPACES
    yield LIMITS_ONLY


def _runs_successfully(command: list[str]) -> bool:
    if shutil.which(command[0]) is None:
        return False
    try:
        result = run_up_to(_PROBE_TIMEOUT, command)
    except OSError:
        return False
    return result is not None and result.returncode == 0


def describe_weak_isolation(wall: str, switch: Path = _APPARMOR_SWITCH) -> str:
    """Return a warning about the kind of isolation, `wall`, or "" if it is `BUBBLEWRAP`.

    `switch` is the file that says whether AppArmor is the reason.
    """
    if wall == BUBBLEWRAP:
        return ""
    if wall == NAMESPACES:
        return "No working bubblewrap here: the sandbox is weaker, see docs/reference/sandbox.md"
    with contextlib.suppress(OSError):
        if switch.read_text().strip() == "1":
            return f"AppArmor does not allow the sandbox to use namespaces here: {_WEAK_ISOLATION}"
    return f"No namespaces on this machine: {_WEAK_ISOLATION}"


def wrap_in_sandbox(
    wall: str,
    command: list[str],
    own: Path,
    hidden: Iterable[Path] = (),
    course: Path = _FRAMEWORK_ROOT,
) -> list[str]:
    """Return a command line that runs `command` with the kind of isolation that `wall` names.

    The other parameters matter only with bubblewrap. The command may then write only inside the
    folder `own`. It sees neither the `hidden` files and folders, nor the solutions of the `course`,
    nor other temporary files.
    """
    if wall == NAMESPACES:
        return [*_UNSHARE_COMMAND, *command]
    if wall != BUBBLEWRAP:
        return command

    # A later mount covers an earlier one, so the order matters.
    options = list(_BASIC_MOUNTS)
    options += _build_mounts_to_hide_temporary_files(course)
    options += _build_mounts_to_hide_secrets(hidden, course)
    options += ["--bind", str(own), str(own), "--chdir", str(own / "work")]
    return [*_BUBBLEWRAP_COMMAND, *options, "--", *command]


def _build_mounts_to_hide_temporary_files(course: Path) -> list[str]:
    """Return bubblewrap's options to empty the temporary folder, but for packages and the course.

    There are none if Python or the framework is installed in that folder.
    """
    folder = Path(tempfile.gettempdir()).resolve()
    installations = [_FRAMEWORK_ROOT, Path(sys.prefix), Path(sys.base_prefix), Path(sys.executable)]
    if any(folder in path.resolve().parents for path in installations):
        return []
    if not _can_hide_folder(folder, _FRAMEWORK_ROOT):
        return []

    options = ["--tmpfs", str(folder)]
    needed_folders = find_package_folders()
    needed_folders.append(str(course.resolve()))
    for path in needed_folders:
        if folder in Path(path).parents:
            options += ["--ro-bind", path, path]
    return options


def _build_mounts_to_hide_secrets(hidden: Iterable[Path], course: Path) -> list[str]:
    course_solutions = [course / name for name in SOLUTION_SUBFOLDERS]
    paths = [*SOLUTION_FOLDERS, *course_solutions, *hidden]
    options = []
    for path in paths:
        if path.is_file():
            options += ["--ro-bind", os.devnull, str(path.resolve())]
    # The folders come last, because a file cannot be covered once its folder has been emptied.
    for path in paths:
        if _can_hide_folder(path, course):
            options += ["--tmpfs", str(path.resolve())]
    return options


def _can_hide_folder(path: Path, course: Path) -> bool:
    if not path.is_dir():
        return False
    folder = path.resolve()
    needed_folders = (_FRAMEWORK_ROOT, course.resolve())
    return not any(needed.is_relative_to(folder) for needed in needed_folders)
