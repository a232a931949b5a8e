"""Faults in a run: those of a scenario, of an adversary, and of a story."""
