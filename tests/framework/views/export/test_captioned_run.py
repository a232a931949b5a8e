"""Captioned runs: those of our lectures, and the command `watch` in anybody's course."""

import json
from pathlib import Path

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.ui.cli.handlers.watch import build_watch_config
from emulators.views.export.captioned_run import load_captioned_run, record_captioned_run
from emulators.views.export.watch_file import read_watch_file
from tests.framework.command_line import command, refusal

WITH_A_PROGRAM = [number for number in BUILTIN_COURSE if BUILTIN_COURSE[number].file]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("number", WITH_A_PROGRAM)
def test_every_lecture_has_a_run_with_captions_and_a_question_but_no_solution(number):
    story = load_captioned_run(BUILTIN_COURSE[number])
    assert 8 <= len(story.captions) <= 14
    assert any(caption.answer for caption in story.captions)
    views = {view for step in story.steps for view in step.devices}
    assert not any(view.state or view.place or view.changes or view.legend for view in views)
    stored = BUILTIN_COURSE.captioned_run_paths(number)[1].read_text(encoding="utf-8")
    texts = "\n".join(text for text in json.loads(stored)["story"]["pool"] if type(text) is str)
    assert len(stored) < 150_000
    if BUILTIN_COURSE.solution_path(number).is_file():
        lines = map(
            str.strip, BUILTIN_COURSE.solution_path(number).read_text(encoding="utf-8").splitlines()
        )
        assert [line for line in lines if len(line) > 15 and line.strip('"#. ') in texts] == []


@pytest.mark.slow
@pytest.mark.parametrize("number", WITH_A_PROGRAM)
def test_a_stored_run_is_what_the_solution_does_today(number):
    """If it is not: exercise_runner.py watch --lecture N --record"""
    path, stored = BUILTIN_COURSE.captioned_run_paths(number)
    watched = read_watch_file(path)
    again = record_captioned_run(
        build_watch_config(BUILTIN_COURSE[number], watched, path), watched, path
    )
    assert json.loads(again)["story"]["pool"] == json.loads(stored.read_bytes())["story"]["pool"]


PROGRAM = '''"""Greetings"""
from emulators.Device import Device
from emulators.MessageStub import MessageStub
from emulators.todo import todo

class Greeter(Device):
    """The rule in the docstring."""
    heard = 0
    def run(self):
        hidden_variable = "hidden value"
        self.medium.send(MessageStub(self.index, 1 - self.index))
        self.medium.wait_for_message()
        self.heard += 1
    def appearance(self):
        """The legend in the docstring."""
        return {"values": {"heard": self.heard}}

class Failing(Greeter):
    def run(self):
        raise ValueError("no")

class Unwritten(Greeter):
    def run(self):
        todo("greet")
'''
WATCH = """algorithm = "Greeter"
devices = 2
type = "sync"
seed = 1
[[caption]]
step = 3
text = "Who is next?"
answer = "Device 1."
"""


class Course:
    def __init__(self, folder: Path):
        self.folder = folder
        self.watch = ("watch", "--course", folder, "--lecture", 42)
        self.toml = folder / "lectures/lecture42.watch.toml"
        self.stored = self.toml.with_suffix(".json")
        declaration = (
            "from emulators.execution.course.declaration import Lecture\nLECTURE = Lecture()\n"
        )
        files = {"lectures/lecture42.py": declaration, "exercises/exercise42.py": PROGRAM}
        for name, text in files.items():
            (folder / name).parent.mkdir(parents=True)
            (folder / name).write_text(text)
        self.toml.write_text(WATCH)

    def change(self, old, new):
        self.toml.write_text(WATCH.replace(old, new))


@pytest.fixture
def course(tmp_path):
    return Course(tmp_path / "course")


@pytest.fixture
def recorded(course):
    assert command(*course.watch, "--record").status == 0
    return course


def test_a_run_plays_without_its_program_and_with_the_captions_of_today(recorded, tmp_path):
    (recorded.folder / "exercises/exercise42.py").unlink()
    recorded.change("Who is next?", "And now?")
    said = command(*recorded.watch, "--no-gui").out
    assert said.index("*heard 1") < said.index("Guess first: And now?") < said.index("Device 1.")
    assert command(*recorded.watch, "--html", tmp_path / "run.html").status == 0
    for word in ("hidden", "docstring", "exercise42"):
        assert word not in recorded.stored.read_text()


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("Greeter", "Failing", "only a correct run can be recorded, and this one is not. Failed"),
        ("Greeter", "Unwritten", "Not implemented yet"),
        ("step = 3", "step = 6", "a caption is at step 6, but the run ends with step 5"),
        ("seed = 1", "seed = 1\nlast = 2", "a caption is at step 3, but the run ends with step 2"),
        ("seed", "sed", "there is no key 'sed'; did you mean seed?"),
        ("answer", "anser", "unknown field `anser`"),
        ("= 2", "= two", "is not valid TOML"),
        ("seed = 1", 'seed = 1\noptions = ["--help"]', "options cannot contain '--help'"),
    ],
)
def test_what_cannot_be_recorded_is_refused_in_one_line(course, old, new, words):
    course.change(old, new)
    assert words in refusal(*course.watch, "--record")
    assert not course.stored.exists()


def test_a_damaged_newer_or_outdated_recording_is_refused_in_one_line(recorded):
    whole = recorded.stored.read_text()
    recorded.change("seed = 1", "seed = 2")
    assert "describes a different run" in refusal(*recorded.watch)
    for text, words in (
        (whole[:-9], "is damaged"),
        (whole.replace("heard", "herd"), "is damaged"),
        (whole.replace('"format":1', '"format":2'), "from a newer release"),
    ):
        recorded.stored.write_text(text)
        assert words in refusal(*recorded.watch)


@pytest.mark.very_slow
def test_students_get_the_run(recorded, tmp_path):
    students = tmp_path / "students"
    assert command("handout", students, "--course", recorded.folder, "--lectures", 42).status == 0
    assert "Guess first" in command("watch", "--course", students, "--lecture", 42, "--no-gui").out
    assert "watch --lecture 42" in (students / "README.md").read_text(encoding="utf-8")


@pytest.mark.parametrize(("key", "steps"), [("", 5), ("operation_steps = true", 7)])
def test_operations_are_steps_only_where_the_file_says_so(course, key, steps):
    program = PROGRAM.replace('hidden_variable = "hidden value"', 'invoke(self, "greet")')
    (course.folder / "exercises/exercise42.py").write_text(
        f"from emulators.operations import invoke\n{program}"
    )
    course.change("seed = 1", f"seed = 1\n{key}")
    assert command(*course.watch, "--record").status == 0
    assert f"Step {steps}: " in command(*course.watch, "--no-gui").out
