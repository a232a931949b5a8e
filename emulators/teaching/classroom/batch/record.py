"""The result of grading one submission, which can be stored in a file or turned into a report.

A record keeps the verdicts as the JSON data that a worker has sent. Student code has run in that
worker, so the data is untrusted, and is checked when it is turned into objects.
"""

from __future__ import annotations

import json
import re
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any

import msgspec

from emulators.support.base.files import write_atomically
from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.user_paths import format_portably
from emulators.support.bootstrap.file_locations import command
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.outcome import Evidence, FailureKind, Outcome
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.error_verdicts import FRAMEWORK_BUG_HINT
from emulators.teaching.grading.verdicts.report import Report
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.views.explanation.answer import Why

FORMAT_VERSION = 1
SUBMISSION_FOLDER = "submission"
"""The folder beside the recordings that has the submitted files, so that they can be replayed."""
_FAILURE_KINDS = {kind.name.lower(): kind for kind in FailureKind}
_CHECK_OPTION = re.compile(r""" (--check) ['"]?([^\s'"]+)""")
"""The only option in the replay command of a failed run that is the same on every computer."""
_MAX_TEXT_LENGTH = 500
_MAX_ITEMS = 200
"""The length of each list in an explanation. It allows three steps through long functions."""
_MAX_NAMES = 1000


@dataclass
class GradingRecord:
    """The result of grading one submission. The names of the fields are the keys of a stored file.

    A record that has `trouble`, or that `needs_a_look`, is not a grade.
    """

    name: str
    digest: str
    """The hash of the submitted files."""
    lecture: int
    wall: str
    """The kind of isolation in which the submission was graded."""
    verdicts: list[dict[str, Any]] = field(default_factory=list)
    """The verdicts as JSON data, in the form that a JSON report has for its cases."""
    problem: str = ""
    """Why some cases have no verdict."""
    remark: str = ""
    """Anything else that the instructor should know."""
    trouble: str = ""
    """What went wrong with the machine or the grader."""
    offences: list[str] = field(default_factory=list)
    """The forbidden things that the submission has tried."""
    done: bool = False
    """Whether the worker has reported that there are no more verdicts."""
    recordings: dict[str, str] = field(default_factory=dict)
    """The contents of the recordings by file name. `save` leaves them out."""
    template: str = ""
    """As in a `Report`."""
    file: str = ""
    """The path of the graded file among the submitted ones, or "" if there was none."""
    undecided: bool = False
    """Whether a person has to look at the `problem` and decide."""
    uses: dict[str, str] = field(default_factory=dict)
    """The fingerprints of the files that the suite has used. Paths in the course are relative."""
    note: str = ""
    """As in a `Report`."""
    load_error: str = ""
    """Why the file does not load."""
    ungraded_classes: list[str] = field(default_factory=list)
    """The student's own device classes that no case has tested."""
    missing_classes: list[str] = field(default_factory=list)
    """If there are such classes, the ones that the cases ask for and that the file lacks."""
    timed_out: bool = False
    """Whether a limit on time has cost a case. On a faster machine, it might not have."""
    missing_modules: list[str] = field(default_factory=list)
    """The modules that the program has tried to import, and that the grader lacks."""
    used_templates: list[str] = field(default_factory=list)
    """The names of the grader's exercise files that the program has imported or opened."""
    solved_template: str | None = None
    """One of these that would earn points, so that the work may not be the student's."""
    is_suite_unloadable: bool = False
    """Whether the `trouble` is that the suite does not load in the sandbox. It is not stored."""

    @property
    def harness_shortcuts(self) -> list[str]:
        """The reasons why cases have failed that pass with the file's own provided code.

        The student may have edited that code, or may have been given another template.
        """
        failures = [verdict for verdict in self.verdicts if verdict.get("needs_own_harness")]
        return list(dict.fromkeys(str(verdict.get("shortcut", "")) for verdict in failures))

    @property
    def needs_a_look(self) -> bool:
        """Whether a person has to decide, for example since the program may do better at home."""
        if self.undecided or self.timed_out or self.harness_shortcuts:
            return True
        if not self.offences and not self.missing_modules:
            return False
        if self.missing_modules and not any(verdict["points"] for verdict in self.verdicts):
            return True  # The classes that seem unwritten may be in that module.
        # A program may catch the error and fail much later, so any loss may be due to it.
        losses = (str(Outcome.FAILED), str(Outcome.COULD_NOT_RUN))
        outcomes = [verdict["outcome"] for verdict in self.verdicts if verdict["most"]]
        return bool(self.problem) or any(outcome in losses for outcome in outcomes)

    def save(self, path: Path, key: str) -> None:
        """Write the result to a file. `load_record` accepts it only with the same `key`."""
        path.parent.mkdir(parents=True, exist_ok=True)
        contents = {"version": FORMAT_VERSION, "key": key, **asdict(self)}
        del contents["recordings"], contents["is_suite_unloadable"]
        text = json.dumps(contents, indent=1, ensure_ascii=False)
        write_atomically(path, f"{text}\n".encode())

    def to_report(self, cases: list[Case], recordings: Path | None = None) -> Report:
        """Convert the result to a report. The points come from the suite's `cases`.

        `recordings` is the folder to which the recordings of this result were written.
        """
        stored_verdicts = {verdict.get("name"): verdict for verdict in self.verdicts}
        is_complete = not self.problem or (self.done and bool(self.verdicts))
        verdicts = []
        for case in cases:
            if case.name in stored_verdicts:
                verdicts.append(_parse_verdict(stored_verdicts[case.name], case, recordings))
            elif not (is_complete and case.given):  # A case of provided code may be left out.
                reason = self.problem or "no verdict was given"
                verdicts.append(Verdict(case, Outcome.COULD_NOT_RUN, reason))
        submission = Submission(self.lecture, Path(self.name))
        return Report(submission, tuple(verdicts), self.template, note=self.note)


