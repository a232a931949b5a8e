"""The space-time diagram in the window: how it moves, and what can be done in it."""

from dataclasses import replace

import msgspec
import pytest
from PyQt6.QtCore import QPoint, QPointF, Qt
from PyQt6.QtGui import QWheelEvent
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication

from emulators.engine.events.causality import (
    concurrent,
    happened_before,
    lamport_clocks,
    vector_clocks,
)
from emulators.engine.scenarios.network import Network
from emulators.execution.runs.run import prepared
from tests.framework.ui.window.pictures import SimilarPicture, photograph, set_font
from tests.framework.ui.window.window_helpers import (
    TALK,
    sending,
    settled,
    show_network,
)
from tests.framework.views.visualization.diagram_defects import defects
from tests.framework.views.visualization.diagrams import DISTANT, build_relation_lookup
from tests.framework.views.visualization.sentence_facts import list_numbers

Key = Qt.Key
LEFT = Qt.MouseButton.LeftButton
MANY = TALK.replace("range(5)", "range(14)")
"""Each device sends a message to the next one in each of fourteen rounds."""


@pytest.fixture
def at(opened):
    """Open a window that stands after some steps of a program."""

    def at(steps, source=MANY, devices=5, **options):
        shown = show_network(opened(source, devices=devices, **options))
        go(shown, steps)
        return shown

    return at


def go(shown, steps):
    shown.session.request("go_to", steps)
    settled(shown.session)


def press(view, *keys):
    for key in keys:
        QTest.keyClick(view, key)


def painted(shown):
    shown.spacetime.grab()
    return shown.spacetime.picture


def relations(shown):
    relation = build_relation_lookup(shown.session.history, shown.session.selected_row)
    return {row: relation(row) if relation else "" for row in painted(shown).points}


def pixel(shown, x, y):
    return QPoint(round(x * shown.spacetime.em), round(y * shown.spacetime.em))


def place_of(shown, row):
    return pixel(shown, *painted(shown).points[row])


def labels(shown):
    return [shape.text for shape in painted(shown).labels.shapes if shape.text]


def test_messages_are_arrows_with_their_fates(at):
    network = Network.parse({"corrupt": [{"probability": 1}]})
    shown = at(3, sending((0, 1, "a"), (1, 2, "b"), (2, 0, "c")), 3, network=network)
    shown.session.request("act", "drop", 2)
    shown.session.request("act", "pick", 1)
    shown.session.step()
    settled(shown.session)
    picture = painted(shown)
    view = shown.spacetime.compute_grid()
    fates = {line.arrow.message: line.fate for line in picture.lines}
    assert fates == {1: "received", 2: "lost", 3: "flying"}
    lines = {line.arrow.message: line for line in picture.lines}
    assert (lines[1].tail.y, lines[1].tip.y) == (view.device_to_y(0), view.device_to_y(1))
    assert (
        view.device_to_y(1) < lines[2].tip.y < view.device_to_y(2)
    )  # a lost one ends between the lanes
    changed = [event.row for event in shown.session.events if event.kind == "corrupt"]
    assert [view.y_to_device(picture.points[row].y) for row in changed] == [0, 1, 2]


@pytest.mark.slow
def test_clocks_past_and_future_are_those_of_the_trace(at):
    shown = at(90)
    with prepared(replace(shown.session.config, type="sync"), quiet=True, trace=True) as run:
        run.go()
    rows = shown.session.events
    trace = list(run.trace)[: len(rows)]
    clocks = list(vector_clocks(trace))
    assert [shown.session.history.compute_clock("vector", row.row) for row in rows] == clocks
    lamport = [shown.session.history.compute_clock("lamport", row.row) for row in rows]
    assert lamport == list(lamport_clocks(trace))
    shown.spacetime.show_all()
    for selected in (70, 30, 80):
        shown.session.select(selected)
        for row, relation in relations(shown).items():
            row_clock = clocks[row]
            selected_clock = clocks[selected]
            expected = {
                "selected": row == selected,
                "past": happened_before(row_clock, selected_clock),
                "future": happened_before(selected_clock, row_clock),
                "concurrent": row != selected and concurrent(row_clock, selected_clock),
            }
            assert [name for name, holds in expected.items() if holds] == [relation]


@pytest.mark.slow
def test_what_a_person_does_is_in_nobodys_past(at):
    shown = at(3)
    for kind in ("pick", "drop"):
        shown.session.request("act", kind, 1)
    settled(shown.session)
    last = len(shown.session.events) - 1
    shown.session.select(last)
    assert [shown.session.history.compute_clock("lamport", row) for row in (last - 1, last)] == [
        0,
        0,
    ]
    assert set(relations(shown).values()) == {""}


