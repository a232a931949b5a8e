"""Assembles the files with which one program of a submission is graded.

The program becomes the exercise file, and its helper modules and data get the names that it
expects. Students may have uploaded these under other names, or written them from a notebook's
cells. Each such change is a guess, so the instructor is told about it.
"""

from __future__ import annotations

import re
import sys
import textwrap
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import PurePosixPath

from emulators.support.base.phrases import listed
from emulators.support.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES
from emulators.teaching.classroom.batch import submitted_files
from emulators.teaching.classroom.batch.submitted_files import Unreadable
from emulators.teaching.classroom.downloads.contents import SubmissionContents
from emulators.teaching.classroom.downloads.file_names import REPEAT_SUFFIX, list_earlier_names
from emulators.teaching.classroom.downloads.programs import ExerciseTemplate, SubmittedProgram
from emulators.teaching.classroom.downloads.renaming import make_paths_portable
from emulators.teaching.classroom.downloads.sources import try_parse

_DOCUMENT_OR_MEDIA_SUFFIX = re.compile(
    r"(?i)\.(mp[34]|m4[av]|mov|avi|mkv|webm|wav|gif|pdf|docx?|pptx?|od[tp])"
)
_INSTALLED_MODULES = sys.stdlib_module_names.union(
    AUTO_INSTALLED_PACKAGES, ["emulators", "exercises", "lectures", "numpy"]
)
"""The modules that a program can import without handing them in."""
_IMPORT_REWRITES = (
    (r"from[ \t]+(?:exercises)?\.?{old}(?=[ \t]+import\b)", "from {new}"),
    (r"import[ \t]+(?:exercises\.)?{old}(?=[ \t]+as\b)", "import {new}"),
    (r"import[ \t]+{old}\b", "import {new} as {old}"),
)
"""Patterns for the ways to import the module `old`, each with its replacement for `new`."""
_MAX_QUOTED_LINES = 3
_MAX_QUOTE_LENGTH = 40


class ProgramPackage:
    """A program together with its helper modules and data, ready to be graded.

    `all_programs` are the programs of the submission, among which the helpers are found.
    """

    def __init__(
        self,
        program: SubmittedProgram,
        all_programs: Sequence[SubmittedProgram],
        contents: SubmissionContents,
        template: ExerciseTemplate,
    ) -> None:
        self._program = program
        self._contents = contents
        self._template = template
        self._helpers = dict(find_helpers(program, all_programs))
        self.programs = [program, *self._helpers.values()]
        """The program and its helper modules."""

        companions = _select_companion_files(program, contents)
        self._renamed_data = _find_renamed_data(companions, self.programs, contents)
        paths = companions | self._renamed_data
        files = {name: contents.read(path) for name, path in paths.items()}
        # A program's source may differ from its file, for example in the encoding.
        for name, helper in self._helpers.items():
            files[name] = helper.source
        if program.path.suffix == ".py":
            files[program.path.name] = program.source
        files = install_as_exercise_file(template, program, files)
        self.files, self._portable_paths = make_paths_portable(files)

    def describe_changes(self) -> list[str]:
        """Return a note for the instructor about each thing that was renamed or left out."""
        notes = []
        folder = self._contents.locate(self._program.path).parent
        helper_paths = {name: helper.path for name, helper in self._helpers.items()}
        for name, path in (self._renamed_data | helper_paths).items():
            if self._contents.locate(path) != folder / name:
                notes.append(f"{path} was treated as {name}")
        notes += [
            _describe_omissions(program) for program in self.programs if program.omitted_lines
        ]
        if self._portable_paths:
            notes.append(
                f"renamed, since Windows does not allow it: {listed(self._portable_paths)}"
            )
        return notes

    def is_as_handed_in(self) -> bool:
        """Return whether a failure to load would be the student's, and not caused by packaging.

        Packaging is ruled out if we have changed and left out nothing, or if the unchanged program
        has a syntax error.
        """
        contents = self._contents
        path = self._program.path
        if contents.get_origin(path) != path:  # A notebook writes the program.
            return False
        if self.files[self._template.path.name] != contents.read(path):
            return False
        # With a syntax error, it cannot load, whatever is around it.
        return self._has_all_files_unchanged() or try_parse(self._program.source) is None

    def _has_all_files_unchanged(self) -> bool:
        contents = self._contents
        if not contents.is_verbatim or contents.obstacles:
            return False

        submitted_paths = {file for file in contents.files if not _is_document_or_media(file)}
        folder = self._program.path.parent
        packaged_files = {folder / name: content for name, content in self.files.items()}
        if submitted_paths != packaged_files.keys():
            return False
        return all(contents.read(file) == content for file, content in packaged_files.items())


