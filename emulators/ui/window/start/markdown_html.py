"""Converts the Markdown of a course to the subset of HTML that Qt can show.

Qt has no `<details>` element, so a link folds and unfolds its content. A command of the exercise
runner in a code block gets a link that runs it. `text_view` handles both kinds of link.
"""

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

from emulators.teaching.handout.markdown import HTML_ATTRIBUTES, make_heading_anchors

COMMAND_SCHEME = "command"
"""The URL scheme of a link that runs a command line."""
FOLD_SCHEME = "fold"
"""The URL scheme of a link that folds or unfolds the `<details>` element with a given number."""

_COMMAND_LINE = re.compile(
    r"(?:\$ )?(?:python3? exercise_runner\.py|exercise-runner) (?P<arguments>[^|<>&;$`…]+)"
)
_LINE_CONTINUATION = re.compile(r" *\\\n *")
_LINK_LABELS_BY_COMMAND = {
    "run": "Run",
    "watch": "Watch",
    "grade": "Grade",
    "stress": "Stress",
    "explore": "Explore",
    "sweep": "Sweep",
}

_ALLOWED_TAGS = (
    "a|abbr|b|blockquote|br|caption|code|dd|del|details|div|dl|dt|em|figcaption|figure|h[1-6]|hr|i|"
    "img|ins|kbd|li|mark|ol|p|pre|q|s|samp|small|span|strong|sub|summary|sup|table|tbody|td|tfoot|"
    "th|thead|tr|tt|u|ul|var"
)
"""The HTML that a text may use, as on the site. Qt would drop other tags, so they stay text."""
_TAGS_WITHOUT_END_TAG = ("br", "hr", "img", "li", "dd", "dt", "td", "th", "tr")
_ALLOWED_HTML = re.compile(rf"<(?:!--|/?(?P<name>{_ALLOWED_TAGS})(?=[\s/>]|$))", re.IGNORECASE)
"""Matches the beginning of a comment, or of an allowed start or end tag."""
_HTML_COMMENT = re.compile(r"<!--.*?-->", re.DOTALL)
_DETAILS_TAG = re.compile(
    rf"(?:<p>)?<details{HTML_ATTRIBUTES}>"
    rf"(?:(?:\s|</?p>)*<summary{HTML_ATTRIBUTES}>(?P<summary>.*?)</summary\s*>)?"
    r"|(?P<end></details\s*>)",
    re.DOTALL | re.IGNORECASE,
)


def render_markdown(markdown: str, unfolded: Collection[int] = (), is_task: bool = False) -> str:
    """Convert Markdown to HTML for Qt.

    `unfolded` holds the numbers of the open `<details>` elements, counted from 0. The text of a
    task leaves out its `grade` commands, because the window has a button for that.
    """
    parser = _get_parser()
    tokens = parser.parse(markdown)
    headings = [token for token in tokens if token.type == "heading_open"]
    anchors = list(make_heading_anchors(tokens))
    for heading, anchor in zip(headings, anchors, strict=True):
        heading.attrSet("id", anchor)

    context = {"is_task": is_task, "source": markdown.lower()}
    html = parser.renderer.render(tokens, parser.options, context)
    html = _HTML_COMMENT.sub("", html)
    html = _fold_details(html, unfolded)
    return html.replace("<table>", "<table class='data' cellpadding='4'>")


def strip_markdown(markdown: str) -> str:
    """Return one line of Markdown as plain text."""
    pieces: list[str] = []
    for token in _get_parser().parseInline(markdown):
        if token.children:
            pieces.extend(child.content for child in token.children)
    return "".join(pieces)


# -- details that fold


def _fold_details(html: str, unfolded: Collection[int]) -> str:
    """Turn each `<details>` element into a link, followed by its content if it is unfolded."""
    parts = []
    # For each element that encloses the current position, whether it is unfolded.
    enclosing_states: list[bool] = []
    position = 0
    element_number = 0
    for tag in _DETAILS_TAG.finditer(html):
        is_visible = all(enclosing_states)
        if is_visible:
            parts.append(html[position : tag.start()])
        position = tag.end()

        if not tag["end"]:
            is_unfolded = element_number in unfolded
            if is_visible:
                summary = tag["summary"] or "Details"
                parts.append(_format_summary_link(element_number, summary, is_unfolded))
            enclosing_states.append(is_unfolded)
            element_number += 1
        elif enclosing_states:  # an end tag without a start tag is ignored
            enclosing_states.pop()
            if is_visible:
                parts.append("</blockquote>")
    if all(enclosing_states):
        parts.append(html[position:])
    return "".join(parts)


def _format_summary_link(number: int, summary: str, is_unfolded: bool) -> str:
    """Return the link that toggles a `<details>` element. If unfolded, also begin its content."""
    if is_unfolded:
        return f"<p><a href='{FOLD_SCHEME}:{number}'>▾ {summary}</a></p><blockquote>"
    return f"<p><a href='{FOLD_SCHEME}:{number}'>▸ {summary}</a></p>"


