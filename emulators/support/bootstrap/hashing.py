"""Fixes the hashes of strings, so that sets of strings have the same order in every process.

Python randomizes these hashes in each process, so a program that iterates over a set of names would
behave differently each time. A command therefore restarts Python once, before it imports anything,
with a fixed hash seed and with UTF-8 as the encoding of text files. The `hash()` function that
exercise files call is a separate matter, see engine/stand_ins/built_ins.py.
"""

import os
import sys

from emulators.support.bootstrap import host

KEEP_HASHES_VARIABLE = "TEACHING_FRAMEWORK_HASHES"
"""If this environment variable is set, the hashes stay as they are."""


def needs_other_process() -> bool:
    """Return whether programs should run in another process, because this one has random hashes.

    They stay here if the user wants these hashes, or has a debugger or a similar tool attached.
    """
    if not sys.flags.hash_randomization or os.environ.get(KEEP_HASHES_VARIABLE):
        return False
    return not host.is_traced()


def fix_hashes() -> None:
    """Restart the script with fixed string hashes, unless they are already fixed.

    Sets of strings then have the same order in every process, as they do in a command, so a seed
    always gives the same run. Call it right after `ensure`. It does nothing in a notebook, at the
    interactive prompt, or under a debugger.
    """
    if not host.is_interactive():
        restart_with_fixed_hashes()


def restart_with_fixed_hashes() -> None:
    """Start the running script again with fixed hashes, or return if it cannot or need not be."""
    if not needs_other_process() or not host.can_restart():
        return
    if sys.flags.ignore_environment:  # the new process would ignore PYTHONHASHSEED
        print(
            "python -E and -I: sets of strings have a different order in each run", file=sys.stderr
        )
        return
    # The user may override the encoding, but not the hash seed.
    environment = {"PYTHONUTF8": "1", **os.environ, "PYTHONHASHSEED": "0"}
    if os.name == "nt" or host.is_hosted():
        from emulators.support.bootstrap.restart import restart_script  # slow to import

        restart_script(sys.executable, environment)
    import signal

    if sys.stdout is not None:
        sys.stdout.flush()
    # Hold back Ctrl-C until `main` in the new process is ready to handle it.
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], environment)
