"""A module that the grader lacks costs no final points, and nobody is told to install its name."""

import json
from dataclasses import replace

import pytest

from emulators.support.base.errors import explain_missing_package
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.teaching.classroom.gradebook.rows import compose_note
from tests.framework.command_line import command
from tests.framework.teaching.classroom.batch.cheating_submissions import entry, outcomes

HELPERS = (("helper.py", b"import nonesuch"), ("tools/words.py", b""))
OPTIONAL_IMPORT = "try: import nonesuch\nexcept ImportError: nonesuch = None"
PROVIDED_MODULE = "lectures.lecture05_multicast.given"
LIBRARY_CALL = "import pkgutil; pkgutil.resolve_name('nonesuch:name')"


def grade(**lines):
    submission = entry(**lines)
    submission = replace(submission, files=submission.files + HELPERS)
    return grade_in_isolation(GradingJob(1, submission, seeds=1, names=(("Gossip", "Gossip"),)))


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("lines", "module"),
    [
        ({"at_load": "from nonesuch.parts import part"}, "nonesuch"),
        ({"at_load": "import helper"}, "nonesuch"),
        ({"at_load": "import tools.gone"}, "tools.gone"),
        ({"at_load": "from exercises.gone import name"}, "exercises.gone"),
        ({"at_load": "from . import gone"}, "exercises.gone"),
        ({"at_load": "from typing import not_added_yet"}, "typing.not_added_yet"),
        ({"at_load": "from itertools import not_added_yet"}, "itertools.not_added_yet"),
        ({"at_load": "from random import not_added_yet"}, "random.not_added_yet"),
        ({"at_load": "from emulators.gone import name"}, "emulators.gone"),
        ({"at_load": "from emulators.todo import gone"}, "emulators.todo.gone"),
        ({"at_load": f"from {PROVIDED_MODULE} import gone"}, f"{PROVIDED_MODULE}.gone"),
        ({"at_load": LIBRARY_CALL}, "nonesuch"),
        ({"in_run": LIBRARY_CALL}, "nonesuch"),
        ({"in_run": "if self.index == 20: import nonesuch"}, "nonesuch"),
        ({"at_load": OPTIONAL_IMPORT, "in_run": "nonesuch.log()"}, "nonesuch"),
        ({"at_load": "__import__('a ' * 9999)"}, "_".join("a" * 50)),
    ],
)
def test_missing_module_needs_a_look(lines, module):
    record = grade(**lines)
    assert (record.needs_a_look, record.missing_modules) == (True, [module])
    assert repr(module) in compose_note(record)
    assert "pip install" not in json.dumps(record.verdicts)


@pytest.mark.very_slow
def test_missing_module_that_has_the_class_needs_a_look(snapshot):
    source = b"try: from nonesuch import Gossip\nexcept ImportError: pass"
    submission = replace(entry(), files=(("exercise1.py", source),))
    record = grade_in_isolation(GradingJob(1, submission, seeds=1))
    assert record.needs_a_look
    assert compose_note(record) == snapshot


@pytest.mark.very_slow
def test_missing_module_that_costs_nothing_is_not_noted():
    record = grade(at_load=OPTIONAL_IMPORT)
    assert (outcomes(record), compose_note(record)) == ({"passed"}, "")


@pytest.mark.slow
def test_error_that_only_reads_like_a_missing_module_is_final():
    record = grade(in_run="raise ValueError(\"ModuleNotFoundError: No module named 'a'\")")
    assert not record.needs_a_look


@pytest.mark.very_slow
def test_autograder_says_that_a_missing_module_needs_a_look(tmp_path, snapshot):
    entry(at_load="import nonesuch").write(tmp_path / "in")
    results = tmp_path / "results.json"
    command("grade", "--lecture", 1, "--exercises", tmp_path / "in", "--gradescope", results)
    text = results.read_text("utf-8")
    assert json.loads(text)["output"] == snapshot
    assert "pip install" not in text


@pytest.mark.parametrize(("module", "package"), [("yaml", "PyYAML"), ("numpy", "numpy")])
def test_advice_installs_a_package_that_we_list(module, package):
    advice = str(explain_missing_package(ModuleNotFoundError(name=module)))
    assert "pip install" in advice
    assert advice.endswith(f" {package}")


@pytest.mark.parametrize("module", ["utils", "numpy.utils"])
def test_advice_installs_no_other_name(module):
    assert "pip" not in str(explain_missing_package(ModuleNotFoundError(name=module))).split()
