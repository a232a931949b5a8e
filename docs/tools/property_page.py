"""The reference page of properties, generated from their sentences and docstrings."""

from __future__ import annotations

from collections.abc import Mapping
from inspect import cleandoc
from textwrap import indent

from docs.tools.markdown import format_prose, join_blocks
from emulators.api.lectures import Lecture
from emulators.course.catalog import BUILTIN_COURSE
from emulators.course.property_registry import load_declared_properties
from emulators.properties.factories import GENERAL_PROPERTIES, PropertyFactory

_INTRODUCTION = """\
These are the names that [`--check`](../how-to/properties.md) accepts. `=N` marks a property
that takes a number. `--check list --lecture N --algorithm NAME` shows which of them an
algorithm promises.

A message that is still in transit when a run is stopped does not count as missing, and nothing
is expected of a device that has crashed."""


def render_page() -> str:
    """Return the page as Markdown."""
    blocks = ["# Properties", _INTRODUCTION, "## For any program", _render_list(GENERAL_PROPERTIES)]
    for lecture in BUILTIN_COURSE.values():
        if factories := _collect_properties(lecture):
            blocks += [f"## Lecture {lecture.number}", _render_list(factories)]
    return join_blocks(blocks)


def _collect_properties(lecture: Lecture) -> dict[str, PropertyFactory]:
    """Return the properties of a lecture by name, followed by those that its algorithms add."""
    factories = dict(load_declared_properties(lecture.properties))
    for algorithm in lecture.algorithms.values():
        for name, factory in load_declared_properties(algorithm.properties or ()).items():
            if name not in GENERAL_PROPERTIES:
                factories.setdefault(name, factory)
    return factories


def _render_list(factories: Mapping[str, PropertyFactory]) -> str:
    """Return a list with each property's sentence, and its docstring after the first paragraph."""
    items = []
    for name, factory in factories.items():
        usage = f"{name}=N" if factory.numbered else name
        heading = f"- `{usage}`: **{format_prose(factory.kind.sentence)}**"
        docstring = cleandoc(factory.kind.__doc__ or "")
        _, _, details = docstring.partition("\n\n")
        item = heading + "\n" + indent(details, "  ")
        items.append(item.rstrip())
    return "\n".join(items)
