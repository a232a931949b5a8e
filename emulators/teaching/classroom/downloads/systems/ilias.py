"""Reads downloads from ILIAS.

A student's folder is named like ``Holm_Ida_iholm_6021``: the last name, the first name, the login
and the user id. The folders of a team's members are inside one such as ``Team 12``.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from emulators.teaching.classroom.downloads.archives import DownloadFolder, DownloadItem
from emulators.teaching.classroom.downloads.hand_in import Upload, list_folder_items
from emulators.teaching.grading.grades import Student, System

_STUDENT_FOLDER = re.compile(r"[^_]*_.*?_.+_\d+")
_TEAM_FOLDER = re.compile(r"(?i)(team|(e|é|_)quip[eoa]|squadra|hold|lag|tiimi|csapat)[ _]\d+")
_POSSIBLE_TEAM_FOLDER = re.compile(r"\D+[ _]\d+")
"""Matches a team in any language, but also an exercise or a section of the class."""
_MAX_TEAM_SIZE = 5
_MIN_TEAM_COUNT = 3
_LATE_PREFIX = re.compile(
    r"(?i)^(late\b|versp(ä|ae|a|_)t|(en )?retard|(for )?sen\b|forsink|te laat).*? - "
)
"""Matches what ILIAS puts before the name of a late file, in the languages that we know."""


def find_uploads(items: Sequence[DownloadItem]) -> Iterator[Upload]:
    """Yield an upload for each student's folder. Each member of a team gets all of its files."""
    for item in items:
        team_items = _list_team_items(item, sibling_count=len(items))
        members = [team_item for team_item in team_items if _is_student_folder(team_item)]
        if members:
            files = _collect_team_files(team_items)
            for member in members:
                yield _build_upload(item.name, member.name, files, team=item.name)
        elif _is_student_folder(item):
            yield _build_upload(item.name, item.name, list_folder_items(item))


def _list_team_items(item: DownloadItem, sibling_count: int) -> list[DownloadItem]:
    """Return the contents of an item if it may be a team's folder, and otherwise nothing.

    `sibling_count` is the number of items at its level, including itself. A name in an unknown
    language counts as that of a team only if there are several folders and this one is small.
    """
    if not _POSSIBLE_TEAM_FOLDER.fullmatch(item.name):
        return []
    children = list_folder_items(item)
    looks_like_team = len(children) <= _MAX_TEAM_SIZE and sibling_count >= _MIN_TEAM_COUNT
    if _TEAM_FOLDER.fullmatch(item.name) or looks_like_team:
        return children
    return []


def _collect_team_files(team_items: list[DownloadItem]) -> list[DownloadItem]:
    files = []
    for item in team_items:
        if _is_student_folder(item):
            files += list_folder_items(item)
        else:
            files.append(item)
    return files


def _is_student_folder(item: DownloadItem) -> bool:
    return isinstance(item, DownloadFolder) and bool(_STUDENT_FOLDER.fullmatch(item.name))


def _build_upload(
    source: str, student_folder: str, files: list[DownloadItem], team: str = ""
) -> Upload:
    """Return the upload of the student whose folder has the name `student_folder`.

    `source` is the name of the top-level folder, which is the team's if there is one.
    """
    *name_parts, login, number = student_folder.split("_")
    # With more than two parts, we cannot tell where the last name ends, and keep their order.
    if len(name_parts) == 2:
        name_parts.reverse()
    name = " ".join(name_parts).strip()
    late = _detect_lateness([file.name for file in files])
    student = Student(student_folder, System.ILIAS, name, number, login, group=team, late=late)
    original_files = [replace(file, name=_LATE_PREFIX.sub("", file.name)) for file in files]
    return Upload(source, student, original_files)


def _detect_lateness(file_names: list[str]) -> str:
    """Return "yes", "no" or "perhaps" for whether any of a student's files came late."""
    if any(_LATE_PREFIX.match(name) for name in file_names):
        return "yes"
    # This may be the prefix in a language that we do not know, or the student's own words.
    if any(" - " in name for name in file_names):
        return "perhaps"
    return "no"
