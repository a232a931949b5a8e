"""Turns the verdicts on graded submissions into reports for students, instructors and tools.

Each sentence is in the module that lays it out. To change one, find it in this list:

- `text_report`: the line of a case, the labels in the explanation of a failure ("expected",
  "look at", "in", "left out"), the total ("7 of 11 points"), "Graded as a file based on …", "Not
  graded here: …", "Also failed in task …" and "Find the line". The terminal, pytest, the pages and
  the course platforms share these.
- `terminal_layout`: what only `grade` prints, such as "2 more cases fail in the same way" and the
  headings of sections.
- `student_page`: the HTML page about one submission, with "The cause", "costs 2 points" and "Not
  graded yet".
- `calculation`: the lines that show how the total on that page comes about.
- `class_page` and `student_table`: the instructor's HTML page about a class.
- `reasons`: the list "To look at", on that page and in the terminal.
- `failure_groups`: the comment that this page offers for copying ("Your program fails the case …").
- `html_parts`: what both pages show about a run ("replay", "Play the run"). The style is in
  ``page.css`` and ``class_page.css``.
- `student_project`: the commands on a student's page, and "with your program saved as …".
- `course_platforms`: JUnit, Gradescope and the two classrooms ("Hidden case 1", "Not asked: …").

These texts appear in reports, but come from elsewhere:

- The sentence of a case and its hint are in the lecture's suite, ``tests/lectures/``.
- What has happened in a failed case is worded by the check that failed: a property in
  ``lectures/``, or the suite. `emulators.teaching.grading.failures` and
  `emulators.teaching.grading.verdicts` word the failures that any case can have, such as an
  exception. "A guarantee is broken too" is in ``verdicts/single_case.py``, and the comparison with
  passed runs in ``failures/closeness.py``.
- "Step through it" is in `emulators.execution.runs.replay_hint`.
- The steps that lead to a failure are from `emulators.views.explanation`, whose docstring lists
  where each part is worded. "Turn by turn, in …" is in ``views/explanation/answer.py``. "starts",
  "wakes up", "a timer of … fires" and "receives 3 messages together" are in ``headlines.py`` beside
  it. The sentence for a single event is in ``engine/events/wording.py``.
- The names of outcomes, such as "not tested", are in `emulators.support.base.outcomes`. Those of a
  student's status, such as "needs a look", are in `emulators.teaching.grading.grades`.
- The note and the comment in a gradebook are in `emulators.teaching.classroom.gradebook.rows`.

The other modules have no sentences. `json_report` writes JSON, `causes` groups failed cases by what
went wrong first, and `equal_files` finds equal submissions by their `program_fingerprint`.
"""
