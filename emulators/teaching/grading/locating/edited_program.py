"""Runs an edited syntax tree in place of a student's file, and stops it if it takes too long.

`EditableProgram` copies the file's tree with the edit applied, adds calls of a `RunMeter`, and
hands the compiled code to the loader. Nothing is written.

The meter is needed because many edits loop forever or flood the network, and the watchdog would
take seconds for each. It needs no thread, and so works in a browser too.
"""

from __future__ import annotations

import ast
import time
import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache
from itertools import takewhile
from math import inf
from pathlib import Path
from types import CodeType
from typing import Any

from emulators.engine.inspection.source import parse_source, read_source
from emulators.engine.stand_ins import catch_all, loader
from emulators.support.base.clock import running_time
from emulators.teaching.grading.locating.edits import Edit, Part
from emulators.teaching.grading.locating.syntax import build_call
from emulators.views.explanation.tracing.syntax_nodes import copy_node

# The names of the built-ins through which a program calls its meter.
_BEGIN_RUN = "__begin_run__"
_CHECK_TIME = "__check_time__"
_REACH_LINE = "__reach_line__"

_CHECK_INTERVAL = 0.002
"""Real seconds between two readings of the CPU time, which is slower to read than the clock."""
_METERED_NODES = (ast.Module, ast.FunctionDef, ast.For, ast.While)
_BLOCK_FIELDS = ("body", "orelse", "finalbody", "handlers", "cases")


class EditableProgram:
    """An exercise file that can be run with an edit.

    The constructor raises `OSError` or `SyntaxError` if the file cannot be read or parsed.
    """

    def __init__(self, file: Path, meter: RunMeter) -> None:
        self.path = file.parent.resolve() / file.name  # This is how the loader spells the path.
        self.source = read_source(file)
        self.tree = parse_source(self.source, file.name)
        self._meter = meter
        self._edit: Edit | None = None
        # The file is loaded again and again, so the code for the current edit is cached.
        self._compile_cached = lru_cache(maxsize=2)(self._compile_with_edit)

    def can_compile(self, edit: Edit) -> bool:
        """Return whether an edit is valid Python. A ``break`` may have left its loop, say."""
        self._select_edit(edit)
        try:
            self._compile_cached(self.tree)
        except SyntaxError, ValueError, RecursionError:
            return False
        return True

    @contextmanager
    def using_edit(self, edit: Edit | None) -> Iterator[None]:
        """Apply an edit to all runs in the block. Without one, the meter records their lines."""
        self._select_edit(edit)
        program = loader.RewrittenProgram(self._compile_file, self._meter.builtins)
        with loader.substituting(program):
            yield

    def _select_edit(self, edit: Edit | None) -> None:
        if edit is not self._edit:
            self._edit = edit
            self._compile_cached.cache_clear()

    def _compile_file(self, path: Path, tree: ast.Module | None) -> CodeType:
        if path != self.path:
            return loader.compile_program_file(path, tree)
        return self._compile_cached(tree or self.tree)

    def _compile_with_edit(self, tree: ast.Module) -> CodeType:
        if self._edit is not None:
            tree = _apply_edit(tree, self._edit)
        metered_tree = _add_meter_calls(tree, records_lines=self._edit is None)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # A warning could quote the edit.
            return catch_all.compile_tree(metered_tree, self.source, str(self.path))


# -- applying an edit to a tree


def _apply_edit(node: Any, edit: Edit) -> Any:
    """Return a tree with an edit applied. Only the nodes above the edit are copied."""
    if hasattr(node, "lineno") and not node.lineno <= edit.first_line <= node.end_lineno:
        return node
    fields: dict[str, object] = {}
    for name, value in ast.iter_fields(node):
        if isinstance(value, ast.AST):
            # A single child can only be replaced with a single node.
            fields[name] = _apply_edit_to_siblings([value], edit)[0]
        elif isinstance(value, list):
            fields[name] = _apply_edit_to_siblings(value, edit)
    return copy_node(node, **fields)


def _apply_edit_to_siblings(items: list[Any], edit: Edit) -> list[Any]:
    """Return a copy of a list field of a node, with an edit applied to its items or below them.

    The edited nodes are recognized by their type and position, not by identity. A case may be
    tested again with another tree of the same file, in which the lecture's harness is restored.
    """
    target = edit.old[0]
    for index, item in enumerate(items):
        if type(item) is type(target) and _get_position(item) == _get_position(target):
            replacements = [_fill_in_position(part, target) for part in edit.new]
            end = index + len(edit.old)
            return items[:index] + replacements + items[end:]
    return [_apply_edit(item, edit) if isinstance(item, ast.AST) else item for item in items]