def load_record(path: Path, key: str) -> GradingRecord | None:
    """Read a stored result. Return None if it is missing, damaged, or saved with another key."""
    try:
        fields = json.loads(path.read_text(encoding="utf-8"))
        version = fields.pop("version")
        stored_key = fields.pop("key")
        if version != FORMAT_VERSION or stored_key != key:
            return None
        return GradingRecord(**fields)
    except OSError, ValueError, TypeError, KeyError:
        return None


def join_remarks(*remarks: str) -> str:
    """Join the remarks that are not empty with semicolons."""
    return "; ".join(remark for remark in remarks if remark)


# -- untrusted data


def _parse_verdict(data: dict[str, Any], case: Case, recordings: Path | None) -> Verdict:
    """Convert JSON data to a verdict on `case`. `recordings` is the folder of the failed runs."""
    outcome = Outcome(data["outcome"])
    why = parse_untrusted_why(data.get("why"))
    evidence = _parse_evidence(data, recordings, why)

    # A verdict without a failed run stores its location as the only line of an explanation.
    location = None
    if evidence is None and why and why.lines:
        first_line = why.lines[0]
        location = SourceLocation(first_line.file, first_line.line, first_line.function)

    hint = FRAMEWORK_BUG_HINT if outcome is Outcome.FRAMEWORK_ERROR else str(data["hint"])
    sentence = str(data.get("sentence", case.sentence))
    return Verdict(
        replace(case, sentence=sentence),
        outcome,
        happened=str(data["happened"]),
        expected=str(data["expected"]),
        hint=hint,
        evidence=evidence,
        details=tuple(map(str, data["details"])),
        seconds=float(data["seconds"]),
        looked_at=str(data.get("looked_at", "")),
        place=location,
        shortcut=str(data.get("shortcut", "")),
        needs_own_harness=bool(data.get("needs_own_harness")),
        notes=tuple(map(str, data.get("notes", ()))),
        blocker=str(data.get("follows", "")),
        only_rule=outcome is Outcome.FAILED and bool(data.get("only_rule")),
        failure_kind=_FAILURE_KINDS.get(str(data.get("failure_kind")), FailureKind.VIOLATION),
    )


def _parse_evidence(
    verdict_data: dict[str, Any], recordings: Path | None, why: Why | None
) -> Evidence | None:
    """Return the failed run in the JSON data of a verdict, or None if it has none.

    The stored commands were for the worker's temporary folder, so they are built anew for the
    folder `recordings`.
    """
    data = verdict_data.get("evidence")
    if not data:
        return None
    file_name = Path(data["recording"] or "").name
    recording = None
    if recordings is not None and file_name:
        recording = recordings / file_name

    options: tuple[str, ...] = ()
    for option, value in _CHECK_OPTION.findall(data.get("replay", "")):
        options += (option, value)
    replay_command = _build_replay_command(recording, options)
    return Evidence(
        run=str(data["run"]),
        lines=tuple(map(str, data["events"])),
        recording=recording,
        replay=replay_command,
        window=f"{replay_command} --gui" if replay_command else "",
        played=_parse_page_data(verdict_data.get("played")),
        exempt=str(data.get("exempt", "")),
        options=options,
        why=why,
    )


def _parse_page_data(data: Any) -> dict[str, Any] | None:
    """Return the part of a played run that a page uses, or None if it has no packed story."""
    match data:
        case {"story": {"types": list(types), "pool": list(pool)}}:
            return {"story": {"types": types, "pool": pool}}
    return None


def _build_replay_command(recording: Path | None, options: tuple[str, ...]) -> str:
    """Return the command that replays a recording with the submitted files, or "" if it is gone."""
    if recording is None or not recording.is_file():
        return ""
    folder = recording.parent / SUBMISSION_FOLDER
    return command(
        "--replay", format_portably(recording), "--exercises", format_portably(folder), *options
    )


def parse_untrusted_why(data: Any) -> Why | None:
    """Convert untrusted JSON data to an explanation of bounded size, or None if it is invalid."""
    try:
        why = Why.from_dict(data)
        fields = _truncate(why.as_dict())
        # The list of names has a higher limit than the other lists.
        fields["names"] = [_truncate(name) for name in why.names[:_MAX_NAMES]]
        return Why.from_dict(fields)
    except msgspec.MsgspecError, ValueError:
        return None


def _truncate(value: Any) -> Any:
    """Return a copy of JSON data with short lists, and with strings of one short printable line."""
    if isinstance(value, dict):
        return {key: _truncate(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_truncate(item) for item in value[:_MAX_ITEMS]]
    if isinstance(value, str):
        line = value[:_MAX_TEXT_LENGTH].replace("\n", " ")
        return replace_unprintable(line)
    return value
