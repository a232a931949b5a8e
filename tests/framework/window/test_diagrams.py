"""The two diagrams of a run: what they show, how they move, and what can be done in them."""

import itertools
import math
from dataclasses import replace

import pytest
from PyQt6.QtCore import QPoint, QPointF, Qt, QVariantAnimation
from PyQt6.QtGui import QContextMenuEvent, QWheelEvent
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication, QMenu

from emulators.network.scenario import Network
from emulators.runs.run import prepared
from emulators.trace.causality import concurrent, happened_before, lamport_clocks, vector_clocks
from tests.framework.window.pictures import compare, set_font
from tests.framework.window.walking import sending, settled

Key = Qt.Key
LEFT = Qt.MouseButton.LeftButton
MANY = sending(
    *((n % 5, (3 * n + 1) % 5, f"{n}" * (1 + n % 9)) for n in range(60)), looks="leader 2"
)
"""Five devices, of which each sends twelve messages before any is received."""


@pytest.fixture
def at(opened):
    """Open a window that stands after some steps of a program."""

    def at(steps, source=MANY, devices=5, size=None, **options):
        shown = opened(source, devices=devices, **options)
        if size:
            shown.network.setParent(None)
            shown.network.resize(*size)
        go(shown, steps)
        return shown

    return at


def go(shown, steps):
    shown.session.request("go_to", steps)
    settled(shown.session)


def point(place):
    return QPoint(*map(round, place))


def press(view, *keys):
    for key in keys:
        QTest.keyClick(view, key)


# -- the network


def device(shown, index):
    return point(shown.network.picture.nodes[index].center)


def message(shown, serial):
    (pill,) = (one for one in shown.network.picture.pills if one.serial == serial)
    return point(pill.center)


def choose(shown, text, place=None, title=None):
    """Choose an entry of the menu at a place, or of what the keyboard has chosen."""
    view, reason = shown.network, QContextMenuEvent.Reason
    how = reason.Keyboard if place is None else reason.Mouse
    place = place or QPoint()
    QApplication.sendEvent(view, QContextMenuEvent(how, place, view.mapToGlobal(place)))
    (menu,) = (one for one in view.findChildren(QMenu) if one.isVisible())
    assert title is None or menu.title() == title
    next(one for one in menu.actions() if one.text().replace("&", "") == text).trigger()
    menu.close()
    settled(shown.session)


@pytest.mark.parametrize(
    ("count", "size"),
    [(3, None), (10, (500, 500)), (12, (640, 640)), (40, None), (150, (900, 600))],
)
def test_texts_cover_neither_each_other_nor_a_device(at, count, size):
    looks = "waits for 3 votes of its coterie"
    sends = [(one, (7 * one + 1) % count, "a text") for one in range(min(count, 40))]
    shown = at(len(sends), sending(*sends, looks=looks), count, size)
    found, view = shown.network.picture, shown.network
    closest = min(math.dist(a.center, b.center) for a, b in itertools.combinations(found.nodes, 2))
    assert closest > 2 * found.nodes[0].radius or found.nodes[0].radius <= 2
    texts = [node.box for node in found.nodes if node.box]
    texts += [pill.box for pill in found.pills if pill.text]
    assert not any(one.overlaps(other) for one, other in itertools.combinations(texts, 2))
    for box in texts:
        assert 0 <= box.x <= box.x + box.width <= view.width()
        assert 0 <= box.y <= box.y + box.height <= view.height()
        inside = (box.x < x < box.x + box.width and box.y < y < box.y + box.height
                  for x, y in (node.center for node in found.nodes))  # fmt: skip
        assert not any(inside)


