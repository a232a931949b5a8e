"""Fills grades into a course system's grade sheet, and packs feedback for upload.

Start with `reading`, which loads a file as a `table` of texts (`delimited`, `workbook`). Its
`layout` says what the columns mean (`moodle`, `systems`), `joining` finds the rows of each student,
and `filling` writes them.
"""

from emulators.grading.sheets.feedback import check_feedback, write_feedback
from emulators.grading.sheets.filling import FilledSheet, GradeSheet
from emulators.grading.sheets.reading import read_sheet
from emulators.grading.sheets.workbook import read_workbook, write_workbook

__all__ = [
    "FilledSheet",
    "GradeSheet",
    "check_feedback",
    "read_sheet",
    "read_workbook",
    "write_feedback",
    "write_workbook",
]
