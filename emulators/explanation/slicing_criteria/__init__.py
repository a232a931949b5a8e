"""Finds the executions at which the slice for a subject starts: its *slicing criterion*.

Start with `criterion`, which defines the result. `finder` picks the search for each kind of
subject. Those searches are in `values`, `messages`, `calls` and `devices`, and `searches` has the
parts that they share.
"""
