"""The windows show an explanation in order of time, with code and output under their step."""

from PyQt6.QtGui import QFont, QTextDocument

from emulators.ui.window.views.why_html import WhyHtml
from emulators.ui.window.widgets.theme import get_theme
from emulators.views.explanation.answer import Why, WhyLine, WhyStep

LINES = (WhyLine("a.py", 9, "run", "x = 1", "x = 1"), WhyLine("a.py", 4, "run", "x // 0", "", True))


def rows_of(why):
    document = QTextDocument()
    rows = WhyHtml(get_theme("light"), QFont(), 1000).format_rows(why)
    document.setHtml("".join(row.html for row in rows))
    text = document.toPlainText().replace("\u200b", "")
    return [" ".join(row.split()) for row in text.splitlines()]


def test_each_step_has_its_lines_and_its_output(snapshot):
    first = WhyStep("It gets a note.", step=3, lines=(0,), printed=("<b>got</b>",))
    second = WhyStep("It fails.", step=5, lines=(1,))
    rows = rows_of(Why(steps=(first, second), lines=LINES))
    contents = ["It gets a note.", "9 x = 1 # x = 1", "<b>got</b>", "It fails.", "4▸ x // 0"]
    assert all(content in row for content, row in zip(contents, rows, strict=True))
    assert rows == snapshot


def test_code_is_indented_below_its_step_without_a_gap():
    document = QTextDocument()
    step = WhyStep("It fails.", lines=(0, 1))
    rows = WhyHtml(get_theme("light"), QFont(), 1000).format_rows(Why(steps=(step,), lines=LINES))
    document.setHtml("".join(row.html for row in rows))
    heading, code = (document.findBlockByNumber(number).blockFormat() for number in (0, 1))
    assert code.leftMargin() + code.textIndent() > heading.leftMargin() + heading.textIndent()
    assert code.topMargin() == 0


def test_an_explanation_of_an_earlier_release_has_its_lines_after_the_steps():
    why = Why(steps=(WhyStep("It fails.", step=5),), lines=LINES)
    step, *lines = rows_of(why)
    assert "It fails." in step
    assert lines == ["9 x = 1 # x = 1", "4▸ x // 0"]
