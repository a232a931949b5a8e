"""`python3 docs`: regenerate the reference pages, and build the manual as HTML in `docs/_build`."""

import sys
from pathlib import Path

DOCS = Path(__file__).resolve().parent
sys.path[0] = str(DOCS.parent)  # import from the project, not from `docs`

from emulators.support.bootstrap.dependencies import ensure

ensure("test")

from docs.tools.build import build_html, write_generated_pages

if __name__ == "__main__":
    write_generated_pages()
    sys.exit(build_html(DOCS / "_build"))
