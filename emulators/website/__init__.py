"""Python's side of the web site: it does what the page asks for, and answers with data."""

from emulators.website.jobs import work
from emulators.website.requests import answer

__all__ = ["answer", "work"]
