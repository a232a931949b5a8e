"""The benchmarks, one in each module. README.md has their results."""
