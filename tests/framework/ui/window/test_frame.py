"""What stands around the diagrams: nothing is cut, and a failure is shown at its step."""

import pytest
from msgspec.structs import replace
from PyQt6.QtCore import QSize, Qt, QUrl
from PyQt6.QtTest import QTest

from emulators.execution.runs.run import EXERCISES, RunConfig
from emulators.views.visualization.sentences import to_plain_text
from tests.framework.ui.window.window_helpers import (
    TALK,
    go_to,
    press,
    resize,
    settled,
    window,
)
from tests.framework.views.visualization.sentence_facts import list_numbers

NESTED = TALK.replace(
    "self.heard = 0",
    "self.heard = 0\n        for name in 'abcdefghijklmnopqrst': setattr(self, name, 0)"
    "\n        self.memory = Memory()",
).replace("self.heard += 1", "self.memory.count += 1")
NESTED += "\nclass Memory:\n    def __init__(self): self.name, self.count = 'mine', 0\n"


def lines(view):
    return [
        " ".join(line.replace("\u200b", "").split()) for line in view.toPlainText().splitlines()
    ]


def is_in_view(view, number):
    area = view.get_paragraph_rect(number)
    top = view.verticalScrollBar().value()
    layout = view.document().findBlockByNumber(number).layout()
    ends = [layout.lineAt(row).naturalTextRect().right() for row in range(layout.lineCount())]
    is_across = max(ends) <= view.viewport().width()
    return is_across and top <= area.top() + 1 and area.bottom() <= top + view.viewport().height()


@pytest.mark.slow
def test_a_long_sentence_wraps_in_type_that_can_be_read(opened):
    shown = opened()
    go_to(shown, 1)
    headline = shown.headline
    step = shown.session.snapshot.step
    long = (replace(step.sentence[0], text="many words " * 80),)
    headline.show_step(replace(step, sentence=long))
    block = headline.lead.block
    assert (block.line_count > 1, block.size >= 16) == (True, True)
    assert headline.rect().contains(headline.lead.geometry())


@pytest.mark.slow
def test_only_the_changed_leaf_is_marked_and_it_is_in_view_even_if_folded(opened):
    shown = opened(NESTED)
    go_to(shown, 5)
    state = shown.inspector.state
    (count,) = (lines(state)[row] for row in state.marked if lines(state)[row].startswith("count"))
    assert list_numbers(count) == [1, 0]
    assert "▾ memory Memory" in lines(state)
    assert is_in_view(state, lines(state).index(count))
    state.anchorClicked.emit(QUrl(str(lines(state).index("▾ memory Memory"))))
    assert {"▸ memory Memory", count} <= set(lines(state))
    assert "name 'mine'" not in lines(state)


@pytest.mark.slow
def test_the_lit_line_is_whole_and_a_larger_window_shows_more_lines(app, opened):
    shown = opened(TALK.replace("number))", f"number))  # {'and so on ' * 12}") + "pass\n" * 30)
    go_to(shown, 1)
    code = shown.inspector.code
    seen = []
    for size in ((1280, 720), (1920, 1080)):
        shown.resize(*size)
        app.processEvents()
        assert is_in_view(code, code.marked[0])
        seen.append(sum(is_in_view(code, number) for number in range(len(lines(code)))))
    assert seen[1] > 1.5 * seen[0]


@pytest.fixture
def failing(opened, tmp_path):
    """A window at the end of a run in which a property is violated early."""
    file = tmp_path / "safety.py"
    file.write_text("def deaf(devices):\n    return devices[1].heard < 2\n", encoding="utf-8")
    shown = opened(checks=(f"{file}:deaf",))
    press(shown, Qt.Key.Key_Return)
    return shown


@pytest.mark.slow
def test_a_failure_has_a_strip_that_leads_to_it_and_gives_the_diagram_room(failing):
    session = failing.session
    failure = failing.session.snapshot.step.failure
    assert failing.failure.text == f"✗ {to_plain_text(failure.sentence)}"
    QTest.mouseClick(failing.failure, Qt.MouseButton.LeftButton)
    settled(session)
    assert session.snapshot.position == failure.step < failing.footer.slider.maximum()
    assert (failing.headline.text, failing.failure.text) == (
        f"✗ {to_plain_text(failure.sentence)}",
        "",
    )
    assert not failing.inspector.isVisible()
    press(failing, Qt.Key.Key_F7)
    assert failing.inspector.isVisible()
    press(failing, Qt.Key.Key_B)
    assert not failing.failure.isVisible()
    assert failing.footer.slider.failure == failure.step


