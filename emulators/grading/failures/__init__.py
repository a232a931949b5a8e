"""Chooses and describes what a student sees of a failed case.

Start with `failure_order`, which decides which failure comes first. `short_runs` looks for a
shorter run that shows it. `failure_summary` describes it with a hint, and `closeness` says in which
runs the program passes. `evidence` records the run and says how to repeat it, and `failure_tracing`
traces it back to the program's lines.
"""
