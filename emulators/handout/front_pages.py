"""Files that are written for a handout: its README, the list of its lectures, and settings."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence

from emulators.bootstrap.course_folders import COURSE_SETTINGS_FILE
from emulators.bootstrap.file_locations import RUNNER_SCRIPT
from emulators.course import manual, roles
from emulators.course.catalog import Course

INDEX = "docs/lectures/README.md"
USUAL_TITLE = "Distributed systems"

_README = """# {title}

This course uses Exercise Runner. You write what one device does, and the framework runs many copies
of it on a simulated network. You need only Python 3.10 or newer. On Windows, type `python` instead
of `python3`.

```
{commands}
```

1. Learn the basics in [a short tutorial](docs/tutorials/first-program.md).
2. Work through [the lectures]({index}). Your files are in the folder `exercises`.
3. Look things up in [the manual]({manual}).

Exercise Runner, in the folder `emulators`, is under [the MIT license](emulators/LICENSE).
"""
_FOR_A_GRADER = "**This copy has the hidden cases. It is for a grader, not for students.**\n\n"
_PYTEST = "[pytest]\npythonpath = .\naddopts = --import-mode=importlib -ra\n"
_IGNORED = ".venv/\n__pycache__/\n.pytest_cache/\n/grading/\n"


def front_pages(
    course: Course, numbers: Sequence[int], files: Mapping[str, bytes], with_hidden: bool
) -> dict[str, str]:
    """Return the files that complete the other `files` of a handout, by their paths."""
    title = course.title or USUAL_TITLE
    commands = dict(_commands(course, numbers))
    width = max(map(len, commands))
    readme = _README.format(
        title=title,
        index=INDEX,
        commands="\n".join(f"{typed:{width}}  # {what}" for typed, what in commands.items()),
        manual=manual.CONTENTS_PAGE,
    )
    named = f"title = {json.dumps(course.title, ensure_ascii=False)}\n" if course.title else ""
    locate = "" if course.allows_locate else "locate = false\n"
    return {
        "README.md": _FOR_A_GRADER * with_hidden + readme,
        INDEX: "\n".join(_index(course, numbers, files)) + "\n",
        COURSE_SETTINGS_FILE: f"{named}lectures = {list(numbers)}\n{locate}",
        "pytest.ini": _PYTEST,
        ".gitignore": _IGNORED,
    }


def is_for_a_grader(readme: bytes) -> bool:
    """Return whether a README is that of a handout with hidden cases."""
    return readme.startswith(_FOR_A_GRADER.strip().encode())


def first_algorithm(course: Course, number: int) -> str:
    """Return the algorithm with which a lecture begins, or an empty text."""
    return roles.default_algorithm(course[number], algorithms_and_parts(course, number)[0])


def algorithms_and_parts(course: Course, number: int) -> tuple[list[str], list[str]]:
    """Return the device classes of a template that can be run, and those that are only parts."""
    template = course.template_path(number)
    return roles.algorithms_and_parts(course[number], template) if template.is_file() else ([], [])


def _commands(course: Course, numbers: Sequence[int]) -> Iterator[tuple[str, str]]:
    program = f"python3 {RUNNER_SCRIPT}"
    for number in numbers:
        name = first_algorithm(course, number)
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
            yield f"pytest --lecture {number}", "the same with pytest: see the manual"
            break
    yield "python3 exercise_runner_overlay.py", "open the tasks in a window"


def _index(course: Course, numbers: Sequence[int], files: Mapping[str, bytes]) -> Iterator[str]:
    """Return the lines of the list of lectures, and of what our texts refer to on that page."""
    yield "# The lectures\n\n| Lecture | Topic | File to work in |\n| --- | --- | --- |"
    for number in numbers:
        lecture = course[number]
        title, file = lecture.title.replace("|", r"\|"), f"exercises/{lecture.file}.py"
        about = f"[{title}]({number:02}.md)" if course.text_path(number).is_file() else title
        yield f"| {number} | {about} | {f'[`{file}`](../../{file})' if file in files else 'none'} |"
    _, heading, sections = files.get(INDEX, b"").decode().partition("\n## ")
    if heading:
        yield f"{heading}{sections}".rstrip()
