"""Reads the answer of a worker process into a record: its verdicts, offences and recordings.

The worker sends all verdicts, then the message ``done``, and then the explanations. After ``done``,
only explanations are accepted. Limits, offences and the way the process ends no longer count.
"""

from __future__ import annotations

import json
import re
from functools import lru_cache
from pathlib import Path, PurePath
from typing import Any, NamedTuple

from emulators.support.base.phrases import replace_unprintable
from emulators.teaching.classroom.batch.record import (
    GradingRecord,
    join_remarks,
    parse_untrusted_why,
)
from emulators.teaching.grading.outcome import Outcome
from emulators.views.explanation.answer import Why

ISOLATION_HINT = (
    "when a class is graded, the suite runs in an empty folder, and sees only the lectures and "
    "their data: put what it needs into tests/lectures, and open it relative to Path(__file__)"
)
_MAX_RECORDING_BYTES = 20_000_000
_MAX_OFFENCES = 20
_MAX_MISSING_MODULES = 20
_MISSING_FILE_ERROR = re.compile(r"\b(FileNotFound|ModuleNotFound)Error\b")
_SEPARATORS = r"[\\/]+"
"""The pattern for what separates the parts of a path. `repr` doubles a backslash."""


class _WorkerMessage(NamedTuple):
    kind: str
    value: Any


def read_answer(answer: bytes, secret: str, record: GradingRecord, folder: Path) -> str | None:
    """Enter the output of a worker that ran in `folder` into `record`.

    Return the name of the last case that the worker has begun, or None if there is none. The name
    is empty for the other work that runs student code, such as finding out which class is which.
    """
    last_case = None
    for line in answer.splitlines():
        message = _parse_message(line, secret)
        if record.done:
            # The grade is final, so anything but an explanation is ignored.
            if message is not None and message.kind == "why":
                _add_explanation(record, message.value, folder)
        elif message is None:
            record.problem = "it wrote to the grader's output"
            break
        elif message.kind == "testing":
            _graded_count, last_case = message.value
        else:
            _apply_message(record, message.kind, strip_folder(folder, message.value))
    return last_case


def _parse_message(line: bytes, secret: str) -> _WorkerMessage | None:
    """Parse a line of a worker's output. Return None if it is malformed or lacks the secret."""
    try:
        claimed_secret, kind, value = json.loads(line)
    except ValueError, TypeError, RecursionError:
        return None
    return _WorkerMessage(kind, value) if claimed_secret == secret else None


def _apply_message(record: GradingRecord, kind: str, value: Any) -> None:  # noqa: C901
    match kind:
        case "begun":
            pass  # This only marks the point from which the submission is responsible for errors.
        case "verdict":
            _add_verdict(record, value)
        case "offences":
            distinct_offences = list(dict.fromkeys(record.offences + value))
            record.offences = distinct_offences[:_MAX_OFFENCES]
        case "missing_modules":
            record.missing_modules = replace_unprintable(value).split()[:_MAX_MISSING_MODULES]
        case "tampered":
            record.problem = f"it modifies the code that grades it: {', '.join(value)}"
            record.verdicts.clear()
            record.undecided = True  # Honest programs replace functions too, such as `print`.
        case "timed_out":
            record.timed_out = True
        case "templates":
            record.used_templates = sorted(value)
        case "hindered":
            # A person has to decide, because the program may be right outside the sandbox.
            if not record.problem:
                record.problem = value
                record.undecided = True
        case "doubt":  # It is about the verdict before it.
            verdict = record.verdicts[-1]
            if verdict["most"] and not record.problem:
                error, _, _ = verdict["happened"].partition("\n")
                record.problem = f"{error.rstrip('.')}; {replace_unprintable(value)}"
                record.undecided = True
        case "remark":
            record.remark = join_remarks(record.remark, replace_unprintable(value))
        case "template":
            record.template = value
        case "note":
            record.note = replace_unprintable(value)
        case "classes":
            ungraded_classes, missing_classes = value
            record.ungraded_classes = [replace_unprintable(name) for name in ungraded_classes]
            record.missing_classes = missing_classes
        case "load_error":
            record.load_error = value
        case "unloadable":
            record.is_suite_unloadable = True
            record.trouble = f"{value}; {ISOLATION_HINT}"
            record.done = True
        case "uses":
            record.uses = value
        case "done":
            record.done = True
        case _:  # The line has the secret, so this is a bug in the worker.
            raise KeyError(kind)


