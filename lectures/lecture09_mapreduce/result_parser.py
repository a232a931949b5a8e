"""Parses the result file of a reducer, whose format is up to the student.

It accepts JSON, a printed dictionary, and lines with a word and its count in either order. The
lines may have labels, a heading and a total.
"""

from __future__ import annotations

import json
import re
from collections import Counter

from lectures.lecture09_mapreduce.counting import Counts, count_words_in_tokens

_TEMPLATE_FORMAT = re.compile(r"(?:\S+ [0-9]+\n)+")
_WORD_THEN_COUNT = re.compile(r"([^\W\d_][^\s(){}\[\]]*?)[^\w\n]+(\d+)")
_COUNT_THEN_WORD = re.compile(r"(\d+)[^\w\n]+([^\W\d_]\S*)")
_ROW = re.compile(r"(?P<text>.*\D)(?P<count>\d+)\D*")
_SUMMARY_LINE = re.compile(r"[A-Z#=-](?i:.*(artition|educer|esults|otal\b.*[a-z]))")
"""A line such as "Partition 1", "# results" or "Total words: 12"."""
_MIN_LABELED_ROWS = 5
"""Text that this many rows have in common is a label, rather than a word of the books."""


def parse_counts(text: str) -> Counts:
    """Return the words in a result file with their counts.

    Raises `ValueError` if the file has text, but no word with a count.
    """
    counts = _parse_template_format(text)
    if counts is None:
        counts = count_words_in_tokens(_parse_any_format(text))
    if not counts and re.search(r"\w", text):
        raise ValueError("there is no word with a count")
    return counts


def _parse_template_format(text: str) -> Counts | None:
    """Return the counts if each line has a different lower-case word and a number, or else None.

    This is the fast path, for files that the template's code has written.
    """
    if not _TEMPLATE_FORMAT.fullmatch(text):
        return None
    tokens = text.split()
    words = tokens[::2]
    numbers = map(int, tokens[1::2])
    counts = dict(zip(words, numbers, strict=True))
    letters = "".join(words)
    if letters.isalpha() and letters.islower() and len(counts) == len(words):
        return Counter(counts)
    return None


def _parse_any_format(text: str) -> list[tuple[str, int]]:
    """Return the (word, count) pairs of a result file, without normalizing the words.

    The text is parsed as JSON if possible, and otherwise line by line.
    """
    try:
        counts = dict(json.loads(text))
        return [(str(word), int(count)) for word, count in counts.items()]
    except ValueError, TypeError:
        return _parse_lines(text)


def _parse_lines(text: str) -> list[tuple[str, int]]:
    """Return each word with its count, from a text in which the two stand next to each other."""
    lines = [line for line in text.splitlines() if re.search(r"\w", line)]
    rows = _remove_labels(_remove_heading_and_total(lines))
    body = "\n".join(rows)
    if matches := _WORD_THEN_COUNT.findall(body):
        return [(word, int(count)) for word, count in matches]
    return [(word, int(count)) for count, word in _COUNT_THEN_WORD.findall(body)]


def _remove_heading_and_total(lines: list[str]) -> list[str]:
    """Return the lines of a result file without a summary in the first or the last line."""
    if len(lines) > 1 and _is_summary(lines[0], neighbor=lines[1]):
        lines = lines[1:]
    if len(lines) > 1 and _is_summary(lines[-1], neighbor=lines[-2]):
        lines = lines[:-1]
    return lines


def _is_summary(line: str, neighbor: str) -> bool:
    """Return whether a line looks like a heading or a total, while the line beside it does not."""
    return bool(_SUMMARY_LINE.match(line)) and not _SUMMARY_LINE.match(neighbor)


def _remove_labels(lines: list[str]) -> list[str]:
    """Remove the labels that all lines share, so that "Word: a, Count: 3" becomes "a 3"."""
    if len(lines) < _MIN_LABELED_ROWS:
        return lines
    texts = []
    counts = []
    for line in lines:
        row = _ROW.fullmatch(line)
        if row is None:
            return lines
        texts.append(row["text"])
        counts.append(row["count"])

    prefix_length = _measure_leading_label(texts)
    # A label after the words is a leading label of the reversed texts.
    suffix_length = _measure_leading_label([text[::-1] for text in texts])
    words = [text[prefix_length : len(text) - suffix_length] for text in texts]
    return [f"{word} {count}" for word, count in zip(words, counts, strict=True)]


def _measure_leading_label(texts: list[str]) -> int:
    """Return the length of the label with which all texts start."""
    common_prefix = texts[0]
    for text in texts:
        while not text.startswith(common_prefix):
            common_prefix = common_prefix[:-1]
    # All words may start with the same letters, and those are not part of the label.
    label = re.sub(r"\w*$", "", common_prefix)
    return len(label)
