"""The helpers of `test_lecture3.py`, the suite for logical and physical clocks.

`runs` builds the runs and has the steps that several cases share, `scenarios` describes their
networks and clocks, and `checks` says what must hold in each run.
"""
