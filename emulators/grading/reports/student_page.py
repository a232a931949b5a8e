"""Report of a submission as one HTML page: each cause once, with the run that shows it."""

from __future__ import annotations

from collections.abc import Iterator

from emulators.grading.grades import Grade, Status
from emulators.grading.outcome import Outcome
from emulators.grading.reports.causes import OK_OUTCOMES, Cause, group_by_cause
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
from emulators.grading.reports.student_project import StudentProject
from emulators.grading.reports.text_report import (
    describe_hidden_cases,
    describe_template,
    format_case_points,
    format_total,
)
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

_OF_FILE = frozenset({Outcome.NOT_YET_IMPLEMENTED, Outcome.COULD_NOT_RUN})
"""Outcomes whose reason is about the file, and not about the case that came upon it first."""


def render_local_page(report: Report) -> str:
    """Return a report as a page of HTML, for the computer on which it was made."""
    header = [*_sum(report, format_total(report)), *_remarks(report)]
    return page(report.submission.lecture, report.submission.folder.name, header, _cases(report))


def render_student_page(
    report: Report, grade: Grade, file: str, seeds: int | None = None, rests_on: str = ""
) -> str:
    """Return the page of one student of a class, for that student's computer.

    `file` is the path of the graded file among those handed in, if there was one. `seeds` and
    `rests_on` are the options ``--seeds`` and ``--template`` with which the class was graded.
    """
    lecture, name = report.submission.lecture, grade.student.name or grade.student.submission
    project = StudentProject(lecture, file, seeds, rests_on)
    report = project.report(report)
    graded = [f"<p>The file that counted: <code>{escaped(file)}</code></p>"] if file else []
    if project.is_notebook:
        graded.append("<p>Lines are counted in its code cells, put together as one file.</p>")
    if grade.total is None:
        return page(lecture, name, [*_no_grade(report, grade.status), *graded], ())
    if grade.points is None:  # no case was judged
        points = f"<p><strong>{grade.total:g} of {grade.most:g} points</strong></p>"
        return page(lecture, name, [points, _decided(grade.decision)], ())
    header = [*_points(report, grade.total, grade.decision), *graded, *_remarks(report)]
    return page(lecture, name, header, _cases(report, project.preparation))


# -- the header


def _no_grade(report: Report, status: Status) -> Iterator[str]:
    if status is not Status.NEEDS_A_LOOK:
        yield "<p><strong>Not graded yet.</strong> Grading failed, through no fault of yours.</p>"
        return
    yield "<p><strong>No points yet: a person will look at what you handed in.</strong></p>"
    for cause in group_by_cause(report.verdicts):
        yield f"<p>Why: {escaped(cause.verdict.happened_with_names)}</p>"


def _points(report: Report, points: float, decision: str) -> Iterator[str]:
    if not decision:
        yield from _sum(report, format_total(report))
        return
    yield from _sum(report, f"Total: {counted(points, 'point')}")
    yield _decided(decision)
    yield f"<p>The cases alone give {format_total(report)}.</p>"


def _decided(decision: str) -> str:
    return f'<p class="decision">Decided by your instructor: {escaped(decision)}</p>'


def _sum(report: Report, points: str) -> Iterator[str]:
    counts = {outcome: report.counts[outcome] for outcome in Outcome if report.counts[outcome]}
    words = ", ".join(f"{count} {outcome.label}" for outcome, count in counts.items())
    yield bar(counts)
    yield f"<p><strong>{points}</strong> · {words}</p>"


def _remarks(report: Report) -> Iterator[str]:
    for words in filter(
        None, (describe_template(report.template), report.note, describe_hidden_cases(report))
    ):
        yield f"<p>{escaped(words)}</p>"
    for note in report.notes:
        yield f"<p>Note: {escaped(note)}</p>"


# -- the cases


