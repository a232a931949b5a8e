"""Skips a test at the moment when it needs what Windows or Wine lacks, and says which."""

import os
import sys
from importlib.machinery import ExtensionFileLoader
from pathlib import Path

import pytest

_NO_PRIVILEGE = 1314
_OF_RUST = ("cryptography.", "grimp.", "pydantic_core.")
"""Packages with code in Rust, which needs bcryptprimitives.dll."""


def _lacks_library_of_rust():
    import ctypes

    try:
        ctypes.WinDLL("bcryptprimitives")
    except OSError:
        return True
    return False


def need_rust(package):
    """Skip the test on a system that cannot load this package, which has code in Rust."""
    if sys.platform == "win32" and _lacks_library_of_rust():
        reason = f"Wine lacks bcryptprimitives.dll, which {package} needs"
        pytest.skip(reason, allow_module_level=True)


def _symlink_to(path, *arguments, real=Path.symlink_to, **named):
    if not sys._getframe(1).f_code.co_filename.startswith(os.path.dirname(__file__)):
        return real(path, *arguments, **named)  # pytest makes links, too, and does without
    try:
        real(path, *arguments, **named)
    except OSError as error:
        if error.winerror != _NO_PRIVILEGE:
            raise
        pytest.skip("Windows lets only administrators and developers make symbolic links")
    if not os.path.lexists(path):
        pytest.skip("Wine makes no symbolic links")


def _create_module(loader, spec, real=ExtensionFileLoader.create_module):
    if spec.name.startswith(_OF_RUST):
        need_rust(spec.name.partition(".")[0])
    return real(loader, spec)


if sys.platform == "win32":
    Path.symlink_to = _symlink_to
    ExtensionFileLoader.create_module = _create_module
