"""Looks at how this process runs the user's script: as its own command, or inside another program.

An editor such as IDLE or Thonny, a notebook and a debugger are hosts: they run the script in their
own process. `sys.orig_argv` is then the host's command, which must never be restarted.
"""

import os
import sys


def _list_main_files() -> list[str]:
    """Return the files whose top-level code is now running as ``__main__``, innermost first.

    There is one if Python was started with the script, and there are more if a host runs it. Code
    that was typed has a name such as ``<stdin>`` in place of a file.
    """
    # A device or a thread has a stack of its own, on which the script is not to be seen.
    return _find_main_files_on_stack() or _MAIN_FILES_AT_IMPORT


def _find_main_files_on_stack() -> list[str]:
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


def get_script_arguments() -> list[str]:
    """Return the arguments with which Python starts the running script by itself."""
    if is_hosted():
        return [_list_main_files()[0], *sys.argv[1:]]
    return sys.orig_argv[1:]


def can_restart() -> bool:
    """Return whether the running script can be started again, which typed code cannot."""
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
    frame = sys._getframe().f_back
    while frame is not None:
        if frame.f_globals.get("__name__") == "bdb":
            return True
        frame = frame.f_back
    monitoring = sys.monitoring
    tools = (monitoring.DEBUGGER_ID, monitoring.COVERAGE_ID, monitoring.PROFILER_ID)
    return any(monitoring.get_tool(tool) for tool in tools)
