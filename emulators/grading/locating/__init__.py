"""Finds the faulty line of a program by experiment, for ``grade --locate``.

Runs are deterministic and take milliseconds, so a guess can be tested instead of printed. Start
with `search`, which tries small edits until one makes all cases pass. `edits` has those edits,
`candidates` selects and orders them, `edited_program` runs one in place of the student's file,
`trials` tests it on a run or a case, and `judge` decides which of these it has to pass. `findings`
is all that leaves this package: it names lines, but never an edit.
"""