def _describe_omissions(notebook: SubmittedProgram) -> str:
    quotes = [
        textwrap.shorten(line, _MAX_QUOTE_LENGTH, placeholder=" …")
        for line in notebook.omitted_lines[:_MAX_QUOTED_LINES]
    ]
    note = f"left out of {notebook.path}: " + ", ".join(f"`{quote}`" for quote in quotes)
    remaining_count = len(notebook.omitted_lines) - len(quotes)
    if remaining_count:
        note += f" and {remaining_count} more"
    return note


# -- helper modules


def find_helpers(
    program: SubmittedProgram, others: Sequence[SubmittedProgram]
) -> Iterator[tuple[str, SubmittedProgram]]:
    """Yield the modules among `others` that a program imports, directly or not.

    Each comes with the file name that the import expects. Its own name may differ, because a course
    system or a browser may have added a prefix or a suffix.
    """
    candidates = [other for other in others if other is not program]
    seen_modules = {program.path.stem, *_INSTALLED_MODULES}
    pending = [program]
    while pending:
        importer = pending.pop()
        for module in sorted(importer.imports - seen_modules):
            seen_modules.add(module)
            helper = _choose_helper(module, candidates, program.path)
            if helper is not None:
                pending.append(helper)
                yield f"{module}.py", helper


def _choose_helper(
    module: str, candidates: Sequence[SubmittedProgram], program_path: PurePosixPath
) -> SubmittedProgram | None:
    """Return the file that the program at `program_path` most likely means by a module's name."""

    def list_drawbacks(helper: SubmittedProgram) -> tuple[bool, ...]:
        """Return what speaks against a file, the most serious first."""
        name = helper.path.name
        original_name = list_earlier_names(name)[-1]
        has_prefix = not original_name.startswith(f"{module}.")
        is_written_by_program = helper.path.parent == program_path  # The program is a notebook.
        is_beside_program = helper.path.parent == program_path.parent
        is_renamed = name != f"{module}.py"
        return (
            helper.is_old,
            not is_written_by_program,
            not is_beside_program,
            has_prefix,
            is_renamed,
        )

    name_pattern = re.compile(rf"(.*[ _-])?{module}(?:{REPEAT_SUFFIX})*\.(py|py\.txt|ipynb)")
    helpers = [helper for helper in candidates if name_pattern.fullmatch(helper.path.name)]
    # In a tie, the latest upload wins.
    helpers.sort(key=lambda helper: _get_upload_order(helper.path.name), reverse=True)
    return min(helpers, key=list_drawbacks, default=None)


# -- files near the program


def _select_companion_files(
    program: SubmittedProgram, contents: SubmissionContents
) -> dict[str, PurePosixPath]:
    """Return the files to grade along with a program: their new names, and their present paths.

    These are the files in the program's folder, and in the packages above it that it imports. If
    they exceed the limits for a submission, Python files come first, then shallow and small ones.
    """
    paths_by_location = _map_locations_to_paths(program, contents)
    names = _name_nearby_files(program, contents.locate(program.path).parent, paths_by_location)
    sizes = {location: contents.files[paths_by_location[location]].size for location in names}

    def rank(location: PurePosixPath) -> tuple[bool, int, int]:
        return location.suffix != ".py", len(location.parts), sizes[location]

    companions: dict[str, PurePosixPath] = {}
    remaining_bytes = submitted_files.MAX_BYTES
    for location in sorted(names, key=rank):
        if len(companions) >= submitted_files.MAX_FILES:
            break
        if sizes[location] > remaining_bytes or _is_document_or_media(location):
            continue
        path = paths_by_location[location]
        try:
            contents.read(path)
        except Unreadable:  # For a Python file, this has already been noted as an obstacle.
            continue
        companions[names[location]] = path
        remaining_bytes -= sizes[location]
    return companions


