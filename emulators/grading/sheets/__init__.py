"""What goes back to a course system: its sheet with the grades filled in, and feedback.

A file is read as a `table` of texts (`delimited`, `workbook`). Its `layout` says what the columns
mean (`moodle`, `systems`), `joining` finds the rows of each student, and `filling` writes them.
"""

from emulators.grading.sheets.feedback import check_feedback, write_feedback
from emulators.grading.sheets.filling import Filled, Sheet
from emulators.grading.sheets.reading import read_sheet
from emulators.grading.sheets.workbook import read_workbook, write_workbook

__all__ = [
    "Filled",
    "Sheet",
    "check_feedback",
    "read_sheet",
    "read_workbook",
    "write_feedback",
    "write_workbook",
]
