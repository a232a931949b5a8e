"""A documented command means the same in bash, interactive zsh, cmd.exe and PowerShell.

A block whose language is `bash` is exempt. The text next to it has to say where it works, and so
does the text next to a command whose program is missing on Windows. Only the page on installing
says how Windows spells `python3` and the Python of `.venv`.
"""

import re

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.teaching.handout.front_pages import build_front_pages
from tests.framework.command_line import ROOT
from tests.manual.pages import PAGES, blocks_of, text_of

TEXTS = [
    *PAGES,
    *("tests/README.md", "tests/contract/README.md", "ex9data/README.md"),
    "emulators/execution/course/example/text.md.in",
]
SOURCES = (
    *(
        "*.py",
        ".ci/*.py",
        "benchmarks/*.py",
        "benchmarks/support/*.py",
        "docs/**/*.py",
        "ex9data/*.py",
        "exercises/*.py",
    ),
    *("emulators/**/*.py", "emulators/**/*.py.in", "lectures/**/*.py", "tests/lectures/*.py"),
)

PROGRAM = r"(?:python3?|pytest|pip|uv|npm|exercise-runner)"
COMMAND_IN_TEXT = re.compile(
    rf"^ *(?:\$+ )?(python3 .*)|`({PROGRAM} [^`\n]*)`|<code>({PROGRAM} .*?)</code>", re.MULTILINE
)
COMMAND_IN_DOCSTRING = re.compile(r"^ +((?:python3|pytest -|exercise-runner).*)", re.MULTILINE)
WORKS_EVERYWHERE = re.compile(rf"({PROGRAM}|\.venv/bin/python|ssh) .*|(cd|mkdir) [\w-]+")
NAMES_A_SYSTEM = re.compile(r"\b(Windows|Linux|Ubuntu|bash)\b")

HAZARDS = {
    r"#": "zsh and cmd.exe pass a comment on as arguments",
    r"  ": "a description is passed on as arguments",
    r"[*?\[\]]": "zsh refuses a pattern that matches no file",
    r"'": "cmd.exe keeps single quotes",
    r",": "PowerShell makes a list, which it splits if the program is a script or a function",
    r" @": "PowerShell expands a variable",
    r" =": "zsh looks for a program",
    r" -\w+[.:]": "PowerShell splits the word",
    r"[(){}<>|&;~^]": "this is syntax in at least one shell",
}
HAZARDS_EVEN_IN_QUOTES = {
    r"[$%!`]": "at least one shell expands this",
    r"\\": "only bash and zsh treat a backslash as an escape",
    r'""': "Windows PowerShell drops an empty argument",
}


def find_hazards(command):
    unquoted = re.sub(r'"[^"]*"', "QUOTED", command)
    hazards = [why for pattern, why in HAZARDS.items() if re.search(pattern, unquoted)]
    hazards += [
        why for pattern, why in HAZARDS_EVEN_IN_QUOTES.items() if re.search(pattern, command)
    ]
    return hazards


def hazards_by_command(commands):
    assert commands
    return {command: hazards for command in commands if (hazards := find_hazards(command))}


def commands_in(text):
    return ["".join(groups) for groups in COMMAND_IN_TEXT.findall(text)]


def shell_blocks(page):
    """Return the blocks that a reader types into a terminal, each with its lines."""
    return [
        (block, [line.lstrip("$ ") for line in block.text.splitlines() if line])
        for block in blocks_of(page)
        if "file" not in block.options
        and (block.language in ("console", "sh", "bash") or commands_in(block.text))
        and block.language != "text"
    ]


@pytest.mark.parametrize(
    "arguments",
    [
        "tests  # all of them",
        "-m pip install .[all]",
        "a.py --check 'x == 1'",
        "a.py --devices 2,3",
        "a.py --set X=(1)",
        "a.py @options",
        'a.py --exercises "$HOME"',
        "a.py \\",
        "a.py; ls",
    ],
)
def test_a_command_that_some_shell_misreads_is_found(arguments):
    assert hazards_by_command(commands_in(f"Type `python3 {arguments}`."))


def test_the_commands_in_the_texts_can_be_pasted():
    commands = []
    for page in TEXTS:
        text = text_of(page)
        for block, lines in shell_blocks(page):
            if block.language != "bash":
                commands += lines
        commands += commands_in(re.sub(r"(?s)```bash.*?```", "", text))
    # The scaffold fills in the number of the lecture.
    assert hazards_by_command([command.replace("$number", "42") for command in commands]) == {}


@pytest.mark.slow
def test_the_commands_in_docstrings_can_be_pasted():
    files = [file for pattern in SOURCES for file in ROOT.glob(pattern)]
    source = "\n".join(file.read_text("utf-8") for file in files)
    source = source.replace("$number", "42").replace("$options", "")
    assert hazards_by_command(COMMAND_IN_DOCSTRING.findall(source)) == {}


def test_the_commands_in_the_readme_of_a_handout_can_be_pasted():
    readme = build_front_pages(BUILTIN_COURSE, [0, 1], {}, with_hidden=False)["README.md"]
    assert hazards_by_command(commands_in(readme)) == {}


def test_the_page_on_installing_spells_the_python_of_venv_for_windows():
    assert r".venv\Scripts\python" in text_of("docs/how-to/install.md")


def test_a_block_that_does_not_work_on_every_system_says_so():
    unexplained = []
    for page in TEXTS:
        for block, lines in shell_blocks(page):
            if block.language != "bash" and all(map(WORKS_EVERYWHERE.fullmatch, lines)):
                continue
            page_lines = text_of(page).splitlines(keepends=True)
            fence = int(block.place.rpartition(":")[2]) - 1
            before = "".join(page_lines[:fence]).strip().rpartition("\n\n")[2]
            _block, after, *_ = [*"".join(page_lines[fence:]).split("\n\n"), ""]
            if not NAMES_A_SYSTEM.search(f"{before} {after}"):
                unexplained.append(block.place)
    assert unexplained == []
