"""Reads downloads from Blackboard.

A file is named like ``Title_iholm_attempt_2026-12-01-10-00-00_name.py``. Each attempt also has a
receipt: a text file with the student's name, the original file names, and any typed text.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from html import escape
from typing import NamedTuple

from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.decoding import ENCODING_NAMES, decode_file
from emulators.teaching.classroom.downloads.archives import DownloadFile, DownloadItem
from emulators.teaching.classroom.downloads.hand_in import (
    TYPED_TEXT_FILE,
    Upload,
    read_small_file,
    restore_name,
)
from emulators.teaching.grading.grades import Student, System

_ITEM_NAME = re.compile(
    r"(?P<attempt>(?P<title_and_login>.+?_.+?)_[^_]+"
    r"_(?P<day>\d{4}-\d\d-\d\d)-(?P<time>\d\d-\d\d-\d\d))"
    r"(?:_(?P<file_name>.+)|\.txt)"
)
"""Matches the name of an uploaded file, or of a receipt, which has no `file_name`."""
_STUDENT_LINE = re.compile(
    r"\A[^:\n]*: *(?P<name>.*?)(?: \((?P<login>[^()\n]+)\))?\s*$", re.MULTILINE
)
_FILE_LINES = re.compile(r"Original filename: *(.+?)\s*\n\s*Filename: *(.+?)\s*$", re.MULTILINE)
_TYPED_TEXT = re.compile(r"^Submission Field:\s*(.*?)\s*^Comments:", re.MULTILINE | re.DOTALL)
_NOTHING_TYPED = "There is no student submission text"


class _Identity(NamedTuple):
    """What a receipt says about its student. Either field may be empty."""

    name: str = ""
    login: str = ""


def find_uploads(items: Sequence[DownloadItem]) -> Iterator[Upload]:
    """Yield an upload for each item that follows Blackboard's naming scheme."""
    matches = []
    receipts: dict[str, str] = {}
    for item in items:
        if match := _ITEM_NAME.fullmatch(item.name):
            matches.append((item, match))
            if not match["file_name"]:
                receipts[match["attempt"]] = _read_receipt(item)
    students = _identify_students([match for _, match in matches], receipts)

    for item, match in matches:
        name, login = students[match["title_and_login"]]
        time = f"{match['day']} {match['time'].replace('-', ':')}"
        student = Student(login, System.BLACKBOARD, name, login=login, time=time)
        files = _list_uploaded_files(item, match["file_name"], receipts.get(match["attempt"], ""))
        yield Upload(item.name, student, files, attempt_key=time)


def _read_receipt(item: DownloadItem) -> str:
    decoded = decode_file(read_small_file(item))
    if decoded is None:  # It may hold the work, as typed text.
        raise UsageError(f"{item.name} is not in {ENCODING_NAMES}: save it as UTF-8")
    return decoded.text.removeprefix("\N{BYTE ORDER MARK}")


def _identify_students(
    name_matches: Sequence[re.Match[str]], receipts: Mapping[str, str]
) -> dict[str, _Identity]:
    """Map each ``Title_login`` prefix of the file names to the student's name and login.

    `receipts` has the text of each attempt's receipt, whose first line names the student. If no
    receipt gives a login, the login is what remains of the prefix without the assignment's title.
    """
    identities = {}
    for match in name_matches:
        if line := _STUDENT_LINE.match(receipts.get(match["attempt"], "")):
            identities[match["title_and_login"]] = _Identity(**line.groupdict(default=""))

    prefixes = [match["title_and_login"] for match in name_matches]
    title = _find_title(prefixes, identities)
    for prefix in prefixes:
        identity = identities.get(prefix, _Identity())
        if not identity.login:
            identities[prefix] = _Identity(identity.name, login=prefix.removeprefix(title))
    return identities


def _find_title(prefixes: list[str], identities: Mapping[str, _Identity]) -> str:
    """Return the assignment's title, with a trailing underscore, from ``Title_login`` prefixes.

    Titles and logins may both contain underscores, so a prefix cannot simply be split. If a login
    is known from `identities`, the title is what precedes it. Otherwise the title consists of the
    leading words that all prefixes share.
    """
    for prefix, identity in identities.items():
        if identity.login and prefix.endswith(identity.login):
            return prefix.removesuffix(identity.login)

    title = ""
    # The last word always belongs to the login.
    word_lists = [prefix.split("_")[:-1] for prefix in prefixes]
    for words in zip(*word_lists, strict=False):
        if len(set(words)) > 1:
            break
        title += f"{words[0]}_"
    return title


def _list_uploaded_files(
    item: DownloadItem, file_name: str | None, receipt: str
) -> list[DownloadItem]:
    """Return an item under its original name. For a receipt, return any typed text instead."""
    original_names = {stored: original for original, stored in _FILE_LINES.findall(receipt)}
    if original_name := original_names.get(item.name, file_name):
        return [restore_name(item, original_name)]

    match = _TYPED_TEXT.search(receipt)
    text = match.group(1) if match else ""
    if not text or text.startswith(_NOTHING_TYPED):
        return []
    page = text if text.startswith("<") else f"<pre>{escape(text)}</pre>"
    return [DownloadFile.from_bytes(TYPED_TEXT_FILE, page.encode())]
