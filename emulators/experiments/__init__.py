"""Experiments: runs with different options, and what they say as a table, a law and a figure."""
