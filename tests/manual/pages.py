"""The pages of the manual, and the blocks of code in them.

The first word after a block's fence says what it is, and further words say how it is tested:

| block | meaning |
| --- | --- |
| `console` | each line after `$` is a command, which must end with status 0, or that of `exit=1` |
| `console needs=…` | needs something that a test has to provide, such as a download |
| `sh`, `bash` | each line is a command; `bash` may use syntax that other shells lack |
| `text` | output of the block above: these lines in this order, where `…` stands for anything |
| `text input` | what is typed into the command above |
| `python` | a script; with `signature`, a declaration in the generated reference |
| `none` | a help text in the generated reference |
| `py` | a fragment from a docstring |
| any with `file=` or `append=` | a file that the reader saves, or adds to |
| `diff file=` | changes to that file; `@@` separates them |
"""

import re
import shlex
from textwrap import dedent
from typing import NamedTuple

from emulators.teaching.handout.markdown import parse_markdown
from tests.framework.command_line import ROOT

_BLOCK = re.compile(
    r"^(?P<indent> *)```(?P<info>.*)\n(?P<body>(?:.*\n)*?)(?P=indent)```$", re.MULTILINE
)
_REAL_TIME = re.compile(r"took [0-9.]+ s")
LINK = re.compile(r"\]\((?!https?:)([^)#\s]*)(?:#([^)\s]*))?\)")
"""The file and the anchor of a link within the project."""
PAGES = sorted(
    path.relative_to(ROOT).as_posix()
    for path in (*ROOT.glob("*.md"), ROOT / "benchmarks/README.md", *ROOT.glob("docs/**/*.md"))
    if "_build" not in path.parts
)
LECTURE_PAGES = [page for page in PAGES if page.startswith("docs/lectures/")]


class Block(NamedTuple):
    """A fenced block, with the words after its language as `options`."""

    place: str
    language: str
    options: dict[str, str]
    text: str

    @property
    def status(self):
        return int(self.options.get("exit", 0))

    def commands(self):
        """Return the words of each command."""
        lines = self.text.splitlines()
        if self.language == "console":
            lines = [line[2:] for line in lines if line.startswith("$ ")]
        return [words for line in lines if (words := shlex.split(line))]


def text_of(page):
    return (ROOT / page).read_text(encoding="utf-8")


def prose_of(page):
    """Return a page without its blocks."""
    return _BLOCK.sub("", text_of(page))


def leads_somewhere(file, anchor):
    return file.exists() and (
        not anchor or anchor in parse_markdown(file.read_text("utf-8")).anchors
    )


def broken_links(path):
    """Return the links in a Markdown file that lead to no file, or to no heading in it."""
    return [
        f"{file}#{anchor}"
        for file, anchor in LINK.findall(prose_of(path))
        if not leads_somewhere(path.parent / file if file else path, anchor)
    ]


def blocks_of(page, language=None):
    """Return the blocks of a page in order: all of them, or those of one language."""
    text = text_of(page)
    blocks = []
    for match in _BLOCK.finditer(text):
        first, *words = match["info"].split() or [""]
        line = text.count("\n", 0, match.start()) + 1
        options = dict(word.partition("=")[::2] for word in words)
        body = dedent(match["body"]) if match["indent"] else match["body"]
        blocks.append(Block(f"{page}:{line}", first, options, body))
    return [block for block in blocks if language in (None, block.language)]


def _lines(text):
    lines = _REAL_TIME.sub("took … s", text.expandtabs(4)).splitlines()
    return [line.strip() for line in lines if line.strip()]


def is_part_of(shown, printed):
    """Return whether the lines are printed in this order, perhaps with others between them."""
    rest = iter(_lines(printed))
    patterns = (".*".join(map(re.escape, line.split("…"))) for line in _lines(shown))
    return all(any(re.fullmatch(pattern, line) for line in rest) for pattern in patterns)
