"""What a web site shows of the students' files: lectures, their pictures, and a run of each."""

from __future__ import annotations

import contextlib
import inspect
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import msgspec

from emulators.base.input_limits import read_toml
from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError
from emulators.course import manual
from emulators.course.catalog import current_course
from emulators.course.declaration import DEFAULT_DEVICES
from emulators.Device import Device
from emulators.export.captioned_run import load_captioned_run
from emulators.export.html_page import render_page
from emulators.export.repeated_run import run_again
from emulators.export.run_data import story_to_data
from emulators.grading.suites import Case, HiddenCases, cases_in, left_out_of, load_suite
from emulators.handout import links
from emulators.handout.front_pages import USUAL_TITLE, algorithms_and_parts, first_algorithm
from emulators.handout.site_entries import build_entry
from emulators.handout.site_tasks import SiteTask, build_lecture_tasks, get_lecture_text
from emulators.inspection.imported_files import imports_of
from emulators.inspection.source import decode_source_leniently, parse_source
from emulators.Medium import Medium
from emulators.runs.config import RunConfig
from emulators.runs.run import prepared
from emulators.stand_ins.output_capture import suppress_output

_MOST_DEVICES = 12
"""Of an example."""
_TEXT_OF_A_LECTURE = re.compile(r"docs/lectures/\d+\.md")


class _Field(msgspec.Struct, forbid_unknown_fields=True):
    """A number that students choose: the value of a `constant`, a number of `devices`, or both."""

    label: str
    range: tuple[int, int]
    value: int
    constant: str = ""
    devices: bool = False
    names: tuple[str, ...] = ()
    """What the numbers of the range are called, if they are chosen from a list."""

    def __post_init__(self) -> None:
        if self.names and len(self.names) != self.range[1] - self.range[0] + 1:
            raise ValueError("names needs one name for each number of the range")


class _Button(msgspec.Struct, forbid_unknown_fields=True):
    label: str
    command: str
    purpose: str = ""


class _Controls(msgspec.Struct, forbid_unknown_fields=True):
    """What site.toml beside a declaration says."""

    field: list[_Field] = []
    button: list[_Button] = []
    other_devices: int = 0


class _SiteLecture(msgspec.Struct):
    """A lecture, as `Lecture` in site/src/course/course.ts."""

    number: int
    title: str
    text: str
    file: str
    source: str
    algorithm: str
    controls: _Controls
    algorithms: list[str]
    parts: list[str]
    in_rounds: list[str]
    tasks: list[SiteTask]
    given: dict[str, str]
    watch: str
    hidden: str
    locate: bool


def collect_site_content(
    numbers: Sequence[int], given: Mapping[str, bytes]
) -> tuple[dict[str, Any], dict[str, bytes]]:
    """Return what course.json says of some lectures of a handout, and further files by their paths.

    Raises `UsageError`.
    """
    files = _pages_and_pictures(numbers, given)
    entries = []
    for number in numbers:
        watch = ""
        if run := _run_to_watch(number):
            watch = f"lectures/{number}.html"
            files[watch] = render_page(run).encode()
        lecture = _lecture(number, given, watch)
        files[f"lectures/{number}.json"] = msgspec.json.encode(lecture)
        entries.append(
            build_entry(number, lecture.title, lecture.file, lecture.text, lecture.tasks)
        )
    title = current_course().title or USUAL_TITLE
    return {"title": title, "lectures": entries, "names": _names()}, files


def _lecture(number: int, files: Mapping[str, bytes], watch: str) -> _SiteLecture:
    course = current_course()
    lecture = course[number]
    template = f"exercises/{lecture.file}.py"
    source = decode_source_leniently(files.get(template, b""))
    tree = parse_source(source)
    text = _decoded(files.get(_text(number), b""))
    cases, hidden = _cases(number)
    algorithms, parts = algorithms_and_parts(course, number)
    first_and_all = [*filter(None, [first_algorithm(course, number)]), *algorithms]
    return _SiteLecture(
        number=number,
        title=lecture.title,
        text=get_lecture_text(lecture, text, tree),
        file=f"{lecture.file}.py" if template in files else "",
        source=source,
        algorithm=next(iter(lecture.fixed_size_algorithms), ""),
        controls=_controls(course.declaration_path(number)),
        algorithms=algorithms,
        parts=parts,
        in_rounds=[name for name, declared in lecture.algorithms.items() if declared.in_rounds],
        tasks=build_lecture_tasks(lecture, text, cases, tree, first_and_all),
        given=_given_code(template, _text(number), files),
        watch=watch,
        hidden=str(hidden) if hidden.cases else "",
        locate=course.allows_locate,
    )


