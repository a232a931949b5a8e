"""Tasks as the text of a lecture words them, in its section "Tasks"."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator
from typing import NamedTuple

_FLAGS = re.MULTILINE | re.DOTALL
_FENCE = r"^ *(?P<fence>```+|~~~+).*?^ *(?P=fence)|<pre\b.*?</pre>"
_LABEL = r"(?P<label>\d+[a-z]?)[.:)] +"
_SECTION = r"^## +Tasks *$"
_NEXT_SECTION = r"^##? "
_HEADING = rf"^### +(?:Task +)?{_LABEL}(?P<title>[^\n]*)"
_ITEM = rf"^{_LABEL}"
_HINT = r" *<details>\s*<summary>\s*Hint[^<]*</summary>(?P<hint>.*?)</details> *\n?"
_LEVEL = re.compile(r"\s*\(((?:bonus|easy|medium|hard)\b[^()]*)\)$", re.MULTILINE)
_BOLD = re.compile(r"\*\*(.+?)\*\*")


class TaskText(NamedTuple):
    """A task in a text. `label` is its number, such as ``2b``; the other fields are Markdown."""

    label: str
    title: str
    level: str = ""
    text: str = ""
    hints: tuple[str, ...] = ()


def tasks_in(text: str) -> list[TaskText]:
    """Return the tasks of a text: its numbered headings, or else the items of its numbered list."""
    section = _section(text.replace("\r\n", "\n"))
    return [*_under_headings(section)] or [*_in_list(section)]


def _section(text: str) -> str:
    for _, rest in _parts(_SECTION, text):
        return rest[: next((end.start() for end in _found(_NEXT_SECTION, rest)), None)]
    return ""


def _under_headings(section: str) -> Iterator[TaskText]:
    for heading, body in _parts(_HEADING, section):
        yield TaskText(heading["label"], *_with_level(heading["title"].strip()), *_with_hints(body))


def _in_list(section: str) -> Iterator[TaskText]:
    for item, body in _parts(_ITEM, section):
        text, hints = _with_hints(re.sub(rf"\n {{1,{len(item[0])}}}", "\n", body))
        text, level = _with_level(text)
        bold = _BOLD.match(text)
        yield TaskText(item["label"], bold[1].rstrip(".:") if bold else "", level, text, hints)


def _with_level(words: str) -> tuple[str, str]:
    """Return some words without the level that ends one of their lines, and that level."""
    level = _LEVEL.search(words)
    return (_LEVEL.sub("", words, 1), level[1]) if level else (words, "")


def _with_hints(body: str) -> tuple[str, tuple[str, ...]]:
    """Return a text without its hints, and those."""
    hints = [*_found(_HINT, body)]
    for hint in reversed(hints):
        body = body[: hint.start()] + body[hint.end() :]
    return body.strip(), tuple(textwrap.dedent(hint["hint"]).strip() for hint in hints)


def _parts(start: str, text: str) -> Iterator[tuple[re.Match[str], str]]:
    """Return each place at which a part of a text begins, with what follows until the next."""
    starts = [*_found(start, text)]
    ends = [*(match.start() for match in starts[1:]), len(text)]
    return ((match, text[match.end() : end]) for match, end in zip(starts, ends, strict=False))


def _found(pattern: str, text: str) -> Iterator[re.Match[str]]:
    """Return the matches of a pattern that do not begin in a block of code."""
    matches = re.finditer(f"(?P<code>{_FENCE})|{pattern}", text, _FLAGS)
    return (match for match in matches if not match["code"])
