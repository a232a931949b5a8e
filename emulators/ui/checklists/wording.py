"""Turns the terse messages of the command line into the full sentences of a checklist."""

from __future__ import annotations

import re

_SEMICOLON_AFTER_SENTENCE = re.compile(r"(?<=[.?!]); ")


def to_sentence(text: str) -> str:
    """Return the first line of a text, capitalized and with a final period.

    If the first word is not purely alphabetic, it is probably code, and keeps its case.
    """
    first_line, _, _ = text.strip().partition("\n")
    sentence = first_line.rstrip(" :")
    first_word, _, _ = sentence.partition(" ")
    if first_word.rstrip(",:").isalpha():
        sentence = sentence[0].upper() + sentence[1:]
    if sentence and not sentence.endswith((".", "?", "!", "…")):
        sentence += "."
    return sentence


def to_sentences(*hints: str) -> str:
    """Join hints into a paragraph of full sentences. Empty hints are left out.

    A hint may itself be several hints joined by semicolons. Where such a semicolon follows the end
    of a sentence, it is dropped.
    """
    parts = []
    for hint in hints:
        parts.extend(_SEMICOLON_AFTER_SENTENCE.split(hint))
    sentences = [to_sentence(part) for part in parts]
    return " ".join(sentence for sentence in sentences if sentence)
