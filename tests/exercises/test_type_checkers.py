"""In a handout, pyright and ruff find nothing in a template, nor mypy in a message."""

import subprocess
import sys

import pytest

from tests.framework.command_line import ROOT, command
from tests.framework.teaching.handout.courses import hand_out
from tests.framework.type_checkers import CHECKERS, errors
from tests.untouched import find_changed_exercises, read_published_digests

pytestmark = pytest.mark.slow
MESSAGES = """
from dataclasses import dataclass, field

from emulators.MessageStub import MessageStub

@dataclass
class Vote(MessageStub):
    candidate: str
    seen: list[int] = field(default_factory=list)

@dataclass(slots=True)
class Ballot(Vote):
    term: int = 0

@dataclass
class Named(MessageStub):
    source: int
    destination: int
    term: int

class Ping(MessageStub): ...

made = [Vote(0, 1, "Ada"), Vote(0, 1, candidate="Ada", seen=[2]), Ballot(0, 1, "Ada", term=3)]
made += [Vote(source=0, destination=1, candidate="Ada"), Vote(0, destination=1, candidate="Ada")]
for message in [*made, Named(0, 1, 3), *{Ping(0, 1), MessageStub(sender=0, destination=1)}]:
    assert (message.source, message.destination) == (0, 1)
    message.destination = 2
"""


@pytest.fixture(scope="module")
def handout(tmp_path_factory):
    """A handout, which has no settings for a type checker, with a new lecture and some messages."""
    folder = tmp_path_factory.mktemp("typed") / "handout"
    hand_out(folder)
    course = folder.with_name("course")
    course.mkdir()
    assert command("new", "--lecture", 42, "Largest", "--course", course).status == 0
    (course / "exercises" / "exercise42.py").rename(folder / "exercises" / "exercise42.py")
    for name in ("tickets.py", "ballot.py"):
        (folder / "exercises" / name).write_bytes((ROOT / "docs" / "examples" / name).read_bytes())
    (folder / "exercises" / "messages.py").write_text(MESSAGES, encoding="utf-8")
    (folder / "exercises" / "wrong.py").write_text(f"{MESSAGES}Vote(0, 1)\n", encoding="utf-8")
    return folder


@pytest.mark.parametrize("checker", CHECKERS)
def test_the_only_error_is_a_message_that_lacks_a_field(handout, checker):
    [error] = errors(
        checker,
        handout,
        find_changed_exercises() if checker == "pyright" else read_published_digests(),
    )
    assert "wrong.py" in error
    assert "candidate" in error


def test_what_a_type_checker_accepts_of_messages_runs():
    exec(MESSAGES, {"__name__": __name__})


def test_ruff_finds_nothing_in_the_templates_of_a_handout(handout):
    names = {file.name for file in (ROOT / "exercises").glob("*.py")} - set(
        find_changed_exercises()
    )
    files = [f"exercises/{name}" for name in sorted({*names, "exercise42.py"})]
    ruff = [sys.executable, "-m", "ruff", "check", "--no-cache", "--output-format", "concise"]
    checked = subprocess.run([*ruff, *files], cwd=handout, capture_output=True, text=True)
    assert checked.returncode == 0, checked.stdout + checked.stderr
