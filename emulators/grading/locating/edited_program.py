"""Runs an edited syntax tree in place of a student's file, and stops it if it takes too long.

Nothing is written, so the edit exists only as compiled code. Many edits loop forever or flood the
network. The watchdog would need seconds for each, so every loop and function of an edited program
calls a `Meter` instead, which needs no thread and so works in a browser too.
"""

from __future__ import annotations

import ast
import time
import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache
from math import inf
from pathlib import Path
from types import CodeType
from typing import Any

from emulators.grading.locating.edits import Edit, changed
from emulators.inspection.source import parse_source, read_source
from emulators.stand_ins import catch_all, loader

# The built-ins through which a program calls its meter.
_BEGIN_RUN = "__begin_run__"
_CHECK = "__check_time__"
_REACH = "__reach_line__"

_CHECK_INTERVAL = 0.002
"""Real seconds between two readings of the CPU time, which is slower to read than the clock."""
_METERED = (ast.FunctionDef, ast.For, ast.While)
_BLOCKS = ("body", "orelse", "finalbody", "handlers", "cases")


class Abort(KeyboardInterrupt):
    """Ends a run at once. It is a `KeyboardInterrupt`, since the engine lets only that through."""


class Meter:
    """Limits the CPU time of each run of a program, and notes which lines the runs reach.

    A program or a search may swallow `Abort`. So the caller has to ask whether the meter
    `has_aborted`, whatever the result of the runs is.
    """

    def __init__(self, deadline: float) -> None:
        self.deadline = deadline
        """The value of `time.monotonic` after which nothing may run."""
        self.has_aborted = False
        self.lines_by_run: list[set[int]] = []
        self._run_limit = inf
        self._run_began = 0.0
        self._next_check = 0.0

    @property
    def is_past_deadline(self) -> bool:
        """Whether the time for the whole search is over."""
        return time.monotonic() > self.deadline

    @property
    def run_seconds(self) -> float:
        """The CPU time since the latest run began."""
        return time.process_time() - self._run_began

    def reset(self, run_limit: float) -> None:
        """Forget the earlier runs, and allow each of the next ones so many CPU seconds."""
        self._run_limit = run_limit
        self._run_began = time.process_time()
        self.has_aborted = False
        self.lines_by_run = [set()]

    def built_ins(self) -> dict[str, object]:
        """Return the functions that the compiled code calls."""
        return {_BEGIN_RUN: self._begin_run, _CHECK: self._check, _REACH: self._reach}

    def _begin_run(self) -> None:
        """Restart the clock. Every run begins by executing the file afresh."""
        self._run_began = time.process_time()
        if self.lines_by_run[-1]:
            self.lines_by_run.append(set())
        self._check()

    def _check(self) -> None:
        now = time.monotonic()
        if now < self._next_check:
            return
        if self.has_aborted or now > self.deadline or self.run_seconds > self._run_limit:
            self.has_aborted = True
            raise Abort
        self._next_check = now + _CHECK_INTERVAL

    def _reach(self, line: int) -> None:
        self.lines_by_run[-1].add(line)


