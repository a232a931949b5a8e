"""Packs the students' pages into the zip archive that Moodle, ILIAS or Canvas accepts as feedback.

Moodle and ILIAS find the student by the name of a folder in the archive. ILIAS also provides an
archive of empty folders for this purpose, which is then filled. Canvas is in `canvas_feedback`.
"""

from __future__ import annotations

import re
import zipfile
from collections import defaultdict
from collections.abc import Iterable, Sequence
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from emulators.support.base.errors import UsageError
from emulators.support.base.phrases import replace_unprintable
from emulators.teaching.classroom.sheets import canvas_feedback
from emulators.teaching.classroom.sheets.suffixes import check_suffix
from emulators.teaching.classroom.sheets.table import open_for_replacing
from emulators.teaching.grading.grades import Student, System

_PAGE_NAME = "feedback.html"
_ARCHIVE_COMMENT = b"Feedback from Exercise Runner"
"""Tells feedback for Canvas from its download, whose files have the same names."""
_MOODLE_FOLDER_SUFFIX = "_assignsubmission_file"
_TRAILING_USER_ID = re.compile(r"_(?P<id>\d+)/?$")


class StudentPage(NamedTuple):
    """A student's report, and the comment that sums it up."""

    student: Student
    path: Path
    comment: str = ""


class PackedFeedback(NamedTuple):
    """What has become of the students' pages."""

    lines: list[str]
    """Lines that tell the user how packing went."""
    is_complete: bool
    """Whether every page is in the archive."""


def check_feedback(path: Path, system: System) -> None:
    """Raise `UsageError` unless the system accepts feedback, and `path` may be overwritten."""
    _read_provided_folders(path, system)


def write_feedback(path: Path, system: System, pages: Sequence[StudentPage]) -> PackedFeedback:
    """Write an archive of the students' pages. Raises `UsageError`.

    If `path` is the archive of empty folders that ILIAS provides, these folders are filled. It is
    written even without pages, so that those of an earlier grading cannot be uploaded.
    """
    provided_folders = _read_provided_folders(path, system)
    pages_by_entry, omissions = _assign_entries(pages, path, system, provided_folders)
    with (
        open_for_replacing(path) as file,
        zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED, strict_timestamps=False) as archive,
    ):
        archive.comment = _ARCHIVE_COMMENT
        for folder in provided_folders:
            archive.writestr(folder, b"")
        for entry, page in pages_by_entry.items():
            if system is System.CANVAS:
                archive.writestr(entry, canvas_feedback.wrap_page(entry, page.path, page.comment))
            else:
                archive.write(page.path, entry)

    lines = [f"Feedback for {len(pages_by_entry)} is in {path}, to upload to {system}."]
    for reason, omitted_pages in omissions.items():
        names = ", ".join(page.student.submission for page in omitted_pages)
        lines.append(f"No feedback, because {reason}: {names}.")
    if omissions:
        lines.append(f"Send their reports yourself, from {pages[0].path.parent}.")
    if system is System.CANVAS:
        lines.extend(canvas_feedback.warn_of_names(pages_by_entry))
    if system is System.ILIAS and not provided_folders:
        lines.append(
            "ILIAS expects the name of the archive that it provides for feedback "
            "(multi_feedback_….zip), so it is best to pass that file to --feedback."
        )
    return PackedFeedback([replace_unprintable(line) for line in lines], not omissions)


