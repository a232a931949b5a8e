"""A story in the window: from caption to caption, with no program behind it."""

import pytest
from msgspec.structs import replace
from PyQt6.QtCore import Qt

from emulators.execution.course.catalog import current_course
from emulators.ui.window.model.story_player import StoryPlayer
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.export.saved_run import load_story
from emulators.views.visualization.story import Caption
from tests.framework.ui.window.window_helpers import (
    Heard,
    config,
    go_to,
    press,
    settled,
    wait,
    window,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

pytestmark = pytest.mark.slow
Key = Qt.Key
CAPTIONS = (Caption(2, "It <b>begins</b>."), Caption(5, "Who is next?", "Device 1."))


@pytest.fixture
def shown():
    shown = window(replace(load_captioned_run(current_course()[1]), captions=CAPTIONS))
    yield shown
    assert shown.session.close()


def told(shown, key):
    press(shown, key)
    return shown.session.snapshot.position, shown.headline.caption


def is_answered_at(shown, key, step):
    """Press a key, and return whether the window then shows the answer at a step."""
    position, caption = told(shown, key)
    return position == step and "Device 1." in caption


def test_space_goes_from_caption_to_caption_and_tells_an_answer_after_its_question(shown, snapshot):
    assert told(shown, Key.Key_Space) == (2, "It <b>begins</b>.")
    position, question = told(shown, Key.Key_Space)
    assert (position, "Who is next?" in question, "Device 1" in question) == (5, True, False)
    position, answer = told(shown, Key.Key_Space)
    assert (position, "Device 1." in answer) == (5, True)
    assert (question, answer) == snapshot
    assert told(shown, Key.Key_B) == (5, question)
    assert told(shown, Key.Key_Comma)[0] == 4
    assert len(shown.session.events) == shown.session.snapshot.step.rows
    assert list(shown.footer.slider.ticks) == [2, 5]


def test_running_stops_at_a_caption(shown):
    shown.session.run(0)
    wait(lambda: shown.session.snapshot.position == 2, shown.session.moved)
    settled(shown.session)
    assert (shown.session.snapshot.position, shown.session.is_running) == (2, False)


@pytest.mark.very_slow
def test_all_that_is_offered_needs_no_program(shown, monkeypatch):
    refused = []
    monkeypatch.setattr(StoryPlayer, "_refuse", lambda *arguments: refused.append(arguments))
    assert not shown.inspector.isVisible()
    shown.session.select_device(0)
    for entry, action in shown.actions_table:
        if action.isVisible() and entry.id not in ("close", "picture") and "theme" not in entry.id:
            action.trigger()
            settled(shown.session)
            assert refused == [], entry.id


def test_a_story_is_exported_as_a_page_with_its_captions(shown, tmp_path):
    shown.export(str(tmp_path / "run.html"))
    settled(shown.session)
    assert "Who is next?" in (tmp_path / "run.html").read_text(encoding="utf-8")


def test_the_end_of_a_run_is_not_counted_as_a_step(shown):
    steps = sum(step.event >= 0 for step in shown.session.story.steps)
    assert list_numbers(shown.footer.label.text()) == [0, steps]


def list_stops_of_next_message(shown):
    """Return where N stops for device 1, from the start to the end, and the last note."""
    go_to(shown, 0)
    shown.session.select_device(1)
    notes = Heard(shown.session.noted)
    stops = []
    for _ in range(100):
        press(shown, Key.Key_N)
        stops.append(shown.session.snapshot.position)
        if shown.session.snapshot.step.is_end:
            break
    return stops, notes.values[-1:]


def test_next_message_stops_in_a_story_where_it_does_in_its_run(tmp_path):
    run = window(config(tmp_path))
    in_run = list_stops_of_next_message(run)
    run.session.request("save", str(tmp_path / "run.jsonl"))
    settled(run.session)
    story = window(load_story(tmp_path / "run.jsonl", tmp_path))
    assert in_run[0][:5] == [2, 6, 7, 12, 13]
    assert list_stops_of_next_message(story) == in_run


def test_next_message_goes_past_no_caption(shown):
    stops, _ = list_stops_of_next_message(shown)
    assert stops.count(5) == 2  # the question and its answer


def test_next_change_goes_past_no_question(shown):
    for _ in range(5):
        if "Who is next?" in told(shown, Key.Key_C)[1]:
            break
    assert shown.session.snapshot.position == 5
    assert is_answered_at(shown, Key.Key_C, 5)


def test_next_change_does_not_go_back_from_the_answer_of_the_last_step():
    story = load_captioned_run(current_course()[1])
    last_step = story.steps[-1].number
    captions = (Caption(last_step, "Who was last?", "Device 1."), Caption(last_step, "The end."))
    shown = window(replace(story, captions=captions))
    told(shown, Key.Key_Space)
    assert is_answered_at(shown, Key.Key_Space, last_step)
    assert is_answered_at(shown, Key.Key_C, last_step)
    assert shown.session.close()
