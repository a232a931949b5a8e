"""The manual stays short, and describes only today's product."""

import re

import pytest

from tests.manual.pages import PAGES, prose_of, text_of

WORD_BUDGETS = {
    "README.md": 950,
    "docs/tutorials/": 4_000,
    "docs/how-to/": 13_400,
    "docs/reference/": 23_000,
    "docs/design/": 4_600,
    "benchmarks/": 1_650,
}
"""A new sentence has to displace an old one. docs/design/contributing.md says what goes where."""


@pytest.mark.parametrize(("part", "budget"), WORD_BUDGETS.items())
def test_a_part_of_the_manual_keeps_to_its_budget(part, budget):
    words = sum(len(text_of(page).split()) for page in PAGES if page.startswith(part))
    assert 0 < words <= budget


def test_only_the_changelog_names_our_versions():
    version = re.compile(r"\b(version|release)s?\s+\d\.\d", re.IGNORECASE)
    pages = [page for page in PAGES if version.search(prose_of(page))]
    assert pages == ["CHANGELOG.md"]
