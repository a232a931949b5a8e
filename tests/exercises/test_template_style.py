"""A template is short to read: the rules are in the lecture text, and the rest is provided."""

import ast
import re

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.exercise_runs import EXERCISES
from tests.untouched import find_changed_exercises

MAX_HEADER_WORDS = 150
KEEP_COMMENT = re.compile(r"^# Keep these names.*\n(?:#.*\n)*", re.MULTILINE)
LECTURES = [
    lecture
    for lecture in BUILTIN_COURSE.values()
    if f"{lecture.file}.py" not in find_changed_exercises()
]
each_lecture = pytest.mark.parametrize("lecture", LECTURES, ids=lambda lecture: lecture.file)


def source_of(lecture):
    return (EXERCISES / f"{lecture.file}.py").read_text("utf-8")


def provided_source_of(lecture):
    """Return the text of all modules of the lectures that a template imports."""
    modules = re.findall(r"^from (lectures\S+) import", source_of(lecture), re.MULTILINE)
    files = [EXERCISES.parent / f"{module.replace('.', '/')}.py" for module in modules]
    return "\n".join(file.read_text("utf-8") for file in files)


def defines(source, name):
    """Return whether a source defines a class, function, constant or attribute of this name."""
    definition = rf"^\s*(class |def |self\.)?_?{name}\b( *[:=]|\()"
    matches = re.finditer(definition, source, re.MULTILINE)
    return any(match[1] in ("class ", "def ") or match[2] != "(" for match in matches)


@each_lecture
def test_the_header_is_short_and_has_a_command_and_the_path_of_the_text(lecture):
    header = ast.get_docstring(ast.parse(source_of(lecture)))
    assert len(header.split()) <= MAX_HEADER_WORDS
    assert f"python3 exercise_runner.py --lecture {lecture.number} " in header
    assert f"docs/lectures/{lecture.number:02}.md" in header


@each_lecture
def test_a_template_has_no_linter_directives_and_no_factories(lecture):
    unwanted = r"noqa|# *(?:ruff|pyright|type|mypy|pylint|fmt):|__all__|__new__"
    assert re.findall(unwanted, source_of(lecture)) == []


@each_lecture
def test_one_comment_lists_the_names_that_must_be_kept(lecture):
    source = source_of(lecture)
    [comment] = KEEP_COMMENT.findall(source)
    listed = [name for name in lecture.reads if re.search(rf"\b_?{name}\b", comment)]
    for name in set(lecture.reads) - set(listed):
        assert not defines(source, name), f"{name} is missing from the comment"
        assert defines(provided_source_of(lecture), name), f"nothing defines {name}"
    assert "grader" not in source.replace(comment, "")


@each_lecture
def test_a_template_cites_only_rules_that_the_text_numbers(lecture):
    text = BUILTIN_COURSE.text_path(lecture.number).read_text("utf-8")
    numbered = set(re.findall(r"^ *(\d+)\. ", text.partition("\n## Key points")[0], re.MULTILINE))
    citations = re.findall(r"\b[Rr]ules? (\d+(?:(?:, | and | to )\d+)*)", source_of(lecture))
    assert set(re.findall(r"\d+", " ".join(citations))) <= numbered
