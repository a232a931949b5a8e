"""Acting in the window: the menu of a device, partitions, undo, and live runs."""

import pytest
from PyQt6.QtCore import QPoint, QRect, Qt
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication

from emulators.execution.runs.run import RunConfig
from emulators.ui.window.views.action_forms import PartitionForm, RequestForm
from emulators.views.visualization.device_menu import list_offers
from emulators.views.visualization.network.layout import LAYOUTS
from emulators.views.visualization.sentences import to_plain_text
from tests.framework.ui.window.mouse_gestures import (
    LEFT,
    choose,
    click_entry,
    device,
    draw,
    entries,
    heal,
    loop_around,
    right_click,
    splits,
)
from tests.framework.ui.window.window_helpers import (
    SOLUTIONS,
    go_to,
    press,
    settled,
    show_network,
    window,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

Key = Qt.Key


@pytest.fixture
def shown(opened):
    return show_network(opened(devices=4))


@pytest.fixture
def counter():
    made = window(RunConfig(20, "SharedCounter", "stepping", 3, seed=1, exercises=SOLUTIONS))
    yield made
    assert made.session.close()


def type_in(shown, form, text):
    QTest.keyClicks(form.fields[0], text)
    QTest.keyClick(form.fields[0], Key.Key_Return)
    settled(shown.session)


@pytest.mark.slow
def test_the_menu_has_the_offers_under_the_name_of_the_device(counter, snapshot):
    menu = right_click(counter.network, device(counter, 1))
    titles = [offer.title for offer in list_offers(counter.session.snapshot.step, 1)]
    assert menu.actions()[0].text() == "Device 1"
    shown = [text for text in entries(menu) if "…" not in text]
    assert shown[:-2] == titles
    assert shown[-2:] == snapshot


@pytest.mark.slow
def test_the_menu_opens_by_a_second_click_a_key_and_in_the_diagram(shown):
    def opened_menu():
        menu = QApplication.activePopupWidget()
        menu.close()
        return menu.title()

    QTest.mouseClick(shown.network, LEFT, pos=device(shown, 2))
    assert QApplication.activePopupWidget() is None
    QTest.mouseClick(shown.network, LEFT, pos=device(shown, 2))
    assert opened_menu() == "device 2"
    shown.actions_table["device"].trigger()
    assert opened_menu() == "device 2"
    diagram = shown.spacetime
    right_click(
        diagram.surface, QPoint(10, round(diagram.em * diagram.compute_grid().device_to_y(3)))
    )
    assert opened_menu() == "device 3"


@pytest.mark.slow
def test_a_form_keeps_its_error_until_the_value_is_right(counter, snapshot):
    click_entry(counter, 1, "Increment…")
    form = counter.findChild(RequestForm)
    assert form.fields[0].selectedText() == "1"
    type_in(counter, form, "many")
    assert form.problem.text() == snapshot(name="problem")
    assert (form.isVisible(), counter.banner.text) == (True, "")
    form.fields[0].selectAll()
    type_in(counter, form, "7")
    assert QApplication.activeModalWidget() is None
    request = counter.session.snapshot.undo_description
    assert list_numbers(request) == [1, 7]
    assert request == snapshot(name="request")


@pytest.mark.slow
def test_a_request_is_left_out_if_one_steps_back_and_acts_differently(counter):
    go_to(counter, 5)
    choose(counter, 1, "request 1 increment 1")
    request = counter.session.snapshot.undo_description
    counter.session.request("go_to", 5)
    counter.session.request("act", "crash", 9)
    settled(counter.session)
    assert counter.session.snapshot.undo_description == request != ""
    choose(counter, 2, "request 2 decrement 1")
    go_to(counter, 20)
    assert [event.device for event in counter.session.events if event.kind == "request"] == [2]


@pytest.mark.slow
def test_a_notice_moves_nothing(counter):
    go_to(show_network(counter), 5)
    before = counter.network.mapTo(counter, QPoint()), counter.network.size()
    counter.session.noted.emit("Done")
    assert counter.banner.text == "Done"
    assert (counter.network.mapTo(counter, QPoint()), counter.network.size()) == before
    assert not counter.banner.geometry().intersects(QRect(*before))


@pytest.mark.slow
def test_a_fault_that_the_checks_rule_out_gets_no_notice(counter):
    go_to(show_network(counter), 5)
    choose(counter, 2, "crash 2")
    assert not counter.banner.isVisible()


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_loop_is_a_partition_even_before_the_first_step_and_one_click_heals(shown, layout):
    shown.network.arrange(layout)
    draw(shown, *loop_around(shown, 2))
    assert splits(shown) == (((2,), (0, 1, 3)),)
    heal(shown)
    assert splits(shown) == ()


def test_the_groups_are_named_while_drawing_and_escape_cancels(shown):
    draw(shown, *loop_around(shown, 3), release=False)
    assert "partition 0 1 2 | 3" in [shape.text for shape in shown.network._draw_overlay([])]
    QTest.keyClick(shown.network, Key.Key_Escape)
    QTest.mouseRelease(shown.network, LEFT)
    settled(shown.session)
    assert shown.session.snapshot.undo_description == ""


@pytest.mark.slow
def test_a_stroke_that_cuts_nothing_more_is_no_action(shown, snapshot):
    for _ in range(2):
        draw(shown, *loop_around(shown, 0))
    assert len(splits(shown)) == 1
    assert shown.banner.text == snapshot


@pytest.mark.slow
def test_a_partition_is_made_with_the_buttons_of_a_form(shown):
    shown.actions_table["partition"].trigger()
    form = shown.findChild(PartitionForm)
    for index in (0, 1, 3, 1):
        form.buttons[index].click()
    type_in(shown, form, "")
    assert splits(shown) == (((0, 3), (1, 2)),)


@pytest.mark.slow
def test_deliver_next_is_disabled_for_a_paused_receiver(shown, snapshot):
    go_to(shown, 1)
    message = shown.session.snapshot.waiting[0]
    shown.session.request("act", "pause", message.destination)
    settled(shown.session)
    refusal = shown.session.find_refusal("pick", message.serial)
    assert refusal
    assert refusal == snapshot


@pytest.mark.slow
def test_undo_returns_to_the_step_without_the_action(shown, snapshot):
    undo = shown.footer.buttons["undo"]
    go_to(shown, 3)
    assert not undo.isEnabled()
    choose(shown, 1, "crash 1")
    go_to(shown, 6)
    undo.click()
    settled(shown.session)
    assert (shown.session.snapshot.position, shown.session.get_device(1).flags) == (3, ())
    assert shown.banner.text == snapshot


@pytest.mark.slow
def test_an_action_at_the_end_is_done_a_step_before_it(shown):
    press(shown, Key.Key_Return)
    end = shown.session.snapshot.position
    shown.session.request("act", "isolate", 1)
    settled(shown.session)
    assert shown.session.snapshot.position == end - 1
    assert "heard" not in shown.session.snapshot.output
    press(shown, Key.Key_Return)
    assert shown.session.snapshot.output.count("heard") == 4  # once for each device


@pytest.mark.slow
def test_a_live_run_says_that_it_waits_and_enter_ends_it(shown, snapshot):
    press(shown, Key.Key_V)
    assert "live" in shown.header.title.text()
    assert shown.actions_table["clients"].isChecked()
    go_to(shown, 1000)
    press(shown, Key.Key_Space)
    assert shown.session.snapshot.is_waiting
    assert shown.banner.text == snapshot
    press(shown, Key.Key_Return)
    assert shown.session.snapshot.ended
    press(shown, Key.Key_V)
    assert shown.session.snapshot.ended
    assert shown.actions_table["clients"].isChecked()
    box = QApplication.activeModalWidget()
    (accept,) = (
        item for item in box.buttons() if box.buttonRole(item) == box.ButtonRole.AcceptRole
    )
    accept.click()
    settled(shown.session)
    assert (shown.session.snapshot.position, shown.session.snapshot.has_been_live) == (0, False)


@pytest.mark.slow
def test_one_click_continues_a_healed_scene_live(app, snapshot):
    shown = window(RunConfig(6, "PAXOS", "stepping", 5, seed=1, exercises=SOLUTIONS))
    switch = shown.footer.buttons["clients"]
    shown.session.request("act_as_typed", "isolate 3 4")
    go_to(shown, 95)
    usual_label = switch.text()
    assert (switch.is_primary, switch.isChecked()) == (False, False)
    shown.session.request("act_as_typed", "heal")
    settled(shown.session)
    assert switch.is_primary
    assert (usual_label, switch.text()) == snapshot(name="labels")
    QTest.mouseClick(switch, LEFT)
    settled(shown.session)
    assert (switch.text(), switch.isChecked()) == (usual_label, True)
    assert shown.session.snapshot.position == 95
    press(shown, Key.Key_Return)
    result = to_plain_text(shown.session.snapshot.step.sentence)
    assert list_numbers(result) == [5, 5, 6]
    assert result == snapshot(name="result")


@pytest.mark.slow
def test_what_is_done_to_a_run_that_waits_is_seen_at_once(shown):
    press(shown, Key.Key_V)
    go_to(shown, 1000)
    position = shown.session.snapshot.position
    draw(shown, *loop_around(shown, 0))
    assert (shown.session.snapshot.position, splits(shown)) == (position, (((0,), (1, 2, 3)),))
