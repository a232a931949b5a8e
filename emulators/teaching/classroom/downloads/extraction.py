"""Extracts the programs from the files of a submission.

A program may be a Python file, a notebook, or text that was typed into a form. If there is none, a
document may still quote one, or a note may link to one. We do not grade those, but point them out.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from emulators.support.base.input_limits import MAX_TEXT_BYTES, MB
from emulators.teaching.classroom.batch.submitted_files import Unreadable
from emulators.teaching.classroom.downloads import notebooks, sources
from emulators.teaching.classroom.downloads.contents import SubmissionContents
from emulators.teaching.classroom.downloads.programs import (
    EXERCISE_NUMBER,
    ExerciseTemplate,
    SubmittedProgram,
)

HTML_SUFFIXES = (".html", ".htm")
MAX_NOTE_BYTES = 20_000
"""The limit for a text that may have been typed into a form."""
_PYTHON_SUFFIXES = (".py", ".pyw", ".py.txt", ".ipynb")
_PLAIN_TEXT_SUFFIXES = ("", ".txt", *HTML_SUFFIXES)
"""The suffixes of other files that count as a program if they contain one."""
_DOCUMENT_SUFFIXES = (".docx", ".odt")
_NOTE_SUFFIXES = (*HTML_SUFFIXES, ".url", ".webloc", ".txt", ".md", ".rtf")
_MAX_FILES_PER_KIND = 300
_MAX_SMALL_FILE_BYTES = 200_000
_MAX_ILLUSTRATED_BYTES = 50 * MB
"""The limit for a notebook or a document, which may contain pictures."""
_BACKUP_NAME = re.compile(r"(?P<original>.+)(\.(old|new|bak|orig)\d*|~)")
"""Matches what ``new --update``, an editor or Git leaves beside a file."""
_LINK = re.compile(rb"(?i)https?://(?!www\.w3\.org)[\w./~%?=&#+-]+")
_MAX_LINK_LENGTH = 200
_INVISIBLE_BYTES = b"\xef\xbb\xbf \t\r\n"
"""The byte order mark of UTF-8, and white space."""


def is_python(path: PurePosixPath) -> bool:
    """Return whether a file is named like a Python file or a notebook."""
    return path.name.lower().endswith(_PYTHON_SUFFIXES)


def is_blank(content: bytes) -> bool:
    """Return whether a file has no visible content."""
    return not content.strip(_INVISIBLE_BYTES)


def _is_notebook(path: PurePosixPath) -> bool:
    return path.suffix.lower() == ".ipynb"


# -- programs


def extract_programs(
    contents: SubmissionContents, template: ExerciseTemplate
) -> Iterator[SubmittedProgram]:
    """Yield the Python files and notebooks, and the other texts that define a device class.

    This adds to `contents` the files that notebooks write, and an obstacle for each failure.
    """
    notebook_paths = [path for path in contents.files if _is_notebook(path)]
    for path in notebook_paths[:_MAX_FILES_PER_KIND]:
        with contextlib.suppress(Unreadable):  # It will fail again below, and be noted there.
            _add_written_files(contents, path)

    for path in _select_candidate_files(contents):
        try:
            program = _load_program(contents, path, template)
        except Unreadable as error:
            may_be_data = isinstance(error, sources.Undecodable) and not is_python(path)
            problems = contents.doubts if may_be_data else contents.obstacles
            problems.append(f"{path} {error}")
            continue
        if is_blank(program.source):
            has_cells = _is_notebook(path) and not is_blank(contents.read(path))
            if has_cells and not contents.has_written_files(path):
                contents.doubts.append(f"no program was found in the cells of {path}")
        elif is_python(path) or _is_device_program(program, template):
            yield program


def _add_written_files(contents: SubmissionContents, notebook: PurePosixPath) -> None:
    """Add the files that a notebook writes with ``%%writefile``. Raises `Unreadable`."""

    def read_existing_file(name: PurePosixPath) -> bytes:
        path = notebook.parent / name
        return _read_text(contents, path) if path in contents.files else b""

    cells = notebooks.read_code_cells(_read_text(contents, notebook))
    for name, content in notebooks.find_written_files(cells, read_existing_file).items():
        contents.add_written_file(notebook, name, content)


def _select_candidate_files(contents: SubmissionContents) -> list[PurePosixPath]:
    """Return the files that may be a program. Note an obstacle if there are too many."""
    python_files = [path for path in contents.files if is_python(path)]
    if len(python_files) > _MAX_FILES_PER_KIND:
        # Files that are named like an exercise go first.
        python_files.sort(key=lambda path: not EXERCISE_NUMBER.search(path.name))
        contents.obstacles.append(f"only {_MAX_FILES_PER_KIND} of its Python files were looked at")
    text_files = [
        path for path in _list_small_files(contents) if path.suffix.lower() in _PLAIN_TEXT_SUFFIXES
    ]
    return python_files[:_MAX_FILES_PER_KIND] + text_files


def _list_small_files(contents: SubmissionContents) -> list[PurePosixPath]:
    """Return the files that are not named like Python, and are small enough to search for code."""
    paths = [
        path
        for path, file in contents.files.items()
        if file.size < _MAX_SMALL_FILE_BYTES and not is_python(path)
    ]
    return paths[:_MAX_FILES_PER_KIND]


def _load_program(
    contents: SubmissionContents, path: PurePosixPath, template: ExerciseTemplate
) -> SubmittedProgram:
    """Return a file as a program, converting a notebook to plain Python. Raises `Unreadable`."""
    text = _read_text(contents, path)
    is_old = contents.files[path].is_old
    if not _is_notebook(path) or is_blank(text):
        return SubmittedProgram(path, text, is_old)
    source, omitted_lines = notebooks.convert_to_program(notebooks.read_code_cells(text), template)
    return SubmittedProgram(path, source, is_old, tuple(omitted_lines))


def _is_device_program(program: SubmittedProgram, template: ExerciseTemplate) -> bool:
    if not template.find_device_classes(program.text):
        return False
    return sources.try_parse(program.source) is not None


def _read_text(contents: SubmissionContents, path: PurePosixPath) -> bytes:
    """Return the text of a file in UTF-8. Raises `Unreadable`, also if the file is too large."""
    max_bytes = _MAX_ILLUSTRATED_BYTES if _is_notebook(path) else MAX_TEXT_BYTES
    if contents.files[path].size > max_bytes:
        raise Unreadable(f"is larger than {max_bytes // MB} MB")
    return _extract_text(path, contents.read(path))


def _extract_text(path: PurePosixPath, content: bytes) -> bytes:
    """Return the text of a file of any kind in UTF-8. The result is empty for binary data.

    Raises `Undecodable` if the encoding is unknown, and `Unreadable` for a binary Python file.
    """
    suffix = path.suffix.lower()
    if suffix in _DOCUMENT_SUFFIXES:
        return sources.extract_document_text(content)
    text = sources.convert_to_utf8(content)
    if text is None:
        if is_python(path):  # It may be the work, in UTF-16 without a byte order mark.
            raise Unreadable("is not text, despite its name")
        return b""
    return sources.extract_html_text(text) if suffix in HTML_SUFFIXES else text


# -- signs of a program that cannot be graded


def find_files_quoting_code(
    contents: SubmissionContents, template: ExerciseTemplate
) -> Iterator[PurePosixPath]:
    """Yield the documents and other non-Python files whose text contains a device class."""
    documents = [
        path
        for path, file in contents.files.items()
        if path.suffix.lower() in _DOCUMENT_SUFFIXES and file.size <= _MAX_ILLUSTRATED_BYTES
    ]
    is_project = _is_project(contents)
    for path in dict.fromkeys(documents + _list_small_files(contents)):
        if _is_backup(path, contents) or (is_project and path.stem.upper() == "README"):
            continue
        try:
            text = _extract_text(path, contents.files[path].read())
        except Unreadable:
            continue
        quotation = SubmittedProgram(path, text)
        if template.find_device_classes(quotation.text):
            yield path


def _is_backup(path: PurePosixPath, contents: SubmissionContents) -> bool:
    """Return whether a file is another version of one that is handed in too."""
    match = _BACKUP_NAME.fullmatch(path.name)
    return match is not None and path.parent / match["original"] in contents.files


def find_link(contents: SubmissionContents) -> str:
    """Return a web address that a student has handed in instead of a program, or ``""``."""
    if _is_project(contents):  # Its own texts are full of links.
        return ""
    for path, file in contents.files.items():
        is_note = path.suffix.lower() in _NOTE_SUFFIXES and file.size < MAX_NOTE_BYTES
        is_at_top_level = len(path.parts) == 1
        if is_note and is_at_top_level:
            with contextlib.suppress(Unreadable):
                if link := _LINK.search(contents.read(path)):
                    return link.group().decode()[:_MAX_LINK_LENGTH]
    return ""


def _is_project(contents: SubmissionContents) -> bool:
    """Return whether a student has handed in the whole folder of the course."""
    return any(path.parent.name == "exercises" for path in contents.files)
