"""A failure that has a run can be played in a report, and the player explains it."""

import json
import re
from dataclasses import replace

import pytest

from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.failures import evidence as evidence_module
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.outcome import Evidence, Failed, Outcome
from emulators.teaching.grading.reports.html_parts import render_run
from emulators.teaching.grading.reports.json_report import serialize_verdict
from emulators.teaching.grading.reports.student_page import render_local_page
from emulators.teaching.grading.reports.student_project import StudentProject
from emulators.teaching.grading.series import schedules
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.views.explanation.answer import Why, WhyLine, WhyStep
from emulators.views.visualization.description import EventRow, Step
from emulators.views.visualization.packing import pack_description, unpack_description
from emulators.views.visualization.story import Story
from tests.framework.command_line import command
from tests.framework.teaching.grading.small_submissions import CASES, handed_in, report, verdicts

RAISES = "{}['no such key']"
SENDS = "[self.medium.send(MessageStub(self.index, 0)) for _ in range({})]"
PLAYED = {"story": pack_description(("a run",))}


def submitted(folder, then, **options):
    return handed_in(folder, then, **options).for_case(CASES[0])


def evidence_of(series, *checks):
    with pytest.raises(Failed) as error:
        series.satisfy(*checks or ["none"])
    return error.value.evidence


def story_of(evidence):
    return unpack_description(evidence.played["story"], [Story, Step, EventRow])


def player_data_in(html):
    return json.loads(re.search(r'class="run">(.*)</script>', html)[1])


# -- which runs are played


def test_search_failure_is_played_at_the_steps_of_its_explanation(tmp_path):
    evidence = evidence_of(submitted(tmp_path, RAISES).schedules(devices=2))
    assert "found by search" in evidence.run
    assert story_of(evidence).start == evidence.trace().steps[-1].step


def test_violated_invariant_is_the_verdict_of_its_played_run(tmp_path):
    def nobody_is_done(devices):
        return not any(hasattr(device, "done") for device in devices)

    search = submitted(tmp_path, "self.done = 1").schedules(devices=2, invariants=[nobody_is_done])
    assert "nobody_is_done” does not hold" in evidence_of(search).played["end"]["text"]


@pytest.mark.parametrize("option", ["pages", "evidence"])
def test_search_failure_is_not_repeated_unless_a_page_is_wanted(tmp_path, monkeypatch, option):
    monkeypatch.delattr(schedules, "_build_page_data")
    search = submitted(tmp_path, RAISES, **{option: False}).schedules(devices=2)
    assert evidence_of(search).played is None


def test_repaired_run_is_played_with_its_repair(tmp_path):
    def repair(devices):
        for device in devices:
            device.key = "of the repair"

    runs = submitted(tmp_path, "{}[self.key]").runs(devices=(2,), seeds=1)
    evidence = evidence_of(replace(runs, repair=repair))
    assert "of the repair" in story_of(evidence).rows[-1].text


@pytest.mark.slow
def test_endless_loop_is_played(tmp_path):
    runs = submitted(tmp_path, "while True: pass").runs(devices=(2,), seeds=1)
    assert story_of(evidence_of(runs)).rows[-1].kind == "fail"


@pytest.mark.slow
def test_costly_run_is_played_from_its_beginning(tmp_path, monkeypatch):
    monkeypatch.setattr(evidence_module, "MAX_REPEATED_MESSAGES", 500)
    runs = submitted(tmp_path, SENDS.format(400)).runs(devices=(2,), seeds=1)
    story = story_of(evidence_of(runs, lambda run: "too many"))
    assert (story.steps[0].number, len(story.steps) < 200) == (0, True)
    assert "only the beginning of this run is played: it sends 802" in story.steps[-1].detail


@pytest.mark.slow
def test_attacked_run_is_played_although_its_repetition_idles_for_longer(tmp_path):
    mutant = next(other for other in load_mutants(19) if other.name == "commits_each_time")
    [case] = mutant.select_cases(load_cases(19))
    assert grade_case(case, Submission(19, mutant.write(tmp_path))).evidence.played


