"""The table of the lecture view in a window: its lanes, its mouse and keys, and the panes below."""

from contextlib import closing

import pytest
from msgspec.structs import replace
from PyQt6.QtCore import QCoreApplication, QPoint, Qt
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication

from emulators.engine.events.wording import format_action_title
from emulators.execution.course.catalog import current_course
from emulators.execution.properties import subjects
from emulators.execution.runs.run import RunConfig
from emulators.ui.window.slides import Slide
from emulators.views.export.captioned_run import load_captioned_run
from emulators.views.visualization.story import Caption
from tests.framework.ui.window.mouse_gestures import LEFT, at, device, done, draw, heal, splits
from tests.framework.ui.window.window_helpers import (
    SOLUTIONS,
    TALK,
    Heard,
    go_to,
    sending,
    settled,
    window,
)
from tests.framework.views.visualization.networks import defects_of, texts
from tests.framework.views.visualization.sentence_facts import list_numbers


def laid_out(shown, size=None):
    if size:
        shown.resize(*size)
    for _ in range(3):
        QCoreApplication.processEvents()
    return shown


@pytest.fixture
def own(opened):
    """The lecture view of a student's program without marks, after some steps."""
    shown = opened(devices=4)
    shown.show_lecture_view(True)
    go_to(shown, 10)
    return laid_out(shown)


@pytest.fixture
def raft(app):
    """The lecture view of the reference solution of Raft, with six devices."""
    config = RunConfig(18, "Replication", "stepping", 6, 1, exercises=SOLUTIONS)
    with closing(window(config)) as shown:
        shown.show_lecture_view(True)
        yield laid_out(shown)


def assert_lanes_continue_rows(view, diagram, top_level):
    grid = diagram.compute_grid()
    for index, center in enumerate(view.picture.centers):
        row_end = view.mapTo(top_level, QPoint(view.width(), round(view.em * center.y)))
        lane_y = round(diagram.em * grid.device_to_y(index))
        lane_start = diagram.surface.mapTo(top_level, QPoint(0, lane_y))
        assert (row_end - lane_start).manhattanLength() <= 1


@pytest.mark.slow
@pytest.mark.parametrize("size", [(1280, 720), (960, 540), (1920, 1080)])
def test_each_lane_begins_where_its_row_ends(own, size):
    laid_out(own, size)
    assert_lanes_continue_rows(own.network, own.spacetime, own)
    assert own.network.width() <= 0.52 * own.pictures.width()


@pytest.mark.slow
def test_a_line_between_rows_partitions_them_and_heal_ends_that(own):
    (x, above), (_, below) = own.network.picture.centers[:2]
    draw(own, (x - 1, (above + below) / 2), (x + 6, (above + below) / 2))
    assert splits(own) == (((0,), (1, 2, 3)),)
    heal(own)
    assert splits(own) == ()


@pytest.mark.slow
def test_rows_and_lanes_keep_their_order_at_a_partition(own):
    own.session.request("act_as_typed", "partition 0 2 | 1 3")
    done(own)
    centers = own.network.picture.centers
    assert sorted(range(4), key=lambda index: centers[index].y) == [0, 1, 2, 3]
    assert_lanes_continue_rows(own.network, own.spacetime, own)
    for _ in range(2):
        QTest.keyClick(own.network, Qt.Key.Key_Right)
    assert own.session.selected_device == 1


@pytest.mark.slow
def test_one_click_on_a_device_opens_its_menu(own):
    QTest.mouseClick(own.network, LEFT, pos=device(own, 2))
    menu = QApplication.activePopupWidget()
    assert (menu.title(), own.session.selected_device) == ("device 2", 2)
    menu.close()


@pytest.mark.slow
def test_without_marks_the_table_has_the_attributes_that_change_and_a_click_asks_why(own):
    assert {"heard", "leader"} <= set(texts(own.network.picture))
    asked = Heard(own.session.asked)
    areas = own.network.picture.iter_annotation_areas()
    area = next(area for area, owner, name in areas if (owner, name) == (1, "heard"))
    QTest.mouseClick(own.network, LEFT, pos=at(own, *area.center))
    settled(own.session)
    assert asked.values == [subjects.Subject(subjects.VALUE, 1, ("heard",))]


@pytest.mark.slow
def test_a_long_list_is_only_counted_in_the_table(opened):
    shown = opened(TALK.replace("= message.source", "= list(range(80))"))
    shown.show_lecture_view(True)
    go_to(shown, 10)
    assert [80] in map(list_numbers, texts(laid_out(shown).network.picture))


