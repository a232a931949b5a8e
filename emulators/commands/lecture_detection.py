"""Finds the lecture of a file that a command was given without ``--lecture``."""

from __future__ import annotations

from pathlib import Path, PurePosixPath

from emulators.execution.course.catalog import current_course
from emulators.teaching.classroom.downloads.programs import SubmittedProgram, load_template


def detect_lecture(file: Path) -> int | None:
    """Return the lecture whose exercise a file solves, or None if that is not clear.

    The file has to define a device class of the lecture. It also has to be named like the template,
    perhaps with a suffix, or else define all of the template's classes. A user's own program
    that merely shares a name with a template belongs to no lecture.
    """
    try:
        program = SubmittedProgram(PurePosixPath(file.name), file.read_bytes())
    except OSError:  # reported when the file is loaded
        return None

    name_matches: list[int] = []
    class_matches: list[int] = []
    for lecture in current_course().valid_lectures():
        template = load_template(f"{lecture.file}.py")
        if not program.classes & template.algorithms:
            continue
        if template.is_namesake(file.name):
            name_matches.append(lecture.number)
        elif len(template.classes) > 1 and template.classes <= program.classes:
            class_matches.append(lecture.number)
    candidates = name_matches or class_matches
    return candidates[0] if len(candidates) == 1 else None
