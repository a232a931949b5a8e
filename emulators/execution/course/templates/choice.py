"""Decides by which template's tasks a file is graded: this course's, or the original course's.

The option ``--template`` comes first, and then the key `template` in course.toml. Only if neither
says does the file itself decide, through `detection`. That is enough for a student's own check, but
a class or an autograder then gives no grade by the original tasks.
"""

from __future__ import annotations

from pathlib import Path

from emulators.engine.inspection.imported_files import imported_module_names
from emulators.execution.course.catalog import current_course
from emulators.execution.course.earlier_templates import CURRENT_TEMPLATE
from emulators.execution.course.templates.detection import detect_template, has_original_template

UNDECLARED_TEMPLATE = (
    "the file looks like the original course's template, and the course does not say whose tasks "
    'count: put template = "ours" or template = "original" into course.toml'
)
"""Why a file gets no grade in a class or an autograder."""


def choose_template(lecture: int, file: Path, option: str = "") -> str:
    """Return the template that counts for a file. `option` is the value of ``--template``."""
    return option or declared_template(lecture) or detect_template(lecture, file)


def declared_template(lecture: int) -> str | None:
    """Return the template that course.toml declares, or None if it has none for the lecture.

    The key is for the whole course, in which some lectures have only one template.
    """
    template = current_course().declared_template
    return template if template and has_original_template(lecture) else None


def describe_other_template(lecture: int, file: Path, option: str = "") -> str | None:
    """Return a warning if a file is graded by the declared template, but does not look like it.

    Raises SyntaxError and OSError.
    """
    declared = declared_template(lecture)
    if declared is None or option not in ("", declared):
        return None
    if detect_template(lecture, file) == declared:
        return None
    if declared == CURRENT_TEMPLATE:
        return "the file looks like the original course's template, whose tasks do not count here"
    # If the course hands out the original template, detection calls that ours.
    if "emulators.Device" in imported_module_names(file.read_bytes()):
        return None
    return "the file does not look like the original course's template, but is graded by its tasks"
