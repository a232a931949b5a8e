"""The committed reference pages are summaries of the full ones in the HTML manual."""

import pytest

from docs.tools.build import render_generated_pages
from emulators.teaching.handout.markdown import parse_markdown
from tests.manual.pages import text_of

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def full_pages():
    return render_generated_pages(full=True)


def test_a_committed_page_has_the_anchors_of_the_full_page(full_pages):
    for page, text in full_pages.items():
        assert parse_markdown(text_of(page)).anchors == parse_markdown(text).anchors, page


@pytest.mark.parametrize(
    ("page", "detail"),
    [
        ("docs/reference/api/lectures.md", "**`hidden_timers`**"),
        ("docs/reference/api/scripts.md", "The keywords for the"),
        ("docs/reference/keys.md", "| Key | Action | Effect |"),
        ("docs/reference/properties.md", "20n + 50 rounds"),
    ],
)
def test_a_detail_is_only_on_the_full_page(full_pages, page, detail):
    assert detail in full_pages[page]
    assert detail not in text_of(page)
