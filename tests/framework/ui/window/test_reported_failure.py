"""The window that a report's command opens names the failure of that report."""

from emulators.api.suites import Submission
from emulators.execution.runs.config import RunConfig
from emulators.support.base.outcomes import NOT_CHECKED
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.ui.window.model.session import Session
from emulators.views.visualization.failure.indicators import list_indicator_labels
from tests.framework.teaching.grading.small_submissions import handed_in, verdicts
from tests.framework.ui.window.window_helpers import settled


def open_recording(verdict, lecture, folder):
    """Return the step at which the window opens the recording of a failed case."""
    config = RunConfig(lecture, verdict.case.algorithm, "async", 2, exercises=folder)
    session = Session(config, verdict.evidence.recording)
    session.start()
    settled(session)
    assert session.close()
    return session.snapshot.step


def text_of(sentence):
    return "".join(part.text for part in sentence).lower()


def test_the_reported_failure_leads_although_the_run_is_a_deadlock(app, tmp_path, snapshot):
    mutant = next(other for other in load_mutants(1) if other.name == "news_are_not_passed_on")
    submission = Submission(1, mutant.write(tmp_path), out=tmp_path / "out")
    verdict = grade_case(mutant.select_cases(load_cases(1))[0], submission)
    step = open_recording(verdict, 1, tmp_path)
    assert text_of(step.failure.sentence) == verdict.happened
    assert step.failure.title == snapshot
    labels = list_indicator_labels(step.lights, has_ended=True)
    assert any(step.failure.title in label.text for label in labels)
    assert all(label.text in str(verdict.evidence.played) for label in labels)


def test_the_reported_failure_is_named_after_a_print_was_added(app, tmp_path):
    verdict = verdicts(handed_in(tmp_path, says="self.index", out=tmp_path / "out"))[0]
    handed_in(tmp_path, says="self.index", then="print('here')")
    step = open_recording(verdict, 0, tmp_path)
    assert verdict.happened in text_of(step.sentence)
    assert NOT_CHECKED in list_indicator_labels(step.lights, has_ended=True)[0].text


def test_graded_run_changes_no_file_but_those_that_the_user_saves(begin, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "grades.csv").write_text("mine")
    empties = "open('grades.csv', 'w').close()"
    verdict = verdicts(handed_in(tmp_path, empties, "self.index", out=tmp_path / "out"))[0]
    session = begin()
    for request in [("open", str(verdict.evidence.recording)), ("save", "saved.jsonl")]:
        session.request(*request)
        settled(session)
    assert verdict.happened in text_of(session.snapshot.step.failure.sentence)

    for request in [("open", "saved.jsonl"), ("go_to", 0), ("export", "run.html")]:
        session.request(*request)
        settled(session)
    assert (tmp_path / "run.html").is_file()
    assert (tmp_path / "grades.csv").read_text() == "mine"