def test_a_message_is_seen_all_the_way_and_only_moves_towards_its_receiver(at):
    shown = at(0, sending(*((n % 2, 1 - n % 2, "REQUEST") for n in range(12))), 2)
    before: dict[int, float] = {}
    nearer = []  # to who sends it, or has received it
    for _ in range(20):
        go(shown, shown.session.snapshot.position + 1)
        found, event = shown.network.picture, shown.session.events[-1]
        (large,) = (one for one in found.pills if one.current)
        ends = [math.dist(large.center, node.center) for node in found.nodes]
        nearer.append(ends[1 - event.device] - ends[event.device])
        others = [one for one in found.pills if not one.current]
        assert not any(one.spot.overlaps(large.box) for one in others)
        away = {
            one.serial: math.dist((one.spot.x, one.spot.y), found.nodes[one.destination].center)
            for one in others
        }
        assert all(away[one] <= before[one] + 0.1 for one in away if one in before)
        before = away
    assert min(nearer) > -1
    assert nearer[0] > 50


def test_hovering_tells_everything(at):
    long = "<b>" + "x" * 100
    shown = at(3, sending((0, 2, long), (3, 2, long), looks="a < b"), 4)
    (waiting,) = shown.session.waiting
    text = shown.network.tip_at(QPointF(message(shown, waiting.serial)))
    assert "&lt;b&gt;" + "x" * 100 in text
    assert "can be received now" in text
    assert "a &lt; b" in shown.network.tip_at(QPointF(device(shown, 0)))
    assert shown.network.tip_at(QPointF(1, 1)) == ""


def test_a_click_delivers_a_message_and_the_menus_offer_what_can_be_done(at):
    shown = at(4, sending(*((n, (n + 2) % 4, "Hello") for n in range(4))), 4)
    session = shown.session
    for text, kind in (("Deliver this message next", "pick"), ("Delay", "delay"), ("Lose", "lose")):
        choose(shown, text, message(shown, 1))
        assert (session.events[-1].kind, session.events[-1].message) == (kind, 1)
    QTest.mouseClick(shown.network, LEFT, pos=message(shown, 3))
    settled(session)
    assert (session.events[-1].kind, session.events[-1].message) == ("receive", 3)
    for text, kind in (("Crash", "crash"), ("Restart", "restart")):
        choose(shown, text, device(shown, 3))
        assert (session.events[-1].kind, session.events[-1].device) == (kind, 3)
    choose(shown, "Inspect", device(shown, 3))
    assert session.selected_device == 3


def test_the_keyboard_reaches_devices_and_messages(at):
    shown = at(3, sending((0, 2, "one"), (0, 2, "two"), (1, 3, "x")), 4)
    view, session = shown.network, shown.session
    for key, wanted in (
        (Key.Key_Right, 0),
        (Key.Key_Right, 1),
        (Key.Key_Left, 0),
        (Key.Key_Left, 3),
    ):
        press(view, key)
        assert session.selected_device == wanted
    choose(shown, "Inspect", title="Device 3")
    for key, wanted in ((Key.Key_Down, 1), (Key.Key_Down, 2), (Key.Key_Up, 1)):
        press(view, key)
        assert session.selected_message == wanted
    assert "one" in view.accessibleDescription()
    choose(shown, "Lose")
    assert (session.events[-1].kind, session.events[-1].message) == ("lose", 1)


def test_a_device_can_be_dragged_elsewhere_and_back(at):
    shown = at(1)
    before, way = device(shown, 3), QPoint(60, 40)
    QTest.mousePress(shown.network, LEFT, pos=before)
    QTest.mouseMove(shown.network, before + way)
    QTest.mouseRelease(shown.network, LEFT, pos=before + way)
    assert (device(shown, 3) - before, shown.session.selected_device) == (way, 3)
    shown.network.arrange("circle")
    assert device(shown, 3) == before


def test_a_click_on_a_link_cuts_it(at):
    shown = at(1)
    middle = (device(shown, 3) + device(shown, 4)) / 2
    QTest.mouseClick(shown.network, LEFT, pos=middle)
    settled(shown.session)
    assert (shown.session.events[-1].kind, shown.session.snapshot.splits) == (
        *("partition", (((3,), (4,)),)),
    )
    QTest.mouseClick(shown.network, LEFT, pos=QPoint(2, 2))  # where there is nothing
    settled(shown.session)
    assert shown.session.events[-1].kind == "partition"


