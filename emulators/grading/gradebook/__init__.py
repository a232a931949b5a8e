"""The gradebook of a class: stored results, the instructor's decisions, and the table of grades.

Start with `class_results`, which stores the result of each submission. `rows` combines a result
with the instructor's `decisions` into a grade, and `table` writes the grades.
"""
