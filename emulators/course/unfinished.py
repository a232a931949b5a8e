"""Finds the parts of an exercise that are not implemented yet, and those that are as given.

An empty method makes a case "not yet implemented" only if the failing run called it. The run is
repeated to find that out.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Container
from functools import lru_cache
from pathlib import Path

from emulators.bootstrap.course_folders import template_lecture_number
from emulators.course.catalog import current_course
from emulators.course.earlier_templates import EarlierTemplates, earlier_templates
from emulators.Device import WorkerDevice
from emulators.inspection.class_source import (
    FunctionNode,
    classes_in,
    classes_without_unused_members,
    defines_class,
    methods_by_qualified_name,
    methods_of,
    reachable_definitions,
    used_classes,
)
from emulators.inspection.fingerprints import (
    is_noop_or_print,
    loose_fingerprint,
    structural_fingerprint,
)
from emulators.inspection.source import decode_source_leniently
from emulators.inspection.syntax_trees import first_line

UNTOUCHED = "still as in the template"


def open_parts(
    file: Path, algorithm: str, template: Path | None = None, reached: Container[int] | None = None
) -> list[str]:
    """Return in words which methods of a class, or of a class it uses, are not implemented yet.

    That is what is empty here, and marked with `todo` in the template; an empty `run`; and what is
    as an earlier template has it. Nothing for a file that does not parse. With `reached`, only the
    methods that begin in these lines.
    """
    parts = unfinished_parts_with_lines(file, algorithm, template, reached)
    return [format_with_location(words, file, line) for words, line in parts]


def format_with_location(words: str, file: Path, line: int) -> str:
    """Return what is not implemented yet, with its place behind it."""
    return f"{words} ({file.name}, line {line})"


def unfinished_parts_with_lines(
    file: Path, algorithm: str, template: Path | None = None, reached: Container[int] | None = None
) -> list[tuple[str, int]]:
    """Return the `open_parts`, each as its words and the number of its line."""
    try:
        wanted = {} if template is None else methods_by_qualified_name(classes_in(template))
        marked = {name for name, made in wanted.items() if _calls_todo(made)}
        parts = list(reachable_definitions(classes_in(file), algorithm))
        earlier = _earlier(template or file)
        return [
            (f"{name} is {state}", made.lineno)
            for name, made in parts
            if (state := _state(name, made, marked, earlier))
            and (reached is None or "." not in name or first_line(made) in reached)
        ]
    except (OSError, SyntaxError, ValueError):
        return []


def has_unfinished_parts(file: Path, algorithm: str) -> bool:
    """Return whether some part of a class is not implemented yet: marked with `todo`, empty or
    unchanged.
    """
    try:
        parts = dict(reachable_definitions(classes_in(file), algorithm))
    except (OSError, SyntaxError, ValueError):
        return False
    earlier = _earlier(file)
    return any(
        (isinstance(part, FunctionNode) and _calls_todo(part)) or _state(name, part, set(), earlier)
        for name, part in parts.items()
    )


def is_left_to_student(function: FunctionNode) -> bool:
    """Return whether a function of a template is for students to write: empty, or with `todo`."""
    return _calls_todo(function) or _is_empty(function)


def is_unchanged_class(file: Path, name: str, template: Path | None = None) -> bool:
    """Return whether a class, and the given ones that it uses, are as the student got them."""
    try:
        versions = classes_in(file), _used(file, template)
        ours = {} if template is None else classes_in(template)
    except (OSError, SyntaxError, ValueError):
        return False
    earlier = _earlier(template or file)
    used = {name, *(one for one in used_classes(file, name) if one in earlier.given)}
    return name in versions[0] and all(
        any(_is_as_given(made[part], ours.get(part), earlier) for made in versions) for part in used
    )


def _used(file: Path, template: Path | None) -> dict[str, ast.ClassDef]:
    """Return the classes of a file without what the student has added and never uses."""
    given = re.findall(r"\w+", decode_source_leniently(template.read_bytes())) if template else ()
    return classes_without_unused_members(
        file.read_bytes(), frozenset((*dir(WorkerDevice), *given))
    )


def has_provided_mistake(file: Path, name: str) -> bool:
    """Return whether a class still has a method that was given with a mistake."""
    try:
        made = classes_in(file).get(name)
    except (OSError, SyntaxError, ValueError):
        return False
    earlier = _earlier(file)
    return made is not None and any(
        structural_fingerprint(method, made) in earlier.mistaken[f"{name}.{method.name}"].split()
        for method in methods_of(made)
        if f"{name}.{method.name}" in earlier.mistaken
    )


def _is_as_given(
    made: ast.ClassDef, ours: ast.ClassDef | None, earlier: EarlierTemplates, name: str = ""
) -> bool:
    """Return whether a class is a given one: that of its own name, or a copy of that of `name`."""
    known = earlier.given.get(name or made.name, "").split()
    known += [] if ours is None else [structural_fingerprint(ours, ours)]
    return bool(known) and structural_fingerprint(made, made, name) in known


def find_duplicated_class(file: Path, name: str, template: Path) -> str:
    """Return the given class that a student class only repeats, or an empty text.

    It extends that class without any change, or is a copy of it.
    """
    try:
        return _repeated(file, name, template, file.read_bytes(), template.read_bytes())
    except OSError:
        return ""


@lru_cache(maxsize=64)
def _repeated(file: Path, name: str, template: Path, *contents: bytes) -> str:
    """Return what `find_duplicated_class` says, as long as the files have these `contents`."""
    try:
        made = _used(file, template).get(name)
        given = classes_in(template)
    except (OSError, SyntaxError, ValueError):
        return ""
    if made is None or name in given:
        return ""
    base = made.bases[0] if len(made.bases) == 1 else None
    of = base.id if isinstance(base, ast.Name) else ""
    untouched = of in given and (
        not defines_class(file, of) or is_unchanged_class(file, of, template)
    )
    if untouched and all(map(is_noop_or_print, made.body)):
        return of
    earlier = _earlier(template)
    names = {**earlier.given, **given}
    return next((of for of in names if _is_as_given(made, given.get(of), earlier, of)), "")


def _state(name: str, made: ast.AST, marked: set[str], earlier: EarlierTemplates) -> str:
    known = earlier.left_open.get(name, "").split()
    is_class = isinstance(made, ast.ClassDef)
    if (
        known
        and (structural_fingerprint(made, made) if is_class else loose_fingerprint(made)) in known
    ):
        return f"empty, {UNTOUCHED}" if _is_empty(made) else UNTOUCHED
    is_open = name in marked or name in earlier.left_open or name.endswith(".run")
    return "empty" if is_open and _is_empty(made) else ""


@lru_cache(maxsize=1024)
def _calls_todo(function: ast.AST) -> bool:
    return any(
        isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "todo"
        for node in ast.walk(function)
    )


def _is_empty(made: ast.AST) -> bool:
    is_function = isinstance(made, (ast.FunctionDef, ast.AsyncFunctionDef))
    return is_function and all(map(is_noop_or_print, made.body))  # type: ignore[attr-defined]


def _earlier(file: Path) -> EarlierTemplates:
    """Return the earlier templates of a file's lecture; those of all for a file from elsewhere."""
    course, number = current_course(), template_lecture_number(file.name)
    if number is not None or file.parent == course.exercises_folder:
        return EarlierTemplates() if number is None else earlier_templates(number)
    of_all = [earlier_templates(lecture.number) for lecture in course.valid_lectures()][::-1]
    return EarlierTemplates(
        {name: known for earlier in of_all for name, known in earlier.left_open.items()},
        {name: known for earlier in of_all for name, known in earlier.given.items()},
        {name: known for earlier in of_all for name, known in earlier.mistaken.items()},
    )
