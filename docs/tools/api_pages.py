"""Generates the API reference: one Markdown page for each entry module of `emulators.api`.

The text comes from docstrings, and the order from `__all__`. A name or a member that is shown must
exist and have a docstring; otherwise `render_pages` raises an error.

A short page has the same headings as the full one, but only the first paragraph of most docstrings,
and only the members that `api_contents` selects. The page for students is never shortened.
"""

from __future__ import annotations

import ast
import re
import textwrap
from collections.abc import Iterator

from docs.tools.api_contents import COMMANDS, MAIN_MEMBERS, PARAGRAPHS, TITLES
from docs.tools.api_entries import (
    ApiEntry,
    ApiIndex,
    find_documented_member,
    get_docstring,
    is_property_class,
)
from docs.tools.api_signatures import SignatureFormatter
from docs.tools.property_page import list_properties
from emulators.engine.options.declaration import options_of

_WHERE_THE_REST_IS = """\
This page is a summary. `help(NAME)` has the details, and the source describes fields and type
aliases. In a clone, `python3 docs` builds the full manual."""

_PAGE_WIDTH = 120
_LIST_INDENT = "  "

_CODE_SPAN = re.compile(r"(`[^`]+`)")
_CLASS_MENTION = re.compile(r"(?:\w+\[)?(?P<name>[A-Z]\w+)(?:\.\w+|\]| \| None)?")
"""Code that is mainly about one class: `Why`, `Why.text`, `list[Why]` or `Why | None`."""
_BLOCK_BREAK = re.compile(r"\n\n(?! )|(?<=::)\n\n")
"""A blank line before unindented text, or after the `::` that introduces a code example."""
_PARAGRAPH_END = re.compile(r"(?<!:)\n\n")
"""A blank line, unless a colon before it introduces a list or an example."""
_LIST_ITEM_BREAK = re.compile(r"\n(?=- )")

_UNBREAKABLE = re.compile(r"`[^`]+`(?: \(`[^`]+`)?|\[[^]`]+\]\(")
"""A code span, along with one in parentheses after it, or the text of a link."""
_MAX_UNBREAKABLE_LENGTH = 99
_PROTECTED_SPACE = "\0"


def render_pages(*, full: bool = False) -> dict[str, str]:
    """Return the Markdown of each page by its path below `docs`."""
    index = ApiIndex()
    pages = {}
    for page in TITLES:
        renderer = ApiPageRenderer(index, full=full or page == "students")
        pages[f"reference/api/{page}.md"] = renderer.render_page(page)
    return pages


class ApiPageRenderer:
    """Turns the entries of an index into Markdown."""

    def __init__(self, index: ApiIndex, *, full: bool) -> None:
        self._index = index
        self._full = full
        self._signatures = SignatureFormatter(index)
        self._property_sections: dict[str, str] = {}
        """The section of the page of properties that describes a class, by the class's path."""
        for section in list_properties():
            for factory in section.described.values():
                path = f"{factory.kind.__module__}.{factory.kind.__qualname__}"
                self._property_sections[path] = section.anchor

    def render_page(self, page: str) -> str:
        """Return the page of an entry module: an overview, and then a section for each name."""
        entries = [entry for entry in self._index.entries if entry.page == page]
        module = self._index.package[f"api.{page}"]
        module_docstring = self._abridge(module.path, get_docstring(module))
        blocks = [f"# {TITLES[page]}: `{module.path}`"]
        blocks.extend(_DocstringConverter(self._index, page).convert(module_docstring))
        if not self._full:
            blocks.append(_WHERE_THE_REST_IS)
        blocks += ["The names on this page, by topic:", _render_overview(entries)]
        for entry in entries:
            if entry.has_heading:
                heading_marker = "###" if entry.namespace else "##"
                blocks.append(f"{heading_marker} `{entry.name}`")
                blocks.extend(self._render_section(entry))
        return "\n\n".join(blocks) + "\n"

    def _render_section(self, entry: ApiEntry) -> Iterator[str]:
        """Yield the blocks of Markdown below the heading of an entry."""
        if reference := self._refer_to_primary(entry):
            yield reference
            return

        if signature := self._signatures.format_entry(entry):
            yield f"```python signature\n{signature}\n```"
        converter = _DocstringConverter(self._index, entry.page, subject=entry.name)
        yield from converter.convert(self._abridge(entry.name, entry.description))
        if self._full and entry.name in COMMANDS:
            yield from _render_command_options(entry.name)

        items = []
        names = entry.member_names if self._full else MAIN_MEMBERS.get(entry.name, "").split()
        for name in names:
            if name != "__init__":
                member = find_documented_member(entry.definition, name)
                heading = self._signatures.format_member(name, member, entry.definition)
                docstring = self._abridge(f"{entry.name}.{name}", get_docstring(member))
                items.append(self._render_item(entry, heading, docstring))
        for export in self._index.entries:
            if self._full and export.namespace == entry.name and not export.has_heading:
                heading = self._signatures.format_list_item(export)
                items.append(self._render_item(export, heading, self._describe_export(export)))
        if items:
            yield "Members:" if names == entry.member_names else "The main members:"
            yield "\n".join(items).rstrip()

    def _abridge(self, name: str, docstring: str) -> str:
        """Return as much of the docstring of a name as the page shows."""
        if self._full:
            return docstring
        paragraphs = _PARAGRAPH_END.split(docstring)
        return "\n\n".join(paragraphs[: PARAGRAPHS.get(name, 1)])

    def _refer_to_primary(self, entry: ApiEntry) -> str | None:
        """Return a sentence that links to an entry's description, if another page has that."""
        primary = self._index.primary_by_path[entry.definition.path]
        if primary is entry:
            return None
        return f"See the {primary.format_link(entry.page, TITLES[primary.page])}."

    def _describe_export(self, entry: ApiEntry) -> str:
        """Return the text for a name in a namespace, without what another page says about it."""
        definition = entry.definition
        if not is_property_class(definition):
            return self._refer_to_primary(entry) or entry.description
        name = ast.literal_eval(str(definition["name"].value))
        anchor = self._property_sections.get(definition.path)
        if anchor is None:
            return f"{entry.description} Its name is `{name}`."
        return f"Checks [`{name}`](../properties.md#{anchor})."

    def _render_item(self, entry: ApiEntry, heading: str, docstring: str) -> str:
        """Return the list item for a member of a class, or for a name in a namespace."""
        converter = _DocstringConverter(self._index, entry.page, subject=entry.name)
        blocks = converter.convert(f"{heading}: {docstring}", width=_PAGE_WIDTH - len(_LIST_INDENT))
        body = "\n\n".join(blocks)
        item = "- " + textwrap.indent(body, _LIST_INDENT).lstrip()
        if "\n\n" in body:
            item += "\n"  # a blank line sets an item with several paragraphs off from the next
        return item


