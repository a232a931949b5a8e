"""Finds code of hidden cases in the files that students get.

`hidden_cases` cuts only the suites themselves. Any other file is handed out whole, even if a hidden
case is defined in it or imports from it.
"""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError
from emulators.grading.cases.case import get_cases, get_definitions
from emulators.grading.cases.suite_files import parse_lecture_number
from emulators.grading.cases.suites import load_suite
from emulators.inspection.imported_files import imports_of

_HIDDEN_CASE_TEXT = re.compile(rb"\bcase\((?:(?!\bdef\b).)*\bhidden *= *True", re.DOTALL)


def find_leaks(
    sources: Mapping[str, Path], contents: Mapping[str, bytes], roots: Sequence[Path]
) -> Iterator[str]:
    """Yield a warning for each possible leak, and raise `UsageError` for a certain one.

    For each path in the handout, `sources` gives the instructor's file and `contents` gives what
    students get of it. `roots` are the folders of the course.
    """
    for name, file in sources.items():
        is_suite = name.startswith("tests/lectures/") and parse_lecture_number(file) is not None
        if not is_suite:
            _check_module(name, file)
            continue
        if _HIDDEN_CASE_TEXT.search(contents[name]):
            yield (
                f"students get a comment or a string that looks like a hidden case in {name}; "
                "use @pytest.mark.skip instead"
            )
        full_source = file.read_bytes()
        # If nothing was cut out, the suite has no hidden cases.
        if full_source == contents[name]:
            continue

        _check_case_functions(file, sources.values())
        # Warn of modules that only the hidden cases import, but that students get all the same.
        public_imports = set(imports_of(name, contents[name], file, roots))
        for module in imports_of(name, full_source, file, roots):
            is_for_hidden_cases = module not in public_imports and not module.is_parent_package
            if is_for_hidden_cases and module.name in sources:
                yield (
                    f"students get all of {module.name}, including {module.imported_name}, "
                    "which a hidden case imports"
                )


def _check_module(name: str, file: Path) -> None:
    """Raise `UsageError` if a file of the handout has been imported, and defines a hidden case.

    `name` is its path in the handout. It makes no difference whether a suite uses the case.
    """
    module_name = name.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
    module = sys.modules.get(module_name)
    module_file = getattr(module, "__file__", None)
    if module is None or not module_file:
        return
    if os.path.realpath(module_file) != os.path.realpath(file):
        return
    for definition in get_definitions(module):
        if any(case.hidden for case in definition.cases):
            raise _build_leak_error(definition.function, module_file)


def _check_case_functions(suite: Path, public_files: Iterable[Path]) -> None:
    """Raise `UsageError` if a suite makes a hidden case from a function in another public file."""
    other_files = {file.resolve() for file in public_files} - {suite.resolve()}
    for value in vars(load_suite(suite)).values():
        for case in get_cases(value):
            code = getattr(case.function, "__code__", None)
            if case.hidden and code and Path(code.co_filename).resolve() in other_files:
                raise _build_leak_error(case.name, code.co_filename)


def _build_leak_error(case_name: str, file: str) -> UsageError:
    return UsageError(
        f"the hidden case {case_name} is in {display_path(file)}, which students get; "
        "move it to its suite"
    )
