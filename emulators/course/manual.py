"""The part of the manual that students get, and the pages that forward from earlier addresses."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

from emulators.base.clutter import find_paths

CONTENTS_PAGE = "docs/README.md"
BROWSER_HELP_PAGE = "docs/how-to/browser.md"

_GUIDES = (
    "install",
    "devices",
    "check-your-work",
    "debug",
    "browser",
    "update",
    "faults",
    "properties",
    "explore",
    "stress",
    "measure",
    "real-networks",
    "scripts",
    "present",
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
_CONTENTS_ENTRY = re.compile(r"- \[.*?\]\((?P<target>.*?)\)")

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


def files_for_students(root: Path) -> Iterator[tuple[str, Path]]:
    """Yield the pages, examples and pictures that students get, each with its path in `root`."""
    files = []
    for pattern in _FOR_STUDENTS:
        files += find_paths(root / "docs", pattern)
    files += [root / page for page in PERMANENT_FORWARDING_PAGES]
    for file in files:
        if file.is_file():
            yield file.relative_to(root).as_posix(), file


def contents_for_students(root: Path) -> str:
    """Return the manual's table of contents, reduced to the pages that students get."""
    pages = {name for name, _ in files_for_students(root)} | {"docs/lectures/README.md"}
    introduction, *sections = (root / CONTENTS_PAGE).read_text("utf-8").split("\n## ")
    reduced_sections = []
    for section in sections:
        heading, *lines = section.splitlines()
        entries = [line for line in lines if _linked_page(line) in pages]
        if entries:
            reduced_sections.append("\n".join([heading, "", *entries, ""]))
    return "\n## ".join([introduction, *reduced_sections])


def _linked_page(line: str) -> str | None:
    """Return the page that a line of the table of contents links to, if it is an entry."""
    match = _CONTENTS_ENTRY.match(line)
    return f"docs/{match['target']}" if match else None


def forwarding_page(path: str) -> str | None:
    """Return the Markdown that points from a former page to its successor; None for other paths."""
    name = path.removeprefix("docs/").removesuffix(".md")
    if name not in FORMER_PAGES or path != f"docs/{name}.md":
        return None
    targets = {"# This page has moved": FORMER_PAGES[name]}
    for title, target in _FORMER_SECTIONS.get(name, {}).items():
        targets[f"## {title}"] = target
    sections = []
    for heading, target in targets.items():
        page, _, _ = target.partition("#")
        sections.append(f"{heading}\n\nSee [{page}]({target}).\n")
    return "\n".join(sections)
