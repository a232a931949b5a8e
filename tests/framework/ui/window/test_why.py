"""A click on a value, a mark or a message asks why; a failure is explained unasked."""

import threading

import pytest
from PyQt6.QtCore import QPoint, QPointF, Qt
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication, QInputDialog

from emulators.api.scripts import run
from emulators.ui.window.views.why_html import name_step
from emulators.views.visualization.why_questions.inquiry import Inquiry
from tests.framework.offer_program import FAILS, HANGS, OFFERS, PASSES_ON, STORES, TESTS, WAITS
from tests.framework.ui.window.window_helpers import (
    Heard,
    go_to,
    press,
    settled,
    show_network,
    wait,
)

Key = Qt.Key
LEFT = Qt.MouseButton.LeftButton
SHIFT = Qt.KeyboardModifier.ShiftModifier
AT_THE_END = """
from emulators.api.lectures import Property, about

class Dear(Property):
    "Apples are dear."
    def end(self, run):
        self.violated("they are cheap", about=about.value(1, "best"))
"""


@pytest.fixture
def at(opened):
    """Open a window that stands at a step of a program."""

    def at(step, source=OFFERS):
        shown = opened(source)
        go_to(shown, step)
        return shown

    return at


def click(shown, widget, *where):
    QTest.mouseClick(widget, LEFT, *where)
    settled(shown.session)


def click_at(shown, widget, place, modifier=Qt.KeyboardModifier.NoModifier):
    click(shown, widget, modifier, place)


def click_text(shown, view, text):
    cursor = view.document().find(text)
    cursor.setPosition(cursor.selectionStart() + 1)
    view.setTextCursor(cursor)
    click_at(shown, view.viewport(), view.cursorRect(cursor).center())


def click_step(shown, step):
    """Click the heading of a step in the answer."""
    click_text(shown, shown.why.steps, name_step(step, shown.session.snapshot.end))


def pixel(view, point):
    return QPoint(*(round(view.em * part) for part in point))


def arrow(shown, serial):
    view = shown.spacetime
    view.grab()
    line = next(line for line in view.picture.lines if line.arrow.message == serial)
    places = (line.tail.interpolate(line.tip, share / 10) for share in range(3, 9))
    is_on_it = (serial, line.arrow.start)
    found = (
        at
        for at in places
        if (view.picture.find_message_at(at), view.picture.find_row_at(at)) == is_on_it
    )
    return pixel(view, next(found))


def shows(shown, step, code):
    """Return whether the run stands at a step, and the pane has a line of code."""
    text = shown.why.steps.toPlainText().replace("\u200b", "")
    return shown.why.isVisible() and shown.session.snapshot.position == step and code in text


def blames(shown, step, code):
    """Return whether the pane has an answer that names a step and a line of code."""
    position = shown.session.snapshot.position
    return shows(shown, position, code) and shown.questions.answer.why.step == step


@pytest.mark.slow
def test_a_value_leads_to_its_line_then_to_the_sender_and_back(at):
    shown = at(7)
    shown.session.select_device(2)
    settled(shown.session)
    moves = Heard(shown.session.moved)
    click_text(shown, shown.inspector.state, "apples")
    assert blames(shown, 6, STORES)
    click(shown, shown.why.follow_button)
    assert blames(shown, 4, PASSES_ON)
    press(shown, Key.Key_Y)
    assert blames(shown, 1, "Offer(0, 1, 5)")
    press(shown, Key.Key_Backspace)
    click(shown, shown.why.back_button)
    assert blames(shown, 6, STORES)
    assert {snapshot.position for snapshot in moves.values} == {7}


@pytest.mark.slow
@pytest.mark.parametrize("is_closed", [False, True])
def test_there_is_a_way_back_from_a_step_of_an_answer(at, is_closed):
    shown = at(7)
    shown.session.ask("1 best")
    settled(shown.session)
    click_step(shown, 3)
    assert shown.session.snapshot.position == 3
    assert name_step(7, end=7) in shown.why.back_button.text()
    if is_closed:
        click(shown, shown.why.close_button)
    press(shown, Key.Key_Backspace)
    assert (shown.session.snapshot.position, shown.why.isVisible()) == (7, not is_closed)


