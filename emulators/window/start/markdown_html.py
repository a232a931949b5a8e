"""Markdown of a course as the HTML that Qt shows: details fold, and commands are links."""

from __future__ import annotations

import re
import shlex
from collections.abc import Collection, Sequence
from functools import cache
from html import escape
from typing import Any
from urllib.parse import quote

from markdown_it import MarkdownIt, rules_block
from markdown_it.rules_block import StateBlock
from markdown_it.token import Token

from emulators.handout.markdown import HTML_ATTRIBUTES, make_heading_anchors

COMMAND, FOLD = "command", "fold"
"""The schemes of links that do a command, and that open or close the details with a number."""
_TYPED = re.compile(r"(?:\$ )?(?:python3? exercise_runner\.py|exercise-runner) ([^|<>&;$`…]+)")
_OFFERED = {
    "run": "Run",
    "watch": "Watch",
    "grade": "Grade",
    "stress": "Stress",
    "explore": "Explore",
    "sweep": "Sweep",
}
_TAGS = (
    "a|abbr|b|blockquote|br|caption|code|dd|del|details|div|dl|dt|em|figcaption|figure|h[1-6]|hr|i|"
    "img|ins|kbd|li|mark|ol|p|pre|q|s|samp|small|span|strong|sub|summary|sup|table|tbody|td|tfoot|"
    "th|thead|tr|tt|u|ul|var"
)
"""The HTML that a text may use, as on the site. Qt would drop other tags, so they stay text."""
_NEED_NO_END_TAG = ("br", "hr", "img", "li", "dd", "dt", "td", "th", "tr")
_HTML = re.compile(rf"<(?:!--|/?(?P<name>{_TAGS})(?=[\s/>]|$))", re.IGNORECASE)
_COMMENT = re.compile(r"<!--.*?-->", re.DOTALL)
_DETAILS_TAG = re.compile(
    rf"(?:<p>)?<details{HTML_ATTRIBUTES}>"
    rf"(?:(?:\s|</?p>)*<summary{HTML_ATTRIBUTES}>(?P<summary>.*?)</summary\s*>)?"
    r"|(?P<end></details\s*>)",
    re.DOTALL | re.IGNORECASE,
)


def html_of(markdown: str, unfolded: Collection[int] = (), is_task: bool = False) -> str:
    """Return a text with some of its details open. A task leaves out the commands that grade it."""
    parser = _parser()
    tokens = parser.parse(markdown)
    headings = (token for token in tokens if token.type == "heading_open")
    for heading, anchor in zip(headings, [*make_heading_anchors(tokens)], strict=True):
        heading.attrSet("id", anchor)
    context = {"is_task": is_task, "source": markdown.lower()}
    html = _COMMENT.sub("", parser.renderer.render(tokens, parser.options, context))
    return _fold(html, unfolded).replace("<table>", "<table class='data' cellpadding='4'>")


def _fold(html: str, unfolded: Collection[int]) -> str:
    """Turn each `<details>` element into a link, followed by its content if it is unfolded."""
    parts = []
    enclosing: list[bool] = []  # for each element around the position, whether it is unfolded
    position = 0
    number = 0
    for tag in _DETAILS_TAG.finditer(html):
        if all(enclosing):
            parts.append(html[position : tag.start()])
        position = tag.end()
        if tag["end"]:
            if enclosing and all(enclosing):
                parts.append("</blockquote>")
            del enclosing[-1:]
            continue
        if all(enclosing):
            parts.append(_summary_link(number, tag["summary"] or "Details", number in unfolded))
        enclosing.append(number in unfolded)
        number += 1
    if all(enclosing):
        parts.append(html[position:])
    return "".join(parts)


def _summary_link(number: int, summary: str, is_unfolded: bool) -> str:
    if is_unfolded:
        return f"<p><a href='{FOLD}:{number}'>▾ {summary}</a></p><blockquote>"
    return f"<p><a href='{FOLD}:{number}'>▸ {summary}</a></p>"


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


def _inline_tag(_: Any, tokens: Sequence[Token], index: int, options: Any, context: Any) -> str:
    """Render a tag within a paragraph. One that is never closed, as in ``Set<P>``, is text."""
    tag = tokens[index].content
    match = _HTML.match(tag)
    if match is None:
        return escape(tag)
    name = (match["name"] or "").lower()
    if not name or name in _NEED_NO_END_TAG or re.search(rf"</{name}\s*>", context["source"]):
        return tag
    return escape(tag)


def _html_block(_: Any, tokens: Sequence[Token], index: int, options: Any, context: Any) -> str:
    html = tokens[index].content
    return re.sub("<", lambda sign: "<" if _HTML.match(html, sign.start()) else "&lt;", html)


def _parse_html_block(state: StateBlock, line: int, end: int, is_silent: bool) -> bool:
    """Parse a block of HTML. A line that starts with, say, ``<address>`` remains Markdown."""
    start = state.bMarks[line] + state.tShift[line]
    if not _HTML.match(state.src, start):
        return False
    return rules_block.html_block(state, line, end, is_silent)


@cache
def _parser() -> MarkdownIt:
    parser = MarkdownIt("commonmark").enable("table")
    interrupts = ["paragraph", "reference", "blockquote"]
    parser.block.ruler.at("html_block", _parse_html_block, {"alt": interrupts})
    parser.add_render_rule("fence", _block)
    parser.add_render_rule("code_block", _block)
    parser.add_render_rule("code_inline", _span)
    parser.add_render_rule("html_inline", _inline_tag)
    parser.add_render_rule("html_block", _html_block)
    return parser
