"""Chooses which file counts, if several files of a submission may be the student's solution.

Each of these versions has been graded. An untouched template never counts, whichever template it
is. Of the others, the one with the best claim counts, unless that would cost the student a case or
the choice would be arbitrary. Then a person has to decide. That is also so if a version does not
load after we have extracted or renamed it, because the grader may be at fault.

In the JSON data of a verdict, "most" is the maximum number of points of its case.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.teaching.classroom.batch.record import GradingRecord, join_remarks
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.reports.text_report import format_quantity

_MISSING_PART_ERROR = re.compile(r"\b(Name|Import|FileNotFound)Error\b")
"""The errors of a run that needs a statement or a file which is not there."""


class _GradedVersion(NamedTuple):
    entry: Entry
    record: GradingRecord


def choose_version(versions: Sequence[Entry], records: Sequence[GradingRecord]) -> GradingRecord:
    """Choose which of a student's candidate files counts, and return the record of that file.

    `versions` are the candidates, with the strongest claim first, and `records` are their results.
    The record gets a remark on the choice. If the choice is unclear, it is undecided and has no
    verdicts. If the machine or the grader has failed on a candidate, its record is returned as is.
    """
    for record in records:
        if record.trouble:
            return record

    all_versions = [_GradedVersion(*pair) for pair in zip(versions, records, strict=True)]
    started_versions = [version for version in all_versions if _is_started(version.record)]
    best = started_versions[0] if started_versions else all_versions[0]
    if doubt := _find_doubt(best, started_versions):
        missing_modules = {name for record in records for name in record.missing_modules}
        return GradingRecord(
            name=best.record.name,
            digest="",
            lecture=best.record.lecture,
            wall=best.record.wall,
            problem=doubt,
            undecided=True,
            timed_out=any(record.timed_out for record in records),
            missing_modules=sorted(missing_modules),
        )

    rejections = []
    for entry, record in all_versions:
        if entry is not best.entry:
            score = _format_points(record) if _is_started(record) else "not started"
            rejections.append(f"{entry.file} ({score})")
    rejections += versions[0].passed_over
    choice = _describe_choice(best.entry, rejections)
    return replace(best.record, remark=join_remarks(choice, best.record.remark))


def _find_doubt(best: _GradedVersion, started_versions: list[_GradedVersion]) -> str:
    """Return why a person has to decide whether the `best` version counts, or "" if it does.

    `started_versions` are those that the student has worked on. If any, `best` is the first.
    """
    if best.entry.is_guess and not started_versions:
        problem = f"{best.entry.file} has no class that solves a task of this lecture"
        return join_remarks(problem, best.entry.remark)

    for entry, record in started_versions:
        # A rival that does not load is of no interest if it could not have done better anyway.
        is_outdone = record is not best.record and _has_full_points(best.record)
        if record.needs_a_look and record is not best.record and not is_outdone:
            obstacle = "lacks a module" if record.missing_modules else "could not be graded fully"
            problem = f"{entry.file} may be the submission, but {obstacle}"
            return join_remarks(problem, record.problem, *record.offences[:1])
        if entry.is_extract and not is_outdone and (cause := _find_load_failure(record)):
            problem = f"the program in {entry.file} does not load: {cause}"
            return join_remarks(problem, entry.remark)

    if not all(_is_safe_to_prefer(best, rival) for rival in started_versions[1:]):
        scores = ", ".join(
            f"{entry.file} would get {_format_points(record)}" for entry, record in started_versions
        )
        return f"several files may be the submission: {scores}"
    return ""


def _is_safe_to_prefer(best: _GradedVersion, rival: _GradedVersion) -> bool:
    """Return whether `best` may count instead of `rival` without asking a person.

    Either both files must score in the same cases, or `best` must have the stronger claim to be the
    submission and score in every case in which `rival` does.
    """
    best_cases = _find_scoring_cases(best.record)
    rival_cases = _find_scoring_cases(rival.record)
    if rival_cases == best_cases:
        return True
    has_stronger_claim = best.entry.claim < rival.entry.claim  # Stronger claims sort first.
    return has_stronger_claim and rival_cases.issubset(best_cases)


def _describe_choice(best: Entry, rejections: list[str]) -> str:
    """Say which file has counted. Return "" if it has the expected name and was the only one."""
    if rejections:
        return f"{best.file} counted, not {', '.join(rejections)}"
    is_already_mentioned = best.remark.startswith(f"{best.file} ")
    if best.taken_for and not is_already_mentioned:
        return f"{best.file} was treated as {best.taken_for}"
    return ""


# -- what a record says about its file


def _is_started(record: GradingRecord) -> bool:
    """Return whether the student has worked on a file, to judge by the cases that carry points.

    The file is untouched if some of these cases are not implemented yet, and none passes or fails.
    """
    outcomes = {Outcome(verdict["outcome"]) for verdict in record.verdicts if verdict["most"]}
    if record.problem or Outcome.NOT_YET_IMPLEMENTED not in outcomes:
        return True
    return Outcome.PASSED in outcomes or Outcome.FAILED in outcomes


def _find_load_failure(record: GradingRecord) -> str:
    """Return the message that shows that a graded file does not load, or "" if there is none.

    A file does not load if it has no verdicts, if none of its cases could run, or if a case reports
    that a part of the program is missing.
    """
    verdicts = [
        verdict for verdict in record.verdicts if verdict["outcome"] != str(Outcome.NOT_ASKED)
    ]
    if not verdicts:
        return record.problem
    messages = [str(verdict["happened"]) for verdict in verdicts]
    if all(verdict["outcome"] == str(Outcome.COULD_NOT_RUN) for verdict in verdicts):
        return messages[0]
    for message in messages:
        if _MISSING_PART_ERROR.search(message):
            return message
    return ""


def _has_full_points(record: GradingRecord) -> bool:
    """Return whether a file has earned points, and has done so in every case that is no bonus."""
    scoring_cases = _find_scoring_cases(record)
    required_cases = {
        verdict["name"]
        for verdict in record.verdicts
        if verdict["most"] and not verdict.get("bonus")
    }
    return bool(scoring_cases) and scoring_cases.issuperset(required_cases)


def _find_scoring_cases(record: GradingRecord) -> set[str]:
    return {verdict["name"] for verdict in record.verdicts if verdict["points"]}


def _format_points(record: GradingRecord) -> str:
    points = sum(verdict["points"] for verdict in record.verdicts)
    return format_quantity(points, "point")
