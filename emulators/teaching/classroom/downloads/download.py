"""Reads the download of a class: which course system it comes from, and who has handed in what.

No download says where it comes from, so we recognize a system by how it names files. The students
may be up to a few folders deep, for example if the instructor has zipped the download again.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path, PurePosixPath

from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.batch.submitted_files import Unreadable
from emulators.teaching.classroom.downloads.archives import (
    Damaged,
    DownloadFile,
    DownloadFolder,
    DownloadItem,
    is_archive,
    open_archive,
    wrap_path,
)
from emulators.teaching.classroom.downloads.extraction import is_python
from emulators.teaching.classroom.downloads.file_names import claim_name
from emulators.teaching.classroom.downloads.hand_in import (
    HandIn,
    Upload,
    group_uploads,
    list_folder_items,
)
from emulators.teaching.classroom.downloads.systems import (
    blackboard,
    brightspace,
    canvas,
    folders,
    gradescope,
    ilias,
    moodle,
)
from emulators.teaching.grading.grades import System

_SYSTEM_READERS = (gradescope, moodle, blackboard, brightspace, canvas, ilias)
"""The system with the most distinctive names comes first: Moodle's could pass for Canvas's."""
_MAX_WRAPPER_DEPTH = 3
"""The number of nested folders around the students that we look through."""
_MAX_WRAPPERS = 3
"""With more items than this in a folder, they are probably students, and we open no archives."""
_MIN_CLASS_SIZE = 3
_MIN_ARCHIVED_CLASS_SIZE = 2
_SINGLE_SUBMISSION_MARKER = re.compile(r"(?i)exercises|src|exercise(_runner|[ _-]?\d+)\.(py|ipynb)")
"""The names that are found in one student's folder, but not in a folder of several students."""
_SYSTEM_FILES = frozenset({gradescope.METADATA_FILE, "index.html", "scores.csv"})


@dataclass(frozen=True)
class Download:
    """The submissions of a class."""

    system: System
    hand_ins: Sequence[HandIn]
    """One for each student, sorted by name."""
    left_out: Sequence[str] = ()
    """The names of the files that belong to no student."""


def read_download(path: Path, opened: contextlib.ExitStack, own: Collection[Path] = ()) -> Download:
    """Read a folder or an archive with the submissions of a class. Raises `UsageError`.

    Its files can be read until the exit stack `opened` is closed. `own` lists the grader's own
    files and folders, which are ignored if they are in the download.
    """
    items = _list_student_level(path, opened, own)
    system_uploads = _find_system_uploads(items)
    claimed_names = {upload.source for upload in system_uploads}
    other_items = [item for item in items if item.name not in claimed_names]
    if system_uploads:  # The instructor may have added work that came in by other ways.
        other_items = [item for item in other_items if _may_hold_program(item)]
    other_uploads = list(folders.find_uploads(other_items))
    claimed_names.update(upload.source for upload in other_uploads)

    hand_ins = [*group_uploads(system_uploads), *group_uploads(other_uploads)]
    if not hand_ins:
        raise UsageError(
            f"{path} has no submissions: expected a folder or a zip archive for each student"
        )
    hand_ins.sort(key=lambda hand_in: hand_in.student.submission)

    system = system_uploads[0].student.system if system_uploads else System.FOLDERS
    unclaimed_names = [item.name for item in items if item.name not in claimed_names]
    left_out = [
        name for name in unclaimed_names if not name.startswith(".") and name not in _SYSTEM_FILES
    ]
    return Download(system, list(_make_names_unique(hand_ins)), left_out)


def _list_student_level(
    path: Path, exit_stack: contextlib.ExitStack, ignored_paths: Collection[Path]
) -> list[DownloadItem]:
    """Open a download, and return the students' items without any folders that wrap them all."""
    ignored_names = {file.name for file in ignored_paths if file.resolve().parent == path.resolve()}
    items = [item for item in _open_download(path, exit_stack) if item.name not in ignored_names]
    return (
        _unwrap_system_download(items, exit_stack, _MAX_WRAPPER_DEPTH)
        or _unwrap_class_folder(items, is_on_disk=path.is_dir())
        or items
    )


def _open_download(path: Path, exit_stack: contextlib.ExitStack) -> list[DownloadItem]:
    """Return the top-level items of a folder or an archive. Raises `UsageError`."""
    if not path.exists():
        kind = "file" if is_archive(path.name) else "folder"
        raise UsageError(f"there is no {kind} {path}")
    is_archive_file = path.is_file() and is_archive(path.name)
    if not path.is_dir() and not is_archive_file:
        raise UsageError(f"{path} is neither a folder nor a zip archive")
    root = wrap_path(path, follows_links=True)
    try:
        if isinstance(root, DownloadFolder):
            return root.list_items()
        return open_archive(root, exit_stack)
    except Unreadable as error:
        advice = ": download it again" if isinstance(error, Damaged) else ""
        raise UsageError(f"{path} {error}{advice}") from None


def _make_names_unique(hand_ins: Iterable[HandIn]) -> Iterator[HandIn]:
    used_names: set[str] = set()
    for hand_in in hand_ins:
        name = claim_name(hand_in.student.submission, used_names)
        yield replace(hand_in, student=replace(hand_in.student, submission=name))


# -- downloads from a course system


