"""The files that go with a program into its grading: helper modules and data."""

from __future__ import annotations

import contextlib
import re
import sys
from collections.abc import Iterator, Sequence
from pathlib import PurePosixPath

from emulators.grading.batch import submitted_files as limits
from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads.contents import Contents
from emulators.grading.downloads.programs import Program
from emulators.start.required_packages import PACKAGES

_FOR_PEOPLE = re.compile(r"(?i)\.(mp[34]|m4[av]|mov|avi|mkv|webm|wav|gif|pdf|docx?|pptx?|od[tp])")
"""Endings of files that no program of a lecture reads."""
_INSTALLED = frozenset(
    {*sys.stdlib_module_names, *PACKAGES, "emulators", "exercises", "lectures", "numpy"}
)
_RENAMED_IMPORTS = (
    (r"from[ \t]+(?:exercises)?\.?{old}(?=[ \t]+import\b)", "from {new}"),
    (r"import[ \t]+(?:exercises\.)?{old}(?=[ \t]+as\b)", "import {new}"),
    (r"import[ \t]+{old}\b", "import {new} as {old}"),
)


def files_beside(program: Program, contents: Contents) -> dict[str, bytes]:
    """Return the files in a program's folder, and in the packages above that it imports.

    Python comes first, and as many follow as may be.
    """
    home = program.path.parent
    names = {path: path.relative_to(home) for path in contents.files if home in path.parents}
    for above in home.parents:
        packages = {above / module for module in program.imports - _INSTALLED} - {home}
        inside = (path for path in contents.files if not packages.isdisjoint(path.parents))
        names = {path: path.relative_to(above) for path in inside} | names
    sizes = {path: contents.files[path].size for path in names}
    files: dict[str, bytes] = {}
    room = limits.MOST_BYTES
    for path in sorted(
        names, key=lambda path: (path.suffix != ".py", len(path.parts), sizes[path])
    ):
        fits = sizes[path] <= room and len(files) < limits.MOST_FILES
        if fits and not _FOR_PEOPLE.fullmatch(path.suffix):
            with contextlib.suppress(Unreadable):  # an obstacle, if it is Python
                files[names[path].as_posix()] = contents.read(path)
                room -= sizes[path]
    return files


def in_place_of(template: Program, program: Program, files: dict[str, bytes]) -> dict[str, bytes]:
    """Return files among which a program is the exercise file.

    If it imports the file whose place it takes, it gets that under another name; or the course's
    template, if that is the same.
    """
    file, old, source = template.path.name, template.path.stem, program.source
    if program.path.name == file or file not in files:
        return {**files, file: source}
    is_untouched = Program(template.path, files[file]).shape == template.shape
    new = f"exercises.{old}" if is_untouched else f"own_{old}"
    for statement, renamed in _RENAMED_IMPORTS:
        pattern = rf"(?m)^([ \t]*){statement.format(old=old)}"
        source = re.sub(pattern.encode(), rf"\1{renamed.format(old=old, new=new)}".encode(), source)
    is_needed = source != program.source and not is_untouched
    return {**files, file: source, **({f"{new}.py": files[file]} if is_needed else {})}


def helpers_of(program: Program, others: Sequence[Program]) -> Iterator[tuple[str, Program]]:
    """Return the modules that a program imports, directly or not, each with the file that is meant.

    A system or a browser may have put something before its name, or a number after it.
    """
    waiting, seen = [program], {program.path.stem, *_INSTALLED}
    while waiting:
        for module in sorted(waiting.pop().imports - seen):
            seen.add(module)
            name = re.compile(rf"(.*[ _-])?{module}(?: ?\((\d+)\)|-(\d+))?\.(py|py\.txt|ipynb)")
            fitting = [other for other in others if name.fullmatch(other.path.name)]
            if fitting := [other for other in fitting if other is not program]:
                helper = min(fitting, key=lambda other: _rank(other, module, program.path.parent))
                waiting.append(helper)
                yield f"{module}.py", helper


def _rank(helper: Program, module: str, home: PurePosixPath) -> tuple[int, ...]:
    numbers = re.findall(r"\d+", helper.path.name.rpartition(module)[2])
    is_renamed = helper.path.name != f"{module}.py"
    return helper.is_old, helper.path.parent != home, is_renamed, -int(next(iter(numbers), 0))
