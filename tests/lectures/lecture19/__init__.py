"""The helpers of `test_lecture19.py`, the suite for two-phase commit.

`runs` has the steps of which the cases consist, and the networks that they use.
`faults` has what can go wrong when a message is sent, and the adversaries that make it happen.
`stories` steers runs into situations that a fault or two cannot bring about.
`checks` has what must hold in particular runs, beyond the properties of the lecture.
"""
