"""The part of the manual that students get, and the pages that forward from earlier addresses."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

CONTENTS_PAGE = "docs/README.md"
BROWSER_HELP_PAGE = "docs/how-to/browser.md"

_GUIDES = (
    *("install", "devices", "check-your-work", "debug", "browser", "update", "faults"),
    *("properties", "explore", "stress", "measure", "real-networks", "scripts", "present"),
    "cluster",
)
_FOR_STUDENTS = (
    "tutorials/first-program.md",
    *(f"how-to/{name}.md" for name in _GUIDES),
    "reference/**/*.md",
    "examples/ballot.py",
    "examples/tickets.py",
    "examples/properties/*.py",
    "pictures/*.png",
    "lectures/pictures/experiment-04.svg",
)
"""Patterns below `docs`. These pages link only to each other and to the list of lectures."""
_ENTRY = re.compile(r"- \[.*?\]\((.*?)\)")

FORMER_PAGES = {
    "course-systems": "reference/course-systems.md",
    "courses": "how-to/courses.md",
    "device": "how-to/devices.md",
    "experiments": "how-to/measure.md",
    "exploring": "how-to/explore.md",
    "glossary": "reference/glossary.md",
    "grading": "how-to/check-your-work.md",
    "limits": "reference/limits.md",
    "networks": "how-to/faults.md",
    "notebooks-and-debuggers": "how-to/debug.md#use-a-debugger",
    "on-the-site": "how-to/browser.md",
    "pages": "how-to/present.md#export-it",
    "pictures": "reference/window.md",
    "properties": "how-to/properties.md",
    "real-networks": "how-to/real-networks.md",
    "running": "reference/commands.md#run",
    "scripting": "how-to/scripts.md",
    "stepping": "how-to/debug.md#step-through-it",
    "stress": "how-to/stress.md",
    "updating": "how-to/update.md",
    "watching": "how-to/present.md",
    "web-site": "reference/formats.md#sitetoml",
    "window": "reference/window.md",
}
"""The pages of earlier releases to which an instructor's texts may link, and their successors."""
_FORMER_SECTIONS = {
    "device": {"Marks": "reference/api/students.md#device"},
    "experiments": {"Long experiments": "how-to/cluster.md"},
    "grading": {
        "On a cluster": "how-to/cluster.md",
        "What a submission may do, and what not": "reference/sandbox.md",
        "Ubuntu": "reference/sandbox.md#installing-bubblewrap",
    },
    "stress": {"On all cores, or a cluster": "how-to/cluster.md"},
    "watching": {"The run of a lecture": "reference/formats.md#watchtoml"},
}
PERMANENT_FORWARDING_PAGES = tuple(
    f"docs/{name}.md"
    for name in ("device", "experiments", "grading", "stress", "watching", "web-site")
)
"""The forwarding pages that always exist, because released messages or files name them."""


def files_for_students(home: Path) -> Iterator[tuple[str, Path]]:
    """Return the pages, examples and pictures that students get, each with its path in `home`."""
    files = [file for pattern in _FOR_STUDENTS for file in sorted((home / "docs").glob(pattern))]
    for file in (*files, *(home / name for name in PERMANENT_FORWARDING_PAGES)):
        if file.is_file():
            yield file.relative_to(home).as_posix(), file


def contents_for_students(home: Path) -> str:
    """Return the manual's table of contents, reduced to the pages that students get."""
    pages = {name for name, _ in files_for_students(home)} | {"docs/lectures/README.md"}
    introduction, *sections = (home / CONTENTS_PAGE).read_text("utf-8").split("\n## ")
    kept = [introduction]
    for section in sections:
        heading, *lines = section.splitlines()
        entries = [
            line for line in lines if (entry := _ENTRY.match(line)) and f"docs/{entry[1]}" in pages
        ]
        if entries:
            kept.append("\n".join([heading, "", *entries, ""]))
    return "\n## ".join(kept)


def forwarding_page(path: str) -> str | None:
    """Return the page that forwards from an earlier address, or None if `path` was not one."""
    name = path.removeprefix("docs/").removesuffix(".md")
    if name not in FORMER_PAGES or path != f"docs/{name}.md":
        return None
    sections = {"# This page has moved": FORMER_PAGES[name]}
    sections |= {f"## {title}": target for title, target in _FORMER_SECTIONS.get(name, {}).items()}
    return "\n".join(
        f"{heading}\n\nSee [{target.partition('#')[0]}]({target}).\n"
        for heading, target in sections.items()
    )
