"""Downloads of Blackboard: ``Title_iholm_attempt_2026-12-01-10-00-00_name.py``, and a receipt."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from html import escape
from itertools import takewhile

from emulators.grading.downloads.archives import File, Item
from emulators.grading.downloads.hand_in import TYPED_TEXT, Upload, named, text_of
from emulators.grading.grades import Student, System

_NAME = re.compile(
    r"(?P<attempt>(?P<who>.+?_.+?)_[^_]+_(?P<day>\d{4}-\d\d-\d\d)-(?P<time>\d\d-\d\d-\d\d))"
    r"(?:_(?P<own>.+)|\.txt)"
)
_STUDENT = re.compile(r"\A[^:\n]*: *(?P<name>.*?)(?: \((?P<login>[^()\n]+)\))?\s*$", re.MULTILINE)
_RENAMED = re.compile(r"Original filename: *(.+?)\s*\n\s*Filename: *(.+?)\s*$", re.MULTILINE)
_TYPED = re.compile(r"^Submission Field:\s*(.*?)\s*^Comments:", re.MULTILINE | re.DOTALL)
_NOTHING_TYPED = "There is no student submission text"


def uploads(items: Sequence[Item]) -> Iterator[Upload]:
    """Return the uploads that are named as Blackboard does it."""
    known = [(item, found) for item in items if (found := _NAME.fullmatch(item.name))]
    receipts = {found["attempt"]: text_of(item) for item, found in known if not found["own"]}
    people = {
        found["who"]: line.groupdict("")
        for _, found in known
        if (line := _STUDENT.match(receipts.get(found["attempt"], "")))
    }
    title = _title([found["who"] for _, found in known], people)
    for item, found in known:
        told = people.get(found["who"], {})
        login = told.get("login") or found["who"].removeprefix(title)
        time = f"{found['day']} {found['time'].replace('-', ':')}"
        student = Student(login, System.BLACKBOARD, told.get("name", ""), login=login, time=time)
        receipt = receipts.get(found["attempt"], "")
        originals = {given: own for own, given in _RENAMED.findall(receipt)}
        own = originals.get(item.name, found["own"])
        yield Upload(item.name, student, named(item, own) if own else _typed(receipt), time)


def _title(prefixes: list[str], people: dict[str, dict[str, str]]) -> str:
    """Return what stands before the user names, which may have underscores just as the title."""
    for prefix, told in people.items():
        if told["login"] and prefix.endswith(told["login"]):
            return prefix.removesuffix(told["login"])
    words = zip(*(prefix.split("_")[:-1] for prefix in prefixes), strict=False)
    return "".join(f"{same[0]}_" for same in takewhile(lambda same: len(set(same)) == 1, words))


def _typed(receipt: str) -> list[Item]:
    """Return the text that a receipt quotes from the form, as a file."""
    found = _TYPED.search(receipt)
    if not found or not found[1] or found[1].startswith(_NOTHING_TYPED):
        return []
    page = found[1] if found[1].startswith("<") else f"<pre>{escape(found[1])}</pre>"
    return [File.of(TYPED_TEXT, page.encode())]