def _cases(report: Report, preparation: str = "") -> Iterator[str]:
    """Return the causes, and then the other cases. `preparation` stands above commands."""
    found = group_by_cause(report.verdicts)
    fine = [verdict for verdict in report.verdicts if verdict.outcome in OK_OUTCOMES]
    if found:
        yield f"<h2>{'The cause' if len(found) == 1 else f'{len(found)} causes'}</h2>"
    first = next((cause for cause in found if cause.verdict.evidence), None)
    for cause in found:
        yield from _cause(cause, cause is first, preparation)
    if found and fine:
        yield "<h2>The other cases</h2>"
    for verdict in fine:
        yield _line(verdict, verdict.happened_with_names or verdict.looked_at)


def _cause(cause: Cause, plays: bool, preparation: str) -> Iterator[str]:
    verdict = cause.verdict
    lost = sum(verdict.lost_points for verdict in cause.verdicts if not verdict.case.bonus)
    bonus = sum(verdict.lost_points for verdict in cause.verdicts if verdict.case.bonus)
    costs = [counted(lost, "point")] * bool(lost) + [f"{bonus:g} bonus"] * bool(bonus)
    reason, _, table = verdict.happened_with_names.partition("\n")
    head = row(verdict.outcome, reason, "", f"costs {', '.join(costs)}" if costs else "")
    yield f'<details class="case cause {style_of(verdict.outcome)}" open><summary>{head}</summary>'
    yield '<div class="about">'
    if table:
        yield f"<pre>{escaped(table)}</pre>"
    yield from chain(verdict.evidence)
    if verdict.outcome in _OF_FILE:
        words = f"{counted(len(cause.verdicts), 'case')} did not pass because of this"
        yield from _folded(cause.verdicts, words, preparation)
    else:
        yield _about(verdict)
        words = (
            "The same failure, or a consequence of it, in "
            f"{counted(len(cause.consequences), 'more case')}"
        )
        yield from _folded(cause.consequences, words, preparation)
    yield from _evidence(verdict, plays, preparation)
    yield "</div>\n</details>"


def _about(verdict: Verdict) -> str:
    evidence = verdict.evidence
    parts = {
        "case": f"{_sentence(verdict)} ({format_case_points(verdict)})",
        "expected": "" if verdict.expected == verdict.case.sentence else verdict.expected,
        "look at": verdict.name_devices_in(verdict.hint),
        "in": evidence.run if evidence else "",
        "exempt": verdict.name_devices_in(evidence.exempt) if evidence else "",
    }
    return terms({name: escaped(words) for name, words in parts.items()})


def _evidence(verdict: Verdict, plays: bool, preparation: str) -> Iterator[str]:
    if verdict.evidence is not None:
        yield from run(verdict.evidence, plays, preparation)
    if verdict.details:
        yield f"<pre>{escaped(''.join(verdict.details))}</pre>"


def _folded(verdicts: list[Verdict], words: str, preparation: str) -> Iterator[str]:
    """Return cases below a fold; one with a run of its own unfolds further."""
    if not verdicts:
        return
    yield f'<details class="fold"><summary>{words}</summary>'
    for verdict in verdicts:
        if verdict.evidence is None:
            yield _line(verdict)
            continue
        head = row(
            verdict.outcome, _sentence(verdict), verdict.evidence.run, format_case_points(verdict)
        )
        yield f'<details class="case {style_of(verdict.outcome)}"><summary>{head}</summary>'
        yield f'<div class="about"><p>{escaped(verdict.happened_with_names)}</p>'
        yield from (*chain(verdict.evidence), *_evidence(verdict, True, preparation), "</div>")
        yield "</details>"
    yield "</details>"


def _sentence(verdict: Verdict) -> str:
    return verdict.case.sentence + " (hidden)" * verdict.case.hidden


def _line(verdict: Verdict, remark: str = "") -> str:
    head = row(verdict.outcome, _sentence(verdict), remark, format_case_points(verdict))
    return f'<div class="case {style_of(verdict.outcome)}"><p>{head}</p></div>'
