"""Finds code of hidden cases in the files that students get.

`hidden_cases` cuts only the suites themselves. Any other file is handed out whole, even if a hidden
case is defined in it or imports from it.
"""

from __future__ import annotations

import ast
import os
import re
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from emulators.engine.inspection.imported_files import imports_of
from emulators.engine.inspection.name_usage import find_bound_names, find_read_names
from emulators.engine.inspection.source import parse_source
from emulators.engine.inspection.syntax_trees import find_nodes
from emulators.execution.course.catalog import current_course
from emulators.support.base.source_locations import display_path
from emulators.support.base.traversal import find_reachable
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.teaching.grading.cases.case import get_cases, get_definitions
from emulators.teaching.grading.cases.suite_files import parse_lecture_number
from emulators.teaching.grading.cases.suites import load_suite
from emulators.teaching.handout.file_selection import list_main_files
from emulators.teaching.handout.hidden_cases import remove_hidden_cases

_HIDDEN_CASE_TEXT = re.compile(rb"\bcase\((?:(?!\bdef\b).)*\bhidden *= *True", re.DOTALL)


class _Module(NamedTuple):
    """A Python file, with its path in a handout and the version of its source that matters."""

    name: str
    file: Path
    source: bytes


def check_for_leaks(sources: Mapping[str, Path], contents: Mapping[str, bytes]) -> None:
    """Raise `UsageError` if students would get any part of a hidden case.

    For each path in the handout, `sources` gives the instructor's file and `contents` gives what
    students get of it.
    """
    for name, file in sources.items():
        is_suite = name.startswith("tests/lectures/") and parse_lecture_number(file) is not None
        if not is_suite:
            _check_module(name, file)
            continue
        if _HIDDEN_CASE_TEXT.search(contents[name]):
            raise UsageError(
                "students would get a comment or a string that looks like a hidden case in "
                f"{name}; delete it, or make it code with @pytest.mark.skip"
            )
        if file.read_bytes() != contents[name]:  # Something was cut out.
            _check_case_functions(file, sources.values())

    modules = [_Module(name, file, contents[name]) for name, file in sources.items()]
    _check_shared_modules([module for module in modules if module.name.endswith(".py")])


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


# -- modules that both hidden and public code import


def _check_shared_modules(handed_out: list[_Module]) -> None:
    """Raise `UsageError` if a module that is handed out has a name that only hidden cases use.

    The hidden cases of all lectures count, because a later lecture may share a module with these.
    """
    full_suites, public_files = _collect_suites_and_templates()
    if not full_suites:
        return
    public_uses = _find_uses([*handed_out, *public_files], handed_out)
    hidden_uses = _find_uses(full_suites, handed_out)
    templates = {module.name for module in public_files if module.name.startswith("exercises/")}
    has_own_folder = len(current_course().roots) > 1
    for module in handed_out:
        if module.name not in hidden_uses or module.name in templates:
            continue
        provided_file = Path(PROVIDED_COURSE_DIR, module.name)
        if has_own_folder and module.file.resolve() == provided_file.resolve():
            continue  # It is ours, and so no secret of the instructor's.
        unused_names = _find_unused_names(module.source, public_uses[module.name])
        if secrets := unused_names & hidden_uses[module.name]:
            raise UsageError(
                f"students would get all of {module.name}, including {min(secrets)}, which only "
                "hidden cases use; move that to their suite, or to a module of its own"
            )


def _collect_suites_and_templates() -> tuple[list[_Module], list[_Module]]:
    """Return the course's suites that have hidden cases, and the public code of its lectures."""
    course = current_course()
    full_suites = []
    public_files = []
    for lecture in course.valid_lectures():
        for name, file in list_main_files(course, lecture.number).items():
            if file.suffix != ".py" or not file.is_file():
                continue
            module = _Module(name, file, file.read_bytes())
            if file != course.suite_path(lecture.number):
                public_files.append(module)
                continue
            with suppress(UsageError):  # A later week's suite may be unfinished.
                public_source = remove_hidden_cases(file)
                public_files.append(module._replace(source=public_source))
                if public_source != module.source:
                    full_suites.append(module)
    return full_suites, public_files


def _find_uses(importers: list[_Module], handed_out: list[_Module]) -> dict[str, set[str]]:
    """Return the names that some modules take from each module that they import.

    The imports of a module that is not `handed_out` count as those of its importer.
    """
    roots = [Path(root) for root in current_course().roots]
    public_names = {module.name for module in handed_out}
    uses: dict[str, set[str]] = defaultdict(set)

    def record_imports(importer: _Module) -> Iterator[_Module]:
        with suppress(UsageError):  # A later week's file may have a syntax error.
            imports = list(imports_of(importer.name, importer.source, importer.file, roots))
            tree = parse_source(importer.source)
            attributes = {node.attr for node in find_nodes(ast.Attribute, tree)}
            for imported in imports:
                if imported.name.startswith("emulators/"):
                    continue
                if imported.imported_name == "*":
                    uses[imported.name] |= {node.id for node in find_nodes(ast.Name, tree)}
                # The import may name the module itself, whose members are then attributes.
                uses[imported.name] |= {imported.imported_name, *attributes}
                if imported.name not in public_names:
                    yield _Module(imported.name, imported.file, imported.file.read_bytes())

    find_reachable(importers, record_imports)
    return uses


def _find_unused_names(source: bytes, used_names: set[str]) -> set[str]:
    """Return a module's names that are not among `used_names`, and that none of these needs."""
    needed_names = {"LECTURE", *used_names}  # We read a declaration ourselves.
    dependencies: dict[str, set[str]] = defaultdict(set)
    for statement in parse_source(source).body:
        for name in find_bound_names(statement):
            dependencies[name] |= find_read_names(statement)
    reachable_names = find_reachable(needed_names, lambda name: dependencies.get(name, set()))
    return set(dependencies).difference(reachable_names)
