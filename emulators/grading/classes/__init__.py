"""Finds out which classes of a submission are unchanged, and which implement which algorithm.

Start with `given_classes`, which uses `code_comparison` to recognize provided classes that the
student has not changed. `matching` and `stand_ins` find the class to grade when the published name
is missing.
"""
