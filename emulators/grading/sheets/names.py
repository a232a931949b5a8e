"""Names of people and columns, compared without regard to case, signs and the order of words."""

from __future__ import annotations

import re
import unicodedata

_NOT_IN_FILE_NAMES = re.compile(r"""(?:amp|lt|gt|quot|apos|#0?39|#x27);|[&<>"`|'’:\\/*?]""")
"""What course systems take out of a name when they make the name of a file of it.

Moodle writes a group's name as HTML first, so that ``amp;`` is left of an ampersand.
"""
_TAG = re.compile(r"<(?!\s)[^>]*>?")


def folded(text: str) -> str:
    """Return a text in one case and one Unicode form, with single spaces."""
    return " ".join(unicodedata.normalize("NFKC", text).casefold().split())


def as_in_file_name(name: str) -> str:
    """Return what is left of a name in a download, folded."""
    return folded(_NOT_IN_FILE_NAMES.sub("", name).replace("_", " "))


def forms_of_group(name: str) -> set[str]:
    """Return what may be left of a group's name in a download: Moodle may take out HTML tags."""
    return {as_in_file_name(name), as_in_file_name(_TAG.sub("", name))}


def words(name: str) -> list[str]:
    """Return the words of a name, folded."""
    signs = as_in_file_name(name)
    return "".join(" " if unicodedata.category(s)[0] in "PZ" else s for s in signs).split()


def spellings(name: str) -> set[str]:
    """Return a name with each of its words in front, with spaces and without."""
    parts = words(name)
    orders = [parts[first:] + parts[:first] for first in range(min(len(parts), 10))]
    return {space.join(order) for order in orders for space in (" ", "")}


def agree(name: str, other: str) -> bool:
    """Return whether two names can be of one person: one has all words of the other.

    Letters outside ASCII do not count where there are others, since encodings garble them.
    """
    ours, theirs = (
        {word.encode("ascii", "ignore") or word for word in words(text)} for text in (name, other)
    )
    return ours <= theirs or theirs <= ours
