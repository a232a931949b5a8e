"""Finds out which class of a submission implements which algorithm, if their names differ.

Start with `stand_ins`, which tries the student's classes on the cases of a missing algorithm.
`matching` selects those classes, and matches them with algorithms by scores that a caller supplies.
"""
