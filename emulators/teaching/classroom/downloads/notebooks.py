"""Converts a notebook to a Python program, and finds the files that its cells write.

A notebook usually tries its classes out as well. That code would run whenever the program is
loaded, so we keep only the slice that the device classes need.
"""

from __future__ import annotations

import ast
import json
import re
import shlex
import textwrap
from collections.abc import Callable, Collection, Iterator, Sequence
from pathlib import PurePosixPath
from typing import NamedTuple

from emulators.engine.inspection.slicing import Slice, build_writer_lookup
from emulators.engine.inspection.syntax_trees import first_line
from emulators.teaching.classroom.batch.submitted_files import Unreadable
from emulators.teaching.classroom.downloads.programs import ExerciseTemplate
from emulators.teaching.classroom.downloads.sources import try_parse
from emulators.teaching.classroom.downloads.statement_effects import (
    ANY_NAME,
    DYNAMIC_LOOKUPS,
    StatementEffects,
)

_LINE_MAGIC = re.compile(
    r"^(?P<indent>[ \t]*)(?:"
    r"%time (?=\S)(?P<timed_code>.*)"
    r"|(?:\w+ *= *(?=[%!]))?(?:%[a-z]\w*(?=\s|$)|!(?!=)|pip install ).*"  # a magic or shell command
    r"|[\w.]+\?\??$"  # a request for help
    r")",
    re.MULTILINE,
)
_ENV_MAGIC = re.compile(
    r"^(?P<indent>[ \t]*)%(?:set_)?env +(?P<name>\w+)(?: *= *| +)(?P<value>.*\S)", re.MULTILINE
)
_CELL_MAGIC = re.compile(
    r"(?:[ \t]*(?:#.*)?\n)*(?P<indent>[ \t]*)%%(?P<magic>\w+)(?P<arguments>.*)\n"
)
_TRANSPARENT_MAGICS = ("time", "capture", "prun")
"""The cell magics that run the rest of their cell as usual."""
_WRITING_MAGICS = ("writefile", "file")
_APPEND_OPTION = re.compile(r"-a|--a(p(p(e(nd?)?)?)?)?")
_ESCAPING_PATH_PART = re.compile(r"\.*|~|\w:")
_MAIN_GUARDS = ("__name__ == '__main__'", "'__main__' == __name__")


class _Cell(NamedTuple):
    """A code cell. Its `magic`, such as ``writefile``, is empty if the `body` is run as Python."""

    body: str
    magic: str = ""
    arguments: str = ""


class _NotebookSlice(NamedTuple):
    """The statements of a notebook that go into its program."""

    essential: set[ast.stmt]
    """Those that assign a variable that the program reads."""
    optional: set[ast.stmt]
    """The others that may change its value, for example by calling a method."""


def read_code_cells(content: bytes) -> list[str]:
    """Return the text of each code cell in a notebook, from the top. Raises `Unreadable`."""
    try:
        cells = json.loads(content)["cells"]
        texts = ["".join(cell["source"]) for cell in cells if cell["cell_type"] == "code"]
    except ValueError, LookupError, TypeError, RecursionError:
        raise Unreadable("is a damaged notebook") from None
    # End each line with a line feed, and replace the characters that UTF-8 cannot encode.
    texts = [re.sub(r"\r\n?", "\n", text).removesuffix("\n") + "\n" for text in texts]
    return [text.encode(errors="replace").decode() for text in texts]


def _parse_cell(text: str) -> _Cell:
    """Split a cell into its cell magic and its body, skipping magics that only wrap the cell."""
    while match := _CELL_MAGIC.match(text):
        text = re.sub(rf"(?m)^{match['indent']}", "", text[match.end() :])
        if match["magic"] not in _TRANSPARENT_MAGICS:
            return _Cell(text, match["magic"], match["arguments"])
    return _Cell(text)


# -- files that cells write


def find_written_files(
    cells: Sequence[str], read_existing_file: Callable[[PurePosixPath], bytes]
) -> dict[PurePosixPath, bytes]:
    """Return the files that ``%%writefile`` leaves behind if all cells run from the top.

    `read_existing_file` returns a file that was handed in beside the notebook, or ``b""``. A cell
    may append to such a file.
    """
    files: dict[PurePosixPath, bytes] = {}
    for cell in map(_parse_cell, cells):
        if cell.magic not in _WRITING_MAGICS:
            continue
        arguments = _split_arguments(cell.arguments)
        names = [argument for argument in arguments if not _APPEND_OPTION.fullmatch(argument)]
        if len(names) != 1:
            continue
        path = _parse_file_argument(names[0])
        if not path.name:
            continue

        body = cell.body.encode()
        is_appending = len(arguments) > len(names)
        if not is_appending:
            files[path] = body
        elif path in files:
            files[path] += body
        else:
            files[path] = _append_once(read_existing_file(path), body)
    return files


def _split_arguments(line: str) -> list[str]:
    """Split the arguments of a magic as IPython does, keeping quotes. Return [] on failure."""
    try:
        return [word for word in shlex.split(line, posix=False) if word != "--"]
    except ValueError:
        return []


def _parse_file_argument(argument: str) -> PurePosixPath:
    """Return the path in a magic's argument, without quotes and parts that leave the folder."""
    is_quoted = argument.startswith(("'", '"')) and argument.endswith(argument[0])
    name = argument[1:-1] if is_quoted else argument
    parts = [part for part in re.split(r"[/\\]", name) if not _ESCAPING_PATH_PART.fullmatch(part)]
    return PurePosixPath(*parts)


