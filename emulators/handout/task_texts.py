"""Tasks as the text of a lecture words them, in its section "Tasks"."""

from __future__ import annotations

import html
import inspect
import re
from collections.abc import Iterator
from typing import NamedTuple

from emulators.handout.markdown import ATTRIBUTES, parsed

_FLAGS = re.MULTILINE | re.DOTALL
_HIDING = r"<pre\b.*?</pre>|<!--.*?-->"
_LABEL = r"(?P<label>\d+[a-z]?)[.:)] +"
_SECTION = r"^## +Tasks *$"
_NEXT_SECTION = r"^##? "
_HEADING = rf"^### +(?:Task +)?{_LABEL}(?P<title>[^\n]*)"
_ITEM = rf"^{_LABEL}"
_UP_TO_DETAILS = r"(?:(?!</?details\b).)*"
_INNER_DETAILS = rf"<details\b{_UP_TO_DETAILS}</details\s*>"
_HINT = (
    rf"(?i: *<details{ATTRIBUTES}>\s*<summary{ATTRIBUTES}>\s*Hint[^<]*</summary\s*>"
    rf"(?P<hint>{_UP_TO_DETAILS}(?:{_INNER_DETAILS}{_UP_TO_DETAILS})*)</details\s*> *\n?)"
)
_LEVEL = re.compile(
    r"\s*\((?=\w)(?P<bonus>bonus(?:, *)?)?(?P<level>easy|medium|hard)?\)$", re.MULTILINE
)
_BONUS = re.compile(r"^Bonus: +")
_OPENING = re.compile(r"\*\*(?P<bold>.+?)\*\*|(?:`[^`]*`|[^`.:?!\n])*")
_HTML_CODE = re.compile(
    r"<pre>(?:<code>)?(?P<block>.*?)(?:</code>)?</pre>|<code>(?P<span>.*?)</code>", re.DOTALL
)


class TaskText(NamedTuple):
    """A task in a text. `label` is its number, as ``2b``; title, text and hints are Markdown."""

    label: str
    title: str
    level: str = ""
    bonus: bool = False
    text: str = ""
    hints: tuple[str, ...] = ()


def tasks_in(text: str) -> list[TaskText]:
    """Return the tasks of a text: its numbered headings, or else the items of its numbered list."""
    section = _section(text.replace("\r\n", "\n"))
    return [*_under_headings(section)] or [*_in_list(section)]


def capitalized(words: str) -> str:
    """Return some words as the beginning of a sentence; a name such as ``may_stop`` stays."""
    return re.sub(r"^[a-z]+\b(?![.(]\w)", lambda word: word[0].capitalize(), words)


def _section(text: str) -> str:
    for _, rest in _parts(_SECTION, text):
        return rest[: next((end.start() for end in _found(_NEXT_SECTION, rest)), None)]
    return ""


def _under_headings(section: str) -> Iterator[TaskText]:
    for heading, body in _parts(_HEADING, section):
        title, level, is_bonus = _with_level(heading["title"].strip())
        if _BONUS.match(title):
            title, is_bonus = capitalized(_BONUS.sub("", title)), True
        yield TaskText(heading["label"], title, level, is_bonus, *_with_hints(body))


def _in_list(section: str) -> Iterator[TaskText]:
    """Return the items of a list. A title is the bold beginning of its item, or its first words."""
    for item, body in _parts(_ITEM, section):
        text, hints = _with_hints(re.sub(rf"\n {{1,{len(item[0])}}}", "\n", body))
        text, level, is_bonus = _with_level(text)
        opening = _OPENING.match(text)
        assert opening is not None
        title = opening["bold"] or opening[0]
        if title.endswith("."):  # a sentence of its own, which the text does without
            text = text[opening.end() :].lstrip()
        yield TaskText(item["label"], title.rstrip(".:"), level, is_bonus, text, hints)


def _with_level(words: str) -> tuple[str, str, bool]:
    """Return some words without a level that ends a line; that level; and whether it says bonus."""
    if found := _LEVEL.search(words):
        return _LEVEL.sub("", words, count=1), found["level"] or "", bool(found["bonus"])
    return words, "", False


def _with_hints(body: str) -> tuple[str, tuple[str, ...]]:
    """Return a text without its hints, and those."""
    found = [*_found(_HINT, body)]
    for hint in reversed(found):
        body = body[: hint.start()] + body[hint.end() :]
    hints = (_HTML_CODE.sub(_as_markdown, inspect.cleandoc(hint["hint"])) for hint in found)
    return body.strip("\n").rstrip(), tuple(map(str.strip, hints))


def _as_markdown(code: re.Match[str]) -> str:
    """Return code in HTML as Markdown, which would take the signs in it for its own."""
    if code["block"] is None:
        return f"`{html.unescape(code['span'])}`"
    return "\n```\n" + html.unescape(code["block"]).strip("\n") + "\n```\n"


def _parts(start: str, text: str) -> Iterator[tuple[re.Match[str], str]]:
    """Return each place at which a part of a text begins, with what follows until the next."""
    starts = [*_found(start, text)]
    ends = [*(match.start() for match in starts[1:]), len(text)]
    return ((match, text[match.end() : end]) for match, end in zip(starts, ends, strict=False))


def _found(pattern: str, text: str) -> Iterator[re.Match[str]]:
    """Return the matches of a pattern that do not begin in a block of code, or in a comment."""
    code, matches = parsed(text).code, re.finditer(f"(?P<hiding>{_HIDING})|{pattern}", text, _FLAGS)
    shown = (match for match in matches if not match["hiding"])
    return (match for match in shown if not any(match.start() in block for block in code))
