"""The Python side of the course's website, which runs in the student's browser.

The page sends requests and gets data back, and `messages` defines both. Start with `jobs`, which
puts the student's files in place, watches the program, and passes each request on:

- `commands` runs a command of the command line, with `site_host` as its host.
- `checklist` tests the cases of a task, and shows one of its `failed_runs` or `sample_runs`.
- `interactive_runs` repeats a run with an action of the student, and `why_requests` explains one.
  Nothing is kept between two requests, so the page sends the run along, as one of the `handles`.
- `player_data` encodes a run for the player.

`emulators.teaching.handout` builds the site itself.
"""

from emulators.ui.website.jobs import answer, work

__all__ = ["answer", "work"]
