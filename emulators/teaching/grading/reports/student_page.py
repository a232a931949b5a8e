"""The report on one submission as an HTML page: each cause once, with the run that shows it.

A page has a header with the total and notes, then the `calculation` of the total in a class, a
section for each cause of a failure, and a row for each of the other cases.
"""

from __future__ import annotations

from collections.abc import Iterator

from emulators.support.base.phrases import listed
from emulators.teaching.grading.grades import Grade, Status
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.calculation import format_points, render_calculation
from emulators.teaching.grading.reports.causes import OK_OUTCOMES, Cause, group_by_cause
from emulators.teaching.grading.reports.html_parts import (
    escape_text,
    get_css_class,
    render_bar,
    render_chain,
    render_page,
    render_row,
    render_run,
    render_terms,
)
from emulators.teaching.grading.reports.student_project import StudentProject
from emulators.teaching.grading.reports.text_report import (
    EXEMPT_LABEL,
    EXPECTED_LABEL,
    HINT_LABEL,
    RUN_LABEL,
    describe_further_failure,
    describe_template,
    describe_ungraded_parts,
    format_case_points,
    format_outcome_counts,
    format_quantity,
    format_total,
)
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict


def render_local_page(report: Report) -> str:
    """Return a report as an HTML page whose commands work on the computer that graded it."""
    submission = report.submission
    total = f"<strong>{format_total(report)}</strong>"
    if report.max_points and report.max_bonus:
        total += f", {report.points:g} in total"
    header = [*_render_score(report, total), *_render_notes(report)]
    return render_page(submission.lecture, submission.folder.name, header, _render_cases(report))


def render_student_page(
    report: Report, grade: Grade, file: str, seeds: int | None = None, rests_on: str = ""
) -> str:
    """Return the HTML page for one student of a class, with commands for the student's computer.

    `file` is the path of the graded file among those handed in, if there was one. `seeds` and
    `rests_on` are the options ``--seeds`` and ``--template`` with which the class was graded.
    """
    lecture = report.submission.lecture
    name = grade.student.name or grade.student.submission
    project = StudentProject(lecture, file, seeds, rests_on)
    student_report = project.rewrite_report(report)

    header = [*_render_sharing(grade), *_render_graded_file(project)]
    if grade.status in (Status.NEEDS_A_LOOK, Status.NOT_GRADED):
        header[:0] = _render_missing_grade(student_report, grade.status)
        return render_page(lecture, name, header, body=())

    total = f"<strong>{_format_total(grade)}</strong>"
    calculation = render_calculation(grade, student_report)
    if grade.points is None or (grade.is_total_set and not file):  # No case has a say.
        return render_page(lecture, name, [f"<p>{total}</p>", *header], calculation)

    header = [*_render_score(student_report, total), *header, *_render_notes(student_report)]
    cases = _render_cases(student_report, project.preparation)
    return render_page(lecture, name, header, [*calculation, *cases])


# -- the header


def _render_missing_grade(report: Report, status: Status) -> Iterator[str]:
    if status is not Status.NEEDS_A_LOOK:
        yield "<p><strong>Not graded yet.</strong> Grading failed, through no fault of yours.</p>"
        return
    yield "<p><strong>No points yet: a person will look at what you handed in.</strong></p>"
    for cause in group_by_cause(report.verdicts):
        yield f"<p>Why: {escape_text(cause.verdict.happened_with_names)}</p>"


def _format_total(grade: Grade) -> str:
    if grade.sheet_points is None:
        tasks = listed(mark.task for mark in grade.unsettled_marks)
        return f"No total yet: a person will mark {escape_text(tasks)}"
    return f"Total: {format_points(grade.sheet_points, grade.sheet_maximum)}"


def _render_sharing(grade: Grade) -> Iterator[str]:
    if source := grade.shared_from:
        yield f"<p>The submission that counted: {escape_text(source.name or source.submission)}</p>"
    elif grade.student.members:
        yield f"<p>For {escape_text('; '.join(grade.student.members))}</p>"


def _render_score(report: Report, total_html: str) -> Iterator[str]:
    counts = report.counts
    yield render_bar({outcome: counts[outcome] for outcome in Outcome})
    yield f"<p>{total_html} · {format_outcome_counts(report)}</p>"


def _render_graded_file(project: StudentProject) -> Iterator[str]:
    if project.file:
        yield f"<p>The file that counted: <code>{escape_text(project.file)}</code></p>"
    if project.is_notebook:
        yield "<p>Lines are counted in its code cells, put together as one file.</p>"


def _render_notes(report: Report) -> Iterator[str]:
    for text in (describe_template(report.template), report.note, describe_ungraded_parts(report)):
        if text:
            yield f"<p>{escape_text(text)}</p>"
    for note in report.notes:
        yield f"<p>Note: {escape_text(note)}</p>"


# -- the cases


def _render_cases(report: Report, preparation: str = "") -> Iterator[str]:
    """Yield the causes of all failures, and then the other cases.

    `preparation` tells the student what to do before running a command from the page.
    """
    causes = group_by_cause(report.verdicts)
    if len(causes) == 1:
        yield "<h2>The cause</h2>"
    elif causes:
        yield f"<h2>{len(causes)} causes</h2>"
    first_with_run = next((cause for cause in causes if cause.verdict.evidence), None)
    for cause in causes:
        yield from _render_cause(cause, preparation, is_player_open=cause is first_with_run)

    ok_verdicts = [verdict for verdict in report.verdicts if verdict.outcome in OK_OUTCOMES]
    if causes and ok_verdicts:
        yield "<h2>The other cases</h2>"
    for verdict in ok_verdicts:
        note = verdict.happened_with_names or verdict.looked_at
        if verdict.evidence is None:
            yield _render_case(verdict, note)
        else:
            yield from _render_case_with_run(verdict, note, preparation)


