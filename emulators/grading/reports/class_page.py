"""The instructor's page about a class: points, cases, groups by symptom, and equal files."""

from __future__ import annotations

import math
import statistics
from collections import Counter
from collections.abc import Iterable, Iterator
from urllib.parse import quote

from emulators.course.earlier_templates import ORIGINAL
from emulators.grading.cases.case import Case
from emulators.grading.grades import Concern, Grade, Status
from emulators.grading.outcome import Outcome
from emulators.grading.reports.equal_files import EqualFiles
from emulators.grading.reports.failure_groups import FailureGroups, Group, Member
from emulators.grading.reports.html_parts import (
    bar,
    chain,
    counted,
    escaped,
    page,
    row,
    run,
    style_of,
    terms,
)
from emulators.grading.verdicts.report import Report

_MOST_BARS = 21
_FEW = 12
"""A longer list of names is folded."""
_COLUMNS = (Outcome.FAILED, Outcome.COULD_NOT_RUN, Outcome.NOT_YET_IMPLEMENTED, Outcome.PASSED)
_COPY = """<script>
document.addEventListener("click", async ({ target }) => {
  if (!target.matches(".copy")) return;
  const comment = target.previousElementSibling;
  getSelection().selectAllChildren(comment);
  await navigator.clipboard.writeText(comment.textContent);
  target.textContent = "Copied";
  setTimeout(() => (target.textContent = "Copy"), 2000);
});
</script>"""
"""Copies a comment. Where the browser refuses, it is at least selected."""


