"""Reports of a graded submission in the formats of build servers and course platforms.

JUnit XML: there is no standard. This is the form of Ant's junit task and Maven Surefire that
Jenkins, GitLab and Azure document.

Gradescope: its documentation of autograder specifications, "Output format". A bonus case has no
maximum of its own there: its points come on top.

GitHub Classroom: the result of an autograder, version 1, as the autograding reporter takes it
(education/autograding-grading-reporter): in base64, from the output ``result`` of a grading step.
Bonus points come on top of ``max_score``.

Classroom 50: ``result.json`` after ``classroom50/result/v1``. Its runner gives the names of student
and assignment in environment variables. Scores are whole numbers there, and none is above its
maximum: so all are multiplied if a case has a fraction of a point, and the maximum contains the
bonus points.

Gradescope shows a hidden case when the grades are published. The two classrooms show everything at
once, so they get its points only.
"""

from __future__ import annotations

import itertools
import json
import math
import os
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import datetime, timezone
from fractions import Fraction
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

from emulators.base.usage_error import write_text
from emulators.grading.cases.hidden_summary import HiddenCases
from emulators.grading.outcome import Outcome
from emulators.grading.reports import student_page
from emulators.grading.reports.json_report import format_json
from emulators.grading.reports.text_report import (
    describe_hidden_cases,
    describe_template,
    format_case_points,
    format_summary,
    format_total,
    format_verdict,
)
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict


def format_gradescope(report: Report) -> str:
    """Return a report as text in the format of Gradescope."""
    return json.dumps(build_gradescope_result(report), indent=2, ensure_ascii=False) + "\n"


def build_gradescope_result(report: Report) -> dict[str, Any]:
    """Return a report as a dictionary in the format of Gradescope."""
    return {
        "score": report.points,
        "execution_time": round(sum(verdict.seconds for verdict in report.verdicts)),
        "output": _gradescope_output(report),
        "output_format": "text",
        "test_output_format": "text",
        "test_name_format": "text",
        "visibility": "visible",
        "tests": [_gradescope_test(verdict) for verdict in report.verdicts],
        "extra_data": {"lecture": report.submission.lecture},
    }


def _gradescope_output(report: Report) -> str:
    """Return the summary that students read at once: it tells nothing of hidden cases' results."""
    hidden = HiddenCases.from_cases(verdict.case for verdict in report.verdicts)
    visible = tuple(verdict for verdict in report.verdicts if not verdict.case.hidden)
    lines = (
        format_summary(replace(report, verdicts=visible)) if visible or not hidden.cases else "",
        f"{hidden} until the grades are published"
        if hidden.cases
        else describe_hidden_cases(report),
        describe_template(report.template),
        report.note,
    )
    return "\n".join(filter(None, lines))


def _title(verdict: Verdict) -> str:
    """Return the name of a case for a platform that knows only passed and failed."""
    is_unasked = verdict.outcome is Outcome.NOT_ASKED
    return f"{'Not asked: ' * is_unasked}{verdict.case.sentence}"


def _gradescope_test(verdict: Verdict) -> dict[str, Any]:
    case = verdict.case
    heading = f"{verdict.outcome.label} ({format_case_points(verdict)})"
    test = {
        "score": verdict.points,
        "max_score": 0 if case.bonus else case.points,
        "status": "passed" if verdict.has_full_points else "failed",
        "name": _title(verdict),
        "output": f"{heading}\n{format_verdict(verdict)}".rstrip(),
        "tags": [case.algorithm],
        "visibility": "after_published" if case.hidden else "visible",
        "extra_data": {"case": case.name, "outcome": str(verdict.outcome)},
    }
    if case.task:
        test["number"] = case.task
    return test


_JUNIT_TAGS = {
    Outcome.FAILED: "failure",
    Outcome.COULD_NOT_RUN: "error",
    Outcome.FRAMEWORK_ERROR: "error",
    Outcome.SUITE_ERROR: "error",
    Outcome.NOT_YET_IMPLEMENTED: "skipped",
    Outcome.NOT_ASKED: "skipped",
}


def format_junit(report: Report) -> str:
    """Return a report as XML in the format of JUnit."""
    root = ET.Element("testsuites")
    suite = ET.SubElement(
        root,
        "testsuite",
        name=f"lecture {report.submission.lecture}",
        tests=str(len(report.verdicts)),
        failures=str(_count(report, "failure")),
        errors=str(_count(report, "error")),
        skipped=str(_count(report, "skipped")),
        time=f"{sum(verdict.seconds for verdict in report.verdicts):.3f}",
    )
    properties = ET.SubElement(suite, "properties")
    ET.SubElement(properties, "property", name="points", value=format_total(report))
    for verdict in report.verdicts:
        _add(suite, verdict, report)
    ET.indent(root)
    return '<?xml version="1.0" encoding="UTF-8"?>\n' + ET.tostring(root, "unicode") + "\n"


def _count(report: Report, tag: str) -> int:
    return sum(_junit_tag(verdict, report) == tag for verdict in report.verdicts)


