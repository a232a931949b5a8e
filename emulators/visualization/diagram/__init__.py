"""The space-time diagram: its grid, its ground, its arrows and its labels."""
