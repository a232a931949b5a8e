"""The answer of a worker process, read into a record: verdicts, offences and recordings.

The worker sends all verdicts, then the line ``done``, and then the explanations. After ``done``
only explanations are accepted. Limits, offenses and the way the process ends no longer count.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from functools import lru_cache
from pathlib import Path, PurePath
from typing import Any

from emulators.base.phrases import replace_unprintable
from emulators.explanation.answer import Why
from emulators.grading.batch.received_explanation import received_why
from emulators.grading.batch.record import GradingRecord
from emulators.grading.outcome import Outcome

ISOLATION_HINT = (
    "when a class is graded, the suite runs in an empty folder, and sees no solutions and no "
    "temporary files: put what it needs into tests/lectures, and open it relative to "
    "Path(__file__)"
)
_MOST_RECORDING = 20_000_000
_SLASHES = r"[\\/]+"
"""What is between the names of a path; `repr` doubles a backslash."""


def read_answer(answer: bytes, secret: str, record: GradingRecord, own: Path) -> str:
    """Read the result from the output of a process; reject lines without the secret.

    `own` is the folder of the process. Returns the name of the last case that it has begun.
    Once it is done, only chains are taken, and no line changes the grade.
    """
    case = ""
    for line in answer.splitlines():
        try:
            given, kind, value = json.loads(line)
        except (ValueError, TypeError, RecursionError):
            given = None
        if record.done:
            if given == secret and kind == "why":
                _why(record, value, own)
            continue
        if given != secret:
            record.problem = "it wrote to the grader's output"
            break
        _TAKE[kind](record, strip_folder(own, value))
        case = value[1] if kind == "testing" else case
    return case


def strip_folder(folder: PurePath, value: Any) -> Any:
    """Return plain data in whose texts the paths below a folder are relative, with slashes.

    So equal runs give equal results, in whichever temporary folder and on whichever system.
    """
    if isinstance(value, str):
        return _paths_below(folder).sub(lambda path: re.sub(_SLASHES, "/", path[1]), value)
    if isinstance(value, list):
        return [strip_folder(folder, part) for part in value]
    if isinstance(value, dict):
        return {strip_folder(folder, key): strip_folder(folder, value[key]) for key in value}
    return value


@lru_cache(maxsize=64)
def _paths_below(folder: PurePath) -> re.Pattern[str]:
    """Return the pattern of a path below a folder, however Python has written or quoted it."""
    spellings = ({name, repr(name)[1:-1], ascii(name)[1:-1]} for name in folder.parts[1:])
    names = [f"(?:{'|'.join(map(re.escape, written))})" for written in spellings]
    if not folder.drive:
        return re.compile(f"/{'/'.join(names)}/()")
    drive = _SLASHES.join(map(re.escape, re.split(_SLASHES, folder.drive)))
    return re.compile(_SLASHES.join([drive, *names, rf"((?:[\w.-]+{_SLASHES})*)"]), re.IGNORECASE)


def _verdict(record: GradingRecord, value: dict[str, Any]) -> None:
    record.verdicts.append(value)
    if value["outcome"] == str(Outcome.FRAMEWORK_ERROR):
        record.trouble = f"a bug in the framework; please report it: {value['happened']}"
    elif value["outcome"] == str(Outcome.SUITE_ERROR):
        lacks = re.search(r"\b(FileNotFound|ModuleNotFound)Error\b", value["happened"])
        record.trouble = value["happened"] + f"; {ISOLATION_HINT}" * bool(lacks)


def _why(record: GradingRecord, value: Any, own: Path) -> None:
    """Add a chain to the verdict on a failed case; ignore whatever is none."""
    name, plain = value if isinstance(value, list) and len(value) == 2 else (None, None)
    if (why := received_why(plain)) is None:
        return
    why = Why.from_dict(strip_folder(own, why.as_dict()))
    for verdict in record.verdicts:
        if verdict["name"] == name and verdict["evidence"] and "why" in verdict:
            verdict["evidence"]["events"] = why.text()
            named = {} if why.lines else {"lines": verdict["why"]["lines"]}
            verdict["why"] = why.as_dict() | named


def _unloadable(record: GradingRecord, value: str) -> None:
    record.trouble, record.done = f"{value}; {ISOLATION_HINT}", True


def _offences(record: GradingRecord, value: list[str]) -> None:
    record.offences = list(dict.fromkeys([*record.offences, *value]))[:20]


def _tampered(record: GradingRecord, value: list[str]) -> None:
    record.problem = f"it modifies the code that grades it: {', '.join(value)}"
    record.verdicts.clear()


def _hindered(record: GradingRecord, value: str) -> None:
    """Leave the grade to a person: the program may be right where there is no sandbox."""
    if not record.problem:
        record.problem, record.undecided = value, True


def _remark(record: GradingRecord, value: str) -> None:
    record.remark = "; ".join(filter(None, [record.remark, replace_unprintable(value)]))


def _template(record: GradingRecord, value: str) -> None:
    record.template = value


def _note(record: GradingRecord, value: str) -> None:
    record.note = replace_unprintable(value)


def _classes(record: GradingRecord, value: list[list[str]]) -> None:
    ungraded, missing = value
    record.ungraded_classes = list(map(replace_unprintable, ungraded))
    record.missing_classes = missing


def _load_error(record: GradingRecord, value: str) -> None:
    record.load_error = value


def _uses(record: GradingRecord, value: dict[str, str]) -> None:
    record.uses = value


def _done(record: GradingRecord, value: None) -> None:
    record.done = True


def _begun(record: GradingRecord, value: None) -> None:
    """Accept the first line, after which the submission is responsible for errors."""


def _testing(record: GradingRecord, value: object) -> None:
    """Accept a line that only shows the progress."""


_TAKE: dict[str, Callable[[GradingRecord, Any], None]] = {
    "begun": _begun,
    "testing": _testing,
    "verdict": _verdict,
    "offences": _offences,
    "tampered": _tampered,
    "hindered": _hindered,
    "remark": _remark,
    "template": _template,
    "note": _note,
    "classes": _classes,
    "load_error": _load_error,
    "unloadable": _unloadable,
    "uses": _uses,
    "done": _done,
}


def recordings_of(folder: Path, record: GradingRecord) -> Iterator[tuple[str, str]]:
    """Return the recordings that verdicts name, by file name."""
    for verdict in record.verdicts:
        name = Path((verdict.get("evidence") or {}).get("recording") or "").name
        path = folder / name
        is_file = bool(name) and path.is_file() and not path.is_symlink()
        if is_file and path.stat().st_size <= _MOST_RECORDING:
            yield name, path.read_text("utf-8", "replace")
