"""What the pages name exists, and the pages written by hand name everything that they should."""

import posixpath
import re
from dataclasses import fields

import pytest

from docs.tools.api_contents import MEMBERS
from emulators.api.lectures import Lecture
from emulators.api.students import Medium, WorkerDevice
from emulators.engine.scenarios.network import Network
from emulators.execution.course import manual
from emulators.execution.runs.stepping.breakpoints import (
    CONDITION_NAMES,
    parse_annotation_name,
    parse_condition,
)
from emulators.search.experiments.measures import BUILTIN_MEASURES
from emulators.support.base.input_limits import (
    MAX_DEVICES,
    MAX_HOSTS,
    MAX_PROCESSES,
    MAX_SEARCH_DEVICES,
)
from emulators.teaching.handout import links
from tests.framework.command_line import ROOT
from tests.framework.stepping_helpers import stepper
from tests.manual.pages import (
    LECTURE_PAGES,
    LINK,
    PAGES,
    broken_links,
    leads_somewhere,
    prose_of,
    text_of,
)

FILE = re.compile(r"`((?:emulators|tests|exercises|benchmarks|docs)/[\w/.-]*)`")
PLACEHOLDER = re.compile(r"NAME|NN?(?=[./])")
OF_THE_READER = re.compile(r"42|_build|^docs/lectures/provided/$")
"""In the names of files that a reader creates."""
FOR_STUDENTS = manual.files_for_students(ROOT)
FOR_INSTRUCTORS = manual.files_for_instructors(ROOT)


@pytest.mark.sampled(every=16)
@pytest.mark.parametrize("page", PAGES)
def test_the_links_of_a_page_lead_somewhere(page):
    assert broken_links(ROOT / page) == []


def test_the_api_page_documents_every_field_of_a_lecture():
    assert set(Lecture._fields) <= set(MEMBERS["Lecture"].split())


def test_the_files_that_the_pages_name_exist():
    names = {name for page in PAGES for name in FILE.findall(prose_of(page))}
    patterns = {PLACEHOLDER.sub("*", name) for name in names if not OF_THE_READER.search(name)}
    assert [pattern for pattern in patterns if not any(ROOT.glob(pattern))] == []


@pytest.mark.slow
def test_the_pages_that_the_source_names_exist():
    folders = ("emulators", "exercises", "lectures")
    files = [
        file
        for name in folders
        for end in ("py", "toml")
        for file in ROOT.glob(f"{name}/**/*.{end}")
    ]
    address = re.compile(r"(docs/[\w/-]+\.md)(?:#([\w-]+))?")
    named = {found for file in files for found in address.findall(file.read_text("utf-8"))}
    assert [link for link in named if not leads_somewhere(ROOT / link[0], link[1])] == []


def linked_parts_of_the_manual(pages):
    targets = {
        path for page in pages for path, _ in links.find_link_targets(page, text_of(page).encode())
    }
    return {path for path in targets if re.match(r"benchmarks|docs/(?!lectures/)", path)}


@pytest.mark.slow
def test_students_get_every_page_that_their_lectures_link_to():
    texts = [page for page in LECTURE_PAGES if not page.endswith(("teaching.md", "scenes.md"))]
    assert linked_parts_of_the_manual(texts) - FOR_STUDENTS.keys() == set()


@pytest.mark.slow
def test_instructors_get_every_page_that_their_manual_links_to():
    pages = [name for name in FOR_INSTRUCTORS if name.endswith(".md")]
    assert linked_parts_of_the_manual(pages) - FOR_INSTRUCTORS.keys() == set()


def test_students_get_every_page_that_a_template_or_a_suite_names():
    files = [*ROOT.glob("exercises/*.py"), *ROOT.glob("tests/lectures/**/*.py")]
    address = re.compile(r"docs/(?!lectures/)[\w/-]+\.md")
    named = {page for file in files for page in address.findall(file.read_text("utf-8"))}
    assert named - FOR_STUDENTS.keys() == set()


@pytest.mark.parametrize("files", [FOR_STUDENTS, FOR_INSTRUCTORS], ids=["students", "instructors"])
def test_the_contents_list_the_pages_of_their_reader_and_no_others(files):
    contents = manual.format_contents(ROOT, files)
    listed = {posixpath.normpath(f"docs/{file}") for file, _ in LINK.findall(contents)}
    pages = {name for name in files if name.endswith(".md")}
    assert listed == pages | {"docs/lectures/README.md"}


def test_everything_that_a_device_can_call_is_in_the_reference():
    page = text_of("docs/reference/api/students.md")
    public = {name for kind in (WorkerDevice, Medium) for name in dir(kind) if name[0] != "_"}
    assert [name for name in public if not re.search(rf"\*\*`{name}\b", page)] == []


def test_the_architecture_shows_the_map_of_packages():
    assert "(../pictures/package-map.svg)" in text_of("docs/design/architecture.md")


def test_the_limits_on_devices_are_listed_with_their_numbers():
    section = text_of("docs/reference/limits.md").partition("## Running")[0]
    limits = (MAX_DEVICES, MAX_SEARCH_DEVICES, MAX_PROCESSES, MAX_HOSTS)
    assert re.findall(r"\d[\d,]+\d", section) == [f"{limit:,}" for limit in limits]


def test_every_key_of_a_scenario_is_listed():
    tables = Network.__mro__[1].__subclasses__()
    declared = [field for table in tables for field in fields(table) if field.metadata]
    keys = {field.metadata["key"] or field.name for field in declared}
    page = text_of("docs/reference/scenarios.md")
    assert len(keys) > 30
    assert [key for key in keys if not re.search(rf"\b{key}( =|`|\]\])", page)] == []


def test_every_measure_is_listed():
    page = text_of("docs/how-to/measure.md")
    assert [name for name in BUILTIN_MEASURES if f"`{name}`" not in page] == []


def test_every_name_in_a_condition_is_listed():
    page = text_of("docs/reference/stepping.md")
    assert [name for name in CONDITION_NAMES if not re.search(rf"`{name}(\[index\])?`", page)] == []


def test_every_listed_condition_can_be_evaluated():
    section = text_of("docs/reference/stepping.md").partition("## Conditions")[2]
    cells = [row.split("|")[1] for row in section.splitlines() if row.startswith("| `")]
    conditions = [text for cell in cells for text in re.findall("`([^`]+)`", cell)]
    walked = stepper()
    walked.step()
    results = [
        parse_condition(text)(walked.emulator, walked.last)
        for text in conditions
        if not parse_annotation_name(text)
    ]
    assert len(results) > 8
    assert set(results) <= {True, False}
