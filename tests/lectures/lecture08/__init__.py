"""The helpers of `test_lecture8.py`, the suite for GFS.

`runs` has the limits, scenarios and adversaries. `checks` says what must hold in each run, and
`shadow_checks` does so for the task with a shadow master. Both rely on `observations`, which reads
the roles, requests and copies from a finished run.
"""