@pytest.mark.slow
def test_wherever_one_goes_the_diagram_is_the_same_as_when_one_came_by(at):
    shown = at(0, network=Network.load("chaos"))
    places = (20, 45, 70, 30, 70, 20, 45)
    seen = {}
    for place in places:
        go(shown, place)
        history = shown.session.history
        rows = range(len(shown.session.events))
        clocks = [history.compute_clock("vector", row) for row in rows]
        now = repr((history.rows, history.arrows, clocks, history.spans, painted(shown).shapes))
        assert seen.setdefault(place, now) == now
        assert len(rows) - 5 <= max(relations(shown))
    assert shown.spacetime.follow


@pytest.mark.slow
def test_all_arrows_in_sight_are_there(at):
    shown = at(115)
    view = shown.spacetime
    for left in (0, 300, 900):
        view.horizontalScrollBar().setValue(left)
        grid = view.compute_grid()
        found = {line.arrow.message for line in painted(shown).lines}
        for arrow in shown.session.history.arrows:
            end = arrow.start if arrow.end is None else arrow.end
            is_outside = grid.row_to_x(arrow.start) >= grid.width or grid.row_to_x(end) <= grid.left
            assert arrow.message in found or is_outside


@pytest.mark.slow
def test_a_click_selects_an_event_or_a_device_and_nothing_deselects(at):
    shown = at(60)
    session = shown.session
    view = shown.spacetime
    row = painted(shown).find_row_at(list(painted(shown).points.values())[-4])
    QTest.mouseClick(view.viewport(), LEFT, pos=place_of(shown, row))
    assert session.selected_row == row
    beside = QPoint(view.viewport().width() - 2, 2)
    QTest.mouseClick(view.viewport(), LEFT, pos=beside)
    assert (session.selected_row, set(relations(shown).values())) == (-1, {""})
    QTest.mouseClick(
        view.viewport(), LEFT, pos=pixel(shown, 0.5, view.compute_grid().device_to_y(3))
    )
    assert session.selected_device == 3


@pytest.mark.slow
def test_selecting_elsewhere_brings_an_event_into_sight(at):
    source = sending((90, 95, "far"), *((n % 9, 1, "") for n in range(60)))
    shown = at(100, source, 100)
    row = next(row for row in shown.session.events if row.device == 90)
    shown.session.select(row.row)
    assert row.row in relations(shown)
    assert 90 in painted(shown).grid.lanes
    assert row.text in shown.spacetime.accessibleDescription()


@pytest.mark.slow
def test_selecting_an_old_event_scrolls_back_to_it(at):
    shown = at(110)
    shown.session.select(2)
    assert 2 in painted(shown).points
    assert not shown.spacetime.follow


@pytest.mark.slow
def test_repeated_clicks_select_each_event_of_a_point(at):
    shown = at(3, sending((0, 1, ""), (0, 2, ""), (0, 3, "")), 4)
    place = place_of(shown, 1)
    selected = []
    for _ in range(4):
        QTest.mouseClick(shown.spacetime.viewport(), LEFT, pos=place)
        painted(shown)
        selected.append(shown.session.selected_row)
    assert selected == [1, 2, 3, 1]


@pytest.mark.slow
def test_a_click_on_the_head_of_a_message_in_transit_opens_its_menu(at):
    shown = at(2, sending((0, 1, "a"), (0, 2, "b")), 3)
    line = painted(shown).lines[0]
    QTest.mouseClick(shown.spacetime.viewport(), LEFT, pos=pixel(shown, *line.tip))
    menu = QApplication.activePopupWidget()
    menu.close()
    assert menu.actions()
    assert shown.session.selected_message == line.arrow.message


@pytest.mark.slow
def test_shift_and_return_go_to_the_selected_event(at):
    shown = at(20)
    shown.session.select(3)
    QTest.keyClick(shown.spacetime, Key.Key_Return, Qt.KeyboardModifier.ShiftModifier)
    settled(shown.session)
    assert shown.session.snapshot.step.event == 3


@pytest.mark.slow
def test_the_focus_of_the_keyboard_is_visible(at):
    shown = at(5)
    shown.activateWindow()
    QApplication.processEvents()
    shown.spacetime.clearFocus()
    before = shown.spacetime.grab().toImage()
    shown.spacetime.setFocus(Qt.FocusReason.TabFocusReason)
    assert shown.spacetime.grab().toImage() != before


@pytest.mark.slow
def test_the_keyboard_goes_from_event_to_event(at):
    shown = at(3, sending((0, 2, ""), (1, 0, ""), (2, 0, "")), 3)
    for key, row in ((Key.Key_Left, 3), (Key.Key_Left, 2), (Key.Key_Down, 3), (Key.Key_Up, 2)):
        press(shown.spacetime, key)
        assert shown.session.selected_row == row


