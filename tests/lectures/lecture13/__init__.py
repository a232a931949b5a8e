"""The helpers of `test_lecture13.py`, the suite for snapshots of a bank.

`runs` chooses the runs, and `checks` says what must hold in each of them. `scripts` has the scripts
for the bank's master, and compares the snapshots that they print with the expected ones.
"""
