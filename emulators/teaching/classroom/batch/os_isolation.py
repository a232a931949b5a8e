"""Isolates a grading process with Linux namespaces, with or without bubblewrap.

There are three kinds of isolation. `BUBBLEWRAP` cuts off the network and other processes, and shows
only the `visible_files`, read-only. `NAMESPACES` only cuts off the network and other processes.
With `LIMITS_ONLY`, nothing but the protections inside the process applies.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import sys
from collections.abc import Iterable, Iterator
from functools import lru_cache
from pathlib import Path

from emulators.execution.course.catalog import BUILTIN_COURSE, Course
from emulators.execution.isolation.access_rules import list_spoiler_paths
from emulators.support.base.clock import run_up_to
from emulators.teaching.classroom.batch.visible_files import list_course_paths, list_python_paths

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
_BUBBLEWRAP_COMMAND = (
    *("bwrap", "--unshare-all", "--die-with-parent", "--as-pid-1"),
    *("--cap-drop", "ALL"),  # Under root, as in a container, it would keep nearly all.
    *("--dev", "/dev", "--proc", "/proc"),
)
_PROBE_TIMEOUT = 20

_WEAK_ISOLATION = "a submission is confined only by limits and rules, see docs/reference/sandbox.md"
_APPARMOR_SWITCH = Path("/proc/sys/kernel/apparmor_restrict_unprivileged_userns")
"""Contains 1 if AppArmor permits namespaces only to programs with a profile, as in Ubuntu 23.10."""


@lru_cache(maxsize=1)
def find_strongest_isolation() -> str:
    """Return the strongest kind of isolation that works on this machine."""
    return next(find_available_isolations())


def find_available_isolations() -> Iterator[str]:
    """Yield the kinds of isolation that work on this machine, the strongest first."""
    if sys.platform == "linux":
        # An unusual Python may need files that the sandbox does not show.
        python = [sys.executable, "-I", "-S", "-c", "import zlib"]
        if _runs_successfully([*_BUBBLEWRAP_COMMAND, *_build_mounts(list_python_paths()), *python]):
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
    course: Course = BUILTIN_COURSE,
) -> list[str]:
    """Return a command line that runs `command` with the kind of isolation that `wall` names.

    The other parameters matter only with bubblewrap. The command may then write only inside the
    folder `own`. Apart from that, it sees only Python and what grading needs of the `course`,
    without the `hidden` files and folders.
    """
    if wall == NAMESPACES:
        return [*_UNSHARE_COMMAND, *command]
    if wall != BUBBLEWRAP:
        return command

    visible_paths = [*list_python_paths(), *list_course_paths(course)]
    options = _build_mounts(visible_paths, secrets=[*hidden, *list_spoiler_paths(course)])
    options += ["--bind", str(own), str(own), "--remount-ro", "/", "--chdir", str(own / "work")]
    return [*_BUBBLEWRAP_COMMAND, *options, "--", *command]


def _build_mounts(paths: Iterable[Path], secrets: Iterable[Path] = ()) -> list[str]:
    """Return bubblewrap's options to show some files and folders, but no `secrets` inside them."""
    links: set[Path] = set()
    real_paths: set[Path] = set()
    for path in filter(os.path.exists, paths):
        links.update(_follow_links(path))
        real_paths.add(path.resolve())

    # A later mount covers an earlier one, so the order matters.
    options = []
    for path in sorted(real_paths):
        if real_paths.isdisjoint(path.parents):
            options += ["--ro-bind", str(path), str(path)]
    for link in sorted(links):
        if real_paths.isdisjoint(link.parents):
            options += ["--symlink", str(link.readlink()), str(link)]
    real_secrets = {path.resolve() for path in secrets}
    visible_secrets = {path for path in real_secrets if real_paths & {path, *path.parents}}
    for path in sorted(visible_secrets):
        if not visible_secrets.isdisjoint(path.parents):
            continue  # Its folder has been emptied.
        if path.is_dir():
            options += ["--tmpfs", str(path)]
        elif path.is_file():
            options += ["--ro-bind", os.devnull, str(path)]
    return options


def _follow_links(path: Path) -> Iterator[Path]:
    """Yield the symbolic links on the way to an existing path, as from a venv to its Python."""
    while link := next(filter(Path.is_symlink, (*reversed(path.parents), path)), None):
        link_folder = link.parent.resolve()
        yield link_folder / link.name
        path = link_folder / link.readlink() / path.relative_to(link)
