"""No text around the pictures is cut off or covered, at any step of the captioned runs."""

from itertools import combinations, permutations

import pytest
from PyQt6.QtCore import QPoint, QRect, QSize
from PyQt6.QtWidgets import QLabel, QPushButton

from emulators.execution.course.catalog import current_course
from emulators.ui.window.views.footer import _CONTINUE_LABEL
from emulators.ui.window.widgets.containers import TextTabs
from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE
from emulators.ui.window.widgets.text_block import TextRow
from emulators.ui.window.widgets.theme import MARGIN
from emulators.views.export.captioned_run import load_captioned_run
from tests.framework.ui.window.window_helpers import go_to, resize, settled, window

HALL = QSize(1280, 720)
SCALED = QSize(960, 540)
"""What a screen of 1920 × 1080 pixels leaves at scale 2."""
FRAMED = QSize(944, 492)
"""What is left of that for a window with a border and a title."""


def area_of(widget):
    return QRect(widget.mapTo(widget.window(), QPoint()), widget.size())


def check_text(widget):
    """Check that a label or a button has room for its text, in type that can be read."""
    if isinstance(widget, TextRow):
        assert widget.block.width <= widget.width() - 2 * MARGIN + 1, widget.text()
        assert widget.block.height <= widget.height() + 1, widget.text()
        assert min(span.size for span in widget.block.spans) >= MIN_LEGIBLE_SIZE, widget.text()
    else:
        assert widget.rect().contains(QRect(QPoint(), widget.sizeHint())), widget.text()
        assert widget.fontInfo().pixelSize() >= MIN_LEGIBLE_SIZE, widget.text()
    assert widget.parentWidget().rect().contains(widget.geometry()), widget.text()
    assert widget.window().rect().contains(area_of(widget)), widget.text()


def check_frame(shown):
    parts = (shown.header, shown.headline, shown.footer)
    widgets = [widget for part in parts for widget in part.findChildren((QLabel, QPushButton))]
    texts = [widget for widget in widgets if widget.isVisible() and widget.text()]
    for widget in texts:
        check_text(widget)
    for first, second in combinations([*texts, shown.footer.slider, shown.area], 2):
        assert not area_of(first).intersects(area_of(second)), (first, second)


def each_moment(shown):
    """Go through every step, caption and answer of a story."""
    go_to(shown, shown.session.story.steps[0].number)
    yield
    while shown.actions_table["single"].isEnabled():
        shown.actions_table["single"].trigger()
        settled(shown.session)
        yield


@pytest.mark.slow
@pytest.mark.parametrize("is_full_screen", [False, True], ids=["window", "full screen"])
@pytest.mark.parametrize("lecture", range(22))
def test_a_captioned_run_is_legible_and_its_pictures_stay_in_place(app, lecture, is_full_screen):
    shown = window(load_captioned_run(current_course()[lecture]))
    shown.network.animate(False)
    shown.actions_table["present"].setChecked(is_full_screen)
    shown.setUpdatesEnabled(False)  # it is the layout that is checked, and painting takes longest
    for size in (HALL, SCALED):
        resize(shown, size)
        places = set()
        for _ in each_moment(shown):
            check_frame(shown)
            places.add(shown.area.geometry().getRect())
        assert len(places) == 1


@pytest.mark.slow
@pytest.mark.parametrize("is_full_screen", [False, True], ids=["window", "full screen"])
def test_the_full_view_fits_at_scale_2_with_whole_words_on_its_tabs(opened, is_full_screen):
    shown = opened(checks=("termination",))
    go_to(shown, 5)
    shown.actions_table["present"].setChecked(is_full_screen)
    shown.show_side(True)
    shown.show_panel("History")
    resize(shown, SCALED)
    check_frame(shown)
    for bar in (tabs.tabBar() for tabs in shown.findChildren(TextTabs) if tabs.isVisible()):
        for index in range(bar.count()):
            needed = bar.fontMetrics().horizontalAdvance(bar.get_visible_title(index))
            assert bar.tabRect(index).left() + needed < bar.parentWidget().width()
            assert needed < bar.tabRect(index).width()


@pytest.mark.slow
def test_a_notice_leaves_the_history_free(opened):
    shown = opened()
    shown.show_side(False)
    shown.show_panel("History")
    shown.session.noted.emit("A long remark. " * 20)
    resize(shown, HALL)
    assert not area_of(shown.banner).intersects(area_of(shown.lists))


@pytest.mark.slow
@pytest.mark.parametrize("size", [SCALED, HALL], ids=["scale 2", "1280x720"])
@pytest.mark.parametrize("view", [None, "lecture", "present"])
def test_the_footer_fits_with_its_longest_labels(opened, size, view):
    shown = opened()
    if view:
        shown.actions_table[view].setChecked(True)
    footer = shown.footer
    footer.remote_indicator.show()
    footer.buttons["why"].show()
    footer.buttons["clients"].is_primary = True
    footer.buttons["clients"].setText(_CONTINUE_LABEL)
    resize(shown, size)
    assert footer.minimumSizeHint().width() <= size.width()
    footer.ask_until()
    settled(shown.session)
    assert shown.size() == size
    assert footer.until_field.width() > size.width() / 3


OPEN_PANE = {
    "details": lambda shown: shown.show_side(True),
    "answer": lambda shown: shown.session.ask(1),
    "lists": lambda shown: shown.show_panel("Events"),
}


@pytest.mark.slow
@pytest.mark.parametrize("order", list(permutations(OPEN_PANE)), ids=", ".join)
def test_a_window_at_scale_2_shows_the_newest_pane_and_stays_on_its_screen(opened, order):
    shown = opened(checks=("termination",))
    go_to(shown, 5)
    resize(shown, FRAMED)
    panes = {"details": shown.side, "answer": shown.why, "lists": shown.lists}
    for name in order:
        OPEN_PANE[name](shown)
        settled(shown.session)
        resize(shown, FRAMED)
        assert panes[name].isVisible()


@pytest.mark.slow
def test_narrow_lists_show_the_branches_and_the_texts_of_messages(opened):
    shown = opened()
    go_to(shown, 2)
    resize(shown, FRAMED)
    shown.show_panel("History")
    resize(shown, FRAMED)
    tree = shown.panels.history.tree
    assert tree.columnWidth(0) < tree.width()
    shown.show_queue()
    resize(shown, FRAMED)
    assert shown.panels.transit.horizontalScrollBar().maximum() == 0
