"""Finds the definitions that the API reference describes, and their docstrings.

Griffe reads them from the source code. `api_contents` says which of them are shown.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

import griffe

from docs.tools.api_contents import COMMANDS, MEMBERS, RELATED, TITLES

ROOT = Path(__file__).resolve().parents[2]

_COMMENT_OR_NAME = re.compile(r'# (.*)|"(\w+)"')


class _Export(NamedTuple):
    caption: str
    name: str
    definition: griffe.Object


@dataclass(frozen=True)
class ApiEntry:
    """A name that a page describes. The page's overview lists it under `caption`."""

    page: str
    name: str
    caption: str
    definition: griffe.Object
    anchor: str

    def format_link(self, from_page: str, text: str = "") -> str:
        """Return a Markdown link to this entry. Its text is the entry's name by default."""
        file = "" if from_page == self.page else f"{self.page}.md"
        label = text or f"`{self.name}`"
        return f"[{label}]({file}#{self.anchor})"

    @property
    def namespace(self) -> str:
        """The part of the name before the dot, which is empty for most names."""
        return self.name.rpartition(".")[0]

    @property
    def has_heading(self) -> bool:
        """Whether it has its own section, rather than an item in the list of its namespace."""
        return not self.namespace or any(name != "__init__" for name in self.member_names)

    @property
    def description(self) -> str:
        """The docstring, without the list of options that ends the docstring of a command."""
        if self.name not in COMMANDS:
            return get_docstring(self.definition)
        # A command's docstring is set at import time, so it is not in the source code.
        command = getattr(import_module("emulators.api.scripts"), self.name)
        docstring: str = command.__doc__
        description, _, _options = docstring.rpartition("\n\n")
        return description

    @property
    def member_names(self) -> list[str]:
        """The members to show, in order. `__init__` stands for the constructor."""
        if self.name in MEMBERS:
            return MEMBERS[self.name].split()
        if not self.definition.is_class:
            return []
        if is_property_class(self.definition):
            return ["__init__"]
        public_names = [name for name in self.definition.members if not name.startswith("_")]
        return ["__init__", *public_names]


class ApiIndex:
    """The entries of all pages of the reference.

    Several modules may export the same definition. Only the first entry for it, the *primary*
    entry, describes it, and the others link there.
    """

    def __init__(self) -> None:
        self.package = griffe.load("emulators", search_paths=[ROOT], allow_inspection=False)
        self.entries: list[ApiEntry] = []
        for page in TITLES:
            self.entries.extend(self._create_entries(page))

        self.primary_by_path: dict[str, ApiEntry] = {}
        self.primary_by_name: dict[str, ApiEntry] = {}
        for entry in self.entries:
            primary = self.primary_by_path.setdefault(entry.definition.path, entry)
            self.primary_by_name[entry.name] = primary

        if unknown_names := MEMBERS.keys() - self.primary_by_name.keys():
            raise ValueError(f"MEMBERS has names that are not in the API: {sorted(unknown_names)}")

    def _create_entries(self, page: str) -> Iterator[ApiEntry]:
        """Yield the entries of a page, with the anchors that GitHub and MyST give to headings."""
        slug_counts: Counter[str] = Counter()
        for caption, name, definition in self._list_page_contents(page):
            entry = ApiEntry(page, name, caption, definition, anchor="")
            if not entry.has_heading:
                yield replace(entry, anchor=entry.namespace)
                continue
            slug = name.lower().replace(".", "")
            repetitions = slug_counts[slug]
            slug_counts[slug] += 1
            yield replace(entry, anchor=f"{slug}-{repetitions}" if repetitions else slug)

    def _list_page_contents(self, page: str) -> Iterator[_Export]:
        """Yield what a module and its submodules export, and then the page's related types."""
        for export in _read_exports(self.package[f"api.{page}"]):
            yield export
            if export.definition.is_module:
                for member in _read_exports(export.definition):
                    yield _Export("", f"{export.name}.{member.name}", member.definition)
        for path in RELATED[page].split():
            _, _, name = path.rpartition(".")
            definition = self.package[path.removeprefix("emulators.")]
            yield _Export("Related types, not exported by this module", name, definition)


def _read_exports(module: griffe.Object) -> Iterator[_Export]:
    """Yield the names in a module's `__all__`. The last comment above a name is its caption."""
    caption = ""
    for comment, name in _COMMENT_OR_NAME.findall(module["__all__"].source):
        if comment:
            caption = comment
        elif name:
            member = module[name]
            definition = member.final_target if member.is_alias else member
            yield _Export(caption, name, definition)


def is_property_class(definition: griffe.Object) -> bool:
    """Return whether a definition is a subclass of the framework's `Property`."""
    if not isinstance(definition, griffe.Class):
        return False
    return any(base.name == "Property" for base in definition.mro())


def has_generated_constructor(definition: griffe.Object) -> bool:
    """Return whether a definition is a dataclass or a named tuple."""
    if "dataclass" in definition.labels:
        return True
    if not isinstance(definition, griffe.Class):
        return False
    return any(str(base) == "NamedTuple" for base in definition.bases)


def find_documented_member(owner: griffe.Object, name: str) -> griffe.Object:
    """Return the nearest definition of a member that has a docstring, which may be inherited."""
    bases = owner.mro() if isinstance(owner, griffe.Class) else []
    for candidate in [owner, *bases]:
        member = candidate.members.get(name)
        if isinstance(member, griffe.Object) and member.docstring:
            return member
    raise ValueError(f"{owner.path}.{name} does not exist, or has no docstring")


def get_docstring(definition: griffe.Object) -> str:
    """Return the docstring of a definition. Raises `ValueError` if it has none."""
    if not definition.docstring:
        raise ValueError(f"{definition.path} has no docstring")
    return definition.docstring.value
