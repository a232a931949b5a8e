"""The helpers of `test_lecture15.py`, the suite for the replication game.

- `game` has the indices of the devices, and predicates for their messages.
- `runs` chooses the runs, and has the steps that several cases share.
- `checks` says what must hold in a run. It uses `operations`, which reads what the clients saw.
- `stories` and `leader_stories` direct runs in which the clients do only what they are told. They
  use `clients` to tell them.
- `small_runs` describes the short runs that a report shows instead of a long one.
"""
