"""The helpers of `test_lecture5.py`, the suite for multicast.

`runs` chooses the runs, and has the steps that several cases share. `checks` has the properties
that the suite needs besides those of the lecture.
"""
