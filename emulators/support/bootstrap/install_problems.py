"""Explains why a folder cannot hold an environment or a package cannot be loaded, and what to do.

This module uses only the standard library, because nothing else may be installed yet.
"""

from __future__ import annotations

import os
import sys
import tempfile
from pathlib import Path
from traceback import walk_tb

from emulators.support.bootstrap.file_locations import (
    PYTHON_IN_VENV,
    chain_commands,
    format_command_line,
)
from emulators.support.bootstrap.host import get_script_arguments
from emulators.support.bootstrap.required_packages import (
    AUTO_INSTALLED_PACKAGES,
    PACKAGE_GROUPS,
    requirement_for,
)

BASE_PYTHON: str = getattr(sys, "_base_executable", sys.executable)
"""The Python from which the running environment was created."""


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
    except OSError, AttributeError:  # only Linux reports this flag
        return False


def module_command(python: str, module: str) -> list[str]:
    """Return the words of `python -m module`, such that no file in the current folder breaks it."""
    local_modules = {file.stem for file in Path().glob("*.py")}
    if local_modules.isdisjoint({module, *sys.stdlib_module_names}):
        return [python, "-m", module]
    return [python, "-P", "-m", module]


def suggest_venv_elsewhere() -> str:
    """Return advice on how to create an environment outside the project and run this in it."""
    venv = _find_folder_for_venv() / "venv-teaching"
    python = venv / PYTHON_IN_VENV
    packages = PACKAGE_GROUPS["run"]
    steps = chain_commands(
        format_command_line([*module_command(BASE_PYTHON, "venv"), venv]),
        format_command_line([*module_command(str(python), "pip"), "install", *packages]),
        format_command_line([python, *get_script_arguments()]),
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
        pip_install = [*module_command(sys.executable, "pip"), "install"]
        reinstall = format_command_line([*pip_install, "--force-reinstall", requirement_for(name)])
        advice = f"type: {reinstall}"
    return f"{name} cannot be loaded ({error}). If it was installed on another system, {advice}"


def _find_failing_package(error: ImportError) -> str:
    """Return which of the framework's packages an import error is about, or an empty string."""
    top_level_module, _, _ = (error.name or "").partition(".")
    path_parts = Path(error.path or "").parts
    # The error need not name the package, but it was raised while that was being imported.
    importers = [
        str(frame.f_globals.get("__name__")).partition(".")[0]
        for frame, _ in walk_tb(error.__traceback__)
        if frame.f_code.co_name == "<module>"
    ]
    for name in (top_level_module, *path_parts, *importers):
        if name in AUTO_INSTALLED_PACKAGES:
            return name
    return ""
