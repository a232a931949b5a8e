"""Collects the content of a course's web site from the files of its handout.

Each lecture becomes a JSON file with its text, template and tasks, and a page with an example run.
The pages of the manual and the pictures that the texts refer to are included too. The browser's
side is in web/site/src/course.
"""

from __future__ import annotations

import contextlib
import hashlib
import inspect
import re
import string
from array import array
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path, PurePosixPath
from typing import Any

import msgspec

from emulators.Device import Device
from emulators.engine.inspection.imported_files import imports_of
from emulators.engine.inspection.source import decode_source_leniently, parse_source
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.course import manual
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import DEFAULT_DEVICES
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run import prepared
from emulators.Medium import Medium
from emulators.support.base.input_limits import read_toml
from emulators.support.base.source_locations import display_path
from emulators.support.base.traversal import find_reachable
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import LECTURES_FOLDER, declaration_lecture_number
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.hidden_summary import HiddenCases, read_hidden_cases
from emulators.teaching.grading.cases.suites import (
    collect_cases,
    load_hand_marked_tasks,
    load_suite,
)
from emulators.teaching.handout import links
from emulators.teaching.handout.front_pages import (
    DEFAULT_TITLE,
    LECTURE_TEXT_PATH,
    find_first_algorithm,
    list_algorithms_and_parts,
)
from emulators.teaching.handout.markdown import extract_opening_paragraph
from emulators.teaching.handout.site_tasks import SiteTask, build_lecture_tasks, get_lecture_text
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.export.html_page import encode_player_data
from emulators.views.export.repeated_run import run_again
from emulators.views.export.run_data import story_to_data

_MAX_EXAMPLE_DEVICES = 12
_EXAMPLE_SEED = 7
_MAX_SUMMARY_LENGTH = 400
"""A lecture with a longer introduction gets no summary, since a part would stop in mid-thought."""
_FNV_OFFSET_BASIS = 0x811C9DC5
_FNV_PRIME = 0x01000193
_SENTENCE_BOUNDARY = re.compile(r"(?<=[.?!])\s+(?=[\"“]?[A-Z])")


class _NumberField(msgspec.Struct, forbid_unknown_fields=True):
    """A number that students choose: the value of a `constant`, a number of `devices`, or both."""

    label: str
    range: tuple[int, int]
    value: int
    constant: str = ""
    devices: bool = False
    names: tuple[str, ...] = ()
    """A name for each number of the range. With names, the field is shown as a list."""

    def __post_init__(self) -> None:
        first, last = self.range
        if self.names and len(self.names) != last - first + 1:
            raise ValueError("names needs one name for each number of the range")


class _CommandButton(msgspec.Struct, forbid_unknown_fields=True):
    """An item that a lecture adds to the menu beside Run."""

    label: str
    command: str
    purpose: str = ""


class _LectureControls(msgspec.Struct, forbid_unknown_fields=True):
    """The content of `site.toml`, in which a lecture declares fields and buttons of its own."""

    field: list[_NumberField] = []
    button: list[_CommandButton] = []
    other_devices: int = 0
    """How many devices a run has besides those that the fields count."""


class _SiteLecture(msgspec.Struct):
    """A lecture for the browser. `Lecture` in web/site/src/course/course.ts explains the fields."""

    number: int
    title: str
    text: str
    file: str
    source: str
    algorithm: str
    controls: _LectureControls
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
    """Return the data for `course.json`, and the site's other content files by their paths.

    `numbers` are the lectures to include, and `given` are the files of their handout. Raises
    `UsageError` if a lecture's `site.toml` is invalid.
    """
    files = _collect_pages_and_pictures(numbers, given)
    entries = []
    for number in numbers:
        example_path = ""
        if example := _load_or_record_example(number):
            example_path = f"lectures/{number}.example.json"
            files[example_path] = encode_player_data(example).encode()
        lecture = _build_lecture(number, given, example_path)
        files[f"lectures/{number}.json"] = msgspec.json.encode(lecture)
        entries.append(_build_entry(lecture, given))
    course_data = {
        "title": current_course().title or DEFAULT_TITLE,
        "lectures": entries,
        "names": {"self": _list_completions(Device), "self.medium": _list_completions(Medium)},
    }
    return course_data, files


