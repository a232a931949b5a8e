"""Reads downloads from Brightspace.

An attempt's folder is named like ``5120-880 - Ida Holm - Dec 1, 2026 1205 PM``, with the date in
the instructor's language. In a download without folders, that is the prefix of each file's name.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from emulators.teaching.classroom.downloads.archives import DownloadFolder, DownloadItem
from emulators.teaching.classroom.downloads.hand_in import Upload, restore_name
from emulators.teaching.grading.grades import Student, System

_ITEM_NAME = re.compile(
    r"(?P<number>\d+)-\d+ ?- (?P<student>.+?) ?- (?P<date>(?:(?! - ).)*\b20\d\d\b.*?)"
    r"(?: - (?P<file_name>.+))?"
)
_MONTH_PREFIXES = (
    "jan|ene",
    "feb|fév|fev",
    "mar|mär|mrt|maa",
    "apr|avr|abr",
    "may|mai|maj|mei",
    "jun|juin",
    "jul|juil",
    "aug|aoû|ago",
    "sep|set",
    "oct|okt|out",
    "nov",
    "dec|dez|déc|dic|des",
)
"""How the name of each month begins, in the languages of western Europe."""
_TIME_OF_DAY = re.compile(r"[\s,]+(\d\d?)[_:.h]?(\d\d)(?:[_:.]?(\d\d))?\s?(?:([ap])\.?m\.?)?$")


def find_uploads(items: Sequence[DownloadItem]) -> Iterator[Upload]:
    """Yield an upload for each item that follows Brightspace's naming scheme."""
    matches = []
    undated_students = set()
    for item in items:
        if match := _ITEM_NAME.fullmatch(item.name):
            matches.append((item, match))
            if _parse_timestamp(match["date"]) is None:
                undated_students.add(match["number"])

    for item, match in matches:
        login, name = _split_login_and_name(match["student"])
        number = match["number"]
        time = _parse_timestamp(match["date"]) or match["date"]
        student = Student(f"{name}_{number}", System.BRIGHTSPACE, name, number, login, time=time)
        files = [restore_name(item, match["file_name"])]
        if number in undated_students:
            # We cannot tell which attempt is the newest, so we treat them all as one attempt
            # that has a folder for each date.
            folder = DownloadFolder(match["date"], list_items=files.copy)
            yield Upload(item.name, student, [folder])
        else:
            yield Upload(item.name, student, files, attempt_key=time)


def _split_login_and_name(text: str) -> tuple[str, str]:
    """Return a student's login and name. A site may put the login first, last, or leave it out."""
    first_part, _, second_part = text.partition(" - ")
    if not second_part:
        return "", text
    is_name_first = " " in first_part and " " not in second_part
    if is_name_first:
        return second_part, first_part
    return first_part, second_part


def _parse_timestamp(text: str) -> str | None:
    """Convert a date and time to the form ``2026-12-01 12:05``. Return None if that fails."""
    text = text.lower()
    match = _TIME_OF_DAY.search(text)
    if not match:
        return None
    day = _parse_day(text[: match.start()])
    if day is None:
        return None

    hour_digits, minutes, seconds, half_of_day = match.groups(default="")
    hour = int(hour_digits)
    if half_of_day == "a":
        hour %= 12
    elif half_of_day == "p":
        hour = hour % 12 + 12
    timestamp = f"{day} {hour:02}:{minutes}"
    return f"{timestamp}:{seconds}" if seconds else timestamp


def _parse_day(text: str) -> str | None:
    """Convert a date in lower case to the form ``2026-12-01``. Return None if that fails."""
    if re.fullmatch(r"\d{4}-\d\d-\d\d", text):
        return text
    months = [
        month
        for month, prefixes in enumerate(_MONTH_PREFIXES, start=1)
        if re.search(rf"\b({prefixes})", text)
    ]
    numbers = [int(digits) for digits in re.findall(r"\d+", text)]
    if len(months) != 1 or len(numbers) != 2:
        return None
    [month] = months
    day, year = sorted(numbers)
    return f"{year}-{month:02}-{day:02}"
