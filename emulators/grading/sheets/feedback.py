"""Archives of feedback that Moodle and ILIAS take: a page for each student."""

from __future__ import annotations

import re
import zipfile
from collections.abc import Iterable
from pathlib import Path, PurePosixPath

from emulators.base.errors import UsageError
from emulators.base.phrases import replace_unprintable
from emulators.grading.grades import Student, System
from emulators.grading.sheets.suffixes import check_ending
from emulators.grading.sheets.table import replaced

_PAGE = "feedback.html"
_MOODLE_FOLDER = "_assignsubmission_file"
_USER_ID = re.compile(r"_(\d+)/?$")


def check_feedback(path: Path, system: System) -> None:
    """Raise `UsageError` unless a system takes feedback, and `path` may be written."""
    _given_folders(path, system)


def write_feedback(path: Path, pages: Iterable[tuple[Student, Path]]) -> list[str]:
    """Write an archive of the students' pages, and return lines to print. Raises `UsageError`.

    If `path` is the archive of empty folders that ILIAS gave out, these are filled.
    """
    everybody = list(pages)
    known = (student.system for student, _ in everybody if student.system is not System.FOLDERS)
    system = next(known, None)  # others were added to the download by hand
    if system is None:
        return [f"No student in the download has a report, so {path} was not written."]
    given = _given_folders(path, system)
    by_user = _by_user(given)
    written: set[str] = set()
    without: dict[str, list[str]] = {}
    with (
        replaced(path) as file,
        zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED, strict_timestamps=False) as archive,
    ):
        for folder in given:
            archive.writestr(folder, b"")
        for student, page in everybody:
            if system is System.MOODLE:
                folder, lack = _moodle_folder(student), "the download has no number for them"
            elif given:
                folder, lack = by_user.get(_user(student), ""), f"{path} has no folder for them"
            else:
                folder, lack = _ilias_folder(student, path), "the download has no user id for them"
            if folder in written:
                folder, lack = "", "another submission has the same number"
            if folder and page.is_file():
                archive.write(page, folder + _PAGE)
                written.add(folder)
            else:
                without.setdefault("they have no report" if folder else lack, []).append(
                    student.submission
                )
    lines = [f"Feedback for {len(written)} is in {path}, to upload to {system}."]
    lines += [f"No feedback, because {lack}: {', '.join(who)}." for lack, who in without.items()]
    if system is System.ILIAS and not given:
        lines.append(
            "ILIAS expects the name of the archive that it provides for feedback "
            "(multi_feedback_….zip), so it is best to pass that file to --feedback."
        )
    return [replace_unprintable(line) for line in lines]


def _moodle_folder(student: Student) -> str:
    """Return a folder that Moodle splits at underscores, and does not take for a hidden one."""
    name = (
        re.sub(r"[\s_/\\]+", " ", replace_unprintable(student.name)).strip(" .~") or "Participant"
    )
    return f"{name}_{student.number}{_MOODLE_FOLDER}/" if student.number.isdigit() else ""


def _ilias_folder(student: Student, path: Path) -> str:
    user = _user(student)
    return f"{path.stem}/{student.submission}/" if student.submission.endswith(f"_{user}") else ""


def _user(student: Student) -> str:
    found = _USER_ID.search(student.submission)
    return student.number or (found[1] if found else "")


def _by_user(folders: list[str]) -> dict[str, str]:
    """Return the innermost folders by their user ids. The outer one ends in a number too."""
    outer = {f"{parent}/" for folder in folders for parent in PurePosixPath(folder).parents}
    inner = (folder for folder in folders if folder not in outer)
    return {found[1]: folder for folder in inner if (found := _USER_ID.search(folder))}


def _given_folders(path: Path, system: System) -> list[str]:
    """Return the folders of the archive that ILIAS gave out, if that is at `path`.

    Raises `UsageError` for a file that holds anything but feedback, which would be lost.
    """
    if system not in (System.MOODLE, System.ILIAS):
        source = "plain folders and files" if system is System.FOLDERS else f"from {system}"
        raise UsageError(f"--feedback is for Moodle and ILIAS, and these submissions are {source}")
    refusal = UsageError(f"{path} exists and is not a feedback archive: give --feedback a new name")
    try:
        with zipfile.ZipFile(path) as archive:
            names = archive.namelist()
    except FileNotFoundError:
        check_ending(path, [".zip"], "--feedback", "feedback must be a zip archive")
        return []
    except OSError as error:
        raise UsageError(f"cannot write {path}: {error.strerror}") from None
    except (zipfile.BadZipFile, ValueError, NotImplementedError):
        raise refusal from None
    ending = f"{_MOODLE_FOLDER}/{_PAGE}" if system is System.MOODLE else f"/{_PAGE}"
    folders = [name for name in names if name.endswith("/") and system is System.ILIAS]
    if not all(name.endswith(ending) for name in set(names) - set(folders)):
        raise refusal
    return list(dict.fromkeys(folders))
