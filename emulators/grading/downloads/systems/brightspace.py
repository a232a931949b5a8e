"""Downloads of Brightspace: ``5120-880 - Ida Holm - Dec 1, 2026 1205 PM``, a folder or a prefix."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from emulators.grading.downloads.archives import Folder, Item
from emulators.grading.downloads.hand_in import Upload, named
from emulators.grading.grades import Student, System

_NAME = re.compile(
    r"(?P<number>\d+)-\d+ ?- (?P<who>.+?) ?- (?P<date>(?:(?! - ).)*\b20\d\d\b.*?)"
    r"(?: - (?P<own>.+))?"
)
_MONTHS = (
    *("jan|ene", "feb|fév|fev", "mar|mär|mrt|maa", "apr|avr|abr", "may|mai|maj|mei", "jun|juin"),
    *("jul|juil", "aug|aoû|ago", "sep|set", "oct|okt|out", "nov", "dec|dez|déc|dic|des"),
)
"""How the names of the months begin, in the languages of western Europe."""
_CLOCK = re.compile(r"[\s,]+(\d\d?)[_:.h]?(\d\d)(?:[_:.]?(\d\d))?\s?(?:([ap])\.?m\.?)?$")


def uploads(items: Sequence[Item]) -> Iterator[Upload]:
    """Return the uploads that are named as Brightspace does it.

    Where a date cannot be read, no attempt is the newest: each becomes a folder of one attempt.
    """
    known = [(item, found) for item in items if (found := _NAME.fullmatch(item.name))]
    undated = {found["number"] for _, found in known if not _time(found["date"])}
    for item, found in known:
        login, name = _login_and_name(found["who"])
        number, time = found["number"], _time(found["date"])
        student = Student(f"{name}_{number}", System.BRIGHTSPACE, name, number, login)
        student, own = replace(student, time=time or found["date"]), named(item, found["own"])
        if number in undated:
            yield Upload(item.name, student, [Folder(found["date"], own.copy)])
        else:
            yield Upload(item.name, student, own, time)


def _login_and_name(who: str) -> tuple[str, str]:
    """Split what stands for a student; some sites put a login before the name, or after it."""
    first, _, second = who.partition(" - ")
    if not second:
        return "", who
    return (second, first) if " " in first and " " not in second else (first, second)


def _time(date: str) -> str:
    """Return a date as ``2026-12-01 12:05``, or an empty text for one that cannot be read."""
    clock = _CLOCK.search(date.lower())
    if not clock:
        return ""
    hour, minute, second, half = clock.groups("")
    hours = int(hour) % 12 + 12 * (half == "p") if half else int(hour)
    day = _day(date.lower()[: clock.start()])
    return day and f"{day} {hours:02}:{minute}{second and ':'}{second}"


def _day(date: str) -> str:
    if re.fullmatch(r"\d{4}-\d\d-\d\d", date):
        return date
    months = [n for n, names in enumerate(_MONTHS, 1) if re.search(rf"\b({names})", date)]
    numbers = sorted(map(int, re.findall(r"\d+", date)))
    if len(months) != 1 or len(numbers) != 2:
        return ""
    return f"{numbers[1]}-{months[0]:02}-{numbers[0]:02}"
