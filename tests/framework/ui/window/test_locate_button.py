"""The button on a failed check that finds the faulty line."""

from html import escape

import pytest

from emulators.execution.course.catalog import using_course
from emulators.ui.window.start.start_window import StartWindow
from tests.framework.ui.checklists.small_course import WRONG, write_course
from tests.framework.ui.window.test_checks_on_saving import save
from tests.framework.ui.window.window_helpers import wait


@pytest.fixture
def settings_text():
    return "lectures = [42]\n"


@pytest.fixture
def desk(app, tmp_path, settings_text):
    """A start window in which the case "three" has failed."""
    write_course(tmp_path)
    (tmp_path / "course.toml").write_text(settings_text, encoding="utf-8")
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine" / "exercise42.py").write_text("", encoding="utf-8")
    with using_course(tmp_path):
        window = StartWindow()
        window.set_folder(tmp_path / "mine")
        window.show()
        save(window, WRONG)
        yield window
        window.close()


@pytest.mark.slow
def test_the_button_finds_the_line_can_be_stopped_and_changes_no_points(desk, snapshot):
    row = desk.page.locate_rows["three"]
    score = desk.work.score
    assert row.isVisible()
    assert not desk.page.locate_rows["two"].isVisible()
    row.find_button.click()
    row.stop_button.click()
    assert desk.page.locator.get_result(desk.work, "three").place is None
    assert row.text.text() == snapshot(name="stopped")
    row.find_button.click()
    wait(lambda: not desk.page.locator.is_running)
    result = desk.page.locator.get_result(desk.work, "three")
    assert result.place.line == 12
    assert escape(result.text) in row.text.text()
    assert result.text == snapshot(name="found")
    assert desk.work.score == score
    save(desk, f"\n{WRONG}")
    assert escape(result.text) not in row.text.text()


@pytest.mark.slow
@pytest.mark.parametrize("settings_text", ["lectures = [42]\nlocate = false\n"])
def test_a_course_that_turns_it_off_has_no_button(desk):
    assert desk.page.cards["three"].is_unfolded
    assert not desk.page.locate_rows["three"].isVisible()
