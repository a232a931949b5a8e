"""Tests the cases of one submission on several cores.

Start with `parallel_grader`, which hands out the cases. `case_worker` tests one in a worker.
"""
