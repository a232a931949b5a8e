"""Opens the start window: ``python3 exercise_runner_overlay.py [--course DIR]``.

The first start installs what is needed. Everything else is in emulators/window.
"""

import os
import sys

if sys.flags.isolated or getattr(sys.flags, "safe_path", False):  # this folder is left out
    sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from emulators.bootstrap.dependencies import ensure, library_first

if __name__ == "__main__":
    library_first()
ensure()

from emulators.base.usage_error import UsageError
from emulators.bootstrap.file_locations import command
from emulators.cli.options.course_option import select_course
from emulators.cli.terminal.display_check import find_display_problem, find_qt_problem
from emulators.course.catalog import current_course


def main():
    """Show the start window; return the exit status."""
    reason = find_display_problem() or find_qt_problem()
    if reason:
        print(f"No window: {reason}; {command()} runs in a terminal", file=sys.stderr)
        return 2
    from emulators.window.app import run_start_window

    try:
        with select_course(sys.argv[1:]):
            len(current_course())  # a mistake in course.toml is told before a window opens
            return run_start_window()
    except UsageError as error:
        print(f"exercise_runner_overlay.py: {error}", file=sys.stderr)
        return 2
    except ModuleNotFoundError as error:  # why it was not installed has been said
        print(f"exercise_runner_overlay.py: the window needs {error.name}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
