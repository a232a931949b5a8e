"""Checks a student's program task by task, for the website and the start window.

Start with `checklist`, which tests the cases of a task and reports each as soon as it is done.
`outline` lists the tasks, and `results` defines the data that is reported. The start window runs
the checks in `check_process`, and uses `program_version` and `lecture_version` to tell whether a
result is still valid. It searches for a faulty line in `locate_process`.
"""
