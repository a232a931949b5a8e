"""Generates the files that only a handout has: its README, its list of lectures, and settings."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import PurePosixPath

from emulators.execution.course import manual, roles
from emulators.execution.course.catalog import Course, using_course
from emulators.execution.course.earlier_templates import CURRENT_TEMPLATE, ORIGINAL
from emulators.execution.course.ignored_files import GITIGNORE, GITIGNORE_FILE, PRIVATE_FILES
from emulators.execution.course.settings import LecturePoints
from emulators.execution.course.templates.detection import detect_template, has_original_template
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import COURSE_SETTINGS_FILE
from emulators.support.bootstrap.file_locations import PROVIDED_COURSE_DIR, RUNNER_SCRIPT
from emulators.teaching.grading.cases.case import has_only_bonus
from emulators.teaching.grading.cases.suites import load_cases, load_hand_marked_tasks

LECTURE_INDEX = "docs/lectures/README.md"
LECTURE_TEXT_PATH = re.compile(r"docs/lectures/\d+\.md")
DEFAULT_TITLE = "Distributed systems"

_README = """# {title}

This course uses Exercise Runner. You write what one device does, and the framework runs many copies
of it on a simulated network. You need only Python 3.14 or newer. On Windows, type `python` instead
of `python3`. Where the lectures and the manual put `$` before a command, do not type the `$`.

| To | Type |
| --- | --- |
{commands}

1. Learn the basics in [a short tutorial](docs/tutorials/first-program.md).
2. Work through [the lectures]({index}). Your files are in the folder `exercises`.
3. Look things up in [the manual]({manual}).

Exercise Runner, in the folder `emulators`, is under [the MIT license](emulators/LICENSE).
"""
_GRADER_NOTICE = "**This copy has the hidden cases. It is for a grader, not for students.**"


def build_front_pages(
    course: Course, numbers: Sequence[int], files: Mapping[str, bytes], with_hidden: bool
) -> dict[str, str]:
    """Return the generated files of a handout, by their paths.

    `numbers` are its lectures, and `files` are all its other files. `with_hidden` is true for a
    grader's copy, which includes the hidden cases.
    """
    examples = _list_example_commands(course, numbers)
    readme = _README.format(
        title=course.title or DEFAULT_TITLE,
        index=LECTURE_INDEX,
        commands="\n".join(f"| {purpose} | `{command}` |" for command, purpose in examples),
        manual=manual.CONTENTS_PAGE,
    )
    return {
        "README.md": f"{_GRADER_NOTICE}\n\n{readme}" if with_hidden else readme,
        LECTURE_INDEX: _format_lecture_index(course, numbers, files),
        COURSE_SETTINGS_FILE: _format_course_settings(course, numbers, with_hidden),
        "pytest.ini": "[pytest]\npythonpath = .\naddopts = --import-mode=importlib\n",
        GITIGNORE_FILE: _format_gitignore(files),
    }


def is_for_a_grader(readme: bytes) -> bool:
    """Return whether a README is that of a handout with hidden cases."""
    return readme.startswith(_GRADER_NOTICE.encode())


def _format_gitignore(names: Iterable[str]) -> str:
    """Return a .gitignore that spares the handout's files, such as a lecture's data/grades.csv."""
    exceptions = [
        f"!/{name}\n"
        for name in sorted(names)
        if any(PurePosixPath(name).match(pattern) for pattern in PRIVATE_FILES)
    ]
    return GITIGNORE + "".join(exceptions)


def _list_example_commands(course: Course, numbers: Sequence[int]) -> Iterator[tuple[str, str]]:
    """Yield each command of the README with its purpose, using the first lecture that suits it."""
    program = f"python3 {RUNNER_SCRIPT}"
    for number in numbers:
        name = find_first_algorithm(course, number)
        # An algorithm of fixed size would need a number of devices.
        if name and name not in course[number].fixed_size_algorithms:
            yield f"{program} --lecture {number} --algorithm {name}", "run an algorithm"
            break
    for number in numbers:
        if course.has_captioned_run(number):
            yield f"{program} watch --lecture {number}", "watch a correct run"
            break
    yield f"{program} --list", "list the lectures and algorithms"
    for number in numbers:
        if course.suite_path(number).is_file():
            yield f"{program} grade --lecture {number}", "check your work"
            yield f"pytest --lecture {number}", "do the same with pytest, if you have it"
            break
    yield "python3 exercise_runner_overlay.py", "open the tasks in a window"


def _format_course_settings(course: Course, numbers: Sequence[int], with_hidden: bool) -> str:
    """Return the TOML file that limits the course to the lectures that are handed out."""
    lines = []
    if course.title:
        quoted_title = json.dumps(course.title, ensure_ascii=False)  # It is valid TOML too.
        lines.append(f"title = {quoted_title}")
    lines.append(f"lectures = {list(numbers)}")
    if not course.allows_locate:
        lines.append("locate = false")
    lines.append(f'template = "{course.declared_template or _identify_templates(course, numbers)}"')
    for number in numbers:
        if course.get_points(number) != LecturePoints():
            lines += ["", f"[points.{number}]", *_format_points(course, number, with_hidden)]
    return "\n".join(lines) + "\n"


def _format_points(course: Course, number: int, with_hidden: bool) -> Iterator[str]:
    """Yield the lines of a lecture's table of points."""
    # Each case is listed, because the hidden ones have a share in the points of their task.
    cases = load_cases(number) if course.suite_path(number).is_file() else []
    cases = [case for case in cases if not case.given and (with_hidden or not case.hidden)]
    if course.get_points(number).required or has_only_bonus(cases):
        required_names = [case.name for case in cases if not case.bonus]
        yield f"required = {json.dumps(required_names, ensure_ascii=False)}"
    points_by_key = {case.name: case.points for case in cases} | load_hand_marked_tasks(number)
    for key, points in points_by_key.items():
        yield f"{json.dumps(key, ensure_ascii=False)} = {points}"