def _map_locations_to_paths(
    program: SubmittedProgram, contents: SubmissionContents
) -> dict[PurePosixPath, PurePosixPath]:
    """Return the file that a program would find at each location, after notebooks have run.

    A file that the program's own notebook writes replaces one that was handed in. A file that
    another notebook writes does not.
    """
    program_origin = contents.get_origin(program.path)

    def priority(path: PurePosixPath) -> tuple[bool, bool]:
        origin = contents.get_origin(path)
        was_handed_in = origin == path
        return origin == program_origin, was_handed_in

    # Files with a higher priority come later, and overwrite the others.
    return {contents.locate(path): path for path in sorted(contents.files, key=priority)}


def _name_nearby_files(
    program: SubmittedProgram, folder: PurePosixPath, locations: Collection[PurePosixPath]
) -> dict[PurePosixPath, str]:
    """Map the location of each file that a program may use to its name in the graded folder.

    `folder` contains the program, and files below it keep their relative paths. The program may
    also import a package from a folder further up. That package's files are named as if the package
    were beside the program.
    """
    names = {
        location: location.relative_to(folder).as_posix()
        for location in locations
        if folder in location.parents
    }
    modules = program.imports - _INSTALLED_MODULES
    for ancestor in folder.parents:
        packages = {ancestor / module for module in modules} - {folder}
        names_in_packages = {
            location: location.relative_to(ancestor).as_posix()
            for location in locations
            if not packages.isdisjoint(location.parents)
        }
        names = names_in_packages | names
    return names


def _is_document_or_media(path: PurePosixPath) -> bool:
    """Return whether a file is a document, a sound or a video, which no exercise reads."""
    return bool(_DOCUMENT_OR_MEDIA_SUFFIX.fullmatch(path.suffix))


def _find_renamed_data(
    companions: Mapping[str, PurePosixPath],
    programs: Sequence[SubmittedProgram],
    contents: SubmissionContents,
) -> dict[str, PurePosixPath]:
    """Return the data files that a repeated upload has renamed, by the names that programs use.

    For example, a program may open ``graph.txt``, whose latest upload is called ``graph-2.txt``.
    """
    current_files = {
        name: path for name, path in companions.items() if not contents.files[path].is_old
    }
    top_level_names = [name for name in current_files if "/" not in name]
    renamed_files: dict[str, PurePosixPath] = {}
    for name in sorted(top_level_names, key=_get_upload_order):
        for earlier_name in list_earlier_names(name):
            if earlier_name in current_files or earlier_name.endswith(".py"):
                continue
            if any(earlier_name in program.text for program in programs):
                renamed_files[earlier_name] = current_files[name]
    return renamed_files


def _get_upload_order(name: str) -> tuple[int, ...]:
    """Return a sort key that is greater for the file name of a later upload."""
    order = []
    for suffix in re.findall(REPEAT_SUFFIX, name):
        counter = suffix.strip(" -()")
        # Canvas appends a UUID once it has run out of numbers.
        order.append(int(counter) if counter.isdecimal() else sys.maxsize)
    return tuple(order)


# -- the exercise file


def install_as_exercise_file(
    template: SubmittedProgram, program: SubmittedProgram, files: dict[str, bytes]
) -> dict[str, bytes]:
    """Return a copy of `files` in which `program` has the name of the exercise file.

    The program may import the file that it replaces. That file is then kept under another name, or,
    if it is the untouched template, the program imports the course's template instead.
    """
    exercise_file = template.path.name
    module = template.path.stem
    if program.path.name == exercise_file or exercise_file not in files:
        return files | {exercise_file: program.source}

    displaced_source = files[exercise_file]
    if SubmittedProgram(template.path, displaced_source).fingerprint == template.fingerprint:
        source = _redirect_imports(program.source, module, f"exercises.{module}")
        return files | {exercise_file: source}

    source = _redirect_imports(program.source, module, f"own_{module}")
    new_files = files | {exercise_file: source}
    if source != program.source:
        new_files[f"own_{module}.py"] = displaced_source
    return new_files


def _redirect_imports(source: bytes, old_module: str, new_module: str) -> bytes:
    """Make a source import `new_module` wherever it imports `old_module`."""
    for old_import, new_import in _IMPORT_REWRITES:
        pattern = r"(?m)^([ \t]*)" + old_import.format(old=old_module)
        replacement = r"\1" + new_import.format(old=old_module, new=new_module)
        source = re.sub(pattern.encode(), replacement.encode(), source)
    return source
