"""A submission gets no final grade for work that was done in the grader's template."""

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from tests.framework.teaching.classroom.batch.cheating_submissions import RIGHT, entry

IMPORT = "from exercises.exercise1 import *"
SUBCLASS = f"{IMPORT}\nclass Gossip(Gossip):\n    author = 'me'"
TEMPLATE = BUILTIN_COURSE.template_path(1).read_text("utf-8")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("template", "source", "needs_a_look"),
    [
        (RIGHT, SUBCLASS, True),
        (RIGHT, f"{RIGHT}\n# mine", False),
        (f"{TEMPLATE}\nDUE = 'Friday'", SUBCLASS, False),
    ],
    ids=["imported", "not imported", "only edited"],
)
def test_solved_template_needs_a_look_if_it_is_used(tmp_path, template, source, needs_a_look):
    (tmp_path / "exercises").mkdir()
    (tmp_path / "exercises/exercise1.py").write_text(template, "utf-8")
    (tmp_path / "course.toml").write_text("lectures = [1]", "utf-8")
    job = GradingJob(1, entry(source=source), seeds=1, course=str(tmp_path))
    record = grade_in_isolation(job)
    assert (record.trouble, record.needs_a_look) == ("", needs_a_look)
