"""Runs: from a configuration to a result, once, replayed, in steps, or in real processes."""
