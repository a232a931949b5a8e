"""Finds the links, anchors and code blocks in a text in GitHub's Markdown, with markdown-it-py.

To remove a link we need its exact position, but the parser reports only the lines of a paragraph.
We note the position within the paragraph's content while parsing, and find it again in the source
by counting brackets. That works because the indentation and markers that the parser strips from a
paragraph's lines never contain one.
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

HTML_ATTRIBUTES = r"""(?:\s(?:[^<>"']|"[^"]*"|'[^']*')*)?"""
"""A pattern for what may follow the name in an HTML tag."""
_InlineRule = Callable[[StateInline, bool], bool]
_POSITION_KEY = "span"
"""The key under which the `meta` of a link's token holds its `_LinkPosition`."""
_TITLE_TOKEN_TYPES = ("front_matter", "heading_open", "heading_close", "inline")


class MarkdownLink(NamedTuple):
    """A link or a picture in a text."""

    address: str
    is_embedded: bool
    """Whether the page shows the target, as it does a picture."""
    markup: tuple[tuple[int, int], ...] = ()
    """The ranges of the source to delete to leave only the label. A link in HTML has none."""


class ParsedMarkdown(NamedTuple):
    """What we need to know about a Markdown text."""

    links: list[MarkdownLink]
    anchors: set[str]
    """The anchors that other texts can link to, in lower case."""
    code_blocks: list[range]
    """The offsets in the source that each block of code covers."""


class _LinkPosition(NamedTuple):
    """The offsets of three characters of a link in its paragraph's content."""

    opening_bracket: int
    closing_bracket: int
    """The one that ends the label."""
    last_character: int


@lru_cache(maxsize=128)
def parse_markdown(source: str) -> ParsedMarkdown:
    """Return the links, anchors and code blocks of a text. Do not change the shared result."""
    tokens = _tokenize(source)
    line_starts = [0]
    line_starts += [line_break.end() for line_break in re.finditer(r"\r\n?|\n", source)]
    line_starts.append(len(source))

    html = _HtmlLinks(tokens)
    links = list(_find_markdown_links(source, tokens, line_starts)) + html.links
    anchors = set(make_heading_anchors(tokens)) | html.anchors
    code_tokens = [token for token in tokens if token.type in ("fence", "code_block")]
    code_blocks = [_get_source_range(token, line_starts) for token in code_tokens]
    return ParsedMarkdown(links, anchors, code_blocks)


def _get_source_range(token: Token, line_starts: list[int]) -> range:
    """Return the offsets that a token's lines cover. `line_starts` ends with the text's length."""
    if not token.map:
        return range(0)
    first_line, end_line = token.map
    last_index = len(line_starts) - 1
    return range(line_starts[min(first_line, last_index)], line_starts[min(end_line, last_index)])


def make_heading_anchors(tokens: Sequence[Token]) -> Iterator[str]:
    """Yield the anchor that GitHub gives to each heading. Repeated ones are numbered."""
    occurrences: Counter[str] = Counter()
    for token, content in pairwise(tokens):
        if token.type != "heading_open":
            continue
        children = content.children or ()
        title = "".join(child.content for child in children if child.type != "html_inline")
        anchor = re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
        yield f"{anchor}-{occurrences[anchor]}" if occurrences[anchor] else anchor
        occurrences[anchor] += 1


def extract_opening_paragraph(source: str) -> str:
    """Return the plain text of the paragraph right below a text's title, or ``""`` if none is."""
    for token, next_token in pairwise(_tokenize(source)):
        if token.type == "paragraph_open":
            return "".join(_get_plain_text(child) for child in next_token.children or ()).strip()
        is_part_of_title = token.type in _TITLE_TOKEN_TYPES and token.tag in ("", "h1")
        if not is_part_of_title:
            break
    return ""


def _get_plain_text(token: Token) -> str:
    if token.type in ("softbreak", "hardbreak"):
        return " "
    return token.content if token.type in ("text", "code_inline", "math_inline") else ""


# -- links in Markdown


def _find_markdown_links(
    source: str, tokens: Sequence[Token], line_starts: list[int]
) -> Iterator[MarkdownLink]:
    """Yield the links and pictures in all paragraphs, headings and table cells of a text.

    The parser reports only the lines of each piece of content. So we find all ``[`` in these lines,
    and skip those that come before the content. `line_starts` are the offsets of the lines.
    """
    brackets_in_earlier_cells = 0
    for previous_token, token in pairwise(tokens):
        if token.type == "tr_open":
            brackets_in_earlier_cells = 0
        if token.type != "inline":
            continue
        span = _get_source_range(token, line_starts)
        brackets = list(_find_all(source, "[", span.start, span.stop))
        bracket_count = token.content.count("[")
        if previous_token.type in ("td_open", "th_open"):  # The cells of a row share its line.
            first_index = brackets_in_earlier_cells
            brackets_in_earlier_cells += bracket_count
        else:  # The label of a footnote may come before the content.
            first_index = len(brackets) - bracket_count
        yield from _find_paragraph_links(token, source, brackets[first_index:])


def _find_paragraph_links(
    paragraph: Token, source: str, brackets: Sequence[int]
) -> Iterator[MarkdownLink]:
    """Yield the links in a paragraph. `brackets` are the source offsets of its ``[`` characters."""
    content = paragraph.content

    def find_in_source(offset: int, link_start: int) -> int:
        """Convert an offset in the paragraph's content to an offset in the source.

        `link_start` is the offset of the link's opening bracket, whose source position is known.
        From there, the nth occurrence of a character in the content is also its nth in the source.
        """
        source_start = brackets[content.count("[", 0, link_start)]
        character = content[offset]
        earlier_count = content.count(character, link_start, offset)
        occurrences = _find_all(source, character, source_start, len(source))
        return next(islice(occurrences, earlier_count, None))

    for token in paragraph.children or ():
        position = token.meta.get(_POSITION_KEY)
        if position is None:
            continue
        opening = find_in_source(position.opening_bracket, position.opening_bracket)
        closing = find_in_source(position.closing_bracket, position.opening_bracket)
        end = find_in_source(position.last_character, position.opening_bracket) + 1
        is_picture = token.type == "image"
        start = opening - len("!") if is_picture else opening
        address = token.attrGet("src" if is_picture else "href")
        yield MarkdownLink(str(address), is_picture, markup=((start, opening + 1), (closing, end)))


def _find_all(text: str, character: str, start: int, end: int) -> Iterator[int]:
    offset = text.find(character, start, end)
    while offset != -1:
        yield offset
        offset = text.find(character, offset + 1, end)


# -- links in HTML


class _HtmlLinks(HTMLParser):
    """The links and anchors in all HTML among some tokens and their children."""

    def __init__(self, tokens: Sequence[Token]) -> None:
        super().__init__()
        self.links: list[MarkdownLink] = []
        self.anchors: set[str] = set()
        for block in tokens:
            children = block.children or []
            for token in [block, *children]:
                if token.type in ("html_block", "html_inline"):
                    self.feed(token.content)
                    self.reset()  # An unfinished tag must not swallow the next piece.

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if not value:
                continue
            if name in ("id", "name"):
                self.anchors.add(value.lower())
            elif name in ("href", "src", "poster"):
                self.links.append(MarkdownLink(value, is_embedded=tag != "a"))
            elif name == "srcset":  # such as "small.png 1x, large.png 2x"
                addresses = [entry.split()[0] for entry in value.split(",") if entry.strip()]
                self.links += [MarkdownLink(address, is_embedded=True) for address in addresses]


# -- the parser


class _VerbatimLinkParser(MarkdownIt):
    """A parser that leaves addresses as they are written, instead of percent-encoding them."""

    def normalizeLink(self, url: str) -> str:  # noqa: N802 - the name is markdown-it's
        return url


def _tokenize(source: str) -> list[Token]:
    return _build_parser().parse(source.removeprefix("\ufeff"))  # a byte order mark


@cache
def _build_parser() -> MarkdownIt:
    """Return a parser for GitHub's dialect that records the position of each link."""
    parser = _VerbatimLinkParser("commonmark").enable("table")
    parser.use(front_matter_plugin)
    parser.use(footnote_plugin, inline=False, move_to_end=False)
    parser.use(dollarmath_plugin, allow_space=False, allow_digits=False, double_inline=True)
    parser.inline.ruler.at("link", _record_positions(rules_inline.link, "link_open"))
    parser.inline.ruler.at("image", _record_positions(rules_inline.image, "image", prefix="!"))
    return parser


def _record_positions(rule: _InlineRule, token_type: str, prefix: str = "") -> _InlineRule:
    """Wrap a rule of the parser, so that the tokens of this type get a `_LinkPosition`.

    `prefix` is what the rule expects before the opening bracket.
    """

    def recording_rule(state: StateInline, is_silent: bool) -> bool:
        opening_bracket = state.pos + len(prefix)
        old_token_count = len(state.tokens)
        is_match = rule(state, is_silent)
        if is_match and not is_silent:  # In silent mode, a rule only checks, and adds no tokens.
            new_tokens = state.tokens[old_token_count:]
            link_token = next(token for token in new_tokens if token.type == token_type)
            closing_bracket = state.md.helpers.parseLinkLabel(state, opening_bracket)
            position = _LinkPosition(opening_bracket, closing_bracket, last_character=state.pos - 1)
            link_token.meta[_POSITION_KEY] = position
        return is_match

    return recording_rule
