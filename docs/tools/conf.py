"""Settings of Sphinx. The pages stay plain Markdown; the navigation comes from their links."""

from __future__ import annotations

import posixpath
import re

from sphinx.application import Sphinx

from emulators.bootstrap.version import __version__
from emulators.course.manual import PERMANENT_FORWARDING_PAGES

project = html_title = "Exercise Runner"
version = release = __version__
extensions = ["myst_parser"]
root_doc = "docs/README"
include_patterns = [
    "docs",
    "docs/**",
    "benchmarks",
    "benchmarks/README.md",
    "ex9data",
    "ex9data/README.md",
]
exclude_patterns = ["docs/_build", *PERMANENT_FORWARDING_PAGES]
myst_heading_anchors = 4
html_theme = "furo"
html_static_path = html_css_files = ["manual.css"]
html_show_copyright = html_show_sphinx = html_copy_source = html_use_index = False

_SECTION = re.compile(r"^## (.*)\n((?:(?!## ).*\n)*)", re.MULTILINE)
_PAGE = re.compile(r"^(?:- |\| )\[(.*?)\]\((.*?)\.md\)", re.MULTILINE)


def _toctree(entries: list[str], caption: str = "") -> str:
    options = [":hidden:", *([f":caption: {caption}"] if caption else [])]
    return "\n".join(["", "```{toctree}", *options, *entries, "```", ""])


def _add_navigation(app: Sphinx, name: str, source: list[str]) -> None:
    """Make the pages that a README lists into its children in the navigation."""
    text = source[0]
    if name == root_doc:
        for caption, section in _SECTION.findall(text):
            pages = _PAGE.findall(section)
            source[0] += _toctree([f"{title} <{page}>" for title, page in pages], caption)
    elif name == posixpath.join("docs", "lectures", "README"):
        source[0] += _toctree([page for _, page in _PAGE.findall(text)])


def setup(app: Sphinx) -> None:
    """Connect the hook that adds the navigation."""
    app.connect("source-read", _add_navigation)
