"""The helpers of `test_lecture14.py`, the suite for the distributed monitor.

`runs` has the limits and the steps that several cases share. `checks` says what must hold in the
runs of tasks 2 and 3, and `bonus_checks` in those of tasks 5 and 6. `trace_queries` finds the
events that both need, and `scenarios` has the networks.
"""
