"""The files that go with a program into its grading: helper modules and data."""

from __future__ import annotations

import contextlib
import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from pathlib import PurePosixPath

from emulators.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES
from emulators.grading.batch import submitted_files
from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads.contents import Contents
from emulators.grading.downloads.file_names import REPEATED, earlier_names
from emulators.grading.downloads.programs import Program

_FOR_PEOPLE = re.compile(r"(?i)\.(mp[34]|m4[av]|mov|avi|mkv|webm|wav|gif|pdf|docx?|pptx?|od[tp])")
"""Endings of files that no program of a lecture reads."""
_INSTALLED = frozenset(
    {
        *sys.stdlib_module_names,
        *AUTO_INSTALLED_PACKAGES,
        "emulators",
        "exercises",
        "lectures",
        "numpy",
    }
)
_RENAMED_IMPORTS = (
    (r"from[ \t]+(?:exercises)?\.?{old}(?=[ \t]+import\b)", "from {new}"),
    (r"import[ \t]+(?:exercises\.)?{old}(?=[ \t]+as\b)", "import {new}"),
    (r"import[ \t]+{old}\b", "import {new} as {old}"),
)


def is_for_people(path: PurePosixPath) -> bool:
    """Return whether a file is a document or a video, which no program of a lecture reads."""
    return bool(_FOR_PEOPLE.fullmatch(path.suffix))


def paths_beside(program: Program, contents: Contents) -> dict[str, PurePosixPath]:
    """Return the files in a program's folder, and in the packages above that it imports.

    Python comes first, and as many follow as may be. What the program's own notebook writes takes
    the place of a file that was handed in; what another one writes does not.
    """
    own = contents.origin(program.path)
    ranked = sorted(
        contents.files,
        key=lambda path: (contents.origin(path) == own, contents.origin(path) == path),
    )
    places = {contents.place(path): path for path in ranked}
    home = contents.place(program.path).parent
    names = {place: place.relative_to(home) for place in places if home in place.parents}
    for above in home.parents:
        packages = {above / module for module in program.imports - _INSTALLED} - {home}
        inside = (place for place in places if not packages.isdisjoint(place.parents))
        names = {place: place.relative_to(above) for place in inside} | names
    sizes = {place: contents.files[places[place]].size for place in names}
    paths: dict[str, PurePosixPath] = {}
    room = submitted_files.MOST_BYTES
    for place in sorted(
        names, key=lambda place: (place.suffix != ".py", len(place.parts), sizes[place])
    ):
        if (
            sizes[place] <= room
            and len(paths) < submitted_files.MOST_FILES
            and not is_for_people(place)
        ):
            with contextlib.suppress(Unreadable):  # an obstacle, if it is Python
                contents.read(places[place])
                paths[names[place].as_posix()] = places[place]
                room -= sizes[place]
    return paths


def renamed_data(
    paths: Mapping[str, PurePosixPath], programs: Sequence[Program], contents: Contents
) -> dict[str, PurePosixPath]:
    """Return the data files that were uploaded again, by the earlier names that programs have."""
    found: dict[str, PurePosixPath] = {}
    current = {name: path for name, path in paths.items() if not contents.files[path].is_old}
    for name in sorted(current, key=_uploads):
        for earlier in earlier_names(name)[1:] if "/" not in name else ():
            is_free = earlier not in current and not earlier.endswith(".py")
            if is_free and any(earlier in program.text for program in programs):
                found[earlier] = current[name]
    return found


def _uploads(name: str) -> tuple[int, ...]:
    """Return a value that is greater for the name of a later upload. A UUID follows the numbers."""
    endings = re.findall(REPEATED, name)
    numbers = (ending.strip(" -()") for ending in endings)
    return tuple(int(number) if number.isdecimal() else sys.maxsize for number in numbers)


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

    A system or a browser may have put something before its name, or endings after it.
    """
    waiting, seen = [program], {program.path.stem, *_INSTALLED}
    while waiting:
        for module in sorted(waiting.pop().imports - seen):
            seen.add(module)
            name = re.compile(rf"(.*[ _-])?{module}(?:{REPEATED})*\.(py|py\.txt|ipynb)")
            fitting = [other for other in others if name.fullmatch(other.path.name)]
            if fitting := [other for other in fitting if other is not program]:
                fitting.sort(key=lambda other: _uploads(other.path.name), reverse=True)
                helper = min(fitting, key=lambda other: _rank(other, module, program.path))
                waiting.append(helper)
                yield f"{module}.py", helper


def _rank(helper: Program, module: str, user: PurePosixPath) -> tuple[bool, ...]:
    """Return a value that is lower for a better helper. A notebook's own files come first."""
    name, folder = helper.path.name, helper.path.parent
    has_prefix = not earlier_names(name)[-1].startswith(f"{module}.")
    return helper.is_old, folder != user, folder != user.parent, has_prefix, name != f"{module}.py"
