"""Python's side of the web site: it does what the page asks for, and answers with data."""

from emulators.browser.jobs import work
from emulators.browser.requests import answer

__all__ = ["answer", "work"]
