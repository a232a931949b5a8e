"""Finds the executions at which the slice for a subject starts: its *slicing criterion*.

Start with `criterion`, which defines the result. `finder` picks the search for each kind of
subject. Those searches are in `values`, `messages`, `calls` and `devices`, and they share
`handling`, which finds what a device did and skipped for a message.
"""
