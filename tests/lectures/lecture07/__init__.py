"""The helpers of `test_lecture7.py`, the suite for the Bully algorithm.

`runs` chooses the runs and their crashes, and `checks` says what must hold in each of them.
`observations` reads from a run who leads and who has failed, and `diagnosis` works out why a device
follows the wrong leader.
"""
