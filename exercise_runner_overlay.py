"""Opens the start window: ``python3 exercise_runner_overlay.py [--course DIR]``.

The first start installs the required packages. The window itself is in emulators/ui/window.
"""

import os
import sys

# With -I or -P, Python does not put the folder of the script on the module search path.
if sys.flags.isolated or getattr(sys.flags, "safe_path", False):
    sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from emulators.support.bootstrap.dependencies import ensure, library_first

if __name__ == "__main__":
    library_first()
ensure()

from emulators.execution.course.catalog import current_course
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import command
from emulators.ui.cli.options.course_option import select_course
from emulators.ui.cli.terminal.display_check import find_display_problem, find_qt_problem


def main():
    """Show the start window. Return the exit status, which is 2 if it cannot be opened."""
    problem = find_display_problem() or find_qt_problem()
    if problem:
        print(f"No window: {problem}\n{command()} runs in a terminal.", file=sys.stderr)
        return 2
    from emulators.ui.window.app import run_start_window

    try:
        with select_course(sys.argv[1:]):
            # Counting the lectures reads course.toml, so errors in it appear before the window.
            len(current_course())
            return run_start_window()
    except UsageError as error:
        print(f"exercise_runner_overlay.py: {error}", file=sys.stderr)
        return 2
    except ModuleNotFoundError as error:  # ensure() has already said why it is not installed
        print(f"exercise_runner_overlay.py: the window needs {error.name}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