@pytest.mark.slow
def test_a_value_is_asked_about_with_the_keyboard(at):
    shown = at(7)
    shown.session.select_device(2)
    settled(shown.session)
    shown.inspector.state.setFocus()
    QTest.keyClick(shown.inspector.state, Key.Key_Down)
    QTest.keyClick(shown.inspector.state, Key.Key_Return, Qt.KeyboardModifier.ShiftModifier)
    settled(shown.session)
    assert shows(shown, 7, STORES)


@pytest.mark.slow
def test_a_mark_says_that_it_can_be_clicked_and_leads_to_its_line(at, snapshot):
    shown = at(6)
    view = shown.network
    place = pixel(
        view, next(box for box, at, _ in view.picture.iter_annotation_areas() if at == 1).center
    )
    tooltip = view.format_tooltip(QPointF(place))
    assert "price" in tooltip
    assert tooltip == snapshot
    click_at(shown, view, place)
    assert blames(shown, 3, STORES)
    assert shown.session.snapshot.position == 6


@pytest.mark.slow
@pytest.mark.parametrize(("serial", "step", "code"), [(3, 4, PASSES_ON), (2, 5, TESTS)])
def test_an_arrow_asks_why_it_was_sent_or_why_it_has_changed_nothing(at, serial, step, code):
    shown = at(6)
    click_at(shown, shown.spacetime.viewport(), arrow(shown, serial))
    wait(lambda: blames(shown, step, code))


@pytest.mark.slow
def test_a_double_click_on_an_arrow_only_goes_there(at):
    shown = at(6)
    place = arrow(shown, 3)
    asked = Heard(shown.session.asked)
    click_at(shown, shown.spacetime.viewport(), place)
    QTest.mouseDClick(shown.spacetime.viewport(), LEFT, pos=place)
    QTest.qWait(QApplication.doubleClickInterval() + 50)
    settled(shown.session)
    assert (asked.values, shown.session.snapshot.position) == ([], 4)


@pytest.mark.slow
def test_shift_and_a_click_on_a_message_in_transit_ask_and_deliver_nothing(at):
    shown = show_network(at(5))
    rows = shown.session.events
    pieces = shown.network.picture.pieces
    piece = next(piece for piece in pieces if piece.row >= 0 and rows[piece.row].message == 3)
    click_at(shown, shown.network, pixel(shown.network, piece.box.center), SHIFT)
    assert blames(shown, 4, PASSES_ON)
    assert len(shown.session.snapshot.branches) == 1


@pytest.mark.slow
def test_in_a_list_a_click_selects_and_y_asks(at):
    shown = at(5)
    press(shown, Key.Key_Tab)
    view = shown.panels.transit
    click_at(shown, view.viewport(), view.visualRect(view.table.index(0, 1)).center())
    assert not shown.why.isVisible()
    press(shown, Key.Key_Y)
    assert blames(shown, 4, PASSES_ON)


@pytest.mark.slow
def test_a_typed_question_about_nothing_gets_one_line(at, snapshot):
    shown = at(6)
    shown.actions_table["why-typed"].trigger()
    dialog = shown.findChild(QInputDialog)
    dialog.setTextValue("why 1 bset")
    dialog.accept()
    settled(shown.session)
    assert "best" in shown.banner.text
    assert shown.banner.text == snapshot
    assert not shown.why.isVisible()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "code"), [(FAILS, "30 // (6 - offer.price)"), (HANGS, WAITS)], ids=["error", "hang"]
)
def test_a_failure_is_explained_until_one_puts_that_away(at, source, code):
    shown = at(0, source)
    press(shown, Key.Key_Return)
    assert shows(shown, 7, code)
    press(shown, Key.Key_Escape)
    shown.session.select_device(1)
    settled(shown.session)
    assert not shown.why.isVisible()
    click(shown, shown.failure)
    assert shows(shown, shown.session.snapshot.step.failure.step, code)