class ClassOverview:
    """Collects what the page says, one student after another, and keeps no report."""

    def __init__(self, lecture: int, cases: list[Case]) -> None:
        self._lecture, self._cases = lecture, cases
        self._statuses: Counter[Status] = Counter()
        self._notes: dict[Status, list[tuple[Member, str]]] = {
            status: [] for status in (Status.NEEDS_A_LOOK, Status.NOT_GRADED, Status.NO_PROGRAM)
        }
        self._concerns: dict[Concern, list[tuple[Member, str]]] = {
            concern: [] for concern in Concern
        }
        self._noted: list[tuple[Member, str]] = []
        self._namesakes: Counter[str] = Counter()
        self._totals: list[float] = []
        self._outcomes: dict[str, Counter[Outcome]] = {case.name: Counter() for case in cases}
        self._groups = FailureGroups(lecture)
        self._equal: EqualFiles[Member] = EqualFiles(lecture)

    def add(self, grade: Grade, report: Report, program: bytes, page: str) -> None:
        """Take in a student. `program` is the graded source in UTF-8, `page` a relative path."""
        student = grade.student
        member = Member(student.name or student.submission, student.submission, page)
        self._namesakes[member.name] += 1
        self._statuses[grade.status] += 1
        if grade.total is not None:
            self._totals.append(grade.total)
        if grade.status is not Status.GRADED:
            self._notes[grade.status].append((member, grade.note.removeprefix(f"{grade.status}: ")))
        for concern, reason in grade.concerns.items():
            self._concerns[concern].append((member, reason))
        if grade.status is not Status.GRADED or grade.points is None:
            return
        if notes := "; ".join(filter(None, [report.note, *report.notes])):
            self._noted.append((member, notes))
        for verdict in report.verdicts:
            self._outcomes[verdict.case.name][verdict.outcome] += 1
        self._groups.add(member, report)
        if report.template != ORIGINAL or report.counts[Outcome.PASSED]:
            self._equal.add(member, program, student.group)

    def render(self) -> str:
        """Return the page as HTML."""
        counts = (
            f"{self._statuses[status]} {status}" for status in Status if self._statuses[status]
        )
        header = [f"<p><strong>{' · '.join(counts)}</strong></p>"]
        if concerns := [
            f"{concern.value.lower()}: {len(reasons)}"
            for concern, reasons in self._concerns.items()
            if reasons
        ]:
            header.append(f"<p>Check before you publish the grades — {' · '.join(concerns)}</p>")
        body = [
            *self._lists_of_students(),
            *self._distribution(),
            *self._table_of_cases(),
            *self._failures(),
            *self._equal_files(),
            _COPY,
        ]
        return page(self._lecture, counted(self._statuses.total(), "submission"), header, body)

    def _lists_of_students(self) -> Iterator[str]:
        """Return those who have no grade, and then those whose grade should be checked."""
        for status, notes in self._notes.items():
            is_urgent = status is Status.NEEDS_A_LOOK
            yield from self._list(str(status).capitalize(), notes, is_urgent)
        for concern, reasons in self._concerns.items():
            yield from self._list(concern.value, reasons)
        yield from self._list("Graded with a note", self._noted)

    def _list(
        self, title: str, entries: list[tuple[Member, str]], is_urgent: bool = False
    ) -> Iterator[str]:
        if not entries:
            return
        yield "<details open>" if is_urgent or len(entries) <= _FEW else "<details>"
        yield f'<summary><h2>{title}: {len(entries)}</h2></summary><ul class="card">'
        for member, text in entries:
            yield f"<li>{self._entry(member, text)}</li>"
        yield "</ul></details>"

    def _entry(self, member: Member, text: str) -> str:
        return f"{self._link(member)} <small>{escaped(text)}</small>"

    def _distribution(self) -> Iterator[str]:
        if not self._totals:
            return
        totals, most = self._totals, sum(case.points for case in self._cases if not case.bonus)
        median, lowest, highest = statistics.median(totals), min(0, *totals), max(most, *totals)
        step = _step(highest - lowest)
        counts = Counter(total // step for total in totals)
        yield '<h2>Points</h2><div class="card">'
        yield f"<p><strong>Median {median:g}</strong>, mean "
        yield f"{statistics.fmean(totals):.1f}, from {min(totals):g} to {max(totals):g}; "
        yield f"{counted(len(totals), 'student')}, with bonus points and decisions. "
        yield f"The maximum without bonus is {most:g}.</p>"
        yield '<ol class="histogram">'
        for place in range(int(lowest // step), int(highest // step) + 1):
            count, start = counts[place], place * step
            words = f"{counted(count, 'student')} with {start} to below {start + step} points"
            style = ' class="median"' if place == median // step else ""
            yield (
                f'<li{style} title="{words}"><span>{count or ""}</span>'
                f'<i style="height: {8 * count / max(counts.values()):.2f}rem"></i>'
                f"<small>{start}</small></li>"
            )
        yield "</ol><small>Each bar counts from its number up to the next. "
        yield "The colored bar contains the median.</small></div>"

    def _table_of_cases(self) -> Iterator[str]:
        def counts(case: Case) -> list[int]:
            return [self._outcomes[case.name][outcome] for outcome in _COLUMNS]

        cases = [case for case in self._cases if self._outcomes[case.name]]
        if not cases:
            return
        heads = "".join(
            f'<th class="{style_of(outcome)}">{outcome.label}</th>' for outcome in _COLUMNS
        )
        yield (
            "<h2>The cases that fail most often</h2><table "
            f'class="card"><tr><th>case</th>{heads}</tr>'
        )
        for case in sorted(cases, key=counts, reverse=True):
            outcomes = self._outcomes[case.name]
            marks = f" {escaped(case.name)}, {counted(case.points, 'point')}"
            marks += " (bonus)" * case.bonus + " (hidden)" * case.hidden
            if unasked := outcomes[Outcome.NOT_ASKED]:
                marks += f" ({unasked} {Outcome.NOT_ASKED})"
            shares = bar({outcome: outcomes[outcome] for outcome in (*_COLUMNS, Outcome.NOT_ASKED)})
            cells = "".join(f"<td>{count or ''}</td>" for count in counts(case))
            yield f"<tr><td>{escaped(case.sentence)}<small>{marks}</small>{shares}</td>{cells}</tr>"
        yield "</table>"

    def _failures(self) -> Iterator[str]:
        groups = self._groups.largest_first()
        open_parts = [group for group in groups if group.outcome is Outcome.NOT_YET_IMPLEMENTED]
        mistakes = [group for group in groups if group.outcome is not Outcome.NOT_YET_IMPLEMENTED]
        shared = [group for group in mistakes if len(group.members) > 1]
        if mistakes:
            yield "<h2>Submissions with the same symptom</h2>"
            yield "<p>Grouped by the case that fails and the wording of its failure, or by the "
            yield "exception, ignoring numbers. <strong>The mistakes behind one symptom may "
            yield "differ.</strong> A student can be in several groups.</p>"
        for group in shared:
            yield from self._group(group, is_open=group is shared[0])
        if single := mistakes[len(shared) :]:
            yield f'<details class="fold"{" open" * (not shared)}>'
            yield f"<summary>{counted(len(single), 'symptom')} that only one student has</summary>"
            yield from (line for group in single for line in self._group(group))
            yield "</details>"
        if open_parts:
            yield "<h2>Parts that were not implemented</h2>"
            yield from (line for group in open_parts for line in self._group(group))

    def _equal_files(self) -> Iterator[str]:
        found, left = self._equal.largest_first(), self._equal.not_compared
        yield "<h2>Files that are identical except for names and comments</h2>"
        yield (
            "<p>This list is for review and is not a verdict: a short task has few solutions. "
            "Layout, order,"
        )
        yield "strings and the template are ignored. Files that add little to the template, and"
        yield "files from the same group, are not listed."
        yield f"Compared: {counted(self._equal.compared, 'file')}."
        if left:
            yield f"Not compared: {counted(left, 'file')} with a syntax error or of unusual size."
        yield '</p><ul class="card">'
        yield from (f"<li>{self._names(members)}</li>" for members in found)
        yield (
            "</ul>"
            if found
            else "<li>None were found among the files that were compared.</li></ul>"
        )

    def _group(self, group: Group, is_open: bool = False) -> Iterator[str]:
        size = counted(len(group.members), "student")
        title = group.reason if group.is_uniform else f"For example: {group.reason}"
        head = row(group.outcome, title, group.sentence, size)
        yield f'<details class="case {style_of(group.outcome)}"{" open" * is_open}>'
        yield f'<summary>{head}</summary><div class="about">'
        comment = f'<span>{escaped(group.comment)}</span>\n<button class="copy">Copy</button>'
        parts = {"who": self._members(group), "comment": comment}
        example, evidence = group.example, group.example.evidence if group.example else None
        if example and evidence and group.shown:
            parts["example"] = f"{self._link(group.shown)}: {escaped(example.happened_with_names)}"
            parts["in"] = escaped(evidence.run)
        yield terms(parts)
        if evidence:
            yield from chain(evidence)
            yield from run(evidence, is_open=not is_open)  # what is open at first stays short
        yield "</div></details>"

    def _members(self, group: Group) -> str:
        """Return the names in a group, each with what sets that student's failure apart."""
        details = {member: group.details_of(member) for member in sorted(group.members)}
        if not any(details.values()):
            return self._names(details)
        return _folded([self._entry(member, text) for member, text in details.items()], "<br>")

    def _names(self, members: Iterable[Member]) -> str:
        return _folded([self._link(member) for member in sorted(members)], " · ")

    def _link(self, member: Member) -> str:
        is_shared = self._namesakes[member.name] > 1
        name = escaped(f"{member.name} ({member.submission})" if is_shared else member.name)
        address = quote(member.page, errors="replace")
        return f'<a href="{address}">{name}</a>' if address else name


def _folded(items: list[str], separator: str) -> str:
    """Join pieces of HTML, and fold all but the first few away."""
    shown = separator.join(items[:_FEW])
    if len(items) <= _FEW:
        return shown
    more = f"<summary>and {len(items) - _FEW} more</summary>{separator.join(items[_FEW:])}"
    return f'{shown}<details class="fold">{more}</details>'


def _step(width: float) -> int:
    """Return the points that a bar of the histogram covers: 1, 2, 5, 10, 20, …"""
    power = 10 ** math.floor(math.log10(max(1, width / _MOST_BARS)))
    return next(int(step * power) for step in (1, 2, 5, 10) if width / (step * power) <= _MOST_BARS)
