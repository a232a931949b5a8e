"""Each module or file of the framework that is named in a text exists.

A wrong name in a list of modules often raises no error. So such names are written in full, as in
"emulators.Device" or "emulators/Device.py", where this test and a search for them find them.
"""

import re
from pathlib import Path

import pytest

from emulators.support.base.old_rules import FIRST_BYZANTINE_MODULE

ROOT = Path(__file__).resolve().parents[2]
SOURCES = (
    "*.py",
    "pyproject.toml",
    ".gitattributes",
    ".ci/*",
    "benchmarks/**/*.py",
    "docs/tools/**/*.py",
    "emulators/**/*.py",
    "emulators/**/*.py.in",
    "web/*/*.mjs",
    "web/*/src/**/*.py",
    "web/*/src/**/*.ts",
)
FULL_NAME = re.compile(r"\bemulators(?:(?:\.(?!py\b)\w+)+|/[\w/.-]*\w)")
NOT_IN_A_CHECKOUT = (
    FIRST_BYZANTINE_MODULE,
    "emulators/execution/course/files",  # in a wheel
    "emulators/LICENSE",  # in a handout
    "emulators/ui/website/greenlet.py",  # on the website
)


def exists(name):
    """Return whether a path exists, or a dotted name leads to a package or into a module."""
    if "/" in name:
        return (ROOT / name).exists()
    path = ROOT
    for part in name.split("."):
        path /= part
        if path.with_suffix(".py").is_file():
            return True
    return (path / "__init__.py").is_file()


def find_missing_names(text):
    names = set(FULL_NAME.findall(text))
    return sorted(
        name for name in names if not name.startswith(NOT_IN_A_CHECKOUT) and not exists(name)
    )


@pytest.mark.parametrize("pattern", SOURCES)
def test_full_names_exist(pattern):
    files = [file for file in ROOT.glob(pattern) if file.is_file()]
    assert files
    missing = [
        f"{file.relative_to(ROOT)}: {name}"
        for file in files
        for name in find_missing_names(file.read_text("utf-8"))
    ]
    assert missing == []


@pytest.mark.parametrize("name", ["emulators.api.gone", "emulators/gone.py", "emulators/gone"])
def test_missing_name_is_found(name):
    assert find_missing_names(f'NAMES = ("emulators.Device.Device", "{name}")') == [name]
