"""Files that are written for a handout: its README, the list of its lectures, and settings."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence

from emulators.course import roles
from emulators.course.catalog import Course
from emulators.start.course_folders import SETTINGS
from emulators.start.file_locations import SCRIPT

INDEX = "docs/lectures/README.md"
USUAL_TITLE = "Distributed systems"
MANUAL = {
    "device": "what can a device call?",
    "start-window": "how do I solve a lecture without a terminal?",
    "running": "which options are there? how do I repeat a run?",
    "watching": "what does a right run look like?",
    "why": "which of my lines have led to this failure?",
    "stepping": "what happened just before it went wrong?",
    "window": "the same with diagrams, branches and breakpoints",
    "pictures": "what do the marks mean? how do I show my own?",
    "pages": "how do I show a run to others?",
    "on-the-site": "how do I solve a lecture in the browser?",
    "networks": "what if messages are lost and devices crash?",
    "real-networks": "does it work in real processes, on several machines?",
    "properties": "was the run right?",
    "exploring": "is it right in every order of messages?",
    "stress": "can an adversary break it? why does this long run fail?",
    "scripting": "how do I run it from my own script, or measure it?",
    "api": "what may my file import?",
    "notebooks-and-debuggers": "how do I stop in a line of a device?",
    "grading": "would it pass?",
    "updating": "how do I get newer files, and keep my work?",
    "limits": "how large may an input be?",
    "glossary": "what does this word mean?",
}
"""The pages of the manual that students get, each with what it answers."""

_README = """# {title}

You write what one device does. The framework runs many copies of it, plays the network between them
and shows every message. Begin with [the lectures]({index}),
and work in the files of the folder `exercises`.

```
{commands}
```

You need Python 3.10 or newer, and nothing else: the first start installs two small packages into
`.venv`. On Windows, type `python` for `python3`.

| page | answers |
| --- | --- |
{pages}

The framework in `emulators` has [the MIT license](emulators/LICENSE).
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
    pages = [page for page in MANUAL if f"docs/{page}.md" in files]
    readme = _README.format(
        title=title,
        index=INDEX,
        commands="\n".join(f"{typed:{width}}  # {what}" for typed, what in commands.items()),
        pages="\n".join(f"| [{page}](docs/{page}.md) | {MANUAL[page]} |" for page in pages),
    )
    named = f"title = {json.dumps(course.title, ensure_ascii=False)}\n" if course.title else ""
    return {
        "README.md": _FOR_A_GRADER * with_hidden + readme,
        INDEX: "\n".join(_index(course, numbers, files)) + "\n",
        SETTINGS: f"{named}lectures = {list(numbers)}\n",
        "pytest.ini": _PYTEST,
        ".gitignore": _IGNORED,
    }


def is_for_a_grader(readme: bytes) -> bool:
    """Return whether a README is that of a handout with hidden cases."""
    return readme.startswith(_FOR_A_GRADER.strip().encode())


def first_algorithm(course: Course, number: int) -> str:
    """Return the algorithm with which a lecture begins, or an empty text."""
    return roles.usual_algorithm(course[number], algorithms_and_parts(course, number)[0])


def algorithms_and_parts(course: Course, number: int) -> tuple[list[str], list[str]]:
    """Return the device classes of a template that can be run, and those that are only parts."""
    template = course.template(number)
    return roles.algorithms_and_parts(course[number], template) if template.is_file() else ([], [])


def _commands(course: Course, numbers: Sequence[int]) -> Iterator[tuple[str, str]]:
    program = f"python3 {SCRIPT}"
    for number in numbers:
        name = first_algorithm(course, number)
        if name and name not in course[number].networks:  # those need a number of devices
            yield f"{program} --lecture {number} --algorithm {name}", "run an algorithm"
            break
    for number in numbers:
        if course.has_captioned_run(number):
            yield f"{program} watch --lecture {number}", "see it before you write it"
            break
    yield f"{program} --list", "all lectures and algorithms"
    for number in numbers:
        if course.suite(number).is_file():
            yield f"{program} grade --lecture {number}", "would it pass?"
            yield f"pytest --lecture {number}", "the same, if you have pytest"
            break
    yield "python3 exercise_runner_overlay.py", "tasks and checks in a window"


def _index(course: Course, numbers: Sequence[int], files: Mapping[str, bytes]) -> Iterator[str]:
    """Return the lines of the list of lectures, and of what our texts refer to on that page."""
    yield "# The lectures\n\n| lecture | about | file to work in |\n| --- | --- | --- |"
    for number in numbers:
        lecture = course[number]
        title, file = lecture.title.replace("|", r"\|"), f"exercises/{lecture.file}.py"
        about = f"[{title}]({number:02}.md)" if course.text(number).is_file() else title
        yield f"| {number} | {about} | {f'[`{file}`](../../{file})' if file in files else 'none'} |"
    _, heading, sections = files.get(INDEX, b"").decode().partition("\n## ")
    if heading:
        yield f"{heading}{sections}".rstrip()
