"""Hints and warnings for a student, each resting on what the run has shown."""
