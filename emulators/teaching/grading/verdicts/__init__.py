"""Turns what happens in a test case into a verdict with points.

Start with `single_case`, which calls a case and returns its `verdict`. `error_verdicts` decides who
is to blame for an exception, and `retests` exposes a pass that rests on shared memory or on changed
provided code. A `report` has all verdicts on one submission, and after ``--locate`` also the
`findings` of the search for the faulty line.
"""