def _list_completions(cls: type[Any]) -> list[dict[str, str]]:
    """Describe the public members of a class, for code completion in the editor."""
    completions = []
    for name, member in inspect.getmembers(cls):
        if name.startswith("_"):
            continue
        docstring = inspect.getdoc(member) or ""
        first_paragraph = docstring.partition("\n\n")[0].replace("\n", " ")
        signature = ""
        if inspect.isfunction(member):
            parameters = list(inspect.signature(member).parameters)[1:]  # without `self`
            signature = f"({', '.join(parameters)})"
        completions.append({"label": name, "detail": signature, "info": first_paragraph})
    return completions


def _format_text_path(lecture_number: int) -> str:
    return f"docs/lectures/{lecture_number:02}.md"


# -- a lecture's JSON file


def _build_lecture(number: int, handout: Mapping[str, bytes], example_path: str) -> _SiteLecture:
    course = current_course()
    lecture = course[number]
    template_path = f"exercises/{lecture.file}.py"
    source = decode_source_leniently(handout.get(template_path, b""))
    tree = parse_source(source)
    text_path = _format_text_path(number)
    text = handout.get(text_path, b"").decode("utf-8-sig", "replace")
    cases, hidden_cases = _load_cases(number)
    algorithms, parts = list_algorithms_and_parts(course, number)
    default_first = list(algorithms)
    if default_algorithm := find_first_algorithm(course, number):
        default_first.insert(0, default_algorithm)
    return _SiteLecture(
        number=number,
        title=lecture.title,
        text=get_lecture_text(lecture, text, tree),
        file=f"{lecture.file}.py" if template_path in handout else "",
        source=source,
        algorithm=next(iter(lecture.fixed_size_algorithms), ""),
        controls=_read_controls(course.declaration_path(number)),
        algorithms=algorithms,
        parts=parts,
        in_rounds=[name for name, algorithm in lecture.algorithms.items() if algorithm.in_rounds],
        tasks=build_lecture_tasks(
            lecture, text, cases, load_hand_marked_tasks(number), tree, default_first
        ),
        given=_collect_given_code(template_path, text_path, handout),
        watch=example_path,
        hidden=str(hidden_cases) if hidden_cases.cases else "",
        locate=course.allows_locate,
    )


def _load_cases(lecture_number: int) -> tuple[list[Case], HiddenCases]:
    """Return the cases that students get, and a summary of those that are hidden from them."""
    suite_path = current_course().suite_path(lecture_number)
    cases = collect_cases(load_suite(suite_path), lecture_number) if suite_path.is_file() else []
    hidden_cases = HiddenCases.from_cases(cases)
    if not hidden_cases.cases:
        # The course may itself be a handout, from which the hidden cases have been removed.
        hidden_cases = read_hidden_cases(lecture_number)
    return [case for case in cases if not case.hidden], hidden_cases


def _read_controls(declaration_path: Path | None) -> _LectureControls:
    """Read a lecture's `site.toml`. A lecture without that file has no controls of its own."""
    if declaration_path is None:
        return _LectureControls()
    path = declaration_path / "site.toml"
    if not path.is_file():
        return _LectureControls()
    try:
        return msgspec.convert(read_toml(path, "controls of a site"), _LectureControls)
    except msgspec.ValidationError as error:
        raise UsageError(f"{display_path(str(path))}: {error}") from None


def _collect_given_code(
    template_path: str, text_path: str, handout: Mapping[str, bytes]
) -> dict[str, str]:
    """Return the files that students can read beside their program, by their paths.

    These are the files that the lecture's template imports, and those that its text links to.
    """
    paths = _find_imported_files([template_path], handout)
    for path, is_picture in links.find_link_targets(text_path, handout.get(text_path, b"")):
        if path in handout and not is_picture and not path.endswith(".md"):
            paths.append(path)
    sources = {}
    for path in paths:
        if path != template_path:
            with contextlib.suppress(UnicodeDecodeError):  # an editor cannot show a binary file
                sources[path] = handout[path].decode("utf-8-sig")
    return sources


