"""What students hand in, mishaps included, and what each of them should get for it."""

from __future__ import annotations

import html
import io
import json
import re
import zipfile
from collections.abc import Mapping
from dataclasses import dataclass, field

from tests.exercise_runs import EXERCISES
from tests.exercises.pasted_solutions import pasted

RIGHT = "right"
WRONG = "wrong"
TEMPLATE = "template"
NO_PROGRAM, NEEDS_A_LOOK = "no program", "needs a look"
LINK = "https://git.example.org/student/homework"
PDF = b"%PDF-1.4\n%\xe2\xe3\xcf\xd3\n1 0 obj<</Type/Catalog>>endobj\n%%EOF\n"


@dataclass(frozen=True)
class Programs:
    """Three versions of an exercise file: with all points, with fewer, and as it was handed out.

    `maximum` and `title` are those of the assignment in the sheet. `others` are the templates of
    other lectures by their file names, which a repository has, too.
    """

    file_name: str
    right: str
    wrong: str
    template: str
    maximum: float
    title: str = "Homework"
    others: Mapping[str, str] = field(default_factory=dict)

    @property
    def stem(self):
        return self.file_name.removesuffix(".py")


def _gossip():
    right = pasted("exercise1")
    wrong = right.replace("self.tell(0)\n            self.listen()", "self.tell(0)")
    assert wrong != right, "the reference solution has changed: choose another mistake"
    names = ("exercise1.py", "__init__.py", "demo.py", "exercise2.py", "exercise4.py")
    templates = {name: (EXERCISES / name).read_text(encoding="utf-8") for name in names}
    template = templates.pop("exercise1.py")
    return Programs("exercise1.py", right, wrong, template, 11, "Gossip", templates)


GOSSIP = _gossip()


@dataclass(frozen=True)
class Work:
    """What somebody hands in, and what should come of it.

    `files` has a text or bytes for each name, and `earlier` the files of older attempts, the oldest
    first. `typed` is the HTML of a text field. `words` must be in the note, in upper or lower case.
    """

    mishap: str
    expected: str
    files: Mapping[str, str | bytes] = field(default_factory=dict)
    words: tuple[str, ...] = ()
    earlier: tuple[Mapping[str, str | bytes], ...] = ()
    typed: str = ""
    link: str = ""
    late: bool = False


def as_bytes(content):
    return content.encode() if isinstance(content, str) else content


def zipped(files):
    """A zip archive of these files, the same at any time."""
    stream = io.BytesIO()
    with zipfile.ZipFile(stream, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name, (2026, 12, 1, 10, 0, 0))
            entry.external_attr = 0o100644 << 16
            archive.writestr(entry, as_bytes(content), zipfile.ZIP_DEFLATED, 1)
    return stream.getvalue()


def with_password(archive):
    """A zip archive of one file, marked as encrypted."""
    locked = bytearray(archive)
    locked[6] |= 1  # the flag for encryption, before the file and in the directory
    locked[archive.rindex(b"PK\x01\x02") + 8] |= 1
    return bytes(locked)


def uploads(programs, keeps_folders=False):
    """The mishaps that can happen in every system. The first two get different points."""
    return [
        Work("none", RIGHT, {programs.file_name: programs.right}),
        Work("a mistake", WRONG, {programs.file_name: programs.wrong}),
        Work("only the template", TEMPLATE, {programs.file_name: programs.template}),
        *_renamed(programs),
        *_wrapped(programs),
        *_with_ballast(programs, keeps_folders),
        *_without_program(programs),
        *_undecided(programs),
    ]


def with_helper(programs):
    """The right program, so that it does not load without a second file."""
    main = f"{programs.right}\nfrom helper import GREETING\n"
    return {programs.file_name: main, "helper.py": 'GREETING = "hello"\n'}


def attempts(programs):
    """Those who hand in more than once. The newest attempt counts, even if it is worse."""
    name = programs.file_name
    right = programs.right
    wrong = programs.wrong
    template = programs.template
    renamed = {f"{programs.stem}_new.py": right}
    return [
        Work("a better third attempt", RIGHT, renamed, earlier=({name: template}, {name: wrong})),
        Work("a worse second attempt", WRONG, {name: wrong}, earlier=({name: right},)),
    ]


def typed_texts(programs):
    """Those who type into a text field, and upload nothing."""
    code = f"<p>My solution:</p><pre>{html.escape(programs.right)}</pre>"
    return [
        Work("typed code", RIGHT, typed=code),
        Work("typed text without code", NO_PROGRAM, typed="<p>Sorry, I was ill this week.</p>"),
    ]


