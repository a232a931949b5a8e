import pytest

from tests.framework.command_line import command
from tests.framework.teaching.grading.own_suites import ExampleCourse


@pytest.fixture
def example(tmp_path):
    command("new", "--course", tmp_path / "course", "--lecture", 42, "The largest number")
    return ExampleCourse(tmp_path / "course")
