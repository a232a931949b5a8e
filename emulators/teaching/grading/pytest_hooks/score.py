"""The score of a pytest session: one explanation for each cause, and the points of each lecture."""

from __future__ import annotations

import os
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

import pytest

from emulators.execution.course.catalog import current_course
from emulators.support.base.phrases import listed
from emulators.support.base.source_locations import display_path
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suite_files import find_copies
from emulators.teaching.grading.cases.suites import load_cases, load_hand_marked_tasks
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.pytest_hooks.collection import get_case, using_course_of
from emulators.teaching.grading.pytest_hooks.options import (
    get_exercises_folder,
    get_option,
    is_in_checkout,
    is_xdist_worker,
)
from emulators.teaching.grading.pytest_hooks.outcomes import GRADE_ATTRIBUTE, WIDTH_KEY, CaseGrade
from emulators.teaching.grading.reports import text_report
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.provided_changes import describe_provided_changes
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict

_Grades = dict[str, CaseGrade]
"""Grades by the names of their cases."""
_UNTRUNCATED_VERBOSITY = 2
"""Below this verbosity, pytest cuts the reason of a failure to the width of the terminal."""


def pytest_configure(config: pytest.Config) -> None:
    """Start keeping the score of this session. The workers of xdist leave that to their parent."""
    if not is_xdist_worker(config):
        config.pluginmanager.register(ScorePlugin(config))