def _append_once(content: bytes, addition: bytes) -> bytes:
    """Return a file's content with the text of an appending cell at its end, exactly once.

    If the student has already run the cell, the file contains `addition`. The file is then cut off
    at the first occurrence before the text is appended.
    """
    content = content.replace(b"\r\n", b"\n")
    if not addition:
        return content
    original_content, _, _ = content.partition(addition)
    return original_content + addition


# -- the program


def convert_to_program(cells: Sequence[str], template: ExerciseTemplate) -> tuple[bytes, list[str]]:
    """Return the program in a notebook, and the first line of each statement that is left out.

    Only the statements that the device classes need are kept. A cell with a syntax error is
    skipped, unless it defines a device class that no valid cell defines. In that case the source is
    returned with the error, so that the student is told about it. Raises `Unreadable`.
    """
    python_cells = [
        _remove_line_magics(cell.body) for cell in map(_parse_cell, cells) if not cell.magic
    ]
    valid_cells = [cell for cell in python_cells if try_parse(cell)]
    device_classes = template.find_device_classes("\n".join(valid_cells))
    skipped_cells = [
        cell
        for cell in python_cells
        if cell not in valid_cells and device_classes.issuperset(template.find_device_classes(cell))
    ]
    source = "\n".join(cell for cell in python_cells if cell not in skipped_cells)
    tree = try_parse(source)
    if tree is None:
        return source.encode(), []

    lines = source.split("\n")
    statements = list(_unwrap_main_guards(tree.body))
    try:
        notebook_slice = _slice_notebook(statements, device_classes, template.names)
        program = "\n\n".join(_format_slice(notebook_slice, statements, lines))
    except RecursionError:
        raise Unreadable("has a statement that is nested too deeply") from None

    included_statements = notebook_slice.essential | notebook_slice.optional
    omitted_lines = [
        lines[statement.lineno - 1].strip()
        for statement in statements
        if statement not in included_statements and not _is_trivial(statement)
    ]
    omitted_lines += [cell.strip().partition("\n")[0] for cell in skipped_cells]
    return program.encode() + b"\n", omitted_lines


def _remove_line_magics(cell: str) -> str:
    """Return a cell as plain Python: without IPython's commands, and not indented as a whole."""

    def translate_env_magic(match: re.Match[str]) -> str:
        return f"{match['indent']}import os; os.environ[{match['name']!r}] = {match['value']!r}"

    def translate_other_magic(match: re.Match[str]) -> str:
        statement = match["timed_code"] or "pass"
        return match["indent"] + statement

    if try_parse(cell):
        return cell
    cell = _ENV_MAGIC.sub(translate_env_magic, textwrap.dedent(cell))
    return _LINE_MAGIC.sub(translate_other_magic, cell)


def _unwrap_main_guards(statements: list[ast.stmt]) -> Iterator[ast.stmt]:
    """Replace each ``if __name__ == "__main__"`` by its body, which always runs in a notebook."""
    for statement in statements:
        if isinstance(statement, ast.If) and ast.unparse(statement.test) in _MAIN_GUARDS:
            yield from statement.body
        else:
            yield statement


def _slice_notebook(
    statements: Sequence[ast.stmt], device_classes: Collection[str], template_names: Collection[str]
) -> _NotebookSlice:
    """Return the statements needed by the device classes and by the names in the template."""
    effects = StatementEffects(statements, device_classes)
    assignments = Slice(build_writer_lookup(effects.assigned_names))
    assignments.add_names([ANY_NAME, *device_classes, *template_names])
    essential = set(assignments.statements)
    essential.update(statement for statement in statements if _is_future_import(statement))

    changes = Slice(build_writer_lookup(effects.changed_names))
    changes.add_names(assignments.names)
    if assignments.names & DYNAMIC_LOOKUPS:  # The program may read any variable at all.
        for names in effects.assigned_names.values():
            changes.add_names(names)
    return _NotebookSlice(essential, optional=set(changes.statements) - essential)


def _format_slice(
    notebook_slice: _NotebookSlice, statements: list[ast.stmt], lines: list[str]
) -> Iterator[str]:
    """Yield the source of each statement in a slice. `lines` is the source of all `statements`."""
    # These lines are indented or have a second statement, so they cannot be copied as they are.
    irregular_lines = {statement.lineno for statement in statements if statement.col_offset}
    # Python requires future imports to come first.
    for statement in sorted(statements, key=lambda statement: not _is_future_import(statement)):
        if statement in notebook_slice.optional:
            # Its errors are ignored, because a failing cell does not stop a notebook.
            handler = ast.ExceptHandler(ast.Name("Exception", ast.Load()), None, [ast.Pass()])
            yield ast.unparse(ast.Try([statement], [handler], orelse=[], finalbody=[]))
        elif statement in notebook_slice.essential:
            if irregular_lines & {statement.lineno, statement.end_lineno}:
                yield ast.unparse(statement)
            else:
                yield "\n".join(lines[first_line(statement) - 1 : statement.end_lineno])


def _is_future_import(statement: ast.stmt) -> bool:
    return isinstance(statement, ast.ImportFrom) and statement.module == "__future__"


def _is_trivial(statement: ast.stmt) -> bool:
    """Return whether nobody would miss a statement, such as a docstring or an unused import."""
    if isinstance(statement, ast.Expr):
        return isinstance(statement.value, (ast.Constant, ast.Name))
    return isinstance(statement, (ast.Pass, ast.Import, ast.ImportFrom))