@pytest.mark.parametrize("layout", ["circle", "line", "star", "grid", "unknown"])
def test_devices_stand_apart_in_every_arrangement(at, layout):
    shown = at(0, devices=7)
    shown.network.arrange(layout)
    places = {node.center for node in shown.network.picture.nodes}
    assert len(places) == 7
    assert all(0 <= x <= shown.network.width() for x, _ in places)
    assert all(0 <= y <= shown.network.height() for _, y in places)


def test_devices_stand_where_the_network_has_them(at):
    line = at(0, devices=3, network=Network.parse({"topology": "line"})).network.picture.nodes
    assert line[0].center.x < line[1].center.x < line[2].center.x
    assert len({node.center.y for node in line}) == 1


def test_zoom_keeps_the_view_filled(at):
    view = at(1).network
    press(view, *[Key.Key_Plus] * 30)
    assert view._transform().map(QPointF(0, 0)).x() <= 0
    assert view._transform().m11() == 8
    view.zoom(0)
    assert view._transform().isIdentity()


def test_only_single_steps_are_seen_moving(at):
    shown, seen = at(0), []
    for act in (
        shown.session.step,
        lambda: shown.session.request("go_to", 9),
        lambda: (shown.actions_table["motion"].trigger(), shown.session.step()),
    ):
        act()
        settled(shown.session)
        seen.append(shown.network.motion.state() == QVariantAnimation.State.Running)
    assert seen == [True, False, False]


# -- the space-time diagram


def painted(shown):
    shown.spacetime.grab()
    return shown.spacetime.picture


def relations(shown):
    return {mark.row: mark.relation for mark in painted(shown).marks}


def place_of(shown, row):
    (mark,) = (one for one in painted(shown).marks if one.row == row)
    return point(mark.center)


def test_messages_are_arrows_with_their_fates(at):
    network = Network.parse({"corrupt": [{"probability": 1}]})
    shown = at(3, sending((0, 1, "a"), (1, 2, "b"), (2, 0, "c")), 3, network=network)
    shown.session.request("act", "drop", 2)
    shown.session.request("act", "pick", 1)
    shown.session.step()
    settled(shown.session)
    picture, view = painted(shown), shown.spacetime.view()
    fates = {line.arrow.message: line.arrow.fate for line in picture.lines}
    assert fates == {1: "received", 2: "lost", 3: "flying"}
    lines = {line.arrow.message: line for line in picture.lines}
    assert (lines[1].tail.y, lines[1].tip.y) == (view.y(0), view.y(1))
    assert view.y(1) < lines[2].tip.y < view.y(2)  # a lost one ends between the lanes
    assert [mark.device for mark in picture.marks if mark.kind == "corrupt"] == [0, 1, 2]


def test_clocks_past_and_future_are_those_of_the_trace(at):
    shown = at(90)
    with prepared(replace(shown.session.config, type="sync"), quiet=True, trace=True) as run:
        run.go()
    rows = shown.session.events
    trace = list(run.trace)[: len(rows)]
    clocks = list(vector_clocks(trace))
    assert [shown.session.history.clock("vector", row.row) for row in rows] == clocks
    lamport = [shown.session.history.clock("lamport", row.row) for row in rows]
    assert lamport == list(lamport_clocks(trace))
    shown.spacetime.show_all()
    for selected in (70, 30, 80):
        shown.session.select(selected)
        for row, relation in relations(shown).items():
            one, other = clocks[row], clocks[selected]
            expected = {
                "selected": row == selected,
                "past": happened_before(one, other),
                "future": happened_before(other, one),
                "concurrent": row != selected and concurrent(one, other),
            }
            assert [name for name, holds in expected.items() if holds] == [relation]


