"""Finds the executions at which the slice for a subject starts: its *slicing criterion*.

Start with `criterion`, which defines the result. `finder` picks the search for each kind of
subject. Those searches are in `values`, `messages`, `calls` and `devices`, and `searches` has the
parts that they share.

A search proposes many starting points. Each is an `Edge` whose kind says how likely it is to
matter, and `emulators.explanation.selection` later decides which ones are shown.
"""
