"""Settings for the tools that editors run on a student's files: a linter and type checkers.

Type checkers need settings only with an installed framework. Templates import from ``lectures``,
which is then inside the package, where only the framework looks.
"""

from __future__ import annotations

import json
from pathlib import Path

from emulators.support.bootstrap.file_locations import BUNDLED_COURSE_DIR

RUFF_FILE = "ruff.toml"
RUFF_SETTINGS = b"""\
# Settings for ruff, a linter that many editors run. If you have your own, copy these into them
# and delete this file.
line-length = 100

[lint.per-file-ignores]
"exercises/*" = [
    "F401",  # A template imports some names only so that you can use or run them.
    "RUF012",  # The `roles` of a System are a dictionary that is never changed.
]

[lint.isort]
known-first-party = ["emulators", "exercises", "lectures"]
"""
"""Without these settings, an editor that applies ruff's fixes on saving would delete imports."""


def editor_settings_files(folder: Path) -> dict[str, bytes]:
    """Return the contents of the type checkers' settings for a student's folder, by file name."""
    folder = folder.resolve()
    search_path = Path(BUNDLED_COURSE_DIR).resolve()
    if search_path.is_relative_to(folder):
        search_path = search_path.relative_to(folder)
    pyright_config = json.dumps({"extraPaths": [search_path.as_posix()]})
    return {
        "pyrightconfig.json": f"{pyright_config}\n".encode(),
        # mypy refuses a search path inside an installed package, so it has to ignore the imports.
        "mypy.ini": b"[mypy]\n\n[mypy-lectures.*]\nignore_missing_imports = True\n",
    }
