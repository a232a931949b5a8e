"""The helpers of `test_lecture4.py`, the suite for mutual exclusion and election.

`runs` has the limits and the scenarios, and `checks` says what must hold in the runs of the
provided algorithms. `excuses` spares a provided class that fails only because of timing. `ring` has
the checks and steps for task 5, `threads` those for task 6, and `steps` those for task 7.
"""
