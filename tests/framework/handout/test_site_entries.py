"""The line about a lecture on the front page of a site."""

import pytest

from emulators.handout.site_entries import summarize


def test_a_summary_is_the_opening_of_the_text_without_its_markup():
    text = "# Lecture 1\n\nTen *friends* use [letters](a.md)\nand `send`. Why?\n\nMore."
    assert summarize(text) == "Ten friends use letters and send. Why?"


def test_a_summary_ends_with_a_whole_sentence():
    assert summarize(f"# Title\n\nShort. Long{' word' * 40}. Short.") == "Short."


@pytest.mark.parametrize(
    "text", ["", "# Title", "# Title\n\n## Tasks\n\nWrite it.", "# Title\n\n    code", "Run this:"]
)
def test_a_text_without_an_introduction_has_no_summary(text):
    assert summarize(text) == ""
