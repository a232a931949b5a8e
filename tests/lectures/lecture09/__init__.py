"""The helpers of `test_lecture9.py`, the suite for MapReduce.

`runs` sets up jobs, and has the steps that several cases share. `checks` says what must hold in
each run. It relies on `observations`, which reads the tasks, partitions and results from a run.
"""