def _find_system_uploads(items: list[DownloadItem]) -> list[Upload]:
    """Recognize the course system that has named some items, and return their uploads.

    The systems are tried in order. A system is accepted if it recognizes at least as many items as
    it leaves possible programs unrecognized. The result is empty if no system is accepted.
    """
    work_names = {item.name for item in items if _may_hold_program(item)}
    for reader in _SYSTEM_READERS:
        uploads = list(reader.find_uploads(items))
        claimed_names = {upload.source for upload in uploads}
        if claimed_names and len(claimed_names) >= len(work_names - claimed_names):
            return uploads
    return []


def _unwrap_system_download(
    items: list[DownloadItem], exit_stack: contextlib.ExitStack, max_depth: int
) -> list[DownloadItem]:
    """Find a course system's download among `items`, or up to `max_depth` folders further down.

    A wrapper is a folder or archive around the download, and there may be one for each section of
    the class. Return `items` with such wrappers replaced by their contents, or an empty list if no
    system is recognized.
    """
    uploads = _find_system_uploads(items)
    has_team = any(upload.student.group for upload in uploads)
    if _count_students(uploads) > 1 or has_team:  # There is no need to go deeper.
        return items

    if max_depth > 0:
        wrappers = [item for item in items if folders.is_handed_in(item)]
        items_by_wrapper = _search_wrappers(wrappers, exit_stack, max_depth)
        class_sizes = [
            _count_students(_find_system_uploads(inner_items))
            for inner_items in items_by_wrapper.values()
        ]
        # A folder with one student in it is that student's own, unless there is nothing else.
        min_size = 1 if len(wrappers) == 1 and not uploads else 2
        if any(size >= min_size for size in class_sizes):
            unwrapped_items = []
            for item in items:
                unwrapped_items += items_by_wrapper.get(item.name) or [item]
            if _find_system_uploads(unwrapped_items):
                return unwrapped_items
    return items if uploads else []


def _search_wrappers(
    wrappers: list[DownloadItem], exit_stack: contextlib.ExitStack, max_depth: int
) -> dict[str, list[DownloadItem]]:
    """Map the name of each folder or archive to the items of a system's download inside it.

    Many wrappers are probably the students themselves. Opening all their archives would be slow, so
    we then look only into folders, and only one level down.
    """
    if len(wrappers) <= _MAX_WRAPPERS:
        children = {item.name: _list_folder_or_archive(item, exit_stack) for item in wrappers}
        remaining_depth = max_depth - 1
    else:
        children = {item.name: list_folder_items(item) for item in wrappers}
        remaining_depth = 0
    return {
        name: _unwrap_system_download(items, exit_stack, remaining_depth)
        for name, items in children.items()
        if not _is_single_submission(items)
    }


def _list_folder_or_archive(
    item: DownloadItem, exit_stack: contextlib.ExitStack
) -> list[DownloadItem]:
    """Return the items inside a folder or an archive, or none if it cannot be read."""
    if isinstance(item, DownloadFile) and is_archive(item.name):
        with contextlib.suppress(Unreadable):  # The student's row in the results will say why.
            return open_archive(item, exit_stack)
    return list_folder_items(item)


def _count_students(uploads: list[Upload]) -> int:
    return len({upload.student.submission for upload in uploads})


# -- plain folders


def _unwrap_class_folder(
    items: list[DownloadItem], is_on_disk: bool, max_depth: int = _MAX_WRAPPER_DEPTH
) -> list[DownloadItem]:
    """Return `items` with the folder that holds the whole class replaced by its contents.

    Return an empty list if there is no such folder, or if the folder may belong to one student.
    `is_on_disk` is true if the download is a folder, and false if it is an archive.
    """
    candidates = [item for item in items if _may_hold_program(item)]
    if len(candidates) != 1 or max_depth == 0:
        return []
    [wrapper] = candidates
    inner_items = list_folder_items(wrapper)
    if _is_single_submission(inner_items):
        return []

    submissions = [item for item in inner_items if _may_hold_program(item)]
    if len(submissions) == 1:  # This may be yet another folder around the class.
        inner_items = _unwrap_class_folder(inner_items, is_on_disk, max_depth - 1)
        is_class = bool(inner_items)
    else:
        is_class = _is_plausible_class(submissions, is_on_disk)
    if not is_class:
        return []
    return inner_items + [item for item in items if item is not wrapper]


def _is_plausible_class(submissions: list[DownloadItem], is_on_disk: bool) -> bool:
    """Return whether the items in a download's only folder belong to several students.

    Most archives have one folder around their contents. A folder on the disk is usually the class
    itself, so there we need more evidence.
    """
    if is_on_disk:
        return len(submissions) >= _MIN_CLASS_SIZE and all(map(_is_folder_or_archive, submissions))
    if any(map(_is_folder_or_archive, submissions)):
        return len(submissions) >= _MIN_ARCHIVED_CLASS_SIZE
    return len(submissions) >= _MIN_CLASS_SIZE


def _is_single_submission(items: list[DownloadItem]) -> bool:
    """Return whether the items of a folder look like the work of one student."""
    return any(_SINGLE_SUBMISSION_MARKER.fullmatch(item.name) for item in items)


def _may_hold_program(item: DownloadItem) -> bool:
    """Return whether an item may be a student's Python file, notebook, folder or archive."""
    if not folders.is_handed_in(item):
        return False
    return _is_folder_or_archive(item) or is_python(PurePosixPath(item.name))


def _is_folder_or_archive(item: DownloadItem) -> bool:
    return isinstance(item, DownloadFolder) or is_archive(item.name)
