"""Explains a failure or a value by tracing it back to the lines of the program that caused it.

The technique is dynamic slicing of a replay. Start with `queries`, which has the two entry points.
It uses `replay` to repeat the run, and the package `tracing` to record the history of that run.

`chain` turns the history into a `Why`. `slicing_criteria` finds the starting points for each
subject, and `dependences` and `slicing` follow them back. `omissions` adds what did not happen,
`selection` picks the few lines to show, and `faults` picks the faults that matter. `timeline`
arranges all of them in order of time, and `assembly` makes the result fit on a screen.
"""