def _add_verdict(record: GradingRecord, verdict: dict[str, Any]) -> None:
    """Add a verdict to a record. An error of the framework or the suite becomes its `trouble`."""
    record.verdicts.append(verdict)
    if verdict["outcome"] == str(Outcome.FRAMEWORK_ERROR):
        record.trouble = f"a bug in the framework; please report it: {verdict['happened']}"
    elif verdict["outcome"] == str(Outcome.SUITE_ERROR):
        record.trouble = verdict["happened"]
        if _MISSING_FILE_ERROR.search(record.trouble):
            record.trouble += f"; {ISOLATION_HINT}"


def _add_explanation(record: GradingRecord, value: Any, folder: Path) -> None:
    """Attach an explanation to the verdict on a failed case, from a worker that ran in `folder`.

    `value` should be a list of the case's name and the explanation. It is ignored if it is not.
    """
    if not isinstance(value, list) or len(value) != 2:
        return
    case_name, why_data = value
    why = parse_untrusted_why(why_data)
    if why is None:
        return
    why = Why.from_dict(strip_folder(folder, why.as_dict()))

    for verdict in record.verdicts:
        if verdict["name"] == case_name and verdict["evidence"] and "why" in verdict:
            verdict["evidence"]["events"] = why.text()
            fields = why.as_dict()
            if not why.lines:  # Keep the line of the program that the verdict already names.
                fields["lines"] = verdict["why"]["lines"]
            verdict["why"] = fields


def read_recordings(folder: Path, record: GradingRecord) -> dict[str, str]:
    """Return the contents of the recordings in a folder that a record's verdicts name, by name.

    Student code has run with access to the folder, so links and huge files are skipped.
    """
    recordings = {}
    for verdict in record.verdicts:
        evidence = verdict.get("evidence")
        if not evidence or not evidence.get("recording"):
            continue
        name = Path(evidence["recording"]).name
        path = folder / name
        is_regular_file = path.is_file() and not path.is_symlink()
        if is_regular_file and path.stat().st_size <= _MAX_RECORDING_BYTES:
            recordings[name] = path.read_text(encoding="utf-8", errors="replace")
    return recordings


# -- paths in the worker's folder


def strip_folder(folder: PurePath, value: Any) -> Any:
    """Return a copy of JSON data in which all paths inside `folder` are relative, with slashes.

    That way, equal runs give equal results in any temporary folder and on any system.
    """
    if isinstance(value, str):
        return _compile_folder_pattern(folder).sub(_format_subfolders, value)
    if isinstance(value, list):
        return [strip_folder(folder, item) for item in value]
    if isinstance(value, dict):
        return {
            strip_folder(folder, key): strip_folder(folder, item) for key, item in value.items()
        }
    return value


@lru_cache(maxsize=64)
def _compile_folder_pattern(folder: PurePath) -> re.Pattern[str]:
    """Return a pattern for the start of a path inside `folder`, however Python has quoted it.

    On Windows, its group captures the subfolders that follow, whose separators have to be changed.
    Elsewhere the group is empty.
    """
    names = folder.parts[1:]  # The first part is the root.
    name_patterns = [_build_name_pattern(name) for name in names]
    if not folder.drive:
        return re.compile(f"/{'/'.join(name_patterns)}/()")

    drive_parts = re.split(_SEPARATORS, folder.drive)  # A network share has several.
    drive_pattern = _SEPARATORS.join(re.escape(part) for part in drive_parts)
    subfolders_pattern = rf"((?:[\w.-]+{_SEPARATORS})*)"
    pattern = _SEPARATORS.join([drive_pattern, *name_patterns, subfolders_pattern])
    return re.compile(pattern, re.IGNORECASE)


def _build_name_pattern(name: str) -> str:
    """Return a pattern for a folder's name, either as it is or as `repr` or `ascii` escapes it."""
    spellings = {name, repr(name)[1:-1], ascii(name)[1:-1]}  # The slices remove the quotes.
    alternatives = "|".join(re.escape(spelling) for spelling in spellings)
    return f"(?:{alternatives})"


def _format_subfolders(match: re.Match[str]) -> str:
    """Return the subfolders that `_compile_folder_pattern` has captured, with forward slashes."""
    return re.sub(_SEPARATORS, "/", match[1])
