"""The network in the window: how it moves, and what can be done in it."""

import math
from html import escape

import pytest
from PyQt6.QtCore import QPoint, QPointF, Qt, QVariantAnimation
from PyQt6.QtGui import QContextMenuEvent
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication, QInputDialog, QMenu

from emulators.engine.events.wording import format_action_title
from emulators.engine.scenarios.network import Network
from emulators.views.visualization.description import NOBODY
from tests.framework.ui.window.mouse_gestures import entries, splits
from tests.framework.ui.window.pictures import SimilarPicture, photograph, set_font
from tests.framework.ui.window.window_helpers import sending, settled, show_network

Key = Qt.Key
LEFT = Qt.MouseButton.LeftButton
LAST = None
MANY = sending(
    *((n % 5, (3 * n + 1) % 5, f"{n}" * (1 + n % 9)) for n in range(60)), looks="leader 2"
)
"""Five devices, of which each sends twelve messages before any is received."""


@pytest.fixture
def at(opened):
    """Open a window that stands after some steps of a program."""

    def at(steps, source=MANY, devices=5, size=None, **options):
        shown = opened(source, devices=devices, **options)
        show_network(shown)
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


def device(shown, index):
    return point(shown.network.em * part for part in shown.network.picture.centers[index])


def spots(shown):
    """Return where each message is, by its number: its arrowhead, or else its pill."""
    pieces = [piece for piece in shown.network.picture.pieces[::-1] if piece.row >= 0]
    return {shown.session.events[piece.row].message: piece for piece in pieces}


def message(shown, serial):
    return point(shown.network.em * part for part in spots(shown)[serial].box.center)


def choose(shown, kind, place=None, title=None):
    """Choose an entry of the menu at a place, or of what the keyboard has chosen.

    It is the entry for a kind of action, or the last one for `LAST`. Return its text.
    """
    view = shown.network
    reason = QContextMenuEvent.Reason
    how = reason.Keyboard if place is None else reason.Mouse
    place = place or QPoint()
    QApplication.sendEvent(view, QContextMenuEvent(how, place, view.mapToGlobal(place)))
    (menu,) = (child for child in view.findChildren(QMenu) if child.isVisible())
    assert title is None or menu.title() == title
    items = {text.replace("&", ""): item for text, item in entries(menu).items()}
    text = list(items)[-1] if kind is LAST else format_action_title(kind)
    items[text].trigger()
    menu.close()
    settled(shown.session)
    return text


@pytest.mark.slow
def test_a_message_is_seen_all_the_way_and_only_moves_towards_its_receiver(at):
    shown = at(0, sending(*((n % 2, 1 - n % 2, "REQUEST") for n in range(12))), 2)
    before: dict[int, float] = {}
    for _ in range(20):
        go(shown, shown.session.snapshot.position + 1)
        found = spots(shown)
        centers = shown.network.picture.centers
        assert found.pop(shown.session.last_message.message).start
        away = {
            waiting.serial: math.dist(
                found[waiting.serial].box.center, centers[waiting.destination]
            )
            for waiting in shown.session.waiting
            if waiting.serial != shown.session.last_message.message
        }
        assert all(away[serial] <= before[serial] + 0.01 for serial in away.keys() & before)
        before = away


@pytest.mark.slow
def test_hovering_tells_everything(at, snapshot):
    long = "<b>" + "x" * 100
    shown = at(3, sending((0, 2, long), (3, 2, long), looks="a < b"), 4)
    (waiting,) = shown.session.waiting
    text = shown.network.format_tooltip(QPointF(message(shown, waiting.serial)))
    assert "&lt;b&gt;" + "x" * 100 in text
    assert waiting.ready
    assert escape(waiting.description) in text
    assert waiting.description.replace(long, "TEXT") == snapshot
    assert "a &lt; b" in shown.network.format_tooltip(QPointF(device(shown, 0)))
    assert shown.network.format_tooltip(QPointF(1, 1)) == ""


@pytest.mark.slow
def test_a_click_delivers_a_message_and_the_menus_offer_what_can_be_done(at, snapshot):
    shown = at(4, sending(*((n, (n + 2) % 4, "Hello") for n in range(4))), 4)
    session = shown.session
    for action, kind in (("hold", "delay"), ("drop", "lose")):
        choose(shown, action, message(shown, 1))
        assert (session.events[-1].kind, session.events[-1].message) == (kind, 1)
    QTest.mouseClick(shown.network, LEFT, pos=message(shown, 3))
    settled(session)
    assert (session.events[-1].kind, session.events[-1].message) == ("receive", 3)
    choose(shown, "pick", message(shown, 2))
    assert (session.events[-1].kind, session.events[-1].message) == ("receive", 2)
    for kind in ("crash", "restart"):
        choose(shown, kind, device(shown, 3))
        last = next(event for event in reversed(session.events) if event.kind != "lose")
        assert (last.kind, last.device) == (kind, 3)
    choose(shown, LAST, device(shown, 3))
    assert session.step_filter.device == 3
    assert choose(shown, LAST, device(shown, 3)) == snapshot
    assert session.step_filter.device == NOBODY


