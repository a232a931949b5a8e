"""Takes the programs out of a submission's files, and finds what only quotes or links to one."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from pathlib import PurePosixPath

from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads import notebooks, sources
from emulators.grading.downloads.contents import Contents
from emulators.grading.downloads.programs import NUMBERED, Program, Template
from emulators.input_limits import TEXT_BYTES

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
    paths = [path for path in contents.files if is_python(path)]
    if len(paths) > _MOST_READ:
        paths.sort(key=lambda path: not NUMBERED.search(path.name))
        contents.obstacles.append(f"only {_MOST_READ} of its Python files were looked at")
    texts = [path for path in _texts(contents) if path.suffix.lower() in _MAYBE_PYTHON]
    for path in (*paths[:_MOST_READ], *texts):
        try:
            found = [*_programs_of(contents, path, template)]
        except Unreadable as error:
            contents.obstacles.append(f"{path} {error}")
            continue
        for program in found:
            if not is_blank(program.source) and (is_python(path) or _is_program(program, template)):
                yield program


def _is_program(program: Program, template: Template) -> bool:
    """Return whether a text is Python without a syntax error, and has a device class."""
    return bool(template.devices_in(program.text) and sources.parsed(program.source))


def _texts(contents: Contents) -> list[PurePosixPath]:
    """Return the files that are small, and no Python by their names."""
    small = (path for path, file in contents.files.items() if file.size < _MOST_TEXT)
    return [path for path in small if not is_python(path)][:_MOST_READ]


def _programs_of(contents: Contents, path: PurePosixPath, template: Template) -> Iterator[Program]:
    file, is_notebook = contents.files[path], path.suffix.lower() == ".ipynb"
    most = _MOST_WITH_PICTURES if is_notebook else TEXT_BYTES
    if file.size > most:
        raise Unreadable(f"has more than {most // 1_000_000} MB")
    source = _text(path, contents.read(path))
    if is_notebook and not is_blank(source):
        source, written = notebooks.programs_of(source, template)
        yield from (Program(path / name, text, file.is_old) for name, text in written.items())
    yield Program(path, source, file.is_old)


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
