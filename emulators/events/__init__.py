"""Events of a run: traces, recordings, logical clocks, statistics, and what is printed."""