def _find_imported_files(paths: Sequence[str], handout: Mapping[str, bytes]) -> list[str]:
    """Return those of the `paths` that a handout has, and the course's files that they import."""
    roots = [Path(root) for root in current_course().roots]

    def list_imports(path: str) -> Iterator[str]:
        for module in imports_of(path, handout[path], Path(path), roots):
            is_course_file = module.name in handout and not module.name.startswith("emulators/")
            if is_course_file and not module.is_parent_package:
                yield module.name

    return find_reachable([path for path in paths if path in handout], list_imports)


# -- a lecture's entry on the front page, which lists the lectures without loading them


def _build_entry(lecture: _SiteLecture, handout: Mapping[str, bytes]) -> dict[str, Any]:
    """Return a `LectureEntry` of web/site/src/course/course.ts."""
    cases = [case for task in lecture.tasks for case in task.cases]
    hand_points = sum(task.hand_points for task in lecture.tasks)
    return {
        "number": lecture.number,
        "title": lecture.title,
        "file": lecture.file,
        "summary": summarize(lecture.text),
        "picture": _find_first_picture(lecture.number, handout),
        "template": identify_program(lecture.source),
        "version": compute_lecture_version(lecture.number, handout),
        "points": hand_points + sum(case.points for case in cases if not case.bonus),
        "tasks": [_outline_task(task) for task in lecture.tasks],
    }


def identify_program(source: str) -> str:
    """Return what `identifyProgram` of web/site/src/work/program_snapshot.ts gives for a program.

    That is its length and its FNV-1a hash in base 36, both over the UTF-16 units of the editor.
    """
    units = array("H", re.sub(r"\r\n?", "\n", source).encode("utf-16"))[1:]  # without the BOM
    checksum = _FNV_OFFSET_BASIS
    for unit in units:
        checksum = (checksum ^ unit) * _FNV_PRIME % 2**32
    digits = ""
    while checksum or not digits:
        checksum, digit = divmod(checksum, 36)
        digits = (string.digits + string.ascii_lowercase)[digit] + digits
    return f"{len(units)}-{digits}"


def compute_lecture_version(number: int, handout: Mapping[str, bytes]) -> str:
    """Return a hash of the course's code and data that decide a program's results in a lecture.

    That is the lecture's package, its suite and its data, and what these and its template import.
    Its text, the template itself and the framework are left out, so that publishing those does not
    make the students grade everything again.
    """
    lecture = current_course()[number]
    template_path = f"exercises/{lecture.file}.py"
    code_paths = [template_path, f"tests/lectures/test_lecture{number}.py"]
    for path in handout:
        folder, _, rest = path.partition("/")
        name, _, _ = rest.partition("/")
        is_in_package = folder == LECTURES_FOLDER and declaration_lecture_number(name) == number
        if is_in_package and path.endswith(".py"):
            code_paths.append(path)
    paths = set(_find_imported_files(code_paths, handout)) - {template_path}
    for pattern in lecture.data:
        paths.update(path for path in handout if PurePosixPath(path).full_match(pattern))
    contents = [(path, handout[path]) for path in sorted(paths)]
    return hashlib.sha256(msgspec.msgpack.encode(contents)).hexdigest()[:16]


def summarize(text: str) -> str:
    """Return the paragraph that opens a lecture's text, or "" if it cannot stand on its own."""
    paragraph = extract_opening_paragraph(text)
    # A sentence that ends in a colon announces something that the summary would lack.
    sentences = _SENTENCE_BOUNDARY.split(paragraph)
    summary = " ".join(sentence for sentence in sentences if not sentence.endswith(":"))
    return summary if len(summary) <= _MAX_SUMMARY_LENGTH else ""


def _outline_task(task: SiteTask) -> dict[str, Any]:
    """Return the fields of a task that the front page needs to count a student's progress."""
    cases = [{"name": case.name, "points": case.points, "bonus": case.bonus} for case in task.cases]
    return {"label": task.label, "title": task.title, "bonus": task.bonus, "cases": cases}


