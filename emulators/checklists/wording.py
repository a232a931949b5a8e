"""Wording of feedback: whole sentences, where the command line has parts of a line."""

from __future__ import annotations

import re

_BETWEEN = re.compile(r"(?<=[.?!]); ")


def to_sentence(text: str) -> str:
    """Return the first line of a text with a full stop, and a capital if it begins with a word."""
    line = text.strip().partition("\n")[0].rstrip(" :")
    if line.partition(" ")[0].rstrip(",:").isalpha():
        line = line[0].upper() + line[1:]
    return f"{line}." if line and not line.endswith((".", "?", "!", "…")) else line


def to_sentences(*hints: str) -> str:
    """Return some hints as sentences. No semicolon is left behind one that has ended."""
    parts = (part for hint in hints for part in _BETWEEN.split(hint))
    return " ".join(filter(None, map(to_sentence, parts)))
