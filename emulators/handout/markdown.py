"""Links, anchors and code of a text in GitHub's Markdown, as markdown-it-py reads it.

The parser tells the lines of a paragraph, but no columns. So a link is found in the source by
counting brackets: what the parser strips from a paragraph's lines has none.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import cache, lru_cache
from html.parser import HTMLParser
from itertools import islice, pairwise
from typing import NamedTuple

from markdown_it import MarkdownIt, rules_inline
from markdown_it.rules_inline import StateInline
from markdown_it.token import Token
from mdit_py_plugins.dollarmath import dollarmath_plugin
from mdit_py_plugins.footnote import footnote_plugin
from mdit_py_plugins.front_matter import front_matter_plugin

ATTRIBUTES = r"""(?:\s(?:[^<>"']|"[^"]*"|'[^']*')*)?"""
"""A pattern for what may follow the name in an HTML tag."""
_Rule = Callable[[StateInline, bool], bool]
_SPAN = "span"
"""The key of where a link is in its paragraph: its first bracket, the end of its words, its end."""


class Link(NamedTuple):
    """A link, or a picture if it `is_shown`.

    `markup` are the ranges of the source without which only its words are left; HTML has none.
    """

    address: str
    is_shown: bool
    markup: tuple[tuple[int, int], ...] = ()


class Text(NamedTuple):
    """The links of a text, the anchors that lead into it, in lower case, and its blocks of code."""

    links: list[Link]
    anchors: set[str]
    code: list[range]


def opening_paragraph(source: str) -> str:
    """Return the words of the paragraph right after a text's title, if there is one there."""
    tokens = _parser().parse(source.removeprefix("\ufeff"))
    headers = ("front_matter", "heading_open", "heading_close", "inline")
    for token, content in pairwise(tokens):
        if token.type == "paragraph_open":
            return "".join(map(_words_of, content.children or ())).strip()
        if token.type not in headers or token.tag not in ("", "h1"):
            break
    return ""


def _words_of(token: Token) -> str:
    if token.type in ("softbreak", "hardbreak"):
        return " "
    return token.content if token.type in ("text", "code_inline", "math_inline") else ""


@lru_cache(maxsize=128)
def parsed(source: str) -> Text:
    """Return the links and anchors of a text."""
    starts = [0, *(end.end() for end in re.finditer(r"\r\n?|\n", source)), len(source)]
    tokens = _parser().parse(source.removeprefix("\ufeff"))
    text, html, in_row = Text([], {*anchors_of_headings(tokens)}, []), _Html(), 0
    for before, token in zip([None, *tokens], tokens, strict=False):
        start, end = (starts[min(line, len(starts) - 1)] for line in token.map or (0, 0))
        in_row = 0 if token.type == "tr_open" else in_row
        if token.type in ("fence", "code_block"):
            text.code.append(range(start, end))
        elif token.type == "inline" and before is not None:
            brackets = [*_places(source, "[", start, end)]
            count = token.content.count("[")
            if before.type in ("td_open", "th_open"):  # the cells of a row share its line
                first, in_row = in_row, in_row + count
            else:  # the label of a footnote may come before it
                first = len(brackets) - count
            text.links.extend(_links(token, source, brackets[first:]))
        for part in (token, *(token.children or ())):
            if part.type in ("html_block", "html_inline"):
                html.feed(part.content)
                html.reset()
    return Text(text.links + html.links, text.anchors | html.anchors, text.code)


def _links(paragraph: Token, source: str, brackets: Sequence[int]) -> Iterator[Link]:
    content = paragraph.content

    def in_source(place: int, start: int) -> int:
        """Return where a character of the paragraph is, given a bracket that comes before it."""
        begin = brackets[content.count("[", 0, start)]
        earlier = content.count(content[place], start, place)
        return next(islice(_places(source, content[place], begin, len(source)), earlier, None))

    for token in paragraph.children or ():
        if _SPAN in token.meta:
            start, words_end, end = token.meta[_SPAN]
            opening, closing, last = (in_source(at, start) for at in (start, words_end, end - 1))
            is_shown = token.type == "image"
            markup = (opening - is_shown, opening + 1), (closing, last + 1)
            yield Link(str(token.attrGet("src" if is_shown else "href")), is_shown, markup)


def _places(text: str, character: str, start: int, end: int) -> Iterator[int]:
    while (start := text.find(character, start, end) + 1) > 0:
        yield start - 1


def anchors_of_headings(tokens: Sequence[Token]) -> Iterator[str]:
    """Return the anchor of each heading of a text, as GitHub makes it."""
    seen: Counter[str] = Counter()
    for opening, heading in pairwise(tokens):
        if opening.type == "heading_open":
            parts = (part for part in heading.children or () if part.type != "html_inline")
            words = "".join(part.content for part in parts).lower()
            anchor = re.sub(r"[^\w\- ]", "", words).replace(" ", "-")
            yield f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor
            seen[anchor] += 1


class _Html(HTMLParser):
    """The links and anchors in the HTML of a text."""

    def __init__(self) -> None:
        super().__init__()
        self.links: list[Link] = []
        self.anchors: set[str] = set()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in ((name, value) for name, value in attrs if value):
            if name in ("id", "name"):
                self.anchors.add(value.lower())
            elif name in ("href", "src", "poster"):
                self.links.append(Link(value, is_shown=tag != "a"))
            elif name == "srcset":
                choices = (choice.split() for choice in value.split(","))
                self.links += (Link(words[0], is_shown=True) for words in choices if words)


class _Parser(MarkdownIt):
    def normalizeLink(self, url: str) -> str:  # noqa: N802 - its name there
        """Return an address as it is written."""
        return url


@cache
def _parser() -> MarkdownIt:
    parser = _Parser("commonmark").enable("table")
    parser.use(front_matter_plugin).use(footnote_plugin, inline=False, move_to_end=False)
    parser.use(dollarmath_plugin, allow_space=False, allow_digits=False, double_inline=True)
    parser.inline.ruler.at("link", _noting_span(rules_inline.link, "link_open", 0))
    parser.inline.ruler.at("image", _noting_span(rules_inline.image, "image", len("!")))
    return parser


def _noting_span(rule: _Rule, kind: str, offset: int) -> _Rule:
    """Return a rule of the parser that also notes where its token is."""

    def noting(state: StateInline, is_silent: bool) -> bool:
        start, count = state.pos + offset, len(state.tokens)
        is_found = rule(state, is_silent)
        if is_found and not is_silent:
            token = next(token for token in state.tokens[count:] if token.type == kind)
            token.meta[_SPAN] = start, state.md.helpers.parseLinkLabel(state, start), state.pos
        return is_found

    return noting