def test_what_a_person_does_is_in_nobodys_past(at):
    shown = at(3)
    for kind in ("pick", "drop"):
        shown.session.request("act", kind, 1)
    settled(shown.session)
    last = len(shown.session.events) - 1
    shown.session.select(last)
    assert [shown.session.history.clock("lamport", row) for row in (last - 1, last)] == [0, 0]
    assert set(relations(shown).values()) == {""}


TIMES = [("split", None), ("rounds", None), ("crashed", 0), ("ended", 0)]
"""What lasts for a while, of the network or of a device."""


def test_wherever_one_goes_the_diagram_is_the_same_as_when_one_came_by(at):
    shown = at(0, network=Network.load("chaos"))
    places, seen = (20, 45, 70, 30, 70, 20, 45), {}
    for place in places:
        go(shown, place)
        history, rows = shown.session.history, range(len(shown.session.events))
        clocks = [history.clock("vector", row) for row in rows]
        spans = [history.times(*what, 0, 999) for what in TIMES]
        now = repr((history.rows, history.arrows, clocks, spans))
        assert seen.setdefault(place, now) == now
        assert len(rows) - 5 <= max(relations(shown))
    assert shown.spacetime.follow


def test_all_arrows_in_sight_are_there(at):
    shown = at(115)
    view = shown.spacetime
    for left in (0, 300, 900):
        view.horizontalScrollBar().setValue(left)
        seen = view.view()
        first, last = seen.row(seen.gutter), seen.row(seen.width)
        found = {line.arrow.message for line in painted(shown).lines}
        for arrow in shown.session.history.arrows:
            end = arrow.start if arrow.end is None else arrow.end
            assert arrow.message in found or arrow.start > last or end < first


def test_a_click_selects_an_event_or_a_device_and_nothing_deselects(at):
    shown = at(60)
    session, view = shown.session, shown.spacetime
    row = painted(shown).marks[-4].row
    QTest.mouseClick(view.viewport(), LEFT, pos=place_of(shown, row))
    assert session.selected_row == row
    beside = QPoint(view.viewport().width() - 2, round(view.view().header) + 1)
    QTest.mouseClick(view.viewport(), LEFT, pos=beside)
    assert (session.selected_row, set(relations(shown).values())) == (-1, {""})
    QTest.mouseClick(view.viewport(), LEFT, pos=QPoint(6, round(view.view().y(3))))
    assert session.selected_device == 3


def test_selecting_elsewhere_brings_an_event_into_sight(at):
    source = sending((90, 95, "far"), *((n % 9, 1, "") for n in range(60)))
    shown = at(100, source, 100)
    row = next(row for row in shown.session.events if row.device == 90)
    shown.session.select(row.row)
    assert row.row in relations(shown)
    assert 90 in painted(shown).devices
    assert not shown.spacetime.follow
    assert row.text in shown.spacetime.accessibleDescription()


def test_the_keyboard_goes_from_event_to_event(at):
    shown = at(3, sending((0, 2, ""), (1, 0, ""), (2, 0, "")), 3)
    for key, row in ((Key.Key_Left, 3), (Key.Key_Left, 2), (Key.Key_Down, 3), (Key.Key_Up, 2)):
        press(shown.spacetime, key)
        assert shown.session.selected_row == row


def test_zooming_keeps_what_is_under_the_mouse(at):
    view = at(110).spacetime
    view.horizontalScrollBar().setValue(700)
    before, place = view.view().row(400), QPointF(400, 100)
    for turned in (120, 240, -120, -240):
        event = QWheelEvent(
            place, view.mapToGlobal(place), QPoint(), QPoint(0, turned), Qt.MouseButton.NoButton,
            Qt.KeyboardModifier.ControlModifier, Qt.ScrollPhase.NoScrollPhase, False,
        )  # fmt: skip
        QApplication.sendEvent(view.viewport(), event)
        assert view.view().row(400) == pytest.approx(before, abs=0.2)


