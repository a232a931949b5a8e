"""Links and pictures in the texts of a handout."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from emulators.teaching.handout.links import find_link_targets, remove_dead_links

NAME = "docs/text.md"


def handed_out(text, **others):
    return remove_dead_links(NAME, {NAME: text.encode(), **others}).decode()


@pytest.mark.parametrize(
    "text",
    [
        "Channels.[^1]\n\n[^1]: FIFO",
        "So $V[i](e)$ grows.\n\n$$\nV[i](e)\n$$",
        "    handlers[kind](message)",
        "- a\n\n      handlers[kind](message)",
        "````\n```\nhandlers[kind](message)\n````",
        "``a ` b[kind](message)``, `over\ntwo[lines](here)`",
        r"\[no](link), [no](link either), <!-- [a](b) -->",
        "<pre>\nhandlers[kind](message)\n\nmore[a](b)\n</pre>",
        "[far](https://example.org/a), [here](#top), [server](/courses), [odd](http://[)",
    ],
)
def test_what_is_no_dead_link_stays_as_it_is(text):
    assert handed_out(text) == text


@pytest.mark.parametrize(
    ("text", "left"),
    [
        ("`[a](b)` [a](b) `[a](b)`", "`[a](b)` a `[a](b)`"),
        ("\ufeff# A [b](c(1).md 'd') #\r\n\r\n[e](f)\r\n", "\ufeff# A b #\r\n\r\ne\r\n"),
        ("1) > x [over\n   > lines](b) [c]", "1) > x over\n   > lines [c]"),
        (
            "| [a](b) | `[\\|` [a](b) |\n|-|-|\n| [x] | [a](b) |",
            "| a | `[\\|` a |\n|-|-|\n| [x] | a |",
        ),
        ("[![a](b.png)](c.md)", "a"),
        ("[a][b] and [b]\n\n[b]: gone.md", "a and b\n\n[b]: gone.md"),
        ("x[^1]\n\n[^1]: See [a](b).", "x[^1]\n\n[^1]: See a."),
    ],
)
def test_only_the_words_are_left_of_a_dead_link(text, left):
    assert handed_out(text) == left


def test_a_link_to_a_section_stays_if_the_page_has_it():
    page = {"docs/b.md": "Über `it`\n===\n# Two\n# Two\n```\n# code\n```".encode()}
    alive = "[a](b.md#%C3%BCber-it) [a](b.md#two-1) "
    assert handed_out(f"{alive}[a](b.md#code)", **page) == f"{alive}a"


@pytest.mark.parametrize(
    "text",
    [
        "![a](p/a%20(1).png)",
        "![a](<p/a (1).png> 'Title')",
        r"![a](./p/a%20\(1\).png?raw=true#dark)",
        "![a](/docs/p/a%20(1).png)",
        "![A\nb]\n\n[a B]:\n  <p/a (1).png>",
        "[![a](p/a%20(1).png)](https://example.org)",
        "x[^1]\n\n[^1]: y\n\n    ![a](p/a%20(1).png)",
        "<IMG width=9\nSRC=p/a&#32;(1).png>",
        '<picture><source srcset="p/a%20(1).png 2x"></picture>',
    ],
)
def test_a_picture_is_found_in_every_form(text):
    assert list(find_link_targets(NAME, text.encode())) == [("docs/p/a (1).png", True)]


PIECES = [
    "[a](b)",
    "![a](b)",
    "[",
    "]",
    "(",
    ")",
    "`",
    "\n",
    "\r",
    "> ",
    "- ",
    "1) ",
    "\t",
    "#",
    "\\",
]


@pytest.mark.slow
@given(st.lists(st.sampled_from([*PIECES, "|", "\n|-|\n", "[^1]: ", "$", "x", " "])).map("".join))
def test_any_text_only_loses_characters_and_keeps_its_later_links_in_place(text):
    left = iter(text)
    assert all(character in left for character in handed_out(text))
    assert handed_out(f"{text}\n\n[end](gone)").endswith("end") or "```" in text or "$$" in text
