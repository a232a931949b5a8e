"""Finds a Python that is new enough, in `.venv` or on the path.

A name proves nothing: `python3` can be any version, and a shim of pyenv or of the Microsoft Store
exists even if it starts no Python. So each candidate is started, and asked what it is.

Like dependencies.py, this file runs on Python 3.6.
"""

import ast
import os
import shutil
import subprocess

from emulators.support.bootstrap.file_locations import PYTHON_IN_VENV, VENV_DIR
from emulators.support.bootstrap.required_packages import STARTER_VARIABLE

_MINOR_VERSIONS = (15, 14, 16, 17, 18, 19, 20)
"""In the order of preference: the tested versions come first."""
_QUERY_CODE = "import sys; print(ascii((sys.version_info[:2], sys.executable)))"
_QUERY_TIMEOUT_SECONDS = 20


def find_python(version: "tuple[int, int]") -> "str | None":
    """Return the path of a working Python of at least this version, or None if there is none."""
    for command in _list_candidates():
        python = query_python(command, version)
        if python:
            return python
    return None


def query_python(command: "list[str]", version: "tuple[int, int]") -> "str | None":
    """Return the path of the Python that a command starts, if it works and is new enough."""
    try:
        output = subprocess.check_output(
            [*command, "-c", _QUERY_CODE],
            stdin=subprocess.DEVNULL,  # the input is meant for the user's command
            stderr=subprocess.DEVNULL,
            timeout=_QUERY_TIMEOUT_SECONDS,
        )
        last_line = output.splitlines()[-1]  # a wrapper may print something first
        actual_version, python = ast.literal_eval(last_line.decode())
    except (OSError, subprocess.SubprocessError, IndexError, SyntaxError, TypeError, ValueError):
        return None
    return str(python) if actual_version >= version else None


def _list_candidates() -> "list[list[str]]":
    """Return the commands that may start a Python, in the order of preference."""
    commands = []
    if os.path.isfile(os.path.join(VENV_DIR, "pyvenv.cfg")):
        commands.append([os.path.normpath(os.path.join(VENV_DIR, PYTHON_IN_VENV))])
    if STARTER_VARIABLE in os.environ:
        commands.append([os.environ[STARTER_VARIABLE]])
    for name in [*(f"python3.{minor}" for minor in _MINOR_VERSIONS), "python3", "python"]:
        commands.extend([program] for program in _find_on_path(name))
    # The installer for Windows puts only this launcher on the path. It picks the newest Python.
    commands.extend([launcher, "-3"] for launcher in _find_on_path("py"))
    return commands


def _find_on_path(name: str) -> "list[str]":
    """Return every program of this name on the path, including those that an earlier one hides."""
    programs = [shutil.which(name, path=folder) for folder in os.get_exec_path()]
    return [program for program in programs if program]
