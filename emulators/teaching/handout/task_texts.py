"""Extracts the tasks from the section "Tasks" of a lecture's Markdown text.

Tasks are either numbered headings, such as ``### 2b. Elect a leader (hard)``, or the items of a
numbered list. A hint is a ``<details>`` element whose summary begins with "Hint".
"""

from __future__ import annotations

import html
import inspect
import re
from collections.abc import Iterator
from typing import NamedTuple

from emulators.teaching.handout.markdown import HTML_ATTRIBUTES, parse_markdown

_LABEL = r"(?P<label>\d+[a-z]?)[.:)] +"
_TASK_HEADING = rf"^### +(?:Task +)?{_LABEL}(?P<title>[^\n]*)"
_LIST_MARKER = rf"^{_LABEL}"
_UP_TO_DETAILS = r"(?:(?!</?details\b).)*"
_INNER_DETAILS = rf"<details\b{_UP_TO_DETAILS}</details\s*>"
_HINT = (
    rf"(?i: *<details{HTML_ATTRIBUTES}>\s*<summary{HTML_ATTRIBUTES}>\s*Hint[^<]*</summary\s*>"
    rf"(?P<hint>{_UP_TO_DETAILS}(?:{_INNER_DETAILS}{_UP_TO_DETAILS})*)</details\s*> *\n?)"
)
_DIFFICULTY = re.compile(
    r"\s*\((?=\w)(?P<bonus>bonus(?:, *)?)?(?P<level>easy|medium|hard)?\)$", re.MULTILINE
)
_BONUS_PREFIX = re.compile(r"^Bonus: +")
_ITEM_TITLE = re.compile(r"\*\*(?P<bold>.+?)\*\*|(?:`[^`]*`|[^`.:?!\n])*")
"""Matches the bold beginning of a list item, or else its words up to the first punctuation."""
_HTML_CODE = re.compile(
    r"<pre>(?:<code>)?(?P<block>.*?)(?:</code>)?</pre>|<code>(?P<span>.*?)</code>", re.DOTALL
)


class TaskText(NamedTuple):
    """A task as a lecture's text words it. The title, the text and the hints are Markdown."""

    label: str
    """The task's number, such as ``2b``."""
    title: str
    level: str = ""
    """One of ``easy``, ``medium`` and ``hard``, if the text says so."""
    bonus: bool = False
    text: str = ""
    hints: tuple[str, ...] = ()


def parse_tasks(text: str) -> list[TaskText]:
    """Return the tasks in a lecture's text: its numbered headings, or else its numbered list."""
    section = _find_tasks_section(text.replace("\r\n", "\n"))
    if headings := list(_split_at(_TASK_HEADING, section)):
        return [_parse_heading_task(heading, body) for heading, body in headings]
    return [_parse_list_task(marker, body) for marker, body in _split_at(_LIST_MARKER, section)]


def _find_tasks_section(text: str) -> str:
    sections = list(_split_at("^## +Tasks *$", text))
    if not sections:
        return ""
    _, body = sections[0]
    next_heading = next(_find_outside_code("^##? ", body), None)
    return body[: next_heading.start()] if next_heading else body


def _parse_heading_task(heading: re.Match[str], body: str) -> TaskText:
    title, level, is_bonus = _split_off_difficulty(heading["title"].strip())
    if _BONUS_PREFIX.match(title):
        title = capitalize_sentence(_BONUS_PREFIX.sub("", title))
        is_bonus = True
    text, hints = _split_off_hints(body)
    return TaskText(heading["label"], title, level, is_bonus, text, hints)


def capitalize_sentence(words: str) -> str:
    """Capitalize the first word of a text, unless it is code such as ``may_stop`` or ``run(n)``."""
    return re.sub(r"^[a-z]+\b(?![.(]\w)", lambda match: match.group().capitalize(), words)


def _parse_list_task(marker: re.Match[str], body: str) -> TaskText:
    """Return the task in a list item, given its marker such as ``1.`` and the `body` after that."""
    indent_width = len(marker.group())
    unindented_body = re.sub(rf"\n {{1,{indent_width}}}", "\n", body)
    text, hints = _split_off_hints(unindented_body)
    text, level, is_bonus = _split_off_difficulty(text)

    title_match = _ITEM_TITLE.match(text)
    assert title_match is not None  # The pattern also matches an empty text.
    title = title_match["bold"] or title_match.group()
    if title.endswith("."):  # The title is a sentence of its own, so the text need not repeat it.
        text = text[title_match.end() :].lstrip()
    return TaskText(marker["label"], title.rstrip(".:"), level, is_bonus, text, hints)


def _split_off_difficulty(text: str) -> tuple[str, str, bool]:
    """Remove a note such as ``(bonus, hard)`` from the end of a line in a text.

    Return the remaining text, the level or ``""``, and whether the note says "bonus".
    """
    match = _DIFFICULTY.search(text)
    if not match:
        return text, "", False
    remaining_text = text[: match.start()] + text[match.end() :]
    return remaining_text, match["level"] or "", bool(match["bonus"])


def _split_off_hints(body: str) -> tuple[str, tuple[str, ...]]:
    """Return the text of a task without its hints, and the hints."""
    matches = list(_find_outside_code(_HINT, body))
    for match in reversed(matches):  # Working backward keeps the remaining offsets valid.
        body = body[: match.start()] + body[match.end() :]
    hints = []
    for match in matches:
        hint = inspect.cleandoc(match["hint"])
        hints.append(_HTML_CODE.sub(_convert_code_to_markdown, hint).strip())
    return body.strip("\n").rstrip(), tuple(hints)


def _convert_code_to_markdown(code: re.Match[str]) -> str:
    """Convert a match of `_HTML_CODE`, in which Markdown would take ``*`` or ``_`` for markup."""
    if code["block"] is None:
        return f"`{html.unescape(code['span'])}`"
    block = html.unescape(code["block"]).strip("\n")
    return f"\n```\n{block}\n```\n"


# -- searching a text outside its code


def _split_at(pattern: str, text: str) -> Iterator[tuple[re.Match[str], str]]:
    """Yield each match of a pattern outside code, with the text from there to the next match."""
    matches = list(_find_outside_code(pattern, text))
    ends = [match.start() for match in matches[1:]] + [len(text)]
    for match, end in zip(matches, ends, strict=False):
        yield match, text[match.end() : end]


def _find_outside_code(pattern: str, text: str) -> Iterator[re.Match[str]]:
    """Yield the matches of a pattern that begin neither in a block of code nor in a comment."""
    code_blocks = parse_markdown(text).code_blocks
    # The first alternative consumes verbatim HTML, so that the pattern cannot match inside it.
    combined_pattern = rf"(?P<verbatim><pre\b.*?</pre>|<!--.*?-->)|{pattern}"
    for match in re.finditer(combined_pattern, text, re.MULTILINE | re.DOTALL):
        is_in_code = any(match.start() in block for block in code_blocks)
        if not match["verbatim"] and not is_in_code:
            yield match
