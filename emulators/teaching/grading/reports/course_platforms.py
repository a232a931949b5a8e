"""The report on a submission in the formats of build servers and course platforms.

Each format has a section, which begins with what the platform expects. `REPORT_FORMATS`, at the
end, lists them all.

Gradescope shows a hidden case once the grades are published. The two classrooms show everything at
once, so they get only its outcome and points. No platform's maximum includes the tasks that are
marked by hand, since no program can earn their points there.
"""

from __future__ import annotations

import math
import os
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import UTC, datetime
from fractions import Fraction
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

from emulators.support.base.usage_error import write_text
from emulators.teaching.grading.cases.hidden_summary import HiddenCases
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.json_report import encode_json, format_json
from emulators.teaching.grading.reports.student_page import render_local_page
from emulators.teaching.grading.reports.text_report import (
    describe_template,
    describe_ungraded_parts,
    format_case_points,
    format_summary,
    format_total,
    format_verdict,
)
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict

# -- Gradescope
# It describes its format under "Output format" in its autograder specifications. A bonus case has a
# maximum of 0 there, so that its points come on top.


def format_gradescope(report: Report) -> str:
    """Return a report as the text of Gradescope's results file."""
    return encode_json(build_gradescope_result(report))


def build_gradescope_result(report: Report) -> dict[str, Any]:
    """Return a report as a dictionary in the format of Gradescope."""
    return {
        "score": report.points,
        "execution_time": round(sum(verdict.seconds for verdict in report.verdicts)),
        "output": _format_gradescope_summary(report),
        "output_format": "text",
        "test_output_format": "text",
        "test_name_format": "text",
        "visibility": "visible",
        "tests": [_build_gradescope_test(verdict) for verdict in report.verdicts],
        "extra_data": {"lecture": report.submission.lecture},
    }


def _format_gradescope_summary(report: Report) -> str:
    """Return the summary that students see at once, which must not reveal hidden results."""
    hidden = HiddenCases.from_cases(verdict.case for verdict in report.verdicts)
    visible_verdicts = tuple(verdict for verdict in report.verdicts if not verdict.case.hidden)
    lines = []
    if visible_verdicts or not hidden.cases:
        lines.append(format_summary(replace(report, verdicts=visible_verdicts)))
    if hidden.cases:
        lines.append(f"{hidden} until the grades are published")
    lines.append(describe_ungraded_parts(report))
    lines.append(describe_template(report.template))
    lines.append(report.note)
    return "\n".join(line for line in lines if line)


def _build_gradescope_test(verdict: Verdict) -> dict[str, Any]:
    case = verdict.case
    heading = f"{verdict.outcome.label} ({format_case_points(verdict)})"
    test = {
        "score": verdict.points,
        "max_score": 0 if case.bonus else case.points,
        "status": "passed" if verdict.has_full_points else "failed",
        "name": _format_test_name(verdict),
        "output": f"{heading}\n{format_verdict(verdict)}".rstrip(),
        "tags": [case.algorithm],
        "visibility": "after_published" if case.hidden else "visible",
        "extra_data": {"case": case.name, "outcome": str(verdict.outcome)},
    }
    if case.task:
        test["number"] = case.task
    return test


# -- JUnit
# JUnit XML has no standard. We write the dialect of Ant's junit task and Maven Surefire, which
# Jenkins, GitLab and Azure document.


def format_junit(report: Report) -> str:
    """Return a report as JUnit XML."""
    testcases = [_build_junit_case(verdict, report) for verdict in report.verdicts]
    tag_counts = Counter(child.tag for testcase in testcases for child in testcase)
    seconds = sum(verdict.seconds for verdict in report.verdicts)
    root = ET.Element("testsuites")
    suite = ET.SubElement(
        root,
        "testsuite",
        name=f"lecture {report.submission.lecture}",
        tests=str(len(report.verdicts)),
        failures=str(tag_counts["failure"]),
        errors=str(tag_counts["error"]),
        skipped=str(tag_counts["skipped"]),
        time=f"{seconds:.3f}",
    )
    properties = ET.SubElement(suite, "properties")
    ET.SubElement(properties, "property", name="points", value=format_total(report))
    suite.extend(testcases)
    ET.indent(root)
    return '<?xml version="1.0" encoding="UTF-8"?>\n' + ET.tostring(root, "unicode") + "\n"


def _build_junit_case(verdict: Verdict, report: Report) -> ET.Element:
    case_element = ET.Element(
        "testcase",
        classname=f"lecture{report.submission.lecture}.{verdict.case.algorithm}",
        name=verdict.case.sentence,
        time=f"{verdict.seconds:.3f}",
    )
    if verdict.outcome is Outcome.PASSED:
        return case_element

    message = f"{verdict.outcome.label}: {verdict.happened_with_names}"
    if not report.is_failure(verdict):
        tag = "skipped"  # This is JUnit's only way to report a failed bonus without failing.
    elif verdict.outcome in (Outcome.FAILED, Outcome.NOT_YET_IMPLEMENTED):
        tag = "failure"
    else:
        tag = "error"
    outcome_element = ET.SubElement(case_element, tag, message=message)
    if tag != "skipped":
        outcome_element.set("type", str(verdict.outcome).replace(" ", "_"))
    if tag != "skipped" or verdict.outcome is Outcome.FAILED:
        outcome_element.text = format_verdict(verdict)
    return case_element


# -- GitHub Classroom
# It is discontinued, but its reporter, the GitHub Action
# classroom-resources/autograding-grading-reporter, needs no such service. It reads version 1 of an
# autograder's result in base64 from an environment variable. Bonus points come on top of
# `max_score`. Of a failed test, it prints only `name` and `test_code`. Its annotation adds up the
# scores, but the totals in its log are `max_score` times the share of tests that pass.


