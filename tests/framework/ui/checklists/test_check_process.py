"""What the process of a check tells the start window, and which files a result rests on."""

import pytest

from emulators.api.scripts import grade
from emulators.execution.course.catalog import current_course, using_course
from emulators.ui.checklists.check_process import check
from emulators.ui.checklists.job import Concluded, Explanation, Job, PassedAhead
from emulators.ui.checklists.outline import build_outline
from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.checklists.results import CaseUpdate, Verdict
from tests.framework.command_line import command
from tests.framework.ui.checklists.small_course import RIGHT, SUITE, WRONG, write_course

ALL = ["two", "three", "listens", "more"]


@pytest.fixture
def file(tmp_path):
    made = write_course(tmp_path)
    with using_course(tmp_path):
        yield made


def news_of(file, source, cases, others=()):
    file.write_text(source, encoding="utf-8")
    job = Job(str(file.parents[1]))
    check(job, 42, str(file.parent), cases, list(others))
    return job.read_updates()


def results(news):
    return {
        update.name: update.result
        for update in news
        if isinstance(update, CaseUpdate) and update.result
    }


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("source", [RIGHT, WRONG, RIGHT.replace("Listener", "Hearer"), ""])
def test_the_points_are_those_of_grade(file, source):
    points = {name: result.points for name, result in results(news_of(file, source, ALL)).items()}
    graded = grade(lecture=42, jobs=1, record=file.parents[1] / "grading")
    assert points == {name: verdict.points for name, verdict in graded.cases.items()}


def test_a_failure_is_told_before_its_chain_and_before_the_cases_that_it_needs(file):
    _, verdict, explanation, *_ = news_of(file, WRONG, ["three", "two"])
    assert (verdict.name, verdict.result.state) == ("three", "failed")
    assert any("1 // (3" in line.code for line in explanation.why.lines if line.is_marked)


def test_the_recording_of_a_failure_repeats_it(file):
    (explanation,) = (
        update for update in news_of(file, WRONG, ALL) if isinstance(update, Explanation)
    )
    status, printed, complaints = command("--replay", explanation.recording)
    assert status == 1
    assert "ZeroDivisionError" in printed + complaints


def test_a_mended_case_is_told_at_once_but_earns_only_after_those_that_it_needs(file):
    news = news_of(file, RIGHT, ["three", "two"])
    assert news[1] == PassedAhead("three")
    assert list(results(news)) == ["two", "three"]


@pytest.mark.parametrize(("source", "count"), [(RIGHT, 4), (WRONG, 2)])
def test_other_tasks_are_checked_only_if_this_one_passes(file, source, count):
    assert len(results(news_of(file, source, ALL[:2], ALL[2:]))) == count


def test_a_file_that_does_not_load_gets_its_line_and_no_results(file):
    (news,) = news_of(file, "\nx = (", ALL)
    assert news.verdict.place.line == 2


def test_news_arrive_whole_and_once_whatever_their_text(tmp_path):
    job = Job(str(tmp_path))
    job.send(Concluded(Verdict("a\nb \ud800", "bad")))
    with (tmp_path / "updates").open("ab") as news:
        news.write(b'{"kind": "concl')
    assert job.read_updates() == [Concluded(Verdict("a\nb \\ud800", "bad"))]
    assert job.read_updates() == []


@pytest.mark.parametrize(
    "statement",
    [
        "import helper",
        "from exercises.helper import x",
        "from exercises import helper",
        "from . import helper",
        "def later():\n    from .helper import x",
    ],
)
def test_a_version_has_the_files_that_are_imported_through_others(file, tmp_path, statement):
    file.write_text(f"import json\n{statement}\n{RIGHT}", encoding="utf-8")
    (file.parent / "tools").mkdir()
    for name, text in {"helper.py": "import tools.deep", "tools/deep.py": "(", "no.py": ""}.items():
        (file.parent / name).write_text(text, encoding="utf-8")
    copy = ProgramVersion.read(file).copy_to(tmp_path / "copy")
    assert {path.name for path in copy.parent.rglob("*.py")} == {file.name, "helper.py", "deep.py"}


def test_the_outline_has_every_case_of_the_suite_also_for_a_broken_program(file):
    file.write_bytes(b"\0x = (")
    outline = build_outline(current_course()[42], ProgramVersion.read(file))
    assert [[case.name for case in task.cases] for task in outline.tasks] == [ALL[:2], ALL[2:]]


def test_the_outline_of_a_handout_says_what_is_hidden(file):
    hidden = "HIDDEN_CASES = {'cases': 2, 'points': 3}\n"
    current_course().suite_path(42).write_text(SUITE + hidden, encoding="utf-8")
    outline = build_outline(current_course()[42], ProgramVersion.read(file))
    assert "2 cases with 3 points are hidden" in outline.note
