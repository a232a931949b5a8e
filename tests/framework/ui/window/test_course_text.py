"""A lecture's text in the start window: no word is lost, and no hint is given away."""

import pytest
from PyQt6.QtGui import QTextDocument

from emulators.teaching.handout.task_texts import parse_tasks
from emulators.ui.window.start.markdown_html import render_markdown

HINTS = [
    '<details markdown="1"><summary>Hint</summary>\n\nSPOILER\n\n</details>',
    "<DETAILS><SUMMARY>Hint</SUMMARY>SPOILER</DETAILS>",
    '<details open title="a > b">\n\n<summary class="x">Hint</summary>\n\nSPOILER\n</details >',
    "<details><summary>Hint</summary><details><summary>More</summary>x</details>SPOILER</details>",
]


def shown(markdown, unfolded=()):
    document = QTextDocument()
    document.setHtml(render_markdown(markdown, unfolded))
    return document.toPlainText().strip()


@pytest.mark.parametrize(
    "text",
    [
        "Reply with <sender> and a List<int>.",
        "<address> comes first, and </end> last.",
        "<script> and <style> and <title> are words.",
        "A Set<P> or a Pair<A>, <?x?> and <!X>.",
        "<sender>",
    ],
)
def test_words_in_angle_brackets_stay(text):
    assert shown(text) == text


def test_words_in_angle_brackets_stay_inside_html():
    assert shown("<div>Send <id>.</div>") == "Send <id>."


def test_common_tags_and_comments_are_still_html():
    assert shown("x<sub>1</sub> is <B>bold</B><!-- a note -->") == "x1 is bold"


@pytest.mark.parametrize("hint", [*HINTS, "<details>\n\nSPOILER\n\n</details>"])
def test_details_are_folded_until_they_are_opened(hint):
    text = f"Before.\n\n{hint}\n\nAfter."
    assert "SPOILER" not in shown(text)
    assert shown(text).endswith("After.")
    assert "SPOILER" in shown(text, unfolded={0})


@pytest.mark.parametrize("hint", HINTS)
def test_a_hint_is_taken_out_of_its_task_however_it_is_written(hint):
    [task] = parse_tasks(f"## Tasks\n\n### 1. Tell\n\nDo it.\n\n{hint}\n")
    assert task.text == "Do it."
    assert "SPOILER" in task.hints[0]
