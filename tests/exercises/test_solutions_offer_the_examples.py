"""An instructor who runs the reference solutions can show every algorithm of the templates."""

from pathlib import Path

import pytest

from emulators.execution.course.catalog import current_course
from emulators.execution.course.roles import algorithms_and_parts

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize("number", range(1, 22))
def test_a_solution_offers_the_algorithms_of_its_template(number):
    lecture = current_course()[number]
    provided, _ = algorithms_and_parts(lecture, ROOT / f"exercises/exercise{number}.py")
    offered, _ = algorithms_and_parts(lecture, ROOT / f"tests/solutions/exercise{number}.py")
    assert set(provided) <= set(offered)
