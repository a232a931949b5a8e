"""Obstacles to a first start, in words: the real cause, and the way out.

Only the standard library is used here, as nothing else may be installed yet.
"""

from __future__ import annotations

import contextlib
import os
import re
import sys
import sysconfig
import tempfile
from pathlib import Path

from emulators.bootstrap.file_locations import chain_commands, format_command_line
from emulators.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES, PACKAGE_GROUPS

PYTHON_IN_VENV = "Scripts/python.exe" if os.name == "nt" else "bin/python"
_CERTIFICATE = re.compile(r"CERTIFICATE_VERIFY_FAILED|invalid peer certificate")
_NO_CONNECTION = re.compile(r"connection broken|dns error|error sending request")
_NO_VERSION = re.compile(r"Could not find a version that|no wheels with a matching")
_NOT_BUILT = re.compile(r"Failed (building wheel|to build)|to build wheel|build dependencies")


def is_index_unreachable(output: str) -> bool:
    """Return whether pip has failed for a reason that no other package would escape."""
    is_empty = "from versions: none" in output and not _NO_VERSION.search(output)
    return is_empty or bool(_CERTIFICATE.search(output) or _NO_CONNECTION.search(output))


def explain_pip_failure(output: str) -> str:
    """Return the cause of a failure of pip with the way out, or an empty text if it is unknown."""
    system = "Python {}.{} on {}".format(*sys.version_info[:2], sysconfig.get_platform())
    if _CERTIFICATE.search(output):
        return (
            "the certificate of the package index is unknown here. Ask your administrator for "
            "the file with your network's certificate, and set the variable PIP_CERT to its path."
        )
    if is_index_unreachable(output):
        return "no connection to the package index."
    if _NOT_BUILT.search(output):
        return (
            f"there is no wheel for {system}, and it cannot be compiled here. Use a different "
            "version of Python, or install a C compiler and Python's header files."
        )
    if _NO_VERSION.search(output):
        return (
            f"the package index has no wheel for {system}. Use another version of Python, or "
            "another index (pip config list shows yours)."
        )
    return ""


def explain_unusable_folder(folder: Path) -> str:
    """Return why no environment can work in a folder, or an empty text."""
    if os.pathsep in str(folder):
        name = "colon" if os.pathsep == ":" else "semicolon"
        return (
            f"Python cannot create an environment in {folder}, whose path has a {name}: rename "
            "the folder"
        )
    if _is_noexec(folder):
        return (
            f"{folder} is on a disk that does not allow running programs (noexec): move the folder"
        )
    return ""


def _is_noexec(path: Path) -> bool:
    with contextlib.suppress(OSError, AttributeError):  # only Linux tells
        return bool(os.statvfs(path).f_flag & os.ST_NOEXEC)
    return False


def suggest_venv_elsewhere() -> str:
    """Return the commands that make an environment outside the project, and run this one there."""
    places = (Path.home(), Path(tempfile.gettempdir()))
    home = (
        next((one for one in places if not explain_unusable_folder(one)), places[0])
        / "venv-teaching"
    )
    python = home / PYTHON_IN_VENV
    packages = PACKAGE_GROUPS["run"][: 3 if sys.version_info < (3, 11) else 2]
    base = getattr(sys, "_base_executable", sys.executable)
    steps = chain_commands(
        format_command_line([base, "-m", "venv", home]),
        format_command_line([python, "-m", "pip", "install", *packages]),
        format_command_line([python, *sys.orig_argv[1:]]),
    )
    return f"to create an environment elsewhere, type: {steps}"


def explain_unloadable_package(error: BaseException) -> str:
    """Return why an installed package of ours cannot be imported; for other errors nothing."""
    if not isinstance(error, ImportError):
        return ""
    places = [(error.name or "").partition(".")[0], *Path(error.path or "").parts]
    name = next((place for place in places if place in AUTO_INSTALLED_PACKAGES), "")
    if not name:
        return ""
    if error.path and _is_noexec(Path(error.path)):
        where = "it is on a disk that does not allow running programs (noexec)"
        return f"{name} cannot be loaded: {where}; {suggest_venv_elsewhere()}"
    anew = format_command_line(
        [
            sys.executable,
            "-m",
            "pip",
            "install",
            "--force-reinstall",
            AUTO_INSTALLED_PACKAGES[name][0],
        ]
    )
    is_ours = Path(sys.prefix).name == ".venv"
    advice = f"delete {sys.prefix} and type the same command again" if is_ours else f"type: {anew}"
    return f"{name} cannot be loaded ({error}). If it was installed on another system, {advice}"
