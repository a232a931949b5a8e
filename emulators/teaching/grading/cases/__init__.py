"""Defines test cases, and loads the suites that contain them.

Start with `case`, which has the decorator. `suite_files` finds the suites of a course, and `suites`
loads one. While it does, `pytest_marks` finds the cases that are skipped on purpose, and
`uncollected_cases` those that would be lost by mistake. `calling` calls a case, and refuses one
that has checked nothing.
"""