# -- one cause


def _render_cause(cause: Cause, preparation: str, is_player_open: bool) -> Iterator[str]:
    """Yield the section about a cause: what has happened, the affected cases, and the run."""
    verdict = cause.verdict
    reason, _, table = verdict.happened_with_names.partition("\n")
    row = render_row(verdict.outcome, reason, small="", figure=_format_cost(cause))
    css_class = get_css_class(verdict.outcome)
    yield f'<details class="case cause {css_class}" open><summary>{row}</summary>'
    yield '<div class="about">'
    if table:
        yield f"<pre>{escape_text(table)}</pre>"
    yield from render_chain(verdict.evidence)
    yield from _render_affected_cases(cause, preparation)
    yield from _render_evidence(verdict, preparation, is_player_open)
    yield "</div>\n</details>"


def _format_cost(cause: Cause) -> str:
    """Return a text such as ``costs 3 points, 1 bonus``, or an empty string if nothing is lost."""
    lost_points = sum(verdict.lost_points for verdict in cause.verdicts if not verdict.case.bonus)
    lost_bonus = sum(verdict.lost_points for verdict in cause.verdicts if verdict.case.bonus)
    costs = []
    if lost_points:
        costs.append(format_quantity(lost_points, "point"))
    if lost_bonus:
        costs.append(f"{lost_bonus:g} bonus")
    return f"costs {', '.join(costs)}" if costs else ""


def _render_affected_cases(cause: Cause, preparation: str) -> Iterator[str]:
    """Yield the case that has failed first, and a folded list of the others with this cause."""
    if cause.verdict.outcome in (Outcome.NOT_YET_IMPLEMENTED, Outcome.COULD_NOT_RUN):
        # The reason is about the whole file, so the case that first ran into it is not singled out.
        summary = f"{format_quantity(len(cause.verdicts), 'case')} did not pass because of this"
        yield from _render_folded_cases(cause.verdicts, summary, preparation)
        return

    yield _render_case_fields(cause.verdict)
    for first_verdict, *_ in cause.group_failures()[1:]:
        yield f"<p>{escape_text(describe_further_failure(first_verdict))}</p>"
    more_cases = format_quantity(len(cause.consequences), "more case")
    summary = f"The same failure, or a possible consequence of it, in {more_cases}"
    yield from _render_folded_cases(cause.consequences, summary, preparation)


def _render_case_fields(verdict: Verdict) -> str:
    fields = {"case": f"{_format_sentence(verdict)} ({format_case_points(verdict)})"}
    fields["points"] = _explain_partial_points(verdict)
    if verdict.expected != verdict.case.sentence:
        fields[EXPECTED_LABEL] = verdict.expected
    fields[HINT_LABEL] = verdict.name_devices_in(verdict.hint)
    if verdict.evidence is not None:
        fields[RUN_LABEL] = verdict.evidence.run
        fields[EXEMPT_LABEL] = verdict.name_devices_in(verdict.evidence.exempt)
    return render_terms({label: escape_text(text) for label, text in fields.items()})


def _explain_partial_points(verdict: Verdict) -> str:
    return verdict.details[-1] if verdict.only_rule and verdict.details else ""


def _render_folded_cases(verdicts: list[Verdict], summary: str, preparation: str) -> Iterator[str]:
    """Yield a folded list of cases. A case that has a run of its own can be unfolded further."""
    if not verdicts:
        return
    yield f'<details class="fold"><summary>{summary}</summary>'
    for verdict in verdicts:
        if verdict.evidence is None:
            yield _render_case(verdict)
        else:
            yield from _render_case_with_run(verdict, verdict.evidence.run, preparation)
    yield "</details>"


def _render_case_with_run(verdict: Verdict, note: str, preparation: str) -> Iterator[str]:
    row = _render_case_row(verdict, note)
    yield f'<details class="case {get_css_class(verdict.outcome)}"><summary>{row}</summary>'
    yield f'<div class="about"><p>{escape_text(verdict.happened_with_names)}</p>'
    yield render_terms({"points": escape_text(_explain_partial_points(verdict))})
    yield from render_chain(verdict.evidence)
    yield from _render_evidence(verdict, preparation, is_player_open=True)
    yield "</div>"
    yield "</details>"


def _render_evidence(verdict: Verdict, preparation: str, is_player_open: bool) -> Iterator[str]:
    if verdict.evidence is not None:
        yield from render_run(verdict.evidence, is_player_open, preparation)
    explanation = _explain_partial_points(verdict)  # It stands beside the points.
    if details := [detail.rstrip("\n") for detail in verdict.details if detail != explanation]:
        yield f"<pre>{escape_text('\n'.join(details))}</pre>"


# -- the row of one case


def _render_case(verdict: Verdict, note: str = "") -> str:
    """Return a case as a single row that does not unfold."""
    row = _render_case_row(verdict, note)
    return f'<div class="case {get_css_class(verdict.outcome)}"><p>{row}</p></div>'


def _render_case_row(verdict: Verdict, note: str) -> str:
    return render_row(verdict.outcome, _format_sentence(verdict), note, format_case_points(verdict))


def _format_sentence(verdict: Verdict) -> str:
    case = verdict.case
    return f"{case.sentence} (hidden)" if case.hidden else case.sentence
