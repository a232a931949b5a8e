"""The helpers of `test_lecture11.py`, the suite for Chord.

`runs` chooses the runs and their limits, and `checks` says what must hold in each of them.
"""
