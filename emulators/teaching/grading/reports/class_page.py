"""The instructor's HTML page about a class.

It begins with the `student_table` and the `reasons` to look at grades. Then it shows the
distribution of points, the cases that fail most often, submissions with the same symptom, and equal
files. `ClassOverview.render` names these parts.
"""

from __future__ import annotations

import statistics
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote

from emulators.execution.course.earlier_templates import ORIGINAL
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grades import Grade, Status, Student
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports import reasons
from emulators.teaching.grading.reports.equal_files import EqualFiles
from emulators.teaching.grading.reports.failure_groups import (
    ClassMember,
    FailureGroup,
    FailureGroups,
)
from emulators.teaching.grading.reports.html_parts import (
    escape_text,
    get_css_class,
    render_bar,
    render_chain,
    render_details_tag,
    render_page,
    render_row,
    render_run,
    render_terms,
)
from emulators.teaching.grading.reports.student_table import (
    NO_SUBMISSION,
    OUTCOME_CODES,
    TableRow,
    render_student_table,
)
from emulators.teaching.grading.reports.text_report import RUN_LABEL, format_quantity
from emulators.teaching.grading.verdicts.report import Report

_MAX_BARS = 21
_MAX_BAR_HEIGHT_REM = 8
_MAX_UNFOLDED_NAMES = 12
_TABLE_OUTCOMES = (
    Outcome.FAILED,
    Outcome.COULD_NOT_RUN,
    Outcome.NOT_YET_IMPLEMENTED,
    Outcome.PASSED,
)
"""The columns of the table of cases. Its rows are sorted by them, in this order."""


class _StudentNote(NamedTuple):
    """An entry in a list of students, with the text that follows the name."""

    member: ClassMember
    text: str


