"""The score of a pytest session: one failure for each cause, and the points of each lecture."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

import pytest

from emulators.base.outcomes import NOT_IMPLEMENTED, outcome_name
from emulators.grading.cases.suites import load_cases
from emulators.grading.outcome import Outcome
from emulators.grading.pytest_hooks.collection import get_lecture_number, using_course_of
from emulators.grading.pytest_hooks.options import get_exercises_folder, get_option, is_xdist_worker
from emulators.grading.pytest_hooks.outcomes import GRADE_ATTRIBUTE, CaseGrade, get_line_number
from emulators.grading.reports import text_report
from emulators.grading.submission import Submission
from emulators.grading.verdicts.provided_changes import describe_provided_changes
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

_UNTRUNCATED_VERBOSITY = 2
"""Below this verbosity, pytest cuts the reason of a failure to the width of the terminal."""


def pytest_configure(config: pytest.Config) -> None:
    """Start keeping the score of this session."""
    config.pluginmanager.register(ScorePlugin(config))


class ScorePlugin:
    """Collects the grades of all cases, including those of xdist's workers, and shows points."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._grades_by_suite: dict[str, dict[str, CaseGrade]] = {}
        self._first_failures: dict[tuple[str, str], str] = {}
        """For each suite and cause, the node id of the first test that has failed with it."""
        self._summary_lines: list[str] = []

    # -- After each test

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> Generator[None]:
        """Record the grade of a case, and skip a failure whose cause has already been reported."""
        grade: CaseGrade | None = getattr(report, GRADE_ATTRIBUTE, None)
        if grade and not is_xdist_worker(self._config):
            suite_grades = self._grades_by_suite.setdefault(grade["suite"], {})
            suite_grades[grade["case"]] = grade
            if report.failed and grade["cause"]:
                self._skip_if_repeated(report, grade)
        return (yield)

    def _skip_if_repeated(self, report: pytest.TestReport, grade: CaseGrade) -> None:
        """Turn a failure into a skip if an earlier test has failed with the same cause."""
        key = (grade["suite"], grade["cause"])
        first_node_id = self._first_failures.setdefault(key, report.nodeid)
        if first_node_id == report.nodeid:
            return
        outcome = Outcome(grade["outcome"]) if grade["outcome"] else Outcome.COULD_NOT_RUN
        reason = f"{outcome.label}, as {first_node_id}: {grade['happened']}"
        grade["follows"] = True
        report.outcome = "skipped"
        report.longrepr = (grade["suite"], get_line_number(report.location), reason)

    def pytest_report_teststatus(self, report: pytest.TestReport) -> tuple[str, str, str] | None:
        """Return the category, the letter and the word with which pytest shows a skipped case."""
        grade: CaseGrade | None = getattr(report, GRADE_ATTRIBUTE, None)
        if not grade or not report.skipped:
            return None
        category = outcome_name(grade["outcome"]) or "not graded"
        if category == NOT_IMPLEMENTED:
            return category, "t", category.upper()
        if grade["further_failures"]:
            return "also failed", "f", "ALSO FAILED"
        if grade["follows"]:
            return "with the same cause", "f", "WITH THE SAME CAUSE"
        return category, "s", category.upper()

    # -- At the end of the session

    @pytest.hookimpl(tryfirst=True)
    def pytest_sessionfinish(self) -> None:
        """Add up the points, for the terminal and for the file of ``--junitxml``."""
        suite_files = [Path(suite) for suite in self._grades_by_suite]
        all_verdicts: list[Verdict] = []
        for file in sorted(suite_files, key=get_lecture_number):
            with using_course_of(file):
                report = self._build_report(file)
                if report.verdicts:
                    self._summary_lines.extend(self._summarize_lecture(file, report))
                    self._summary_lines.extend(self._summarize_failures(file))
            all_verdicts += report.verdicts
        if all_verdicts:
            # The total depends only on the verdicts, so the submission of any lecture will do.
            total = Report(report.submission, tuple(all_verdicts))
            self._add_total_to_junit(total)
            self._add_total_to_last_line(total)

    def _build_report(self, suite_file: Path) -> Report:
        lecture = get_lecture_number(suite_file)
        grades = self._grades_by_suite[str(suite_file)]
        verdicts = []
        for case in load_cases(lecture):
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
        return Report(submission, tuple(verdicts))

    def _summarize_lecture(self, suite_file: Path, report: Report) -> Iterator[str]:
        """Yield a lecture's points and notes. If it is the only one, add what is left to do."""
        lecture = report.submission.lecture
        cases = load_cases(lecture)

        headline = f"Lecture {lecture}: {text_report.format_summary(report)}"
        missing_count = len(cases) - len(self._grades_by_suite[str(suite_file)])
        if missing_count > 0:
            headline += f"; {missing_count} more did not run"
        yield headline

        if len(self._grades_by_suite) == 1:
            yield from text_report.format_unimplemented(report)
        yield from text_report.format_notes(report)
        if hidden_note := text_report.describe_hidden_cases(report):
            yield f"  {hidden_note}"
        if changes_note := describe_provided_changes(report.submission, cases):
            yield f"  {changes_note}"

    def _summarize_failures(self, suite_file: Path) -> Iterator[str]:
        """Yield the headlines that no failed test has shown, and the offer to find the line."""
        grades = self._grades_by_suite[str(suite_file)].values()
        lines_by_symptom: dict[str, str] = {}
        for grade in grades:
            for symptom, line in grade["further_failures"].items():
                lines_by_symptom.setdefault(symptom, line)
        yield from lines_by_symptom.values()
        yield from {grade["locate_offer"] for grade in grades if grade["locate_offer"]}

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
        failures = terminalreporter.stats.get("failed", [])
        if failures and all(hasattr(report, GRADE_ATTRIBUTE) for report in failures):
            options.verbose = max(original_verbosity, _UNTRUNCATED_VERBOSITY)
        try:
            yield
        finally:
            options.verbose = original_verbosity

        if self._summary_lines:
            terminalreporter.section("points")
        for line in self._summary_lines:
            terminalreporter.line(line)