class ScorePlugin:
    """Collects the grades of all cases, including those of xdist's workers, and shows points."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._has_collected_cases = False
        self._grades: dict[tuple[int, Path], _Grades] = {}
        """The grades of each lecture and suite."""
        self._ignored_paths: set[Path] = set()
        self._first_failures: dict[tuple[str, str], str] = {}
        """For each suite and cause, the name of the first test that has failed with it."""
        self._bonus_failures: dict[tuple[str, str], str] = {}
        """For each suite and cause, the explanation of the first bonus that it has cost."""
        self._summary_lines: list[str] = []

    def pytest_itemcollected(self, item: pytest.Item) -> None:
        """Notice that the session is about grading, even if it will not run any case."""
        self._has_collected_cases |= get_case(item) is not None

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Record the grade of a case, and shorten a failure whose cause is already explained."""
        grade: CaseGrade | None = getattr(report, GRADE_ATTRIBUTE, None)
        if grade is None:
            return
        suite_file = Path(grade["suite"])
        if grade["lecture"] is None:
            self._ignored_paths.add(suite_file)
            return
        self._grades.setdefault((grade["lecture"], suite_file), {})[grade["case"]] = grade

        cause = (grade["suite"], grade["cause"])
        if grade["bonus_failure"]:
            self._bonus_failures.setdefault(cause, grade["bonus_failure"])
        elif report.failed and grade["cause"]:
            _file, _line, name = report.location
            first_name = self._first_failures.setdefault(cause, name)
            if first_name != name:
                # A case that was tested and has failed may also have a mistake of its own.
                same = "probably the same" if grade["outcome"] == str(Outcome.FAILED) else "same"
                report.longrepr = f"{same} cause as {first_name}: {grade['summary']}"

    # -- At the end of the session

    @pytest.hookimpl(tryfirst=True)
    def pytest_sessionfinish(self, exitstatus: int) -> None:
        """Add up the points, for the terminal and for the file of ``--junitxml``."""
        all_verdicts: list[Verdict] = []
        all_hand_marked: dict[str, float] = {}
        is_complete = True
        lacks_tasks = False
        for (lecture, suite_file), grades in sorted(self._grades.items()):
            if not any(grade["outcome"] for grade in grades.values()):
                continue
            with using_course_of(suite_file):
                cases = load_cases(lecture)
                report = self._build_report(lecture, cases, grades)
                self._summary_lines.extend(self._summarize_lecture(report, cases, grades))
                self._ignored_paths |= find_copies(Path(current_course().folder))
            is_complete &= all(case.name in grades for case in cases)
            lacks_tasks |= report.exit_status != 0
            all_verdicts += report.verdicts
            for task, points in report.hand_marked.items():
                all_hand_marked[f"lecture {lecture}, {task}"] = points

        if all_verdicts and is_complete:
            # The total depends only on the points, so the submission of any lecture will do.
            total = Report(report.submission, tuple(all_verdicts), hand_marked=all_hand_marked)
            self._add_total_to_junit(total)
            self._add_total_to_last_line(total)
        if exitstatus == pytest.ExitCode.OK and lacks_tasks:
            self._summary_lines.append("Unfinished tasks are skipped; --require-all fails them.")

    def _build_report(self, lecture: int, cases: list[Case], grades: _Grades) -> Report:
        verdicts = []
        for case in cases:
            grade = grades.get(case.name)
            if not grade or not grade["outcome"]:
                continue
            verdict = Verdict(
                case,
                Outcome(grade["outcome"]),
                grade["happened"],
                notes=tuple(grade["notes"]),
                only_rule=grade["only_rule"],
            )
            verdicts.append(verdict)
        template = get_option(self._config, "--template") or ""
        submission = Submission(lecture, get_exercises_folder(self._config), rests_on=template)
        return Report(submission, tuple(verdicts), hand_marked=load_hand_marked_tasks(lecture))

    def _summarize_lecture(
        self, report: Report, cases: list[Case], grades: _Grades
    ) -> Iterator[str]:
        """Yield a lecture's points and notes. If it is the only one, add what is left to do."""
        run_count = sum(case.name in grades for case in cases)
        if run_count == len(cases):
            result = text_report.format_summary(report)
        else:
            counts = text_report.format_outcome_counts(report)
            result = f"no total, because only {run_count} of {len(cases)} cases ran: {counts}"
        yield f"Lecture {report.submission.lecture}: {result}"

        width = self._config.stash[WIDTH_KEY]
        if len(self._grades) == 1:
            yield from text_report.format_unimplemented(report, width)
        yield from text_report.format_notes(report, width)
        if ungraded_note := text_report.describe_ungraded_parts(report):
            yield f"  {ungraded_note}"
        if changes_note := describe_provided_changes(report.submission, cases):
            yield f"  {changes_note}"
        yield from {grade["locate_offer"] for grade in grades.values() if grade["locate_offer"]}

    def _add_total_to_junit(self, total: Report) -> None:
        points = text_report.format_total(total)
        unimplemented_count = total.counts[Outcome.NOT_YET_IMPLEMENTED]
        # pytest has no public way to get its JUnit plugin, so we recognize it by this method.
        for plugin in self._config.pluginmanager.get_plugins():
            if add_property := getattr(plugin, "add_global_property", None):
                add_property("points", points)
                add_property(str(Outcome.NOT_YET_IMPLEMENTED), unimplemented_count)

    def _add_total_to_last_line(self, total: Report) -> None:
        """Add the points to pytest's last line. There is no hook for that, so we wrap a method."""
        reporter: Any = self._config.pluginmanager.getplugin("terminalreporter")
        build_original_line = getattr(reporter, "build_summary_stats_line", None)
        if build_original_line is None:
            return
        points_part = (text_report.format_total(total), {"bold": True})

        def build_line_with_points() -> tuple[list[Any], str]:
            parts, color = build_original_line()
            return [*parts, points_part], color

        reporter.build_summary_stats_line = build_line_with_points

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_terminal_summary(self, terminalreporter: Any) -> Generator[None]:
        """Let pytest print the whole reason of each failed case, then print the points below."""
        options = self._config.option
        original_verbosity = options.verbose
        stats = terminalreporter.stats
        failures = stats.get("failed", []) + stats.get("error", [])
        if failures and all(hasattr(report, GRADE_ATTRIBUTE) for report in failures):
            options.verbose = max(original_verbosity, _UNTRUNCATED_VERBOSITY)
        try:
            yield
        finally:
            options.verbose = original_verbosity

        for cause, explanation in self._bonus_failures.items():
            if cause not in self._first_failures:
                terminalreporter.section("a bonus is missed, which fails nothing", yellow=True)
                terminalreporter.line(explanation)
        if self._summary_lines:
            terminalreporter.section("points")
        for line in self._summary_lines:
            terminalreporter.line(line)
        if self._ignored_paths:
            names = listed(sorted(display_path(str(path)) for path in self._ignored_paths))
            terminalreporter.line(f"Ignored, as a copy or as cases outside a suite: {names}")
        if (self._grades or self._has_collected_cases) and is_in_checkout():
            subject = "This graded" if self._grades else "These tests grade"
            python = "python" if os.name == "nt" else "python3"
            terminalreporter.line(f"{subject} the exercises; `{python} tests` tests the framework.")