@pytest.mark.slow
def test_the_chain_of_a_violation_has_the_lines_of_the_report(opened, tmp_path):
    file = tmp_path / "safety.py"
    file.write_text("def cheap(devices):\n    return devices[2]._best['apples'] < 6\n", "utf-8")
    shown = opened(OFFERS, checks=(f"{file}:cheap",))
    press(shown, Key.Key_Return)
    options = {"lecture": 1, "devices": 3, "seed": 1, "checks": [f"{file}:cheap"], "type": "sync"}
    report = run(algorithm="Talker", exercises=tmp_path, **options)
    assert shows(shown, 7, STORES)
    assert shown.questions.answer.why.lines == report.why.lines


@pytest.mark.slow
def test_a_failure_without_events_shows_the_messages_of_its_chain(opened, tmp_path):
    file = tmp_path / "safety.py"
    file.write_text(AT_THE_END, "utf-8")
    shown = opened(OFFERS, checks=(f"{file}:Dear",))
    press(shown, Key.Key_Return)
    (receipt,) = (row.row for row in shown.session.events if row.step == 3 and row.message)
    assert receipt in shown.session.snapshot.step.failure.focus.rows


@pytest.mark.slow
def test_a_recording_opens_with_what_the_program_has_printed(opened, tmp_path):
    source = FAILS.replace(TESTS, f'print("offered", offer.price)\n        {TESTS}')
    shown = opened(source)
    recording = tmp_path / "run.jsonl"
    options = {"devices": 3, "type": "sync", "seed": 1}  # with this seed, the 5 arrives first
    run(lecture=1, algorithm="Talker", exercises=tmp_path, record=recording, **options)
    shown.session.request("open", str(recording))
    settled(shown.session)
    snapshot = shown.session.snapshot
    assert [line.text for line in snapshot.step.failure.printed] == ["offered 6"]
    assert snapshot.output.startswith("offered 5\noffered 3\n")


@pytest.mark.slow
def test_a_step_of_an_answer_can_be_clicked(at):
    shown = at(7, FAILS)
    click_step(shown, 6)
    assert shows(shown, 6, "30 //")


@pytest.mark.slow
def test_the_lecture_view_explains_a_failure_at_a_click_on_why(at):
    shown = at(0, FAILS)
    shown.actions_table["lecture"].setChecked(True)
    shown.show_lecture_view(True)
    press(shown, Key.Key_Return)
    assert not shown.why.isVisible()
    assert shown.footer.buttons["why"].isVisible()
    click(shown, shown.footer.buttons["why"])
    assert shows(shown, 7, "30 //")


@pytest.mark.slow
def test_a_failure_after_a_fault_of_the_user_is_explained_only_when_asked(at):
    shown = at(2, FAILS)
    shown.session.request("act", "drop", 2)
    settled(shown.session)
    press(shown, Key.Key_Return)
    assert not shown.why.isVisible()
    press(shown, Key.Key_Y)
    (loss,) = (step for step in shown.questions.answer.why.steps if step.is_fault)
    assert loss.text in shown.why.steps.toPlainText()


@pytest.mark.slow
def test_why_only_leaves_a_note_if_the_hidden_code_is_all_it_could_add(at, snapshot):
    shown = at(1)
    shown.session.show_code(False)
    notes = Heard(shown.session.noted)
    press(shown, Key.Key_Y)
    assert not shown.why.isVisible()
    assert notes.values[-1] == snapshot


@pytest.mark.slow
def test_a_presentation_explains_a_failure_only_when_asked(at):
    shown = at(0, FAILS)
    press(shown, Key.Key_F11, Key.Key_Return)
    assert not shown.why.isVisible()
    press(shown, Key.Key_Y)
    assert shows(shown, 7, "30 //")