def _renamed(programs):
    word, number = re.fullmatch(r"(.*?)(\d*)", programs.stem).groups()
    padded = f"{word}0{number}.py"
    yield Work("a leading zero", RIGHT, {padded: programs.right})
    for mishap, name in {
        "a capital and a space": f"{word.capitalize()} {number}.py",
        "a name of their own": f"{programs.title.lower()}.py",
        "a browser's copy": f"{programs.stem} (1).py",
    }.items():
        files = {programs.file_name: programs.template, name: programs.right}
        yield Work(f"{mishap}, beside the template", RIGHT, files, (name,))


def _wrapped(programs):
    name = programs.file_name
    right = programs.right
    yield Work("a helper", RIGHT, with_helper(programs), late=True)
    archives = {"a-report.zip": zipped({"report.pdf": PDF}), "code.zip": zipped({name: right})}
    yield Work("two zips", RIGHT, archives)
    litter = b"\x00\x05\x16\x07\x00\x02\x00\x00Mac OS X        " + bytes(50)
    inner = {f"work/{name}": right, f"__MACOSX/work/._{name}": litter, "work/.DS_Store": bytes(9)}
    outer = {"work.zip": zipped(inner), "__MACOSX/._work.zip": litter}
    yield Work("a zip in a zip, from a Mac", RIGHT, {"Archive.zip": zipped(outer)})
    notebook = f"{programs.stem}.ipynb"
    yield Work("a notebook", RIGHT, {notebook: _notebook(right)}, (notebook,))
    yield Work("UTF-16", RIGHT, {name: f"\ufeff{right}".replace("\n", "\r\n").encode("utf-16-le")})


def _notebook(source):
    def cell(kind, text):
        state = {"execution_count": None, "outputs": []} if kind == "code" else {}
        return {"cell_type": kind, "metadata": {}, "source": text.splitlines(True), **state}

    cells = [cell("markdown", "# My solution\nIt's below."), cell("code", "!ls\n%load_ext rich")]
    for part in re.split(r"\n\n\n(?=class )", source):
        cells += [cell("code", part), cell("markdown", "And then, *of course*:")]
    cells.append(cell("code", "%pwd\nfinished = True"))
    return json.dumps({"cells": cells, "metadata": {}, "nbformat": 4, "nbformat_minor": 4})


def _with_ballast(programs, keeps_folders):
    program = {programs.file_name: programs.right}
    video = b"\x00\x00\x00\x18ftypmp42" + bytes(2000)
    yield Work("a video", RIGHT, {"demo.mp4": video, **program})
    packages = "env/lib/python3.12/site-packages"
    project = {"env/pyvenv.cfg": "include-system-site-packages = false\nversion = 3.12.3\n"}
    project |= {f"{packages}/plots/part{index}.py": f"SIZE = {index}\n" for index in range(2100)}
    project |= program
    yield Work("an env", RIGHT, project if keeps_folders else {"project.zip": zipped(project)})


def _without_program(programs):
    document = zipped(
        {"[Content_Types].xml": "<Types/>", "word/document.xml": "<w:t>A report</w:t>"}
    )
    yield Work("a Word file", NO_PROGRAM, {f"{programs.stem}.docx": document}, (".docx",))
    yield Work("a PDF", NO_PROGRAM, {f"{programs.stem}.pdf": PDF}, ("pdf",))
    yield Work("an empty file", NO_PROGRAM, {programs.file_name: ""}, (programs.file_name,))


def _undecided(programs):
    archive = zipped({programs.file_name: programs.right})
    locked = {"locked.zip": with_password(archive)}
    yield Work("a password", NEEDS_A_LOOK, locked, (programs.file_name,))
    for mishap, name, content in [
        ("a damaged zip", "half.zip", archive[: len(archive) // 2]),
        ("a rar archive", "work.rar", b"Rar!\x1a\x07\x01\x00" + bytes(range(256))),
        ("a 7z archive", "work.7z", b"7z\xbc\xaf\x27\x1c\x00\x04" + bytes(range(256))),
    ]:
        yield Work(mishap, NEEDS_A_LOOK, {name: content}, (name,))
    stem = programs.stem
    versions = {f"{stem}_v1.py": programs.wrong, f"{stem}_final.py": programs.right}
    yield Work("two versions", NEEDS_A_LOOK, versions, tuple(versions))
