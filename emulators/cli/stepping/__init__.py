"""Stepping through a run in the terminal."""
