"""Explains a failure or a value by tracing it back to the lines of the program that caused it.

The technique is dynamic slicing of a replay. Start with `queries`. `instrumentation` compiles the
program with hooks, and `tracer` records the replay. `slicing_criteria` finds the starting points
for each subject, `dependences` and `slicing` follow them to the nearest lines, and `chain` turns
those into a `Why`. Of a long run, `planning` chooses the stretches that are traced.
"""
