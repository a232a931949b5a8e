"""Leaks of hidden cases: their code in files that go out for the sake of other code."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError
from emulators.grading.cases.case import get_cases
from emulators.grading.cases.suite_files import parse_lecture_number
from emulators.grading.cases.suites import load_suite
from emulators.grading.cases.uncollected_cases import get_definitions
from emulators.inspection.imported_files import imports_of

_LOOKS_HIDDEN = re.compile(rb"\bcase\((?:(?!\bdef\b).)*\bhidden *= *True", re.DOTALL)


def leaks(
    sources: Mapping[str, Path], contents: Mapping[str, bytes], homes: Sequence[Path]
) -> Iterator[str]:
    """Return a warning for each possible leak. Raises `UsageError` for a certain one.

    `sources` are the files that go out, and `contents` what students get of them.
    """
    for name, file in sources.items():
        if not name.startswith("tests/lectures/") or parse_lecture_number(file) is None:
            _check_module(name, file)
            continue
        if _LOOKS_HIDDEN.search(contents[name]):
            what = "a comment or a string that looks like a hidden case"
            yield f"students get {what} in {name}; use @pytest.mark.skip instead"
        if (whole := file.read_bytes()) == contents[name]:
            continue
        _check_functions(file, {source.resolve() for source in sources.values()})
        left = set(imports_of(name, contents[name], file, homes))
        for imported in imports_of(name, whole, file, homes):
            if imported.name in sources and not (imported.is_parent_package or imported in left):
                yield (
                    f"students get all of {imported.name}, including {imported.imported_name}, "
                    "which a hidden case imports"
                )


def _check_module(name: str, file: Path) -> None:
    """Refuse a module that defines a hidden case, whether a suite uses that or not."""
    module = sys.modules.get(name.removesuffix(".py").removesuffix("/__init__").replace("/", "."))
    source = getattr(module, "__file__", None)
    if module is not None and source and os.path.realpath(source) == os.path.realpath(file):
        for definition in get_definitions(module):
            if any(case.hidden for case in definition.cases):
                raise _refusal(definition.function, source)


def _check_functions(suite: Path, given: set[Path]) -> None:
    """Refuse a suite that makes a hidden case of a function in one of the `given` files."""
    others = given - {suite.resolve()}
    for value in vars(load_suite(suite)).values():
        for case in get_cases(value):
            code = getattr(case.function, "__code__", None)
            if case.hidden and code and Path(code.co_filename).resolve() in others:
                raise _refusal(case.name, code.co_filename)


def _refusal(case: str, file: str) -> UsageError:
    where = f"{display_path(file)}, which students get"
    return UsageError(f"the hidden case {case} is in {where}; move it to its suite")
