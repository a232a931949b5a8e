"""The instructor's HTML page about a class.

It lists the students whose grades need attention, and then shows the distribution of points, the
cases that fail most often, submissions with the same symptom, and equal files.
`ClassOverview.render` names these parts, and each has a section below.
"""

from __future__ import annotations

import statistics
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple
from urllib.parse import quote

from emulators.course.earlier_templates import ORIGINAL
from emulators.grading.cases.case import Case
from emulators.grading.grades import Concern, Grade, Status
from emulators.grading.outcome import Outcome
from emulators.grading.reports.equal_files import EqualFiles
from emulators.grading.reports.failure_groups import ClassMember, FailureGroup, FailureGroups
from emulators.grading.reports.html_parts import (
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
from emulators.grading.reports.text_report import RUN_LABEL, format_quantity
from emulators.grading.verdicts.report import Report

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
_COPY_SCRIPT = """<script>
document.addEventListener("click", async ({ target }) => {
  if (!target.matches(".copy")) return;
  const comment = target.previousElementSibling;
  getSelection().selectAllChildren(comment);
  await navigator.clipboard.writeText(comment.textContent);
  target.textContent = "Copied";
  setTimeout(() => (target.textContent = "Copy"), 2000);
});
</script>"""
"""Copies a comment to the clipboard. If the browser refuses, the comment is at least selected."""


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
        self._name_counts: Counter[str] = Counter()
        self._status_counts: Counter[Status] = Counter()
        self._outcome_counts: dict[str, Counter[Outcome]] = {case.name: Counter() for case in cases}
        self._totals: list[float] = []
        self._notes_by_status: dict[Status, list[_StudentNote]] = defaultdict(list)
        self._notes_by_concern: dict[Concern, list[_StudentNote]] = defaultdict(list)
        self._report_notes: list[_StudentNote] = []
        self._failure_groups = FailureGroups(lecture)
        self._equal_files: EqualFiles[ClassMember] = EqualFiles(lecture)

    def add(self, grade: Grade, report: Report, program: bytes, page: str) -> None:
        """Add a student's result.

        `program` is the graded source in UTF-8. `page` is the relative path of the student's own
        page, or empty if there is none.
        """
        student = grade.student
        member = ClassMember(student.name or student.submission, student.submission, page)
        self._name_counts[member.name] += 1
        self._status_counts[grade.status] += 1
        if grade.total is not None:
            self._totals.append(grade.total)
        for concern, reason in grade.concerns.items():
            self._notes_by_concern[concern].append(_StudentNote(member, reason))
        # A file that passes nothing may be the original course's template, handed in unchanged.
        if program and (report.template != ORIGINAL or report.counts[Outcome.PASSED]):
            self._equal_files.add(member, program, team=student.group)

        if grade.status is not Status.GRADED:
            note = grade.note.removeprefix(f"{grade.status}: ")
            self._notes_by_status[grade.status].append(_StudentNote(member, note))
            return
        if grade.points is None:  # No case has run, and the instructor has set the total.
            return

        if notes := [note for note in (report.note, *report.notes) if note]:
            self._report_notes.append(_StudentNote(member, "; ".join(notes)))
        for verdict in report.verdicts:
            self._outcome_counts[verdict.case.name][verdict.outcome] += 1
        self._failure_groups.add(member, report)

    def render(self) -> str:
        """Return the page as HTML."""
        body = [
            *self._render_student_lists(),
            *_render_points(self._totals, self._cases),
            *_render_case_table(self._cases, self._outcome_counts),
            *self._render_failure_groups(),
            *self._render_equal_files(),
            _COPY_SCRIPT,
        ]
        subtitle = format_quantity(self._status_counts.total(), "submission")
        return render_page(self._lecture, subtitle, self._render_header(), body)

    def _render_header(self) -> Iterator[str]:
        counts = self._status_counts
        statuses = [f"{counts[status]} {status}" for status in Status if counts[status]]
        yield f"<p><strong>{' · '.join(statuses)}</strong></p>"

        concerns = [
            f"{concern.value.lower()}: {len(self._notes_by_concern[concern])}"
            for concern in Concern
            if self._notes_by_concern[concern]
        ]
        if concerns:
            yield f"<p>Check before you publish the grades — {' · '.join(concerns)}</p>"

    # -- students who need attention

    def _render_student_lists(self) -> Iterator[str]:
        """Yield the students who have no grade, and then those whose grade should be checked."""
        for status in (Status.NEEDS_A_LOOK, Status.NOT_GRADED, Status.NO_PROGRAM):
            title = str(status).capitalize()
            is_urgent = status is Status.NEEDS_A_LOOK
            yield from self._render_student_list(title, self._notes_by_status[status], is_urgent)
        for concern in Concern:
            yield from self._render_student_list(concern.value, self._notes_by_concern[concern])
        yield from self._render_student_list("Graded with a note", self._report_notes)

    def _render_student_list(
        self, title: str, notes: list[_StudentNote], is_urgent: bool = False
    ) -> Iterator[str]:
        if not notes:
            return
        is_open = is_urgent or len(notes) <= _MAX_UNFOLDED_NAMES
        yield "<details open>" if is_open else "<details>"
        yield f'<summary><h2>{title}: {len(notes)}</h2></summary><ul class="card">'
        for note in notes:
            yield f"<li>{self._render_student_note(note)}</li>"
        yield "</ul></details>"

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
        yield "<h2>Files that are identical except for names and comments</h2>"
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


def _render_points(totals: list[float], cases: list[Case]) -> Iterator[str]:
    if not totals:
        return
    max_points = sum(case.points for case in cases if not case.bonus)
    yield '<h2>Points</h2><div class="card">'
    yield f"<p><strong>Median {statistics.median(totals):g}</strong>, mean "
    yield f"{statistics.fmean(totals):.1f}, from {min(totals):g} to {max(totals):g}; "
    yield f"{format_quantity(len(totals), 'student')}, with bonus points and decisions. "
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
        students = format_quantity(count, "student")
        tooltip = f"{students} with {start} to below {start + bar_width} points"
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
        yield _render_case_row(case, counts[case.name])
    yield "</table>"


def _render_case_row(case: Case, counts: Counter[Outcome]) -> str:
    caption = f" {escape_text(case.name)}, {format_quantity(case.points, 'point')}"
    if case.bonus:
        caption += " (bonus)"
    if case.hidden:
        caption += " (hidden)"
    if not_asked_count := counts[Outcome.NOT_ASKED]:
        caption += f" ({not_asked_count} {Outcome.NOT_ASKED})"

    bar_outcomes = (*_TABLE_OUTCOMES, Outcome.NOT_ASKED)
    bar = render_bar({outcome: counts[outcome] for outcome in bar_outcomes})
    cells = "".join(f"<td>{count or ''}</td>" for count in _list_columns(counts))
    return f"<tr><td>{escape_text(case.sentence)}<small>{caption}</small>{bar}</td>{cells}</tr>"


def _list_columns(counts: Counter[Outcome]) -> list[int]:
    return [counts[outcome] for outcome in _TABLE_OUTCOMES]
