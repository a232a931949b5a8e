"""Finds the faulty line of a program by experiment, for ``grade --locate``.

Runs are deterministic and take milliseconds, so a guess can be tested instead of printed. Start
with `search`, which takes these steps:

1. `edits` are small changes that undo typical slips. `edit_families` generates them, with the
   helpers in `syntax`, and `candidates` ranks those that are worth a trial.
2. `edit_checker` decides which runs and cases an edit has to pass, and `trials` performs them.
   `adversary_case` is one more case, which no suite has.
3. In a trial, `edited_program` stands in for the student's file, in a `Workspace` that keeps it
   from changing the user's files.

Many edits merely dodge one run, or one suite. So an edit counts only if all cases then pass, and
neither fresh seeds nor the lecture's adversary find a failure. One variable is never replaced with
another: such edits are numerous, and those that pass tend to be in the wrong line. Only
`verdicts.findings` leave this package: they name lines, but never an edit.
"""
