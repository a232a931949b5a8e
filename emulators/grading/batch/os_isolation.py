"""Isolates a grading process with the system's namespaces, with or without bubblewrap."""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from functools import lru_cache
from pathlib import Path

from emulators.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES, find_installed_spec


def package_folders() -> list[str]:
    """Return the folders outside this Python from which it has packages that a grader needs.

    ``pip install --user`` puts them there, for one; a grading process would not look.
    """
    specs = filter(None, map(find_installed_spec, AUTO_INSTALLED_PACKAGES))
    folders = [Path(spec.origin).parent.parent for spec in specs if spec.submodule_search_locations]
    own = (sys.prefix, sys.base_prefix)
    outside = (one.resolve() for one in folders if not any(map(one.is_relative_to, own)))
    return [*dict.fromkeys(map(str, outside))]


BUBBLEWRAP, NAMESPACES, LIMITS_ONLY = "bubblewrap", "namespaces", "limits only"
_UNSHARE = [
    "unshare",
    "--user",
    "--map-root-user",
    "--net",
    "--ipc",
    "--pid",
    "--fork",
    "--kill-child",
]
_BWRAP = ["bwrap", "--unshare-all", "--die-with-parent", "--as-pid-1", "--ro-bind", "/", "/"]
"""With a first process of its own, or a new session, bubblewrap would hide the processor time of
the command. Whoever starts it gives it a session without a terminal."""
_WEAK = "a submission is confined only by limits and rules, see docs/reference/sandbox.md"
_SWITCH = Path("/proc/sys/kernel/apparmor_restrict_unprivileged_userns")
"""Has a 1 where AppArmor permits namespaces only to programs with a profile: Ubuntu 23.10."""
_FRAMEWORK = Path(PROVIDED_COURSE_DIR).resolve()
_SOLVED = ("tests/solutions", "tests/mutants")
HIDDEN = tuple(_FRAMEWORK / name for name in _SOLVED)


@lru_cache(maxsize=1)
def find_strongest_isolation() -> str:
    """Return the strongest kind of sandbox that works on this machine."""
    return next(find_available_isolations())


def find_available_isolations() -> Iterator[str]:
    """Return the kinds of sandbox that work on this machine, the strongest first."""
    if sys.platform == "linux":
        if _works([*_BWRAP, "--dev", "/dev", "--proc", "/proc", "true"]):
            yield BUBBLEWRAP
        if _works([*_UNSHARE, "true"]):
            yield NAMESPACES
    yield LIMITS_ONLY


def describe_weak_isolation(wall: str, switch: Path = _SWITCH) -> str:
    """Return a warning if the system has no sandbox, else an empty text."""
    if wall != LIMITS_ONLY:
        return ""
    with contextlib.suppress(OSError):
        if switch.read_text().strip() == "1":
            return f"AppArmor does not allow the sandbox to use namespaces here: {_WEAK}"
    return f"No namespaces on this machine: {_WEAK}"


def _works(command: list[str]) -> bool:
    if shutil.which(command[0]) is None:
        return False
    try:
        return subprocess.run(command, capture_output=True, timeout=20, check=False).returncode == 0
    except (OSError, subprocess.TimeoutExpired):
        return False


def wrap_in_sandbox(
    wall: str, command: list[str], own: Path, hidden: Iterable[Path] = (), course: Path = _FRAMEWORK
) -> list[str]:
    """Return a command line that runs another command in a sandbox.

    It may write below `own` only; `hidden` folders, the solutions and what else is temporary are
    empty for it, except for the `course`, and `hidden` files cannot be opened. Without bubblewrap
    nothing is hidden.
    """
    if wall == NAMESPACES:
        return [*_UNSHARE, *command]
    if wall != BUBBLEWRAP:
        return command
    parts = [*_BWRAP, "--dev", "/dev", "--proc", "/proc"]
    for folder in _existing(_temporary(), _FRAMEWORK):
        parts += ["--tmpfs", str(folder)]
        for needed in (*package_folders(), str(course.resolve())):
            parts += ["--ro-bind", needed, needed] if folder in Path(needed).parents else []
    secret = [*HIDDEN, *(course / name for name in _SOLVED), *hidden]
    for file in filter(Path.is_file, secret):
        parts += ["--ro-bind", os.devnull, str(file.resolve())]
    for folder in _existing(secret, course):
        parts += ["--tmpfs", str(folder)]
    return [*parts, "--bind", str(own), str(own), "--chdir", str(own / "work"), "--", *command]


def _temporary() -> list[Path]:
    """Return the folder of temporary files, unless it contains Python or the framework."""
    folder = Path(tempfile.gettempdir()).resolve()
    needed = [_FRAMEWORK, Path(sys.prefix), Path(sys.base_prefix), Path(sys.executable)]
    return [] if any(folder in path.resolve().parents for path in needed) else [folder]


def _existing(folders: Iterable[Path], course: Path) -> list[Path]:
    """Return the folders that exist and contain neither the framework nor the course."""
    resolved = [folder.resolve() for folder in folders if folder.is_dir()]
    needed = (_FRAMEWORK, course.resolve())
    return [
        folder for folder in resolved if not any(path.is_relative_to(folder) for path in needed)
    ]