class ClassOverview:
    """Collects the results of a class one student at a time, and renders the instructor's page.

    It stores only what the page shows, so that a large class need not be held in memory.
    """

    def __init__(self, lecture: int, cases: list[Case]) -> None:
        self._lecture = lecture
        self._cases = cases
        self._grades: list[Grade] = []
        self._absent_students: list[Student] = []
        self._members: dict[str, ClassMember] = {}
        """Everybody on the page, by the name of their submission."""
        self._name_counts: Counter[str] = Counter()
        self._outcome_codes: dict[str, str] = {}
        """The outcomes of each submission whose cases count."""
        self._outcome_counts: dict[str, Counter[Outcome]] = {case.name: Counter() for case in cases}
        self._failure_groups = FailureGroups(lecture)
        self._equal_files: EqualFiles[ClassMember] = EqualFiles(lecture)

    def add(self, grade: Grade, report: Report, program: bytes, page: str) -> None:
        """Add the result of a submission.

        `program` is the graded source in UTF-8. `page` is the relative path of the student's own
        page, or empty if there is none.
        """
        student = grade.student
        member = self._add_member(student, page)
        self._grades.append(grade)
        # A file that passes nothing may be the original course's template, handed in unchanged.
        if program and (report.template != ORIGINAL or report.counts[Outcome.PASSED]):
            self._equal_files.add(member, program, team=student.group)
        if not program or grade.points is None:  # No case has run, or none can be trusted.
            return

        codes = {}
        for verdict in report.verdicts:
            self._outcome_counts[verdict.case.name][verdict.outcome] += 1
            codes[verdict.case.name] = OUTCOME_CODES[verdict.outcome]
        self._outcome_codes[student.submission] = "".join(
            codes.get(case.name, "-") for case in self._cases
        )
        self._failure_groups.add(member, report)

    def add_sharer(self, grade: Grade, page: str) -> None:
        """Add a student who has the grade of another submission, whose cases count only once."""
        self._add_member(grade.student, page)
        self._grades.append(grade)

    def add_absent_students(self, students: Iterable[Student]) -> None:
        """Add the students of the sheet who have no grade."""
        for student in students:
            self._add_member(student, page="")
            self._absent_students.append(student)

    def _add_member(self, student: Student, page: str) -> ClassMember:
        member = ClassMember(student.name or student.submission, student.submission, page)
        self._members[student.submission] = member
        self._name_counts[member.name] += 1
        return member

    def render(self) -> str:
        """Return the page as HTML."""
        entries = reasons.list_reasons(self._grades)
        script = Path(__file__).with_name("class_page.js").read_text(encoding="utf-8")
        style = Path(__file__).with_name("class_page.css").read_text(encoding="utf-8")
        body = [
            *render_student_table(self._list_table_rows()),
            *self._render_reasons(entries),
            *_render_points(self._grades),
            *_render_case_table(self._cases, self._outcome_counts),
            *self._render_failure_groups(),
            *self._render_equal_files(),
            f'<script type="module">\n{script}</script>',
        ]
        header = self._render_header(len(entries))
        return render_page(self._lecture, "Class overview", header, body, style)

    def _render_header(self, reason_count: int) -> Iterator[str]:
        counts = Counter(grade.status for grade in self._grades)
        statuses = [f"{status}: {counts[status]}" for status in Status if counts[status]]
        if self._absent_students:
            statuses.append(f"{NO_SUBMISSION}: {len(self._absent_students)}")
        yield f"<p><strong>{' · '.join(statuses)}</strong></p>"

        links = []
        if reason_count:
            links.append(f'<a href="#reasons">{reason_count} to look at</a>')
        if similar_count := sum(map(len, self._equal_files.list_groups())):
            links.append(f'<a href="#similar">{similar_count} with similar programs</a>')
        if links:
            yield f"<p>Before you publish the grades: {' · '.join(links)}</p>"

    # -- the students

    def _list_table_rows(self) -> list[TableRow]:
        rows = [TableRow(student, self._link_to(student)) for student in self._absent_students]
        for grade in self._grades:
            outcomes = self._outcome_codes.get(grade.student.submission, "")
            rows.append(TableRow(grade.student, self._link_to(grade.student), grade, outcomes))
        return rows

    def _render_reasons(self, entries: list[tuple[Grade, str]]) -> Iterator[str]:
        if not entries:
            return
        yield f'<h2 id="reasons">{reasons.HEADING}: {len(entries)}</h2>'
        yield '<ul class="card scroll" tabindex="0">'
        for grade, text in entries:
            note = _StudentNote(self._members[grade.student.submission], text)
            yield f"<li>{self._render_student_note(note)}</li>"
        yield "</ul>"

    # -- submissions that are alike

    def _render_failure_groups(self) -> Iterator[str]:
        """Yield the groups of students with the same mistake, and then with the same omission."""
        mistakes = []
        omissions = []
        for group in self._failure_groups.list_groups():
            if group.outcome is Outcome.NOT_YET_IMPLEMENTED:
                omissions.append(group)
            else:
                mistakes.append(group)

        if mistakes:
            yield from self._render_mistakes(mistakes)
        if omissions:
            yield "<h2>Parts that were not implemented</h2>"
            for group in omissions:
                yield from self._render_group(group)

    def _render_mistakes(self, groups: list[FailureGroup]) -> Iterator[str]:
        """Yield the symptoms that several students share, and fold away those of only one."""
        yield "<h2>Submissions with the same symptom</h2>"
        yield "<p>Grouped by the case that fails and the wording of its failure, or by the "
        yield "exception, ignoring numbers. <strong>The mistakes behind one symptom may "
        yield "differ.</strong> A student can be in several groups.</p>"

        shared_groups = [group for group in groups if len(group.members) > 1]
        for index, group in enumerate(shared_groups):
            yield from self._render_group(group, is_open=index == 0)

        single_groups = [group for group in groups if len(group.members) == 1]
        if single_groups:
            symptoms = format_quantity(len(single_groups), "symptom")
            yield render_details_tag("fold", is_open=not shared_groups)
            yield f"<summary>{symptoms} that only one student has</summary>"
            for group in single_groups:
                yield from self._render_group(group)
            yield "</details>"

    def _render_group(self, group: FailureGroup, is_open: bool = False) -> Iterator[str]:
        """Yield a foldable section with a group's members, a comment to copy, and an example."""
        title = group.reason if group.is_uniform else f"For example: {group.reason}"
        size = format_quantity(len(group.members), "student")
        row = render_row(group.outcome, title, small=group.sentence, figure=size)
        yield render_details_tag(f"case {get_css_class(group.outcome)}", is_open)
        yield f'<summary>{row}</summary><div class="about">'

        comment = f'<span>{escape_text(group.comment)}</span>\n<button class="copy">Copy</button>'
        terms = {"who": self._render_members(group), "comment": comment}
        example = group.example
        if example is not None:
            reason = escape_text(example.verdict.happened_with_names)
            terms["example"] = f"{self._render_link(example.member)}: {reason}"
            terms[RUN_LABEL] = escape_text(example.evidence.run)
        yield render_terms(terms)
        if example is not None:
            yield from render_chain(example.evidence)
            # A group that starts unfolded keeps its player folded, so that the page stays short.
            yield from render_run(example.evidence, is_open=not is_open)
        yield "</div></details>"

    def _render_members(self, group: FailureGroup) -> str:
        members = sorted(group.members)
        notes = [_StudentNote(member, group.describe_member(member)) for member in members]
        if not any(note.text for note in notes):
            return self._render_names(members)
        return _join_and_fold([self._render_student_note(note) for note in notes], "<br>")

    def _render_equal_files(self) -> Iterator[str]:
        yield '<h2 id="similar">Similar programs: identical except for names and comments</h2>'
        yield (
            "<p>This list is for review and is not a verdict: a short task has few solutions. "
            "Layout, order,"
        )
        yield "strings and the template are ignored. Files that add little to the template, and"
        yield "files from the same group, are not listed."
        yield f"Compared: {format_quantity(self._equal_files.compared_count, 'file')}."
        if self._equal_files.skipped_count:
            skipped_files = format_quantity(self._equal_files.skipped_count, "file")
            yield f"Not compared: {skipped_files} with a syntax error or of unusual size."

        yield '</p><ul class="card">'
        groups = self._equal_files.list_groups()
        for members in groups:
            yield f"<li>{self._render_names(members)}</li>"
        if groups:
            yield "</ul>"
        else:
            yield "<li>None were found among the files that were compared.</li></ul>"

    # -- names of students

    def _render_student_note(self, note: _StudentNote) -> str:
        return f"{self._render_link(note.member)} <small>{escape_text(note.text)}</small>"

    def _render_names(self, members: Iterable[ClassMember]) -> str:
        links = [self._render_link(member) for member in sorted(members)]
        return _join_and_fold(links, " · ")

    def _link_to(self, student: Student) -> str:
        return self._render_link(self._members[student.submission])

    def _render_link(self, member: ClassMember) -> str:
        """Return a student's name as a link to their page. Namesakes also show their submission."""
        name = member.name
        if self._name_counts[member.name] > 1:
            name += f" ({member.submission})"
        if not member.page:
            return escape_text(name)
        url = quote(member.page, errors="replace")
        return f'<a href="{url}">{escape_text(name)}</a>'


