"""Opens the start window: ``python3 exercise_runner_overlay.py``.

The first start installs what is needed. Everything else is in emulators/window.
"""

import os
import sys

if sys.flags.isolated or getattr(sys.flags, "safe_path", False):  # this folder is left out
    sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from emulators.start.bootstrap import ensure, library_first

if __name__ == "__main__":
    library_first()
ensure()

from emulators.cli.display_check import no_display, no_window
from emulators.start.file_locations import command


def main():
    """Show the start window; return the exit status."""
    reason = no_display() or no_window()
    if reason:
        print(f"No window: {reason}; {command()} runs in a terminal", file=sys.stderr)
        return 2
    from emulators.window.app import run_start_window

    return run_start_window()


if __name__ == "__main__":
    sys.exit(main())
