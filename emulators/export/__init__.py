"""Pages of runs: one HTML file that plays a run, and the same run in the formats of others."""
