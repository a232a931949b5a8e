"""Settings of Sphinx. The pages stay plain Markdown; the navigation comes from their links."""

from __future__ import annotations

import posixpath
import re

from sphinx.application import Sphinx

from docs.tools.build import render_generated_pages
from emulators.support.bootstrap.version import __version__

project = html_title = "Exercise Runner"
version = release = __version__
extensions = ["myst_parser"]
root_doc = "docs/README"
include_patterns = [
    "CHANGELOG.md",
    "docs",
    "docs/**",
    "benchmarks",
    "benchmarks/README.md",
    "ex9data",
    "ex9data/README.md",
]
exclude_patterns = ["docs/_build"]
myst_heading_anchors = 4
html_theme = "furo"
html_static_path = html_css_files = ["manual.css"]
html_show_copyright = html_show_sphinx = html_copy_source = html_use_index = False

_SECTION = re.compile(r"^## (.*)\n((?:(?!## ).*\n)*)", re.MULTILINE)
_PAGE_LINK = re.compile(r"^(?:- |\| )\[(.*?)\]\((.*?)\.md\)", re.MULTILINE)


def _format_toctree(entries: list[str], caption: str = "") -> str:
    """Return a directive that adds pages to the navigation, and shows nothing on the page."""
    lines = [":hidden:"]
    if caption:
        lines.append(f":caption: {caption}")
    lines.extend(entries)
    return "\n```{toctree}\n" + "\n".join(lines) + "\n```\n"


def _add_navigation(app: Sphinx, document_name: str, source: list[str]) -> None:
    """Make the pages that a README lists into its children in the navigation.

    Sphinx passes the text as the only item of `source`, so that a hook can replace it.
    """
    (text,) = source
    toctrees = []
    if document_name == root_doc:
        for caption, section in _SECTION.findall(text):
            entries = [f"{title} <{page}>" for title, page in _PAGE_LINK.findall(section)]
            toctrees.append(_format_toctree(entries, caption))
    elif document_name == posixpath.join("docs", "lectures", "README"):
        pages = [page for _, page in _PAGE_LINK.findall(text)]
        toctrees.append(_format_toctree(pages))
    source[0] = text + "".join(toctrees)


def setup(app: Sphinx) -> None:
    """Connect the hooks that put in the full reference pages, and add the navigation."""
    full_pages = render_generated_pages(full=True)

    def use_full_page(app: Sphinx, document_name: str, source: list[str]) -> None:
        source[0] = full_pages.get(f"{document_name}.md", source[0])

    app.connect("source-read", use_full_page)
    app.connect("source-read", _add_navigation)
