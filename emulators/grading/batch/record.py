"""Result of one graded submission: stored in a file, or converted to a report."""

from __future__ import annotations

import json
import re
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any

from emulators.base.files import write_atomically
from emulators.base.source_locations import SourceLocation
from emulators.bootstrap.file_locations import command
from emulators.explanation.answer import Why
from emulators.grading.batch.received_explanation import received_why
from emulators.grading.cases.case import Case
from emulators.grading.outcome import Evidence, FailureKind, Outcome
from emulators.grading.submission import Submission
from emulators.grading.verdicts.error_verdicts import FRAMEWORK_BUG_HINT
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict

FORMAT_VERSION = 1
SUBMISSION_FOLDER = "submission"
"""The folder beside recordings that has the files of the submission, to run them again."""
_FAILURE_KINDS = {kind.name.lower(): kind for kind in FailureKind}


@dataclass
class GradingRecord:
    """Result of one graded submission: its verdicts as plain values. `verdicts` are plain values,
    as `serialize_verdict` makes them.

    `problem` says why cases are missing, `remark` what an instructor should know all the same,
    `offences` what it tried that is not allowed, `wall` what was around its process. `recordings`
    are texts by the names of their files. `trouble` says what the machine did or the grader: such a
    record is no grade. Nor is one that is `undecided`: its problem is a question for a person.
    `file` is the path of the graded file among those handed in; it is empty if there was none.
    `template` and `note` are as in a `Report`. `uses` has the fingerprints of the files that the
    suite has used, by their paths, which are relative within the course. `load_error` says why the
    file does not load. `ungraded_classes` are the student's own device classes that no case has
    tested, although the file lacks the `missing_classes` that the cases ask for.
    """

    name: str
    digest: str
    lecture: int
    wall: str
    verdicts: list[dict[str, Any]] = field(default_factory=list)
    problem: str = ""
    remark: str = ""
    trouble: str = ""
    offences: list[str] = field(default_factory=list)
    done: bool = False
    recordings: dict[str, str] = field(default_factory=dict)
    template: str = ""
    file: str = ""
    undecided: bool = False
    uses: dict[str, str] = field(default_factory=dict)
    note: str = ""
    load_error: str = ""
    ungraded_classes: list[str] = field(default_factory=list)
    missing_classes: list[str] = field(default_factory=list)

    def save(self, path: Path, key: str) -> None:
        """Write the result to a file, with the `key` for which it is valid."""
        path.parent.mkdir(parents=True, exist_ok=True)
        kept = {name: value for name, value in asdict(self).items() if name != "recordings"}
        text = json.dumps(
            {"version": FORMAT_VERSION, "key": key, **kept}, indent=1, ensure_ascii=False
        )
        write_atomically(path, f"{text}\n".encode())

    def to_report(self, cases: list[Case], recordings: Path | None = None) -> Report:
        """Convert the result to a report, with cases and points of the suite."""
        known = {verdict.get("name"): verdict for verdict in self.verdicts}
        verdicts = (self._verdict(case, known.get(case.name), recordings) for case in cases)
        left_out = {case.name for case in cases if case.given} - set(known)
        kept = [one for one in verdicts if self.problem or one.case.name not in left_out]
        submission = Submission(self.lecture, Path(self.name))
        return Report(submission, tuple(kept), self.template, note=self.note)

    def _verdict(self, case: Case, known: Any, recordings: Path | None) -> Verdict:
        if known is None:
            reason = self.problem or "no verdict was given"
            return Verdict(case, Outcome.COULD_NOT_RUN, reason)
        outcome, why = Outcome(known["outcome"]), received_why(known.get("why"))
        evidence = _evidence(known, recordings, why)
        named = why.lines[0] if why and why.lines and evidence is None else None
        return Verdict(
            replace(case, sentence=str(known.get("sentence", case.sentence))),
            outcome,
            str(known["happened"]),
            str(known["expected"]),
            FRAMEWORK_BUG_HINT if outcome is Outcome.FRAMEWORK_ERROR else str(known["hint"]),
            evidence,
            tuple(map(str, known["details"])),
            float(known["seconds"]),
            str(known.get("looked_at", "")),
            place=SourceLocation(named.file, named.line, named.function) if named else None,
            shortcut=str(known.get("shortcut", "")),
            notes=tuple(map(str, known.get("notes", ()))),
            blocker=str(known.get("follows", "")),
            only_rule=outcome is Outcome.FAILED and bool(known.get("only_rule")),
            failure_kind=_FAILURE_KINDS.get(str(known.get("failure_kind")), FailureKind.VIOLATION),
        )


def load_record(path: Path, key: str) -> GradingRecord | None:
    """Read a stored result; return None if there is none for this key."""
    try:
        kept = json.loads(path.read_text(encoding="utf-8"))
        if kept.pop("version") != FORMAT_VERSION or kept.pop("key") != key:
            return None
        return GradingRecord(**kept)
    except (OSError, ValueError, TypeError, KeyError):
        return None


_CHECKS = re.compile(r""" (--check) ['"]?([^\s'"]+)""")
"""The option in the command of a failed run that is the same on every computer."""


def _evidence(known: dict[str, Any], recordings: Path | None, why: Why | None) -> Evidence | None:
    given = known.get("evidence")
    if not given:
        return None
    name = Path(given["recording"] or "").name
    recording = recordings / name if recordings is not None and name else None
    options = tuple(word for pair in _CHECKS.findall(given.get("replay", "")) for word in pair)
    return Evidence(
        str(given["run"]),
        tuple(map(str, given["events"])),
        recording,
        *_commands(recording, options),
        played=known.get("played"),
        exempt=str(given.get("exempt", "")),
        options=options,
        why=why,
    )


def _commands(recording: Path | None, options: tuple[str, ...]) -> tuple[str, str]:
    if recording is None or not recording.is_file():
        return "", ""
    files = recording.parent / SUBMISSION_FOLDER
    replay = command("--replay", recording.as_posix(), "--exercises", files.as_posix(), *options)
    return replay, f"{replay} --gui"