def test_the_list_of_properties_is_no_higher_than_its_text(opened):
    header = opened(checks=("termination", "deadlock")).header
    header.open_listing()
    assert header.listing.height() < 8 * header.listing.fontMetrics().height()
    assert header.listing.verticalScrollBar().maximum() == 0
    header.listing.close()


def test_the_light_of_what_holds_opens_a_list_of_all_properties(opened, snapshot):
    shown = opened(checks=("termination", "deadlock"))
    assert shown.header.indicator.label.tone == "good"
    assert shown.header.indicator.text() == snapshot(name="indicator")
    shown.header.indicator.click()
    assert shown.header.listing.isVisible()
    assert lines(shown.header.listing) == snapshot(name="listing")
    QTest.keyClick(shown.header.listing, Qt.Key.Key_Escape)
    assert not shown.header.listing.isVisible()


@pytest.mark.slow
@pytest.mark.parametrize("is_at_end", [False, True])
def test_a_presentation_shows_the_line_that_has_raised_an_exception(app, opened, is_at_end):
    shown = opened(TALK.replace("self.heard += 1", "self.heard += 1 // 0"))
    shown.actions_table["present"].setChecked(True)
    press(shown, Qt.Key.Key_Return)
    if not is_at_end:
        go_to(shown, shown.session.snapshot.failure_step)
    app.processEvents()
    code = shown.inspector.code
    assert code.isVisible()
    assert is_in_view(code, code.marked[0])
    assert "1 // 0" in lines(code)[code.marked[0]]
    assert (shown.headline.text + shown.failure.text + shown.banner.text).count("ZeroDiv") == 1


@pytest.mark.slow
def test_five_logs_stay_logs_in_a_small_presentation_with_a_partition_and_an_answer(app):
    options = {"exercises": EXERCISES.parent / "tests" / "solutions", "synchronous": False}
    shown = window(RunConfig(18, "Replication", "stepping", 6, 1, **options))
    shown.actions_table["present"].setChecked(True)
    resize(shown, QSize(1280, 720))
    go_to(shown, 150)
    shown.session.request("act_as_typed", "partition 1 2")
    for question in ("", "3 commit_index"):
        if question:
            shown.session.ask(question)
        settled(shown.session)
        app.processEvents()
        areas = shown.network.picture.iter_annotation_areas()
        assert {device for _, device, name in areas if name == "log"} == {0, 1, 2, 3, 4}
        assert shown.network.em >= 16
    assert shown.area.answer.isVisible()
    assert shown.session.close()


@pytest.mark.slow
def test_a_recording_opens_at_its_failure(failing, tmp_path):
    session = failing.session
    step = failing.session.snapshot.step.failure.step
    session.request("save", str(tmp_path / "run.jsonl"))
    failing.open_run(str(tmp_path / "run.jsonl"))
    settled(session)
    assert (session.snapshot.position, session.snapshot.step.is_focused) == (step, True)


@pytest.mark.slow
def test_a_run_without_a_violation_is_found_from_the_step_of_the_failure(app, tmp_path):
    source = (EXERCISES / "exercise4.py").read_text(encoding="utf-8")
    wrong = source.replace("if self._state == State.HELD or (", "if (")  # who is inside grants
    (tmp_path / "exercise4.py").write_text(wrong, encoding="utf-8")
    shown = window(RunConfig(4, "RicartAgrawala", "stepping", 3, 1, exercises=tmp_path))
    press(shown, Qt.Key.Key_Return)
    step = shown.session.snapshot.failure_step
    shown.header.indicator.click()
    settled(shown.session)
    press(shown, Qt.Key.Key_W)
    assert (shown.spacetime.is_comparing, shown.session.snapshot.position) == (True, step)
    assert shown.session.close()
