"""Formats the pieces of Markdown that the generated pages have in common."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

_CODE_FLAG_OR_SPECIAL = re.compile(r"(`+[^`]*`+)|(?<![\w-])(--[a-z][\w-]*)|([<*])")


def format_prose(text: str) -> str:
    """Return plain text as one line of Markdown, with flags set as code and `<` and `*` escaped."""

    def convert(match: re.Match[str]) -> str:
        code_span, flag, special_character = match.groups()
        if code_span:
            return code_span
        if flag:
            return f"`{flag}`"
        return f"\\{special_character}"

    line = " ".join(text.split())
    return _CODE_FLAG_OR_SPECIAL.sub(convert, line)


def format_usage(name: str, arguments: str) -> str:
    """Return a flag or a command as a code span, followed by its arguments if it has any."""
    return f"`{name} {arguments}`" if arguments else f"`{name}`"


def format_table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table whose cells are already Markdown."""
    separator = ["---"] * len(header)
    lines = []
    for row in [header, separator, *rows]:
        cells = [cell.replace("|", r"\|") for cell in row]
        lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines)


def join_blocks(blocks: Iterable[str]) -> str:
    """Join headings, paragraphs and tables into a page, leaving out the empty ones."""
    return "\n\n".join(block for block in blocks if block) + "\n"
