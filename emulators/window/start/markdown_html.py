"""Markdown of a course as the HTML that Qt shows: details fold, and commands are links."""

from __future__ import annotations

import re
import shlex
from collections.abc import Collection, Sequence
from functools import cache
from html import escape
from itertools import count
from typing import Any
from urllib.parse import quote

from markdown_it import MarkdownIt
from markdown_it.token import Token

from emulators.handout.markdown import anchors_of_headings

COMMAND, FOLD = "command", "fold"
"""The schemes of links that do a command, and that open or close the details with a number."""
_TYPED = re.compile(r"(?:\$ )?(?:python3? exercise_runner\.py|exercise-runner) ([^|<>&;$`…]+)")
_OFFERED = {
    "run": "Run",
    "watch": "Watch",
    "grade": "Check",
    "stress": "Stress",
    "explore": "Explore",
    "sweep": "Measure",
}
_DETAILS = re.compile(r"(?:<p>)?<details>\s*<summary>(.*?)</summary>(.*?)</details>", re.DOTALL)


def html_of(markdown: str, unfolded: Collection[int] = (), is_task: bool = False) -> str:
    """Return a text with some of its details open. A task leaves out the commands that grade it."""
    parser, numbers = _parser(), count()
    tokens = parser.parse(markdown)
    headings = (token for token in tokens if token.type == "heading_open")
    for heading, anchor in zip(headings, [*anchors_of_headings(tokens)], strict=True):
        heading.attrSet("id", anchor)

    def folded(details: re.Match[str]) -> str:
        is_open = (number := next(numbers)) in unfolded
        summary = f"<p><a href='{FOLD}:{number}'>{'▾' if is_open else '▸'} {details[1]}</a></p>"
        return summary + f"<blockquote>{details[2]}</blockquote>" * is_open

    html = parser.renderer.render(tokens, parser.options, {"is_task": is_task})
    return _DETAILS.sub(folded, html).replace("<table>", "<table class='data' cellpadding='4'>")


def details(summary: str, markdown: str) -> str:
    """Return Markdown that shows a text only when its summary is clicked."""
    return f"\n\n<details><summary>{summary}</summary>\n\n{markdown}\n\n</details>\n"


def plain(markdown: str) -> str:
    """Return the words of one line of Markdown."""
    parts = (part for token in _parser().parseInline(markdown) for part in token.children or ())
    return "".join(part.content for part in parts)


def words_of(typed: str) -> list[str]:
    """Return the words of a command that the window can do, the name first; else none."""
    try:
        found = _TYPED.fullmatch(typed.strip())
        words = shlex.split(found[1], comments=True) if found else []
    except ValueError:
        return []
    words = ["run", *words] if words and words[0].startswith("-") else words
    return words if words and words[0] in _OFFERED and "--no-gui" not in words else []


def _link(typed: str) -> str:
    words = words_of(typed)
    if not words:
        return ""
    verb = "Step" if {"stepping", "--gui"} & {*words} else _OFFERED[words[0]]
    return f"<a href='{COMMAND}:{quote(typed, safe='')}'><b>▶&nbsp;{verb}</b></a>&nbsp; "


def _block(_: Any, tokens: Sequence[Token], index: int, options: Any, context: Any) -> str:
    lines = re.sub(r" *\\\n *", " ", tokens[index].content).splitlines()
    lines = [line for line in lines if not context["is_task"] or words_of(line)[:1] != ["grade"]]
    code = "\n".join(_link(line) + escape(line) for line in lines)
    cell = f"<td class='code'><pre>{code}</pre></td>"
    return f"<table width='100%' cellpadding='6' class='block'><tr>{cell}</tr></table>" * bool(
        lines
    )


def _span(_: Any, tokens: Sequence[Token], index: int, options: Any, context: Any) -> str:
    return f"{_link(tokens[index].content)}<code>{escape(tokens[index].content)}</code>"


@cache
def _parser() -> MarkdownIt:
    parser = MarkdownIt("commonmark").enable("table")
    for kind, rule in (("fence", _block), ("code_block", _block), ("code_inline", _span)):
        parser.add_render_rule(kind, rule)
    return parser
