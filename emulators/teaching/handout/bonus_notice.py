"""Says in a lecture's text where the bonus points are, if a course has changed that."""

from __future__ import annotations

import re

from emulators.execution.course.catalog import current_course
from emulators.execution.course.settings import LecturePoints
from emulators.teaching.grading.cases.hidden_summary import read_hidden_cases
from emulators.teaching.grading.cases.suites import load_cases, load_hand_marked_tasks

_OPENING = "**Bonus points in this course, whatever this page says:"
_HEADING_AND_NOTICE = re.compile(
    rb"(?P<heading>^## +Tasks *\r?\n)(?:\r?\n%b.*\n)?" % re.escape(_OPENING.encode()), re.MULTILINE
)


def update_bonus_notice(lecture: int, text: bytes) -> bytes:
    """Return a lecture's text with the current notice, if any, under the heading "Tasks".

    The text has an earlier notice if the course is itself a handout.
    """
    notice = _compose_notice(lecture).encode()
    return _HEADING_AND_NOTICE.sub(lambda match: match["heading"] + notice, text, count=1)


def _compose_notice(lecture: int) -> str:
    course = current_course()
    settings = course.get_points(lecture)
    if settings == LecturePoints():
        return ""
    hand_marked_tasks = load_hand_marked_tasks(lecture)
    if not settings.required and not hand_marked_tasks:
        return ""

    required_tasks = {key.partition(".")[0] for key in hand_marked_tasks}
    bonus_tasks = []
    for case in load_cases(lecture) if course.suite_path(lecture).is_file() else []:
        task = f"task {case.task.partition('.')[0]}" if case.task else "the other cases"
        if case.points and case.bonus:
            bonus_tasks.append(task)
        elif case.points:
            required_tasks.add(task)
    names = [
        f"part of {task}" if task in required_tasks else task for task in dict.fromkeys(bonus_tasks)
    ]
    if read_hidden_cases(lecture).bonus:  # An earlier handout has removed them from the suite.
        names.append("hidden cases")
    return f"\n{_OPENING} {', '.join(names) or 'none'}.**\n"
