"""Liars that act together: their strategy, the messages that they know, and their runs."""
