"""Assembles the files that students get: those that `file_selection` picks, and generated ones."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from emulators.execution.course.catalog import current_course
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.file_locations import IS_INSTALLED, PROVIDED_COURSE_DIR
from emulators.teaching.handout import links
from emulators.teaching.handout.bonus_notice import update_bonus_notice
from emulators.teaching.handout.file_selection import FileSelection, is_media_file
from emulators.teaching.handout.front_pages import LECTURE_TEXT_PATH, build_front_pages
from emulators.teaching.handout.hidden_data import check_for_hidden_data
from emulators.teaching.handout.leaks import check_for_leaks


class StudentFiles(NamedTuple):
    """The files of a handout, and warnings for the instructor."""

    contents: dict[str, bytes]
    """The content of each file, by its relative path with forward slashes."""
    warnings: list[str]


def collect_student_files(numbers: Sequence[int], with_hidden: bool = False) -> StudentFiles:
    """Return a complete project with the lectures `numbers` of the current course.

    With `with_hidden`, it is a grader's copy that includes the hidden cases. Raises `UsageError`.
    """
    course = current_course()
    selection = FileSelection(course, numbers, with_hidden)
    try:
        selection.add_framework()
        for number in numbers:
            selection.add_lecture(number)
        if with_hidden:
            selection.add_data_of_suites()
        else:
            check_for_leaks(selection.sources, selection.contents)
            check_for_hidden_data(selection.contents)
    except OSError as error:
        raise UsageError(f"cannot read {error.filename}: {error.strerror}") from None

    contents = selection.contents
    for name, text in build_front_pages(course, numbers, contents, with_hidden).items():
        contents[name] = text.encode()
    for number in numbers:
        if (name := f"docs/lectures/{number:02}.md") in contents:
            contents[name] = update_bonus_notice(number, contents[name])
    warnings = selection.warnings + list(_check_links(selection))

    is_false_link = partial(_is_false_link, selection)
    texts = [name for name in contents if name.endswith(".md")]
    contents |= {name: links.remove_dead_links(name, contents, is_false_link) for name in texts}
    unique_warnings = list(dict.fromkeys(warnings))
    return StudentFiles(dict(sorted(contents.items())), unique_warnings)


def _check_links(selection: FileSelection) -> Iterator[str]:
    """Yield a warning for each link from an instructor's text to a file that is not handed out."""
    provided_root = Path(PROVIDED_COURSE_DIR)
    for name, file in selection.sources.items():
        if not name.endswith(".md") or file.is_relative_to(provided_root / "docs"):
            continue
        for path, is_embedded in links.find_link_targets(name, selection.contents[name]):
            if is_embedded and is_media_file(path):  # The selection has warned about these.
                continue
            if path in selection.contents:
                continue
            # A handout may omit the texts of other lectures, and our own pages.
            is_provided_page = path.endswith(".md") and os.path.exists(provided_root / path)
            if is_provided_page or LECTURE_TEXT_PATH.fullmatch(path):
                continue
            if os.path.isfile(selection.locate(path)):
                yield (
                    f"{name} links to {path}, which is not handed out; "
                    "name it in `data` of the lecture's declaration"
                )


def _is_false_link(selection: FileSelection, text_path: str, target_path: str) -> bool:
    """Return whether a text only seems to contain a link, as with the formula ``V[i](e)``.

    The link is in the text at `text_path`, and leads to `target_path`, which is not in the handout.
    We assume that it is no real link if the instructor's course lacks that path too.
    """
    source = selection.sources.get(text_path, Path(PROVIDED_COURSE_DIR))
    if IS_INSTALLED and source.is_relative_to(PROVIDED_COURSE_DIR):
        return False  # The installed package lacks some files that its own pages really link to.
    return not os.path.exists(selection.locate(target_path))
