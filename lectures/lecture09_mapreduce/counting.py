"""Counts the words in books without the exercise's code, as a reference for its results."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from functools import lru_cache
from pathlib import Path
from string import punctuation

Counts = Counter[str]
"""How often each word occurs."""


def count_words_in_books(folder: str, names: list[str]) -> Counts:
    """Count the words in the books that have these file names in a folder."""
    from ex9data.files import books_folder, read_text

    texts = []
    for name in names:
        filename = Path(str(name)).name  # A program may include the folder in the name.
        text, _warning = read_text(books_folder(folder) / filename)
        texts.append(text)
    return _count_words_in_texts(tuple(texts)).copy()


@lru_cache(maxsize=16)  # Many runs count the same books.
def _count_words_in_texts(texts: tuple[str, ...]) -> Counts:
    """Count the words in some texts. The result is shared, so callers must not change it."""
    token_counts: Counter[str] = Counter()
    for text in texts:
        token_counts.update(text.lower().split())
    return count_words_in_tokens(token_counts.items())


def count_words_in_tokens(token_counts: Iterable[tuple[str, int]]) -> Counts:
    """Return how often each word occurs, given the counts of tokens such as "Well-known,"."""
    counts: dict[str, int] = {}  # This is faster to update than a `Counter`.
    for token, count in token_counts:
        for word in split_words(token):
            counts[word] = counts.get(word, 0) + count
    return Counter(counts)


def split_words(text: str) -> list[str]:
    """Return the words of a text in lower case. A word is a sequence of letters."""
    trimmed_text = text.lower().strip(punctuation)
    if trimmed_text.isalpha():  # the usual case, which needs no loop over the characters
        return [trimmed_text]
    letters_and_spaces = (char if char.isalpha() else " " for char in trimmed_text)
    return "".join(letters_and_spaces).split()
