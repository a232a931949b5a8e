"""The report of a failed case is its chain, and each cause is told once."""

import io
import json
import re
from dataclasses import replace

import pytest
from msgspec import structs

from emulators.api.suites import Submission
from emulators.support.base.source_locations import SourceLocation
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.grading.outcome import Evidence, FailureKind, Outcome
from emulators.teaching.grading.reports import json_report, terminal_layout, text_report
from emulators.teaching.grading.reports.course_platforms import REPORT_FORMATS
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.views.explanation.answer import Why, WhyLine, WhyStep
from tests.framework.teaching.grading.small_submissions import CASES, handed_in, report

FIRST, WAITING = CASES
SECOND = replace(FIRST, name="second", sentence="The second case.")
PASSED = Verdict(
    replace(FIRST, name="long", sentence="word " * 40), Outcome.PASSED, looked_at="7 runs"
)
BLOCKED = Verdict(WAITING, Outcome.COULD_NOT_RUN, "it has to pass first")


def failed(case, line, code="self.best = a < b"):
    lines = (WhyLine("demo.py", line, "merge", code, "a = 1", is_marked=True),)
    why = Why(steps=(WhyStep("device 1 gets an offer"),), lines=lines)
    evidence = Evidence("PingPong, sync, 2 devices", replay="again").with_why(why)
    return Verdict(case, Outcome.FAILED, f"{case.name} is wrong", evidence=evidence)


def report_of(*verdicts):
    return Report(Submission(0), verdicts)


def ending(*verdicts, in_full=False):
    return "\n".join(
        terminal_layout.format_failures_and_total(report_of(*verdicts), io.StringIO(), in_full)
    )


class Terminal(io.StringIO):
    def isatty(self):
        return True


def test_a_passed_case_takes_one_line_in_a_pipe(monkeypatch):
    monkeypatch.setenv("COLUMNS", "100")
    monkeypatch.setenv("NO_COLOR", "1")
    assert text_report.format_case_line(PASSED, io.StringIO()).split()[2:] == ["word"] * 40
    assert "\n" not in text_report.format_case_line(PASSED, io.StringIO())


def test_a_passed_case_is_wrapped_whole_in_a_terminal(monkeypatch):
    monkeypatch.setenv("COLUMNS", "100")
    monkeypatch.setenv("NO_COLOR", "1")
    text = text_report.format_case_line(PASSED, Terminal())
    assert text.split()[2:] == ["word"] * 40
    assert max(map(len, text.splitlines())) <= 100


def test_in_full_a_passed_case_says_what_was_checked():
    assert "(7 runs)" in text_report.format_case_line(PASSED, io.StringIO(), in_full=True)


def test_the_first_failure_is_told_last_and_alone_in_full():
    text = ending(failed(FIRST, 5), failed(SECOND, 9))
    assert text.index(f"{FIRST.name} is wrong") > text.index("second is wrong")
    assert text.count("self.best") == 1


def test_the_last_ten_rows_have_the_rule_the_headline_the_hint_and_the_points():
    table = "\n".join(f"row {number}" for number in range(30))
    first = replace(failed(FIRST, 5), happened=f"it is wrong\n{table}", hint="rule 7")
    first = replace(first, details=("word " * 200,))
    others = [failed(SECOND, 9), failed(replace(SECOND, name="third", task="2"), 9)]
    rows = ending(first, *others, undone("7"), undone(FIRST.task)).splitlines()
    screen = "\n".join(rows[-10:])
    assert re.search(rf"FAILED 0/2  {FIRST.sentence}\n  it is wrong\n  look at:  rule 7", screen)
    assert rows[-1].startswith("0 of 10 points")


def test_a_long_table_stands_above_the_verdict_without_its_headline():
    text = ending(replace(failed(FIRST, 5), happened="the logs differ" + "\nlog" * 7))
    assert "in detail:" + "\n    log" * 7 + "\n\nFAILED" in text
    assert text.count("the logs differ") == 1


SLIP = "In line 5 of demo.py, best is a method and was not called: write self.best()."


def with_why(verdict, **changes):
    why = structs.replace(verdict.evidence.why, **changes)
    return replace(verdict, evidence=verdict.evidence.with_why(why))


@pytest.mark.parametrize("in_full", [False, True])
def test_a_slip_stands_once_beside_the_verdict(in_full):
    note = f"in{SLIP.removeprefix('In').removesuffix('.')}"
    passed = replace(PASSED, notes=(note,))
    text = ending(passed, with_why(failed(FIRST, 5), sentence=SLIP), in_full=in_full)
    assert f"{FIRST.sentence}\n  {FIRST.name} is wrong\n  {SLIP}\n" in text
    assert text.count("was not called") == 1


