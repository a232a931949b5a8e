"""`python3 tests`: test the framework quickly; `python3 tests --all`: all of it.

The quick tests leave out what is marked `slow` or `very_slow`, and most cases of what is marked
`sampled`. `tests/lectures`, which grades submissions, is not part of either. `--snapshot-update`
runs every test that has a snapshot, and rewrites that. Other arguments go to pytest:
`python3 tests -k gossip`. Missing tools are installed first.
"""

import os
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path[0] = ROOT  # replaces `tests`, whose folders must not become top-level packages
sys.dont_write_bytecode = False  # hundreds of processes would each compile the framework again
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
os.environ.setdefault("TEACHING_FRAMEWORK_SEEDS", "suite")  # makes runs without --seed repeatable

from emulators.support.bootstrap.dependencies import ensure

ensure("test")

import pytest

from tests.untouched import find_changed_exercises

WORKERS = ["-n", str(os.cpu_count() or 1), "--dist", "worksteal"]
PLUGINS = [
    *("-p", "tests.sampling"),
    *("-p", "tests.garbage_collection"),
    *("-p", "tests.own_hashes"),
    *("-p", "tests.windows_lacks"),
]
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
DURATION = "It takes about 2 minutes on two cores. All of it: python3 tests --all"


def build_pytest_arguments(arguments: list[str]) -> list[str]:
    """Return the suite's own options, followed by the user's `arguments` other than `--all`."""
    overrides = [f"-o{setting}" for setting in SETTINGS]
    if "--all" in arguments:
        selection = []
    elif "--snapshot-update" in arguments:
        selection = ["-m", "syrupy_snapshot"]
    else:
        # syrupy may take the snapshots of cases that are left out for unused.
        selection = ["-m", "not slow and not very_slow", "--snapshot-warn-unused"]
    user_options = [argument for argument in arguments if argument != "--all"]
    return [*WORKERS, *PLUGINS, *overrides, "-ra", *selection, *user_options]


def main() -> int:
    """Run pytest from the project's folder, wherever the command was typed."""
    os.chdir(ROOT)
    arguments = sys.argv[1:]
    print(INTRODUCTION, flush=True)
    if not arguments:
        print(DURATION, flush=True)

    status = int(pytest.main(build_pytest_arguments(arguments)))

    if not arguments:
        print("Left out: the slow tests; --all runs them.")
    changed_files = find_changed_exercises()
    if changed_files:
        print(f"Left out, because you have changed them: {', '.join(changed_files)}")
    return status


if __name__ == "__main__":
    sys.exit(main())
