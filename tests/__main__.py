"""`python3 tests`: test the framework quickly; `python3 tests --all`: all of it.

The quick tests leave out what is marked `slow` or `content`, and most cases of what is marked
`sampled`. `tests/lectures`, which judges submissions, is no part of either. Other arguments go to
pytest: `python3 tests -k gossip`. Missing tools are installed first.
"""

import os
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path[:1] = [ROOT]  # in place of `tests`, whose folders are no packages of their own
sys.dont_write_bytecode = False  # hundreds of processes would each compile the framework anew
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
os.environ.setdefault("TEACHING_FRAMEWORK_SEEDS", "suite")  # a run without --seed repeats, too

from emulators.bootstrap.dependencies import ensure

ensure("test")

import pytest

from tests.untouched import changed

WORKERS = ["-n", str(os.cpu_count() or 1), "--dist", "worksteal"]
PLUGINS = ["-p", "tests.sampling", "-p", "tests.garbage_collection", "-p", "tests.windows_lacks"]
# Settings that only this suite has, with plugins that nobody else needs.
SETTINGS = [
    "testpaths=tests/contract tests/exercises tests/framework tests/manual",
    "timeout=300",
    "qt_api=pyqt6",
    "qt_log_level_fail=WARNING",
]
INTRODUCTION = """\
This tests the framework, not your solutions. For your own work:
  python3 exercise_runner.py grade --lecture 1"""
DURATION = "It takes 1 min 40 s on two cores. All of it: python3 tests --all"


def main() -> int:
    """Run pytest from the project's folder, wherever the command was typed."""
    os.chdir(ROOT)
    given = sys.argv[1:]
    chosen = [argument for argument in given if argument != "--all"]
    print(INTRODUCTION, *([] if given else [DURATION]), sep="\n", flush=True)
    options = [*WORKERS, *PLUGINS, *(f"-o{setting}" for setting in SETTINGS)]
    options += ["-m", "" if "--all" in given else "not slow"]
    status = int(pytest.main([*options, *chosen]))
    if not given:
        print("Left out: slow tests and most checks of the course's content; --all runs them.")
    solved = changed()
    if solved:
        print(f"Left out, because you have changed them: {', '.join(solved)}")
    return status


if __name__ == "__main__":
    sys.exit(main())
