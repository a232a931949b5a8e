"""Turns the verdicts of graded submissions into reports for students, instructors and tools.

Start with `text_report`, whose parts `terminal_layout` arranges on a screen. `student_page` is the
report for one student, `class_page` the instructor's overview, and `course_platforms` has the
formats of build servers and course platforms. `causes` groups failed cases by what went wrong
first.
"""
