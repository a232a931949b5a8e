"""The first promise: a program that follows the manual of the latest release keeps working."""

import inspect
import shutil
from importlib import import_module

import pytest

from docs.tools.api_entries import ApiIndex
from docs.tools.command_page import capture_parser
from emulators.api import scripts
from emulators.teaching.grading.pytest_hooks.options import OPTIONS
from tests.contract.helpers import (
    PUBLISHED,
    VERSIONS,
    collect_json_keys,
    format_parameters,
    read_table,
)
from tests.framework.command_line import ROOT
from tests.manual.conftest import project  # noqa: F401
from tests.manual.reader import Reader

IMPORTS = read_table("imports.txt")
API = read_table("api.txt")
FLAGS = read_table("flags.txt")
JSON_KEYS = read_table("json_keys.txt")
PAGES = sorted(file.name for file in PUBLISHED.glob("pages/*.md"))
LECTURES = sorted(int(file.stem[8:]) for file in PUBLISHED.glob("templates/exercise*.py"))


@pytest.mark.parametrize("module", IMPORTS)
def test_import_resolves(module):
    import_module("emulators.execution.course")  # finds the modules of lectures
    exec(f"from {module} import {', '.join(' '.join(IMPORTS[module]).split())}", {})


def accepts_every_call(new, old):
    """Return whether each call that fits the parameters `old` also fits `new`, with its meaning."""
    new, old = (inspect.signature(eval(f"lambda {text[1:-1]}: 0")) for text in (new, old))

    def list_positional(signature):
        parameters = signature.parameters.values()
        return [each.name for each in parameters if each.kind is each.POSITIONAL_OR_KEYWORD]

    def list_required(signature):
        parameters = signature.parameters.values()
        return {each.name for each in parameters if each.default is each.empty}

    old_positional = list_positional(old)
    return (
        list_positional(new)[: len(old_positional)] == old_positional
        and old.parameters.keys() <= new.parameters.keys()
        and list_required(new) <= list_required(old)
    )


@pytest.mark.parametrize(
    ("new", "is_accepted"),
    [
        ("(a, b=..., c=...)", True),
        ("(a=..., b=...)", True),
        ("(a)", False),
        ("(a, b)", False),
        ("(a, *, b=...)", False),
        ("(a, c=..., b=...)", False),
    ],
)
def test_accepts_every_call_notices_a_break(new, is_accepted):
    assert accepts_every_call(new, "(a, b=...)") is is_accepted


@pytest.mark.slow
def test_api_has_every_member_with_its_parameters():
    entries = ApiIndex().primary_by_name
    broken = []
    for line in (line for lines in API.values() for line in lines):
        name, bracket, parameters = line.partition("(")
        owner, _, member = name.partition(":")
        definition = entries[owner].definition
        if member:
            definition = definition.all_members.get(member)
        if definition is None:
            broken.append(line)
        elif bracket and not accepts_every_call(format_parameters(definition), f"({parameters}"):
            broken.append(f"{line} is now {format_parameters(definition)}")
    assert broken == []


@pytest.mark.parametrize("name", FLAGS)
def test_command_has_every_flag(name):
    flags = OPTIONS if name == "pytest" else capture_parser(name).actions_by_flag
    assert set(" ".join(FLAGS[name]).split()) - flags.keys() == set()


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("line", JSON_KEYS)
def test_json_has_every_key(line, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    keys = collect_json_keys(line)
    for row in JSON_KEYS[line]:
        path, _, published = row.partition(": ")
        assert set(published.split(", ")) - keys[path] == set(), path


@pytest.mark.slow
@pytest.mark.parametrize("lecture", LECTURES)
def test_solution_on_its_template_earns_all_points(lecture, stored, tmp_path):
    shutil.copytree(PUBLISHED / "templates", tmp_path / "exercises")
    solutions = stored / VERSIONS[-1] / "tests/solutions"
    result = scripts.grade(lecture=lecture, course=tmp_path, exercises=solutions, seeds=1)
    assert result.passed, result


@pytest.mark.slow
@pytest.mark.parametrize(
    "line",
    [
        "grade --lecture 42 --exercises tests/solutions",
        "grade --lecture 42 --mutants",
        "handout ../students --lectures 42",
        "--lecture 42 --algorithm Largest",
    ],
)
def test_scaffold_works_in_a_command(line, tmp_path):
    reader = Reader(shutil.copytree(PUBLISHED / "scaffold", tmp_path / "course"))
    reader.type(["python3", str(ROOT / "exercise_runner.py"), *line.split()])


@pytest.mark.slow
def test_scaffold_works_under_pytest(tmp_path):
    course = shutil.copytree(PUBLISHED / "scaffold", tmp_path / "course")
    options = [f"--course={course}", "--lecture=42", f"--exercises={course}/tests/solutions"]
    assert " 2 passed" in Reader(ROOT).type(["pytest", "-p", "no:cacheprovider", *options])


@pytest.mark.slow
@pytest.mark.parametrize("page", PAGES)
def test_page_can_be_followed(page, project, tmp_path):  # noqa: F811
    folder = shutil.copytree(project, tmp_path / "work")
    shutil.copytree(PUBLISHED / "templates", folder / "exercises", dirs_exist_ok=True)
    shutil.copytree(PUBLISHED / "examples", folder / "docs/examples", dirs_exist_ok=True)
    Reader(folder).follow(PUBLISHED / "pages" / page)
