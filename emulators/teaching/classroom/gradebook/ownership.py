"""Ties a gradebook to one class, so that no other grading takes its files or its decisions.

A grading records its class in the folder of results before it grades anybody, and locks that folder
until it ends. `paths` reads the lecture from there, if there is no gradebook yet.
"""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec

from emulators.support.base.file_copies import append_to_stem
from emulators.support.base.usage_error import UsageError, reporting_write_errors, write_text
from emulators.support.bootstrap.file_locations import format_command_line
from emulators.support.bootstrap.virtualenv import try_lock
from emulators.teaching.classroom.downloads.contents import hash_contents
from emulators.teaching.classroom.downloads.file_names import make_portable
from emulators.teaching.classroom.downloads.hand_in import HandIn
from emulators.teaching.classroom.gradebook.history import read_file_hashes
from emulators.teaching.classroom.gradebook.paths import OWNER_FILE, GradebookPaths
from emulators.teaching.classroom.gradebook.table import (
    check_names_intact,
    match_cells,
    match_rows,
    read_gradebook,
)

_MAX_SHARE = 0.5
"""Two downloads of one class share more than this part of their students, and of their files."""


class Owner(msgspec.Struct):
    """The class that was last graded into a folder of results. Paths are relative to the folder."""

    lecture: int
    submissions: list[str]
    download: str
    decisions: str


def read_owner(results: Path) -> Owner | None:
    """Return the class of a folder of results, with absolute paths. Earlier releases wrote none."""
    try:
        owner = msgspec.convert(json.loads((results / OWNER_FILE).read_bytes()), type=Owner)
    except OSError, ValueError, msgspec.ValidationError:
        return None
    owner.download = os.path.realpath(results / owner.download)
    owner.decisions = os.path.realpath(results / owner.decisions)
    return owner


def write_owner(results: Path, owner: Owner) -> None:
    """Record the class of a folder of results. Raises `UsageError`."""
    # With relative paths, the instructor can move the folder that holds all these files.
    relative_owner = msgspec.structs.replace(
        owner,
        download=_make_relative(owner.download, results),
        decisions=_make_relative(owner.decisions, results),
    )
    # Unlike msgspec, json can store a file name that is not valid UTF-8.
    write_text(results / OWNER_FILE, json.dumps(msgspec.structs.asdict(relative_owner)))


def _make_relative(path: str, folder: Path) -> str:
    try:
        return Path(os.path.relpath(os.path.realpath(path), folder.resolve())).as_posix()
    except ValueError:  # on another drive
        return os.path.realpath(path)


@contextlib.contextmanager
def lock_results(results: Path) -> Iterator[None]:
    """Keep other commands out of a folder of results. Raises `UsageError` if one is in it."""
    with reporting_write_errors(results):
        results.mkdir(parents=True, exist_ok=True)
        lock = (results / ".lock").open("ab")
    with lock:
        if not try_lock(lock.fileno()):
            raise UsageError(
                f"another command is grading into {results}: run this one again when that has "
                "ended, or choose a different name with --gradebook"
            )
        yield


def check_same_class(
    paths: GradebookPaths, download: Path, hand_ins: Sequence[HandIn], is_named: bool
) -> None:
    """Raise `UsageError` unless a download is from the class whose grades are at these paths.

    `is_named` is whether the user has named the gradebook, and so has said whose it is.
    """
    submissions = [hand_in.student.submission for hand_in in hand_ins]
    owner = read_owner(paths.results)
    old_rows = read_gradebook(paths.gradebook)
    if owner is not None:
        old_names = owner.submissions
        check_names_intact(paths.gradebook, old_rows, old_names)
        # A row that only a decision has added is in no download.
        candidates = match_cells([row["submission"] for row in old_rows], old_names)
        old_rows = [
            row
            for row, names in zip(old_rows, candidates, strict=True)
            if names or not row.get("decision")
        ]
    elif old_rows:
        old_names = []
    else:  # An earlier release may have been interrupted.
        submissions_by_file = {make_portable(name): name for name in submissions}
        stems = [file.stem for file in paths.results.glob("*.json")]
        old_names = [submissions_by_file.get(stem, stem) for stem in stems]

    free_path = append_to_stem(paths.gradebook, download.resolve().stem)
    advice = f"choose a different name, as in {format_command_line(['--gradebook', free_path])}"
    shared_row_count = len(old_rows) - match_rows(old_rows, submissions).missing_count
    if old_rows and shared_row_count <= min(len(old_rows), len(submissions)) * _MAX_SHARE:
        raise UsageError(f"{paths.gradebook} has the grades of other students: {advice}")
    shared_names = set(old_names).intersection(submissions)
    if old_names and len(shared_names) <= min(len(old_names), len(submissions)) * _MAX_SHARE:
        raise UsageError(f"{paths.results} has the results of other students: {advice}")

    # Equal names prove little: two classes may have a "team1", and a retake has the same students.
    if is_named or owner is None or owner.download == os.path.realpath(download):
        return
    if not _is_later_download(owner, paths.results, hand_ins):
        confirmation = format_command_line(["--gradebook", paths.gradebook])
        raise UsageError(
            f"{paths.gradebook} is for {Path(owner.download).name}: if {download} is the same "
            f"class and assignment, add {confirmation}; otherwise {advice}"
        )


def _is_later_download(owner: Owner, results: Path, hand_ins: Sequence[HandIn]) -> bool:
    """Return whether all students of a class are in a download, and most with the same files."""
    attempts = {hand_in.student.submission: hand_in.attempts[-1] for hand_in in hand_ins}
    if any(name not in attempts for name in owner.submissions):
        return False
    old_hashes = read_file_hashes(results)
    unchanged_names = [
        name
        for name in owner.submissions
        if old_hashes.get(name) == hash_contents(attempts[name])
        or old_hashes.get(name)
        == hash_contents(attempts[name], with_docs=False)  # earlier releases
    ]
    return len(unchanged_names) > len(owner.submissions) * _MAX_SHARE
