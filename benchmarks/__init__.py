"""The benchmarks, and the helpers that they share. README.md has their results and methods."""