@pytest.mark.slow
def test_keys_choose_a_message_in_transit_and_open_its_menu_beside_the_table(own):
    assert own.network.shows_table
    first, second, *_ = sorted(message.serial for message in own.session.waiting)
    selected = []
    for key in (Qt.Key.Key_Down, Qt.Key.Key_Down, Qt.Key.Key_Up):
        QTest.keyClick(own.network, key)
        selected.append(own.session.selected_message)
    assert selected == [first, second, first]
    QTest.keyClick(own.network, Qt.Key.Key_X)
    menu = QApplication.activePopupWidget()
    next(item for item in menu.actions() if item.text() == format_action_title("drop")).trigger()
    menu.close()
    done(own)
    assert [row.message for row in own.session.events if row.kind == "lose"] == [first]


def test_a_students_program_opens_with_its_code_beside_both_pictures(own):
    assert own.side.isVisible()
    assert own.side.height() == own.pictures.height()


@pytest.mark.slow
def test_the_full_view_has_the_table_too_and_g_leads_through_the_networks_back_to_it(own):
    own.show_lecture_view(False)
    layouts = []
    for _ in range(6):
        layouts.append("table" if laid_out(own).network.shows_table else own.network.layout_name)
        own.cycle_layout()
    assert layouts == ["table", "circle", "line", "star", "grid", "table"]


@pytest.mark.slow
def test_devices_that_have_no_room_for_rows_are_a_network(opened):
    shown = opened(sending((0, 1, "one")), devices=12)
    shown.show_lecture_view(True)
    shown.show_side(False)
    assert laid_out(shown, (1280, 720)).network.shows_table
    assert not laid_out(shown, (960, 540)).network.shows_table


@pytest.mark.slow
def test_a_reference_solution_shows_state_and_code_only_when_asked(raft):
    assert not raft.side.isVisible()
    raft.session.show_code(True)
    assert raft.side.isVisible()


@pytest.mark.slow
@pytest.mark.parametrize("size", [(1280, 720), (960, 540)])
@pytest.mark.parametrize("pane", ["answer", "lists"])
def test_an_open_pane_is_readable_and_leaves_all_servers_their_terms(raft, pane, size):
    go_to(laid_out(raft, size), 20)
    if pane == "answer":
        raft.session.ask("0 term")
        settled(raft.session)
    else:
        raft.actions_table["bottom"].setChecked(True)
    view = laid_out(raft).network
    assert getattr(raft.area, pane).isVisible()
    assert getattr(raft.area, pane).height() >= min(120, raft.why.needed_height or 120)
    assert (raft.width(), raft.height()) == size
    assert [name for _, _, name in view.picture.iter_annotation_areas()].count("term") == 5
    assert defects_of(view.picture, view.frame[2:]) == []
    QTest.keyClick(raft, Qt.Key.Key_Escape if pane == "answer" else Qt.Key.Key_F8)
    assert_lanes_continue_rows(view, raft.spacetime, laid_out(raft))


@pytest.mark.slow
def test_slides_have_the_table_and_keep_an_answer_for_its_own_page(app):
    captions = (Caption(2, "Guess", "The answer"), Caption(2, "Besides"), Caption(5, "Later"))
    story = replace(load_captioned_run(current_course()[19]), captions=captions)
    with closing(Slide(story, "light")) as slide:
        pages = ["The answer" in words for words in slide.show_each()]
        assert pages == [False, True, False, False]
        assert_lanes_continue_rows(slide.network, slide.spacetime, slide)


@pytest.mark.slow
def test_the_rows_stay_at_a_failure_after_a_fault(app):
    config = RunConfig(4, "Bully", "stepping", 4, 1, exercises=SOLUTIONS)
    with closing(window(config)) as shown:
        shown.session.request("act_as_typed", "partition 0 1")
        settled(shown.session)
        view = laid_out(shown, (1280, 720)).network
        before = view.em, view.picture.centers
        go_to(shown, 100)
        assert laid_out(shown).session.snapshot.step.is_focused
        assert (view.em, view.picture.centers) == before


@pytest.mark.slow
def test_the_strip_of_a_failure_takes_its_height_from_the_headline(app, tmp_path):
    file = tmp_path / "calm.py"
    file.write_text("def calm(devices):\n    return devices[3]._leader is None\n", encoding="utf-8")
    config = RunConfig(4, "Bully", "stepping", 4, 1, exercises=SOLUTIONS, checks=(f"{file}:calm",))
    with closing(window(config)) as shown:
        before = laid_out(shown, (1280, 720)).area.geometry()
        go_to(shown, 10)
        assert laid_out(shown).failure.isVisible()
        assert shown.area.geometry() == before