def _identify_templates(course: Course, numbers: Sequence[int]) -> str:
    """Return whose templates are handed out: ``ours`` or ``original``. Raises `UsageError`."""
    files = {number: course.template_path(number) for number in numbers}
    files = {number: file for number, file in files.items() if has_original_template(number)}
    with using_course(PROVIDED_COURSE_DIR):  # Detection compares a file with the course's template.
        examples = {detect_template(number, file): number for number, file in files.items()}
    if len(examples) > 1:
        raise UsageError(
            f"lecture {examples[ORIGINAL]} has the original course's template, but lecture "
            f'{examples[CURRENT_TEMPLATE]} has ours; write template = "ours" or "original" into '
            f"{COURSE_SETTINGS_FILE} to say whose tasks count"
        )
    return next(iter(examples), CURRENT_TEMPLATE)


def _format_lecture_index(
    course: Course, numbers: Sequence[int], files: Mapping[str, bytes]
) -> str:
    lines = ["# The lectures", "", "| Lecture | Topic | File to work in |", "| --- | --- | --- |"]
    for number in numbers:
        topic = course[number].title.replace("|", r"\|")
        if course.text_path(number).is_file():
            topic = f"[{topic}]({number:02}.md)"
        file = f"exercises/{course[number].file}.py"
        file_link = f"[`{file}`](../../{file})" if file in files else "none"
        lines.append(f"| {number} | {topic} | {file_link} |")

    # The provided page has further sections, such as the books that the lectures cite.
    provided_page = files.get(LECTURE_INDEX, b"").decode()
    _, heading_marker, sections = provided_page.partition("\n## ")
    if heading_marker:
        lines.append(f"{heading_marker}{sections}".rstrip())
    return "\n".join(lines) + "\n"


# -- the classes of a template, which a site lists too


def find_first_algorithm(course: Course, number: int) -> str:
    """Return the algorithm with which a lecture begins, or ``""`` if it has none."""
    algorithms, _ = list_algorithms_and_parts(course, number)
    return roles.default_algorithm(course[number], algorithms)


def list_algorithms_and_parts(course: Course, number: int) -> tuple[list[str], list[str]]:
    """Return the device classes in a lecture's template that can be run, and all the others."""
    template = course.template_path(number)
    if not template.is_file():
        return [], []
    return roles.algorithms_and_parts(course[number], template)
