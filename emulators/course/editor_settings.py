"""Settings by which editors and type checkers find the given code of an installed framework.

Templates import from ``lectures``, which is inside the package, where only the framework looks.
"""

from __future__ import annotations

import json
from pathlib import Path

from emulators.bootstrap.file_locations import BUNDLED_COURSE_DIR

_OF_MYPY = b"[mypy]\n\n[mypy-lectures.*]\nignore_missing_imports = True\n"
"""mypy refuses a search path inside an installed package."""


def editor_settings_files(folder: Path) -> dict[str, bytes]:
    """Return the files of settings for a student's folder, by their names."""
    given, home = Path(BUNDLED_COURSE_DIR).resolve(), folder.resolve()
    path = (given.relative_to(home) if given.is_relative_to(home) else given).as_posix()
    return {
        "pyrightconfig.json": f"{json.dumps({'extraPaths': [path]})}\n".encode(),
        "mypy.ini": _OF_MYPY,
    }
