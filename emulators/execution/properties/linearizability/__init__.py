"""Checks that the operations of all clients are linearizable (Herlihy and Wing 1990).

Start with `linearizable`, the property. It records a `history` of operations, and asks `checker`
whether some order of them fits a specification from `sequential_objects`. `search` has the
algorithms that look for such an order. If there is none, `describe_conflicts` explains why.
"""
