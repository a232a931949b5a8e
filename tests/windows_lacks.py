"""A plugin that skips a test as soon as it needs a feature that Windows or Wine lacks."""

import os
import sys
from importlib.machinery import ExtensionFileLoader
from pathlib import Path

import pytest

_ERROR_PRIVILEGE_NOT_HELD = 1314
_RUST_PACKAGE_PREFIXES = ("cryptography.", "grimp.", "pydantic_core.")
"""Packages with extensions written in Rust, which need bcryptprimitives.dll."""

_original_symlink_to = Path.symlink_to
_original_create_module = ExtensionFileLoader.create_module


def _is_bcryptprimitives_missing():
    import ctypes

    try:
        ctypes.WinDLL("bcryptprimitives")
    except OSError:
        return True
    return False


def need_rust(package):
    """Skip the test on a system that cannot load this package, which has code in Rust."""
    if sys.platform == "win32" and _is_bcryptprimitives_missing():
        reason = f"Wine lacks bcryptprimitives.dll, which {package} needs"
        pytest.skip(reason, allow_module_level=True)


def _symlink_or_skip(path, *args, **kwargs):
    """Stand in for `Path.symlink_to`, and skip the test if the system cannot create the link."""
    caller_file = sys._getframe(1).f_code.co_filename
    if not caller_file.startswith(os.path.dirname(__file__)):
        # pytest creates links too, and handles a failure itself.
        _original_symlink_to(path, *args, **kwargs)
        return
    try:
        _original_symlink_to(path, *args, **kwargs)
    except OSError as error:
        if error.winerror != _ERROR_PRIVILEGE_NOT_HELD:
            raise
        pytest.skip("Windows lets only administrators and developers make symbolic links")
    if not os.path.lexists(path):
        pytest.skip("Wine makes no symbolic links")


def _create_module_or_skip(loader, spec):
    """Load an extension module, or skip the test if it is written in Rust and cannot load."""
    if spec.name.startswith(_RUST_PACKAGE_PREFIXES):
        package, _, _ = spec.name.partition(".")
        need_rust(package)
    return _original_create_module(loader, spec)


if sys.platform == "win32":
    Path.symlink_to = _symlink_or_skip
    ExtensionFileLoader.create_module = _create_module_or_skip
