"""The helpers of `test_lecture17.py`, the suite for remote procedure calls.

`settings` has the clients' workloads and the time limits, and `runs` the steps that cases share.
`checks` has what must hold in particular runs, beyond the properties of the lecture.

A story steers a run step by step. `call_stories` has those of tasks 1 to 3, which are built from
`call_steps`. `replication_stories` has those of task 4, which add `replication_steps`. If one of
these fails, the report may show one of the `brief_stories` instead. `view_change_search` tries the
orders of messages while a new primary takes over.
"""
