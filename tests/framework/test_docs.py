"""The commands of the documents run, and the output that the documents show is what they print.

Conventions, in README.md and docs/**/*.md:

- In a block ```` ```console ````, a line `$ python3 …` is a command. It is run from the project's
  folder and has to end with status 0, or with that of the info string: ```` ```console exit=1 ````.
  Files after `--record`, `--save` and `--replay` are kept in a folder of their own. Other programs
  (`pip`, `git`, `sudo`, …) and `python3 tests` are not run.
- Every line in a block ```` ```text ```` is a line that one command of the same document prints, in
  the same order, where `…` stands for anything. A command without `--seed` prints it with one of
  the seeds that the document names. A block that is no output has another info string, or none:
  ```` ``` ````. Tabs are shown as four spaces; real times are not compared.
"""

from __future__ import annotations

import re
import shlex
from functools import cache
from typing import NamedTuple

import pytest

from tests.framework.commands import ROOT, Answer, command, process
from tests.framework.test_examples import EXAMPLE

DOCUMENTS = sorted([ROOT / "README.md", *(ROOT / "docs").rglob("*.md")])
BLOCK = re.compile(
    r"^(?P<indent> *)```(?P<info>.*)\n(?P<body>(?:.*\n)*?)(?P=indent)```$", re.MULTILINE
)
REAL_TIME = re.compile(r"took [0-9.]+ s")


class Command(NamedTuple):
    """A command of a document, and the status it has to end with."""

    document: str
    words: tuple[str, ...]
    status: int

    def __str__(self):
        return f"{self.document}: {shlex.join(self.words[1:])}"


class Shown(NamedTuple):
    """What a document shows of the output of a command."""

    document: str
    line: int
    text: str

    def __str__(self):
        return f"{self.document}:{self.line}"


def blocks(path, kind):
    """Return the blocks of a document whose info string begins with a word."""
    found = BLOCK.finditer(path.read_text(encoding="utf-8"))
    return [block for block in found if block["info"].split()[:1] == [kind]]


def name_of(path):
    return path.relative_to(ROOT).as_posix()


def commands_of(path):
    """Return the commands of a document in order."""
    found = []
    for block in blocks(path, "console"):
        status = int((re.findall(r"exit=(\d+)", block["info"]) or ["0"])[0])
        for line in block["body"].splitlines():
            words = tuple(shlex.split(line.strip().removeprefix("$ "), comments=True))
            if line.strip().startswith("$ python3 ") and words[1] != "tests":
                found.append(Command(name_of(path), words, status))
    return found


def texts_of(path):
    """Return what a document shows of outputs of commands; not of its examples in Python."""
    source = path.read_text(encoding="utf-8")
    of_examples = {match.start("shown") for match in EXAMPLE.finditer(source)}
    return [
        Shown(name_of(path), source.count("\n", 0, block.start()) + 1, block["body"])
        for block in blocks(path, "text")
        if block.start("body") not in of_examples
    ]


def grades_a_lecture(one):
    """Return whether a lecture text lets its reader grade an exercise file; that takes seconds."""
    return one.document.startswith("docs/lectures/") and "grade" in one.words


COMMANDS = {
    name_of(path): [one for one in commands_of(path) if not grades_a_lecture(one)]
    for path in DOCUMENTS
}
GRADING = [one for path in DOCUMENTS for one in commands_of(path) if grades_a_lecture(one)]
SEEDS = {
    name_of(path): sorted(set(re.findall(r"--seed (\d+)", path.read_text(encoding="utf-8"))))
    for path in DOCUMENTS
}
TEXTS = {name_of(path): texts_of(path) for path in DOCUMENTS if commands_of(path)}


@pytest.fixture(scope="module")
def scratch(tmp_path_factory):
    """The folder where recordings go."""
    return tmp_path_factory.mktemp("recordings")


@cache
def answer(words, scratch):
    """Do a command once."""
    given = list(words[1:])
    for number, word in enumerate(given[:-1], start=1):
        if word in ("--record", "--replay", "--save", "--html", "--to", "export"):
            given[number] = str(scratch / given[number])
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(ROOT)
        patch.setenv("NO_COLOR", "1")
        if given[0] == "exercise_runner.py":
            return command(*given[1:])
        done = process(*given)
        return Answer(done.returncode, done.stdout, done.stderr)


CHANGED_PROGRAMS = ("Device 1 failed", "The exercise file has changed")  # see test_examples.py


def comparable(text):
    """Return the lines of an output without what differs each time."""
    lines = REAL_TIME.sub("took … s", text.expandtabs(4)).splitlines()
    return [line.strip() for line in lines if line.strip()]


def is_part_of(shown, printed):
    """Return whether lines are printed in this order, perhaps with others between them."""
    rest = iter(printed)
    patterns = (".*".join(map(re.escape, line.split("…"))) for line in shown)
    return all(any(re.fullmatch(pattern, line) for line in rest) for pattern in patterns)


def outputs(document, scratch):
    """Return what the commands of a document print, at last with the seeds that it names."""
    for more in [(), *(("--seed", seed) for seed in SEEDS[document])]:
        for one in COMMANDS[document]:
            if not more or "--seed" not in one.words:
                done = answer((*one.words, *more), scratch)
                yield done.out + done.err


DEAR = re.compile(r"\bgrade\b|pytest|--seeds 40|docs/examples")
"""Commands that take seconds: the quick suite leaves them out, and what they print."""
WITH_DEAR = {
    name for name, found in COMMANDS.items() if any(DEAR.search(str(one)) for one in found)
}


def done_as_told(one, scratch):
    done = answer(one.words, scratch)
    assert done.status == one.status, f"{one}\n{done.out}{done.err}"


LONG = (
    *(f"docs/lectures/{number}.md" for number in (17, 18, 19, 20, "teaching")),
    "docs/stress.md",
    "docs/lectures/04.md",
    "docs/lectures/15.md",
    "docs/lectures/16.md",
)


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    "document",
    [
        pytest.param(name, marks=pytest.mark.slow if name in (*WITH_DEAR, *LONG) else ())
        for name, found in COMMANDS.items()
        if found
    ],
)
def test_the_commands_of_a_document_run_and_print_what_it_shows(document, scratch):
    for one in COMMANDS[document]:
        done_as_told(one, scratch)
    for shown in TEXTS[document]:
        wanted = comparable(shown.text)
        assert shown.text.startswith(CHANGED_PROGRAMS) or any(
            is_part_of(wanted, comparable(printed)) for printed in outputs(document, scratch)
        ), f"no command prints what {shown} shows"


@pytest.mark.parametrize("document", sorted(WITH_DEAR))
def test_the_cheap_commands_of_a_document_run(document, scratch):
    for one in COMMANDS[document]:
        if not DEAR.search(str(one)):
            done_as_told(one, scratch)


@pytest.mark.slow
@pytest.mark.parametrize("one", GRADING, ids=str)
def test_a_lecture_text_names_classes_that_are_graded(one, scratch):
    done_as_told(one._replace(words=(*one.words, "--seeds", "1")), scratch)


def test_every_lecture_text_has_commands():
    lectures = {name_of(path) for path in (ROOT / "docs" / "lectures").glob("[0-9]*.md")}
    assert lectures == {name for name in lectures if COMMANDS[name]}


def test_a_text_is_found_in_an_output_only_where_its_lines_are_in_order():
    assert is_part_of(["a", "…", "b …"], ["x", "a", "y", "b c"])
    assert not is_part_of(["b", "a"], ["a", "b"])
    assert not is_part_of(["a", "a"], ["a"])