def test_the_summary_for_pytest_has_the_slip_or_the_warning():
    verdict = failed(FIRST, 5)
    assert text_report.summarize_failure(with_why(verdict, sentence=SLIP)).endswith(SLIP)
    warned = replace(verdict, evidence=replace(verdict.evidence, warning="see line 3"))
    assert text_report.summarize_failure(warned).endswith("is wrong; see line 3")


def test_an_exception_in_a_later_case_stands_beside_the_verdict():
    error = "KeyError: 3, at demo.py, line 7, in run"
    later = Verdict(SECOND, Outcome.FAILED, error, blocker=FIRST.name)
    assert error in ending(failed(FIRST, 5), later).partition("FAILED")[2]


@pytest.mark.parametrize("in_full", [False, True])
def test_a_failure_of_several_cases_is_printed_once(in_full):
    first = failed(FIRST, 5)
    later = Verdict(SECOND, Outcome.FAILED, first.happened, blocker=FIRST.name)
    other_task = replace(first, case=replace(SECOND, name="third", task="2"), expected="Other.")
    assert ending(first, later, other_task, in_full=in_full).count(first.happened) == 1


@pytest.mark.parametrize(("columns", "width"), [("60", 60), ("80", 80), ("120", 120), ("", 80)])
@pytest.mark.parametrize("in_full", [False, True])
def test_a_report_is_wrapped_to_the_terminal_except_commands(monkeypatch, columns, width, in_full):
    monkeypatch.setenv("COLUMNS", columns)
    words = "a " * 90
    verdict = with_why(
        replace(failed(FIRST, 5), happened=f"{words}\n{words}", hint=words, notes=(words,)),
        sentence=words,
        steps=(WhyStep(words, effect=words, lines=(0,), printed=(words,)),),
        lines=(WhyLine("demo.py", 5, "merge", words, words),),
        notes=(words,),
    )
    verdict = replace(verdict, evidence=replace(verdict.evidence, replay=words))
    rows = ending(verdict, in_full=in_full).splitlines()
    rows.remove(f"  Step through it: {words} --gui")
    assert max(map(len, rows)) in (width - 1, width)


def test_a_short_continuation_of_the_headline_stays_in_the_verdict():
    text = ending(replace(failed(FIRST, 5), happened="it votes twice\nrule 2: vote once"))
    assert f"{FIRST.sentence}\n  it votes twice\n    rule 2: vote once\n" in text
    assert text.count("it votes twice") == 1


def test_notes_stand_between_the_steps_and_the_last_verdict():
    text = ending(replace(failed(FIRST, 5), notes=("line 3 has no effect",)))
    assert text.index("Turn by turn") < text.index("Note: line 3") < text.index("FAILED")


def test_a_verdict_is_wrapped_to_80_columns():
    words = "word " * 30
    verdict = Verdict(replace(FIRST, sentence=words), Outcome.FAILED, words, hint=words)
    assert max(len(row) for row in ending(verdict).splitlines()) <= 80


def test_in_full_a_failure_begins_with_its_verdict():
    text = ending(failed(FIRST, 5), in_full=True)
    assert text.index("FAILED") < text.index("Turn by turn")


def test_each_failing_task_gets_its_explanation():
    text = ending(failed(FIRST, 5), failed(replace(SECOND, task="2"), 9))
    assert text.count("self.best") == 2


def test_a_different_failure_in_the_same_lines_is_not_hidden():
    assert "second is wrong" in ending(failed(FIRST, 5), failed(SECOND, 5))


@pytest.mark.parametrize(("task", "is_second_last"), [(FIRST.task, True), ("later", False)])
def test_a_broken_rule_outranks_a_run_without_end_of_the_same_task(task, is_second_last):
    endless = replace(failed(FIRST, 5), failure_kind=FailureKind.NO_END)
    text = ending(endless, failed(replace(SECOND, task=task), 9))
    assert (text.index("second is wrong") > text.index(endless.happened)) == is_second_last


def test_failures_of_different_checks_in_the_same_lines_are_not_merged():
    first = replace(failed(FIRST, 5), happened="it has 3", expected="All agree.")
    second = replace(failed(SECOND, 5), happened="it has 4", expected="The value was proposed.")
    assert "it has 4" in ending(first, second)


def test_a_case_that_builds_on_a_failed_one_is_counted_and_the_page_has_its_headline():
    floods = [
        Verdict(SECOND, Outcome.FAILED, f"device {index} floods", blocker=FIRST.name)
        for index in (1, 2)
    ]
    text = ending(failed(FIRST, 5), *floods)
    assert "2 more cases fail too (see --show-all)." in text
    assert "floods" not in text
    assert "device 1 floods" in REPORT_FORMATS["html"](report_of(failed(FIRST, 5), *floods))