def _text(number: int) -> str:
    return f"docs/lectures/{number:02}.md"


def _decoded(content: bytes) -> str:
    return content.decode("utf-8-sig", "replace")


def _cases(number: int) -> tuple[list[Case], HiddenCases]:
    """Return the cases that students get, and what they are told of the others."""
    suite = current_course().suite_path(number)
    cases = cases_in(load_suite(suite)) if suite.is_file() else []
    hidden = HiddenCases.among(cases)
    shown = [case for case in cases if not case.hidden]
    return shown, hidden if hidden.cases else left_out_of(number)


def _controls(declaration: Path | None) -> _Controls:
    if declaration is None or not (file := declaration / "site.toml").is_file():
        return _Controls()
    try:
        return msgspec.convert(read_toml(file, "controls of a site"), _Controls)
    except msgspec.ValidationError as error:
        raise UsageError(f"{display_path(str(file))}: {error}") from None


def _given_code(template: str, text: str, files: Mapping[str, bytes]) -> dict[str, str]:
    """Return the files of the course that a template imports or a text links to, by their paths."""
    homes = [Path(home) for home in current_course().roots]
    names = [template] if template in files else []
    for name in names:
        for imported in imports_of(name, files[name], Path(name), homes):
            is_of_course = not imported.name.startswith("emulators/") and imported.name in files
            if is_of_course and not imported.is_parent_package and imported.name not in names:
                names.append(imported.name)
    for path, is_shown in links.targets(text, files.get(text, b"")):
        if path in files and not is_shown and not path.endswith(".md"):
            names.append(path)
    given = {}
    for name in names:
        with contextlib.suppress(UnicodeDecodeError):  # nothing to read in an editor
            given[name] = files[name].decode("utf-8-sig")
    given.pop(template, None)
    return given


def _pages_and_pictures(numbers: Sequence[int], files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the help, every page that links lead to, and the pictures that all these show."""
    texts = [name for name in map(_text, numbers) if name in files]
    reached = [*texts, manual.BROWSER_HELP_PAGE]
    for name in reached:
        for path, _ in links.targets(name, files[name]):
            is_page = path.endswith(".md") and not _TEXT_OF_A_LECTURE.fullmatch(path)
            if is_page and path in files and path not in reached:
                reached.append(path)
    pages = sorted(reached[len(texts) :])
    readable = {name: files[name] for name in (*texts, *pages)}
    pictures = {
        path: files[path]
        for name, content in readable.items()
        for path, is_shown in links.targets(name, content)
        if is_shown and path in files
    }
    return {
        **{f"texts/{name}": links.without_dead_links(name, readable | pictures) for name in pages},
        **{f"pictures/{name}": content for name, content in pictures.items()},
    }


def _run_to_watch(number: int) -> dict[str, Any] | None:
    """Return the data of the captioned run, or else of a run of the template without a failure."""
    if story := load_captioned_run(current_course()[number]):
        return story_to_data(story)
    for config in _first_runs(number):
        with contextlib.suppress(UsageError):  # it needs more devices, or does not load
            with suppress_output(), prepared(config, quiet=True) as run:
                failures = run.go().failures
            if not failures:
                return run_again(config, for_text=False)[0]
    return None


def _first_runs(number: int) -> Iterator[RunConfig]:
    course = current_course()
    if name := first_algorithm(course, number):
        declared = course[number].algorithm([name])
        least, most = declared.devices or (DEFAULT_DEVICES, _MOST_DEVICES)
        fewest = min(max(least, DEFAULT_DEVICES), most)
        kind = "sync" if declared.in_rounds else "async"
        for devices in range(fewest, _MOST_DEVICES + 1) if declared.requires else [fewest]:
            yield RunConfig(number, name, kind, devices, seed=7)


def _names() -> dict[str, list[dict[str, str]]]:
    """Return the public names of `Device` and `Medium`, for code completion in the editor."""

    def names(owner: type[Any]) -> list[dict[str, str]]:
        found = []
        for name, value in inspect.getmembers(owner):
            if name.startswith("_"):
                continue
            sentence = (inspect.getdoc(value) or "").partition("\n\n")[0].replace("\n", " ")
            arguments = ""
            if inspect.isfunction(value):
                given = list(inspect.signature(value).parameters)[1:]
                arguments = f"({', '.join(given)})"
            found.append({"label": name, "detail": arguments, "info": sentence})
        return found

    return {"self": names(Device), "self.medium": names(Medium)}
