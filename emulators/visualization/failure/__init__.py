"""Failures in the picture: lights, the step and sentence of a failure, and its focus."""
