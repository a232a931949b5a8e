"""Why: traces a replay of a run, and follows a failure or a value back to the program's lines.

The entry point is `questions`. `instrumentation` compiles the program with hooks, `tracer` records
a replay, `leads` finds the starting points for each subject, `dependences` and `slicing` follow
them to the nearest lines, and `chain` turns those into a `Why`.
"""
