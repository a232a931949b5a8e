"""Finds misspelled names in a declaration, which would otherwise be ignored without a word.

This reads the reference solution, so it must not run in the process that grades a class's file.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from emulators.engine.events.model import is_framework_class
from emulators.engine.inspection.source import syntax_tree_or_empty
from emulators.engine.inspection.syntax_trees import find_nodes
from emulators.execution.course.catalog import Course, current_course
from emulators.execution.course.course_errors import format_course_error
from emulators.execution.course.declaration import Algorithm, Lecture
from emulators.execution.course.property_registry import available_properties
from emulators.execution.course.templates.provided_code import (
    ALL_FINISHED_CODE,
    ProvidedCode,
    per_run_sources,
    used_names,
)
from emulators.execution.course.templates.unedited import template_text
from emulators.execution.course.workloads import load_workload
from emulators.support.base.usage_error import UsageError, closest_match

_Field = tuple[str, Collection[str], Collection[str]]
"""The name of a field, the names in it, and those that it may have."""
_CERTAIN_FIELDS = ("harness", "promises", "checks")
"""The fields in which an unknown name cannot be one that only students define."""
_MIN_TYPO_SIMILARITY = 0.75


def check_declared_names(number: int, *, is_instructor: bool = False) -> list[str]:
    """Raise `UsageError` for a misspelled name in a course's own lecture, and return warnings.

    Students cannot fix a declaration, so nothing is checked in a course without the solution,
    unless the caller knows that the user `is_instructor`.
    """
    course = current_course()
    declaration = course.declaration_path(number)
    if declaration is None or number not in course or not course.is_user_defined(number):
        return []
    has_solution = course.solution_path(number).is_file()
    if not has_solution and not is_instructor:
        return []
    files = sorted(declaration.rglob("*.py")) if declaration.is_dir() else [declaration]
    warnings = []
    for field, names, known in _list_declared_names(course, number, files):
        for name in names:
            if name in known:
                continue
            candidates = sorted(other for other in known if re.fullmatch(r"[^\W_][\w.]*", other))
            problem = f"{field} has the unknown name {name!r}"
            if suggestion := closest_match(name, candidates):
                problem += f"; did you mean {suggestion}?"
            message = format_course_error("declaration", *_locate(field, name, files), problem)
            # A name that is listed next to a similar one, as Ring2 next to Ring, is deliberate.
            is_close = closest_match(name, candidates, _MIN_TYPO_SIMILARITY)
            if field in _CERTAIN_FIELDS or (has_solution and is_close and suggestion not in names):
                raise UsageError(message)
            warnings.append(message)
    return list(dict.fromkeys(warnings))


def _list_declared_names(course: Course, number: int, files: list[Path]) -> Iterator[_Field]:
    lecture = course[number]
    parts = {ALL_FINISHED_CODE}
    try:
        parts |= ProvidedCode(course, number, course.template_path(number)).list_possible_parts()
        sources = [template_text(course, number)]
        sources += per_run_sources(sources[0])
    except Exception:  # The provided code does not load, which each case reports.
        return
    paths = [course.template_path(number), course.solution_path(number), course.suite_path(number)]
    sources += [path.read_bytes() for path in (*paths, *files) if path.is_file()]
    trees: list[ast.AST] = [syntax_tree_or_empty(source) for source in sources]
    classes = {"Device", "WorkerDevice", *(node.name for node in find_nodes(ast.ClassDef, *trees))}
    in_code = classes | used_names(*trees)
    in_code.update(node.name for node in find_nodes(ast.FunctionDef, *trees))
    in_code.update(part.rpartition(".")[2] for part in parts)
    # A name that only students define is in a call, as in `case("Bonus")` or `getattr(x, "age")`.
    for call in find_nodes(ast.Call, *trees):
        in_code.update(str(node.value) for node in call.args if isinstance(node, ast.Constant))
    with suppress(OSError):  # Or a task in the text asks for it.
        text = course.text_path(number).read_text("utf-8", errors="replace")
        in_code.update(re.findall(r"(?:`|class |--algorithm )(\w+)", text))
    in_code |= {name.lstrip("_") for name in in_code if not name.endswith("__")}

    imported = {node.name for node in find_nodes(ast.alias, *trees)}

    yield "harness", lecture.harness, parts
    members = {name for name in lecture.editable if in_code.issuperset(name.split("."))}
    yield "editable", lecture.editable, parts | members
    yield "reads", lecture.reads, in_code
    yield "gave_up", [lecture.gave_up] if lecture.gave_up else [], in_code
    yield "algorithms", lecture.algorithms, in_code
    algorithms = {name: lecture.algorithm([name]) for name in ("", *lecture.algorithms)}
    for algorithm in algorithms.values():
        yield "roles", algorithm.roles, in_code
        assumptions = algorithm.assumes or lecture.assumes
        yield "constants", assumptions.constants, in_code
        if not callable(assumptions.victims):
            # An imported name may be a class too. If it is not, a case with `stress` says so.
            victims = [name for name in assumptions.victims or () if name not in imported]
            yield "victims", victims, classes

    with suppress(UsageError):  # Properties and workloads that do not load are reported when used.
        yield from _list_property_names(lecture, algorithms, in_code)


def _list_property_names(
    lecture: Lecture, algorithms: dict[str, Algorithm], in_code: set[str]
) -> Iterator[_Field]:
    properties: set[str] = set()
    for name in algorithms:
        for factory in available_properties(lecture.number, name).values():
            properties.add(factory.kind.name)
            for field in ("watches", "calls"):
                names = getattr(factory.kind, field)
                if isinstance(names, (tuple, list)) and not is_framework_class(factory.kind):
                    yield field, names, in_code
    checks = [measure.checks for measure in lecture.measures.values() if measure.checks]
    yield "checks", _property_names(checks), properties
    for algorithm in algorithms.values():
        yield "promises", _property_names(algorithm.promises or ()), properties
        yield "breaks", _property_names(algorithm.breaks), properties
        yield "waives", _property_names(load_workload(algorithm).waives), properties


def _property_names(checks: Iterable[str]) -> list[str]:
    """Return the names in arguments of ``--check``, except for properties from a file."""
    return [check.partition("=")[0] for check in checks if ".py" not in check]


def _locate(field: str, name: str, files: list[Path]) -> tuple[str, int]:
    """Return the file and the line where a name is quoted, preferably after its field."""
    quoted = rf"""["']{re.escape(name)}["'=]"""
    for pattern in (rf"(?s)\b{field}\s*=.*?{quoted}", quoted):
        for file in files:
            text = file.read_text("utf-8", errors="replace")
            if match := re.search(pattern, text):
                return str(file), text.count("\n", 0, match.end()) + 1
    return str(files[0]), 1