def test_short_run_is_played_beyond_its_failure(tmp_path):
    runs = submitted(tmp_path, f"{{0: {RAISES}}} if self.index == 0 else {SENDS.format(3)}")
    story = story_of(evidence_of(runs.runs(types=("sync",), devices=(2,), seeds=1)))
    assert story.start < story.steps[-1].number - 1
    assert [step.number for step in story.steps] == list(range(len(story.steps)))


def test_idle_rounds_do_not_crowd_out_the_played_steps(tmp_path):
    idles = "[self.medium.wait_for_next_round() for _ in range(600)]"
    submission = submitted(tmp_path, f"{idles}; {RAISES}")
    evidence = evidence_of(submission.runs(types=("sync",), devices=(2,), seeds=1, max_rounds=700))
    assert "send" in [row.kind for row in story_of(evidence).rows]
    assert "no such key" in evidence.played["end"]["text"]


@pytest.mark.slow
def test_end_of_a_long_run_keeps_the_step_numbers_of_the_explanation(tmp_path):
    [verdict] = verdicts(handed_in(tmp_path, f"{SENDS.format(600)}; {RAISES}"), CASES[:1])
    story = story_of(verdict.evidence)
    assert story.steps[0].number > 0
    assert story.start == verdict.why.lines[-1].step


# -- the explanation in the player


def test_player_of_a_local_page_has_the_explanation(tmp_path):
    page = render_local_page(report(handed_in(tmp_path, RAISES), CASES[:1]))
    assert RAISES in [line["code"].strip() for line in player_data_in(page)["why"]["lines"]]


def test_player_has_no_card_for_a_mere_location():
    why = Why(lines=(WhyLine("demo.py", 7, "run", code=""),))
    html = "".join(render_run(Evidence("PingPong", played=PLAYED, why=why), is_open=True))
    assert "why" not in player_data_in(html)


def test_explanation_for_a_student_has_no_folder_of_the_grader(tmp_path):
    step = WhyStep(f"It waits in {tmp_path}/demo.py.", printed=(str(tmp_path),))
    why = Why(steps=(step,), lines=(WhyLine("submission/demo.py", 7, "run", "pass"),))
    verdict = Verdict(CASES[0], Outcome.FAILED, evidence=Evidence("PingPong", why=why))
    project = StudentProject(0, "mine.py")
    [rewritten] = project.rewrite_report(Report(handed_in(tmp_path), (verdict,))).verdicts
    assert tmp_path.name not in str(rewritten.evidence.why)
    assert rewritten.evidence.why.lines[0].file == "mine.py"


@pytest.mark.parametrize("played", ["text", {}, {"story": 7}, {"story": {"types": [], "pool": 7}}])
def test_malformed_run_from_a_worker_is_not_played(played):
    verdict = Verdict(CASES[0], Outcome.FAILED, evidence=Evidence("PingPong"))
    data = {**serialize_verdict(verdict), "seconds": 0, "played": played}
    [parsed] = GradingRecord("ida", "", 0, "", [data]).to_report(CASES[:1]).verdicts
    assert parsed.evidence.played is None


def test_page_says_where_to_ask_why():
    evidence = Evidence("PingPong", replay="run", window="run --gui", played=PLAYED)
    assert "use the command “step through”" in "".join(render_run(evidence, is_open=True))


# -- a file without a run


def test_syntax_error_quotes_its_line(tmp_path):
    [verdict] = verdicts(handed_in(tmp_path, "if self.index = 0: pass"), CASES[:1])
    assert verdict.details == ("11  if self.index = 0: pass\n       ^\n",)
    assert "\n" not in verdict.happened


def test_syntax_error_shows_its_line_in_the_terminal(tmp_path):
    (tmp_path / "exercise1.py").write_text("if ready = 0: pass\n")
    out = command("grade", "--lecture", 1, "--exercises", tmp_path).out
    assert out.count("1  if ready = 0: pass\n") == 1
