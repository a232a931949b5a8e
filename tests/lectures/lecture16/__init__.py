"""The helpers of `test_lecture16.py`, the suite for mutual exclusion with quorums.

`runs` chooses the runs, and has the steps that several cases share. `checks` says what must hold in
each run, and `subjects` finds the messages to which the report of a failure should point.
"""
