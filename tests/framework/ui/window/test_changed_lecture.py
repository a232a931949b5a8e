"""The start window while the files of a lecture change: no score outlives what it rests on."""

import pytest

from emulators.execution.course.catalog import using_course
from emulators.ui.checklists.results import CaseResult
from emulators.ui.window.start.start_window import StartWindow
from emulators.ui.window.start.student_work import LectureScore, ResultOrigin
from tests.framework.ui.checklists.small_course import write_course
from tests.framework.ui.window.test_checks_on_saving import enter
from tests.framework.ui.window.window_helpers import wait
from tests.framework.views.visualization.sentence_facts import list_numbers

DECLARATION = """from emulators.api.lectures import Lecture
from lectures.lecture42_telling import limits

LECTURE = Lecture("Telling", data=("data/*.txt",))
"""
FILES = {
    "lectures/lecture42_telling/__init__.py": DECLARATION,
    "lectures/lecture42_telling/limits.py": "DEVICES = 2\n\ndef later():\n    import shared\n",
    "lectures/lecture42_telling/networks/slow.toml": "latency = 2\n",
    "lectures/lecture43.py": "from emulators.api.lectures import Lecture\nLECTURE = Lecture()\n",
    "shared.py": "",
    "data/names.txt": "Ada\n",
    "tests/lectures/inputs.json": "[]\n",
}
NEW_CASE = '''
@case("Teller", task="1", points=4)
def test_new(submission):
    """It does the impossible."""
    from lectures.lecture42_telling.limits import DEVICES
    submission.runs(devices=(2,), seeds=1).satisfy(lambda run: "no" if DEVICES > 2 else None)
'''
SUITE_FILE = "tests/lectures/test_lecture42.py"


def append(file, text):
    file.parent.mkdir(parents=True, exist_ok=True)
    with file.open("a", encoding="utf-8") as stream:
        stream.write(text)


@pytest.fixture
def course(tmp_path):
    folder = write_course(tmp_path / "course").parents[1]
    for name, text in FILES.items():
        append(folder / name, text)
    return folder


@pytest.fixture
def desk(app, course):
    """A window that shows the full score."""
    with using_course(course):
        window = StartWindow()
        enter(window, two="passed", three="passed", listens="passed")
        assert window.work.score.is_full
        yield window
        window.close()


def score_after_check(desk):
    desk.check_all()
    wait(lambda: not desk.checker.is_running)
    return desk.work.score


def shows_stale_score(desk):
    score = desk.work.score
    return score.is_stale and desk.points.text() in (str(score), score.describe())


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        *(name for name in FILES if "43" not in name),
        SUITE_FILE,
        "course.toml",
        "data/added.txt",
        "networks/added.toml",
    ],
)
def test_a_change_to_a_file_of_the_lecture_makes_the_score_stale(desk, course, name):
    append(course / name, "# changed\n")
    desk.work.refresh()
    assert desk.work.score == LectureScore(4, 4, bonus=0, is_stale=True)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("name", ["lectures/lecture43.py", "docs/lectures/42.md", "notes.txt"])
def test_a_change_to_another_file_keeps_the_score(desk, course, name):
    append(course / name, "# changed\n")
    desk.work.refresh()
    assert desk.work.score.is_full


@pytest.mark.slow
@pytest.mark.parametrize("name", [SUITE_FILE, "course.toml", next(iter(FILES))])
def test_the_window_notices_a_new_mistake_by_itself(desk, course, name):
    append(course / name, "(")
    wait(lambda: shows_stale_score(desk))
    last_line = len((course / name).read_text("utf-8").splitlines())
    assert last_line in list_numbers(desk.page.note.text())


@pytest.mark.slow
def test_a_result_is_stale_if_the_lecture_changed_during_its_check(desk, course):
    work = desk.work
    origin = ResultOrigin(work.program, work.version, digest=work.digest)
    append(course / SUITE_FILE, "# changed\n")
    work.refresh()
    work.record_result("two", CaseResult("passed", 1), origin, False)
    assert work.is_stale("two")


@pytest.mark.very_slow
def test_a_check_uses_the_lecture_as_it_is_now(desk, course):
    marker = course / "imported"
    append(course / SUITE_FILE, f"{NEW_CASE}\nopen({str(marker)!r}, 'w').close()\n")
    assert score_after_check(desk) == LectureScore(8, 8, bonus=1, is_stale=False)
    desk.checker.close()
    marker.unlink()
    desk.checker.prepare(desk.work)
    wait(marker.exists)  # the spare process has the old module now
    append(course / "lectures/lecture42_telling/limits.py", "DEVICES = 3\n")
    assert score_after_check(desk) == LectureScore(4, 8, bonus=1, is_stale=False)


@pytest.mark.slow
def test_a_stored_score_follows_the_points_of_the_course(desk, course):
    points = "".join(f"{name} = 0.5\n" for name in desk.work.outline.cases)
    append(course / "course.toml", f"\n[points.42]\n{points}")
    desk.work.refresh()
    assert desk.work.score == LectureScore(1.5, 1.5, bonus=0, is_stale=True)
