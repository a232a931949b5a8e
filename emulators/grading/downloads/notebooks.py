"""A notebook as Python: its device classes with what they need, and the files that it writes."""

from __future__ import annotations

import ast
import json
import re
import shlex
import textwrap
from collections.abc import Callable, Iterator, Sequence
from pathlib import PurePosixPath

from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads.needed_statements import needed_statements
from emulators.grading.downloads.programs import Template
from emulators.grading.downloads.sources import parsed
from emulators.inspection.syntax_trees import first_line

_LINE_MAGIC = re.compile(
    r"^([ \t]*)(?:%time (?=\S)(.*)|"
    r"(?:\w+ *= *(?=[%!]))?(?:%[a-z]\w*(?=\s|$)|!(?!=)|pip install ).*|[\w.]+\?\??$)",
    re.MULTILINE,
)
_CELL_MAGIC = re.compile(r"(?:[ \t]*(?:#.*)?\n)*([ \t]*)%%(\w+)(.*)\n")
_OF_PYTHON = ("time", "capture", "prun")
"""Magic commands whose cell is run all the same."""
_WRITING = ("writefile", "file")
_IS_MAIN = ("__name__ == '__main__'", "'__main__' == __name__")
_ENV = re.compile(r"^([ \t]*)%(?:set_)?env +(\w+)(?: *= *| +)(.*\S)", re.MULTILINE)
_APPEND = re.compile(r"-a|--a(p(p(e(nd?)?)?)?)?")


def cells_of(content: bytes) -> list[str]:
    """Return the cells of code in a notebook, from the top. Raises `Unreadable`."""
    try:
        code = [cell for cell in json.loads(content)["cells"] if cell["cell_type"] == "code"]
        cells = [re.sub(r"\r\n?", "\n", "".join(cell["source"])) for cell in code]
    except (ValueError, LookupError, TypeError, RecursionError):
        raise Unreadable("is a damaged notebook") from None
    return [cell.removesuffix("\n").encode(errors="replace").decode() + "\n" for cell in cells]


def written_files(
    cells: Sequence[str], existing: Callable[[PurePosixPath], bytes]
) -> dict[PurePosixPath, bytes]:
    """Return the files that ``%%writefile`` leaves, when all cells are run from the top.

    `existing` returns a file that was handed in beside the notebook, to which a cell may append.
    """
    files: dict[PurePosixPath, bytes] = {}
    for magic, line, body in map(_split, cells):
        words = _words(line) if magic in _WRITING else []
        names = [word for word in words if not _APPEND.fullmatch(word)]
        if len(names) != 1 or not (path := _path(names[0])).name:
            continue
        before = files.get(path) if len(words) > 1 else b""
        if before is None:  # if the cell was run, the file has its text already
            before = existing(path).replace(b"\r\n", b"\n").partition(body.encode() or b"\0")[0]
        files[path] = before + body.encode()
    return files


def _split(cell: str) -> tuple[str, str, str]:
    """Return the magic command of a cell, or an empty text; the rest of its line; and its body."""
    while found := _CELL_MAGIC.match(cell):
        cell = re.sub(rf"(?m)^{found[1]}", "", cell[found.end() :])
        if found[2] not in _OF_PYTHON:
            return found[2], found[3], cell
    return "", "", cell


def _words(line: str) -> list[str]:
    try:
        return [word for word in shlex.split(line, posix=False) if word != "--"]
    except ValueError:
        return []


def _path(word: str) -> PurePosixPath:
    """Return the path of a written file, without its quotes and what leads out of the folder."""
    name = word[1:-1] if word[0] == word[-1] and word[0] in "'\"" else word
    parts = re.split(r"[/\\]", name)
    return PurePosixPath(*(part for part in parts if not re.fullmatch(r"\.*|~|\w:", part)))


def program_of(cells: Sequence[str], template: Template) -> tuple[bytes, list[str]]:
    """Return the program of a notebook, and the first line of each statement that is left out.

    What only tries the classes out is left out: it would run whenever the file is loaded. A cell
    with a syntax error counts only if no other has its device classes.
    """
    code = [_python(body) for magic, _, body in map(_split, cells) if not magic]
    devices = template.devices_in("\n".join(filter(parsed, code)))
    broken = [cell for cell in code if not (parsed(cell) or template.devices_in(cell) - devices)]
    source = "\n".join(cell for cell in code if cell not in broken)
    tree, lines = parsed(source), source.split("\n")
    if tree is None:
        return source.encode(), []
    statements = [*_as_in_a_notebook(tree.body)]
    try:
        needed, perhaps = needed_statements(statements, devices, template.names)
        parts = [*_texts(statements, lines, needed, perhaps)]
    except RecursionError:
        raise Unreadable("has a statement that is nested too deeply") from None
    left = (part for part in statements if part not in needed and part not in perhaps)
    firsts = [lines[part.lineno - 1].strip() for part in left if not _is_idle(part)]
    firsts += [cell.strip().partition("\n")[0] for cell in broken]
    return "\n\n".join(parts).encode() + b"\n", firsts


def _as_in_a_notebook(statements: list[ast.stmt]) -> Iterator[ast.stmt]:
    """Return some statements with those under ``if __name__ == "__main__"``, which holds there."""
    for statement in statements:
        if isinstance(statement, ast.If) and ast.unparse(statement.test) in _IS_MAIN:
            yield from statement.body
        else:
            yield statement


def _is_idle(statement: ast.stmt) -> bool:
    """Return whether nobody would miss a statement, such as a docstring or an unused import."""
    if isinstance(statement, ast.Expr):
        return isinstance(statement.value, (ast.Constant, ast.Name))
    return isinstance(statement, (ast.Pass, ast.Import, ast.ImportFrom))


def _python(cell: str) -> str:
    """Return a cell without magic commands, and without an indentation of the whole."""
    if parsed(cell):
        return cell
    cell = _ENV.sub(
        lambda found: f"{found[1]}import os; os.environ[{found[2]!r}] = {found[3]!r}",
        textwrap.dedent(cell),
    )
    return _LINE_MAGIC.sub(lambda found: found[1] + (found[2] or "pass"), cell)


def _texts(
    statements: list[ast.stmt], lines: list[str], needed: set[ast.stmt], perhaps: set[ast.stmt]
) -> Iterator[str]:
    """Return the source of statements. As in a notebook, one that is perhaps needed may fail."""
    shared = {part.lineno for part in statements if part.col_offset}
    for part in sorted(statements, key=lambda part: getattr(part, "module", "") != "__future__"):
        if part in perhaps:
            ignored = ast.ExceptHandler(ast.Name("Exception", ast.Load()), None, [ast.Pass()])
            yield ast.unparse(ast.Try([part], [ignored], [], []))
        elif part in needed and shared & {part.lineno, part.end_lineno}:
            yield ast.unparse(part)
        elif part in needed:
            first = first_line(part)
            yield "\n".join(lines[first - 1 : part.end_lineno])