def _junit_tag(verdict: Verdict, report: Report) -> str | None:
    tag = _JUNIT_TAGS.get(verdict.outcome)
    return "failure" if tag == "skipped" and verdict.is_failure(report.require_all) else tag


def _add(suite: ET.Element, verdict: Verdict, report: Report) -> None:
    case = verdict.case
    element = ET.SubElement(
        suite,
        "testcase",
        classname=f"lecture{report.submission.lecture}.{case.algorithm}",
        name=case.sentence,
        time=f"{verdict.seconds:.3f}",
    )
    tag = _junit_tag(verdict, report)
    if tag is None:
        return
    told = ET.SubElement(
        element, tag, message=f"{verdict.outcome.label}: {verdict.happened_with_names}"
    )
    if tag != "skipped":
        told.set("type", str(verdict.outcome).replace(" ", "_"))
        told.text = format_verdict(verdict)


def _masked(report: Report) -> Iterator[Verdict]:
    """Return the verdicts of a report; of a hidden case only the outcome and the points."""
    numbers = itertools.count(1)
    for verdict in report.verdicts:
        if verdict.case.hidden:
            number = next(numbers)
            case = replace(verdict.case, name=f"hidden_{number}", sentence=f"Hidden case {number}")
            yield Verdict(case, verdict.outcome, seconds=verdict.seconds)
        else:
            yield verdict


_CLASSROOM_STATUS = {
    Outcome.FRAMEWORK_ERROR: "error",
    Outcome.SUITE_ERROR: "error",
}


def format_classroom(report: Report) -> str:
    """Return a report as text in the format of GitHub Classroom."""
    return json.dumps(build_classroom_result(report), indent=2, ensure_ascii=False) + "\n"


def build_classroom_result(report: Report) -> dict[str, Any]:
    """Return a report as a dictionary in the format of GitHub Classroom."""
    tests = [_classroom_test(verdict) for verdict in _masked(report)]
    states = {test["status"] for test in tests}
    return {
        "version": 1,
        "status": next((state for state in ("error", "fail") if state in states), "pass"),
        "max_score": report.max_points,
        "tests": tests,
    }


def _classroom_test(verdict: Verdict) -> dict[str, Any]:
    return {
        "name": _title(verdict),
        "status": "pass"
        if verdict.has_full_points
        else _CLASSROOM_STATUS.get(verdict.outcome, "fail"),
        "score": verdict.points,
        "message": format_verdict(verdict),
        "test_code": verdict.case.name,
        "filename": "",
        "line_no": 0,
        "execution_time": f"{verdict.seconds:.3f}s",
    }


def format_classroom50(report: Report) -> str:
    """Return a report as text in the format of Classroom 50."""
    return json.dumps(build_classroom50_result(report), indent=2, ensure_ascii=False) + "\n"


def build_classroom50_result(report: Report) -> dict[str, Any]:
    """Return a report as a dictionary in the format of Classroom 50."""
    points = [_exact(verdict.case.points) for verdict in report.verdicts]
    points += [_exact(verdict.points) for verdict in report.verdicts]
    factor = math.lcm(*(one.denominator for one in points))
    tests = [_classroom50_test(verdict, factor) for verdict in _masked(report)]
    told = os.environ.get
    return {
        "schema": "classroom50/result/v1",
        "classroom": told("CLASSROOM", ""),
        "assignment": told("ASSIGNMENT", ""),
        "assignment_type": told("ASSIGNMENT_TYPE", "individual"),
        "owner": told("OWNER") or told("USERNAME", ""),
        "submission": told("SUBMISSION_TAG", ""),
        "commit": told("COMMIT_URL", ""),
        "release": told("RELEASE_URL", ""),
        "review": told("REVIEW_URL") or told("COMMIT_URL", ""),
        "datetime": datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ"),
        "score": sum(test["score"] for test in tests),
        "max-score": sum(test["max-score"] for test in tests),
        "tests": tests,
    }


def _exact(points: float) -> Fraction:
    """Return the exact fraction for a rounded number, such as a third for 0.3333."""
    return Fraction(points).limit_denominator(100)


def _classroom50_test(verdict: Verdict, factor: int) -> dict[str, Any]:
    return {
        "test-name": _title(verdict),
        "passed": verdict.has_full_points,
        "score": int(_exact(verdict.points) * factor),
        "max-score": int(_exact(verdict.case.points) * factor),
        "message": format_verdict(verdict),
    }


REPORT_FORMATS: dict[str, Callable[[Report], str]] = {
    "json": format_json,
    "junit": format_junit,
    "gradescope": format_gradescope,
    "classroom": format_classroom,
    "classroom50": format_classroom50,
    "html": student_page.render_local_page,
}
"""By the name of the option: what makes the text of the file."""
PLATFORM_FORMATS = ("gradescope", "classroom", "classroom50")
"""The forms by which others give points."""


def write_report(report: Report, form: str, path: Path) -> None:
    """Write a report to a file. Raises `UsageError` if that fails."""
    write_text(path, REPORT_FORMATS[form](report))