def _join_and_fold(items: list[str], separator: str) -> str:
    visible_html = separator.join(items[:_MAX_UNFOLDED_NAMES])
    folded_items = items[_MAX_UNFOLDED_NAMES:]
    if not folded_items:
        return visible_html
    summary = f"<summary>and {len(folded_items)} more</summary>"
    return f'{visible_html}<details class="fold">{summary}{separator.join(folded_items)}</details>'


# -- the distribution of points


def _render_points(grades: list[Grade]) -> Iterator[str]:
    totals = [grade.total for grade in grades if grade.total is not None]
    if not totals:
        return
    max_points = grades[0].most
    yield '<h2>Points</h2><div class="card">'
    yield f"<p><strong>Median {statistics.median(totals):g}</strong>, mean "
    yield f"{statistics.fmean(totals):.1f}, from {min(totals):g} to {max(totals):g}; "
    yield f"{format_quantity(len(totals), 'total')}, with bonus points and decisions. "
    yield f"The maximum without bonus is {max_points:g}.</p>"
    yield '<ol class="histogram">'
    yield from _render_histogram_bars(totals, max_points)
    yield "</ol><small>Each bar counts from its number up to the next. "
    yield "The colored bar contains the median.</small></div>"


def _render_histogram_bars(totals: list[float], max_points: float) -> Iterator[str]:
    """Yield the bars of a histogram of totals that reaches at least from 0 to `max_points`."""
    lowest = min(0, *totals)
    highest = max(max_points, *totals)
    bar_width = _choose_bar_width(highest - lowest)
    counts_by_bar = Counter(total // bar_width for total in totals)
    max_count = max(counts_by_bar.values())
    median_bar = statistics.median(totals) // bar_width

    for bar in range(int(lowest // bar_width), int(highest // bar_width) + 1):
        count = counts_by_bar[bar]
        start = bar * bar_width
        tooltip = f"{format_quantity(count, 'total')} from {start} to below {start + bar_width}"
        class_attribute = ' class="median"' if bar == median_bar else ""
        height = _MAX_BAR_HEIGHT_REM * count / max_count
        yield (
            f'<li{class_attribute} title="{tooltip}"><span>{count or ""}</span>'
            f'<i style="height: {height:.2f}rem"></i><small>{start}</small></li>'
        )


def _choose_bar_width(point_range: float) -> int:
    """Return the smallest of 1, 2, 5, 10, 20, 50, … that keeps a histogram within `_MAX_BARS`."""
    power_of_ten = 1
    while True:
        for factor in (1, 2, 5):
            width = factor * power_of_ten
            if point_range / width <= _MAX_BARS:
                return width
        power_of_ten *= 10


# -- the table of cases


def _render_case_table(cases: list[Case], counts: dict[str, Counter[Outcome]]) -> Iterator[str]:
    """Yield a table of the outcomes of each case, with the most often failed case first."""
    graded_cases = [case for case in cases if counts[case.name]]
    if not graded_cases:
        return
    graded_cases.sort(key=lambda case: _list_columns(counts[case.name]), reverse=True)
    headers = "".join(
        f'<th class="{get_css_class(outcome)}">{outcome.label}</th>' for outcome in _TABLE_OUTCOMES
    )
    yield (
        "<h2>The cases that fail most often</h2>"
        f'<table class="card"><tr><th>case</th>{headers}</tr>'
    )
    for case in graded_cases:
        yield _render_case_row(case, cases.index(case), counts[case.name])
    yield "</table>"


def _render_case_row(case: Case, index: int, counts: Counter[Outcome]) -> str:
    """Return the row of the case that has an `index` in the suite. A count leads to the names."""
    caption = f" {escape_text(case.name)}, {format_quantity(case.points, 'point')}"
    if case.bonus:
        caption += " (bonus)"
    if case.hidden:
        caption += " (hidden)"
    if not_asked_count := counts[Outcome.NOT_ASKED]:
        caption += f" ({not_asked_count} {Outcome.NOT_ASKED})"

    bar_outcomes = (*_TABLE_OUTCOMES, Outcome.NOT_ASKED)
    bar = render_bar({outcome: counts[outcome] for outcome in bar_outcomes})
    cells = ""
    for outcome in _TABLE_OUTCOMES:
        title = escape_text(f"Only those with “{outcome.label}” in: {case.sentence}")
        attributes = f'data-case="{index}" data-outcome="{OUTCOME_CODES[outcome]}" title="{title}"'
        link = f'<a href="#students" {attributes}>{counts[outcome]}</a>' if counts[outcome] else ""
        cells += f"<td>{link}</td>"
    return f"<tr><td>{escape_text(case.sentence)}<small>{caption}</small>{bar}</td>{cells}</tr>"


def _list_columns(counts: Counter[Outcome]) -> list[int]:
    return [counts[outcome] for outcome in _TABLE_OUTCOMES]
