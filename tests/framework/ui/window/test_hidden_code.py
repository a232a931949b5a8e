"""The code of a reference solution is shown only when asked for; a student's is in color."""

import re
import shutil

import pytest
from PyQt6.QtCore import Qt
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QLabel, QPlainTextEdit, QTextEdit, QWidget

from emulators.execution.runs.hidden_code import runs_reference_solution
from emulators.execution.runs.run import EXERCISES, RunConfig
from emulators.ui.window.views.code_view import CodeView
from emulators.ui.window.views.rich_text import make_monospace_font
from emulators.ui.window.views.syntax_colors import (
    MIN_CONTRAST,
    choose_token_colors,
    find_spans,
)
from emulators.ui.window.widgets.theme import THEME_NAMES, get_theme
from emulators.views.export.saved_run import load_story
from emulators.views.visualization.named_colors import compute_contrast
from tests.framework.offer_program import FAILS
from tests.framework.ui.window.window_helpers import (
    SOLUTIONS,
    config,
    go_to,
    press,
    settled,
    window,
)

SECRET = "30 // (6 - offer.price)"


@pytest.fixture
def solution(app, tmp_path):
    """A window at the exception of a reference solution in another course."""
    folder = tmp_path / "course" / "tests" / "solutions"
    folder.mkdir(parents=True)
    (tmp_path / "course" / "course.toml").write_text('title = "Offers"', encoding="utf-8")
    shown = window(config(folder, FAILS))
    press(shown, Qt.Key.Key_Return)
    shown.show_side(True)
    app.processEvents()
    yield shown
    assert shown.session.close()


def all_text(shown):
    """Return the texts and tooltips of all widgets, even of those that are not visible now."""
    texts = [widget.toolTip() for widget in shown.findChildren(QWidget)]
    texts += [label.text() for label in shown.findChildren(QLabel)]
    texts += [view.toPlainText() for view in shown.findChildren((QTextEdit, QPlainTextEdit))]
    snapshot = shown.session.snapshot
    return "\n".join([*texts, snapshot.output, *snapshot.failures]).replace("\u200b", "")


@pytest.mark.slow
def test_a_solution_is_recognized_by_its_folder_or_its_content(tmp_path):
    def is_reference(folder):
        return runs_reference_solution(RunConfig(1, "Gossip", exercises=folder))

    own = tmp_path / "tests" / "solutions"  # a student's folder, in no course
    own.mkdir(parents=True)
    shutil.copy(EXERCISES / "exercise1.py", own)
    shutil.copy(SOLUTIONS / "exercise1.py", tmp_path)
    folders = (SOLUTIONS, SOLUTIONS / "exercise1.py", tmp_path, EXERCISES, own)
    assert [is_reference(folder) for folder in folders] == [True, True, True, False, False]


@pytest.mark.slow
def test_an_exception_is_explained_without_code_until_a_button_asks_for_it(solution):
    assert SECRET not in all_text(solution)
    assert solution.why.show_code_button.isVisible()
    assert "Offer" in solution.why.steps.toPlainText()
    QTest.mouseClick(solution.why.show_code_button, Qt.MouseButton.LeftButton)
    settled(solution.session)
    assert SECRET in all_text(solution)
    solution.session.show_code(False)
    settled(solution.session)
    assert SECRET not in all_text(solution)


@pytest.mark.slow
def test_an_answer_without_code_has_the_values(solution, snapshot):
    go_to(solution, 4)
    solution.session.ask("1 best")
    settled(solution.session)
    text = solution.why.steps.toPlainText().replace("\u200b", "")
    assert re.search(r"{'apples': 0}.*{'apples': 30}", text)
    assert not re.search(r"_best|offer\.price", text)
    assert text == snapshot
    assert SECRET not in text


@pytest.mark.slow
def test_the_lecture_view_answers_with_a_headline_and_highlights_its_message(solution):
    solution.actions_table["lecture"].setChecked(True)
    go_to(solution, 3)
    headline = solution.headline.text
    go_to(solution, 5)
    solution.session.ask("1 price")
    settled(solution.session)
    assert solution.why.steps.toPlainText().splitlines()[0] == headline
    rows = solution.questions.find_highlighted_rows()
    assert {solution.session.events[row].message for row in rows} == {1}


@pytest.mark.slow
@pytest.mark.parametrize("has_bookmark", [False, True])
def test_an_exported_page_has_the_code_only_while_it_is_shown(solution, tmp_path, has_bookmark):
    session = solution.session
    page = tmp_path / "run.html"
    if has_bookmark:
        session.request("put_bookmark", session.snapshot.bookmarks.current, "It fails", "")
    for is_shown in (False, True):
        session.show_code(is_shown)
        session.request("export", str(page))
        settled(session)
        assert (SECRET in page.read_text(encoding="utf-8")) == is_shown


@pytest.mark.slow
def test_a_recording_of_a_solution_is_watched_without_code(solution, tmp_path):
    solution.session.request("save", str(tmp_path / "run.jsonl"))
    settled(solution.session)
    story = load_story(tmp_path / "run.jsonl", solution.session.config.exercises)
    watched = window(story)
    press(watched, Qt.Key.Key_Return)
    assert (story.sources, watched.session.is_reference) == ((), True)
    assert SECRET not in all_text(watched)


@pytest.mark.parametrize("width", [150, 260, 330, 520])
def test_code_never_breaks_within_a_dotted_name(app, width):
    line = "    self.medium.send(RequestVote(self.index, other, self.term, self.term_at(last)))"
    view = CodeView()
    view.setFont(make_monospace_font(view.font()))
    view.resize(width, 300)
    view.show()
    view.show_source(["for other in self.others:", line], 2, get_theme("light"))
    block = view.document().lastBlock()
    starts = [block.layout().lineAt(row).textStart() for row in range(block.layout().lineCount())]
    assert len(starts) > 1
    assert not any(re.fullmatch(r"[\w.]{2}", block.text()[at - 1 : at + 1]) for at in starts[1:])


def test_a_string_of_several_lines_and_unfinished_code_have_their_colors():
    spans = find_spans(("def f():  # why", '    """if', '    2"""', "    g(1,"))
    kinds = [[span.kind for span in line] for line in spans]
    assert kinds == [["keyword", "definition", "comment"], ["string"], ["string"], ["number"]]


def test_a_template_string_has_the_color_of_a_string():
    (spans,) = find_spans(('t"to {name}"',))
    assert {span.kind for span in spans} == {"string"}


@pytest.mark.parametrize("name", THEME_NAMES)
def test_the_colors_of_code_can_be_read_in_every_theme(name):
    colors = get_theme(name)
    for ink in choose_token_colors(colors).values():
        assert (
            min(compute_contrast(ink, colors.surface), compute_contrast(ink, colors.lit))
            >= MIN_CONTRAST
        )
