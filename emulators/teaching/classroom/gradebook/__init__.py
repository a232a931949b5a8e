"""The gradebook of a class: stored results, the instructor's decisions, and the table of grades.

Start with `class_results`, which grades the submissions and stores each result. `roster` knows who
can have a grade, and by which names. `rows` combines a result with the `marks` and the instructor's
`decisions` into a grade, and `table` writes the grades. `paths` chooses where the files go,
`ownership` keeps other classes out of them, and `written_files` keeps a copy of any that a person
has edited. `history` says which grades have changed since the last time, and withholds those whose
decision is out of date.

The sentences of the column "note" and of the comment for a student are in `rows`. How a decision
reads is in `decisions`, and the reasons to check or to withhold a grade are in `concerns`.

A stored result is valid while its key is the same (see `compute_key`), and so are the files that an
audit hook saw the worker import, open or list. Python raises no audit event for testing whether a
file exists, so all helper files of the suites are part of the key.
"""
