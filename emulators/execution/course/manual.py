"""Who gets which part of the manual."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable
from pathlib import Path

from emulators.support.base.clutter import find_paths

CONTENTS_PAGE = "docs/README.md"
BROWSER_HELP_PAGE = "docs/how-to/browser.md"
PROPERTIES_PAGE = "docs/reference/properties.md"
CHANGELOG = "CHANGELOG.md"

_FOR_STUDENTS = (
    "tutorials/first-program.md",
    "how-to/browser.md",
    "how-to/check-your-work.md",
    "how-to/debug.md",
    "how-to/devices.md",
    "how-to/explore.md",
    "how-to/faults.md",
    "how-to/install.md",
    "how-to/measure.md",
    "how-to/present.md",
    "how-to/properties.md",
    "how-to/real-networks.md",
    "how-to/scripts.md",
    "how-to/stress.md",
    "how-to/update.md",
    "reference/api/students.md",
    "reference/glossary.md",
    "reference/keys.md",
    "reference/limits.md",
    "reference/properties.md",
    "reference/results.md",
    "reference/sandbox.md",
    "reference/scenarios.md",
    "reference/stepping.md",
    "reference/window.md",
    "examples/ballot.py",
    "examples/tickets.py",
    "examples/properties/*.py",
)
"""What a handout has of `docs`, besides its lectures and the pictures that the pages show."""
_FOR_INSTRUCTORS = (
    *_FOR_STUDENTS,
    "tutorials/new-lecture.md",
    "how-to/autograders.md",
    "how-to/courses.md",
    "how-to/grade-a-class.md",
    "how-to/hand-out.md",
    "how-to/package.md",
    "how-to/suites.md",
    "reference/**/*.md",
    "pictures/*.png",
    "lectures/pictures/experiment-04.svg",
)
"""What `new` copies of `docs`. These pages link only to each other and to the lectures.

Anyone can install the package, so it has no page that contains answers or needs the solutions.
"""
_CONTENTS_ENTRY = re.compile(r"- \[.*?\]\((?P<target>.*?)\)")
_LECTURE_HEADING = re.compile(r"Lecture (?P<number>\d+)$", re.MULTILINE)
_LECTURE_LINK = re.compile(r"\]\(#lecture-(\d+)\)")


def files_for_students(root: Path) -> dict[str, Path]:
    """Return the pages and examples that a handout has, by their paths in `root`."""
    return _find_files(root, _FOR_STUDENTS)


def files_for_instructors(root: Path) -> dict[str, Path]:
    """Return the pages, examples and pictures that `new` copies, by their paths in `root`."""
    return {**_find_files(root, _FOR_INSTRUCTORS), CHANGELOG: root / CHANGELOG}


def _find_files(root: Path, patterns: Iterable[str]) -> dict[str, Path]:
    files = [file for pattern in patterns for file in find_paths(root / "docs", pattern)]
    return {file.relative_to(root).as_posix(): file for file in files if file.is_file()}


def reduce_to_lectures(page: str, numbers: Iterable[int]) -> str:
    """Return a page without its sections "Lecture N" about lectures other than `numbers`.

    A section stays if a later one that stays refers to it for the description of a property.
    """
    needed_numbers = set(numbers)
    sections = []
    for section in reversed(page.split("\n## ")):
        heading = _LECTURE_HEADING.match(section)
        if heading is None or int(heading["number"]) in needed_numbers:
            sections.append(section)
            needed_numbers.update(map(int, _LECTURE_LINK.findall(section)))
    return "\n## ".join(reversed(sections))


def format_contents(root: Path, paths: Iterable[str]) -> str:
    """Return the manual's table of contents, reduced to the lectures and the pages at `paths`."""
    pages = {*paths, "docs/lectures/README.md"}
    introduction, *sections = (root / CONTENTS_PAGE).read_text("utf-8").split("\n## ")
    reduced_sections = []
    for section in sections:
        heading, *lines = section.splitlines()
        entries = [line for line in lines if _linked_page(line) in pages]
        if entries:
            reduced_sections.append("\n".join([heading, "", *entries, ""]))
    return "\n## ".join([introduction, *reduced_sections])


def _linked_page(line: str) -> str | None:
    match = _CONTENTS_ENTRY.match(line)
    return posixpath.normpath(f"docs/{match['target']}") if match else None
