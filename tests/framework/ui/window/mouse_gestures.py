"""Mouse gestures on the network of a window, for tests."""

from __future__ import annotations

from PyQt6.QtCore import QCoreApplication, QPoint, Qt
from PyQt6.QtGui import QContextMenuEvent
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication

from emulators.views.visualization.device_menu import list_offers
from tests.framework.ui.window.window_helpers import settled

LEFT = Qt.MouseButton.LeftButton


def at(shown, x, y):
    """Return the pixel of a point of the picture."""
    return QPoint(round(shown.network.em * x), round(shown.network.em * y))


def device(shown, index):
    return at(shown, *shown.network.picture.centers[index])


def done(shown):
    """Wait for the run, unless Play keeps it busy."""
    if not shown.session.is_running:
        settled(shown.session)
    if QApplication.activeModalWidget() is None:
        shown.activateWindow()  # without a window manager, a menu does not give the keys back
    QCoreApplication.processEvents()


def right_click(view, place):
    """Open a menu, and return it."""
    event = QContextMenuEvent(QContextMenuEvent.Reason.Mouse, place, view.mapToGlobal(place))
    QApplication.sendEvent(view, event)
    return QApplication.activePopupWidget()


def entries(menu):
    return {item.text(): item for item in menu.actions() if item.text() and item.isEnabled()}


def choose(shown, index, command):
    """Click the entry in the menu of a device that does the same as a typed command."""
    offers = list_offers(shown.session.snapshot.step, index)
    (title,) = (offer.title for offer in offers if offer.line == command)
    click_entry(shown, index, title)


def click_entry(shown, index, text):
    """Click an entry in the menu of a device."""
    menu = right_click(shown.network, device(shown, index))
    QTest.mouseClick(menu, LEFT, pos=menu.actionGeometry(entries(menu)[text]).center())
    done(shown)


def draw(shown, *points, release=True):
    """Drag the mouse through some points of the picture."""
    first, *others = (at(shown, *point) for point in points)
    QTest.mousePress(shown.network, LEFT, pos=first)
    for point in others:
        QTest.mouseMove(shown.network, point)
    if release:
        QTest.mouseRelease(shown.network, LEFT, pos=others[-1])
        done(shown)


def loop_around(shown, index):
    (x, y) = shown.network.picture.centers[index]
    away = shown.network.picture.radius + 0.5
    corners = [
        (x - away, y - away),
        (x + away, y - away),
        (x + away, y + away),
        (x - away, y + away),
    ]
    return [*corners, corners[0]]


def heal(shown):
    QTest.mouseClick(shown.network, LEFT, pos=at(shown, *shown.network.picture.heal.center))
    done(shown)


def splits(shown):
    return shown.session.snapshot.step.network.splits
