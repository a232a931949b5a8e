"""Assembles the files with which one program of a submission is graded.

The program becomes the exercise file, and its helpers and data get the names that it expects. Each
such change is a guess, so the instructor is told about it.
"""

from __future__ import annotations

import textwrap
from collections.abc import Mapping, Sequence
from pathlib import PurePosixPath

from emulators.base.phrases import listed
from emulators.classroom.downloads.companions import (
    find_helpers,
    find_renamed_data,
    install_as_exercise_file,
    is_document_or_media,
    select_companion_files,
)
from emulators.classroom.downloads.contents import SubmissionContents
from emulators.classroom.downloads.programs import ExerciseTemplate, SubmittedProgram
from emulators.classroom.downloads.renaming import make_paths_portable
from emulators.classroom.downloads.sources import try_parse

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

        companions = select_companion_files(program, contents)
        self._renamed_data = find_renamed_data(companions, self.programs, contents)
        files = self._read_files(companions | self._renamed_data)
        self.files, self._portable_paths = make_paths_portable(files)

    def _read_files(self, paths: Mapping[str, PurePosixPath]) -> dict[str, bytes]:
        """Return the files at `paths` under their new names, with the helpers and the program."""
        files = {name: self._contents.read(path) for name, path in paths.items()}
        # A program's source may differ from its file, for example in the encoding.
        for name, helper in self._helpers.items():
            files[name] = helper.source
        if self._program.path.suffix == ".py":
            files[self._program.path.name] = self._program.source
        return install_as_exercise_file(self._template, self._program, files)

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
        if try_parse(self._program.source) is None:  # It cannot load, whatever is around it.
            return True
        if not contents.is_verbatim or contents.obstacles:
            return False

        submitted_paths = {file for file in contents.files if not is_document_or_media(file)}
        packaged_files = {path.parent / name: content for name, content in self.files.items()}
        if submitted_paths != packaged_files.keys():
            return False
        return all(contents.read(file) == content for file, content in packaged_files.items())


def _describe_omissions(notebook: SubmittedProgram) -> str:
    """Return a note that quotes the first few statements of a notebook that are not run."""
    quotes = [
        textwrap.shorten(line, _MAX_QUOTE_LENGTH, placeholder=" …")
        for line in notebook.omitted_lines[:_MAX_QUOTED_LINES]
    ]
    note = f"left out of {notebook.path}: " + ", ".join(f"`{quote}`" for quote in quotes)
    remaining_count = len(notebook.omitted_lines) - len(quotes)
    if remaining_count:
        note += f" and {remaining_count} more"
    return note