def wrap_in_details(summary: str, markdown: str) -> str:
    """Return Markdown that shows a text only when its summary is clicked."""
    return f"\n\n<details><summary>{summary}</summary>\n\n{markdown}\n\n</details>\n"


# -- commands that can be clicked


def parse_command(line: str) -> list[str]:
    """Split a command line of the exercise runner into the command's name and its arguments.

    Returns an empty list if the line is not a command that the window can run.
    """
    match = _COMMAND_LINE.fullmatch(line.strip())
    if match is None:
        return []
    try:
        words = shlex.split(match["arguments"], comments=True)
    except ValueError:  # a quotation mark is not closed
        return []
    if not words or "--no-gui" in words:
        return []
    if words[0].startswith("-"):  # `run` is the default command
        return ["run", *words]
    return words if words[0] in _LINK_LABELS_BY_COMMAND else []


def _is_grade_command(line: str) -> bool:
    words = parse_command(line)
    return bool(words) and words[0] == "grade"


def _format_command_link(line: str) -> str:
    """Return a link that runs a line of code, or an empty string if the window cannot run it."""
    words = parse_command(line)
    if not words:
        return ""
    opens_stepping_window = "stepping" in words or "--gui" in words
    label = "Step" if opens_stepping_window else _LINK_LABELS_BY_COMMAND[words[0]]
    return f"<a href='{COMMAND_SCHEME}:{quote(line, safe='')}'><b>▶&nbsp;{label}</b></a>&nbsp; "


# -- the parser and its rules, whose parameters markdown-it prescribes


@cache
def _get_parser() -> MarkdownIt:
    parser = MarkdownIt("commonmark").enable("table")
    interruptible_blocks = ["paragraph", "reference", "blockquote"]
    parser.block.ruler.at("html_block", _parse_html_block, {"alt": interruptible_blocks})
    parser.add_render_rule("fence", _render_code_block)
    parser.add_render_rule("code_block", _render_code_block)
    parser.add_render_rule("code_inline", _render_inline_code)
    parser.add_render_rule("html_inline", _render_inline_html)
    parser.add_render_rule("html_block", _render_html_block)
    return parser


def _render_code_block(
    renderer: Any, tokens: Sequence[Token], index: int, options: Any, context: Any
) -> str:
    """Render a code block, with a link before each command that the window can run."""
    lines = _LINE_CONTINUATION.sub(" ", tokens[index].content).splitlines()
    if context["is_task"]:
        lines = [line for line in lines if not _is_grade_command(line)]
    if not lines:
        return ""
    if tokens[index].info.startswith("console"):
        lines = [line.removeprefix("$ ") for line in lines]  # or the prompt would be copied too
    code = "\n".join(_format_command_link(line) + escape(line) for line in lines)
    cell = f"<td class='code'><pre>{code}</pre></td>"
    return f"<table width='100%' cellpadding='6' class='block'><tr>{cell}</tr></table>"


def _render_inline_code(
    renderer: Any, tokens: Sequence[Token], index: int, options: Any, context: Any
) -> str:
    code = tokens[index].content
    return f"{_format_command_link(code)}<code>{escape(code)}</code>"


def _render_inline_html(
    renderer: Any, tokens: Sequence[Token], index: int, options: Any, context: Any
) -> str:
    """Render a tag within a paragraph. One that is never closed, as in ``Set<P>``, is text."""
    tag = tokens[index].content
    match = _ALLOWED_HTML.match(tag)
    if match is None:
        return escape(tag)
    if match["name"] is None:  # a comment
        return tag
    name = match["name"].lower()
    if name in _TAGS_WITHOUT_END_TAG or re.search(rf"</{name}\s*>", context["source"]):
        return tag
    return escape(tag)


def _render_html_block(
    renderer: Any, tokens: Sequence[Token], index: int, options: Any, context: Any
) -> str:
    """Render a block of HTML, escaping each ``<`` that does not begin an allowed tag."""
    html = tokens[index].content

    def escape_unless_allowed(bracket: re.Match[str]) -> str:
        return "<" if _ALLOWED_HTML.match(html, bracket.start()) else "&lt;"

    return re.sub("<", escape_unless_allowed, html)


def _parse_html_block(state: StateBlock, start_line: int, end_line: int, is_silent: bool) -> bool:
    """Parse a block of HTML, and return whether there is one at `start_line`.

    Unlike markdown-it's own rule, this accepts only allowed tags. So a line that starts with, say,
    ``<address>`` remains Markdown.
    """
    line_offset = state.bMarks[start_line]
    indentation = state.tShift[start_line]
    if not _ALLOWED_HTML.match(state.src, line_offset + indentation):
        return False
    return rules_block.html_block(state, start_line, end_line, is_silent)
