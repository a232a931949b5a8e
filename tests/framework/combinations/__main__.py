"""Tries random combinations of features, and checks laws that need no expected value.

cases.py draws a case from a seed, trial.py performs its steps in the shell of shell.py, and laws.py
says what must hold. For each fault, this prints commands that repeat it. The status is 1 if there
is a fault, or if most cases were refused.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


def main() -> int:
    parser = argparse.ArgumentParser(f"python -m {__package__}", description=__doc__)
    parser.add_argument("first", type=int, help="the seed of the first case")
    parser.add_argument("count", type=int, help="the number of cases")
    parser.add_argument("--shrink", action="store_true", help="drop what a fault does not need")
    parser.add_argument("--fresh", action="store_true", help="start Python anew for each command")
    parser.add_argument("--verbose", action="store_true", help="show each command and its output")
    parser.add_argument("--in-copy", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if sys.platform != "linux":
        parser.error("this needs Linux, where it is safe to fork for each command")
    if not options.in_copy:
        return restart_in_copy()

    from tests.framework.combinations.shell import Shell, import_framework
    from tests.framework.combinations.trial import try_seeds

    import_framework()
    shell = Shell(never_forks=options.fresh, is_verbose=options.verbose)
    seeds = range(options.first, options.first + options.count)
    return 0 if try_seeds(shell, seeds, options.shrink) else 1


def restart_in_copy() -> int:
    """Work in a copy of the project, which commands can write to, without the user's settings."""
    with tempfile.TemporaryDirectory() as folder:
        project = Path(folder, "project")
        ignored = shutil.ignore_patterns(".*", "node_modules", "_build", "out")
        shutil.copytree(ROOT, project, ignore=ignored)
        environment = {
            name: value
            for name, value in os.environ.items()
            if not re.search("^PYTHON|^PYTEST|DISPLAY", name)
        }
        environment.update(
            PYTHONHASHSEED="0",  # as a command sets them for itself, which a fork cannot do
            PYTHONUTF8="1",
            PYTEST_DISABLE_PLUGIN_AUTOLOAD="1",
            QT_QPA_PLATFORM="offscreen",
            TEACHING_FRAMEWORK_SEEDS="suite",
            TMPDIR=folder,
            XDG_CACHE_HOME=f"{folder}/cache",
            XDG_CONFIG_HOME=f"{folder}/config",
        )
        command = [sys.executable, "-m", __package__, *sys.argv[1:], "--in-copy"]
        return subprocess.run(command, cwd=project, env=environment).returncode


if __name__ == "__main__":
    sys.exit(main())
