"""The reference page of properties, generated from their sentences and docstrings."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from inspect import cleandoc
from textwrap import indent
from typing import NamedTuple

from docs.tools.markdown import format_prose, join_blocks
from emulators.api.lectures import Lecture
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.property_registry import load_declared_properties
from emulators.execution.properties.factories import GENERAL_PROPERTIES, PropertyFactory

_INTRODUCTION = """\
These are the names that [`--check`](../how-to/properties.md) accepts. `=N` marks a property
that takes a number. `--check list --lecture N --algorithm NAME` shows which of them an
algorithm promises.

A message that is still in transit when a run is stopped does not count as missing, and nothing
is expected of a device that has crashed."""
_WHERE_THE_REST_IS = """\
`--check list --show-all` prints the details of each property, such as its deadlines."""


class PropertySection(NamedTuple):
    """The properties for any program, or those of one lecture."""

    title: str
    described: dict[str, PropertyFactory]
    repeated: dict[str, str]
    """The properties that an earlier section describes: the anchor of that section, by name."""

    @property
    def anchor(self) -> str:
        """The anchor of the section's heading."""
        return self.title.lower().replace(" ", "-")


def render_page(*, full: bool = False) -> str:
    """Return the page as Markdown. With `full`, it has each property's docstring too."""
    blocks = ["# Properties", _INTRODUCTION]
    if not full:
        blocks.append(_WHERE_THE_REST_IS)
    for section in list_properties():
        blocks += [f"## {section.title}", _render_list(section.described, full=full)]
        links = [f"[`{name}`](#{anchor})" for name, anchor in section.repeated.items()]
        if links:
            blocks.append(f"The lecture also has {', '.join(links)}, as described above.")
    return join_blocks(blocks)


def list_properties() -> Iterator[PropertySection]:
    """Yield the sections of the page. A property is described only in the first that has it."""
    factories_by_title = {"For any program": dict(GENERAL_PROPERTIES)}
    for lecture in BUILTIN_COURSE.values():
        if factories := _collect_properties(lecture):
            factories_by_title[f"Lecture {lecture.number}"] = factories

    anchor_by_class: dict[type, str] = {}
    for title, factories in factories_by_title.items():
        section = PropertySection(title, described={}, repeated={})
        for name, factory in factories.items():
            anchor = anchor_by_class.setdefault(factory.kind, section.anchor)
            if anchor == section.anchor:
                section.described[name] = factory
            else:
                section.repeated[name] = anchor
        yield section


def _collect_properties(lecture: Lecture) -> dict[str, PropertyFactory]:
    """Return the properties of a lecture by name, followed by those that its algorithms add."""
    factories = dict(load_declared_properties(lecture.properties))
    for algorithm in lecture.algorithms.values():
        for name, factory in load_declared_properties(algorithm.properties or ()).items():
            if name not in GENERAL_PROPERTIES:
                factories.setdefault(name, factory)
    return factories


def _render_list(factories: Mapping[str, PropertyFactory], *, full: bool) -> str:
    items = []
    for name, factory in factories.items():
        usage = f"{name}=N" if factory.numbered else name
        sentence = format_prose(factory.kind.sentence)
        if full:
            _, _, details = cleandoc(factory.kind.__doc__ or "").partition("\n\n")
            items.append(f"- `{usage}`: **{sentence}**\n{indent(details, '  ')}".rstrip())
        else:
            items.append(f"- `{usage}`: {sentence}")
    return "\n".join(items)
