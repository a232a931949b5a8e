"""The answer of a worker process, read into a record: verdicts, offences and recordings."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from emulators.errors import legible
from emulators.grading.batch.record import Record
from emulators.grading.verdict import Outcome

_MOST_RECORDING = 20_000_000


def read_answer(answer: bytes, secret: str, record: Record) -> None:
    """Read the result from the output of a process; reject lines without the secret."""
    for line in answer.splitlines():
        try:
            given, kind, value = json.loads(line)
        except (ValueError, TypeError):
            given = None
        if given != secret:
            record.problem = "it wrote into the answer of the grader"
            return
        _TAKE[kind](record, value)


def _verdict(record: Record, value: dict[str, Any]) -> None:
    record.verdicts.append(value)
    if value["outcome"] == str(Outcome.FRAMEWORK_ERROR):
        record.trouble = f"a fault of the framework, please report it: {value['happened']}"
    elif value["outcome"] == str(Outcome.SUITE_ERROR):
        record.trouble = value["happened"]


def _offences(record: Record, value: list[str]) -> None:
    record.offences = list(dict.fromkeys([*record.offences, *value]))[:20]


def _tampered(record: Record, value: list[str]) -> None:
    record.problem = f"it changes what it is graded with: {', '.join(value)}"
    record.verdicts.clear()


def _remark(record: Record, value: str) -> None:
    record.remark = "; ".join(filter(None, [record.remark, legible(value)]))


def _template(record: Record, value: str) -> None:
    record.template = value


def _done(record: Record, value: None) -> None:
    record.done = True


def _begun(record: Record, value: None) -> None:
    """Accept the first line, after which the submission is responsible for errors."""


def _testing(record: Record, value: object) -> None:
    """Accept a line that only shows the progress."""


_TAKE: dict[str, Callable[[Record, Any], None]] = {
    "begun": _begun,
    "testing": _testing,
    "verdict": _verdict,
    "offences": _offences,
    "tampered": _tampered,
    "remark": _remark,
    "template": _template,
    "done": _done,
}


def recordings_of(folder: Path, record: Record) -> Iterator[tuple[str, str]]:
    """Return the recordings that verdicts name, by file name."""
    for verdict in record.verdicts:
        name = Path((verdict.get("evidence") or {}).get("recording") or "").name
        path = folder / name
        is_file = bool(name) and path.is_file() and not path.is_symlink()
        if is_file and path.stat().st_size <= _MOST_RECORDING:
            yield name, path.read_text("utf-8", "replace")
