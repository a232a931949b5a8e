"""Looks at how this process runs the user's script: as its own command, or inside another program.

An editor such as IDLE or Thonny, a notebook and a debugger are hosts: they run the script in their
own process. `sys.orig_argv` is then the host's command, which must never be restarted.

Like dependencies.py, this file runs on Python 3.6.
"""

import os
import sys

command_owns_process = False
"""Whether this process was started for one of our commands, rather than for a user's script."""


def _list_main_files() -> "list[str]":
    """Return the files whose top-level code is now running as ``__main__``, innermost first.

    There is one if Python was started with the script, and there are more if a host runs it. Code
    that was typed has a name such as ``<stdin>`` in place of a file.
    """
    # A device or a thread has a stack of its own, on which the script is not to be seen.
    return _find_main_files_on_stack() or _MAIN_FILES_AT_IMPORT


def _find_main_files_on_stack() -> "list[str]":
    files = []
    frame = sys._getframe().f_back
    while frame is not None:
        if frame.f_code.co_name == "<module>" and frame.f_globals.get("__name__") == "__main__":
            files.append(frame.f_code.co_filename)
        frame = frame.f_back
    return files


_MAIN_FILES_AT_IMPORT = _find_main_files_on_stack()


def is_hosted() -> bool:
    """Return whether another program runs the script in its process."""
    return len(_list_main_files()) > 1


def get_script_arguments() -> "list[str]":
    """Return the arguments with which Python starts the running script by itself."""
    if is_hosted():
        return [_list_main_files()[0], *sys.argv[1:]]
    if hasattr(sys, "orig_argv"):
        return sys.orig_argv[1:]
    # Before Python 3.10, only `runpy`, at the bottom of the stack, knows the name after `-m`.
    frame = sys._getframe()
    while frame.f_back is not None:
        frame = frame.f_back
    if frame.f_globals["__name__"] == "runpy" and frame.f_locals["alter_argv"]:
        return ["-m", frame.f_locals["mod_name"], *sys.argv[1:]]
    return sys.argv


def can_restart() -> bool:
    """Return whether the running script can be started again, which typed code cannot."""
    if sys.argv[0] == "-m":  # Python is still importing the packages around the module
        return True
    if sys.argv[0] == "-c" and not is_hosted() and not hasattr(sys, "orig_argv"):
        return False
    files = _list_main_files()
    if len(files) == 1:
        is_typed = hasattr(sys, "ps1") or sys.argv[0] in ("", "-")
        return not is_typed
    # A package's `__main__.py` needs `-m`, and only the host knows with which name.
    return bool(files) and os.path.isfile(files[0]) and not files[0].endswith("__main__.py")


def is_interactive() -> bool:
    """Return whether this is a prompt or a notebook, whose user expects to keep the variables."""
    return hasattr(sys, "ps1") or is_notebook()


def is_notebook() -> bool:
    """Return whether this is the kernel of a notebook, which can show a page."""
    return "ipykernel" in sys.modules


def is_traced() -> bool:
    """Return whether a debugger, a profiler or a coverage tool watches this process."""
    if sys.gettrace() is not None or sys.getprofile() is not None:
        return True
    # Without breakpoints, pdb stops tracing at `continue`. It still waits below for an exception.
    if is_called_from("bdb"):
        return True
    if sys.version_info < (3, 12):
        return False
    monitoring = sys.monitoring
    tools = (monitoring.DEBUGGER_ID, monitoring.COVERAGE_ID, monitoring.PROFILER_ID)
    return any(monitoring.get_tool(tool) for tool in tools)


def is_called_from(module: str) -> bool:
    """Return whether code of the module with this name is on the stack."""
    frame = sys._getframe().f_back
    while frame is not None:
        if frame.f_globals.get("__name__") == module:
            return True
        frame = frame.f_back
    return False
