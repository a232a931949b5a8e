"""The choice between versions of a student's work, made by their verdicts.

A file in which nothing was begun never counts, whichever template it is. Of the others, the one
with the best claim counts, unless that would cost the student a case or was a toss of a coin. A
version that is not as it was handed in, and does not load, needs a look: the fault may be ours.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from emulators.grading.batch.record import GradingRecord
from emulators.grading.batch.submitted_files import Entry
from emulators.grading.outcome import Outcome

_MISSING = re.compile(r"\b(Name|Import|ModuleNotFound|FileNotFound)Error\b")
"""The errors of a run that needs a module, a statement or a file which is not there."""


def choose_version(versions: Sequence[Entry], records: Sequence[GradingRecord]) -> GradingRecord:
    """Return the result that counts, with a remark on the choice; or one that needs a look."""
    for record in records:
        if record.trouble:
            return record
    pairs = list(zip(versions, records, strict=True))
    begun = [(version, record) for version, record in pairs if _is_begun(record)]
    (best, record), *others = begun or pairs[:1]
    if best.is_guess and not begun:
        problem = f"{best.file} has no class that solves a task of this lecture"
        return _undecided(record, "; ".join(filter(None, [problem, best.remark])))
    for version, own in begun:
        is_beaten = (
            own is not record and bool(_earned(record)) and _earned(record) >= _all_cases(record)
        )
        if version.is_extract and not is_beaten and (cause := _why_not_loaded(own)):
            problem = f"the program in {version.file} does not load: {cause}"
            return _undecided(record, "; ".join(filter(None, [problem, version.remark])))
    earned = _earned(record)
    if not all(
        _earned(other) == earned or (best.claim < rival.claim and _earned(other) <= earned)
        for rival, other in others
    ):
        each = ", ".join(f"{version.file} would get {_points(own)}" for version, own in begun)
        return _undecided(record, f"several files may be the submission: {each}")
    losers = (
        f"{version.file} ({_points(other) if _is_begun(other) else 'not started'})"
        for version, other in pairs
        if version is not best
    )
    choice = _choice(best, [*losers, *versions[0].passed_over])
    return replace(record, remark="; ".join(filter(None, [choice, record.remark])))


def _is_begun(record: GradingRecord) -> bool:
    """Return False if all cases with points are not implemented yet, or wait for such a one."""
    outcomes = {Outcome(verdict["outcome"]) for verdict in record.verdicts if verdict["most"]}
    is_open = Outcome.NOT_YET_IMPLEMENTED in outcomes and not record.problem
    return not is_open or not outcomes.isdisjoint({Outcome.PASSED, Outcome.FAILED})


def _why_not_loaded(record: GradingRecord) -> str:
    """Return why no case could run, or what a run did not find; or else an empty text."""
    asked = [verdict for verdict in record.verdicts if verdict["outcome"] != str(Outcome.NOT_ASKED)]
    if all(verdict["outcome"] == str(Outcome.COULD_NOT_RUN) for verdict in asked):
        return str(asked[0]["happened"]) if asked else record.problem
    return next(filter(_MISSING.search, (str(verdict["happened"]) for verdict in asked)), "")


def _all_cases(record: GradingRecord) -> set[str]:
    return {case["name"] for case in record.verdicts if case["most"] and not case.get("bonus")}


def _earned(record: GradingRecord) -> set[str]:
    return {verdict["name"] for verdict in record.verdicts if verdict["points"]}


def _points(record: GradingRecord) -> str:
    points = sum(verdict["points"] for verdict in record.verdicts)
    return f"{points:g} point{'s' * (points != 1)}"


def _undecided(record: GradingRecord, problem: str) -> GradingRecord:
    return GradingRecord(
        record.name, "", record.lecture, record.wall, problem=problem, undecided=True
    )


def _choice(best: Entry, losers: Iterable[str]) -> str:
    """Return in words which file counted; an empty text if it has the right name, and no rival."""
    if others := ", ".join(losers):
        return f"{best.file} counted, not {others}"
    is_renamed = best.taken_for and not best.remark.startswith(f"{best.file} ")
    return f"{best.file} was treated as {best.taken_for}" if is_renamed else ""
