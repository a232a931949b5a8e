"""Fixes the hashes of strings, so that sets of strings have the same order in every process.

Python randomizes these hashes in each process, so a program that iterates over a set of names would
behave differently each time. A command therefore restarts Python once, before it imports anything,
with a fixed hash seed and with UTF-8 as the encoding of text files. The `hash()` function that
exercise files call is a separate matter, see stand_ins/built_ins.py.
"""

import os
import sys

KEEP_HASHES_VARIABLE = "TEACHING_FRAMEWORK_HASHES"
"""If this environment variable is set, the hashes stay as they are."""


def has_unwanted_random_hashes() -> bool:
    """Return whether this process has random hashes, and the user has not asked to keep them."""
    return bool(sys.flags.hash_randomization) and not os.environ.get(KEEP_HASHES_VARIABLE)


def fix_hashes() -> None:
    """Restart the script with fixed string hashes, unless they are already fixed.

    Sets of strings then have the same order in every process, as they do in a command, so a seed
    always gives the same run. Call it right after `ensure`. It does nothing in a notebook, at the
    interactive prompt, or under a debugger.
    """
    if not has_unwanted_random_hashes():
        return
    is_interactive = hasattr(sys, "ps1") or "ipykernel" in sys.modules
    is_debugged = sys.gettrace() is not None or "pdb" in sys.modules
    if is_interactive or is_debugged:  # a restart would lose the input or the debugger
        return
    if sys.flags.ignore_environment:  # the new process would ignore PYTHONHASHSEED
        print(
            "python -E and -I: sets of strings have a different order in each run", file=sys.stderr
        )
        return
    _restart_with_fixed_hashes()


def _restart_with_fixed_hashes() -> None:
    """Replace this process with the same command under a fixed hash seed. Does not return."""
    command = [sys.executable, *sys.orig_argv[1:]]
    # The user may override the encoding, but not the hash seed.
    environment = {"PYTHONUTF8": "1", **os.environ, "PYTHONHASHSEED": "0"}
    if sys.stdout is not None:
        sys.stdout.flush()
    if os.name == "nt":
        from emulators.bootstrap.restart import restart

        restart(command, environment)  # does not return
    import signal

    # Hold back Ctrl-C until `main` in the new process is ready to handle it.
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    os.execve(command[0], command, environment)
