"""The start window: choose an algorithm, start runs, and read their results."""