@pytest.mark.slow
def test_zooming_keeps_what_is_under_the_mouse(at):
    view = at(110).spacetime
    view.horizontalScrollBar().setValue(300)
    before = view.compute_grid().axis.x_to_position(400 / view.em)
    place = QPointF(400, 100)
    for turned in (120, 240, -120, -240):
        event = QWheelEvent(
            place, view.mapToGlobal(place), QPoint(), QPoint(0, turned), Qt.MouseButton.NoButton,
            Qt.KeyboardModifier.ControlModifier, Qt.ScrollPhase.NoScrollPhase, False,
        )  # fmt: skip
        QApplication.sendEvent(view.viewport(), event)
        assert view.compute_grid().axis.x_to_position(400 / view.em) == pytest.approx(
            before, abs=0.05
        )


@pytest.mark.slow
def test_zooming_out_shows_everything_and_too_many_arrows_as_densities(at):
    shown = at(2400, TALK.replace("range(5)", "range(250)"), 5, max_rounds=300)
    press(shown.spacetime, Key.Key_0)
    assert painted(shown).is_dense
    assert shown.spacetime.horizontalScrollBar().maximum() <= 1
    shown.session.select(40)
    assert list(painted(shown).points) == [40]
    press(shown.spacetime, *[Key.Key_Plus] * 20)
    assert not painted(shown).is_dense


@pytest.mark.slow
def test_dragging_pans_and_who_looks_elsewhere_is_left_alone(at):
    shown = at(80)
    view = shown.spacetime
    bar = view.horizontalScrollBar()
    before = view.horizontalScrollBar().value()
    QTest.mousePress(view.viewport(), LEFT, pos=QPoint(300, 200))
    QTest.mouseMove(view.viewport(), QPoint(420, 200))
    QTest.mouseRelease(view.viewport(), LEFT, pos=QPoint(420, 200))
    assert (bar.value(), view.follow) == (before - 120, False)
    go(shown, 100)
    assert bar.value() == before - 120
    view.set_follow(True)
    assert bar.value() == bar.maximum()


@pytest.mark.slow
def test_a_double_click_goes_to_the_event(at):
    shown = at(80)
    row = next(row for row in painted(shown).points if shown.session.events[row].kind == "receive")
    shown.session.select(row)
    QTest.mouseDClick(shown.spacetime.viewport(), LEFT, pos=place_of(shown, row))
    settled(shown.session)
    assert shown.session.events[-1].row == row


@pytest.mark.slow
def test_hovering_and_clocks_tell_more_of_an_event(at, snapshot):
    shown = at(2, sending((0, 1, "x" * 200)), 2)
    view = shown.spacetime
    tip = view.format_tooltip(QPointF(place_of(shown, 1)))
    assert "x" * 200 in tip
    clock = view.describe_event(1).splitlines()[-1]
    assert (clock in tip, list_numbers(clock)) == (True, [1])
    assert clock == snapshot
    assert view.format_tooltip(QPointF(700, 2)) == ""
    for kind, clocks in (("none", []), ("lamport", ["1", "2"]), ("vector", ["1·0", "1·1"])):
        view.show_clocks(kind)
        assert [text for text in labels(shown) if text[0].isdigit()][::-1] == clocks
    with pytest.raises(ValueError, match="physical"):
        view.show_clocks("physical")


@pytest.mark.slow
def test_clocks_cover_neither_each_other_nor_what_messages_say(at):
    shown = at(100)
    shown.spacetime.show_clocks("vector")
    picture = painted(shown)
    assert sum("·" in text for text in labels(shown)) > 5
    assert defects(picture.shapes, picture.grid.width, picture.grid.height) == []


@pytest.mark.slow
def test_a_larger_window_shows_more_events(at):
    shown = at(100)
    before = len(painted(shown).points)
    shown.resize(2560, 1080)
    assert len(painted(shown).points) > before


@pytest.mark.slow
def test_a_failure_unfolds_at_its_place_by_a_click_or_a_key_and_folds_again(at):
    shown = at(110)
    session = shown.session
    view = shown.spacetime
    step = msgspec.structs.replace(
        session.snapshot.step, failure=DISTANT.steps[-1].failure, is_focused=True
    )
    session.snapshot = replace(session.snapshot, step=step)
    view.setParent(None)
    view.resize(260, 400)  # too narrow for the causes
    view.show()
    strip = QPoint(100, view.viewport().height() - 15)
    for unfold in (
        lambda: press(view, Key.Key_0),
        lambda: QTest.mouseClick(view.viewport(), LEFT, pos=strip),
    ):
        assert painted(shown).grid.is_fitted
        unfold()
        assert not painted(shown).grid.is_fitted
        assert 106 in painted(shown).points
        QTest.mouseClick(view.viewport(), LEFT, pos=strip)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["light", "dark"])
def test_it_looks_as_it_did(at, name, tmp_path, snapshot):
    shown = at(90)
    view = shown.spacetime
    view.setParent(None)
    set_font(view)
    view.resize(800, 500)
    shown.session.set_theme(name)
    shown.session.select(70)
    view.show_clocks("lamport")
    view.show()
    assert photograph(view, tmp_path) == snapshot.use_extension(SimilarPicture)
