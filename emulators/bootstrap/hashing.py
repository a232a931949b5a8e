"""Fixed hashes of texts, so that sets of texts have the same order in every process.

Python draws the hashes anew in each process; a program that walks over a set of names would then
do something else each time. A run restarts Python once, before anything is imported, with hashes
that are fixed, and with UTF-8 as the encoding of text files. Not here: `hash()` as exercise files
call it, which is in stand_ins/built_ins.py.
"""

import os
import sys

KEEP_HASHES_VARIABLE = "TEACHING_FRAMEWORK_HASHES"
"""The variable that, when set, keeps the hashes as they are."""


def fix_hashes() -> None:
    """Restart the script with fixed string hashes, unless they are already fixed.

    Sets of strings then have the same order in every process, as they do in a command, so a seed
    always gives the same run. Call it right after `ensure`. It does nothing in a notebook, at the
    interactive prompt, or under a debugger.
    """
    fixed = not sys.flags.hash_randomization
    if hasattr(sys, "ps1") or "ipykernel" in sys.modules:  # a restart would lose the input
        return
    if (
        fixed
        or os.environ.get(KEEP_HASHES_VARIABLE)
        or sys.gettrace() is not None
        or "pdb" in sys.modules
    ):
        return
    if sys.flags.ignore_environment:
        print(
            "python -E and -I: sets of strings have a different order in each run", file=sys.stderr
        )
        return
    command = [sys.executable, *sys.orig_argv[1:]]
    environment = {"PYTHONUTF8": "1", **os.environ, "PYTHONHASHSEED": "0"}
    if sys.stdout is not None:
        sys.stdout.flush()
    if os.name == "nt":
        from emulators.bootstrap.restart import restart

        restart(command, environment)
    import signal

    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})  # until main() answers Ctrl-C again
    os.execve(command[0], command, environment)
