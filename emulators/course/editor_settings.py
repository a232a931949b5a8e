"""Settings that let editors and type checkers find the provided code of an installed framework.

Templates import from ``lectures``, which is inside the package, where only the framework looks.
"""

from __future__ import annotations

import json
from pathlib import Path

from emulators.bootstrap.file_locations import BUNDLED_COURSE_DIR

_MYPY_INI = b"[mypy]\n\n[mypy-lectures.*]\nignore_missing_imports = True\n"
"""mypy refuses a search path inside an installed package, so it is told to ignore the imports."""


def editor_settings_files(folder: Path) -> dict[str, bytes]:
    """Return the contents of the settings files for a student's folder, by file name."""
    folder = folder.resolve()
    search_path = Path(BUNDLED_COURSE_DIR).resolve()
    if search_path.is_relative_to(folder):
        search_path = search_path.relative_to(folder)
    pyright_config = json.dumps({"extraPaths": [search_path.as_posix()]})
    return {"pyrightconfig.json": f"{pyright_config}\n".encode(), "mypy.ini": _MYPY_INI}