def test_a_partition_is_typed_and_a_menu_heals_it(at):
    shown = at(1, sending((0, 1, "one"), (0, 2, "two")), 3)
    shown.ask_command()
    (dialog,) = shown.findChildren(QInputDialog)
    dialog.setTextValue("partition 0 1 | 2")
    dialog.accept()
    settled(shown.session)
    for kind in ("heal", "pause", "resume", "isolate"):
        choose(shown, kind, device(shown, 2))
    kinds = [event.kind for event in shown.session.events[-5:]]
    assert kinds == ["partition", "heal", "pause", "resume", "partition"]


@pytest.mark.slow
def test_the_keyboard_reaches_devices_and_messages(at):
    shown = at(3, sending((0, 2, "one"), (0, 2, "two"), (1, 3, "x")), 4)
    view = shown.network
    session = shown.session
    for key, wanted in (
        (Key.Key_Right, 0),
        (Key.Key_Right, 1),
        (Key.Key_Left, 0),
        (Key.Key_Left, 3),
    ):
        press(view, key)
        assert session.selected_device == wanted
    choose(shown, "pause", title="device 3")
    for key, wanted in ((Key.Key_Down, 1), (Key.Key_Down, 2), (Key.Key_Up, 1)):
        press(view, key)
        assert session.selected_message == wanted
    assert "one" in view.accessibleDescription()
    choose(shown, "drop")
    assert (session.events[-1].kind, session.events[-1].message) == ("lose", 1)


@pytest.mark.slow
def test_a_device_can_be_dragged_elsewhere_and_back(at):
    shown = at(1)
    before = device(shown, 3)
    way = QPoint(60, 40)
    QTest.mousePress(shown.network, LEFT, pos=before)
    QTest.mouseMove(shown.network, before + way)
    QTest.mouseRelease(shown.network, LEFT, pos=before + way)
    assert (device(shown, 3) - before, shown.session.selected_device) == (way, 3)
    shown.network.arrange("circle")
    assert device(shown, 3) == before


@pytest.mark.slow
def test_a_link_is_cut_and_restored_in_its_menu(at, snapshot):
    shown = at(1)
    middle = (device(shown, 3) + device(shown, 4)) / 2
    QTest.mouseClick(shown.network, LEFT, pos=middle)
    menu = QApplication.activePopupWidget()
    assert (len(entries(menu)), splits(shown)) == (1, ())
    menu.close()
    assert choose(shown, LAST, middle) == snapshot(name="cut")
    assert splits(shown) == (((3,), (4,)),)
    assert choose(shown, LAST, middle) == snapshot(name="restore")
    assert splits(shown) == ()


@pytest.mark.slow
def test_a_click_next_to_a_disc_is_not_on_a_link(at):
    picture = at(1).network.picture
    start, end = picture.centers[3:5]
    share = (picture.radius + 0.5) / math.dist(start, end)
    assert picture.find_channel_at(start.interpolate(end, share)) is None
    assert picture.find_channel_at(start.interpolate(end, 0.5)) == (3, 4)


@pytest.mark.slow
@pytest.mark.parametrize("layout", ["circle", "line", "star", "grid", "unknown"])
def test_devices_stand_apart_in_every_arrangement(at, layout):
    shown = at(0, devices=7)
    shown.network.arrange(layout)
    places = {(device(shown, index).x(), device(shown, index).y()) for index in range(7)}
    assert len(places) == 7
    assert all(0 <= x <= shown.network.width() for x, _ in places)
    assert all(0 <= y <= shown.network.height() for _, y in places)


@pytest.mark.slow
def test_devices_stand_where_the_network_has_them(at):
    line = at(0, devices=3, network=Network.parse({"topology": "line"})).network.picture.centers
    assert line[0].x < line[1].x < line[2].x
    assert len({center.y for center in line}) == 1


@pytest.mark.slow
def test_zoom_keeps_the_view_filled(at):
    view = at(1).network
    press(view, *[Key.Key_Plus] * 30)
    assert view._zoom_transform.map(QPointF(0, 0)).x() <= 0
    assert view._zoom_transform.m11() == 8
    view.zoom(0)
    assert view._zoom_transform.isIdentity()


@pytest.mark.slow
def test_only_single_steps_are_seen_moving(at):
    shown = at(0)
    seen = []
    for act in (
        shown.session.step,
        lambda: shown.session.request("go_to", 9),
        lambda: (shown.actions_table["motion"].trigger(), shown.session.step()),
    ):
        act()
        settled(shown.session)
        seen.append(shown.network.motion.state() == QVariantAnimation.State.Running)
    assert seen == [True, False, False]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["light", "dark"])
def test_it_looks_as_it_did(at, name, tmp_path, snapshot):
    shown = at(90)
    view = shown.network
    view.setParent(None)
    set_font(view)
    view.resize(800, 500)
    shown.session.set_theme(name)
    shown.session.select(70)
    view.show()
    assert photograph(view, tmp_path) == snapshot.use_extension(SimilarPicture)
