"""Grades a whole class, from the download of a course system to the filled-in grade sheet.

- `downloads` finds each student's files.
- `batch` has `emulators.teaching.grading` grade each of them in a sandbox.
- `gradebook` stores the results, and applies the instructor's weights and decisions.
- `sheets` enters the grades into the files that a course system imports.
- `decoding` turns the sheets and the submitted files into text.

The pages about a student and about the class are in `emulators.teaching.grading.reports`.
"""
