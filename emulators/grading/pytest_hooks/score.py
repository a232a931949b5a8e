"""Score of a pytest session: one failure for each cause, and the points of each lecture."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

import pytest

from emulators.base.outcomes import NOT_IMPLEMENTED, outcome_name
from emulators.course.catalog import current_course
from emulators.grading.cases.suite_files import parse_lecture_number
from emulators.grading.cases.suites import load_cases
from emulators.grading.outcome import Outcome
from emulators.grading.pytest_hooks.collection import in_course_of
from emulators.grading.pytest_hooks.options import option
from emulators.grading.pytest_hooks.outcomes import GRADE, Grade
from emulators.grading.reports import text_report
from emulators.grading.submission import Submission
from emulators.grading.verdicts.provided_changes import describe_provided_changes
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

SAME_CAUSE = "with the same cause"
"""How pytest counts the cases that a failure has already explained."""


class Score:
    """Plugin that sees the reports of all cases, also those of xdist's workers."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._grades: dict[str, dict[str, Grade]] = {}
        self._first_failures: dict[tuple[str, str], str] = {}
        self._lines: list[str] = []

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> Generator[None]:
        """Keep the grade of a case, and skip a failure whose cause is known already."""
        grade: Grade | None = getattr(report, GRADE, None)
        if grade and not hasattr(self._config, "workerinput"):
            self._grades.setdefault(grade["suite"], {})[grade["case"]] = grade
            if report.failed and grade["cause"]:
                cause = grade["suite"], grade["cause"]
                first = self._first_failures.setdefault(cause, report.nodeid)
                if first != report.nodeid:
                    outcome = Outcome(grade["outcome"] or Outcome.COULD_NOT_RUN)
                    words = f"{outcome.label}, as {first}: {grade['happened']}"
                    report.outcome, grade["follows"] = "skipped", True
                    report.longrepr = (grade["suite"], (report.location[1] or 0) + 1, words)
        return (yield)

    def pytest_report_teststatus(self, report: pytest.TestReport) -> tuple[str, str, str] | None:
        """Count the skipped cases by the reason for which they were skipped."""
        grade: Grade | None = getattr(report, GRADE, None)
        if not grade or not report.skipped:
            return None
        word = outcome_name(grade["outcome"]) or "not graded"
        if word == NOT_IMPLEMENTED:
            return word, "t", word.upper()
        word, letter = (SAME_CAUSE, "f") if grade["follows"] else (word, "s")
        return word, letter, word.upper()

    @pytest.hookimpl(tryfirst=True)
    def pytest_sessionfinish(self) -> None:
        """Add up the points, for the terminal and for the file of ``--junitxml``."""
        verdicts: list[Verdict] = []
        for file in sorted(
            map(Path, self._grades), key=lambda file: parse_lecture_number(file) or 0
        ):
            with in_course_of(file):
                report, lacking = self._report(file)
                self._lines += self._summary(report, lacking) if report.verdicts else ()
            verdicts += report.verdicts
        if verdicts:
            self._show_total(Report(report.submission, tuple(verdicts)))

    def _report(self, file: Path) -> tuple[Report, int]:
        """Return the report on the cases of a suite that have run, and how many have not."""
        lecture, grades = parse_lecture_number(file) or 0, self._grades[str(file)]
        cases = load_cases(lecture)
        verdicts = tuple(
            Verdict(
                case,
                Outcome(grade["outcome"]),
                grade["happened"],
                notes=tuple(grade["notes"]),
                only_rule=grade["only_rule"],
            )
            for case in cases
            if (grade := grades.get(case.name)) and grade["outcome"]
        )
        folder = Path(option(self._config, "--exercises") or current_course().exercises_folder)
        return Report(Submission(lecture, folder), verdicts), len(cases) - len(grades)

    def _summary(self, report: Report, lacking: int) -> Iterator[str]:
        """Return the lines about one lecture; if it is the only one, with what is left to do."""
        lecture = report.submission.lecture
        left_out = f"; {lacking} more did not run" if lacking > 0 else ""
        yield f"Lecture {lecture}: {text_report.format_summary(report)}{left_out}"
        if len(self._grades) == 1:
            undone = Outcome.NOT_YET_IMPLEMENTED
            yield from text_report.format_reasons(v for v in report.verdicts if v.outcome is undone)
        yield from text_report.format_notes(report)
        if words := text_report.describe_hidden_cases(report):
            yield f"  {words}"
        if note := describe_provided_changes(report.submission, load_cases(lecture)):
            yield f"  {note}"

    def _show_total(self, total: Report) -> None:
        """Put the sum of all points into pytest's last line and into its JUnit file."""
        points, undone = text_report.format_total(total), total.counts[Outcome.NOT_YET_IMPLEMENTED]
        for plugin in self._config.pluginmanager.get_plugins():
            if add_to_junit := getattr(plugin, "add_global_property", None):
                add_to_junit("points", points)
                add_to_junit(str(Outcome.NOT_YET_IMPLEMENTED), undone)
        reporter: Any = self._config.pluginmanager.getplugin("terminalreporter")
        if counted := getattr(reporter, "build_summary_stats_line", None):

            def with_points() -> tuple[list[Any], str]:
                parts, color = counted()
                return [*parts, (points, {"bold": True})], color

            reporter.build_summary_stats_line = with_points

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_terminal_summary(self, terminalreporter: Any) -> Generator[None]:
        """Print the points of each lecture, below the whole reason of each failure."""
        options, failures = self._config.option, terminalreporter.stats.get("failed", [])
        verbosity = options.verbose
        if failures and all(hasattr(report, GRADE) for report in failures):
            options.verbose = max(verbosity, 2)  # else pytest drops what does not fit the line
        try:
            yield
        finally:
            options.verbose = verbosity
        if self._lines:
            terminalreporter.section("points")
        for line in self._lines:
            terminalreporter.line(line)


def pytest_configure(config: pytest.Config) -> None:
    """Begin the score of a session."""
    config.pluginmanager.register(Score(config))
