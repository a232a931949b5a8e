"""Operates the stepping window at random, and checks it after each move."""

import random
import re
import time
from itertools import combinations

from PyQt6.QtCore import QEvent, QPoint, Qt
from PyQt6.QtGui import QKeySequence
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication, QDialog, QLineEdit, QMenu

from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.views.visualization.annotations import describe_annotation_value
from emulators.views.visualization.device_menu import list_offers

# These would leave the run, choose an unseeded run, or listen to other programs' keys.
SKIPPED_ACTIONS = {"open", "save", "picture", "close", "remote", "new-seed", "present"}
TIMED_ACTIONS = {"run", "fast", "explore", "avoid"}
"""How far these get depends on the speed of the computer."""
PYTHON_ERROR = re.compile(r"could not be (done|repeated)|\w(Error|Exception)\b|a bug|Traceback")
PLAIN_KEYS = ["Up", "Down", "Left", "Right", "Esc", "Home", "End", "+", "-", "Tab"]
SIZES = [(1280, 720), (960, 540), (1920, 1080), (1024, 768)]
TEXTS = {
    "type": [
        "crash {a}", "crash {a} for 0.3", "restart {a}", "pause {a}", "resume {a}", "cut {a} {b}",
        "hold from {a} to {b}", "lose all for 0.2", "release", "heal", "timeout {a}", "goto {n}",
        "repeat {n}", "why {a}", "why not {n}", "answer Yes", "only {a}", "only", "nonsense", "",
    ],
    "until": ["key moment", "round {n}", "device {a}", "step {n}", "device[{a}].x ==", ""],
    "partition": ["{a}", "{a} {b}", "99"],
    "why-typed": ["{a}", "message {n}", "not {n}", "{a} mark role"],
}  # fmt: skip
OTHER_TEXTS = ["{a}", "x", "<b>Who wins?</b>", ""]
PATIENCE_SECONDS = 0.8
"""The processor time after which the monkey presses Escape."""
HANG_SECONDS = 60
HANG_WALL_SECONDS = 300


