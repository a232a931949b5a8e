"""What the benchmarks share: timing, tables, the programs that they run, and their scoring."""
