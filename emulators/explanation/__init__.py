"""Explains a failure or a value by tracing it back to the lines of the program that caused it.

The technique is dynamic slicing of a replay. Start with `queries`. `instrumentation` compiles the
program with hooks, and `tracer` records the replay. Of a long run, `planning` chooses the stretches
that are traced.

`chain` turns the trace into a `Why`. `slicing_criteria` finds the starting points for each subject,
and `dependences` and `slicing` follow them back. `omissions` adds what did not happen, `selection`
picks the few lines to show, and `faults` the faults that matter. `timeline` arranges all of them in
order of time.
"""
