"""Tests the cases of one submission on several cores.

Start with `judging`, which hands out the cases. `case_worker` tests one of them in a worker.
"""
