"""The helpers of `test_lecture1.py`, the suite for gossip.

`runs` chooses the runs and their limits, and `checks` says what must hold in each of them.
`spreading` works out from the messages of a run where each secret has gone.
"""
