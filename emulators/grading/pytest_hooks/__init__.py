"""Hooks that make the cases of the suites tests of pytest; `pytest_plugin` registers them.

options      the options of the command line
collection   which suites and cases become tests
outcomes     tests a case; its verdict becomes pytest's outcome
score        one failure for each cause, and the points
"""