class EditableProgram:
    """An exercise file that can be run with an edit. Raises `SyntaxError` and `OSError`."""

    def __init__(self, file: Path, meter: Meter) -> None:
        self.path = file.parent.resolve() / file.name  # as the loader names it
        self.source = read_source(file)
        self.tree = parse_source(self.source, file.name)
        self._meter = meter
        # The file is loaded again and again, so the code for the latest edit is cached.
        self._edit: Edit | None = None
        self._compile = lru_cache(maxsize=2)(self._compile_afresh)

    def can_compile(self, edit: Edit) -> bool:
        """Return whether an edit is valid Python. A ``break`` may have left its loop, say."""
        self._choose(edit)
        try:
            self._compile(self.tree)
        except (SyntaxError, ValueError, RecursionError):
            return False
        return True

    @contextmanager
    def running(self, edit: Edit | None) -> Iterator[None]:
        """Within the block, runs have this edit. Without one, the meter notes their lines."""
        self._choose(edit)
        program = loader.RewrittenProgram(self._compile_file, self._meter.built_ins())
        with loader.substituting(program):
            yield

    def _choose(self, edit: Edit | None) -> None:
        if edit is not self._edit:
            self._edit = edit
            self._compile.cache_clear()

    def _compile_file(self, path: Path, tree: ast.Module | None) -> CodeType:
        if path != self.path:
            return loader.compile_program_file(path, tree)
        return self._compile(tree or self.tree)

    def _compile_afresh(self, tree: ast.Module) -> CodeType:
        if self._edit is not None:
            tree = _with_edit(tree, self._edit)
        metered = _with_meter(tree, notes_lines=self._edit is None)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # a warning could quote the edit
            return catch_all.compile_tree(metered, self.source, str(self.path))


def _with_edit(node: Any, edit: Edit) -> Any:
    """Return a tree with an edit. Only the nodes above the edit are copied.

    Nodes are recognized by their positions, because a case may be tested again with another tree
    of the same file, in which the lecture's harness is restored.
    """
    first = edit.old[0]
    if hasattr(node, "lineno") and not node.lineno <= first.lineno <= node.end_lineno:
        return node
    fields: dict[str, object] = {}
    for name, value in ast.iter_fields(node):
        if isinstance(value, ast.AST):
            fields[name] = _list_with_edit([value], edit)[0]
        elif isinstance(value, list):
            fields[name] = _list_with_edit(value, edit)
    return changed(node, **fields)


def _list_with_edit(items: list[Any], edit: Edit) -> list[Any]:
    first = edit.old[0]
    for index, item in enumerate(items):
        if type(item) is type(first) and _position(item) == _position(first):
            new = [_with_position(part, first) for part in edit.new]
            return [*items[:index], *new, *items[index + len(edit.old) :]]
    return [_with_edit(item, edit) if isinstance(item, ast.AST) else item for item in items]


def _position(node: ast.expr | ast.stmt) -> tuple[int | None, ...]:
    return node.lineno, node.col_offset, node.end_lineno, node.end_col_offset


def _with_position(new: ast.AST, old: ast.AST) -> ast.AST:
    """Give the position of `old` to those nodes of a tree that have none."""
    if not hasattr(new, "lineno"):
        ast.copy_location(new, old)
    return ast.fix_missing_locations(new)


def _with_meter(node: Any, notes_lines: bool) -> Any:
    """Return a copy of the statements of a tree, with the calls of the meter among them."""
    blocks: dict[str, list[ast.AST]] = {}
    for name in _BLOCKS:
        if not isinstance(getattr(node, name, None), list):
            continue
        blocks[name] = []
        for inner in getattr(node, name):
            if notes_lines and isinstance(inner, ast.stmt) and not _must_come_first(inner):
                blocks[name].append(_meter_call(_REACH, inner, inner.lineno))
            blocks[name].append(_with_meter(inner, notes_lines))
    if not blocks:
        return node
    if isinstance(node, (ast.Module, *_METERED)) and node.body:
        body = blocks["body"]
        start = next((i for i, inner in enumerate(body) if not _must_come_first(inner)), len(body))
        function = _BEGIN_RUN if isinstance(node, ast.Module) else _CHECK
        body.insert(start, _meter_call(function, node.body[0]))
    return changed(node, **blocks)


def _must_come_first(statement: ast.AST) -> bool:
    match statement:
        case ast.Expr(ast.Constant(str())) | ast.ImportFrom(module="__future__"):
            return True
    return False


@lru_cache(maxsize=4096)
def _meter_call(function: str, position: ast.stmt, *arguments: int) -> ast.AST:
    values: list[ast.expr] = [ast.Constant(argument) for argument in arguments]
    return _with_position(ast.Expr(ast.Call(ast.Name(function, ast.Load()), values, [])), position)