def _find_first_picture(lecture_number: int, handout: Mapping[str, bytes]) -> str | None:
    """Return the site's path of the first picture that students get with a lecture's text."""
    text_path = _format_text_path(lecture_number)
    # A picture that the text folds away may be the answer to a question.
    text = re.sub(rb"(?is)<details\b.*?</details\s*>", b"", handout.get(text_path, b""))
    pictures = _collect_pictures({text_path: text}, handout)
    return next((f"pictures/{path}" for path in pictures), None)


# -- the manual and the pictures


def _collect_pages_and_pictures(
    lecture_numbers: Sequence[int], handout: Mapping[str, bytes]
) -> dict[str, bytes]:
    """Return the manual's pages that the site links to, and all pictures, by their site paths."""
    text_paths = [_format_text_path(number) for number in lecture_numbers]
    text_paths = [path for path in text_paths if path in handout]
    page_paths = _find_linked_pages(text_paths, handout)
    documents = {path: handout[path] for path in text_paths + page_paths}
    pictures = _collect_pictures(documents, handout)

    link_targets = documents | pictures
    files = {f"texts/{path}": links.remove_dead_links(path, link_targets) for path in page_paths}
    for path, content in pictures.items():
        files[f"pictures/{path}"] = content
    return files


def _find_linked_pages(text_paths: Sequence[str], handout: Mapping[str, bytes]) -> list[str]:
    """Return the help page, and each page of the manual that it or a lecture's text leads to."""

    def list_pages(document: str) -> Iterator[str]:
        for path, _ in links.find_link_targets(document, handout[document]):
            if path.endswith(".md") and path in handout and not LECTURE_TEXT_PATH.fullmatch(path):
                yield path

    documents = find_reachable([*text_paths, manual.BROWSER_HELP_PAGE], list_pages)
    return sorted(set(documents).difference(text_paths))


def _collect_pictures(
    documents: Mapping[str, bytes], handout: Mapping[str, bytes]
) -> dict[str, bytes]:
    """Return the files of the handout that some Markdown documents show as pictures."""
    pictures = {}
    for document, content in documents.items():
        for path, is_picture in links.find_link_targets(document, content):
            if is_picture and path in handout:
                pictures[path] = handout[path]
    return pictures


# -- a lecture's example run


def _load_or_record_example(lecture_number: int) -> dict[str, Any] | None:
    """Return a lecture's example run as data for the HTML player, or None if there is none.

    Use the recording with captions that comes with the lecture. If it has none, record the smallest
    run of its template in which no device fails.
    """
    if captioned_run := load_captioned_run(current_course()[lecture_number]):
        return story_to_data(captioned_run)
    for config in _propose_example_configs(lecture_number):
        # The algorithm may need more devices, or the template may not load.
        with contextlib.suppress(UsageError):
            with suppress_output(), prepared(config, quiet=True) as run:
                failures = run.go().failures
            if not failures:
                # The trial run was not recorded, so repeat it with the same seed.
                run_data, _ = run_again(config, for_text=False)
                return run_data
    return None


def _propose_example_configs(lecture_number: int) -> Iterator[RunConfig]:
    """Yield runs of a lecture's first algorithm to try as its example, the smallest first."""
    course = current_course()
    name = find_first_algorithm(course, lecture_number)
    if not name:
        return
    algorithm = course[lecture_number].algorithm([name])
    min_devices, max_devices = algorithm.devices or (DEFAULT_DEVICES, _MAX_EXAMPLE_DEVICES)
    first_size = min(max(min_devices, DEFAULT_DEVICES), max_devices)
    # An algorithm that has requirements may refuse a small network, so try larger ones too.
    last_size = _MAX_EXAMPLE_DEVICES if algorithm.requires else first_size
    network_type = "sync" if algorithm.in_rounds else "async"
    for size in range(first_size, last_size + 1):
        yield RunConfig(lecture_number, name, network_type, size, seed=_EXAMPLE_SEED)
