"""Programs with the untidiness of real work, which changes nothing about their algorithm."""

import ast

from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.exercises.pasted_solutions import pasted


def as_submitted(lecture, solution):
    """Return the template with a solution below it, in the files that a student has."""
    return {f"exercise{lecture}.py": pasted(f"exercise{lecture}", solution=solution)}


def with_todos(lecture, solution):
    """Leave each call of `todo` in the method that replaces the template's."""
    template = ast.parse(BUILTIN_COURSE.template_path(lecture).read_bytes())
    todos = {}
    for owner, method in _list_methods(template):
        calls = [node for node in ast.walk(method) if ast.unparse(node).startswith("todo(")]
        todos[owner, method.name] = [node for node in calls if isinstance(node, ast.Expr)]
    tree = ast.parse(solution)
    for owner, method in _list_methods(tree):
        method.body[:0] = todos.get((owner, method.name), [])
    return as_submitted(lecture, ast.unparse(tree))


def with_prints(lecture, solution):
    """Print a line, and write it to a log, in each method that sends a message."""
    debugging = ast.parse("print('sending'); open('debug.log', 'a').close()").body
    tree = ast.parse(solution)
    for _, method in _list_methods(tree):
        if ".send(" in ast.unparse(method):
            method.body[:0] = debugging
    return as_submitted(lecture, ast.unparse(tree))


def with_helper(lecture, solution):
    """Import a module of the student's own, and keep the backup of an update."""
    files = as_submitted(lecture, f"from helpers import LOUD\n{solution}")
    return {**files, "helpers.py": "LOUD = False\n", f"exercise{lecture}.py.old": solution}


def _list_methods(tree):
    return [
        (owner.name, method)
        for owner in tree.body
        if isinstance(owner, ast.ClassDef)
        for method in owner.body
        if isinstance(method, ast.FunctionDef)
    ]


def write_files(folder, files):
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        (folder / name).write_text(text, "utf-8")
    return folder
