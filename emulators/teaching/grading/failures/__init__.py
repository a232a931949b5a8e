"""Chooses and describes what a student sees of a failed case.

failure_order    decides which failure comes first, and names a cause that lies behind it
short_runs       looks for a shorter run that shows the same failure
closeness        says in which runs the program fails, and in which it passes
evidence         records the run, and collects the data for its page
replay_commands  words the command that repeats the run
failure_summary  builds the exception that ends the case, with a hint
failure_tracing  traces the failure back to the program's lines
"""
