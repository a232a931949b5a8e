"""Bookmarks in the window: typing captions, the clicker, the slider, saving, and slides."""

import re

import pytest
from PyQt6.QtCore import QCoreApplication, QPoint, Qt
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QFileDialog, QMessageBox

from emulators.ui.window.slides import SLIDE_SIZE
from emulators.ui.window.views.bookmark_menu import BookmarkMenu
from tests.framework.ui.window.window_helpers import go_to, press, settled, wait

Key = Qt.Key
Buttons = QMessageBox.StandardButton


def type_caption(shown, step, text, answer=""):
    go_to(shown, step)
    shown.actions_table["bookmark"].trigger()
    QTest.keyClicks(shown.editor.caption_field, text)
    QTest.keyClicks(shown.editor.answer_field, answer)


@pytest.fixture
def shown(opened):
    shown = opened()
    for caption in ((3, "It <b>begins</b>."), (8, "Who is next?", "Device 1.")):
        type_caption(shown, *caption)
        QTest.keyClick(shown.editor.caption_field, Key.Key_Return)
    go_to(shown, 12)
    go_to(shown, 0)
    yield shown
    shown.close()
    if shown.isVisible():
        answer(shown, Buttons.Discard)


def answer(shown, button):
    (box,) = (box for box in shown.findChildren(QMessageBox) if box.isVisible())
    box.button(button).click()
    settled(shown.session)


def request(shown, *words):
    shown.session.request(*words)
    settled(shown.session)


def told(shown, key):
    press(shown, key)
    return shown.session.snapshot.position, shown.headline.caption


def captions(shown):
    return {caption.step: caption.text for caption in shown.session.snapshot.captions}


def test_the_clicker_goes_from_bookmark_to_bookmark_and_back_the_same_way(shown, snapshot):
    there = [told(shown, Key.Key_PageDown) for _ in range(5)]
    assert [position for position, _ in there] == [3, 8, 8, 8, 8]
    assert there[4] == there[2]
    assert shown.banner.text == snapshot
    assert there[0][1] == "It <b>begins</b>."
    assert "Device 1." in there[2][1]
    assert [told(shown, Key.Key_PageUp) for _ in range(2)] == there[1::-1]


@pytest.mark.slow
def test_the_clicker_goes_back_to_the_nearest_bookmark(shown):
    go_to(shown, 12)
    assert told(shown, Key.Key_PageUp)[0] == 8


@pytest.mark.slow
def test_space_takes_single_steps_between_bookmarks(shown):
    assert told(shown, Key.Key_Space)[0] == 1


@pytest.mark.slow
def test_play_stops_at_each_bookmark(shown):
    for step in (3, 8):
        shown.session.run(0)
        settled(shown.session)
        assert shown.session.snapshot.position == step


@pytest.mark.slow
def test_a_caption_is_kept_at_its_step_when_the_run_moves_while_it_is_typed(shown):
    type_caption(shown, 5, "Half a")
    go_to(shown, 6)
    settled(shown.session)
    assert (captions(shown)[5], shown.editor.isVisible()) == ("Half a", False)


@pytest.mark.slow
def test_escape_leaves_a_caption_as_it_was_and_remove_takes_the_bookmark_away(shown):
    type_caption(shown, 3, " Or not")
    QTest.keyClick(shown.editor.caption_field, Key.Key_Escape)
    go_to(shown, 8)
    shown.actions_table["unbookmark"].trigger()
    settled(shown.session)
    assert captions(shown) == {3: "It <b>begins</b>."}


@pytest.mark.slow
def test_a_bookmark_that_a_fork_leaves_behind_is_mentioned_and_listed(shown, snapshot):
    go_to(shown, 5)
    request(shown, "act", "crash", 1)
    assert list(captions(shown)) == [3]
    assert shown.banner.text == snapshot
    menu = shown.findChild(BookmarkMenu)
    menu.fill()
    menu.actions()[-1].trigger()
    settled(shown.session)
    assert "Who is next?" in shown.headline.caption


@pytest.mark.slow
def test_the_slider_has_a_tick_for_each_bookmark_and_a_click_goes_there(shown):
    go_to(shown, 10)
    request(shown, "act", "crash", 1)
    slider = shown.footer.slider
    assert slider.ticks == captions(shown)
    QTest.mouseClick(slider, Qt.MouseButton.LeftButton, pos=QPoint(round(slider.step_to_x(8)), 5))
    settled(shown.session)
    assert shown.session.snapshot.position == 8


@pytest.mark.slow
def test_a_caption_and_the_lists_do_not_make_the_window_grow_beyond_a_small_screen(shown):
    shown.resize(1260, 660)
    shown.footer.remote_indicator.show()
    shown.show_queue()
    go_to(shown, 3)
    for _ in range(5):  # each layout tells the one around it
        QCoreApplication.processEvents()
    assert shown.height() == 660


@pytest.mark.slow
def test_closing_and_opening_ask_first_while_bookmarks_are_not_saved(shown, tmp_path):
    for leave in (shown.close, lambda: shown.open_run(str(tmp_path / "other.jsonl"))):
        leave()
        answer(shown, Buttons.Cancel)
        assert (shown.isVisible(), len(captions(shown))) == (True, 2)


@pytest.mark.slow
def test_who_saves_on_closing_finds_the_bookmarks_again(shown, opened, tmp_path):
    shown.close()
    answer(shown, Buttons.Save)
    shown.findChild(QFileDialog).fileSelected.emit(str(tmp_path / "run.jsonl"))
    wait(lambda: not shown.isVisible())
    again = opened()
    again.open_run(str(tmp_path / "run.jsonl"))
    settled(again.session)
    assert told(again, Key.Key_PageDown) == (3, "It <b>begins</b>.")


def exported(shown, path):
    shown.export(str(path))
    wait(path.exists)  # Writing blocks the window, so the file is then complete.
    return path


@pytest.mark.slow
def test_slides_have_a_page_for_each_bookmark_and_answer_with_text_as_text(shown, tmp_path):
    document = exported(shown, tmp_path / "run.pdf").read_bytes()
    pages = re.findall(rb"/MediaBox \[0 0 (\d+)\S* (\d+)", document)
    assert pages == [(b"960", b"540")] * 3
    assert (b"/FontFile" in document, b"/Subtype /Image" in document) == (True, False)


@pytest.mark.slow
def test_an_animation_has_a_frame_for_each_slide(shown, tmp_path):
    from PIL import Image

    with Image.open(exported(shown, tmp_path / "run.gif")) as animation:
        assert (animation.n_frames, animation.size) == (
            3,
            (SLIDE_SIZE.width(), SLIDE_SIZE.height()),
        )


@pytest.mark.slow
def test_slides_of_a_run_without_bookmarks_say_which_steps_they_show(opened, tmp_path, snapshot):
    shown = opened()
    go_to(shown, 4)
    exported(shown, tmp_path / "run.pdf")
    assert shown.banner.text == snapshot
