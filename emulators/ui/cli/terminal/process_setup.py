"""Adapts a command's own process to the console and the environment in which it was started."""

from __future__ import annotations

import os
import sys

from emulators.support.bootstrap.host import is_hosted
from emulators.ui.cli.terminal.closed_pipe import end_with_reader

# These values come from the Windows console API.
_STD_OUTPUT_HANDLE = -11
_STD_ERROR_HANDLE = -12
_CONSOLE_MODE_WITH_COLORS = 7
"""The flags for processed output, wrapping at the end of a line, and ANSI escape sequences."""


def prepare_streams() -> None:
    """Make printing safe with any console, any encoding, a closed pipe, or no console at all."""
    # Under `pythonw`, there are no output streams.
    for name in ("stdout", "stderr"):
        if getattr(sys, name) is None:
            null_stream = open(os.devnull, "w", encoding="utf-8")  # noqa: SIM115 - open until exit
            setattr(sys, name, null_stream)
    if not is_hosted():  # an editor or a notebook must outlive the closed pipes of later code
        end_with_reader()

    # Characters that the terminal cannot show are printed as escape codes, instead of failing.
    reconfigure = getattr(sys.stdout, "reconfigure", None)
    if reconfigure is not None:
        reconfigure(errors="backslashreplace")

    # ANSI colors are off by default in an old Windows console.
    if sys.platform == "win32":
        import ctypes

        kernel = ctypes.windll.kernel32
        for handle_id in (_STD_OUTPUT_HANDLE, _STD_ERROR_HANDLE):
            kernel.SetConsoleMode(kernel.GetStdHandle(handle_id), _CONSOLE_MODE_WITH_COLORS)


def drop_missing_plot_backend() -> None:
    """Unset MPLBACKEND if it names a module that this Python does not have.

    A notebook passes its own backend on to the commands that it starts, and matplotlib would then
    fail on import.
    """
    scheme, _, module_name = os.environ.get("MPLBACKEND", "").partition("://")
    if scheme != "module":
        return
    from importlib.machinery import PathFinder

    top_level_package, _, _ = module_name.partition(".")
    if PathFinder.find_spec(top_level_package) is None:
        del os.environ["MPLBACKEND"]
