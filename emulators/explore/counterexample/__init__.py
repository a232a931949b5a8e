"""Counterexamples: a schedule as text, its replay, and how it is shrunk."""
