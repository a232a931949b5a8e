"""Performs a single run of a submission, and applies the checks of a test case to it.

Start with `graded_run`, which is what a check sees. `run_execution` produces it, within the
`resource_limits`. `case_run` then decides what the run means for its case: which exceptions count,
and whether `unfinished_parts` of the exercise explain the failure.
"""
