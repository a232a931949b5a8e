"""What people see and type into. It builds requests for `commands`, and presents the results.

Nothing here decides a verdict, so that all interfaces give the same answers.

- `cli`: the command line, and stepping in a terminal.
- `window`: the start window and the stepping window, in PyQt6.
- `website`: the Python side of the course's website, which runs in the student's browser.
- `checklists`: a student's tasks and their verdicts, as the start window and the website show them.
"""
