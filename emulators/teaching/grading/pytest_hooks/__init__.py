"""The hooks that let pytest run the cases of a suite as tests.

`emulators.pytest_entry` registers them. Read them in the order in which pytest calls them:

options      adds the command-line options
collection   decides which suites and cases become tests
outcomes     tests a case, and turns its verdict into pytest's outcome
score        explains each cause only once, and adds up the points
"""
