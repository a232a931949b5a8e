"""pyright and mypy as an editor calls them: in a student's folder, with its settings only."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Collection
from pathlib import Path

CHECKERS = {
    "pyright": ("--pythonpath",),
    "mypy": ("--follow-imports=silent", "--python-executable"),
}
"""By name: the options, of which the last takes the student's Python."""


def errors(
    checker: str, folder: Path, leaving_out: Collection[str] = (), python: object = sys.executable
) -> list[str]:
    """Return the lines in which a checker reports an error in the exercise files of a folder."""
    left_out = {*leaving_out, "emulators.py"}  # it starts the framework, and nobody opens it
    files = [file for file in folder.glob("exercises/*.py") if file.name not in left_out]
    environment = {**os.environ, "PYRIGHT_PYTHON_IGNORE_WARNINGS": "1"}  # asks for no newer version
    environment.pop("PYTHONPATH", None)
    done = subprocess.run(
        [sys.executable, "-m", checker, *CHECKERS[checker], str(python), *files],
        cwd=folder,
        env=environment,
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    found = [line for line in done.stdout.splitlines() if " error: " in line]
    assert done.returncode == bool(found), done.stdout + done.stderr
    return found
