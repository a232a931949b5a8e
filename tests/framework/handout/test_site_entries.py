"""The line about a lecture on the front page of a site."""

import pytest

from emulators.handout.site_content import summarize


def test_a_summary_is_the_opening_of_the_text_without_its_markup():
    text = "# Lecture 1\n\nTen *friends* use [letters](a.md)\nand `send`. Why?\n\nMore."
    assert summarize(text) == "Ten friends use letters and send. Why?"


def test_a_summary_is_the_whole_paragraph_or_nothing():
    paragraph = f"Suppose this. Or{' that' * 40}. Which is it?"
    assert summarize(f"# Title\n\n{paragraph}") == paragraph
    assert summarize(f"# Title\n\n{paragraph} {paragraph}") == ""


@pytest.mark.parametrize(
    "text", ["", "# Title", "# Title\n\n## Tasks\n\nWrite it.", "# Title\n\n    code", "Run this:"]
)
def test_a_text_without_an_introduction_has_no_summary(text):
    assert summarize(text) == ""