def test_zooming_out_shows_everything_and_too_many_arrows_as_densities(at):
    shown = at(2400, sending(*((n % 5, (n + 1) % 5, "") for n in range(1200))), 5)
    press(shown.spacetime, Key.Key_0)
    assert painted(shown).dense
    assert shown.spacetime.horizontalScrollBar().maximum() <= 1
    shown.session.select(40)
    assert [mark.row for mark in painted(shown).marks] == [40]
    press(shown.spacetime, *[Key.Key_Plus] * 20)
    assert not painted(shown).dense


def test_dragging_pans_and_who_looks_elsewhere_is_left_alone(at):
    shown = at(80)
    view = shown.spacetime
    bar, before = view.horizontalScrollBar(), view.horizontalScrollBar().value()
    QTest.mousePress(view.viewport(), LEFT, pos=QPoint(300, 200))
    QTest.mouseMove(view.viewport(), QPoint(420, 200))
    QTest.mouseRelease(view.viewport(), LEFT, pos=QPoint(420, 200))
    assert (bar.value(), view.follow) == (before - 120, False)
    go(shown, 100)
    assert bar.value() == before - 120
    view.set_follow(True)
    assert bar.value() == bar.maximum()


def test_a_double_click_goes_to_the_event(at):
    shown = at(80)
    row = next(mark.row for mark in painted(shown).marks if mark.kind == "receive")
    QTest.mouseDClick(shown.spacetime.viewport(), LEFT, pos=place_of(shown, row))
    settled(shown.session)
    assert shown.session.events[-1].row == row


def test_hovering_and_clocks_tell_more_of_an_event(at):
    shown = at(2, sending((0, 1, "x" * 200)), 2)
    view = shown.spacetime
    tip = view.tip_at(QPointF(place_of(shown, 1)))
    assert "x" * 200 in tip
    assert "Lamport clock 1" in tip
    assert view.tip_at(QPointF(700, 300)) == ""
    view.zoom(3)
    view.horizontalScrollBar().setValue(0)
    for kind, labels in (("none", ["", ""]), ("lamport", ["1", "2"]), ("vector", ["1 0", "1 1"])):
        view.show_clocks(kind)
        assert [mark.label for mark in painted(shown).marks] == labels
    with pytest.raises(ValueError, match="there are no 'physical' clocks"):
        view.show_clocks("physical")


def test_what_messages_say_covers_no_clock_and_no_other_message(at):
    shown = at(100)
    shown.spacetime.show_clocks("lamport")
    picture = painted(shown)
    labels = [box for _, box, _ in picture.labels(-1, shown.session.last_message.message)]
    boxes = labels + [mark.box for mark in picture.marks if mark.box]
    assert labels
    assert not any(one.overlaps(other) for one in labels for other in boxes if one is not other)


def test_the_diagram_and_the_banner_grow_with_the_window(at):
    shown = at(5)
    before = shown.spacetime.view().column
    shown.resize(1920, 1080)
    assert shown.spacetime.view().column > 1.2 * before
    assert shown.banner.label.font().pointSizeF() == shown.spacetime.font().pointSizeF()


def test_clocks_do_not_overlap(at):
    shown = at(100)
    shown.spacetime.show_clocks("vector")
    ends: dict[tuple[int, bool], float] = {}
    width = shown.spacetime.fontMetrics().averageCharWidth() / 2
    for mark in painted(shown).marks:
        if mark.label:
            assert ends.get((mark.device, mark.below), 0) <= mark.center.x
            ends[mark.device, mark.below] = mark.center.x + width * len(mark.label)
    assert ends


@pytest.mark.parametrize("name", ["light", "dark"])
@pytest.mark.parametrize("diagram", ["network", "spacetime"])
def test_it_looks_as_it_did(at, name, diagram, tmp_path):
    shown = at(90)
    view = getattr(shown, diagram)
    view.setParent(None)
    set_font(view)
    view.resize(800, 500)
    shown.session.set_theme(name)
    shown.session.select(70)
    if diagram == "spacetime":
        view.show_clocks("lamport")
    view.show()
    compare(view, f"{diagram}-{name}", tmp_path)