def _get_position(node: Part) -> tuple[int | None, ...]:
    return node.lineno, node.col_offset, node.end_lineno, node.end_col_offset


def _fill_in_position(tree: ast.AST, original: ast.AST) -> ast.AST:
    """Give the position of `original` to the nodes of a tree that have none. Return the tree."""
    if not hasattr(tree, "lineno"):
        ast.copy_location(tree, original)
    return ast.fix_missing_locations(tree)


# -- the meter


class RunAborted(KeyboardInterrupt):
    """Ends a run at once. It is a `KeyboardInterrupt`, since the engine lets only that through."""


class RunMeter:
    """Limits the CPU time of each run of a program, and records which lines the runs reach.

    A program or a search may swallow `RunAborted`. So the caller has to check `has_aborted`,
    whatever the result of the runs is.
    """

    def __init__(self, deadline: float) -> None:
        self.deadline = deadline
        """The value of `running_time` after which nothing may run."""
        self.has_aborted = False
        self.lines_by_run: list[set[int]] = []
        self.builtins: dict[str, object] = {
            _BEGIN_RUN: self._begin_run,
            _CHECK_TIME: self._check_time,
            _REACH_LINE: self._record_line,
        }
        """The functions that an edited program calls, by their built-in names."""
        self._run_limit = inf
        self._run_start = 0.0
        self._next_check = 0.0

    @property
    def is_past_deadline(self) -> bool:
        """Whether the time for the whole search is over."""
        return running_time() > self.deadline

    @property
    def run_seconds(self) -> float:
        """The CPU time since the latest run began."""
        return time.process_time() - self._run_start

    def reset(self, run_limit: float) -> None:
        """Forget the earlier runs, and allow each of the next ones `run_limit` CPU seconds."""
        self._run_limit = run_limit
        self._run_start = time.process_time()
        self.has_aborted = False
        self.lines_by_run = [set()]

    def _begin_run(self) -> None:
        """Restart the clock. The top of the file calls this, as every run executes it afresh."""
        self._run_start = time.process_time()
        if self.lines_by_run[-1]:
            self.lines_by_run.append(set())
        self._check_time()

    def _check_time(self) -> None:
        """Abort the run if it is out of time. This is the hot path of every loop and function."""
        now = running_time()
        if now < self._next_check:
            return
        if self.has_aborted or now > self.deadline or self.run_seconds > self._run_limit:
            self.has_aborted = True
            raise RunAborted
        self._next_check = now + _CHECK_INTERVAL

    def _record_line(self, line: int) -> None:
        self.lines_by_run[-1].add(line)


# -- making a tree call the meter


def _add_meter_calls(node: Any, records_lines: bool) -> Any:
    """Return a copy of a tree that calls the meter at the top of the file, each loop and function.

    With `records_lines`, it also reports the line of each statement before executing it.
    """
    blocks = {}
    for name in _BLOCK_FIELDS:
        if block := getattr(node, name, None):
            blocks[name] = _add_meter_calls_to_block(block, records_lines)
    if not blocks:
        return node
    if isinstance(node, _METERED_NODES):
        function = _BEGIN_RUN if isinstance(node, ast.Module) else _CHECK_TIME
        preamble = list(takewhile(_must_come_first, blocks["body"]))
        blocks["body"].insert(len(preamble), _build_meter_call(function, node.body[0]))
    return copy_node(node, **blocks)


def _add_meter_calls_to_block(block: list[ast.AST], records_lines: bool) -> list[ast.AST]:
    new_block = []
    for node in block:
        if records_lines and isinstance(node, ast.stmt) and not _must_come_first(node):
            new_block.append(_build_meter_call(_REACH_LINE, node, node.lineno))
        new_block.append(_add_meter_calls(node, records_lines))
    return new_block


def _must_come_first(statement: ast.AST) -> bool:
    match statement:
        case ast.Expr(ast.Constant(str())) | ast.ImportFrom(module="__future__"):
            return True
    return False


@lru_cache(maxsize=4096)
def _build_meter_call(function: str, neighbor: ast.stmt, *arguments: int) -> ast.AST:
    """Return the statement ``function(*arguments)``, with the source position of `neighbor`."""
    constants = [ast.Constant(argument) for argument in arguments]
    statement = ast.Expr(build_call(function, *constants))
    return _fill_in_position(statement, neighbor)
