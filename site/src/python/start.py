"""Entry point of the command line in the worker of the page."""

import os
import sys

os.chdir("/course")
sys.path.insert(0, "/course")
open("exercise_runner.py", "w").close()  # so that messages name it without its folder

from greenlet import greenlet  # noqa: E402

from emulators.kernel.coroutines import GreenletCoroutine  # noqa: E402

GreenletCoroutine.frames = greenlet.frames


def main(arguments):
    """Do a command as `exercise_runner.py` does; return its exit status."""
    from emulators.cli.main import main as command_line

    sys.stdin = open(0, encoding="utf-8", closefd=False)  # noqa: SIM115 - as for a new process
    try:
        return command_line(list(arguments)) or 0
    except SystemExit as end:
        return end.code if isinstance(end.code, int) else 0 if end.code is None else 1
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
