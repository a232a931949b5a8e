"""Takes the programs out of a submission's files, and finds what only quotes or links to one."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from emulators.base.input_limits import MAX_TEXT_BYTES
from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads import notebooks, sources
from emulators.grading.downloads.contents import Contents
from emulators.grading.downloads.programs import NUMBERED, Program, Template

PAGES = (".html", ".htm")
SHORT = 20_000
"""Bytes of a text that may have been typed into a form."""
_PYTHON = (".py", ".pyw", ".py.txt", ".ipynb")
_MAYBE_PYTHON = ("", ".txt", *PAGES)
_DOCUMENTS = (".docx", ".odt")
_MOST_READ = 300
_MOST_TEXT = 200_000
_MOST_WITH_PICTURES = 50_000_000
"""Bytes of a notebook or a document."""
_LINK = re.compile(rb"(?i)https?://(?!www\.w3\.org)[\w./~%?=&#+-]+")


def is_python(path: PurePosixPath) -> bool:
    """Return whether a file has the name of a Python file or a notebook."""
    return path.name.lower().endswith(_PYTHON)


def is_blank(content: bytes) -> bool:
    """Return whether a file has nothing that one could see."""
    return not content.strip(b"\xef\xbb\xbf \t\r\n")


def programs_in(contents: Contents, template: Template) -> Iterator[Program]:
    """Return Python files, and texts that are a program with a device class. Note obstacles."""
    for path in [path for path in contents.files if _is_notebook(path)][:_MOST_READ]:
        with contextlib.suppress(Unreadable):  # noted below
            _add_written(contents, path)
    paths = [path for path in contents.files if is_python(path)]
    if len(paths) > _MOST_READ:
        paths.sort(key=lambda path: not NUMBERED.search(path.name))
        contents.obstacles.append(f"only {_MOST_READ} of its Python files were looked at")
    texts = [path for path in _texts(contents) if path.suffix.lower() in _MAYBE_PYTHON]
    for path in (*paths[:_MOST_READ], *texts):
        try:
            program = _program_of(contents, path, template)
        except Unreadable as error:
            contents.obstacles.append(f"{path} {error}")
            continue
        if not is_blank(program.source) and (is_python(path) or _is_program(program, template)):
            yield program
        elif _is_notebook(path) and not is_blank(contents.read(path)):
            written = (other for other in contents.files if contents.origin(other) == path != other)
            if not any(written):
                contents.obstacles.append(f"no program was found in the cells of {path}")


def _is_notebook(path: PurePosixPath) -> bool:
    return path.suffix.lower() == ".ipynb"


def _add_written(contents: Contents, notebook: PurePosixPath) -> None:
    def existing(name: PurePosixPath) -> bytes:
        path = notebook.parent / name
        return _source(contents, path) if path in contents.files else b""

    cells = notebooks.cells_of(_source(contents, notebook))
    for name, content in notebooks.written_files(cells, existing).items():
        contents.add_written(notebook, name, content)


def _is_program(program: Program, template: Template) -> bool:
    """Return whether a text is Python without a syntax error, and has a device class."""
    return bool(template.devices_in(program.text) and sources.parsed(program.source))


def _texts(contents: Contents) -> list[PurePosixPath]:
    """Return the files that are small, and no Python by their names."""
    small = (path for path, file in contents.files.items() if file.size < _MOST_TEXT)
    return [path for path in small if not is_python(path)][:_MOST_READ]


def _program_of(contents: Contents, path: PurePosixPath, template: Template) -> Program:
    source, left_out = _source(contents, path), list[str]()
    if _is_notebook(path) and not is_blank(source):
        source, left_out = notebooks.program_of(notebooks.cells_of(source), template)
    return Program(path, source, contents.files[path].is_old, tuple(left_out))


def _source(contents: Contents, path: PurePosixPath) -> bytes:
    most = _MOST_WITH_PICTURES if _is_notebook(path) else MAX_TEXT_BYTES
    if contents.files[path].size > most:
        raise Unreadable(f"is larger than {most // 1000000} MB")
    return _text(path, contents.read(path))


def _text(path: PurePosixPath, content: bytes) -> bytes:
    """Return the text of any file in UTF-8; nothing if it has none that can be read."""
    if path.suffix.lower() in _DOCUMENTS:
        return sources.of_document(content)
    try:
        text = sources.in_utf8(content)
    except Unreadable:
        return b""
    return sources.of_page(text) if path.suffix.lower() in PAGES else text


def quoting_files(contents: Contents, template: Template) -> Iterator[PurePosixPath]:
    """Return the documents and other files that have a device class in their text."""
    documents = (
        path
        for path, file in contents.files.items()
        if path.suffix.lower() in _DOCUMENTS and file.size <= _MOST_WITH_PICTURES
    )
    for path in dict.fromkeys([*documents, *_texts(contents)]):
        with contextlib.suppress(Unreadable):
            quoted = Program(path, _text(path, contents.files[path].read()))
            is_given = path.stem.upper() == "README" or template.path.name in path.name
            if template.devices_in(quoted.text) and not (is_given and _is_in_project(contents)):
                yield path


def _is_in_project(contents: Contents) -> bool:
    """Return whether the files are a project, in which an update may have left a new template."""
    return any(path.parent.name == "exercises" for path in contents.files)


def link_in(contents: Contents) -> str:
    """Return an address that was typed into a form, or handed in as a link; or an empty text."""
    for path, file in contents.files.items():
        is_note = path.suffix.lower() in (*PAGES, ".url", ".webloc", ".txt", ".md", ".rtf")
        if is_note and len(path.parts) == 1 and file.size < SHORT and not _is_in_project(contents):
            with contextlib.suppress(Unreadable):
                if found := _LINK.search(contents.read(path)):
                    return found[0].decode()[:200]
    return ""
