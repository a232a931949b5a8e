"""What a user can do to a run besides causing faults: requests, early timeouts, and live runs.

In a live run, the automatic clients are switched off and all work comes from the user. Such a run
has no limit, and waits for the user when nothing happens.

Start with `user_actions`, which has a method for each action. It hands requests to `clients`, and
keeps the run open with `open_run`. `requests` looks up a request and checks its values, and
`obstacles` says why the run would refuse one. `timeouts` lists the running timers, and
`program_access` has helpers for the requests that lectures declare.
"""