@pytest.mark.slow
def test_a_newer_question_supersedes_one_that_takes_long(at, monkeypatch):
    shown = at(6)
    answer = Inquiry.answer
    has_begun = threading.Event()
    may_end = threading.Event()

    def slowly(inquiry, subject):
        has_begun.set()
        may_end.wait(20)
        return answer(inquiry, subject)

    monkeypatch.setattr(Inquiry, "answer", slowly)
    answers = Heard(shown.session.answered)
    moves = Heard(shown.session.moved)
    shown.session.ask("message 1")
    wait(has_begun.is_set)
    shown.session.ask("message 2")
    shown.session.ask("message 3")
    may_end.set()
    settled(shown.session)
    assert blames(shown, 4, PASSES_ON)
    assert len(answers.values) == 2
    assert {snapshot.position for snapshot in moves.values} <= {6}


@pytest.mark.slow
def test_an_answer_goes_with_its_branch(at):
    shown = at(6)
    shown.session.ask("message 1")
    settled(shown.session)
    go_to(shown, 1)
    shown.session.request("act", "drop", 1)
    settled(shown.session)
    assert not shown.why.isVisible()


@pytest.mark.slow
def test_an_answer_stays_where_it_was_scrolled_to_while_one_steps(at):
    shown = at(7, FAILS)
    shown.why.steps.setFixedHeight(40)
    shown.why.refresh()
    bar = shown.why.steps.verticalScrollBar()
    at_the_exception = bar.value()
    bar.triggerAction(bar.SliderAction.SliderToMinimum)
    bar.triggerAction(bar.SliderAction.SliderSingleStepAdd)
    scrolled_to = bar.value()
    go_to(shown, 3)
    shown.resize(shown.width(), shown.height() + 40)
    settled(shown.session)
    assert shown.why.isVisible()
    assert 0 < bar.value() == scrolled_to < at_the_exception


@pytest.mark.slow
def test_a_slip_stays_in_view_although_the_line_that_raises_is_far_below(at, snapshot):
    shown = at(7, OFFERS.replace("offer.price + 1", "self.appearance + 1"))
    shown.why.steps.setFixedHeight(40)
    shown.why.refresh()
    slip = shown.why.steps.toPlainText().splitlines()[0]
    assert "appearance" in slip
    assert slip == snapshot
    assert shown.why.steps.scroll_bar.value() == 0


@pytest.mark.slow
def test_an_enlarged_answer_returns_the_room_of_the_diagrams_when_it_is_closed(at):
    shown = at(7, FAILS)
    shown.why.enlarge_button.setChecked(True)
    assert not shown.network.isVisible()
    QTest.keyClick(shown.why.steps, Key.Key_Escape)
    assert (shown.network.isVisible(), shown.why.isVisible()) == (True, False)


@pytest.mark.slow
def test_the_text_of_a_program_stays_text(at):
    shown = at(6, OFFERS.replace("] = offer.price\n", "] = offer.price + len('<b>&lt;')\n"))
    shown.session.ask("1 best")
    settled(shown.session)
    assert blames(shown, 3, "len('<b>&lt;')")


SILENT_PARTNER = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Talker(Device):
    def run(self):
        if self.index == 0:
            self.medium.send(MessageStub(0, 1))
        message = self.medium.wait_for_message()
        if message.source > 0:
            self.medium.send(MessageStub(self.index, message.source))
"""


def test_a_deadlock_points_to_the_device_that_has_returned_without_answering(opened, snapshot):
    shown = opened(SILENT_PARTNER, devices=2)
    press(shown, Qt.Key.Key_Return)
    focus = shown.session.snapshot.step.failure.focus
    (row, note), *other_notes = focus.notes
    assert (shown.session.events[row].device, row in focus.guilty) == (1, True)
    assert note not in [text for _, text in other_notes]
    assert note == snapshot
