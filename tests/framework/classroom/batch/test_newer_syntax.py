"""Syntax that only a newer Python accepts needs a look, and any other syntax error is final."""

import json
import sys

import pytest

from emulators.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.classroom.batch.newer_syntax import describe_newer_syntax
from emulators.classroom.batch.submitted_files import Entry
from emulators.classroom.gradebook.rows import compose_note
from tests.framework.classroom.batch.cheating_submissions import entry
from tests.framework.command_line import command

NEW_SYNTAX = [
    ((3, 11), "try: pass\nexcept* OSError: pass"),
    ((3, 11), "x = table[*key]"),
    ((3, 12), 'print(f"{table["key"]}")'),
    ((3, 12), "print(f\"{'\\n'.join(lines)}\")"),
    ((3, 12), 'print(f"{\n1}")'),
    ((3, 12), 'print(\n    f"{table["key"]}"\n    "more"\n)'),
    ((3, 12), "print(f'''\n{'\\n'.join(lines)}\n''')"),
    ((3, 12), "type Clock = list[int]"),
    ((3, 12), "def first[T](items: list[T]): pass"),
    ((3, 13), "class Box[T = int]: pass"),
    ((3, 14), "text = t'{name}'"),
    ((3, 14), "try: pass\nexcept KeyError, OSError: pass"),
    ((3, 15), "lazy import json"),
    ((3, 15), "flat = [*row for row in rows]"),
]


def describe(source):
    return describe_newer_syntax(Entry("somebody", (("helper.py", source.encode()),)))


@pytest.mark.parametrize(("version", "source"), NEW_SYNTAX)
def test_new_syntax_is_named_only_by_an_older_python(version, source):
    assert (describe(source) is not None) == (sys.version_info < version)


@pytest.mark.parametrize("source", ["def broken(:", "print(f'{x}')\nif x\n  pass", "\0", "(" * 999])
def test_other_syntax_errors_are_not_named(source):
    assert describe(source) is None


@pytest.mark.slow
@pytest.mark.skipif(sys.version_info >= (3, 15), reason="no newer syntax is known")
def test_submission_with_new_syntax_needs_a_look():
    record = grade_in_isolation(GradingJob(1, entry(at_load="lazy import json"), seeds=1))
    assert compose_note(record).startswith("needs a look: exercise1.py, line ")
    assert "may need a newer Python" in compose_note(record)


@pytest.mark.slow
@pytest.mark.skipif(sys.version_info >= (3, 15), reason="no newer syntax is known")
def test_autograder_says_that_new_syntax_needs_a_look(tmp_path):
    entry(at_load="lazy import json").write(tmp_path / "in")
    results = tmp_path / "results.json"
    command("grade", "--lecture", 1, "--exercises", tmp_path / "in", "--gradescope", results)
    assert "may need a newer Python" in json.loads(results.read_text("utf-8"))["output"]
