"""Lets Qt find its plugins on a Mac.

In a folder that iCloud synchronizes, such as Desktop or Documents, everything inside `.venv` gets
the flag "hidden". Qt skips hidden plugins, and aborts if that leaves none for the platform. iCloud
may set the flag again at any time, so it has to be cleared before each start of Qt.
"""

from __future__ import annotations

import contextlib
import os
import stat
import sys
from pathlib import Path

from emulators.support.bootstrap.required_packages import find_installed_spec


def unhide_qt_plugins() -> None:
    """Clear the flag on the plugins that came with PyQt6, as far as we are allowed to."""
    if sys.platform == "darwin" and (spec := find_installed_spec("PyQt6")):
        for path in Path(spec.origin).parent.glob("Qt6/plugins/**/*"):
            with contextlib.suppress(OSError):
                flags = os.stat(path).st_flags
                if flags & stat.UF_HIDDEN:
                    os.chflags(path, flags & ~stat.UF_HIDDEN)
