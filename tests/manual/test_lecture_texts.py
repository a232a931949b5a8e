"""The commands of the lecture texts run, and print what the texts show.

A `text` block may belong to any command of its page. A command without `--seed` may print it with
any seed that the page names. Commands in a block without a language open a window or need a
solution; the sweeps among them are run by tests/exercises/test_experiments.py.
"""

import io
import re
import shlex
import shutil
from functools import cache

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.framework.command_line import ROOT, command
from tests.framework.teaching.handout.courses import hand_out
from tests.manual.pages import LECTURE_PAGES, blocks_of, is_part_of, text_of
from tests.manual.reader import Reader

pytestmark = pytest.mark.slow
_WRITES = ("--record", "--replay", "--save", "--html", "--to", "export")
_PING_RING = """

class PingRing(PingPong):
    def run(self):
        if self.index != 0:
            self.medium.wait_for_message()
        self.medium.send(PingMessage(self.index, (self.index + 1) % self.number_of_devices, True))
        if self.index == 0:
            self.medium.wait_for_message()
"""
_PAGES = [page for page in LECTURE_PAGES if not page.endswith("scenes.md")]
"""The commands of the scenes are run by tests/framework/ui/window/test_scenes.py."""
_QUIT = 130
"""The exit status after `quit`, which these tests type after one step."""


def commands_of(page):
    """Return the arguments of each command in a `console` block, and its exit status."""
    blocks = blocks_of(page, "console")
    return [(tuple(words[2:]), block.status) for block in blocks for words in block.commands()]


@pytest.fixture(scope="module")
def scratch(tmp_path_factory):
    """The folder for recordings."""
    return tmp_path_factory.mktemp("recordings")


@cache
def answer(arguments, scratch):
    """Run a command once."""
    previous = ("", *arguments)
    words = [
        scratch / word if before in _WRITES else word
        for before, word in zip(previous, arguments, strict=False)
    ]
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(ROOT)
        patch.setenv("NO_COLOR", "1")
        patch.setattr("sys.stdin", io.StringIO("\nquit\n"))
        return command(*words)


def outputs(page, commands, scratch):
    """Return what the commands print, first as they are, then with each seed of the page."""
    seeds = sorted(set(re.findall(r"--seed (\d+)", text_of(page))))
    for more in [(), *(("--seed", seed) for seed in seeds)]:
        for arguments, _ in commands:
            if not more or "--seed" not in arguments:
                _, out, err = answer((*arguments, *more), scratch)
                yield out + err


@pytest.mark.parametrize("page", _PAGES)
def test_the_commands_of_a_text_run_and_print_what_it_shows(page, scratch):
    commands = [typed for typed in commands_of(page) if "grade" not in typed[0]]
    assert commands
    for arguments, status in commands:
        assert answer(arguments, scratch).status == status, answer(arguments, scratch)
    for shown in blocks_of(page, "text"):
        printed = outputs(page, commands, scratch)
        assert any(is_part_of(shown.text, output) for output in printed), shown.place


@pytest.fixture(scope="module")
def whole_handout(tmp_path_factory):
    """A handout of all lectures, which has neither the solutions nor the finished bank."""
    folder = tmp_path_factory.mktemp("whole") / "handout"
    hand_out(folder)
    return folder


@pytest.mark.parametrize("lecture", list(BUILTIN_COURSE))
def test_the_first_command_of_a_text_works_in_an_untouched_handout(lecture, whole_handout):
    first, following, *_ = blocks_of(f"docs/lectures/{lecture:02}.md")
    assert first.language == "console"
    printed = Reader(whole_handout).type(first.commands()[0], first.status)
    if following.language == "text":  # some texts describe the output in words instead
        assert is_part_of(following.text, printed), f"{following.place}:\n{printed}"


@pytest.mark.parametrize("page", _PAGES)
def test_a_text_names_classes_that_are_graded(page, scratch):
    for arguments, status in commands_of(page):
        if "grade" in arguments:
            graded = answer((*arguments, "--seeds", "1", "--no-require-all"), scratch)
            assert graded.status == status, arguments


def other_commands(page):
    lines = [line for block in blocks_of(page, "") for line in block.text.splitlines()]
    typed = [shlex.split(line) for line in lines if line.startswith("python3 ")]
    return [tuple(words[2:]) for words in typed if "sweep" not in words]


@pytest.fixture(scope="module")
def solved(tmp_path_factory):
    """The exercise files of a student who has done every task."""
    folder = tmp_path_factory.mktemp("solved")
    shutil.copytree(ROOT / "tests/solutions", folder, dirs_exist_ok=True)
    (folder / "demo.py").write_text(text_of("exercises/demo.py") + _PING_RING, encoding="utf-8")
    return folder


@pytest.mark.parametrize("page", list(filter(other_commands, _PAGES)))
def test_the_other_commands_of_a_text_run_with_the_solutions(page, solved, scratch):
    for arguments in other_commands(page):
        is_stepping = "stepping" in arguments or "--live" in arguments
        typed = list(arguments)
        if is_stepping:
            typed.append("--no-gui")
        if "stress" in arguments:
            typed += ["--runs", "4"]
        done = answer((*typed, "--exercises", str(solved)), scratch)
        if "has no algorithm" in done.err:  # a provided class that the solution leaves out
            done = answer(tuple(typed), scratch)
        assert done.status == (_QUIT if is_stepping else 0), (arguments, done.err)
