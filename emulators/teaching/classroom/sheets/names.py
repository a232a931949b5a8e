"""Compares the names of people, groups and columns, regardless of case, punctuation and order."""

from __future__ import annotations

import re
import unicodedata

_REMOVED_FROM_FILE_NAMES = re.compile(r"""(?:amp|lt|gt|quot|apos|#0?39|#x27);|[&<>"`|'’:\\/*?]""")
"""What course systems remove from a name when they use it as the name of a file.

Moodle first escapes a group's name as HTML, so that ``amp;`` is left of an ampersand.
"""
_HTML_TAG = re.compile(r"<(?!\s)[^>]*>?")
_MAX_ROTATIONS = 10


def fold_text(text: str) -> str:
    """Normalize a text's case, Unicode form and whitespace, so that it can be compared."""
    normal_text = unicodedata.normalize("NFKC", text).casefold()
    return " ".join(normal_text.split())


def fold_as_file_name(name: str) -> str:
    """Fold a name, and remove the characters that it would lose in a download's file names."""
    file_name = _REMOVED_FROM_FILE_NAMES.sub("", name)
    return fold_text(file_name.replace("_", " "))


def spell_group_name(name: str) -> set[str]:
    """Return the forms that a group's name may have in a download. Moodle may strip HTML tags."""
    without_tags = _HTML_TAG.sub("", name)
    return {fold_as_file_name(name), fold_as_file_name(without_tags)}


def split_name(name: str) -> list[str]:
    """Fold a name, and split it into words at spaces and punctuation."""
    # Unicode's categories of punctuation begin with P, and those of separators with Z.
    characters = [
        " " if unicodedata.category(character).startswith(("P", "Z")) else character
        for character in fold_as_file_name(name)
    ]
    return "".join(characters).split()


def spell_name(name: str) -> set[str]:
    """Return the ways to write a person's name: starting at any word, with or without spaces."""
    words = split_name(name)
    spellings = set()
    for start in range(min(len(words), _MAX_ROTATIONS)):
        rotation = words[start:] + words[:start]
        spellings.add(" ".join(rotation))
        spellings.add("".join(rotation))
    return spellings


def are_names_compatible(name: str, other: str) -> bool:
    """Return whether two names can belong to one person: one has all the words of the other."""
    words = _collect_ascii_words(name)
    other_words = _collect_ascii_words(other)
    return words.issubset(other_words) or other_words.issubset(words)


def _collect_ascii_words(name: str) -> set[str]:
    """Return a name's words without letters outside ASCII, which a wrong encoding may garble.

    A word that has only such letters stays as it is.
    """
    words = set()
    for word in split_name(name):
        ascii_letters = word.encode("ascii", "ignore").decode("ascii")
        words.add(ascii_letters or word)
    return words
