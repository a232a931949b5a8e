"""The packages that commands need, and tests for whether they are installed.

Like dependencies.py, this file runs on Python 3.6.
"""

import os
import sys

MIN_PYTHON_VERSION = (3, 14)
"""That of Pyodide, in which the website runs the same code: see teaching/handout/site_python.py."""
_DARWIN_NEEDED_BY_QT = {"6.8": (21, 0), "6.10": (22, 0), "6.12": (23, 4)}
"""The kernels of macOS 12, 13 and 14.4. The tags of Qt's wheels admit older systems than the
libraries inside them do, so pip would install a Qt that refuses to start."""


def _qt_requirement() -> str:
    if sys.platform == "darwin":
        darwin = tuple(int(number) for number in os.uname().release.split(".")[:2])
        for qt_version, needed_darwin in _DARWIN_NEEDED_BY_QT.items():
            if darwin < needed_darwin:
                return f"PyQt6>=6.7,<{qt_version}"
    return "PyQt6>=6.7"


def _cryptography_requirement() -> str:
    if sys.platform == "darwin" and os.uname().machine == "x86_64":
        return "cryptography>=47,<49"  # later versions have no wheel, and need Rust to build
    return "cryptography>=47"


AUTO_INSTALLED_PACKAGES = {
    "greenlet": ("greenlet>=3.5.5", 1, "a run"),
    "msgspec": ("msgspec>=0.23", 0, "a run"),
    "PyQt6": (_qt_requirement(), 90, "the window"),
    "zmq": ("pyzmq>=27.3", 1, "real networks"),
    "pytest": ("pytest>=9.2", 2, "tests"),
    "cryptography": (_cryptography_requirement(), 5, "this program"),
    "tqdm": ("tqdm>=4.70", 0, "this program"),
    "openpyxl": ("openpyxl>=3.1", 1, "workbooks"),
    "charset_normalizer": ("charset-normalizer>=3.5", 0, "sheets and submitted files"),
    "yaml": ("PyYAML>=6.0.5", 1, "Gradescope exports"),
    "markdown_it": ("markdown-it-py>=4.4", 1, "lecture texts"),
    "mdit_py_plugins": ("mdit-py-plugins>=0.8", 0, "lecture texts"),
    "psutil": ("psutil>=7.2", 1, "limits on memory and processes"),
    "blessed": ("blessed>=1.53", 0, "keys in the terminal"),
    "pynput": ("pynput>=1.8.2", 1, "a presenter remote"),
}
"""The packages that are installed when they are first imported.

Each module name maps to the pip requirement, its size in MB, and what it is needed for.
requirements.txt and pyproject.toml express the bounds for Macs with markers.
"""
ON_REQUEST_PACKAGES = {
    "numpy": ("numpy>=2.6", 17, "growth rates"),
    "scipy": ("scipy>=1.18", 35, "growth rates"),
    "matplotlib": ("matplotlib>=3.11", 25, "figures"),
    "PIL": ("pillow>=13.1", 7, "animations"),
}
"""Packages that an import must not install, because other packages probe whether they exist.

The entries have the same form as in `AUTO_INSTALLED_PACKAGES`.
"""
ALL_PACKAGES = {**AUTO_INSTALLED_PACKAGES, **ON_REQUEST_PACKAGES}
PACKAGE_GROUPS = {
    "run": ["greenlet", "msgspec"],
    "window": ["PyQt6"],
    "real": ["zmq"],
    "grading": [
        *("pytest", "openpyxl", "yaml", "markdown_it", "mdit_py_plugins", "psutil"),
        "charset_normalizer",
        *("tqdm", "cryptography"),  # Exercises import these, and pytest installs nothing on import.
    ],
    "laws": ["numpy", "scipy"],
    "figures": ["numpy", "matplotlib"],
    "animations": ["PIL"],
    "all": list(ALL_PACKAGES),
}
"""The modules that are needed together. pyproject.toml has the same groups."""
GROUP_PURPOSES = {
    "all": "all commands",
    "grading": "grading",
    "figures": "figures",
    "test": "the tests",
}
"""What a group is needed for, if its packages have different purposes."""
OPTIONAL_REQUIREMENTS = {AUTO_INSTALLED_PACKAGES["pynput"][0]}
"""Requirements whose installation may fail without harm. On Linux, pynput has to be compiled."""
RESTARTED_VARIABLE = "TEACHING_FRAMEWORK_BOOTSTRAP"
"""The environment variable that is set for a command that was restarted inside `.venv`."""
STARTER_VARIABLE = "TEACHING_FRAMEWORK_STARTER"
"""The environment variable with the Python that has restarted the command inside `.venv`."""
NEEDED_VERSION_VARIABLE = "TEACHING_FRAMEWORK_NEEDS_PYTHON"
"""The environment variable with the version, such as 3.15, for which a Python has handed over."""
UNFINISHED_INSTALL_FILE = "unfinished-packages.txt"
"""A file in a Python environment that lists the requirements being installed there."""


class SetupError(Exception):
    """Raised when a package or a newer Python cannot be had. The message is meant for the user."""


def requirement_for(module: str) -> str:
    """Return the pip requirement that provides a module, such as ``pyzmq>=27.3`` for ``zmq``."""
    requirement, _size, _purpose = ALL_PACKAGES[module]
    return requirement


def missing_requirements(group: str) -> "list[str]":
    """Return the requirements of a group that are not installed, without importing any of them."""
    if not group:  # the empty name stands for a command that needs no packages
        return []
    return [requirement_for(module) for module in PACKAGE_GROUPS[group] if not is_installed(module)]


def is_installed(module: str) -> bool:
    """Return whether a package can be imported."""
    return find_installed_spec(module) is not None


def find_installed_spec(module: str):  # type: ignore[no-untyped-def]
    """Return the import spec of a module, or None if it is not completely installed."""
    from importlib.machinery import PathFinder

    spec = PathFinder.find_spec(module)
    if spec is None or spec.origin is None:  # a leftover folder has no origin
        return None
    # This file lists the requirements whose installation has started but not finished.
    try:
        with open(os.path.join(sys.prefix, UNFINISHED_INSTALL_FILE), encoding="utf-8") as file:
            unfinished_requirements = file.read().splitlines()
    except OSError:  # no installation is in progress or was interrupted
        return spec
    return None if requirement_for(module) in unfinished_requirements else spec


def print_to_stderr(text: str) -> None:
    """Print a line to standard error, and flush it."""
    print(text, file=sys.stderr, flush=True)