class _DocstringConverter:
    """Converts one docstring to Markdown, and links the first mention of each name in the API.

    `subject` is the name that the docstring is about, which is never linked.
    """

    def __init__(self, index: ApiIndex, page: str, subject: str = "") -> None:
        self._index = index
        self._page = page
        self._mentioned_names = {subject, subject.rpartition(".")[2]}

    def convert(self, docstring: str, width: int = _PAGE_WIDTH) -> Iterator[str]:
        """Yield a block of Markdown for each paragraph, list and code example."""
        for block in _BLOCK_BREAK.split(docstring):
            if block.startswith(" "):
                yield f"```py\n{textwrap.dedent(block)}\n```"  # `py` marks a fragment
            else:
                text = re.sub(r"::$", ":", block).replace("``", "`")
                items = [self._convert_inline(item) for item in _LIST_ITEM_BREAK.split(text)]
                yield "\n".join(_wrap(item, width) for item in items)

    def _convert_inline(self, text: str) -> str:
        """Return a paragraph or a list item as one line, with links and with `<` escaped."""
        line = " ".join(text.split())
        pieces = []
        for piece in _CODE_SPAN.split(line):
            if _CODE_SPAN.fullmatch(piece):
                pieces.append(self._link_first_mention(piece))
            else:
                pieces.append(piece.replace("<", r"\<"))
        return "".join(pieces)

    def _link_first_mention(self, code_span: str) -> str:
        """Return a code span as a link if it is the first to mention a name, or else unchanged."""
        name = code_span.strip("`")
        if match := _CLASS_MENTION.fullmatch(name):
            name = match["name"]
        entry = self._index.primary_by_name.get(name)
        is_ambiguous = name.isalpha() and name.islower()  # such as `run` or `mix`
        if entry is None or is_ambiguous or name in self._mentioned_names:
            return code_span
        self._mentioned_names.add(name)
        return entry.format_link(self._page, code_span)


def _render_overview(entries: list[ApiEntry]) -> str:
    """Return a list of the captions, each with links to the entries that have it."""
    links_by_caption: dict[str, list[str]] = {}
    for entry in entries:
        if entry.caption:
            links_by_caption.setdefault(entry.caption, []).append(entry.format_link(entry.page))
    items = [f"- **{caption}:** {', '.join(links)}" for caption, links in links_by_caption.items()]
    return "\n".join(map(_wrap, items))


def _render_command_options(function_name: str) -> Iterator[str]:
    """Yield the blocks that list the keywords of a command function, and any flags that differ."""
    option_classes = COMMANDS[function_name].option_classes
    command = option_classes[-1].command
    options_by_name = {}
    for option_class in option_classes:
        options_by_name.update(options_of(option_class))
    options = [option for option in options_by_name.values() if command not in option.not_for]

    keywords = []
    for option in options:
        if not option.flags:
            continue
        if option.flag == "--" + option.name.replace("_", "-"):
            keywords.append(f"`{option.name}`")
        else:
            keywords.append(f"`{option.name}` (`{option.flag}`)")
    lead_in = f"The keywords for the [flags of `{command}`](../commands.md#{command}) are"
    yield _wrap(f"{lead_in} {', '.join(keywords)}.")

    options_without_flag = [option for option in options if not option.flags]
    if options_without_flag:
        items = [_wrap(f"- `{option.name}`: {option.help}") for option in options_without_flag]
        yield "It also takes:"
        yield "\n".join(items)


def _protect_spaces(match: re.Match[str]) -> str:
    """Hide the spaces of a match from `textwrap`, unless it is too long to stay on one line."""
    text = match.group()
    if len(text) > _MAX_UNBREAKABLE_LENGTH:
        return text
    return text.replace(" ", _PROTECTED_SPACE)


def _wrap(text: str, width: int = _PAGE_WIDTH) -> str:
    """Wrap a paragraph or a list item, without breaking code or links."""
    lines = textwrap.wrap(
        _UNBREAKABLE.sub(_protect_spaces, text),
        width,
        subsequent_indent=_LIST_INDENT if text.startswith("- ") else "",
        break_long_words=False,
        break_on_hyphens=False,
    )
    return "\n".join(lines).replace(_PROTECTED_SPACE, " ")
