"""Finds out which class of a submission implements which algorithm, if their names differ.

`stand_ins` tries the student's classes on the cases of a missing algorithm.
"""
