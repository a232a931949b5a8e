"""Recognizes a call of `todo` that was left in finished work: its task passes without it."""

from __future__ import annotations

import ast
from collections.abc import Callable
from dataclasses import replace

from emulators.engine.inspection.syntax_trees import find_nodes, parse_file
from emulators.execution.course.templates.unchanged import UnchangedCode
from emulators.support.base.phrases import listed
from emulators.teaching.grading.outcome import NotPassed
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.todo import ignoring_todos


def name_leftover_todos(
    verdict: Verdict, submission: Submission, passes_task: Callable[[], bool]
) -> Verdict:
    """Reword a verdict of *not implemented yet* if only `todo` stands in the way of its task.

    `passes_task` tests the task anew. It is called only if the student has edited a function whose
    `todo` has stopped the case, so an untouched task costs no time.
    """
    try:
        file = submission.file
    except NotPassed:
        return verdict
    template = UnchangedCode(submission.lecture)
    text_by_line = {}
    for call in find_nodes(ast.Call, parse_file(str(file)).tree):
        match call:
            case ast.Call(ast.Name("todo"), [ast.Constant(str(text))]):
                if not template.is_provided_line(str(file), call.lineno):
                    text_by_line[call.lineno] = text

    lines = sorted(line for line, text in text_by_line.items() if text in verdict.todos)
    if not lines:
        return verdict
    with ignoring_todos(text_by_line.values()):
        if not passes_task():
            return verdict
    calls = "call to todo in line" if len(lines) == 1 else "calls to todo in lines"
    advice = f"delete the {calls} {listed(map(str, lines))} of {file.name}: the task then passes"
    hint = "a case earns no points while its runs call todo"
    return replace(verdict, happened=advice, gist=advice, hint=hint, has_leftover_todo=True)
