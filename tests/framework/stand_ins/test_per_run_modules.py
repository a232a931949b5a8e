"""A lecture's module with `__per_run__` behaves as if its code stood in the exercise file."""

import pytest

from emulators.course.catalog import using_course
from emulators.inspection.device_classes import find_algorithms
from emulators.inspection.lineage import lineage_names
from tests.running import run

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
    """The exercise file of a course whose lecture 42 has such a module."""
    lecture = tmp_path / "lectures" / "lecture42_hall"
    lecture.mkdir(parents=True)
    (lecture / "__init__.py").write_text(
        "from emulators.course import *\nLECTURE = Lecture('Hall')"
    )
    (lecture / "given.py").write_text(GIVEN)
    file = tmp_path / "exercises" / "exercise42.py"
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


def test_the_lineage_of_a_class_passes_through_it(template):
    assert lineage_names(template, "Mine") == ["Mine", "Greeter", "Device"]
