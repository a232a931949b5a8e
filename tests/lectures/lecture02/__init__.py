"""The helpers of `test_lecture2.py`, the suite for routing with RIP.

`runs` chooses the runs, and has the steps that several cases share. The checks are in `checks`
(tasks 1, 2 and 8), `completeness` (task 4) and `delivery` (tasks 5 and 6). `rings` describes the
networks and repairs a wrong ring, and `tables` reads and records routing tables.
"""
