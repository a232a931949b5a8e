"""A run with bookmarks: set in a script or the terminal, saved, opened again, and watched."""

import io
import json
from contextlib import closing

import pytest

from emulators.api.scripts import RunConfig, in_steps, save_run
from emulators.execution.runs.run import open_recording
from emulators.views.export.saved_run import load_story
from tests.framework.command_line import command, refusal

PROGRAM = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Greeter(Device):
    heard = 0
    def run(self):
        for _ in range(3):
            self.medium.send(MessageStub(self.index, 1 - self.index))
            self.medium.wait_for_next_round()
            self.heard += len(self.medium.receive_all())
    def appearance(self):
        return {"values": {"heard": self.heard}}
"""


@pytest.fixture
def run(tmp_path):
    (tmp_path / "exercise1.py").write_text(PROGRAM)
    config, stepper = in_steps(RunConfig(1, "Greeter", "stepping", 2, seed=1, exercises=tmp_path))
    with closing(stepper):
        for step, caption in ((2, ["Both <b>greet</b>."]), (6, ["Who is next?", "Device 0."])):
            stepper.go_to(step)
            stepper.bookmark(*caption)
        yield config, stepper


@pytest.fixture
def saved(run, tmp_path):
    save_run(*run, tmp_path / "run.jsonl")
    return tmp_path / "run.jsonl"


def steps_of(stepper):
    return [bookmark.step for bookmark in stepper.bookmarks.on_branch(stepper.branch)]


def test_a_fork_keeps_the_bookmarks_before_it_and_the_old_branch_the_others(run):
    stepper = run[1]
    stepper.go_to(2)
    stepper.do("crash 1")
    assert steps_of(stepper) == [2]
    stepper.undo()
    assert steps_of(stepper) == [2, 6]


def test_saving_after_going_back_keeps_the_whole_branch(run, tmp_path):
    run[1].finish()
    run[1].go_to(1)
    save_run(*run, tmp_path / "run.jsonl")
    story = load_story(tmp_path / "run.jsonl")
    assert ([caption.step for caption in story.captions], story.steps[-1].is_end) == ([2, 6], True)


def test_the_bookmarks_of_another_branch_are_saved_and_can_be_reached_again(run, tmp_path):
    stepper = run[1]
    stepper.do("crash 1")
    stepper.step()
    late = stepper.bookmark("After the crash")
    stepper.undo()
    save_run(*run, tmp_path / "run.jsonl")
    with closing(open_recording(tmp_path / "run.jsonl", tmp_path)[1]) as again:
        assert (list(again.bookmarks), steps_of(again)) == (list(stepper.bookmarks), [2, 6])
        again.go_to_branch(again.branch_of(late), late.step)
        assert again.bookmarks.at(again.branch, again.position) == late
        assert "crash" in [event.kind for event in again.trace]


def test_a_saved_run_is_watched_without_its_program(saved, tmp_path):
    (tmp_path / "exercise1.py").unlink()
    said = command("watch", saved, "--no-gui").out
    assert said.index("Both <b>greet</b>.") < said.index("Who is next?") < said.index("Device 0.")
    assert "heard 1" in said
    for words in (("watch", saved, "--html"), ("export", saved, "--to")):
        assert command(*words, tmp_path / f"{words[0]}.html").status == 0
        assert "Who is next?" in (tmp_path / f"{words[0]}.html").read_text(encoding="utf-8")


def test_what_was_shown_is_saved_even_if_the_file_has_changed_since(run, tmp_path):
    (tmp_path / "exercise1.py").write_text("def broken(:")
    save_run(*run, tmp_path / "run.jsonl")
    assert len(load_story(tmp_path / "run.jsonl").captions) == 2


def test_the_last_step_of_a_recording_that_stops_midway_shows_its_effect(tmp_path):
    config, stepper = in_steps(RunConfig(0, "PingPong", "stepping", 3, seed=1))
    stepper.run_until(lambda event: event.kind == "receive" and event.device == 0)
    save_run(config, stepper, tmp_path / "run.jsonl")
    last = load_story(tmp_path / "run.jsonl").steps[stepper.position]
    assert last.changes_mark


def test_a_saved_run_is_a_recording(saved, tmp_path):
    assert command("--replay", saved, "--exercises", tmp_path).status == 0


def test_a_recording_without_bookmarks_is_watched_with_its_program(run, tmp_path):
    for bookmark in list(run[1].bookmarks):
        run[1].bookmarks.remove(bookmark)
    save_run(*run, tmp_path / "run.jsonl")
    assert "story" not in (tmp_path / "run.jsonl").read_text()
    assert load_story(tmp_path / "run.jsonl", tmp_path).steps[6].event > 0


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"story": "AAAA"}, "line 1 is damaged: copy the file again"),
        ({"story": 7}, "line 1 is damaged"),
        ({"bookmarks": [{"step": -1}]}, "bookmarks[0].step"),
        ({"bookmarks": [{"step": 1, "seed": 1, "actions": [[]]}]}, "line 1 is damaged"),
        ({"bookmarks": [{"step": 1}, {"step": 1}]}, "a step has two bookmarks"),
    ],
)
def test_a_damaged_file_is_refused_in_one_line(saved, change, words):
    header, _, events = saved.read_text(encoding="utf-8").partition("\n")
    saved.write_text(f"{json.dumps(json.loads(header) | change)}\n{events}", encoding="utf-8")
    assert words in refusal("watch", saved, "--no-gui")


def test_the_terminal_sets_bookmarks_and_saves_them(run, tmp_path, monkeypatch):
    path = tmp_path / "typed.jsonl"
    typed = ["", "bookmark Gone", "unbookmark", "", "bookmark 1 | 2?", "answer Yes", f"save {path}"]
    monkeypatch.setattr("sys.stdin", io.StringIO("\n".join([*typed, "", "bookmark Late"])))
    words = ("--lecture", 1, "--algorithm", "Greeter", "--devices", 2, "--exercises", tmp_path)
    done = command(*words, "--type", "stepping", "--no-gui")
    (caption,) = load_story(path).captions
    assert (caption.step, caption.text, caption.answer) == (2, "1 | 2?", "Yes")
    assert "Bookmark at step 3: Late" in done.err
