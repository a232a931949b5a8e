"""Explains why packages cannot be installed or loaded, and what the user can do about it.

This module uses only the standard library, because nothing else may be installed yet.
"""

from __future__ import annotations

import os
import re
import sys
import sysconfig
import tempfile
from pathlib import Path

from emulators.bootstrap.file_locations import chain_commands, format_command_line
from emulators.bootstrap.required_packages import (
    AUTO_INSTALLED_PACKAGES,
    PACKAGE_GROUPS,
    requirement_for,
)

PYTHON_IN_VENV = "Scripts/python.exe" if os.name == "nt" else "bin/python"

# Patterns in the output of pip and uv.
_BAD_CERTIFICATE = re.compile(r"CERTIFICATE_VERIFY_FAILED|invalid peer certificate")
_NO_CONNECTION = re.compile(r"connection broken|dns error|error sending request")
_NO_VERSION = re.compile(r"Could not find a version that|no wheels with a matching")
_BUILD_FAILED = re.compile(r"Failed (building wheel|to build)|to build wheel|build dependencies")
_RUST_BUILD = re.compile(r"maturin|\brustc\b|Rust (compiler|package manager|toolchain)")


def is_index_unreachable(output: str) -> bool:
    """Return whether pip's output shows a failure that would hit every other package too."""
    if _BAD_CERTIFICATE.search(output) or _NO_CONNECTION.search(output):
        return True
    # If pip finds no versions at all, and does not blame the package, the index is at fault.
    return "from versions: none" in output and not _NO_VERSION.search(output)


def explain_pip_failure(output: str) -> str:
    """Return the cause of a pip failure and its remedy, or an empty string if it is unknown."""
    major, minor = sys.version_info[:2]
    system = f"Python {major}.{minor} on {sysconfig.get_platform()}"
    if _BAD_CERTIFICATE.search(output):
        return (
            "the certificate of the package index is unknown here. Ask your administrator for "
            "the file with your network's certificate, and set the variable PIP_CERT to its path."
        )
    if is_index_unreachable(output):
        return "no connection to the package index."
    if _RUST_BUILD.search(output):
        return (
            f"there is no wheel for {system}, and it cannot be compiled here. Use a different "
            "version of Python, or install Rust, a C compiler and, for cryptography, OpenSSL with "
            "its header files."
        )
    if _BUILD_FAILED.search(output):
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
    """Return why a virtual environment cannot work in a folder, or an empty string if it can."""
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
    """Return whether a path is on a file system that is mounted without permission to execute."""
    try:
        return bool(os.statvfs(path).f_flag & os.ST_NOEXEC)
    except (OSError, AttributeError):  # only Linux reports this flag
        return False


def suggest_venv_elsewhere() -> str:
    """Return advice on how to create an environment outside the project and run this in it."""
    venv = _find_folder_for_venv() / "venv-teaching"
    python = venv / PYTHON_IN_VENV
    packages = list(PACKAGE_GROUPS["run"])
    if sys.version_info >= (3, 11):
        packages.remove("tomli")  # the standard library has tomllib instead
    base_python = getattr(sys, "_base_executable", sys.executable)
    steps = chain_commands(
        format_command_line([base_python, "-m", "venv", venv]),
        format_command_line([python, "-m", "pip", "install", *packages]),
        format_command_line([python, *sys.orig_argv[1:]]),
    )
    return f"to create an environment elsewhere, type: {steps}"


def _find_folder_for_venv() -> Path:
    """Return the home folder, or the temporary folder if only that can hold an environment."""
    for folder in (Path.home(), Path(tempfile.gettempdir())):
        if not explain_unusable_folder(folder):
            return folder
    return Path.home()


def explain_unloadable_package(error: BaseException) -> str:
    """Explain why one of the framework's packages is installed but cannot be imported.

    Return an empty string if the exception is about something else.
    """
    if not isinstance(error, ImportError):
        return ""
    name = _find_failing_package(error)
    if not name:
        return ""
    if error.path and _is_noexec(Path(error.path)):
        cause = "it is on a disk that does not allow running programs (noexec)"
        return f"{name} cannot be loaded: {cause}; {suggest_venv_elsewhere()}"
    if Path(sys.prefix).name == ".venv":  # the framework creates this one again by itself
        advice = f"delete {sys.prefix} and type the same command again"
    else:
        pip_install = [sys.executable, "-m", "pip", "install"]
        reinstall = format_command_line([*pip_install, "--force-reinstall", requirement_for(name)])
        advice = f"type: {reinstall}"
    return f"{name} cannot be loaded ({error}). If it was installed on another system, {advice}"


def _find_failing_package(error: ImportError) -> str:
    """Return which of the framework's packages an import error is about, or an empty string."""
    top_level_module, _, _ = (error.name or "").partition(".")
    path_parts = Path(error.path or "").parts
    for name in (top_level_module, *path_parts):
        if name in AUTO_INSTALLED_PACKAGES:
            return name
    return ""
