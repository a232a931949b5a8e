"""The ways in which a test case tries a program: runs, runs with faults, and searches.

Start with `runs`. `each_message` repeats a run with a fault at each message, `stress_runs` adds the
adversary of the `stress` command, and `schedules` uses the model checker. `run_matrix` and
`run_limits` work out which runs a case gets. `run_batches` performs them, and with `long_runs`
keeps a program that floods from taking all the time. `coverage` collects what a case has checked,
including its broken `rules`. `activity` knows which run an `assert` is about, and `idle_checks`
recognizes checks that cannot fail. `story_ending` hands the end of a story to a search.

Each way of saving time has a drawback:

- An unchanged provided class runs once per series, so a change inside a framework object is missed.
- After a flood, later runs get lower limits, so a bug that appears late in such a run is missed.
- A case after a failed one stops at its first failing run, so a second bug is explained only once
  the first is fixed.
- Lines that have stalled once are interrupted sooner, and so is a shorter computation in them.
"""
