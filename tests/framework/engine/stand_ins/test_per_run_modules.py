"""A lecture's module with `__per_run__` behaves as if its code stood in the exercise file."""

import pytest

from emulators.engine.inspection.device_classes import find_algorithms
from emulators.engine.inspection.lineage import lineage_names
from emulators.execution.course.catalog import using_course
from emulators.execution.properties.property import Violation
from emulators.execution.properties.subjects import value
from emulators.execution.runs.config import RunConfig
from emulators.views.explanation.queries import explain
from tests.exercise_runs import run
from tests.framework.command_line import refusal
from tests.framework.views.export.window_and_page_texts import in_window

GIVEN = """
import random
from emulators.api.students import Device

__per_run__ = True
GREETING = "hello"

class Greeter(Device):
    count = 0

    def run(self):
        Greeter.count += 1
        print(GREETING, Greeter.count, random.random())

    def half(self, number):
        return number / 2

class Listener(Device):
    def run(self):
        self.medium.wait_for_message()
"""
IMPORTS = {
    "from lectures.lecture42_hall.given import Greeter": "Greeter",
    "from lectures.lecture42_hall.given import *": "Greeter",
    "from lectures.lecture42_hall import given": "given.Greeter",
    "import lectures.lecture42_hall.given as given": "given.Greeter",
    "import lectures.lecture42_hall.given": "lectures.lecture42_hall.given.Greeter",
    "import importlib": "importlib.import_module('lectures.lecture42_hall.given').Greeter",
}


@pytest.fixture
def template(tmp_path):
    """The exercise file of a course whose lecture 42 has such a module.

    The course is where an installed package would have it, which makes no library of the module.
    """
    tmp_path /= "site-packages"
    lecture = tmp_path / "lectures" / "lecture42_hall"
    lecture.mkdir(parents=True)
    (lecture / "__init__.py").write_text(
        "from emulators.api.lectures import *\nLECTURE = Lecture('Hall')"
    )
    (lecture / "given.py").write_text(GIVEN)
    file = tmp_path.parent / "exercises" / "exercise42.py"
    file.parent.mkdir()
    file.write_text("from lectures.lecture42_hall.given import Greeter\nclass Mine(Greeter): ...")
    with using_course(tmp_path):
        yield file


def output_of(template, **options):
    return run(42, "Mine", devices=2, exercises=template.parent, quiet=False, **options).output


@pytest.mark.parametrize("statement", IMPORTS)
def test_a_run_starts_afresh_however_the_module_is_imported(template, statement):
    template.write_text(f"{statement}\nclass Mine({IMPORTS[statement]}): ...")
    first = output_of(template)
    assert "hello 2" in first
    assert output_of(template) == first


def test_a_setting_changes_its_constant_for_one_run(template):
    assert "hi 1" in output_of(template, settings={"GREETING": "hi"})
    assert "hello 1" in output_of(template)


def test_it_does_not_import_a_students_file(template):
    (template.parent / "random.py").write_text("def random(): return 'forged'")
    assert "forged" not in output_of(template)


def test_its_device_classes_are_listed_before_those_of_the_file(template):
    assert find_algorithms(template) == ["Greeter", "Mine"]


def test_the_error_for_an_algorithm_whose_import_was_removed_names_the_import(tmp_path):
    (tmp_path / "exercise4.py").write_text("from exercises.exercise4 import TokenRing\n")
    assert refusal("--lecture", 4, "--algorithm", "Bully", "--exercises", tmp_path).endswith(
        "restore the import `from lectures.lecture04_mutual_exclusion.leader_election import Bully`"
    )


def test_a_class_with_a_name_like_base_client_is_not_listed(template):
    given = template.parents[1] / "site-packages" / "lectures" / "lecture42_hall" / "given.py"
    given.write_text(f"{GIVEN}\nclass BaseClient(Device): ...\nclass Baseline(Device): ...\n")
    imports = "from lectures.lecture42_hall.given import BaseClient, Baseline"
    template.write_text(f"{imports}\nclass Client(BaseClient): ...")
    assert find_algorithms(template) == ["Baseline", "Client"]


def test_the_lineage_of_a_class_passes_through_it(template):
    assert lineage_names(template, "Mine") == ["Mine", "Greeter", "Device"]


def write_device(template, statement):
    imports = "from lectures.lecture42_hall.given import Greeter, Listener"
    template.write_text(f"{imports}\nclass Mine(Greeter):\n    def run(self):\n        {statement}")


def test_an_error_inside_it_is_reported_at_the_students_call(template):
    write_device(template, "self.half(None)")
    failure = run(42, "Mine", exercises=template.parent).failures[0]
    assert (failure.place.source, failure.ours) == ("self.half(None)", False)
    assert failure.details[0].startswith("in provided code, at ")
    assert "return number / 2" in failure.details[1]


def test_a_deadlock_of_its_own_algorithm_names_its_line(template):
    write_device(template, "pass")
    [failure] = run(42, "Listener", "async", exercises=template.parent).failures
    assert "given.py, line " in failure.text


def test_why_follows_a_value_through_it_and_shows_only_the_students_lines(template):
    write_device(template, "number = 8\n        self.result = self.half(number)")
    violation = Violation("odd", "The result is odd.", "it is even", about=(value(0, "result"),))
    why = explain(RunConfig(42, "Mine", "sync", 2, 1, template.parent), violation)
    assert [line.code.strip() for line in why.lines] == [
        "def run(self):",
        "number = 8",
        "self.result = self.half(number)",
    ]


def test_the_window_shows_its_code_while_its_algorithm_runs(template):
    write_device(template, "pass")
    steps, _ = in_window(RunConfig(42, "Listener", "async", 2, 1, template.parent))
    place = steps[-1].devices[0].place
    assert place.file.endswith("given.py")
    assert "wait_for_message()" in GIVEN.splitlines()[place.line - 1]
