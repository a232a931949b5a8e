"""Fills grades into a course system's grade sheet, and packs feedback for upload.

Start with `reading`, which loads a file as a `table` of texts (`delimited` or `workbook`). The
sheet's `layout` says what its columns mean, and is recognized by `moodle` or `systems`. `joining`
finds the rows of each student, and `filling` writes the grades into them. `feedback` builds the
archive of the students' pages, with `canvas_feedback`.

The questions about which column to use are worded in `reading`, and the summary after filling in
`filling`. The reasons why a student has no row are in `joining`.
"""

from emulators.teaching.classroom.sheets.feedback import StudentPage, check_feedback, write_feedback
from emulators.teaching.classroom.sheets.filling import FilledSheet, GradeSheet
from emulators.teaching.classroom.sheets.reading import read_sheet, read_table
from emulators.teaching.classroom.sheets.workbook import write_workbook

__all__ = [
    "FilledSheet",
    "GradeSheet",
    "StudentPage",
    "check_feedback",
    "read_sheet",
    "read_table",
    "write_feedback",
    "write_workbook",
]