def undone(task):
    case = replace(FIRST, name=f"undone_{task}", task=task)
    return Verdict(case, Outcome.NOT_YET_IMPLEMENTED, f"write part {task}")


def test_tasks_that_are_not_begun_share_one_line():
    text = ending(failed(FIRST, 5), undone("7"), undone("8"))
    assert "Not implemented yet: tasks 7, 8" in text
    assert "write part" not in text


def test_without_a_failure_the_next_task_says_what_to_write():
    text = ending(PASSED, undone("7"), undone("8"))
    assert ("write part 7" in text, "write part 8" in text) == (True, False)


def test_a_task_that_is_begun_says_what_it_lacks():
    assert "write part 7" in ending(failed(replace(FIRST, task="7"), 5), undone("7"))


def test_in_full_every_missing_part_is_named():
    assert "write part 8" in ending(undone("7"), undone("8"), in_full=True)


@pytest.mark.parametrize(("other", "count"), [(undone("7"), 1), (failed(FIRST, 5), 0)])
def test_implemented_cases_are_listed_unless_one_has_failed(other, count):
    assert len(terminal_layout.format_case_list(report_of(PASSED, other), io.StringIO())) == count


def test_the_consequences_of_a_cause_are_only_counted():
    first = failed(FIRST, 5)
    text = ending(first, replace(first, case=SECOND), BLOCKED)
    assert (text.count("self.best"), text.count("Step through it: again --gui")) == (1, 1)
    assert "1 more case fails too (see --show-all); 1 more case waits for this one." in text
    assert "has to pass first" not in text


def test_in_full_a_case_that_is_shown_is_not_counted_as_one_more():
    first = failed(FIRST, 5)
    text = ending(first, replace(first, case=SECOND), BLOCKED, in_full=True)
    assert "  1 more case waits for this one." in text


def test_in_full_every_failed_case_is_told():
    assert ending(failed(FIRST, 5), failed(SECOND, 5), in_full=True).count("self.best") == 2


@pytest.mark.parametrize("form", REPORT_FORMATS)
def test_every_form_has_the_lines_of_a_chain(form):
    assert "self.best = a" in REPORT_FORMATS[form](report_of(failed(FIRST, 5)))


def test_a_page_shows_the_code_of_a_chain_as_text():
    assert "<img" not in REPORT_FORMATS["html"](report_of(failed(FIRST, 5, "x = '<img src=x>'")))


@pytest.mark.parametrize(
    ("verdict", "lines"),
    [
        (failed(FIRST, 5), [5]),
        (Verdict(FIRST, Outcome.FAILED, "no run"), []),
        (Verdict(FIRST, Outcome.FAILED, "raised", place=SourceLocation("demo.py", 7, "f")), [7]),
    ],
)
def test_a_failed_case_has_its_lines_in_json_also_after_it_was_stored(verdict, lines):
    stored = json.loads(json.dumps({**json_report.serialize_verdict(verdict), "seconds": 0}))
    (again,) = GradingRecord("somebody", "", 0, "", [stored]).to_report([FIRST]).verdicts
    assert [line["line"] for line in stored["why"]["lines"]] == lines
    assert json_report.serialize_verdict(again)["why"] == stored["why"]


def test_a_result_that_was_stored_without_a_chain_shows_its_events():
    stored = {**json_report.serialize_verdict(failed(FIRST, 5)), "seconds": 0}
    del stored["why"]
    stored["evidence"]["events"] = ["> round 1  device 0 sends Ping"]
    opened = GradingRecord("somebody", "", 0, "", [stored]).to_report([FIRST])
    assert all("device 0 sends Ping" in REPORT_FORMATS[form](opened) for form in REPORT_FORMATS)


def test_a_run_that_cannot_be_traced_says_so_and_keeps_its_grade(tmp_path, monkeypatch):
    traced = report(handed_in(tmp_path, says="self.index"))
    problem = Why(problem="The run could not be traced.")
    monkeypatch.setattr(
        "emulators.views.explanation.queries.explain", lambda *given, **named: problem
    )
    untraced = report(handed_in(tmp_path, says="self.index"))
    assert (untraced.points, untraced.counts) == (traced.points, traced.counts)
    assert ending(*untraced.verdicts).count("could not be traced") == 1


def test_a_long_reason_counts_what_was_cut_however_often_its_verdict_is_copied():
    verdict = Verdict(FIRST, Outcome.FAILED, "x" * 4_000)
    assert verdict.happened == "x" * 1_500 + " … and 2,500 characters more"
    assert replace(verdict, hint="another").happened == verdict.happened

    with_prefix = replace(verdict, happened=f"rule: {verdict.happened}")
    assert with_prefix.happened == "rule: " + "x" * 1_494 + " … and 2,506 characters more"
