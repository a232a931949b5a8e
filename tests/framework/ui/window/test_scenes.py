"""The scenes of docs/lectures/scenes.md, played from that page's text with mouse and keys."""

import pytest
from PyQt6.QtCore import QCoreApplication
from PyQt6.QtGui import QKeySequence
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication

from docs.tools.scene_page import (
    Annotation,
    Choose,
    Headline,
    KeyMoment,
    Press,
    read_cues,
    read_scenes,
)
from docs.tools.scene_player import SceneError, ScenePlayer, use_window
from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.framework.command_line import ROOT
from tests.framework.ui.window.window_helpers import settled, started

SCENES = {scene.lecture: scene for scene in read_scenes()}


class QtHand:
    """Sends mouse and key events to the window, or to the menu or dialog in front of it."""

    def click(self, widget, position, button):
        window = widget.window()
        QTest.mouseClick(window.windowHandle(), button, pos=widget.mapTo(window, position))
        QCoreApplication.processEvents()

    def press(self, key):
        combination = QKeySequence(key.replace("Enter", "Return"))[0]
        QTest.keyClick(self._focus(), combination.key(), combination.keyboardModifiers())

    def type(self, text):
        QTest.keyClicks(self._focus(), text)

    def _focus(self):
        return QApplication.focusWidget() or QApplication.activeWindow()


@pytest.fixture(autouse=True)
def as_if_typed(monkeypatch):
    """Let commands run in the project's folder, and open their window without a display."""
    monkeypatch.chdir(ROOT)
    monkeypatch.setattr("emulators.ui.cli.stepping.step.can_open_window", lambda *_: True)


def events_of(session):
    return [(event.kind, event.time, event.text) for event in session.events]


def test_every_lecture_has_a_scene_that_leads_to_a_key_moment():
    assert list(SCENES) == [lecture.number for lecture in BUILTIN_COURSE.valid_lectures()]
    for scene in SCENES.values():
        assert any(isinstance(cue, KeyMoment) for cue in scene.cues), scene.lecture


@pytest.mark.slow
@pytest.mark.parametrize("lecture", SCENES)
def test_a_scene_shows_what_the_guide_says_and_replays_from_its_file(lecture, tmp_path):
    path = tmp_path / "scene.jsonl"

    def play(window):
        player = ScenePlayer(window, QtHand())
        for cue in SCENES[lecture].cues:
            player.play(cue)
        player.play(Press("Enter"))
        assert window.session.snapshot.ended
        assert window.session.snapshot.step.failure is None

        window.session.request("save", str(path))
        settled(window.session)
        replay = started(window.session.config, path)
        replayed_events = events_of(replay)
        assert replay.close()
        assert replayed_events == events_of(window.session)

    arguments = SCENES[lecture].arguments
    if lecture == 9:  # its reducers write files, and so do those of tests that run meanwhile
        arguments += ("--set", f"RESULTS_FOLDER={tmp_path}")
    use_window(arguments, play)


@pytest.mark.slow
@pytest.mark.parametrize(
    "cue",
    [
        Headline("Device 0 sends…"),
        Annotation("pongs", ("2 of 2",)),
        KeyMoment("Device 0 has all its pongs"),
        Choose("Submit X", "device 0"),
        Choose("Crash", "server 0"),
    ],
)
def test_a_scene_fails_where_the_window_differs_from_its_text(cue):
    with pytest.raises(SceneError):
        use_window(SCENES[0].arguments, lambda window: ScenePlayer(window, QtHand()).play(cue))


def test_cues_are_read_in_the_order_of_the_text():
    cues = read_cues("1. Press C twice, and choose *Crash* at\n   chunk server 2. **Ask:** Why?")
    assert cues == [Press("C", 2), Choose("Crash", "chunk server 2")]


def test_an_instruction_that_nothing_would_play_is_an_error():
    with pytest.raises(ValueError, match="no cue covers"):
        read_cues("Click *Heal* on the red line.")
