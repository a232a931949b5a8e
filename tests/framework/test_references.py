"""What the documents name is there, and what there is to use is in the documents."""

import re

import pytest

from emulators.Device import WorkerDevice
from emulators.Medium import Medium
from tests.framework.commands import COMMANDS, command
from tests.framework.test_docs import DOCUMENTS, ROOT, name_of

README = (ROOT / "README.md").read_text(encoding="utf-8")
RUNNING = (ROOT / "docs" / "running.md").read_text(encoding="utf-8")
LINK = re.compile(r"\]\((?!https?:)([^)#\s]*)(?:#([^)\s]*))?\)")
FILE = re.compile(r"`((?:emulators|tests|exercises|benchmarks|docs)/[\w/.]*)`")
PLACEHOLDER = re.compile(r"NAME|N(?=[./])")
HEADING = re.compile(r"^#+ (.*)$", re.MULTILINE)
BLOCK = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)


def prose(path):
    """Return a document without its blocks of code."""
    return BLOCK.sub("", path.read_text(encoding="utf-8"))


def anchors(path):
    """Return what a link can name after `#`: the headings, as web pages of documents write them."""
    headings = HEADING.findall(prose(path))
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("document", DOCUMENTS, ids=name_of)
def test_the_links_of_a_document_lead_somewhere(document):
    links = [
        (document.parent / file if file else document, anchor)
        for file, anchor in LINK.findall(prose(document))
    ]
    assert [str(file) for file, _ in links if not file.exists()] == []
    assert [anchor for file, anchor in links if anchor and anchor not in anchors(file)] == []


@pytest.mark.parametrize("document", DOCUMENTS, ids=name_of)
def test_the_files_that_a_document_names_exist(document):
    patterns = [PLACEHOLDER.sub("*", name) for name in FILE.findall(prose(document))]
    assert [pattern for pattern in patterns if not any(ROOT.glob(pattern))] == []


def test_the_readme_lists_every_page():
    pages = {name_of(path) for path in (ROOT / "docs").glob("*.md")}
    assert [page for page in sorted(pages) if f"]({page}) |" not in README] == []


def test_the_design_names_every_folder():
    design = (ROOT / "docs" / "design.md").read_text(encoding="utf-8")
    folders = [path.parent.name for path in (ROOT / "emulators").glob("*/__init__.py")]
    assert [name for name in sorted(folders) if f"`emulators/{name}/`" not in design] == []


HELP = command("--help", "all").out
OPTIONS = sorted(set(re.findall(r"(?<![\w-])--[a-z-]+", HELP)))


@pytest.mark.parametrize("option", OPTIONS)
def test_every_option_of_a_run_has_a_line(option):
    assert re.search(rf"^\| .*`{option}[ `]", RUNNING, re.MULTILINE)


@pytest.mark.parametrize("command", sorted(set(COMMANDS) - {"run"}))
def test_every_command_has_a_line(command):
    assert re.search(rf"^\| .*`exercise(_runner\.py|-runner) {command}`", RUNNING, re.MULTILINE)


def test_all_that_a_device_can_call_is_on_one_page():
    page = (ROOT / "docs" / "device.md").read_text(encoding="utf-8")
    public = {name for kind in (WorkerDevice, Medium) for name in dir(kind) if name[0] != "_"}
    assert [name for name in sorted(public) if not re.search(rf"[`.]{name}\b", page)] == []