def format_classroom(report: Report) -> str:
    """Return a report as JSON for GitHub Classroom."""
    return encode_json(build_classroom_result(report))


def build_classroom_result(report: Report) -> dict[str, Any]:
    """Return a report as a dictionary in the format of GitHub Classroom."""
    tests = [_build_classroom_test(verdict) for verdict in _mask_hidden_cases(report)]
    if tests:  # The reporter prints its own totals right after this text.
        tests[-1]["test_code"] += (
            f"\n\nYour result: {format_total(report)}. "
            "The totals below may differ, because they count every case the same."
        )
    if any(verdict.is_grader_error for verdict in report.verdicts):
        status = "error"
    elif report.exit_status:
        status = "fail"
    else:
        status = "pass"
    return {"version": 1, "status": status, "max_score": report.max_case_points, "tests": tests}


def _build_classroom_test(verdict: Verdict) -> dict[str, Any]:
    if verdict.has_full_points:
        status = "pass"
    elif verdict.is_grader_error:
        status = "error"
    else:
        status = "fail"
    message = format_verdict(verdict)
    shown_text = verdict.case.name
    if status == "fail":
        shown_text += f"\n{verdict.outcome.label} ({format_case_points(verdict)})\n{message}"
    return {
        "name": _format_test_name(verdict),
        "status": status,
        "score": verdict.points,
        "message": message,
        "test_code": shown_text.rstrip(),
        "filename": "",
        "line_no": 0,
        "execution_time": f"{verdict.seconds:.3f}s",
    }


# -- Classroom 50
# It reads `result.json` in the schema `classroom50/result/v1`, and its runner passes the names of
# student and assignment in environment variables. Scores must be whole numbers that do not exceed
# their maximum. So all are multiplied if a case has a fraction of a point, and the maximum includes
# the bonus points.

_MAX_POINTS_DENOMINATOR = 400
"""This is enough for three quarters of any number of hundredths."""


def format_classroom50(report: Report) -> str:
    """Return a report as the text of Classroom 50's ``result.json``."""
    return encode_json(build_classroom50_result(report))


def build_classroom50_result(report: Report) -> dict[str, Any]:
    """Return a report as a dictionary in the format of Classroom 50."""
    denominators = []
    for verdict in report.verdicts:
        denominators.append(_to_fraction(verdict.case.points).denominator)
        denominators.append(_to_fraction(verdict.points).denominator)
    factor = math.lcm(*denominators)  # the smallest that makes all points whole numbers

    tests: list[dict[str, Any]] = [
        {
            "test-name": _format_test_name(verdict),
            "passed": verdict.has_full_points,
            "score": int(_to_fraction(verdict.points) * factor),
            "max-score": int(_to_fraction(verdict.case.points) * factor),
            "message": format_verdict(verdict),
        }
        for verdict in _mask_hidden_cases(report)
    ]
    return {
        "schema": "classroom50/result/v1",
        "classroom": os.getenv("CLASSROOM", ""),
        "assignment": os.getenv("ASSIGNMENT", ""),
        "assignment_type": os.getenv("ASSIGNMENT_TYPE", "individual"),
        "owner": os.getenv("OWNER") or os.getenv("USERNAME", ""),
        "submission": os.getenv("SUBMISSION_TAG", ""),
        "commit": os.getenv("COMMIT_URL", ""),
        "release": os.getenv("RELEASE_URL", ""),
        "review": os.getenv("REVIEW_URL") or os.getenv("COMMIT_URL", ""),
        "datetime": datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ"),
        "score": sum(test["score"] for test in tests),
        "max-score": sum(test["max-score"] for test in tests),
        "tests": tests,
    }


def _to_fraction(points: float) -> Fraction:
    """Return the fraction that a rounded number stands for, such as a third for 0.3333."""
    return Fraction(points).limit_denominator(_MAX_POINTS_DENOMINATOR)


# -- what the platforms share


def _format_test_name(verdict: Verdict) -> str:
    """Return the name of a case for a platform that knows only the outcomes passed and failed."""
    if verdict.outcome is Outcome.NOT_ASKED:
        return f"Not asked: {verdict.case.sentence}"
    return verdict.case.sentence


def _mask_hidden_cases(report: Report) -> Iterator[Verdict]:
    """Yield the verdicts of a report. A hidden case keeps only its outcome and its points."""
    hidden_count = 0
    for verdict in report.verdicts:
        if verdict.case.hidden:
            hidden_count += 1
            masked_case = replace(
                verdict.case, name=f"hidden_{hidden_count}", sentence=f"Hidden case {hidden_count}"
            )
            yield Verdict(
                masked_case, verdict.outcome, seconds=verdict.seconds, only_rule=verdict.only_rule
            )
        else:
            yield verdict


# -- all formats

REPORT_FORMATS: dict[str, Callable[[Report], str]] = {
    "json": format_json,
    "junit": format_junit,
    "gradescope": format_gradescope,
    "classroom": format_classroom,
    "classroom50": format_classroom50,
    "html": render_local_page,
}
"""The function that produces each format, by the name of its command-line option."""
PLATFORM_FORMATS = ("gradescope", "classroom", "classroom50")
"""The formats from which a course platform takes a student's points."""


def write_report(report: Report, form: str, path: Path) -> None:
    """Write a report in the format `form`, a key of `REPORT_FORMATS`. Raises `UsageError`."""
    format_report = REPORT_FORMATS[form]
    write_text(path, format_report(report))
