"""The line about a lecture on the front page of a site."""

import pytest

from emulators.teaching.handout.site_content import (
    compute_lecture_version,
    identify_program,
    summarize,
)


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


@pytest.mark.parametrize(("source", "identifier"), [("", "0-ztntfp"), ("é😀\r\n", "4-1wzdm41")])
def test_a_template_has_the_identifier_that_the_page_gives_it(source, identifier):
    assert identify_program(source) == identifier


@pytest.mark.parametrize(
    ("path", "is_decisive"),
    [
        ("tests/lectures/test_lecture13.py", True),
        ("lectures/lecture13_bank/__init__.py", True),
        ("exercises/bank.txt", True),
        ("exercises/exercise13.py", False),
        ("docs/lectures/13.md", False),
        ("lectures/lecture01_gossip/__init__.py", False),
    ],
)
def test_a_lectures_version_changes_only_with_what_decides_its_results(path, is_decisive):
    before = compute_lecture_version(13, {path: b"# before"})
    after = compute_lecture_version(13, {path: b"# after"})
    assert (before != after) == is_decisive
