"""What a web site shows of the students' files: lectures, their pictures, and an example run."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Iterator, Mapping, Sequence
from importlib.util import decode_source
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from emulators.course.catalog import current_course
from emulators.course.declaration import USUAL_DEVICES
from emulators.errors import shown_path
from emulators.handout import links
from emulators.handout.front_pages import algorithms_and_parts, first_algorithm
from emulators.input_limits import read_toml
from emulators.page.repeated_run import run_again
from emulators.runs.config import RunConfig
from emulators.runs.run import prepared
from emulators.runs.stepper import without_output
from emulators.usage_error import UsageError

_MOST_DEVICES = 12
"""Of an example."""


class _Field(msgspec.Struct, forbid_unknown_fields=True):
    """A number that students choose: the value of a `constant`, a number of `devices`, or both."""

    label: str
    range: tuple[int, int]
    value: int
    constant: str = ""
    devices: bool = False


class _Button(msgspec.Struct, forbid_unknown_fields=True):
    label: str
    command: str
    purpose: str = ""


class _Controls(msgspec.Struct, forbid_unknown_fields=True):
    """What site.toml beside a declaration says."""

    field: list[_Field] = []
    button: list[_Button] = []
    other_devices: int = 0


class SiteLecture(msgspec.Struct):
    """A lecture, as site/src/main.ts reads it."""

    number: int
    title: str
    text: str
    file: str
    source: str
    graded: bool
    algorithm: str
    controls: _Controls
    algorithms: list[str]
    parts: list[str]


class Example(NamedTuple):
    """The run that a site plays before Python is there, with the data of its page."""

    config: RunConfig
    data: dict[str, Any]


def site_lecture(number: int, files: Mapping[str, bytes]) -> SiteLecture:
    """Return a lecture, made of the files of a handout. Raises `UsageError`."""
    course = current_course()
    lecture = course[number]
    template = files.get(f"exercises/{lecture.file}.py")
    source = decode_source(template or b"")
    text = files.get(_text(number), b"").decode("utf-8-sig", "replace")
    return SiteLecture(
        number,
        lecture.title,
        text or f"# Lecture {number}: {lecture.title}\n\n{_description(source)}",
        "" if template is None else f"{lecture.file}.py",
        source,
        course.suite(number).is_file(),
        next(iter(lecture.networks), ""),
        _controls(course.declaration(number)),
        *algorithms_and_parts(course, number),
    )


def _text(number: int) -> str:
    return f"docs/lectures/{number:02}.md"


def _description(source: str) -> str:
    """Return the docstring of a template without its title, as a block of Markdown."""
    lines = (ast.get_docstring(ast.parse(source)) or "").splitlines()[1:]
    return "\n".join(f"    {line}" for line in lines)


def _controls(declaration: Path | None) -> _Controls:
    if declaration is None or not (file := declaration / "site.toml").is_file():
        return _Controls()
    try:
        return msgspec.convert(read_toml(file, "controls of a site"), _Controls)
    except msgspec.ValidationError as error:
        raise UsageError(f"{shown_path(str(file))}: {error}") from None


def pictures(numbers: Sequence[int], files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the pictures that the texts of some lectures show, by their paths in the handout."""
    return {
        path: files[path]
        for name in map(_text, numbers)
        for path, is_shown in links.targets(name, files.get(name, b""))
        if is_shown and path in files
    }


def example(numbers: Sequence[int]) -> Example | None:
    """Return a run of the first lecture that has one without a failure, or None."""
    for config in _first_runs(numbers):
        with contextlib.suppress(UsageError):  # it needs more devices, or does not load
            with without_output(), prepared(config, quiet=True) as run:
                failures = run.go().failures
            if not failures:
                return Example(config, run_again(config)[0])
    return None


def _first_runs(numbers: Sequence[int]) -> Iterator[RunConfig]:
    course = current_course()
    for number in numbers:
        if name := first_algorithm(course, number):
            declared = course[number].algorithm([name])
            least, most = declared.devices or (USUAL_DEVICES, _MOST_DEVICES)
            fewest = min(max(least, USUAL_DEVICES), most)
            kind = "sync" if declared.in_rounds else "async"
            for devices in range(fewest, _MOST_DEVICES + 1) if declared.requires else [fewest]:
                yield RunConfig(number, name, kind, devices, seed=7)
