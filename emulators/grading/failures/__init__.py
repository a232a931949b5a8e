"""Chooses and describes what a student sees of a failed case.

`failure_order` decides which failure comes first, and `short_runs` looks for a shorter run that
shows it. `closeness` says in which runs the program passes, and `run_hints` adds a hint. `evidence`
records the run, and `replay_commands` says how to repeat it.
"""
