"""The reference page of properties, generated from their sentences and docstrings."""

from __future__ import annotations

from collections.abc import Mapping
from inspect import cleandoc
from textwrap import indent

from docs.tools.markdown import document, prose
from emulators.course.catalog import BUILTIN_COURSE
from emulators.course.property_registry import load_declared_properties
from emulators.properties.factories import GENERAL_PROPERTIES, PropertyFactory

_INTRODUCTION = """\
These are the names that [`--check`](../how-to/properties.md) accepts. `=N` marks a property
that takes a number. `--check list --lecture N --algorithm NAME` shows which of them an
algorithm promises.

A message that is still in transit when a run is stopped does not count as missing, and nothing
is expected of a device that has crashed."""


def page() -> str:
    """Return the page as Markdown."""
    blocks = ["# Properties", _INTRODUCTION, "## For any program", _entries(GENERAL_PROPERTIES)]
    for lecture in BUILTIN_COURSE.values():
        own = load_declared_properties(lecture.properties)
        for algorithm in lecture.algorithms.values():
            further = load_declared_properties(algorithm.properties or ())
            known = own.keys() | GENERAL_PROPERTIES.keys()
            own |= {name: factory for name, factory in further.items() if name not in known}
        if own:
            blocks += [f"## Lecture {lecture.number}", _entries(own)]
    return document(blocks)


def _entries(factories: Mapping[str, PropertyFactory]) -> str:
    """Return a list with the sentence of each property, and what its check allows."""
    entries = []
    for name, factory in factories.items():
        details = cleandoc(factory.kind.__doc__ or "").partition("\n\n")[2]
        heading = f"- `{name}{'=N' * factory.numbered}`: **{prose(factory.kind.sentence)}**"
        entries.append(f"{heading}\n{indent(details, '  ')}".rstrip())
    return "\n".join(entries)