def _read_provided_folders(path: Path, system: System) -> list[str]:
    """Return the folders of the archive that ILIAS provides, if that is the file at `path`.

    Raises `UsageError` if the system takes no feedback, or if the file holds anything but feedback,
    which would be lost.
    """
    if system not in (System.MOODLE, System.CANVAS, System.ILIAS):
        source = "plain folders and files" if system is System.FOLDERS else f"from {system}"
        raise UsageError(
            f"--feedback is for Moodle, Canvas and ILIAS, and these submissions are {source}"
        )

    refusal = UsageError(f"{path} exists and is not a feedback archive: give --feedback a new name")
    try:
        with zipfile.ZipFile(path) as archive:
            names = archive.namelist()
            is_marked_as_feedback = archive.comment == _ARCHIVE_COMMENT
    except FileNotFoundError:
        check_suffix(path, [".zip"], "--feedback", "feedback must be a zip archive")
        return []
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None
    except zipfile.BadZipFile, ValueError, NotImplementedError:
        raise refusal from None

    if system is System.CANVAS:
        if not is_marked_as_feedback:
            raise refusal
        return []
    if not all(_is_feedback_entry(name, system) for name in names):
        raise refusal
    folders = [name for name in names if name.endswith("/")]
    return list(dict.fromkeys(folders))


def _is_feedback_entry(name: str, system: System) -> bool:
    """Return whether an entry of a zip archive is a feedback page, or one of ILIAS's folders."""
    if system is System.MOODLE:
        return name.endswith(f"{_MOODLE_FOLDER_SUFFIX}/{_PAGE_NAME}")
    return name.endswith(("/", f"/{_PAGE_NAME}"))


# -- the entry of each student


def _assign_entries(
    pages: Iterable[StudentPage], path: Path, system: System, provided_folders: Sequence[str]
) -> tuple[dict[str, StudentPage], dict[str, list[StudentPage]]]:
    """Return the pages by their name in the archive, and those that are left out by the reason."""
    folders_by_user = _index_by_user_id(provided_folders)
    pages_by_entry: dict[str, StudentPage] = {}
    omissions = defaultdict(list)
    for page in pages:
        student = page.student
        if system is System.CANVAS:
            entry = canvas_feedback.name_entry(student)
            reason_if_missing = "Canvas has no upload of their own to attach it to"
        elif system is System.MOODLE:
            entry = _add_page_name(_name_moodle_folder(student))
            reason_if_missing = "Moodle has no folder for them alone"
        elif provided_folders:
            entry = _add_page_name(folders_by_user.get(_get_user_id(student)))
            reason_if_missing = f"{path} has no folder for them"
        else:
            entry = _add_page_name(_name_ilias_folder(student, path))
            reason_if_missing = "the download has no user id for them"

        if entry is None:
            omissions[reason_if_missing].append(page)
        elif entry in pages_by_entry:
            omissions["another submission has the same number"].append(page)
        elif not page.path.is_file():
            omissions["they have no report"].append(page)
        else:
            pages_by_entry[entry] = page
    return pages_by_entry, omissions


def _add_page_name(folder: str | None) -> str | None:
    return None if folder is None else folder + _PAGE_NAME


def _name_moodle_folder(student: Student) -> str | None:
    """Return the folder for a student in Moodle's archive, or None if they have no number."""
    if not student.number.isdigit():
        return None
    # Moodle splits the folder's name at underscores, and skips a folder that looks hidden.
    name = re.sub(r"[\s_/\\]+", " ", replace_unprintable(student.name)).strip(" .~")
    return f"{name or 'Participant'}_{student.number}{_MOODLE_FOLDER_SUFFIX}/"


def _name_ilias_folder(student: Student, archive_path: Path) -> str | None:
    if not student.submission.endswith(f"_{_get_user_id(student)}"):
        return None
    return f"{archive_path.stem}/{student.submission}/"


def _get_user_id(student: Student) -> str:
    if student.number:
        return student.number
    match = _TRAILING_USER_ID.search(student.submission)
    return match["id"] if match else ""


def _index_by_user_id(folders: Sequence[str]) -> dict[str, str]:
    """Return the students' folders of an ILIAS archive by the user id that ends their name."""
    # The folder around them ends in a number too, so only the innermost ones count.
    outer_folders: set[str] = set()
    for folder in folders:
        outer_folders.update(f"{parent}/" for parent in PurePosixPath(folder).parents)
    folders_by_user = {}
    for folder in folders:
        match = _TRAILING_USER_ID.search(folder)
        if match and folder not in outer_folders:
            folders_by_user[match["id"]] = folder
    return folders_by_user
