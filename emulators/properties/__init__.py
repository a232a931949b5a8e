"""Properties of runs: each observes a run and says whether it held, and if not, why."""
