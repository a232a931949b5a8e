"""Finds the executions at which the slice for a subject starts: its *slicing criterion*.

Start with `criterion`, which defines the result. `finder` has a search for each kind of subject,
apart from calls and local variables, which are in `calls`.
"""
