"""The helpers of `test_lecture18.py`, the suite for Raft.

`runs` turns a story into runs and checks them, and `checks` says which properties count in which
task. The stories are in the modules `..._stories`, by subject. They are written with the steps of
`cluster`, the predicates of `message_filters`, and the durations of `timing`.
"""
