"""The Python side of the course's web site, which runs in the student's browser.

The page sends requests and gets data back; `messages` defines both. Start with `jobs`, which puts
the student's files in place and watches the program, and with `requests`, which dispatches each
request. `emulators.handout` builds the site itself.
"""

from emulators.website.jobs import work
from emulators.website.requests import answer

__all__ = ["answer", "work"]