class Monkey:
    """Makes random moves in one window, and collects what goes wrong in `findings`.

    A seed repeats its moves, unless the monkey `is_timed`. Then it also plays the run, starts
    searches, and presses Escape when a request is slow.
    """

    def __init__(self, window, seed, is_timed):
        self.window = window
        self.session = window.session
        self.random = random.Random(seed)
        self.is_timed = is_timed
        self.moves = []
        self.findings = {}
        self.errors = []
        self.cancel_count = 0
        self.size = SIZES[0]
        self.session.failed.connect(self.errors.append)
        self.session.refused.connect(self.errors.append)

    def play(self, count):
        weights = {
            self.press_action: 36, self.step: 24, self.use_device_menu: 12, self.click: 10,
            self.press_plain_key: 6, self.type_command: 5, self.lose_highlighted_message: 4,
            self.use_link_menu: 3, self.crash_acting_device: 2, self.leave_and_return: 2,
            self.resize: 1, self.follow_request: 4,
        }  # fmt: skip
        self.window.resize(*self.size)
        self.settle()
        while len(self.moves) < count:
            self.errors.clear()
            (move,) = self.random.choices(list(weights), list(weights.values()))
            move()
            self.settle()
            self.check()

    # -- moves

    def press_action(self):
        skipped = SKIPPED_ACTIONS if self.is_timed else SKIPPED_ACTIONS | TIMED_ACTIONS
        entries = [
            entry
            for entry, action in self.window.actions_table
            if action.isEnabled() and action.isVisible() and entry.id not in skipped
        ]
        entry = self.random.choice(entries)
        self.press(entry.keys[0])
        if entry.id == "run":
            QTest.qWait(100)
            self.session.pause()
        self.finish_move(entry.id)

    def step(self):
        keys = ["Ctrl+Home", "B"] if self.session.snapshot.ended else ["Space", "Shift+Space", "C"]
        self.press(self.random.choice(keys))

    def press_plain_key(self):
        self.press(self.random.choice(PLAIN_KEYS))
        self.finish_move("key")

    def type_command(self):
        if self.session.story is None:
            self.press("Ctrl+T")
            self.finish_move("type")

    def use_device_menu(self):
        if self.session.story is None:
            self.session.select_device(self.choose_device())
            self.settle()
            self.press("X", f" at {self.session.selected_device}")
            self.finish_move("device")

    def follow_request(self):
        """Make a request, and follow it from one key moment to the next, as in a lecture."""
        step = self.session.snapshot.step
        offers = [offer for view in step.devices for offer in list_offers(step, view.index)]
        lines = [offer.line for offer in offers if offer.request and not offer.needs_values]
        if self.session.story is not None or not lines:
            return
        line = self.random.choice(lines)
        self.log(line)
        self.session.request("act_as_typed", line)
        self.finish_move("request")
        for _ in range(3):
            self.press("Z")
            self.settle()
            self.check()

    def use_link_menu(self):
        network = self.window.network
        if self.session.story is not None or network.shows_table:
            return
        centers = network.picture.centers
        middles = [start.interpolate(end, 0.5) for start, end in combinations(centers, 2)]
        on_links = [point for point in middles if network.picture.find_channel_at(point)]
        if on_links:
            x, y = self.random.choice(on_links)
            point = QPoint(round(network.em * x), round(network.em * y))
            self.log(f"click the link at {point.x()},{point.y()}")
            QTest.mouseClick(network, Qt.MouseButton.LeftButton, pos=point)
            self.finish_move("click")

    def click(self):
        area = self.window.area
        point = QPoint(self.random.randrange(area.width()), self.random.randrange(area.height()))
        widget = area.childAt(point) or area
        button = self.random.choice([Qt.MouseButton.LeftButton] * 3 + [Qt.MouseButton.RightButton])
        self.log(f"{button.name} {point.x()},{point.y()} on {type(widget).__name__}")
        QTest.mouseClick(widget, button, pos=widget.mapFrom(area, point))
        self.finish_move("click")

    def resize(self):
        self.size = self.random.choice(SIZES)
        self.log(f"resize {self.size}")
        self.window.resize(*self.size)

    def lose_highlighted_message(self):
        transit = self.window.panels.transit
        if self.session.story is not None or self.session.snapshot.ended:
            return
        keys = [] if transit.isVisible() else ["Tab"]
        for key in [*keys, *self.random.choices(["Down", "Up", "Space"], k=2)]:
            self.press(key)
            self.settle()
        serial = self.find_highlighted_message()
        if serial is None or not self.window.actions_table["drop"].isEnabled():
            return
        self.press("Delete")
        self.finish_move("drop")
        losses = [row.message for row in self.session.events if row.kind == "lose"]
        if serial not in losses:
            self.report("the highlighted message is not lost", (serial, losses))
        self.check_round_trip("undo and redo", [("undo",), ("redo",)])

    def crash_acting_device(self):
        before = self.session.snapshot.step
        if self.session.story is not None or before.actor < 0:
            return
        self.session.select_device(before.actor)
        self.settle()
        if not self.window.actions_table["crash"].isEnabled():
            return
        self.press("Ctrl+K", f" at {before.actor}")
        self.finish_move("crash")
        after = self.session.snapshot.step
        shown_before, shown_after = (
            [describe_annotation_value(mark) for mark in step.devices[before.actor].marks]
            for step in (before, after)
        )
        if after.number == before.number and shown_before != shown_after:
            self.report("a crash changes what was shown", (shown_before, shown_after))
        self.check_round_trip("undo and redo", [("undo",), ("redo",)])

    def leave_and_return(self):
        snapshot = self.session.snapshot
        if snapshot.position and not snapshot.ended:
            requests = [("go_to", 0), ("go_to", snapshot.position)]
            self.check_round_trip("leave and return", requests)

    # -- input

    def choose_device(self):
        return self.random.randrange(len(self.session.snapshot.devices))

    def press(self, key, remark=""):
        self.log(key + remark)
        combination = QKeySequence(key)[0]
        target = QApplication.focusWidget() or self.window
        QTest.keyClick(target, combination.key(), combination.keyboardModifiers())

    def finish_move(self, name):
        """Answer any menu, field or dialog that the move has opened."""
        self.settle()
        popup = QApplication.activePopupWidget()
        if isinstance(popup, QMenu):
            name = self.choose_item(popup)
        if self.errors and name not in ("click", "key"):
            self.report(f"enabled but refused: {name}", self.errors[0])
        front = QApplication.activeModalWidget() or QApplication.activePopupWidget() or self.window
        field = front.focusWidget()
        if isinstance(field, QLineEdit) and field.isVisible():
            self.fill_in(field, TEXTS.get(name, OTHER_TEXTS))
        for widget in QApplication.topLevelWidgets():
            is_popup = widget.windowType() == Qt.WindowType.Popup
            if widget.isVisible() and (is_popup or isinstance(widget, QDialog)):
                widget.close()
        self.window.activateWindow()
        if isinstance(self.window.focusWidget(), QLineEdit):
            self.window.keyboard.reset_focus()

    def choose_item(self, menu):
        items = [item for item in menu.actions() if item.isEnabled() and item.text()]
        items = [item for item in items if item.menu() is None]
        if not items:
            return ""
        item = self.random.choice(items + items[:1] * 4)  # the first item is usually a request
        text = item.text()
        self.log(f"choose {text!r}")
        QTest.mouseClick(menu, Qt.MouseButton.LeftButton, pos=menu.actionGeometry(item).center())
        self.settle()
        return text

    def fill_in(self, field, texts):
        number = self.random.randrange(1, 30)
        text = self.random.choice(texts)
        text = text.format(a=self.choose_device(), b=self.choose_device(), n=number)
        self.log(f"type {text!r}")
        field.setText(text)
        QTest.keyClick(field, Qt.Key.Key_Return)
        self.settle()

    def settle(self):
        """Wait for the run to rest. Press Escape if that takes long."""
        start, wall_start = time.process_time(), time.monotonic()
        may_cancel = self.is_timed and self.session.snapshot is not None
        QApplication.processEvents()
        while self.session.is_busy:
            time.sleep(0.004)
            QApplication.processEvents()
            used, waited = time.process_time() - start, time.monotonic() - wall_start
            if may_cancel and self.session.is_busy and (used > PATIENCE_SECONDS or waited > 10):
                may_cancel = False
                self.cancel_count += 1
                self.log("Esc (slow)")
                QTest.keyClick(self.window, Qt.Key.Key_Escape)
            assert used < HANG_SECONDS, "the window works forever"
            assert waited < HANG_WALL_SECONDS, "the window hangs"
        QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)

    # -- checks

    def describe_state(self):
        snapshot = self.session.snapshot
        return {
            "position": snapshot.position,
            "ended": snapshot.ended,
            "in transit": sorted(message.serial for message in snapshot.waiting),
            "events": len(self.session.events),
            "headline": self.window.headline.text,
            "flags": [device.flags for device in snapshot.devices],
            "captions": len(snapshot.captions),
        }

    def check_round_trip(self, name, requests):
        before, cancel_count = self.describe_state(), self.cancel_count
        for request in requests:
            self.log(" ".join(map(str, request)))
            self.session.request(*request)
            self.settle()
        after = self.describe_state()
        changes = {key: (before[key], after[key]) for key in before if before[key] != after[key]}
        if changes and cancel_count == self.cancel_count:
            self.report(f"{name} changes {', '.join(changes)}", changes)

    def find_highlighted_message(self):
        transit = self.window.panels.transit
        if not transit.isVisible() or not transit.selectedIndexes():
            return None
        return transit.table.items[transit.selectedIndexes()[0].row()].serial

    def check(self):
        window, session = self.window, self.session
        if self.find_highlighted_message() not in (None, session.selected_message):
            self.report("the wrong row is highlighted")
        if not window.headline.text:
            self.report("empty headline")
        if window.actions_table["code"].isChecked() != session.shows_code:
            self.report("the code switch is out of step")
        if window.width() > self.size[0] or window.height() > self.size[1]:
            self.report("the window grows", (self.size, window.size()))
            window.resize(*self.size)
        step = session.snapshot.step
        texts = [*self.errors, step.detail]
        # A program may raise an exception after a fault that its checks rule out.
        has_failed = any("failed" in device.flags for device in step.devices)
        if not (has_failed and any(row.kind in FAULT_BY_EVENT for row in session.events)):
            texts.append(window.headline.text)
        for text in texts:
            if PYTHON_ERROR.search(text):
                self.report("a Python error is shown", text)

    def log(self, move):
        self.moves.append(f"{move} (step {self.session.snapshot.position})")

    def report(self, kind, detail=""):
        self.findings.setdefault(kind, f"{detail}; move {len(self.moves)}, after {self.moves[-8:]}")
